/* admin/commands/trace/sender_obstacles.h - finds what keeps a sender's mail out in spite of an allow rule.
 *
 * Anyone can forge a sender, so the rule opens no closed group and overrides no filter.  Only the message trace knows
 * what these do to a sender's mail. */
#ifndef ADMIN_COMMANDS_TRACE_SENDER_OBSTACLES_H
#define ADMIN_COMMANDS_TRACE_SENDER_OBSTACLES_H

#include "admin/command_table.h"
#include "mailbox/sender_rules.h"

/* Returns an array of {"kind", "name"} (docs/reference/trace.md): what has stopped the sender's latest message to each
 * recipient, unless the stored allow rule `rule` lifts it.  Blocks as trace_query does. */
json_t *sender_obstacles_find(struct command_ctx *ctx, const struct sender_rule *rule);
/* Appends a sentence for an element of that array: what stops the mail, and what to do. */
void sender_obstacle_put(struct buf *out, const json_t *obstacle);

#endif
