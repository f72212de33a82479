/* replicate/columns.h - tree entries as two columns, for the wire (docs/internals/replication.md, "WANT and OBJECTS").
 *
 * A message's entry has 36 random bytes, its guid and its id.  DEFLATE cannot shrink them, and they spoil its codes for
 * the rest.  So they form a column that is sent as it is.  The other column has the names, each field as its
 * difference from the previous entry's: mostly zeros, since UIDs, dates and stamps ascend slowly.
 * Nothing here blocks. */
#ifndef REPLICATE_COLUMNS_H
#define REPLICATE_COLUMNS_H

#include "lib/base/buf.h"

/* Appends the columns of consecutive trees.  False: the last entry is cut short, or a column does not fit. */
bool columns_split(struct view trees, struct buf *names, struct buf *ids);
/* Appends the trees.  False: the columns are malformed, or do not yield exactly `len` bytes. */
bool columns_join(struct view names, struct view ids, size_t len, struct buf *out);

#endif
