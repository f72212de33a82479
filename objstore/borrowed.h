/* objstore/borrowed.h - messages of a peer for which the disk has no space, in memory, so that clients can read them.
 *
 * They are no copy, so objstore_read and objstore_has do not see them.  Safe from any thread; nothing here blocks. */
#ifndef OBJSTORE_BORROWED_H
#define OBJSTORE_BORROWED_H

#include <pthread.h>

#include "objstore/objstore.h"

/* Embedded in the store. */
struct borrowed {
	pthread_mutex_t lock;
	struct borrowed_blob *table; /* uthash by id, oldest first */
	size_t bytes;
};

/* Takes references to the blobs of a change that was refused.  The oldest ones give way. */
void objstore_borrow(struct objstore *s, const struct change *c);
bool objstore_is_borrowed(struct objstore *s, const struct oid *id);
/* As objstore_read.  False: the blob is not borrowed, or longer than out's room. */
bool objstore_read_borrowed(struct objstore *s, const struct oid *id, enum object_type *type, struct buf *out);
void objstore_drop_borrowed(struct objstore *s);

#endif
