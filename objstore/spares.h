/* objstore/spares.h - segments that are not in use yet: how long they are, how many there are, and which are held back.
 *
 * Calls block but where they say otherwise; all may be made from any thread. */
#ifndef OBJSTORE_SPARES_H
#define OBJSTORE_SPARES_H

#include "objstore/journal.h"

/* What a spare segment is wanted for. */
struct spare_want {
	size_t len; /* octets of the batch that is to go into it */
	bool mail;  /* it brings messages, and so has no claim to the reserve */
};

/* Makes and fills a spare segment unless there is one.  FAIL_FULL: there is no room for it. */
FAIL_CHECK enum fail spares_make(struct journal *j, const struct spare_want *want, struct failure *why);
/* The reserve, and as many more as a journal needs in which so much has been written since it was opened: one, and one
 * more for each segment that was filled, up to four.  `gently`: takes seconds for each rather than all of the disk;
 * hurries when one is about to be needed. */
FAIL_CHECK enum fail spares_make_ahead(struct journal *j, bool gently, struct failure *why);
/* One that will do, with the next life, which is nobody else's from then on; NULL: there is none. */
struct segment *spares_take(struct journal *j, const struct spare_want *want);

/* FAIL_FULL: a change that brings messages is to be refused, as the reserve is not whole, and cannot be, or
 * would not do to collect the journal. */
FAIL_CHECK enum fail spares_allow_mail(struct journal *j, struct failure *why);

/* Whether so little is free that a collection may not find room for what it writes. */
bool spares_are_short(struct journal *j);
/* Blanks a segment that is done with, or removes it if there are enough. */
void spares_retire(struct journal *j, struct segment *s);

/* For reserve.c.  Bytes that the reserve lacks; that spare segments could lend; and that each of them keeps. */
uint64_t spares_reserve_lacks(struct journal *j);
uint64_t spares_lendable(struct journal *j);
uint64_t spares_least_len(const struct journal *j);
/* Takes up to `most` spare segments that `suits` accepts out of use, so that they can be resized; returns how many.
 * Until they are given back, nobody else makes or resizes one. */
unsigned spares_borrow(struct journal *j, bool (*suits)(const struct journal *j, const struct segment *s),
		       struct segment **out, unsigned most);
void spares_give_back(struct journal *j, struct segment **borrowed, unsigned n);
/* Makes the segments that the reserve lacks altogether.  False: there is no space for them. */
bool spares_make_held(struct journal *j);
/* Removes a spare segment that is not part of the reserve.  False: there is none. */
bool spares_remove_extra(struct journal *j);

/* While set, no segment that was used gets another life: what lived in it is still there. */
void spares_set_renewing(struct journal *j, bool to);
/* Removes the spare segments that were used. */
FAIL_CHECK enum fail spares_remove_used(struct journal *j, struct failure *why);
/* FAIL_CORRUPT: a damaged segment is kept that may have batches from before `sequence`. */
FAIL_CHECK enum fail spares_check_renewed(struct journal *j, uint64_t sequence, struct failure *why);

/* The table of segments. */
struct segment *segment_create(uint32_t number);
void segment_destroy(struct journal *j, struct segment **s);
bool segment_add(struct journal *j, struct segment *s); /* false: the table is full */
/* Says of those that were found at the start which are held back. */
void spares_begin(struct journal *j);

#endif
