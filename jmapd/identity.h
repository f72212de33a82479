/* jmapd/identity.h - the Identities of the requesting user.  Internal to jmapd/. */
#ifndef JMAPD_IDENTITY_H
#define JMAPD_IDENTITY_H

#include "jmapd/method.h"

/* Returns a new array of all Identities, as Identity/get shows them.  NULL: the call has failed. */
json_t *identities_of(struct call *c);
/* Returns a new string: the name that `user` sends with from their own address.  NULL: none is set, or `s` does not
 * have the account. */
json_t *identity_name(struct source *s, struct view user);

#endif
