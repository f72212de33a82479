/* backup/plan.h - the objects missing from a backup, in upload order.
 *
 * (P1) A tree or commit is uploaded after the objects that it references.  Each run still descends into trees that the
 *      backup has, because a pack may have been lost, which later packs do not reveal.
 * (P2) If an object below a tree is missing on this node, the tree is uploaded but not listed, because older versions
 *      do not descend into listed trees.
 *
 * Memory: a byte per packed object, 44 to 88 per other object in the backup, and 28 per item.  Blocks on disk. */
#ifndef BACKUP_PLAN_H
#define BACKUP_PLAN_H

#include "objstore/object_set.h"

struct plan_item {
	struct oid id;
	uint32_t len;   /* bytes, approximate */
	bool noted;     /* goes into the pack's list (P2) */
	bool continues; /* it belongs to the same message as the item before it */
};

struct plan {
	struct objstore *store;
	struct object_set *seen; /* objects in the backup or planned, with plan.c's marks */
	struct plan_item *items; /* the caller may upload them between two commits, and reset `n` */
	size_t n, room;
	uint64_t octets;
	size_t lacking;          /* messages and other blobs missing on this node */
	bool (*ends)(void *ctx); /* true if the node is stopping; may be NULL */
	void *ctx;
};

void plan_init(struct plan *p, struct objstore *store, struct rng *rng);
void plan_finish(struct plan *p);
/* Records that the backup has the object. */
void plan_mark_stored(struct plan *p, const struct oid *id);
/* Adds the commit and all objects reachable from its tree, but not its parents.  The commit must be pinned.
 * FAIL_CORRUPT: a tree is damaged or missing on this node. */
enum fail plan_add(struct plan *p, const struct oid *commit, struct failure *why);
/* True if nothing is missing below a commit that was added. */
bool plan_is_whole(const struct plan *p, const struct oid *commit);

#endif
