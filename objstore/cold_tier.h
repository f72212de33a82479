/* objstore/cold_tier.h - what the files behind cold.h share.
 *
 * Bodies move in two ways only: an *upload* makes a cold pack of local bodies, and a *download* copies the rows of a
 * cold pack to local packs.  A sweep or an erasure merely drops rows; the rest is then downloaded, and uploaded again.
 * Such *steps* run one at a time.
 *
 * (B1) A body leaves the local packs only after its pack was read back from the bucket and the record is durable.
 * (B2) A record is durable before its upload begins, and is removed after its file.  So an erasure knows of every file.
 * (B3) A file is deleted only after a record without rows is durable.
 * (B4) While waiting for the bucket, nobody holds the collector's lock or a reference that keeps a pack open.
 * (B5) A file without a record was uploaded by another copy of this directory, which may need any file.  Until it is
 *      adopted, nothing is uploaded or deleted, and no erasure is complete.  The same holds until the first survey.
 * (B6) A cold copy never stands in for a new one.  A body that comes again is packed locally, and its next upload
 *      drops the older rows; that is also how damage is repaired. */
#ifndef OBJSTORE_COLD_TIER_H
#define OBJSTORE_COLD_TIER_H

#include "objstore/cold_cache.h"
#include "objstore/cold_pack.h"
#include "objstore/mark.h"

/* The bodies that are to be uploaded. */
struct cold_plan {
	struct oid_list ids; /* in the order of their packs */
	size_t next;
	uint64_t staying; /* bytes of the other bodies */
};

struct cold_tier {
	struct clock *clock;
	struct cold_cache cache;
	pthread_mutex_t lock; /* over the next block */
	pthread_cond_t step_ended;
	struct cold_bucket *_Atomic bucket;
	struct cold_policy policy;
	uint64_t steps_called, steps_ended, n_good_steps;
	struct failure step_failure, read_failure;
	int64_t read_failed_ms;                  /* steady */
	int64_t survey_ms;                       /* steady: of the last survey */
	bool is_surveyed;                        /* … which still counts */
	bool was_surveyed;                       /* since the bucket was set */
	bool has_erased_versions;                /* of deleted files, since then */
	bool has_plan;                           /* `plan` has bodies left */
	uint64_t planned_staying, planned_added; /* plan.staying and packs.added_bytes, when it was made */
	uint64_t n_unknown, reads;

	atomic_bool is_damaged; /* after the last step, objects were damaged or missing */

	/* The current step's: */
	struct cold_plan plan;
	struct oid_list unknown;
	bool upload_is_next; /* if other work is due as well */
};

struct cold_tier *cold_tier_create(struct clock *clock);
void cold_tier_destroy(struct cold_tier **t);
/* Deletes the files that have erased mail, once their other rows are downloaded.  Without `has_cold`, the
 * caller's erasure has found none, and does not wait for those of others.  Blocks for long.
 * FAIL_LATER: the bucket is unavailable, such a row is damaged, or (B5). */
enum fail cold_finish_erasures(struct objstore *s, bool has_cold, struct failure *why);

/* cold_read.c */
enum read_patience { READ_NOWAIT, READ_DISK, READ_BUCKET }; /* what a read may wait for */
/* As packs_read, for a blob that no local pack has. */
enum fail cold_read(struct objstore *s, const struct oid *id, enum read_patience patience, struct buf *out,
		    struct failure *why);
/* True if a cold pack lists the object, readable or not.  Does not block. */
bool cold_has(struct objstore *s, const struct oid *id);
/* Returns the failure of a store that has cold packs, but no bucket. */
enum fail cold_fail_unconfigured(struct failure *why);

/* The others are for steps, and block for long.  The caller holds only the index of `p` (B4). */

/* Chooses the oldest bodies in local packs, so that at most `staying` bytes of them stay (cold_plan.c). */
void cold_plan_make(struct objstore *s, uint64_t staying, struct cold_plan *out);
/* Uploads the next bodies of the plan as one pack (cold_upload.c). */
enum fail cold_upload(struct objstore *s, struct cold_bucket *b, struct cold_plan *plan, struct failure *why);
/* Gives an unknown file a record. */
enum fail cold_adopt(struct objstore *s, struct cold_bucket *b, const struct oid *name, struct failure *why);
/* Moves the readable rows to local packs, and drops those that are there already (cold_download.c). */
enum fail cold_download(struct objstore *s, struct cold_bucket *b, struct pack *p, struct failure *why);
/* True if a download would drop a row. */
bool cold_can_download(struct objstore *s, const struct pack *p);
/* Reads all rows, and records which are damaged. */
enum fail cold_verify(struct objstore *s, struct cold_bucket *b, struct pack *p, struct failure *why);

#endif
