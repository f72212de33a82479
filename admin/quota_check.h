/* admin/quota_check.h - the quota rule (mailbox/quota.h) for commands that add mail: import, undelete and restore. */
#ifndef ADMIN_QUOTA_CHECK_H
#define ADMIN_QUOTA_CHECK_H

#include "admin/command_table.h"
#include "mailbox/quota.h"

/* Checks that `adds` fits into the user's account, in a mailbox that need not exist yet.  Blocks.
 * `earlier` is a state of the account or NULL; with it, repeated checks read only the mailboxes that changed.
 * FAIL_FULL: over quota; `why` gives the numbers and the command that raises the limit. */
enum fail quota_check_command(struct command_ctx *ctx, struct view user, const struct home *earlier,
			      struct view mailbox, struct quota adds, struct failure *why);

#endif
