/* lib/net/deflated.h - DEFLATE compression of a connection in both directions (RFC 1951, as RFC 4978 uses it).
 *
 * For lib/net/stream.c. An active connection takes about 100 KB. An idle one keeps only the window that the peer may
 * still refer to: at most 32 KB, and much less after only a few commands. Nothing here blocks or uses a socket. */
#ifndef LIB_NET_DEFLATED_H
#define LIB_NET_DEFLATED_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

struct deflated {
	struct buf came;  /* received, not yet inflated */
	struct buf going; /* deflated, for the caller to send */
	size_t taken;     /* bytes at the front of the caller's output that are already deflated */
	bool drained;     /* there was no more to read when `came` was filled                        */
	struct deflated_state *state;
};

struct deflated *deflated_create(void);
void deflated_destroy(struct deflated **d);

/* True if there is input to inflate without reading more. */
bool deflated_has_input(const struct deflated *d);
/* Appends at most `room` inflated bytes to `in`; the rest stays pending, however far the input expands. FAIL_REFUSED:
 * the data is corrupt, or the peer has ended its stream. */
enum fail deflated_take(struct deflated *d, struct buf *in, size_t room, struct failure *why);
/* Compresses `octets` into `going`. With `flush`, emits everything, so that the peer can decode it. */
void deflated_add(struct deflated *d, struct view octets, bool flush);
/* Frees the memory that an idle connection does not need; harmless if it is not idle. False: nothing was freed. */
bool deflated_shrink(struct deflated *d);

#endif
