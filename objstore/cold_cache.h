/* objstore/cold_cache.h - ranges of cold packs that were read lately, in memory.
 *
 * It does for cold packs what the page cache does for local ones: a job reads an object, and an event loop then finds
 * it without waiting.  Safe from any thread; nothing here blocks. */
#ifndef OBJSTORE_COLD_CACHE_H
#define OBJSTORE_COLD_CACHE_H

#include <pthread.h>

#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "objstore/oid.h"

struct cold_cache {
	struct clock *clock;
	pthread_mutex_t lock;
	struct cold_range *ranges; /* most recently used first */
	size_t bytes;
};

void cold_cache_init(struct cold_cache *c, struct clock *clock);
void cold_cache_finish(struct cold_cache *c);

/* Appends `len` bytes from offset `at` of the pack.  False: they are not cached. */
bool cold_cache_copy(struct cold_cache *c, const struct oid *pack, uint64_t at, size_t len, struct buf *out);
/* Adds a copy of the bytes at offset `at`. */
void cold_cache_add(struct cold_cache *c, const struct oid *pack, uint64_t at, struct view bytes);
/* Drops the ranges of that pack; NULL: of all packs. */
void cold_cache_forget(struct cold_cache *c, const struct oid *pack);
/* Frees what a burst of reads has left. */
void cold_cache_trim(struct cold_cache *c);

#endif
