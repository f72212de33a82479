/* search/segment.h - a file of the search index: maps terms (terms.h) to messages, for part of a mailbox.
 *
 * Segments are immutable.  Several can be merged into a new segment, which may omit messages.  Every byte read is
 * checksummed, so damage is detected and never hides a message.  Every call blocks on disk.  FAIL_CORRUPT: the file is
 * damaged; remove it.
 *
 * `key` encrypts the file of a sealed account.  NULL: the file is plain. */
#ifndef SEARCH_SEGMENT_H
#define SEARCH_SEGMENT_H

#include <stdatomic.h>

#include "lib/base/fail.h"
#include "mailbox/seal/seal_keys.h"
#include "search/term_set.h"
#include "search/terms.h"

struct segment_message {
	uint32_t uid;
	uint32_t mark; /* the first bytes of the blob id */
};

/* Writing. --------------------------------------------------------------------------------------------------------- */

/* The contents of a segment to be written.  A zeroed struct is empty. */
struct segment_draft {
	struct segment_message *messages;
	uint32_t n, room;
	struct term_set terms; /* the value is `n` as of the term's last message */
	struct segment_pair {
		uint32_t term, message;
	} *pairs;
	size_t n_pairs, room_pairs;
};

/* Adds a message with its list of terms.  UIDs must ascend. */
void segment_draft_add(struct segment_draft *d, struct segment_message m, struct view terms);
/* True if the draft should be written before it takes more memory. */
bool segment_draft_is_full(const struct segment_draft *d);
void segment_draft_finish(struct segment_draft *d);
/* Writes the file without fsync, so a power failure may damage it.  FAIL_FULL: the disk is full; no file is left.
 * Returns FAIL_AGAIN soon after another thread sets *stop. */
enum fail segment_write(struct segment_draft *d, const char *path, const struct age_key *key, const atomic_bool *stop,
			struct failure *why);

/* Reading. --------------------------------------------------------------------------------------------------------- */

struct segment;

/* FAIL_REFUSED: the file has another version, or is not plain or encrypted as `key` says. */
enum fail segment_open(const char *path, const struct age_key *key, struct segment **out, struct failure *why);
void segment_close(struct segment **s);
uint32_t segment_count(const struct segment *s);
/* Returns the messages sorted by UID.  Valid until the segment is closed. */
const struct segment_message *segment_messages(const struct segment *s);

/* The values are such that & and | combine them. */
enum segment_verdict { VERDICT_ABSENT = 0, VERDICT_POSSIBLE = 1, VERDICT_PROVEN = 3 };
struct search_text;
/* Writes a verdict on the text (index.h) for each message to `out`. */
enum fail segment_find(struct segment *s, const struct search_text *text, uint8_t *out, struct failure *why);

/* Merging. --------------------------------------------------------------------------------------------------------- */

struct segment_part {
	struct segment *segment;
	const bool *drop; /* for each message: true to omit it; NULL: omit none */
};
/* Merges the parts into a new file, written as by segment_write.  No UID may be in two parts.  Returns FAIL_AGAIN soon
 * after another thread sets *stop. */
enum fail segment_merge(const struct segment_part *parts, size_t n, const char *path, const struct age_key *key,
			const atomic_bool *stop, struct failure *why);

#endif
