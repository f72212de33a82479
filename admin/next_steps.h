/* admin/next_steps.h - what to tell a new user. */
#ifndef ADMIN_NEXT_STEPS_H
#define ADMIN_NEXT_STEPS_H

#include "admin/command_table.h"

/* Returns the port at which other machines reach the service ("imaps"), or 0. */
unsigned next_steps_port(const struct node_host *h, const char *service);

/* Says what to enter in a mail program for the user `name`.  Says nothing if no mail program elsewhere can reach this
 * node. */
void next_steps_tell_user(struct command_ctx *ctx, const char *name);

#endif
