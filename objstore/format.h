/* objstore/format.h - the file posthorn-format, which keeps older programs out of a store (format.md, "Formats").
 *
 * The file names the format that a program must support to open the store.  The store does not interpret its objects:
 * whoever makes a change declares their format.
 *
 * (G1) The file is durable before any object or ref of the format that it names.
 * (G2) Its number never decreases.
 * (G3) It says 1 for all formats before FORMAT_FIRST_GUARDED, because their programs refuse any other number. */
#ifndef OBJSTORE_FORMAT_H
#define OBJSTORE_FORMAT_H

#include "lib/base/fail.h"

struct change;
struct disk;
struct objstore;

#define FORMAT_MAX           6u /* the newest that this program supports */
#define FORMAT_FIRST_GUARDED 4u
#define FORMAT_FILE          "posthorn-format"

/* Declares that the change has objects of that format, or moves a ref to them.  If the file cannot be written, the
 * change fails as if the journal could not. */
void change_require_format(struct change *c, unsigned format);

/* Returns the number in the file; 0 if it is missing or damaged, until objstore_require_format.  Does not block. */
unsigned objstore_format(struct objstore *s);
/* Raises the file to `format`, or rebuilds it.  Blocks.  FAIL_FULL, FAIL_LATER: it cannot be written. */
enum fail objstore_require_format(struct objstore *s, unsigned format, struct failure *why);

/* For a store that is not open.  Both block.
 * FAIL_NOTFOUND, FAIL_CORRUPT: the file is missing or damaged.  FAIL_REFUSED: it names a format above FORMAT_MAX. */
enum fail format_file_read(struct disk *d, unsigned *out, struct failure *why);
/* Raises the file from `*known`, which is 0 if there is none, and updates that. */
enum fail format_file_raise(struct disk *d, unsigned format, unsigned *known, struct failure *why);

#endif
