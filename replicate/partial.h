/* replicate/partial.h - refs/partial/USER outside a fetch: its removal, and the earlier states that it retains
 * (docs/internals/replication.md, "Sealed accounts"). */
#ifndef REPLICATE_PARTIAL_H
#define REPLICATE_PARTIAL_H

#include "objstore/objstore.h"

/* Returns a tree that lists the root trees of this node's states whose stored forms were replaced by forms that had not
 * arrived; zeros if there are none.  They stay in the store until the account is complete.  Blocks. */
struct oid partial_retained(struct objstore *store, struct view user);

/* Returns the ref's commit; zeros if there is none.  Does not block. */
struct oid partial_mark_of(struct objstore *store, struct view user);
/* Packs the account's messages and removes the ref, as a fetch does at its end.  Only for an account that no peer may
 * have, and that lacked nothing after the ref was at `mark`.  Blocks.  FAIL_CONFLICT: the ref has moved. */
enum fail partial_complete(struct objstore *store, struct view user, const struct oid *mark, struct failure *why);

/* Makes `c` move the ref from *mark to a commit of `trees`, and updates *mark.  `trees` lists what is stored ahead of
 * the state that names it.  Only for an account of which this node retains no state.  Does not block. */
void partial_put_mark(struct view user, const struct oid *trees, struct oid *mark, struct change *c);

/* Removes the ref of an account that this node no longer has, if it exists.  Blocks; fails as objstore_commit. */
enum fail partial_discard(struct objstore *store, struct view user, struct failure *why);

#endif
