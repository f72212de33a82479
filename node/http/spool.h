/* node/http/spool.h - a request or response body, kept in a temporary file while it is transferred at the client's
 * pace.
 *
 * The file is in the data directory and has no name.  It is encrypted with a key that only the spool has, so its freed
 * blocks reveal nothing.  A short body stays in memory.
 * So does a long one if the disk is nearly full or no file is available; then all of it counts against the memory
 * budget (node/budget.h).  One thread at a time may use a spool. */
#ifndef NODE_HTTP_SPOOL_H
#define NODE_HTTP_SPOOL_H

#include "node/worker.h"

#define SPOOL_PIECE 131072u /* bytes per read or write; also the maximum for a short body; ours */

struct spool;

enum spool_kind {
	SPOOL_ENCRYPTED,
	SPOOL_PLAIN_FILE,  /* for spool_file */
	SPOOL_MEMORY_FILE, /* for spool_file; all of it counts against the memory budget */
};

/* Creates a spool for a body of at most `len_max` bytes.  Any thread. */
struct spool *spool_create(struct worker *w, enum spool_kind kind, uint64_t len_max);
/* On the thread of `w`.  Does not block: a job closes the file. */
void spool_destroy(struct spool **s);

uint64_t spool_len(const struct spool *s);
bool spool_is_on_disk(const struct spool *s);

/* Appends to the body, in memory.  False: the node is short of memory, and the body is lost. */
bool spool_add(struct spool *s, struct view piece);
/* True if spool_flush should be called before more is added. */
bool spool_is_due(const struct spool *s);
/* Moves the buffered bytes to the file, if one is available.  Blocks.  FAIL_FULL, FAIL_LATER: writing failed. */
enum fail spool_flush(struct spool *s, struct failure *why);

/* Takes over a whole body and the reservation that was made for it, which may be too small.  Blocks.
 * FAIL_LATER: there is neither a file nor memory for it. */
enum fail spool_take(struct spool *s, struct buf *body, size_t *reserved, struct failure *why);

/* Appends up to SPOOL_PIECE bytes from `offset` on to `out`, after spool_take.  Blocks. */
enum fail spool_read(struct spool *s, uint64_t offset, struct buf *out, struct failure *why);
/* Returns the whole body; nothing may be added after that.  If it is on disk, it takes spool_len bytes of memory, which
 * the caller has reserved.  Blocks. */
enum fail spool_view(struct spool *s, struct view *out, struct failure *why);
/* Ends that view, and frees its memory. */
void spool_release_view(struct spool *s);
/* As spool_view, but lends a file that holds the whole body; not for SPOOL_ENCRYPTED.
 * FAIL_FULL: no file is available. */
enum fail spool_file(struct spool *s, int *fd, struct failure *why);

#endif
