/* objstore/stock_git.h - makes the data directory read-only for stock git.  All calls block. */
#ifndef OBJSTORE_STOCK_GIT_H
#define OBJSTORE_STOCK_GIT_H

#include "objstore/store.h"

/* Writes the settings and hooks that stop git from changing the store, unless they are already correct.
 * `promisor`: also the settings of a partial clone. */
enum fail stock_git_instruct(struct disk *d, bool promisor, struct failure *why);
/* Calls tell() for each ref that another program has moved, as git sees it; the store uses its own refs.  The caller
 * holds the collector's lock. */
enum fail stock_git_check(struct objstore *s, void (*tell)(void *ctx, const char *what), void *ctx,
			  struct failure *why);

/* Writes settings, hooks and rebuilt pack indexes, and undoes such moves.  Failures are logged.  The caller holds the
 * collector's lock, unless it is not needed yet. */
void stock_git_tell(struct objstore *s);

#endif
