/* replicate/cluster/pass.h - passes a session or a request to another full node (docs/internals/placement.md).
 *
 * A connection on the peer port, with ALPN posthorn-pass/1, carries one *call* at a time.  The caller sends a header
 * that names a service, the other node accepts or declines, and then the two exchange whatever the service defines.
 *
 * (P1) Both ends are full members, except for the callers of pass_serve_limited.  A connection is cut when its peer
 *      stops being a member, or has had no link with this node for PASS_UNLINKED_MS, so no call outlasts a partition.
 * (P2) A service's bytes are sent only after the call was accepted.  A handler must not act on the header alone,
 *      because the caller may have given up and asked another node.
 * (P3) A handler does not pass its call on, except that of pass_relay.h, whose own call goes no further.
 *
 * Functions that *wait* may be called from a fiber, from a resumable job, which gives up its thread meanwhile, or from
 * a thread that may block; never on a worker's loop.  A connection has one user at a time, on any thread. */
#ifndef REPLICATE_CLUSTER_PASS_H
#define REPLICATE_CLUSTER_PASS_H

#include <jansson.h>

#include "lib/base/jobs.h"
#include "lib/net/stream.h"
#include "mailbox/nodes.h"

#define PASS_HEADER_MAX  (64u << 10) /* bytes of JSON; ours, like the rest */
#define PASS_TIMEOUT_MS  60000       /* without progress, by default */
#define PASS_UNLINKED_MS 15000

struct pass;
struct pass_conn;

struct pass_request {
	const char *service;
	struct view user;   /* an account's exact name; may be empty for pass_open_node */
	const char *client; /* the client's IP address, or NULL */
	json_t *fields;     /* an object that the service defines, or NULL; borrowed */
	/* For pass_open: holders that are skipped, because they accepted this call before and then failed. */
	const struct node_id *tried;
	unsigned n_tried;
	bool brings_mail;        /* for pass_open: a holder with a full or failing disk is the last choice */
	bool is_open_to_limited; /* for pass_open: the service is one of pass_serve_limited */
	bool *was_declined;      /* if not NULL, is set to whether a node has answered and declined */
};

/* Calling. --------------------------------------------------------------------------------------------------------- */

/* Opens a call to another node that serves r->user (account_is_served).  Linked holders are tried first, in an order
 * that is the same on all nodes.  Waits.  FAIL_LATER: no holder accepted, and none has acted. */
enum fail pass_open(struct pass *p, const struct pass_request *r, struct pass_conn **out, struct failure *why);
/* The same to a given node, whether or not it serves the user. */
enum fail pass_open_node(struct pass *p, const struct node_id *node, const struct pass_request *r,
			 struct pass_conn **out, struct failure *why);
/* True if the node has a link with this one.  Any thread; does not wait. */
bool pass_is_linked(struct pass *p, const struct node_id *node);
/* True if the node is linked, but several recent calls in a row got no answer; `why` is the last error. */
bool pass_is_failing(struct pass *p, const struct node_id *node, struct failure *why);
/* Runs a resumable job, in which a worker can make calls.  As jobs_submit; the caller bounds their number. */
void pass_submit(struct pass *p, struct job *j);

/* Serving. --------------------------------------------------------------------------------------------------------- */

/* Handles an accepted call in a resumable job (lib/base/resumable.h), so it may read the disk and wait.  It owns `c`,
 * and may keep it after it returns; `r` is valid until the call ends.  r->fields is never NULL. */
typedef void pass_handler(void *ctx, struct pass_conn *c, const struct pass_request *r);

/* Adds a service, once all that its handler needs is running; until then its calls are declined.  `service` is a
 * literal.  A node that shuts down declines calls, and waits for its handlers while the workers still run. */
void pass_serve(struct pass *p, const char *service, pass_handler *handler, void *ctx);
/* The same for a service that a limited node may also call, for its own users.  The handler must trust nothing that the
 * caller says.  r->client is then the caller's own address. */
void pass_serve_limited(struct pass *p, const char *service, pass_handler *handler, void *ctx);

/* Both ends of a call. --------------------------------------------------------------------------------------------- */

const struct node_id *pass_peer(const struct pass_conn *c);
/* Sets how long the functions below wait without progress during this call; -1: as long as (P1) allows. */
void pass_set_timeout(struct pass_conn *c, int timeout_ms);

/* These four wait.  A frame is its length in 4 bytes, big-endian, and then its bytes; it may be empty.
 * FAIL_LATER: the connection was closed or cut, or timed out.  After any failure, the call can only be ended. */
enum fail pass_write_frame(struct pass_conn *c, struct view bytes, struct failure *why);
/* Appends the next frame to `out`.  FAIL_REFUSED: it does not fit. */
enum fail pass_read_frame(struct pass_conn *c, struct buf *out, struct failure *why);
enum fail pass_write_json(struct pass_conn *c, const json_t *object, struct failure *why);
/* FAIL_REFUSED: the frame has more than `max` bytes, or is no JSON object. */
enum fail pass_read_json(struct pass_conn *c, size_t max, json_t **out, struct failure *why);
/* Waits until there is input, or the connection has ended.  False: the time is up; the call can go on. */
bool pass_await_input(struct pass_conn *c, int timeout_ms);
/* Makes all reads and writes fail, including one that is waiting.  Any thread, as long as the call has not ended. */
void pass_cut(struct pass_conn *c);

/* Ends a call in which this side has read and written all that the service defines.  If both sides do so, the next
 * call reuses the connection.  After a failure it is pass_close.  Neither waits, and both accept NULL. */
void pass_release(struct pass_conn **c);
/* Ends a call at any point, and closes the connection. */
void pass_close(struct pass_conn **c);

/* Opens `s` on the connection, as stream_open and stream_secure do, for use on an event loop.  TLS may already hold
 * input, so read once before waiting for an event. */
void pass_open_stream(struct pass_conn *c, struct stream *s, stream_callback *readable, stream_callback *writable);
/* Ends the stream's output, but not its input.  TLS signals that, because some tunnels close both directions at a FIN.
 * False: call again when the socket is writable. */
bool pass_end_output(struct pass_conn *c);
/* Closes both, in place of stream_close and pass_close. */
void pass_close_stream(struct pass_conn **c, struct stream *s);

#endif
