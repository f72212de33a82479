/* admin/commands/users/groups.h - what other commands share with `alias set`. */
#ifndef ADMIN_COMMANDS_USERS_GROUPS_H
#define ADMIN_COMMANDS_USERS_GROUPS_H

#include "admin/command_table.h"

/* Returns FAIL_REFUSED, and says that this address of a user or a shared mailbox is not a group. */
enum fail command_refuse_as_group(const struct directory *d, struct view typed, struct failure *why);
/* Appends the settings that are not the default, to a line of `alias list`. */
void command_put_group(const struct directory *d, const struct record *alias, struct buf *out);
/* Adds all to an entry of `alias list --json`. */
void command_json_group(const struct directory *d, const struct record *alias, json_t *out);

#endif
