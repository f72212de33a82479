/* admin/queue_drop.h - taking a message back, as `posthorn queue drop` does. */
#ifndef ADMIN_QUEUE_DROP_H
#define ADMIN_QUEUE_DROP_H

#include "admin/command_table.h"

/* Drops the message with that whole id for all recipients whose server cannot have it yet; ctx->out is told what became
 * of each.  Blocks, also until the node that sends it has heard of that, or has been silent for some seconds. */
FAIL_CHECK enum fail queue_drop(struct command_ctx *ctx, struct view user, struct view id, struct failure *why);

#endif
