/* admin/unattended.h - a command's context for work that no command has started: a scheduled backup, a download. */
#ifndef ADMIN_UNATTENDED_H
#define ADMIN_UNATTENDED_H

#include "admin/command.h"
#include "lib/base/cancel.h"

struct unattended {
	struct command_ctx ctx; /* first: it is cast back */
	struct cancel cancel;
};

/* Returns a context that discards all output, and whose caller is gone once `cancel` is set. */
struct command_ctx *unattended_init(struct unattended *u, struct node_host *host, struct cancel cancel);

/* Runs the command `argv`, which ends with NULL, for `web_user` (empty: as in a shell).  Appends its output to `out`,
 * which may be NULL.  FAIL_REFUSED: the command has failed, and `why` has its error.  Blocks. */
enum fail unattended_run(struct node_host *host, struct cancel cancel, struct view web_user, const char *const *argv,
			 struct buf *out, struct failure *why);

#endif
