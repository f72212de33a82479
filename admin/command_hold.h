/* admin/command_hold.h - the commands of a thin node, and what other commands say about one. */
#ifndef ADMIN_COMMAND_HOLD_H
#define ADMIN_COMMAND_HOLD_H

#include "admin/command_table.h"

int command_hold_status(struct command_ctx *ctx, const struct command_args *args);
int command_hold_fetch(struct command_ctx *ctx, const struct command_args *args);

/* Returns why this node holds all message bodies, as a clause; NULL: it is thin. */
const char *command_hold_why_full(struct node_host *h);
/* True if a node that is not thin is connected. */
bool command_hold_is_online(struct node_host *h);
/* Only a running node measures its data directory; `used` is 0 otherwise. */
struct node_disk_use command_hold_disk_use(struct node_host *h);

#endif
