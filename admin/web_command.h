/* admin/web_command.h - runs a command for a browser, and collects its output. */
#ifndef ADMIN_WEB_COMMAND_H
#define ADMIN_WEB_COMMAND_H

#include <stdatomic.h>

#include "admin/command_table.h"

struct web_command {
	struct node_host *host;
	const atomic_bool *is_stopping; /* once it is set, a long command ends early */
	struct view user;               /* who runs the command */
	struct view client;             /* that user's IP address */
	struct seal_keys *keys;         /* the session's keys to sealed mail; the command adds those that it opens */
	struct view input;
	struct buf output, errors; /* the caller initializes both; a long command ends early if one overflows */
	bool has_wrong_secret;     /* set if the command has refused a password or a recovery key */
};

/* True if an option is given that no command takes from a browser (docs/security.md). */
bool web_command_has_refused_option(const struct command_args *args);
/* Runs argv[0], … and returns the exit code.  The caller must have checked the options and the `web` field of the
 * command's row.  Blocks. */
int web_command_run(struct web_command *w, int argc, const char *const *argv);

#endif
