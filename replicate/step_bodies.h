/* replicate/step_bodies.h - steps that refer to their messages instead of carrying them.  For replicate/ only.
 *
 * A message in parts, or one that is too large for a frame, is a *reference* in a step: its id and length, and its tree
 * of pieces.  The trail keeps only that.  The receiver requests the *bodies*, the blobs that it lacks
 * (step_transfer.c). Nothing here blocks. */
#ifndef REPLICATE_STEP_BODIES_H
#define REPLICATE_STEP_BODIES_H

#include "mailbox/op.h"

#define STEP_BODIES_MAX      512u        /* that one STEPS refers to; ours */
#define STEP_BODY_BYTES_MAX  (80u << 20) /* of these; ours: the largest message, after others of up to … */
#define STEP_BODY_BYTES_FULL (8u << 20)  /* … this size, from which on a frame takes no further step */

/* The bodies that some steps lack. */
struct body_count {
	size_t n;
	uint64_t bytes;
};

/* Returns a blob that has an id and a length, but no bytes. */
struct blob *step_blob_without_bytes(const struct oid *id, size_t len);
/* Returns the stored form with that tree, without the bytes of its pieces.  NULL: the tree is malformed, or its pieces
 * do not add up to `message_len`. */
struct parts *step_parts_without_bytes(struct view tree, size_t message_len);

/* True if the message can travel only as a reference. */
bool step_is_reference(const struct op_message *m);
/* True if the op can be sent only to a peer that takes references: it has one, or delivers to several mailboxes. */
bool step_is_extended(const struct op *op);
/* Returns a reference to the op, or to a copy of it that keeps no bytes of the messages that travel as references. */
struct op *step_for_trail(struct op *op);

/* Calls `each` for every body that the op lacks.  It may replace the blob by one with the bytes. */
void step_each_lacking(struct op *op, void (*each)(void *ctx, struct blob **body), void *ctx);
/* Adds those bodies to `count`.  False if they are then more than one STEPS may refer to. */
bool step_count_lacking(struct op *op, struct body_count *count);
/* Notes that all of them have been replaced. */
void step_note_supplied(struct op *op);

#endif
