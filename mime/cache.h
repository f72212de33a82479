/* mime/cache.h - the summary cache, keyed by object id (cache_address.h), so it can never be stale.
 *
 * It may be deleted while the node is stopped; what is missing or damaged is built again.  An entry's sum is checked when
 * it is read.  Losing the newest entries in a crash costs a rebuild, nothing else, so it is written without sync.
 * Safe from any thread. */
#ifndef MIME_CACHE_H
#define MIME_CACHE_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "objstore/oid.h"

struct summary_cache;

/* Opens or makes it in the folder `path`; a damaged one is removed and made anew, with a log line.  Where it cannot be made,
 * as on a full disk, it holds nothing, with a log line, until a put can make it.  Blocks. */
struct summary_cache *summary_cache_open(const char *path);
void summary_cache_close(struct summary_cache **c);
/* Changes whenever entries were lost while the cache was open.  Outlines cannot be rebuilt locally, so a thin node looks
 * for missing ones at startup, and again when this changes.  Does not block. */
unsigned summary_cache_generation(struct summary_cache *c);

/* The values of an entry.  These numbers are stored. */
enum cached_kind { CACHED_SUMMARY, CACHED_TEXTS, CACHED_ORDERING, CACHED_OUTLINE, CACHED_HEADER, CACHED_LISTING, CACHED_KINDS };

struct summary_entry {
	struct oid blob;
	struct view summary, texts; /* as summary_build makes them */
	struct view ordering;       /* as ordering_build does; what has no octets is not put */
	struct view outline;        /* as outline_build does; only on a thin node, or with a bucket */
	struct view header;         /* as header_digest_build does */
	struct view listing;        /* as listing_build does */
};

/* Removes the entries of `blobs`, and leaves none of their text in any file.  The cost does not depend on other entries.
 * If the disk fails or the files are damaged, all entries are removed.  Blocks.  FAIL_LATER: call again. */
FAIL_CHECK enum fail summary_cache_erase(struct summary_cache *c, const struct oid *blobs, size_t n, struct failure *why);
/* The same for each entry for which is_gone() is true.  Reads all keys. */
FAIL_CHECK enum fail summary_cache_sweep(struct summary_cache *c, bool (*is_gone)(void *ctx, const struct oid *blob),
					 void *ctx, struct failure *why);

/* Notes that the cache was given all of an account's summaries, unless it has lost entries since `generation`.  The note is
 * discarded with the cache.  Blocks, and fails as summary_cache_put does. */
FAIL_CHECK enum fail summary_cache_note_filled(struct summary_cache *c, struct view user, unsigned generation,
					       struct failure *why);
/* True if that note can be read now.  Does not block. */
bool summary_cache_is_filled(struct summary_cache *c, struct view user);

/* A read transaction: what get() lends stays valid until the next get() of the same kind, or the end.  Does not block
 * (page faults apart); keep it short and on one thread, which may not put() meanwhile. */
struct summary_reader {
	struct summary_cache *cache;
	struct summary_cursor *cursor; /* NULL: too many readers at once, or no time to read: this one finds nothing */
};
void summary_reader_begin(struct summary_cache *c, struct summary_reader *r);
bool summary_reader_get(struct summary_reader *r, enum cached_kind kind, const struct oid *blob, struct view *out);
void summary_reader_end(struct summary_reader *r);

/* Puts n summaries with their texts.  Blocks: in a job.  FAIL_FULL, FAIL_LATER: not kept; nothing
 * else is wrong. */
FAIL_CHECK enum fail summary_cache_put(struct summary_cache *c, const struct summary_entry *entries, size_t n,
				       struct failure *why);

#endif
