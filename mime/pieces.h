/* mime/pieces.h - decides where a message is cut for storage (mailbox/parts.h).
 *
 * The header and each large body become pieces of their own.  No reader depends on these rules, so they may change.
 * Cutting takes some milliseconds per MB, so it belongs in a job.  In a node, a helper finds the bodies (isolation.h);
 * without its answer, all that follows the header is one piece.  All calls are safe from any thread. */
#ifndef MIME_PIECES_H
#define MIME_PIECES_H

#include "mailbox/op.h"
#include "mailbox/seal/seal_keys.h"

/* Returns the message in parts, or NULL if it is small enough to be stored whole. */
struct parts *pieces_cut(struct view message);
/* The same with `body_min` in place of PARTS_BODY_MIN. */
struct parts *pieces_cut_from(struct view message, size_t body_min);

/* True if the op brings a large message that is still whole.  Reads none of its bytes. */
bool pieces_are_due(const struct op *op);
/* Cuts the messages of an op that has not been applied. */
void pieces_cut_op(struct op *op);

/* Returns the message cut as above, or as one piece, and sealed to `public`.  NULL: it is empty, and stays as it is. */
struct parts *pieces_seal(struct view message, const struct age_key *public, struct rng *rng);
/* The same, with a sender label (mailbox/seal/sender_label.h) unless `label_key` is NULL. */
struct parts *pieces_seal_labelled(struct view message, const struct age_key *public, const struct age_key *label_key,
				   struct rng *rng);
/* True if the op brings a message into a mailbox that is not sealed to that key yet.  Reads none of its bytes. */
bool pieces_sealing_is_due(const struct op *op, const struct age_key *public);
/* Seals those messages.  `label_key` is as above. */
void pieces_seal_op(struct op *op, const struct age_key *public, const struct age_key *label_key, struct rng *rng);

#endif
