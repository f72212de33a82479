/* mime/summarizer.h - writes the summaries that sessions have built to the cache, on a thread of its own, at low priority,
 * off every answer's path.  Those of new mail come from the indexer (search/index.h).
 *
 * What comes while the queue is full is left out: its summary is built when somebody asks for it.  So is what still
 * waits at the end, as a thread that only gets what others leave could keep a node from stopping for minutes. */
#ifndef MIME_SUMMARIZER_H
#define MIME_SUMMARIZER_H

#include "mime/cache.h"

#define SUMMARIZER_QUEUE_MAX  16384u      /* entries */
#define SUMMARIZER_OCTETS_MAX (64u << 20) /* of entries in the queue */
#define SUMMARIZER_BATCH_MAX  256u        /* summaries put at once */
#define SUMMARIZER_PAUSE_MS   10          /* after fewer */

struct summarizer;

struct summarizer *summarizer_create(struct summary_cache *cache);
void summarizer_destroy(struct summarizer **s);

struct summary_cache *summarizer_cache(struct summarizer *s);

/* Queues a copy of an entry without its outline, or of a part of one.  Any thread; does not block. */
void summarizer_keep(struct summarizer *s, const struct summary_entry *e);
/* Writes entries at once, and logs a failure.  Any thread; blocks.  False: they were not written. */
bool summarizer_put(struct summarizer *s, const struct summary_entry *entries, size_t n);
/* From now on, writes no entry for which is_gone() is true.  Call it before erasing entries from the cache: a session or
 * the indexer may have read their messages earlier, and bring a summary at any time.  Any thread; blocks. */
void summarizer_refuse(struct summarizer *s, bool (*is_gone)(void *ctx, const struct oid *blob), void *ctx);

#endif
