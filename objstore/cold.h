/* objstore/cold.h - keeps older message bodies in a bucket (docs/internals/format.md, "Cold packs").
 *
 * A *cold pack* is a pack whose index is on the disk and whose bytes are in the bucket.  objstore_has is true for its
 * objects, and objstore_read fetches them; FAIL_LATER then means that the bucket is unavailable.  Collections, sweeps
 * and commits never use the network.  The store decides what moves, and the bucket's owner lends it a thread by calling
 * objstore_cold_step.  Safe from any thread. */
#ifndef OBJSTORE_COLD_H
#define OBJSTORE_COLD_H

#include "objstore/objstore.h"

#define COLD_KEY_LEN      32u         /* bytes */
#define COLD_RETIRED_S    (7 * 86400) /* ours: an unused file stays this long, for snapshots of the data directory */
#define COLD_FILE_LEN_MAX (80u << 20) /* bytes; holds the largest object */

/* A pack in the bucket. */
struct cold_file {
	struct oid name;           /* random, so never used twice */
	uint64_t len;              /* bytes, before encryption */
	uint8_t key[COLD_KEY_LEN]; /* the bucket's, for reading it */
};

/* A file in a listing. */
struct cold_listed {
	struct oid name;
	uint64_t len; /* as in struct cold_file */
};

/* Calls block.  `read` may be called from many threads at once, the others from one at a time. */
struct cold_bucket {
	/* Stores the pack, reads all of it back, and sets file->key. */
	enum fail (*put)(struct cold_bucket *b, struct cold_file *file, struct view pack, struct failure *why);
	/* Appends `len` bytes from offset `at`.  FAIL_NOTFOUND: no such file.  FAIL_CORRUPT: that range is damaged. */
	enum fail (*read)(struct cold_bucket *b, const struct cold_file *file, uint64_t at, size_t len, struct buf *out,
			  struct failure *why);
	/* Appends a whole pack, of which only the name is known, and sets file->key. */
	enum fail (*get)(struct cold_bucket *b, struct cold_file *file, struct buf *out, struct failure *why);
	/* Deletes the file for good.  Succeeds if there is none. */
	enum fail (*remove)(struct cold_bucket *b, const struct oid *name, struct failure *why);
	/* Appends a struct cold_listed for each file. */
	enum fail (*list)(struct cold_bucket *b, struct buf *listing, struct failure *why);
	/* Returns the time for a timestamp if `age_s` is 0, and otherwise as clock_trust_for_age does. */
	int64_t (*time)(struct cold_bucket *b, int64_t age_s);
	/* As `list`, for the deleted files of which a version is left.  NULL: the bucket never keeps one. */
	enum fail (*list_deleted)(struct cold_bucket *b, struct buf *listing, struct failure *why);
};

struct cold_policy {
	uint64_t cache; /* bytes of bodies that may stay in local packs */
	bool is_owner;  /* false in a copy of the data directory, which neither uploads nor deletes */
	bool recalls;   /* everything is to come back, and leave the bucket */
};

/* Sets the bucket, which must outlive all calls of the store but objstore_close; NULL: none.  No step may be
 * running.  Does not block. */
void objstore_cold_configure(struct objstore *s, struct cold_bucket *bucket, const struct cold_policy *policy);

/* True if a bucket is set, or the store has cold packs.  Does not block. */
bool objstore_has_bucket(struct objstore *s);
/* True if the store has cold packs, and its bucket is failing or has not been listed yet: they may be lost.  Does not
 * block. */
bool objstore_cold_is_in_doubt(struct objstore *s);
/* Waits for the current step, and holds back the others until objstore_cold_resume.  Reads go on. */
void objstore_cold_pause(struct objstore *s);
void objstore_cold_resume(struct objstore *s);

/* Makes the next read of each cold object ask the bucket.  Does not block. */
void objstore_cold_drop_cache(struct objstore *s);
/* True if a bucket has the object and no damage of it is known.  Does not block. */
bool objstore_is_cold(struct objstore *s, const struct oid *id);
/* As objstore_read, but FAIL_LATER instead of waiting for the bucket. */
enum fail objstore_read_local(struct objstore *s, const struct oid *id, enum object_type *type, struct buf *out,
			      struct failure *why);

/* The next four block for long, and fail as the bucket or the disk does. */

/* Uploads, downloads or deletes one pack, if that is due.  *worked: it has, so call it again. */
enum fail objstore_cold_step(struct objstore *s, bool *worked, struct failure *why);
/* Lists the bucket, and notes which files are missing or unknown.  Does nothing if none is used. */
enum fail objstore_cold_survey(struct objstore *s, struct failure *why);
/* Reads every cold object, and notes those that are damaged.  If progress() returns false, it stops with FAIL_LATER. */
enum fail objstore_cold_check(struct objstore *s, bool (*progress)(void *ctx, uint64_t done, uint64_t total), void *ctx,
			      struct failure *why);
/* Downloads and indexes one of the unknown files that the last survey has found.  *worked: there was one. */
enum fail objstore_cold_adopt(struct objstore *s, bool *worked, struct failure *why);

/* Counts the files that hold mail and that the listing lacks, or has with another length.  Sorts it.  Does not block.
 */
size_t objstore_cold_count_absent(struct objstore *s, struct buf *listing);

struct cold_stats {
	uint64_t packs, objects, bytes;        /* in use; bytes of those objects */
	uint64_t retired_packs, retired_bytes; /* files that wait for their deletion */
	uint64_t erasing_packs;                /* files that still have erased mail */
	uint64_t damaged_objects;              /* damaged or missing in the bucket */
	uint64_t unknown_files;                /* while there are any, nothing is uploaded or deleted */
	uint64_t local_bytes;                  /* of all local packs */
	uint64_t reads;                        /* requests for objstore_read, since the start */
	bool is_busy;                          /* uploads or downloads are due */
	struct failure failure;                /* of the last step or read; FAIL_NONE: they have worked */
};
/* Does not block. */
void objstore_cold_stats(struct objstore *s, struct cold_stats *out);

#endif
