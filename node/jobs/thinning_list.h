/* node/jobs/thinning_list.h - decides which bodies an eviction may drop (thinning.h).  All calls block. */
#ifndef NODE_JOBS_THINNING_LIST_H
#define NODE_JOBS_THINNING_LIST_H

#include "mailbox/nodes.h"
#include "objstore/evict.h"
#include "replicate/hold.h"

/* An account's state whose bodies a server has on disk. */
struct confirmed_state {
	char *ref;
	struct oid commit;
	struct view user; /* borrowed from the directory */
};

struct thinning_list {
	struct objstore *store;
	const struct hold_policy *policy;
	int64_t now_s;
	struct confirmed_state *confirmed; /* sorted by ref */
	size_t n_confirmed;
};

/* The `list` of an eviction_order; `ctx` is a struct thinning_list.  Offers the bodies of the confirmed states, and
 * keeps those of all messages that these states do not have.  Fails if a tree of a current state cannot be read. */
enum fail thinning_list_bodies(void *ctx, struct eviction *e, struct failure *why);

#endif
