/* admin/account_reading.h - what the commands share that read or restore a user's mail, calendars or contacts.  Calls
 * block. */
#ifndef ADMIN_ACCOUNT_READING_H
#define ADMIN_ACCOUNT_READING_H

#include "admin/command_table.h"
#include "mailbox/quota.h"

/* Gets the keys that a user's password or recovery key opens; NULL if there are none.  Release them after a failure
 * too. */
enum fail command_open_keys(struct command_ctx *ctx, struct view user, struct view secret, struct seal_keys **out,
			    struct failure *why);
/* With --password-stdin, sets s->keys to the keys that the input opens: the password of the user in the first word, or
 * a recovery key.  Release them after a failure too.  FAIL_LOCKED: the account is sealed, and the option is missing. */
enum fail command_unlock_account(struct command_ctx *ctx, const struct command_args *args, struct home *h,
				 struct source *s, struct failure *why);
/* True if this node serves the user, who has no mail yet. */
bool command_account_is_unused(struct command_ctx *ctx, const char *user);
/* As bulk_quota_check (services/system/bulk_quota.h), and prints its note. */
enum fail command_check_quota(struct command_ctx *ctx, struct view user, const struct home *earlier,
			      struct view mailbox, struct quota adds, struct failure *why);

#endif
