/* backup/reader.h - reads single objects of a run, and fetches only the packs that hold them.
 *
 * The lists map objects to packs (lists.h).  A pack is downloaded whole, and kept in a local directory until the reader
 * is closed or free space runs low.  Objects still in the node's store are not fetched.  Calls may block for a long
 * time.  Not thread-safe. */
#ifndef BACKUP_READER_H
#define BACKUP_READER_H

#include "backup/backup.h"

struct backup_reader;

/* `folder` must be an empty directory that only the reader uses.  `b` and `c` must outlive the reader.  FAIL_REFUSED:
 * wrong key.  On a host that is no node yet, b->store is NULL: no lists are read, so only the objects that the run
 * itself has uploaded are cheap. */
enum fail backup_reader_open(struct backup *b, const struct catalog *c, const struct catalog_file *run,
			     const struct age_key *secret, const char *folder, struct backup_reader **out,
			     struct failure *why);
/* Leaves the fetched packs in the directory. */
void backup_reader_close(struct backup_reader **r);

/* As objstore_ref, for the run's refs. */
bool backup_reader_ref(const struct backup_reader *r, const char *name, struct oid *out);
void backup_reader_each_ref(const struct backup_reader *r, void (*each)(void *ctx, struct view name), void *ctx);
/* As objstore_read.  FAIL_LATER: the target is unreachable.  FAIL_FULL: not enough free space for a pack. */
enum fail backup_reader_read(struct backup_reader *r, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why);

#endif
