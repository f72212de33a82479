/* objstore/format.h - the file posthorn-format, which keeps older programs out of a store (format.md, "Formats").
 *
 * The file names the format that a program must support to open the store.  This program writes only FORMAT_MAX.  It
 * reads a store of an older format as it is, and raises the file, durably, before the first change. */
#ifndef OBJSTORE_FORMAT_H
#define OBJSTORE_FORMAT_H

#include "lib/base/fail.h"

struct disk;
struct objstore;

#define FORMAT_MAX  6u /* that this program writes, and the newest that it reads */
#define FORMAT_FILE "posthorn-format"

/* Raises the file to FORMAT_MAX.  A commit does that by itself, so this is for other writes.  Blocks.
 * FAIL_FULL, FAIL_LATER: it cannot be written. */
enum fail objstore_raise_format(struct objstore *s, struct failure *why);

/* For a store that is not open.  Both block.
 * FAIL_NOTFOUND, FAIL_CORRUPT: the file is missing or damaged.  FAIL_REFUSED: it names a format above FORMAT_MAX. */
enum fail format_file_read(struct disk *d, unsigned *out, struct failure *why);
/* Raises the file from `*known`, which is 0 if there is none, to FORMAT_MAX, and updates `*known`. */
enum fail format_file_raise(struct disk *d, unsigned *known, struct failure *why);

#endif
