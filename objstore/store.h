/* objstore/store.h - what the files behind objstore/objstore.h share. */
#ifndef OBJSTORE_STORE_H
#define OBJSTORE_STORE_H

#include "objstore/backpressure.h"
#include "objstore/borrowed.h"
#include "objstore/damage.h"
#include "objstore/journal.h"
#include "objstore/objstore.h"
#include "objstore/pack.h"
#include "objstore/pins.h"
#include "objstore/reads.h"
#include "objstore/refs.h"
#include "objstore/run_state.h"

/* Changes that were submitted and not taken yet. */
struct queue {
	pthread_mutex_t lock;
	pthread_cond_t wake;
	struct change *first, **last;
	bool ending;
};

#define SEGMENTS_IN_BOUND 16u /* of the journal's backlog */

#define FAILED_MAX 4096u /* changes whose failure is remembered for those that follow them; a power of two */

struct failed {
	struct oid new;
	enum fail class;
};

/* A thread that does some work when it is woken (housekeeper.c). */
struct housekeeper {
	struct objstore *store;
	void (*work)(struct objstore *s);
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	bool ending, due;
	int64_t sweep_s; /* steady: when it looks for what was deleted; 0: there is no need */
	int64_t weigh_s; /* steady: when it compares freed_bytes with the size of the store; 0: there is no need */
	int64_t rests_s; /* steady: not before that */
	int64_t pins_s;  /* its work's own, steady: when a pin that kept deleted mail may expire; 0: none will */
	int64_t repack_s; /* its work's own, steady: when it goes on splitting or merging; 0: when it is woken */
	int64_t space_s; /* its work's own, steady: when it checks a full disk for new space; 0: the disk is not full */
	int64_t told_s; /* its work's own, steady: when a lack of them was last said; 0: never */
};

struct objstore {
	struct disk *disk;
	struct rng *rng;
	unsigned history;
	bool manual, serves;
	struct refs *refs;
	struct pins pins;
	struct packs packs;
	struct collector *collector; /* collect.h */
	struct cold_tier *cold;      /* cold_tier.h */
	struct damage_record damage;
	struct reads reads;
	struct borrowed borrowed;
	struct run_state run;
	_Atomic uint64_t bound, other_bytes; /* evict.h */
	struct queue queue;
	struct backpressure pressure;
	bool crowded; /* under queue.lock: mail waits for a collection */
	pthread_t committer;
	bool running; /* its threads */
	struct housekeeper spares, collecting;
	bool due; /* manual: what they would do */

	pthread_mutex_t commit_lock; /* over a batch; also for a moment of a collection */
	unsigned format;             /* in posthorn-format; 0: lost.  Written under commit_lock */
	struct journal journal;
	struct batch batch;
	struct failed failed[FAILED_MAX];
	bool quick;	  /* the last batch was: under commit_lock */
	bool waited;	  /* the change that comes next has waited for room: the committer's */
	unsigned singles; /* batches of one change in a row, up to now: under commit_lock */

	uint64_t batches, changes, failed_syncs; /* atomically */
	bool read_only;                          /* atomically */
	uint64_t history_octets, deleted_octets; /* atomically: in packs, when they were swept last */
	_Atomic uint64_t freed_bytes;            /* by estimate, since the last sweep began */
	bool was_partial;                        /* atomically: a ref under OBJSTORE_PARTIAL has moved since the start */
	bool sweep_owed;                         /* atomically (swept.h) */
	bool full;                               /* atomically: the last change that brought messages found no room */
	uint64_t free_when_full;                 /* bytes on the disk when that change was refused: under commit_lock */
	enum fail trouble;                       /* of what failed last, which is said once: under commit_lock */
};

/* Commits a batch of what was submitted; false if there was nothing. */
bool commit_some(struct objstore *s);
/* A collection has ended: mail that waits for room may have some. */
void commit_has_room(struct objstore *s);
/* Ends the state `full` if the disk has gained space, takes writes, and has a segment for mail.  Blocks. */
void commit_check_space(struct objstore *s);
/* The thread's loop, until queue.ending. */
void *commit_loop(void *store);

/* Returns the seconds from a start to a sweep that is owed.  A sweep walks every account, so a large site is spared it while
 * its clients reconnect. */
int64_t housekeepers_first_sweep_s(size_t n_refs);
void housekeepers_start(struct objstore *s);
void housekeepers_stop(struct objstore *s);
/* A segment has become full. */
void housekeepers_wake(struct objstore *s);
/* Something was deleted, or there is no room: its octets are to be given back, soon or at once. */
void housekeepers_sweep(struct objstore *s, bool at_once);
/* The same for a known amount, which waits for more if it is not worth a walk of the store. */
void housekeepers_note_freed(struct objstore *s, uint64_t bytes);
bool housekeepers_sweep_is_due(struct objstore *s);
/* With options.manual: does what is due in the caller's thread. */
void housekeepers_work(struct objstore *s);

/* True if the ref is under OBJSTORE_PARTIAL. */
static inline bool ref_is_partial(const char *name)
{
	return view_starts(view_str(name), VIEW(OBJSTORE_PARTIAL));
}

/* Exists while restored objects may not be packed yet (restore.c).  No user's name escapes to this one. */
#define RESTORE_REF OBJSTORE_PARTIAL "%restore"
/* Removes it, unless it has moved on from `packed`, where it stood before a collection. */
FAIL_CHECK enum fail restore_end(struct objstore *s, const struct oid *packed, struct failure *why);

/* Writes a whole file: beside it, synced, renamed; and syncs `folder`, which it is in. */
FAIL_CHECK enum fail file_write(struct disk *d, const char *folder, const char *path, struct view octets,
				struct failure *why);
/* The same with DISK_PROGRAM in `how`. */
FAIL_CHECK enum fail file_write_as(struct disk *d, unsigned how, const char *folder, const char *path, struct view octets,
				   struct failure *why);
/* Appends a whole file to `out`.  FAIL_REFUSED: longer than there is room. */
FAIL_CHECK enum fail file_read(struct disk *d, const char *path, struct buf *out, struct failure *why);

#endif
