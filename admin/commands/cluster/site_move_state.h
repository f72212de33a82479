/* admin/commands/cluster/site_move_state.h - what is stored of a site's move: lines in the old server's record of the
 * table `.dns-nodes`.
 *
 *     hands-to ID            the new server; `invited` until it has joined
 *     each-move-token HASH   the invitations that were made for it
 *     move-by USER           the administrator who last changed the move in a browser; `-`: that was done in a shell
 *     move-drain yes         if the old server has to stay, it is drained
 *     each-move-skip STEP    the administrator does not want to wait for this step
 *     move-began-drain yes   a cancellation must undo the drain
 *     move-stage STAGE       `leave` or `stayed`: it is too late for a cancellation
 *     unlisted yes           `client_host` is not to lead to the old server (services/dns/dns_table.h)
 *
 * How far the move has come is not stored: the job derives that (site_move_job.h).  Calls block, and fail as those of
 * services/system/cluster_table.h. */
#ifndef ADMIN_COMMANDS_CLUSTER_SITE_MOVE_STATE_H
#define ADMIN_COMMANDS_CLUSTER_SITE_MOVE_STATE_H

#include "replicate/cluster/host.h"

#define SITE_MOVE_TO_KEY    "hands-to"
#define SITE_MOVE_TOKEN_KEY "each-move-token"
#define SITE_MOVE_BY_KEY    "move-by"
#define SITE_MOVE_DRAIN_KEY "move-drain"
#define SITE_MOVE_SKIP_KEY  "each-move-skip"
#define SITE_MOVE_BEGAN_KEY "move-began-drain"
#define SITE_MOVE_STAGE_KEY "move-stage"
#define SITE_MOVE_INVITED   "invited"

struct site_move {
	enum site_move_phase {
		SITE_MOVE_NONE,
		SITE_MOVE_RUNNING,
		SITE_MOVE_STAYED, /* it has ended, and the old server is still needed */
		SITE_MOVE_LEFT,
	} phase;
	struct node_id from, to;
	bool has_target;       /* `to` has joined */
	struct record *record; /* of `from`; NULL if it has none */
};

/* Reads this node's own move.  Call site_move_finish, also after a failure. */
enum fail site_move_read_own(struct node_host *host, struct site_move *out, struct failure *why);
/* Reads the move that is running in the cluster, or else one that has ended at a server that is still a member. */
enum fail site_move_read(struct node_host *host, struct site_move *out, struct failure *why);
void site_move_finish(struct site_move *m);
/* True if this node has left the cluster, and so can read no move any more.  Does not block. */
bool site_move_has_left(struct node_host *host);

/* Sets a line (`kind` '+') or removes it ('-'), unless that is so already, and updates *m.  Fails if the move was
 * cancelled meanwhile. */
enum fail site_move_edit(struct node_host *host, struct site_move *m, char kind, const char *key, struct view value,
			 struct failure *why);
/* Replaces all lines of the move by `edits` (mailbox/table.h), which may be empty, and updates *m.  Fails if its stage
 * has changed meanwhile. */
enum fail site_move_replace(struct node_host *host, struct site_move *m, struct view edits, struct failure *why);

#endif
