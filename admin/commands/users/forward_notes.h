/* admin/commands/users/forward_notes.h - names the forwards of an account that a delegate or member has left.
 *
 * They belong to the account and stay, but one of them may lead to that person's private address. */
#ifndef ADMIN_COMMANDS_USERS_FORWARD_NOTES_H
#define ADMIN_COMMANDS_USERS_FORWARD_NOTES_H

#include "admin/command_table.h"

/* Prints a note for each address to which the active script sends.  `user` is a key.  Blocks on the disk. */
void forward_notes_print(struct command_ctx *ctx, struct view user);
/* As sieve_each_sending, for a stored script. */
void forward_notes_each(const struct record *script, void (*each)(void *ctx, const char *command, struct view to),
			void *ctx);

#endif
