/* objstore/journal.h - the segments: where young objects and moves of refs become durable.
 *
 * One thread at a time, the committer, appends and rotates; any thread reads.  Batches are numbered without a gap over
 * all segments. */
#ifndef OBJSTORE_JOURNAL_H
#define OBJSTORE_JOURNAL_H

#include <pthread.h>

#include "lib/base/rng.h"
#include "objstore/index.h"
#include "objstore/segment.h"

#define JOURNAL_FOLDER "journal"
#define SPARES_MAX     8u /* segments kept for use, beside the reserve; more are removed */
#define RESERVE_PIECES 4u /* segments that are held back (spares.c) */

struct journal_lens { /* octets; multiples of BLOCK_LEN */
	size_t segment; /* of a segment, where there is room */
	size_t piece;   /* of each that is held back, and the least of the others; 0: none is, and all are of one length */
};

struct spare_want;

struct journal {
	struct disk *disk;
	struct rng *rng;
	size_t segment_len;
	_Atomic size_t piece_len;   /* this and the next may shrink at any time (bound.c) */
	_Atomic uint64_t usual_len; /* no segment is longer unless a batch needs that; 0: segment_len */
	struct index *index;
	uint64_t oldest; /* sequence at which the journal began when it was opened; 0: it had no live segment */
	/* The committer's: */
	struct segment *current; /* the newest, which is appended to; NULL before the first */
	uint64_t sequence;       /* of the next batch */
	unsigned failures;       /* of writes at current->end, without a success between */
	bool must_rotate;        /* beginning another segment has failed half-way */
	/* Everybody's, under `lock`: */
	pthread_mutex_t lock;
	struct segment *segments[INDEX_SLOTS_MAX];
	uint32_t n_slots; /* those from there on were never used */
	bool filling;     /* a spare one is being made or resized: nobody makes a second instead of waiting for it … */
	pthread_cond_t made; /* … here */
	unsigned spare_wanted; /* how many do */
	bool renewing;    /* what was used is not used again, but removed (spares_set_renewing) */
	unsigned filled;  /* segments, since the journal was opened or renewed */
	uint64_t renewed; /* lives before it was last renewed */
	uint32_t number; /* of the next file */
	uint64_t life;   /* of the next life */
	bool outrun;     /* atomically: another writer has taken what the reserve released (reserve.c, V4) */
	bool closing;    /* whoever fills a spare gives up */
};

/* Reads all segments back, in the order of their lives: fills the index, tells move() of each ref move whose batch is
 * not below `packed` (those are in packed-refs), in order.  Damage is logged.  Blocks. */
FAIL_CHECK enum fail
journal_open(struct journal *j, struct disk *d, struct rng *rng, const struct journal_lens *lens, uint64_t packed,
	     void (*move)(void *ctx, struct view ref, const struct oid *old, const struct oid *new), void *ctx,
	     struct failure *why);
void journal_close(struct journal *j);

/* Octets that a batch may have now without another segment being begun; and in a fresh one. */
size_t journal_room(const struct journal *j);
size_t journal_room_max(const struct journal *j);

/* Makes sure of room for such a batch, and after a failure that all that was acknowledged is there: call before
 * each batch.  *rotated: another segment was begun, and the one before is full.  FAIL_FULL, FAIL_LATER: not now. */
FAIL_CHECK enum fail journal_prepare(struct journal *j, const struct spare_want *want, bool *rotated, struct failure *why);
/* Begins another segment. */
FAIL_CHECK enum fail journal_rotate(struct journal *j, const struct spare_want *want, struct failure *why);
/* Writes and syncs the batch, which gets the next sequence; then its objects are in the index. */
FAIL_CHECK enum fail journal_append(struct journal *j, struct batch *b, struct failure *why);

/* Appends an empty batch before closing, so that damage in the last real one is not taken for a torn write. */
void journal_seal(struct journal *j, struct batch *b);

/* FAIL_NOTFOUND, FAIL_REFUSED, FAIL_CORRUPT, FAIL_AGAIN as objstore_read. */
FAIL_CHECK enum fail journal_read(struct journal *j, const struct oid *id, bool nowait, enum object_type *type,
				  struct buf *out, struct failure *why);
/* Also if it may be there but cannot be read. */
bool journal_has(struct journal *j, const struct oid *id);
/* Reads `id` if it is in a segment that is not being collected: only there may a new change rely on it. */
FAIL_CHECK enum fail journal_read_kept(struct journal *j, const struct oid *id, struct buf *out, struct failure *why);

/* True if damage was met in a segment that is still in use. */
bool journal_is_damaged(struct journal *j);
/* Live segments besides the current one. */
unsigned journal_count_full(struct journal *j);

/* Marks all but the current segment as being collected; false if there is none.  The committer's lock is held. */
bool journal_begin_collecting(struct journal *j);
/* They are done with: out of the index, and spare or removed.  Segments that are damaged stay if `keep_damaged`. */
void journal_end_collecting(struct journal *j, bool done, bool keep_damaged);
/* The same for one of them, ahead of the others. */
void journal_drop_collected(struct journal *j, struct segment *s, bool keep_damaged);

uint64_t journal_octets(struct journal *j);
/* The same without damaged segments, which a collection may have to keep. */
uint64_t journal_backlog(struct journal *j);
/* Octets of the files, whatever is in them: of those that are held back, and of the others. */
void journal_files(struct journal *j, uint64_t *others, uint64_t *held);

/* As they are now, those that hold batches or cannot be read; the caller frees.  The committer's lock is held, and no
 * collection ends before they were looked at. */
struct segment *journal_copies(struct journal *j, size_t *n);

#endif
