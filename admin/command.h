/* admin/command.h - administration commands, such as `posthorn user add …`.
 *
 * A command runs against a host: a running node (through control.h, on a job thread), or a stopped node whose store the
 * command opened itself.  It behaves the same on both.  Commands block.  Exit codes: 0 success; 1 failure, or damage
 * was found; 64 (EX_USAGE) invalid arguments. */
#ifndef ADMIN_COMMAND_H
#define ADMIN_COMMAND_H

#include "replicate/cluster/host.h"

enum command_exit { COMMAND_DONE = 0, COMMAND_FAILED = 1, COMMAND_USAGE = 64 };

struct command_ctx {
	struct node_host *host;
	struct view input;    /* the password, where the command needs one */
	bool tty;             /* errors go to a terminal: progress may be shown */
	bool strict;          /* notes are not shown, as in the browser: a likely mistake is refused (command_doubt) */
	struct view web_user; /* who runs the command from a browser; empty on the command line */
	/* The keys to web_user's sealed mail that the session has opened; commands add those that they open.  NULL on
	 * the command line. */
	struct seal_keys *web_keys;
	bool has_wrong_secret; /* set by a command that has refused a password or a recovery key */
	void (*out)(struct command_ctx *ctx, struct view octets);
	void (*err)(struct command_ctx *ctx, struct view octets);
	bool (*gone)(struct command_ctx *ctx); /* true if the caller has disconnected; may be NULL */
	/* Frames to and from the calling program (control.h); NULL if there is no such channel.  `read` blocks, and
	 * replaces `content` with the next frame; it returns false at the end of input. */
	bool (*read)(struct command_ctx *ctx, uint8_t *type, struct buf *content);
	void (*send)(struct command_ctx *ctx, uint8_t type, struct view content);
	const struct remote_caller *caller; /* the server that has passed the work on (remote/call.h), or NULL */
	const struct audit_actor *actor;    /* for the audit log; NULL in a part of another command */
	struct audit_action *audit;         /* the entry of the running command; or NULL */
};

/* Runs argv[0], … (without "posthorn" and its options) and returns the exit code.  Blocks. */
int command_run(struct command_ctx *ctx, int argc, const char *const *argv);

#endif
