/* mailbox/seal/seal_progress.h - how far an account has come since sealing was turned on or off
 * (docs/internals/format.md, "Sealed accounts").
 *
 * There are two stages.  One server converts the old mail, and the entries themselves record that.  Then each node
 * erases the plaintext from its own files, and confirms that in the account's table `.plaintext`.
 * replicate/erasure/sealing.h does both.
 *
 * Sources must block (source_blocking). */
#ifndef MAILBOX_SEAL_SEAL_PROGRESS_H
#define MAILBOX_SEAL_SEAL_PROGRESS_H

#include "mailbox/nodes.h"
#include "mailbox/op.h"
#include "mailbox/seal/seal.h"

/* Conversion. ------------------------------------------------------------------------------------------------------ */

/* Calls each() for the live, pending and deleted messages of `h` that are not empty, including those of deleted
 * mailboxes.  With `since`, an earlier state, it skips those that are the same there.  Anything but FAIL_NONE from
 * each() ends the walk, and is its result.  Also fails as the source does. */
enum fail seal_each_message(struct home *h, struct home *since, struct source *s,
			    enum fail (*each)(void *ctx, const struct guid *mailbox, const struct message *m,
					      struct failure *why),
			    void *ctx, struct failure *why);

/* True if the source's store has every blob of the message's stored form. */
bool seal_form_is_stored(struct source *s, const struct message *m);

/* The numbers of these messages by stored form.  Copies count separately. */
struct seal_census {
	uint64_t plain, sealed;
};

/* Reads all trees of the account.  Fails as the source does. */
enum fail seal_census_take(struct home *h, struct source *s, struct seal_census *out, struct failure *why);

/* Erasure. --------------------------------------------------------------------------------------------------------- */

/* A line of SEAL_STATE: a random value, renewed when sealing is turned on or off.  A user who was created sealed has
 * none. */
#define SEAL_PERIOD "period"

struct seal_erasure {
	struct record *record; /* a reference; NULL: there is none yet */
	struct guid round;     /* changes when sealing is turned on, and whenever plain mail is found */
	unsigned n_confirmed;  /* nodes that have erased in this round */
	bool is_born_sealed;   /* no node is known to have had plaintext */
};

/* A node that is rolled back past its erasure gets its files back, and a new lane.  So it counts as another node. */
struct seal_eraser {
	struct node_id node;
	uint32_t lane;
};

struct seal_eraser seal_eraser_of(const struct directory *d, const struct node_id *node);

enum seal_erasure_stage {
	SEAL_ERASURE_DUE,
	SEAL_ERASURE_UNCHECKED, /* it must look for plaintext: a node that erased later may have sent it some */
	SEAL_ERASURE_DONE,
};

/* True if two states record the same erasures.  Reads nothing. */
bool seal_erasures_are_equal(const struct home *a, const struct home *b);
/* Fails as the source does; otherwise call seal_erasure_finish. */
enum fail seal_erasure_read(const struct home *h, struct source *s, struct seal_erasure *out, struct failure *why);
void seal_erasure_finish(struct seal_erasure *e);
/* The plaintext is gone from a node if the account is sealed, has no plain message, and this is SEAL_ERASURE_DONE. */
enum seal_erasure_stage seal_erasure_stage_of(const struct seal_erasure *e, const struct seal_eraser *who);

/* Returns the op by which a node begins a new round, before it converts plain mail. */
struct op *seal_erasure_begin_round(const struct node_id *node, struct rng *rng);
/* Returns the op by which a node confirms what it has read in `e`. */
struct op *seal_erasure_confirm(const struct seal_erasure *e, const struct seal_eraser *who);
/* Returns the op which makes a node's erasure due, because it has found plaintext. */
struct op *seal_erasure_reopen(const struct seal_erasure *e, const struct seal_eraser *who);

#endif
