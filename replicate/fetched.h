/* replicate/fetched.h - a state whose trees came from a peer and are not in the store yet. */
#ifndef REPLICATE_FETCHED_H
#define REPLICATE_FETCHED_H

#include "mailbox/mailbox.h"
#include "objstore/oid_set.h"

struct fetched {
	struct oid commit, held; /* what it is, and the state of ours that it was compared with: pinned meanwhile */
	bool doubted;            /* messages of `held` may lack, and never come (fetch.c, F4) */
	bool background;         /* no client waits for it (fetch_queue.c) */
	bool bodies_later;       /* the disk has no space for mail, but clients need the state (fetch.c, F5) */
	bool bodies_first;       /* none of its messages is left for later, unless the peer lacks it (fetch_ahead.c, A6) */
	bool lacks_bodies;       /* it was handed over without some of its messages */
	unsigned servers;        /* of a directory: how many linked servers had it as their latest when the fetch began */
	struct objstore *store;
	struct change *objects; /* its commit and trees, and the small blobs beside them; not its messages */
	struct fetched_slot {   /* open addressing by id: 1 + index in objects, 0: free */
		uint32_t index;
	} *slots;
	size_t n_slots;         /* a power of two */
	size_t octets;          /* of its objects */
	struct oid *ahead;      /* trees that list what is in the store already: pinned */
	size_t n_ahead;
	enum pin_owner owner;   /* of its pins */
	struct oid_set unproven; /* stored forms that a limited peer has named, and neither has nor may name */
};

/* `held` (zeros: none) must be reached by a ref or a pin at that moment. */
struct fetched *fetched_create(struct objstore *store, const struct oid *commit, const struct oid *held);
void fetched_destroy(struct fetched **f);
/* Passes its pins to PIN_MERGE.  False: one has expired, so the state must be fetched again. */
bool fetched_pin_for_merge(struct fetched *f);
/* Call this before `objects` is submitted: see change_rely_on. */
void fetched_rely_on_pins(struct fetched *f);

/* Takes an object in (copied), if it is not there yet. */
void fetched_add(struct fetched *f, enum object_type type, const struct oid *id, struct view octets);
/* NULL: not there. */
const struct change_object *fetched_find(const struct fetched *f, const struct oid *id);

/* Removes all commits but `kept` from `objects`. */
void fetched_drop_commits(struct fetched *f, const struct oid *kept);

/* Moves the leaves and the trees of pieces over to `to`, and a tree that lists them behind them: its id.  What is in it stays in the store
 * for as long as `f` lives. */
struct oid fetched_put_ahead(struct fetched *f, struct change *to);
/* Forgets them: they are the store's already. */
void fetched_drop_ahead(struct fetched *f);
/* As fetched_put_ahead, for the messages in `objects`. */
struct oid fetched_put_blobs_ahead(struct fetched *f, struct change *to);

/* Reads what was fetched, and all else through `below`, which notes what is missing. */
struct fetched_source {
	struct source source;
	struct source *below;
	const struct fetched *fetched;
};
void fetched_source(const struct fetched *f, struct source *below, struct fetched_source *out);

#endif
