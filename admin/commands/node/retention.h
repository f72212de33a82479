/* admin/commands/node/retention.h - what a shorter `keep_deleted` or `expire` would remove. */
#ifndef ADMIN_COMMANDS_NODE_RETENTION_H
#define ADMIN_COMMANDS_NODE_RETENTION_H

#include "admin/command_table.h"
#include "conf/conf.h"

/* True if `next` removes any mail sooner than `now` does.  Does not block. */
bool retention_is_shorter(const struct conf *now, const struct conf *next);
/* Counts the messages of all users that are already older than a time that `next` shortens.  Both are stored settings.
 * Blocks.  Also fails as remote_call_all. */
enum fail retention_count(struct command_ctx *ctx, const struct conf_lines *now, const struct conf_lines *next,
			  uint64_t *out, struct failure *why);

#endif
