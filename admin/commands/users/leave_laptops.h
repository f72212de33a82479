/* admin/commands/users/leave_laptops.h - the part of `user leave` that concerns the user's laptops. */
#ifndef ADMIN_COMMANDS_USERS_LEAVE_LAPTOPS_H
#define ADMIN_COMMANDS_USERS_LEAVE_LAPTOPS_H

#include "admin/command_table.h"

/* Ends the access of the laptops of a user who has just been marked as having left.  `before` is the directory from
 * before that, and has `user`.  Waits for connected laptops.  Prints what it does, and returns an exit code. */
int leave_laptops(struct command_ctx *ctx, const struct command_args *args, const struct directory *before,
		  const struct directory_user *user);
/* For a user who was just removed, and whose mail is kept.  Whoever gets the address gets the account, so this removes
 * the laptops of one who had left, and names any others.  Returns the exit code. */
int leave_laptops_of_removed(struct command_ctx *ctx, const struct directory *before, struct view user);

#endif
