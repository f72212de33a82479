/* tests/merge/world_state.h - the state of one history: node states, what clients have seen, and the effects of ops
 * (world.h). */
#ifndef TESTS_MERGE_WORLD_STATE_H
#define TESTS_MERGE_WORLD_STATE_H

#include "lib/base/rng.h"
#include "mailbox/mailbox.h"
#include "memory.h"

#define WORLD_NODES 5u
#define FLYING_MAX  64u
#define FILLERS     120u            /* more mailboxes in some histories, which then cross FANOUT_PLAIN_MAX both ways */
#define BOXES_MAX   (64u + FILLERS) /* distinct mailboxes per history */
#define ROUNDS_MAX  30u
#define RECORDS_MAX 64u /* with distinct names, in a table that no op knows */

/* What a client may have seen of one mailbox on one node. */
struct shown {
	uint32_t uidnext;
	uint64_t modseq;
	struct seen_message {
		uint32_t uid;
		uint64_t flags; /* a hash of flags and keywords */
	} *at;
	size_t n;
};

/* A client that keeps learning UIDs, but seldom stores the HIGHESTMODSEQ. */
struct lagging {
	uint64_t modseq;
	unsigned changes; /* of the mailbox that it has seen */
	struct uid_range *uids;
	unsigned n, capacity;
};

struct box { /* a mailbox that some node has had */
	struct guid id;
	bool deleted; /* by some node */
	uint32_t uidvalidity;
	struct named { /* by UID: the message it names */
		struct guid guid;
		struct oid blob;
	} *names;
	size_t n_names;
	struct shown shown[WORLD_NODES + 1]; /* per node; last: the roaming client's cache */
	struct lagging lagging[WORLD_NODES];
};

struct instance { /* a message added to a mailbox by one change */
	struct guid guid;
	struct guid mailbox; /* only for entries of world.buried */
	struct stamp origin;
};

struct instances {
	struct instance *at;
	size_t n, room;
};

struct world {
	struct rng_seeded rng;
	struct memory memory;
	unsigned n_nodes;
	struct home *nodes[WORLD_NODES];
	unsigned group[WORLD_NODES]; /* nodes with the same number are connected */
	struct {
		struct home *state;
		unsigned to;
	} flying[FLYING_MAX];
	unsigned n_flying;
	struct box boxes[BOXES_MAX];
	unsigned n_boxes;
	struct instances made, removed; /* by ops */
	unsigned format;                /* of the first states */
	unsigned n_fillers;
	bool keeps;                      /* deleted mail is recoverable, except drafts */
	struct instances buried, drafts; /* expunged: with content, and by name only */
	/* Separate generators, so that more table or sharing ops do not change the mail histories. */
	struct rng_seeded table_rng, sharing_rng, form_rng;
	bool has_forms;         /* nodes store messages in parts (forms.h) */
	struct seal_keys *keys; /* all keys of an account that is also sealed at times; or NULL */
	unsigned n_records;
	bool record_removed[RECORDS_MAX];
	struct {
		struct guid seed;
		struct view mailbox;
	} last; /* last delivery: a server may retry it at any node */
	/* Delivered twice: with two origins, a copy may survive its expunges (docs/internals/merge.md, J4). */
	struct instances again;
	uint64_t steps_done;
	bool verbose;
	const char *broken;
};

/* The first violated invariant. */
extern char broken_text[600];

#define BREAK(w, ...)                                                                                                  \
	do {                                                                                                           \
		if (!(w)->broken) {                                                                                    \
			snprintf(broken_text, sizeof(broken_text), __VA_ARGS__);                                       \
			(w)->broken = broken_text;                                                                     \
		}                                                                                                      \
	} while (0)

/* In clients.c.  Returns the mailbox's entry, which is created on first use. */
struct box *box_of(struct world *w, const struct mailbox_info *info);
/* Returns the mailbox that holds the deleted mail of `m`, or NULL. */
struct mailbox *deleted_of(struct world *w, struct mailbox *m);
/* Moves the roaming client to node `i`: it gets the changes since its cached state, or everything. */
void wander(struct world *w, unsigned i);
/* Advances node `i` to `next`, taking ownership; the node's clients then read all mailboxes. */
void show(struct world *w, unsigned i, struct home *next);

#endif
