/* admin/next_steps.h - what a node still lacks before people can read and send mail with it, and what to tell a new
 * user. */
#ifndef ADMIN_NEXT_STEPS_H
#define ADMIN_NEXT_STEPS_H

#include "admin/command_table.h"

/* Appends a line for each thing that is lacking, and ends it with the command that brings it.  Asks nobody else, so it
 * does not look into the DNS: posthorn dns does. */
void next_steps_put(const struct node_host *h, const struct directory *d, struct buf *out);

/* Says what to enter in a mail program for the user `name`.  Says nothing if no mail program elsewhere can reach this
 * node. */
void next_steps_tell_user(struct command_ctx *ctx, const char *name);

#endif
