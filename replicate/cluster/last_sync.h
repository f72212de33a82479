/* replicate/cluster/last_sync.h - how a laptop's copy of an account stands with the servers.
 *
 * A link's counters start at zero in each run.  So DATA/last-sync remembers, for each user's key, when a server last
 * had the same folders and flags as this node ("at"), and the clock of this node's newest change then ("clock").  The
 * record may be older than the truth, and is never newer. */
#ifndef REPLICATE_CLUSTER_LAST_SYNC_H
#define REPLICATE_CLUSTER_LAST_SYNC_H

#include "replicate/cluster/host.h"

/* Of several servers, the one whose state comes last here decides. */
enum sync_state {
	SYNC_OFFLINE,
	SYNC_SERVER_OUTDATED, /* a server answers, but must be upgraded */
	SYNC_REFUSED,         /* a server does not take this node for a member */
	SYNC_UPGRADE_NEEDED,  /* a server answers, but this node must be upgraded */
	SYNC_SYNCHRONIZING,   /* changes or messages are on their way */
	SYNC_SYNCHRONIZED,
};

struct last_sync {
	enum sync_state state;
	int64_t at_s;         /* seconds since 1970; 0: never */
	bool needs_upgrade;   /* some server has a newer release, even if another is linked */
	struct node_id newer; /* if so, such a server */
	bool has_unsent;      /* this node has changed the account, and no server is known to have the change */
};

/* Looks at the links, and brings the user's record up to date.  Also works on a stopped node.  Blocks on disk.
 * Fails as home_load does.  A record that cannot be written is logged, and stays as it was. */
FAIL_CHECK enum fail last_sync_update(struct node_host *h, struct view user, struct last_sync *out,
				      struct failure *why);

#endif
