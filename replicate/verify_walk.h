/* replicate/verify_walk.h - reads and hashes everything that an account's newest state names, a slice at a time.  For
 * replicate/ only.
 *
 * Each slice begins at the newest state and skips what earlier slices have verified, so nothing stays pinned between
 * them, and a later state costs only its difference. */
#ifndef REPLICATE_VERIFY_WALK_H
#define REPLICATE_VERIFY_WALK_H

#include "objstore/objstore.h"
#include "objstore/oid_list.h"
#include "objstore/oid_set.h"

/* From best to worst.  Part of the protocol. */
enum copy_verdict {
	VERDICT_INTACT,
	VERDICT_INCOMPLETE, /* the account is absent or partial, or the node is thin */
	VERDICT_READING,
	VERDICT_DAMAGED, /* an object is damaged or missing, or the bucket is unavailable */
};

struct verify_slice {
	struct objstore *store;
	struct oid_set *verified; /* trees and large bodies; it lasts from slice to slice */
	int64_t budget;           /* bytes that may still be read; it is exceeded by at most one leaf tree's messages */
	struct oid_list lacking;  /* the result: objects to be fetched; the caller finishes it */
	/* With this, a partial account is read too.  If all that has come is intact, `absent` then has the objects that
	 * have not, and the ids of their messages, up to COPIES_ABSENT_MAX.  Otherwise it is empty.  The caller
	 * finishes it. */
	bool reads_partial;
	struct oid_list absent;
	bool is_finished;  /* a result: all that is here has been read, and is intact */
	bool is_partial;   /* private */
	bool has_progress; /* private */
};

/* Runs one slice.  Blocks on the disk and the bucket. */
enum copy_verdict verify_walk(struct verify_slice *s, struct view user);

#endif
