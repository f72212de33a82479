/* replicate/erasure/erased_level.h - the newest purge of each account that has reached this node's files.
 *
 * The file `purge-levels` in the data directory has it, and is rolled back with them.  So an account whose purge level
 * (mailbox/purges.h) is newer may have purged mail here.  Both calls block; one thread at a time. */
#ifndef REPLICATE_ERASURE_ERASED_LEVEL_H
#define REPLICATE_ERASURE_ERASED_LEVEL_H

#include "mailbox/message.h"

struct erased_level {
	struct stamp origin;   /* of that purge's record */
	bool has_merged_older; /* a peer's state from before it has arrived since, and is not erased yet */
};

/* Returns zeros if the account has no entry, or the file cannot be read. */
struct erased_level erased_level_read(const char *data, struct view user);
/* Fails as datafile_replace does. */
enum fail erased_level_write(const char *data, struct view user, struct erased_level level, struct failure *why);

#endif
