/* services/credentials/migration_password.h - keeps a password that the old server has accepted
 * (mailbox/users/gradual_migration.h).
 */
#ifndef SERVICES_CREDENTIALS_MIGRATION_PASSWORD_H
#define SERVICES_CREDENTIALS_MIGRATION_PASSWORD_H

#include "replicate/cluster/host.h"

/* `user` is an address.  Adds an unknown user as waiting, and stores the password of a user who is waiting.  An empty
 * or invalid password is not stored, nor is that of a sealed user, whose keys depend on the present one, or of one from
 * LDAP.  *is_stored: the password fits the user's hash now.  Blocks, and costs up to two hashes. */
enum fail migration_keep_password(struct node_host *host, struct view user, struct view password, bool *is_stored,
				  struct failure *why);

#endif
