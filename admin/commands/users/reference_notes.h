/* admin/commands/users/reference_notes.h - tells the administrator what has become of the settings that named a user
 * (mailbox/users/references.h). */
#ifndef ADMIN_COMMANDS_USERS_REFERENCE_NOTES_H
#define ADMIN_COMMANDS_USERS_REFERENCE_NOTES_H

#include "admin/command_table.h"
#include "mailbox/users/references.h"

/* Prints a line for each setting of `before` that the fate of the user with this key has ended, or that still sends
 * mail to the account. */
void reference_notes_print(struct command_ctx *ctx, const struct directory *before, struct view key,
			   enum user_fate fate);

#endif
