/* objstore/spares.h - preallocated journal segments: their length, their number, and which of them form the reserve.
 *
 * Calls block unless noted otherwise.  Safe from any thread. */
#ifndef OBJSTORE_SPARES_H
#define OBJSTORE_SPARES_H

#include "objstore/journal.h"

/* What a spare segment is wanted for. */
struct spare_want {
	size_t len; /* bytes of the batch to be written */
	bool mail;  /* the batch adds messages, so it may not use the reserve */
};

/* Creates and fills a spare segment unless one exists.  FAIL_FULL: not enough free space. */
enum fail spares_make(struct journal *j, const struct spare_want *want, struct failure *why);
/* Preallocates the reserve and further spare segments: one, plus one for each segment filled since the journal was
 * opened or renewed, up to four.  `gently` spreads each over seconds instead of saturating the disk, unless it is
 * needed soon. */
enum fail spares_make_ahead(struct journal *j, bool gently, struct failure *why);
/* Takes a suitable spare segment for exclusive use, with the next generation (`life`).  If there is none, creates one
 * as spares_make does. */
enum fail spares_take(struct journal *j, const struct spare_want *want, struct segment **out, struct failure *why);

/* Checks that a change may add messages.  FAIL_FULL: the reserve is incomplete and cannot be refilled, or would not
 * suffice to collect the journal. */
enum fail spares_allow_mail(struct journal *j, struct failure *why);

/* True if free space is so low that a collection may be unable to write its output. */
bool spares_are_short(struct journal *j);
/* Blanks a segment that is no longer needed, or removes it if there are enough spares. */
void spares_retire(struct journal *j, struct segment *s);

/* For reserve.c.  Return, in bytes: the reserve's shortfall; what spare segments could lend; their minimum length. */
uint64_t spares_reserve_shortfall(struct journal *j);
uint64_t spares_lendable(struct journal *j);
uint64_t spares_min_len(const struct journal *j);
/* Takes up to `most` spare segments that `suits` accepts out of use, so that they can be resized; returns how many.
 * Until they are given back, no other thread creates or resizes a segment. */
unsigned spares_borrow(struct journal *j, bool (*suits)(const struct journal *j, const struct segment *s),
		       struct segment **out, unsigned most);
void spares_give_back(struct journal *j, struct segment **borrowed, unsigned n);
/* Creates the reserve's missing segments.  False: there is no space for them. */
bool spares_make_reserve(struct journal *j);
/* Removes a spare segment that is not part of the reserve.  False: there is none. */
bool spares_remove_extra(struct journal *j);
/* True if the segment is longer than one that would be made now.  Does not block. */
bool spares_is_too_long(const struct journal *j, const struct segment *s);
/* Removes spare segments that are longer than usual, and truncates those of the reserve to their length. */
void spares_trim(struct journal *j);

/* While set, used segments are not recycled, because they still contain their old data. */
void spares_set_renewing(struct journal *j, bool to);
/* Removes the spare segments that were used. */
enum fail spares_remove_used(struct journal *j, struct failure *why);
/* Checks that old segments are gone.  FAIL_CORRUPT: a damaged one is kept that may have batches before `sequence`. */
enum fail spares_check_renewed(struct journal *j, uint64_t sequence, struct failure *why);

/* The table of segments. */
struct segment *segment_create(uint32_t number);
void segment_destroy(struct journal *j, struct segment **s);
bool segment_add(struct journal *j, struct segment *s); /* false: the table is full */
/* Decides which of the spare segments found at startup form the reserve. */
void spares_begin(struct journal *j);

#endif
