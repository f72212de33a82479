/* mailbox/seal/seal_piece.h - the blob of a sealed piece: an age file of a gzip file, as `gzip | age` writes it. */
#ifndef MAILBOX_SEAL_SEAL_PIECE_H
#define MAILBOX_SEAL_SEAL_PIECE_H

#include "lib/age/age.h"

/* Appends the blob for `plain`.  `label` may be empty (sender_label.h).  Takes some milliseconds per MB. */
void seal_piece_encrypt(struct view plain, const struct age_key *public, struct view label, struct rng *rng,
			struct buf *out);
/* Appends the `len` bytes that the blob holds.  FAIL_CORRUPT: it holds something else, or is not for this key.
 * FAIL_REFUSED: `out` may not grow that much. */
enum fail seal_piece_decrypt(struct view blob, const struct age_payload *payload, size_t len, struct buf *out,
			     struct failure *why);

#endif
