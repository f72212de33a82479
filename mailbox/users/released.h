/* mailbox/users/released.h - accounts that this node has given up, and whether it can serve an account now.
 *
 * (M3) A node that erases an account keeps its last stamp in it, as a commit without content under refs/left/USER:
 *
 *     release
 *
 *     Last: 4711.32
 *     Origin: 17.0
 *     Seen: 4690.0
 *     Seen: 4711.32
 *
 * If the account returns, the node changes nothing in it before its state has that stamp.  Otherwise it would give
 * the same stamps and UIDs again.  Nor does it show a state that lacks what it has `Seen`.  replicate/mover.h writes
 * the ref when it begins to hand the account over, and removes it once the account is back. */
#ifndef MAILBOX_USERS_RELEASED_H
#define MAILBOX_USERS_RELEASED_H

#include "mailbox/users/placement.h"

#define RELEASED_PREFIX "refs/left/"

struct source;

/* True if this node serves the user now: it is a holder, and has the account or may create it.  Otherwise sessions,
 * deliveries and commands belong on another holder.  Does not block. */
bool account_is_served(struct objstore *s, const struct directory *d, const struct node_id *me, struct view user);
/* True if placement leaves that to other servers.  Unlike !account_is_served, it is false on a node that has left, and
 * for the other users of a limited node. */
bool account_is_elsewhere(struct objstore *s, const struct directory *d, const struct node_id *me, struct view user);

struct released {
	struct stamp last;        /* this node's lane, and its newest change in the account; zeros: it made none */
	struct stamp origin;      /* of the user's record; zeros: there was none */
	struct stamp seen[LANES]; /* the newest change of each of the lanes that were used last */
	unsigned n_seen;
};

/* Returns the clock that a state must have seen of `lane`, the node's present one, before the node may change it. */
static inline uint64_t released_clock(const struct released *r, uint32_t lane)
{
	return r->last.lane == lane ? r->last.clock : 0;
}

/* Raises r->seen to the changes of a state.  False: it had them all. */
bool released_raise_seen(struct released *r, const struct lanes *seen);
/* True if a state with these changes is not older than the one that the node had; `lane` as above. */
bool released_is_back(const struct released *r, uint32_t lane, const struct lanes *seen);

/* True if the ref exists.  Does not block. */
bool released_exists(struct objstore *s, struct view user);
/* FAIL_NOTFOUND: there is no such ref.  FAIL_CORRUPT: its commit is lost.  Otherwise fails as the source. */
enum fail released_read(struct objstore *s, struct source *source, struct view user, struct released *out,
			struct failure *why);
/* Makes `c` set the ref, or remove it if `r` is NULL.  Does not block. */
void released_put(struct objstore *s, struct view user, const struct released *r, struct change *c);

#endif
