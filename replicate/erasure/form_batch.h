/* replicate/erasure/form_batch.h - gives an account's messages new stored forms, many with each OP_STORE.  Blocks. */
#ifndef REPLICATE_ERASURE_FORM_BATCH_H
#define REPLICATE_ERASURE_FORM_BATCH_H

#include "replicate/cluster/host.h"

/* The caller sets the first three members, and zeros the rest. */
struct form_batch {
	struct node_host *host; /* of a running node */
	struct view user;
	bool is_forced;     /* the forms replace any other, whether or not they suit the account */
	uint64_t converted; /* entries that have taken their form */
	struct op *op;      /* NULL: none is begun */
	uint64_t bytes;
	unsigned messages;
};

/* Adds a form for the entry `m` of that mailbox: `parts`, or else `whole`.  Takes over the reference, also on failure.
 * Both calls fail as node_host.change_home does. */
enum fail form_batch_add(struct form_batch *b, const struct guid *mailbox, const struct message *m, struct parts *parts,
			 struct blob *whole, struct failure *why);
/* Applies what has been added, and waits until it is durable. */
enum fail form_batch_flush(struct form_batch *b, struct failure *why);
/* Discards what has not been flushed. */
void form_batch_finish(struct form_batch *b);

#endif
