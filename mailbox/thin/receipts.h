/* mailbox/thin/receipts.h - which deletions a thin node has seen (docs/internals/replication.md, "Thin nodes").
 *
 * A move or copy wins over a concurrent expunge, and a thin node needs no body for either.  So it can bring back an
 * entry whose body only the servers' deleted mail still has.  To tell them when that can no longer happen, it writes a
 * *receipt* into the account, a setting with the version vector of a state that it had:
 *
 *     receipt/0f3a…    5be1c09a77d2e4f0,0:412,35:97        the node's id; a digest of the deleted mail, LANE:CLOCK …
 *
 * (T1) A state that has the receipt also has all that the node did before it.  So it may forget the mail whose deletion
 *      the receipt covers.  This holds on every node and whatever the clocks say.
 *
 * Functions with a source fail as it does, and may be called again after FAIL_AGAIN. */
#ifndef MAILBOX_THIN_RECEIPTS_H
#define MAILBOX_THIN_RECEIPTS_H

#include "mailbox/nodes.h"
#include "mailbox/op.h"

#define RECEIPT_SETTING    "receipt/"
#define RECEIPT_PATIENCE_S (366 * 86400) /* how long deleted mail waits for a receipt; ours */

/* Makes the op that writes the node's receipt for the state `h`.  *out is NULL if the receipt in `h` is up to date. */
enum fail receipt_make(struct home *h, struct source *s, const struct node_id *node, struct op **out,
		       struct failure *why);
/* Returns the op that writes a receipt for nothing, on behalf of a thin node whose first one has not arrived. */
struct op *receipt_make_empty(const struct node_id *node);
/* True if the setting with this name is a receipt; *out is its node. */
bool receipt_node(struct view setting, struct node_id *out);
/* True if the account has any receipt, and so is held by a thin node. */
bool home_has_receipts(const struct home *h);

/* A search for the oldest deleted mail that some thin holder has not seen. */
struct unseen_search {
	int64_t before;    /* the result: a cutoff for OP_FORGET that spares all such mail */
	int64_t since;     /* mail that was deleted earlier is not spared */
	struct lanes seen; /* by all thin holders */
	unsigned mailbox;  /* where the search continues */
	uint32_t uid;
};

/* Begins with the cutoffs of `forget`, for the user's thin holders in `d`.  False: there are none, and nothing needs to
 * be finished. */
bool unseen_search_init(struct unseen_search *u, const struct home *h, const struct directory *d, struct view user,
			const struct op *forget);
/* Lowers u->before.  `h` is that of unseen_search_init.  Also yields with FAIL_AGAIN when the source is late. */
enum fail unseen_search_run(struct unseen_search *u, struct home *h, struct source *s, struct failure *why);
void unseen_search_finish(struct unseen_search *u);

#endif
