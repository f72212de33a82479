/* replicate/membership.h - the rules of cluster membership: when a node may make changes, and with which lane; and the
 * steps by which a node is admitted or leaves (docs/internals/replication.md, "Members", "Rollbacks and clones").
 *
 * A node restored from an old copy has forgotten the UIDs and stamps that it assigned since, and would assign them
 * again.  Runs and the floor prevent that (mailbox/runs.h), and a new lane keeps the UIDs apart even if the clock is
 * wrong.  In these rules, a full member is one that holds all users:
 *
 * (B1) A starting node makes no local change until another full member has sent all that it knows, and that member's
 *      directory has been merged here.  The node waits for the writer timeout if no member answers, and HELD_MORE_MS
 *      longer if one is linked.
 * (B2) A node that detects, or is told, that it is a copy makes no change until it has a new lane.
 * (B3) A node that finds no new lane keeps its old one.  If the switch fails, it refuses all changes, and retries.
 * (B4) Only other nodes know which lanes a copy has used or given away since the copy was made.  So it takes a new lane
 *      only once its directory includes those of all linked full members, both as of their greeting and as of the
 *      report that the lane is lost.  If the reporting peer is gone, the others suffice.  With no peer linked, a copy
 *      takes a lane after the writer timeout.
 *
 * A node may also have been removed while it was offline:
 *
 * (B5) While a full member refuses this node's key, and no other full member is linked, the node makes no change: the
 *      change would never be replicated.
 *
 * A rolled-back node may give away or take the lane of a member that it has forgotten:
 *
 * (B6) A node whose lane another node works or worked with takes a new one, as soon as it has a spare lane.  Changes in
 *      such a lane prove neither a rollback nor a clone.
 *
 * `struct membership` belongs to the links' thread.  Its hosts are the program (replicate/cluster/links.c) and the
 * simulator (tests/sim/).  Nothing here blocks unless its comment says so. */
#ifndef REPLICATE_MEMBERSHIP_H
#define REPLICATE_MEMBERSHIP_H

#include "lib/base/clock.h"
#include "mailbox/directory.h"
#include "merge/merge.h"
#include "replicate/fetched.h"

#define HELD_MORE_MS 8000  /* extra wait while a linked peer has not sent all its heads */
#define YOUNG_MS     10000 /* after the startup hold: accounts that are behind a peer wait to catch up */

struct keeper;
struct peers;
struct link;

/* Reasons why a node may not make local changes. */
struct standing {
	bool held;     /* until another node has reported what it knows of this one (B1, B2) */
	bool leaving;  /* until it is decided whether the node leaves its cluster */
	bool behind;   /* held for so long that changes are refused instead of queued */
	bool laneless; /* its lane is lost, and the switch to another has failed (B3) */
	bool left;     /* it has left the cluster: changes would not be replicated */
	bool removed;  /* a member refuses its key, and no other is linked (B5) */
};

/* Checks whether the node may make a change now.  FAIL_AGAIN: this is decided soon, and changes wait.  FAIL_LATER: not
 * until an administrator intervenes.  `why` is shown to users, and says what to do. */
enum fail standing_check(const struct standing *s, struct failure *why);

/* Startup. --------------------------------------------------------------------------------------------------------- */

struct membership_host {
	/* Returns a reference to the newest directory. */
	struct directory *(*directory)(struct membership_host *h);
	/* Notifies all account actors that `held`, `behind`, `laneless` or `removed` has changed. */
	void (*stands)(struct membership_host *h, const struct standing *s);
	/* Starts recording that the lane is lost, in case the node stops before it has a new one.  The host then calls
	 * membership_lane_noted, possibly before this returns. */
	void (*lane_lost)(struct membership_host *h);
	/* Starts switching to the next lane (DIRECTORY_NODE_LANE, if membership_has_lost_lane), then records that the
	 * data directory is no longer a copy.  The host then calls membership_lane_taken, possibly before this
	 * returns. */
	void (*take_lane)(struct membership_host *h);
	/* Starts a directory change (membership_change).  The host then calls membership_changed, possibly before this
	 * returns. */
	void (*change)(struct membership_host *h, const struct directory_op *op);
};

struct membership {
	struct membership_host *host;
	struct peers *peers;
	struct objstore *store;
	struct clock *clock;
	struct node_id me;
	struct evp_pkey_st *signer; /* this node's private key; NULL: it signs no vouchers */
	int64_t patience_ms;        /* the writer timeout */
	struct standing standing;
	bool copy;           /* the data directory is a copy: take a new lane before any change */
	bool told_lost;      /* a peer has reported the lane as lost */
	uint32_t lost;       /* the lost lane */
	bool taking;         /* a lane switch, or the recording of the loss, is in progress */
	bool parted;         /* this node closes its own links, so their loss means nothing */
	int64_t held_until;  /* monotonic clock */
	int64_t young_until; /* monotonic clock; 0: the startup hold has not ended */
	struct oid told;     /* the directory of the last full member whose link has closed */
	bool dismissed;      /* a full member closed its link because this node has left */
	bool has_duties;     /* duties may be due: check on the next tick */
	bool changing;       /* a duty is in progress */
	int64_t duties_at;   /* monotonic clock: time of the next periodic check for duties */
};

