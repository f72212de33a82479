/* imapd/read_ahead.h - messages that a command has read for a helper, and will read again once the helper has answered.
 * Keeping them saves inflating each of them twice. */
#ifndef IMAPD_READ_AHEAD_H
#define IMAPD_READ_AHEAD_H

#include "lib/base/buf.h"
#include "objstore/oid.h"

/* Starts as zeros. */
struct read_ahead {
	struct read_ahead_entry {
		struct oid blob;
		struct buf bytes;
	} *at;
	size_t n, capacity;
};

/* Takes over the contents of `bytes`, and leaves it empty. */
void read_ahead_keep(struct read_ahead *a, const struct oid *blob, struct buf *bytes);
/* Moves the message's bytes into `out`, in place of its contents.  False: they were not kept. */
bool read_ahead_take(struct read_ahead *a, const struct oid *blob, struct buf *out);
/* Empties the list. */
void read_ahead_finish(struct read_ahead *a);

#endif
