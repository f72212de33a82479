/* objstore/repair.h - damage in the store: what is known to be unrepaired, and how good copies are put back.
 *
 * objstore_fsck finds damage, and objstore_mend rewrites damaged files (objstore.h).  Safe from any thread. */
#ifndef OBJSTORE_REPAIR_H
#define OBJSTORE_REPAIR_H

#include "objstore/objstore.h"

enum known_damage {
	DAMAGE_NONE,
	DAMAGE_FILES,   /* a pack, an index or a journal segment is damaged, but no object is known to be unreadable */
	DAMAGE_OBJECTS, /* an object that is needed is damaged or missing */
};

/* Returns the worst damage that a read, a collection or fsck has met and that is still there.  It is remembered across
 * restarts, until the objects can be read again or fsck finds nothing.  Blocks on disk. */
enum known_damage objstore_known_damage(struct objstore *s);
/* True if damage is on record, on the disk or in the bucket.  Only objstore_known_damage, fsck and the bucket's steps
 * find that it has gone.  Does not block. */
bool objstore_has_damage_record(struct objstore *s);
/* True if the store has the object, and no damage of it is known.  An object under suspicion is read from the disk,
 * since it may have been replaced; the bucket is never asked. */
bool objstore_is_intact(struct objstore *s, const struct oid *id);
/* Notes that a current state references an object that is missing.  Reads note damaged objects by themselves.
 * In promisor mode, an absent object is taken to be promised. */
void objstore_note_damage(struct objstore *s, const struct oid *id);

/* Stores good copies of damaged or missing objects, in batches.  Call objstore_mend afterwards: until then, collections
 * walk all trees.  One thread at a time uses a restorer.  Both calls block; FAIL_FULL, FAIL_LATER: as objstore_commit.
 */
struct restorer {
	struct objstore *store;
	struct change *batch; /* NULL at first */
	size_t batch_bytes;
};
enum fail restorer_add(struct restorer *r, enum object_type type, struct view bytes, struct failure *why);
/* Makes everything that was added durable. */
enum fail restorer_flush(struct restorer *r, struct failure *why);

/* Calls each() for every readable commit in the store, referenced or not, possibly more than once.  each() must not
 * change the store.  Blocks for long. */
void objstore_each_commit(struct objstore *s, void (*each)(void *ctx, const struct oid *id, const struct commit *c),
			  void *ctx);

#endif
