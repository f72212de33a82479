/* objstore/stock_git.h - the data folder as people's git finds it: to be read, and nothing else.  All of it blocks. */
#ifndef OBJSTORE_STOCK_GIT_H
#define OBJSTORE_STOCK_GIT_H

#include "objstore/store.h"

/* Writes the settings and hooks by which git changes nothing here, where they are not as they should be. */
FAIL_CHECK enum fail stock_git_instruct(struct disk *d, struct failure *why);
/* Calls tell() for each ref that others have moved, as git sees it; the store goes by its own.  The collector's lock is
 * held. */
FAIL_CHECK enum fail stock_git_check(struct objstore *s, void (*tell)(void *ctx, const char *what), void *ctx,
				     struct failure *why);

/* Writes settings, hooks and rebuilt pack indexes, and undoes such moves.  What fails is logged.  The collector's lock
 * is held, or not needed yet. */
void stock_git_tell(struct objstore *s);

#endif
