/* node/push/announce.h - decides which node announces a change of an account, so that it is announced once although
 * every holder sees it.  Other nodes announce nothing.
 *
 * A change is named by its stamp: a lane and a Lamport clock.  For each account and lane, a gossiped *claim*
 * (FACT_PUSHED) says up to which clock the changes are taken care of.
 *
 * (A1) A node announces only unclaimed changes, and claims them first.  A crash in between loses the message.
 * (A2) It claims the changes of its own lane at once.
 * (A3) It claims those of other lanes after a delay that grows with its position among the account's holders.  Their
 *      node may be down, limited, no holder, or too old to push.
 * (A4) A change older than ANNOUNCE_AGE_S is not announced.  Claims last twice as long, so a node that catches up with
 *      a peer gets the claims with the changes.
 * (A5) Changes from before this node's start count as announced, and it claims its own again for the other nodes.
 * (A6) A delivery is not claimed while its message waits for a UID, since no client could see it yet. */
#ifndef NODE_PUSH_ANNOUNCE_H
#define NODE_PUSH_ANNOUNCE_H

#include "jmapd/jmapd.h"
#include "node/node_state.h"

#define ANNOUNCE_AGE_S       3600 /* ours */
#define ANNOUNCE_TAKEOVER_MS 4000 /* for each position of (A3); ours */

/* The state for one account.  Zeros at first. */
struct announcer {
	struct lanes claimed; /* by any node */
	struct lanes awaited; /* changes of other lanes that this node takes over … */
	int64_t takeover_ms;  /* … at this time (monotonic), if they are still unclaimed */
	bool has_started;
};

struct announcing {
	struct node *node;
	struct view user;
	struct home *head; /* pinned */
	struct source *source;
	uint64_t start_clock; /* (A5) */
};

/* What this node has claimed. */
struct announcement {
	uint64_t change_clock;   /* of the newest change; 0: there is nothing to announce */
	uint64_t delivery_clock; /* of the newest delivery that the user wants to hear of; 0: there is none */
	struct jmap_state state; /* set with change_clock */
	int64_t again_ms;        /* when to call again, even without a change; INT64_MAX: never */
};

/* Claims what is due.  Blocks on disk.  After a failure, nothing is claimed. */
enum fail announcer_claim(struct announcer *a, const struct announcing *account, struct announcement *out,
			  struct failure *why);
void announcer_finish(struct announcer *a);

#endif
