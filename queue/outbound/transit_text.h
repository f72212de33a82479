/* queue/outbound/transit_text.h - holds the text of a message while a server receives it.  Internal to queue/outbound/.
 *
 * A server may take hours to read a message, and the store reads objects only as a whole.  So texts stay in memory up
 * to TRANSIT_MEMORY_MAX in total, and the others go to unnamed files in the data directory.  Each file is encrypted
 * with a key of its own, so its freed blocks reveal nothing.  No text waits for the memory of another.  Thread-safe. */
#ifndef QUEUE_OUTBOUND_TRANSIT_TEXT_H
#define QUEUE_OUTBOUND_TRANSIT_TEXT_H

#include "lib/age/age.h"
#include "queue/outbound/attempt.h"

#define TRANSIT_MEMORY_MAX (16u << 20) /* bytes; ours */

/* Immutable once it is complete. */
struct transit_text {
	size_t len;
	struct buf memory;  /* empty if the text is in the file */
	int fd;             /* or -1 */
	struct age_key key; /* of the file */
};

/* Takes the contents of `text`, also on failure.  Waits (lib/base/fiber.h).
 * FAIL_LATER: no file can be written, and another large text already exceeds the memory limit for that reason. */
enum fail transit_text_init(struct transit_text *t, const struct attempt_env *env, struct buf *text,
			    struct failure *why);
/* Begins a text that is built by transit_text_append. */
void transit_text_init_empty(struct transit_text *t);
/* Blocks on the disk.  Fails as transit_text_init, or if the file cannot be extended; the text must be finished anyway.
 */
enum fail transit_text_append(struct transit_text *t, const struct attempt_env *env, struct view piece,
			      struct failure *why);
void transit_text_finish(struct transit_text *t, const struct attempt_env *env);

/* Fills the empty buffer `out` with the bytes from `offset` on, up to its maximum, if the text is in a file.  Waits. */
enum fail transit_text_read(const struct transit_text *t, const struct attempt_env *env, size_t offset, struct buf *out,
			    struct failure *why);

#endif
