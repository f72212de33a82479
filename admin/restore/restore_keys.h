/* admin/restore/restore_keys.h - gives an account the keys that it had in a backup, for the mail that is sealed to
 * them.
 *
 * The keys stay encrypted: the slots of the recovery keys and of the password of that time are copied, so only
 * `seal recover` with one of these secrets opens them.  The recovery keys come back as retired, and the account's
 * current key is unchanged.  So whoever has the old secrets can read no mail that arrives later. */
#ifndef ADMIN_RESTORE_RESTORE_KEYS_H
#define ADMIN_RESTORE_RESTORE_KEYS_H

#include "mailbox/mailbox.h"
#include "replicate/cluster/host.h"

/* Copies the slots of `then` that have a key which the account lacks.  Blocks.  FAIL_LOCKED: there are none.  Otherwise
 * fails as `source` and seal_account_change do. */
enum fail restore_keys(struct node_host *host, struct view user, const struct home *then, struct source *source,
		       struct failure *why);

#endif
