/* jmapd/session.h - the Session object and its capabilities (RFC 8620 2).  Internal to jmapd/. */
#ifndef JMAPD_SESSION_H
#define JMAPD_SESSION_H

#include "jmapd/jmapd.h"

#define CAPABILITY_CORE       "urn:ietf:params:jmap:core"
#define CAPABILITY_MAIL       "urn:ietf:params:jmap:mail"
#define CAPABILITY_SUBMISSION "urn:ietf:params:jmap:submission"
#define CAPABILITY_VACATION   "urn:ietf:params:jmap:vacationresponse"
#define CAPABILITY_QUOTA      "urn:ietf:params:jmap:quota"
#define CAPABILITY_PRINCIPALS "urn:ietf:params:jmap:principals"
#define CAPABILITY_OWNER      CAPABILITY_PRINCIPALS ":owner"
#define CAPABILITY_MAIL_SHARE CAPABILITY_MAIL ":share"

/* True if a request may name this capability in "using". */
bool session_has_capability(struct view name);

/* These return a new Account object (RFC 8620 2), and the session's state. */
json_t *describe_account(const struct jmap_login *login, const struct jmap_account *account);
json_t *session_state(struct jmap_login *login);

#endif
