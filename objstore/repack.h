/* objstore/repack.h - copies entries from old packs to new ones: what merging, sweeping, splitting and repair share.
 *
 * The caller holds the collector's lock.  All calls block. */
#ifndef OBJSTORE_REPACK_H
#define OBJSTORE_REPACK_H

#include "objstore/collect.h"

#define PACK_COMMIT_ENTRY_MAX 4096u /* bytes in a pack; no commit of an account is longer */

/* Where an entry lies.  It ends at the offset of the next. */
struct pack_extent {
	struct pack *pack;
	uint64_t offset;
	uint32_t len; /* UINT32_MAX: too long, so the idx is damaged */
	uint32_t row; /* in the idx */
};

/* Returns the entries that the pack still has, in file order; the caller frees them. */
struct pack_extent *pack_list_extents(struct pack *p, size_t *n);

/* True if the pack is larger than the maximum, and could be smaller. */
bool pack_is_oversized(const struct packs *packs, const struct pack *p);

/* How entries are copied. */
struct repack {
	struct objstore *store;
	struct mark *live; /* unmarked objects are dropped; NULL: none are */
	bool repairs;      /* re-encodes intact objects, and tolerates unreadable ones */
	/* Asked after each piece, unless NULL.  True: repack_move stops with FAIL_AGAIN; a later call continues. */
	bool (*pauses)(struct objstore *s);
};

/* Writes the entries to new packs, which are durable and listed when it returns FAIL_NONE. */
enum fail repack_copy(struct repack *r, const struct pack_extent *extents, size_t n, struct failure *why);

/* Moves these entries of the pack, in file order, to new packs, and removes the pack.  It needs free space for one
 * piece (repack.c).  The caller holds one reference to the pack, and no pack list. */
enum fail repack_move(struct repack *r, struct pack *p, const struct pack_extent *extents, size_t n,
		      struct failure *why);
/* The same for all entries. */
enum fail repack_move_all(struct repack *r, struct pack *p, struct failure *why);

#endif
