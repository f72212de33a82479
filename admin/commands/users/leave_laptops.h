/* admin/commands/users/leave_laptops.h - the part of `user leave` that concerns the user's laptops. */
#ifndef ADMIN_COMMANDS_USERS_LEAVE_LAPTOPS_H
#define ADMIN_COMMANDS_USERS_LEAVE_LAPTOPS_H

#include "admin/command_table.h"

/* Ends the access of the laptops of a user who has just been marked as having left.  `before` is the directory from
 * before that, and has `user`.  Waits for connected laptops.  Prints what it does, and returns an exit code. */
int leave_laptops(struct command_ctx *ctx, const struct command_args *args, const struct directory *before,
		  const struct directory_user *user);

#endif
