/* main/offline/import.h - the reading side of `posthorn import` (import/engine/protocol.h).  It runs with the
 * privileges of the invoking user. */
#ifndef MAIN_OFFLINE_IMPORT_H
#define MAIN_OFFLINE_IMPORT_H

#include <sys/types.h>

#include "admin/command_table.h"
#include "conf/conf.h"

struct import_call {
	int argc; /* argc and argv include the command's name */
	const char *const *argv;
	const struct command *command;
	const struct command_args *args;
};

/* Returns the exit code. */
int import_run(const struct import_call *call, const struct conf *conf);

/* Opens a control connection to the node.  If the node is stopped, *child stands in for it, and must be waited for. */
enum fail import_connect(const struct conf *conf, int *fd, pid_t *child, struct failure *why);

#endif
