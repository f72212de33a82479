/* admin/commands/cluster/ability_status.h - what `cluster status` and `setup` say about the servers' abilities. */
#ifndef ADMIN_COMMANDS_CLUSTER_ABILITY_STATUS_H
#define ADMIN_COMMANDS_CLUSTER_ABILITY_STATUS_H

#include "admin/command_table.h"

/* Returns an object with a member for each server, by id; an empty one on a laptop, which does not have the records:
 *
 *     accepts, serves, sends   "yes", "no" or "unknown"
 *     summary                  how its mail comes and goes; null while nothing is known
 *     checked                  only for this node: as ability_table_is_checked
 *
 * Blocks on disk. */
json_t *ability_status_json(struct node_host *host, const struct directory *d);
/* Prints that object as text; nothing while nothing is known. */
void ability_status_print(struct command_ctx *ctx, const struct directory *d, const json_t *status);

#endif
