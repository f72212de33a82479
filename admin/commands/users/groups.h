/* admin/commands/users/groups.h - shows the settings of `alias set`. */
#ifndef ADMIN_COMMANDS_USERS_GROUPS_H
#define ADMIN_COMMANDS_USERS_GROUPS_H

#include "admin/command_table.h"

/* Appends those that are not the default, to a line of `alias list`. */
void command_put_group(const struct directory *d, const struct record *alias, struct buf *out);
/* Adds all to an entry of `alias list --json`. */
void command_json_group(const struct directory *d, const struct record *alias, json_t *out);

#endif
