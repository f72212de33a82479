/* sendmail/account.h - the accounts and the host names of this machine.
 * All calls may block: the name service may be LDAP. */
#ifndef SENDMAIL_ACCOUNT_H
#define SENDMAIL_ACCOUNT_H

#include <sys/types.h>

#include "mailbox/users/local_senders.h"
#include "sendmail/mail.h"

struct local_account {
	uid_t uid;
	gid_t gid;
	char name[LOCAL_ACCOUNT_NAME_MAX + 1];  /* "uid1234" if it has none */
	char full_name[DROP_FULL_NAME_MAX + 1]; /* or "" */
};

bool local_account_by_name(struct view name, struct local_account *out);
/* Always fills in `out`.  FAIL_LATER: the name service has failed, so the name is not known. */
enum fail local_account_by_uid(uid_t uid, struct local_account *out, struct failure *why);

/* True for root, nobody and the accounts of services (Debian Policy 9.2.2). */
bool local_account_is_system(const struct local_account *a);

struct local_host {
	const char *node_name;
	char hostname[SMTP_DOMAIN_MAX + 1], mailname[SMTP_DOMAIN_MAX + 1]; /* each may be "" */
};

void local_host_init(struct local_host *h, const char *node_name);
/* True if `domain` is localhost or a name of this machine. */
bool local_host_is_named(const struct local_host *h, struct view domain);

#endif
