/* replicate/mover_state.h - what mover.h keeps opaque, and its calls to and from the exchange.  For replicate/ only. */
#ifndef REPLICATE_MOVER_STATE_H
#define REPLICATE_MOVER_STATE_H

#include <uthash.h>

#include "mailbox/users/released.h"
#include "objstore/oid_list.h"
#include "replicate/account_copy.h"
#include "replicate/mover.h"
#include "replicate/query.h"

/* An account that may need work.  Times are of the monotonic clock. */
struct mover_entry {
	UT_hash_handle hh;
	int64_t since_ms, looked_ms, due_ms;
	int64_t blocked_ms; /* since when each round has met an obstacle; 0: the last did not */
	bool must_announce; /* (M4) */
	bool blocks_drain;  /* it is not examined yet, or this node still serves it */
	struct account_copy
		goal; /* (M1) what the targets must have: they never catch up with a busy account's newest state */
	int64_t goal_ms;
	char user[];
};

/* What a node sends to the other nodes that hold an account. */
enum announcement {
	ANNOUNCE_NOTHING,
	ANNOUNCE_HEAD,
	ANNOUNCE_AND_ASK, /* for their heads; without a state, its own is zeros */
};

/* An entry in a round. */
struct mover_item {
	struct mover_entry *entry;
	struct view user;
	enum mover_duty {
		DUTY_NONE,
		DUTY_LATER,     /* another holder is responsible, or the disk has failed */
		DUTY_MOVE,      /* (M1) */
		DUTY_DRAIN,     /* (M1) */
		DUTY_HAND_OVER, /* (M2) */
		DUTY_AWAIT,     /* (M3), or it lacks an account that it may not create */
	} duty;
	bool is_being_fetched;
	struct account_copy own;
	struct oid commit; /* of `own` */
	bool is_released;
	struct released released;
	struct account_copy *copies; /* as the answers of the round's query; NULL: it was not asked for */

	/* The outcome. */
	enum announcement announcement;
	bool loads;              /* the actor has work */
	bool erases;             /* `commit` is confirmed */
	struct failure obstacle; /* FAIL_AGAIN: copying is under way.  FAIL_NOTFOUND: no server has the account */
};

/* Some entries are examined in a job, other servers are queried, and a second job draws the conclusions. */
struct mover_round {
	struct mover *mover;
	struct objstore *store;
	struct directory *directory; /* a reference */
	struct directory_node me;
	int64_t now_ms;
	bool may_change; /* standing_check */
	struct node_id linked[PEERS_MAX];
	unsigned n_linked;
	struct mover_item items[COPIES_USERS_MAX];
	unsigned n;
	struct buf request;
	struct peer_query query;
	struct peer_answer answers[PEERS_MAX];

	/* The outcome. */
	struct placement_edit edits[COPIES_USERS_MAX];
	unsigned n_edits;
	bool loses_lane; /* (M3) */
};

/* mover_rules.c.  Both block on disk. */
/* Sets each item's duty, and prepares the query, which may have no recipient. */
void mover_examine(struct mover_round *r);
/* Reads the answers, and sets the outcomes. */
void mover_conclude(struct mover_round *r);

/* mover_missing.c */
/* (M6) True if `absent` is not empty, and this node has none of these objects, and none of these messages in any stored
 * form.  Blocks on disk. */
bool mover_misses_too(const struct mover_round *r, const struct mover_item *item, const struct oid_list *absent);

/* mover.c.  The first four accept NULL. */
void mover_note_directory(struct mover *m, struct directory *d);
void mover_note_link(struct mover *m);
/* An account that is not placed on this node has changed here. */
void mover_note_stray(struct mover *m, struct view user);
/* The node prepares to leave its cluster, or no longer does.  Any thread. */
void mover_note_leaving(struct mover *m, bool is_leaving);
/* Ends an exchange_visit. */
void mover_visited(struct mover *m);
/* The query_handler of COPIES_QUERY. */
enum fail mover_answer(struct mover *m, struct view request, struct buf *out, struct failure *why);

/* exchange_placement.c */
/* Carries out the item's outcome on the account's worker, then calls mover_visited.  Borrows `item` until then. */
void exchange_visit(struct exchange *x, const struct mover_item *item);

#endif
