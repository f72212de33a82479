/* objstore/erase.h - erases the pasts of many accounts with one walk through the store. */
#ifndef OBJSTORE_ERASE_H
#define OBJSTORE_ERASE_H

#include "objstore/objstore.h"

/* As in struct objstore_erasure. */
struct erased_account {
	const char *ref;
	struct view author;
};

/* Does for each account what objstore_erase does with `past`, and fails as it does.  Sorts `accounts`.  Needs memory
 * for the ids of all their objects. */
enum fail objstore_erase_pasts(struct objstore *s, struct erased_account *accounts, size_t n,
			       objstore_needs_past *needs_past, struct failure *why);

/* Returns a number that is at least the epoch of every pin so far, and below that of every later one. */
uint64_t objstore_pin_epoch(struct objstore *s);
/* Erases all unreachable objects that may be of these accounts, whose refs were deleted.  It spares what pins keep, and
 * shortens no deadline.  *oldest_pin: the epoch of the oldest pin that has kept messages which no ref reaches, or
 * UINT64_MAX.  Blocks for long, and fails as objstore_erase. */
enum fail objstore_erase_garbage(struct objstore *s, const struct view *authors, size_t n, uint64_t *oldest_pin,
				 struct failure *why);

#endif
