/* replicate/cluster/pass_splice.h - carries a byte stream over a call of pass.h, between a socket on each node.
 *
 * Both nodes of a call splice it, once the service's own frames are through.  The bytes travel in frames, and an empty
 * frame ends one direction.  So a stream that has ended differs from a call that broke, and the connection can be
 * reused. */
#ifndef REPLICATE_CLUSTER_PASS_SPLICE_H
#define REPLICATE_CLUSTER_PASS_SPLICE_H

#include "replicate/cluster/pass.h"

/* For the other direction, once one has ended or the splice is canceled.  Ours: a stopping node waits 10 s for the
 * reply to a final dot. */
#define PASS_SPLICE_LINGER_MS 12000

struct pass_splice {
	struct pass_conn *call;
	int fd;      /* a non-blocking stream socket */
	int idle_ms; /* without a byte in either direction */
	/* Once it is readable, both directions go on for PASS_SPLICE_LINGER_MS.  -1 is for a socket that leads to a
	 * server: when the node begins to shut down, the server gets no more input, and has that time for its reply. */
	int cancel_fd;
	uint64_t socket_bytes, call_bytes; /* results: read from each */
};

/* Copies bytes in both directions, and waits (lib/base/fiber.h).  Returns true if both have ended in order; otherwise
 * the call is cut.  The caller then ends the call with pass_release, and closes the socket. */
bool pass_splice_run(struct pass_splice *splice);

#endif
