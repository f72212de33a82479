/* node/http/relay_call.h - what both ends of a passed HTTP request share (relay.h).
 *
 *     caller   {"method": "POST", "target": "/jmap/api", "length": 412, "fields": {…}, "base": URL, "local": false}
 *              the body in frames, then an empty frame
 *     holder   {"status": 200, "length": 977, "fields": {…}}
 *              the body in frames, then an empty frame
 *
 * A laptop's link is slow, so each frame of a response body to it is a zlib stream.
 *
 * An unknown length is -1.  The holder may respond before the request has ended; either end aborts by closing the
 * connection.  At each end, a fiber uses the connection, while the exchange belongs to a worker. */
#ifndef NODE_HTTP_RELAY_CALL_H
#define NODE_HTTP_RELAY_CALL_H

#include "lib/base/fiber.h"
#include "node/worker.h"
#include "replicate/cluster/pass.h"

#define RELAY_SERVICE "http"
#define RELAY_LAPTOP_SERVICE                                                                                           \
	"laptop-http"          /* the caller adds "session": the cookie or token, if it has verified one               \
				*/
#define RELAY_PIECE_MAX 65536u /* bytes of a body in one frame; ours */
#define RELAY_HEAD_MAX  ((size_t)8 * HTTP_HEAD_MAX) /* bytes of JSON, with escapes */
#define RELAY_POLL_MS   5000                        /* between two checks of an idle connection; ours */

/* The header fields that are passed; each list ends with NULL. */
extern const char *const relay_request_fields[], *const relay_response_fields[];

/* Write a piece of a response body, and append the next one to `out`.  An empty piece is never compressed. */
enum fail relay_write_piece(struct pass_conn *c, struct view piece, bool is_compressed, struct failure *why);
enum fail relay_read_piece(struct pass_conn *c, bool is_compressed, struct buf *out, struct failure *why);

/* Lets the fiber wait for the exchange. */
struct relay_waiter {
	struct worker *worker;
	pthread_mutex_t lock;
	struct fiber_cond woken;
	bool is_woken;
};

/* Runs `step` on the worker, and returns its result.  Before returning false, waits for relay_wake or RELAY_POLL_MS. */
bool relay_try(struct relay_waiter *w, bool (*step)(void *ctx), void *ctx);
void relay_wake(struct relay_waiter *w);

#endif
