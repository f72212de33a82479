/* backup/fetch.h - downloads a run into a local object store.  Calls may block for a long time.
 *
 * To read single objects, use backup/reader.h. */
#ifndef BACKUP_FETCH_H
#define BACKUP_FETCH_H

#include "backup/backup.h"

/* Downloads the run's refs and all packs of its generation into a directory, which may already hold a store without
 * refs.  Both objstore_open and stock git accept the result.  Needs the target, rng and progress of `b`.  FAIL_REFUSED:
 * wrong key.  FAIL_CORRUPT: a file is damaged or missing. */
enum fail backup_fetch(struct backup *b, const struct catalog *c, const struct catalog_file *run,
		       const struct age_key *secret, const char *folder, struct failure *why);

/* The steps of backup_fetch. */

/* Progress: bytes received so far, and bytes of all requested packs. */
struct fetch_progress {
	uint64_t done, total;
};
/* Downloads and indexes a pack in the directory.  Sets *name to the NAME of pack-NAME.pack and pack-NAME.idx. */
enum fail fetch_pack(struct backup *b, const struct catalog_file *pack, const struct age_key *secret,
		     const char *folder, struct fetch_progress *sum, struct oid *name, struct failure *why);
/* Reads the refs of a run into the empty `out`, as git's packed-refs, with those that a partial run inherits. */
enum fail fetch_refs(struct backup *b, const struct catalog *c, const struct catalog_file *run,
		     const struct age_key *secret, struct buf *out, struct failure *why);
/* FAIL_FULL: not enough free space for packs of that total size. */
enum fail fetch_check_free_space(uint64_t octets, const char *folder, struct failure *why);

#endif
