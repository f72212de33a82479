/* objstore/reserve.h - lending the space of spare segments to housekeeping, and taking it back.
 *
 * The reserve is RESERVE_PIECES spare segments of journal.piece_len bytes (spares.c).  Calls block. */
#ifndef OBJSTORE_RESERVE_H
#define OBJSTORE_RESERVE_H

#include "objstore/journal.h"

/* Lets disk_write_reserved and its like borrow from this journal's spare segments. */
void reserve_offer(struct journal *j);
/* Returns how many bytes housekeeping should write at most before it frees some. */
uint64_t reserve_budget(struct journal *j);
/* Makes the reserve whole again, as far as there is space.  Call it right after freeing some, before others take it. */
void reserve_refill(struct journal *j);
/* Overwrites stale data in the reserve's segments, without releasing their space. */
enum fail reserve_wipe(struct journal *j, struct failure *why);

#endif