/* Starts up.  The caller has set host, peers, store, clock, me, patience_ms and copy. */
void membership_begin(struct membership *m);
/* Handles timeouts and duties.  Call it about once a second. */
void membership_tick(struct membership *m);
/* Link events (peers.h): a link is up; the peer has sent all heads that differ; a link is closing; it has closed. */
void membership_link_up(struct membership *m);
void membership_compared(struct membership *m);
void membership_link_ends(struct membership *m, const struct link *l);
void membership_link_down(struct membership *m);
/* Enters or leaves the state of (B5). */
void membership_note_removed(struct membership *m, bool removed);
/* Reports that the directory has changed. */
void membership_directory_moved(struct membership *m);
/* Reports that a peer has changes in `lane`, this node's own, that are missing here. */
void membership_lane_lost(struct membership *m, uint32_t lane);
void membership_lane_noted(struct membership *m);
void membership_lane_taken(struct membership *m, bool taken);
/* True if the lost lane is still this node's lane in `d`.  If not, a merged directory has already replaced it, or
 * the node keeps it (B3). */
bool membership_has_lost_lane(const struct membership *m, const struct directory *d);
void membership_changed(struct membership *m);

/* True if a full member has this directory commit, or had it when its link closed.  Other members would not pass it
 * on. */
bool membership_has_told(const struct membership *m, const struct oid *commit);

/* The directory. --------------------------------------------------------------------------------------------------- */

/* Fills in the op's time, node and lane, applies it to `d`, the newest directory, and commits it.  Blocks.  Fails as
 * directory_change; also FAIL_REFUSED: this node may not make the change, or it would not be replicated. */
enum fail membership_change(const struct directory *d, struct objstore *s, struct clock *clock, struct view node,
			    const struct node_id *me, struct directory_op *op, struct directory **next,
			    struct failure *why);
/* True if the cluster has ever had more than one node.  A node that was always alone has no lanes to switch, and its
 * UIDs belong to no lane. */
bool membership_has_lanes(const struct directory *d);
/* Merges a peer's directory into `ours`, the newest one, and commits the result.  *next is a reference to the new
 * current directory.  Blocks. */
enum fail membership_join_directory(struct objstore *s, struct clock *clock, struct view node, const struct node_id *me,
				    struct directory *ours, struct fetched *theirs, struct directory **next,
				    struct failure *why);

/* Admitting a node.
 *
 * (J1) No account assigns dense UIDs once the new node has the directory, without which it can assign none.
 * (J3) If there are other full members, one has the new node in its directory before the new node gets the directory.
 *      Otherwise, if the inviter were lost, no member would know the new node, and its lane would be assigned again.
 * (J4) If there are other full members, one has the same directory as this node before this node gives lanes away: to a
 *      new node, to a member that has few, or on leaving.  Otherwise this node, if restored from an old copy, might
 *      give away the same lanes twice.
 * (J5) A new full member is recorded as `joining` until it has linked with another.  Until then it accepts no state
 *      from a limited node, so it has no changes or bodies but its own.  A join may have been abandoned, so nobody
 *      waits for such a member for long (replicate/keeper_limited.c). */

enum admission {
	ADMISSION_BEGIN,
	ADMISSION_AGREE, /* as ADMISSION_TELL */
	ADMISSION_ADD,   /* DIRECTORY_NODE_ADD; an existing entry counts as success */
	ADMISSION_SHARE, /* switches every account to lanes: OP_SHARE */
	ADMISSION_TELL,  /* waits until membership_has_told is true of the newest directory */
	ADMISSION_SEND   /* the new node may be sent the directory */
};

/* Returns the step after `done`; ADMISSION_BEGIN needs no action.  `d`: the newest directory. */
enum admission admission_after(enum admission done, const struct directory *d, const struct node_id *me,
			       const struct node_id *newcomer);

/* Leaving.
 *
 * A leaving node ensures that another node, the heir, has everything that was acknowledged here.  A peer receives a
 * state before the messages in it (refs/partial/USER), so both are checked, in this order:
 *
 * (L1) The heir is missing no messages.  This is checked before changes are suspended, as the transfer can take hours.
 * (L2) Local changes are suspended.
 * (L3) For each user, the heir has confirmed that it has this node's newest state (keeper_is_at).  Earlier exchanges
 *      are not enough: an account that was never mentioned is assumed to be equal on both nodes.
 * (L4) The heir is still missing no messages: those of the states in L3 have arrived too.
 * (L5) All answers came over the same link.  An heir that was disconnected meanwhile may have been restored to an
 *      earlier state, and a dead heir is detected only when it is asked for an answer. */

enum parting { PARTING_ASK, PARTING_HOLD, PARTING_STATES, PARTING_ASK_AGAIN, PARTING_LEAVE }; /* in this order */

/* Checks the heir's answer to PARTING_ASK or PARTING_ASK_AGAIN: it is missing messages of `users` users, and the link
 * has been up since `linked_ms`.  *since: `linked_ms` of the first answer; initially zero.  FAIL_LATER: the heir cannot
 * take over, and `why` gives the reason. */
enum fail parting_check(int64_t *since, uint64_t users, int64_t linked_ms, struct failure *why);
/* Polls one user in PARTING_STATES: true if the heir in `slot` has confirmed the newest state.  Sends it our head on
 * the first poll (*looks is 0), and periodically afterwards. */
bool parting_look(struct keeper *k, unsigned slot, unsigned *looks);

#endif
