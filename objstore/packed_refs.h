/* objstore/packed_refs.h - refs on disk: packed-refs, which git reads and may write, and posthorn-refs, which is
 * authoritative for the node.
 *
 * Each collection writes the same bytes to both.  So if another program changes packed-refs, the node still has its own
 * copy and loses nothing.  All calls block. */
#ifndef OBJSTORE_PACKED_REFS_H
#define OBJSTORE_PACKED_REFS_H

#include "objstore/disk.h"
#include "objstore/refs.h"

/* Adds the refs of the last collection to `r`, and sets *sequence to the first batch that they do not include.  Damage
 * is logged. */
enum fail packed_refs_read(struct disk *d, struct refs *r, uint64_t *sequence, struct failure *why);
enum fail packed_refs_write(struct disk *d, const struct refs_snapshot *s, uint64_t sequence, struct failure *why);

/* How packed-refs differs from what the node wrote. */
struct packed_refs_change {
	size_t known;   /* refs that the node wrote */
	size_t missing; /* of those, the ones that are gone */
	size_t moved;   /* of those, the ones with another target */
	size_t strange; /* refs that the node did not write */
};
enum fail packed_refs_compare(struct disk *d, struct packed_refs_change *out, struct failure *why);
/* Rewrites packed-refs from the node's copy if another program has changed it, and then sets *restored.  Creates
 * posthorn-refs in a data directory from an older release. */
enum fail packed_refs_restore(struct disk *d, bool *restored, struct failure *why);

#endif
