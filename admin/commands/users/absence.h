/* admin/commands/users/absence.h - `absence set`, `absence end` and `absence show` (mailbox/users/absence.h). */
#ifndef ADMIN_COMMANDS_USERS_ABSENCE_H
#define ADMIN_COMMANDS_USERS_ABSENCE_H

#include "admin/command_table.h"

/* Runs `absence set` with the user and the options in `args`; returns the exit code.  With `is_trial`, only checks
 * them, for a user who is about to leave all groups. */
int command_set_absence(struct command_ctx *ctx, const struct command_args *args, bool is_trial);

#endif
