/* cluster/joining_wire.h - the frames of joining, sent and received in bounded time.  For joining, returning
 * and finding alone. */
#ifndef CLUSTER_JOINING_WIRE_H
#define CLUSTER_JOINING_WIRE_H

#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/net/tls.h"

#define JOINING_HEAD_LEN    5u           /* bytes: type, length */
#define JOINING_FRAME_MAX   TREE_LEN_MAX /* octets of content */
#define JOINING_SILENCE_MAX 30000        /* ms in which nothing moves, unless told otherwise */

struct joining_wire {
	struct tls *tls;
	int fd;
	struct clock *clock;
	int64_t until;      /* steady ms: the end of all patience … */
	int64_t silence_ms; /* … and how long nothing may move */
	const int *cancel_fd; /* waiting fails once it is readable; may be NULL */
};

/* From now on all is to be done within `patience_ms`. */
void joining_begin(struct joining_wire *w, int64_t patience_ms);

/* Completes the handshake, which the calls below otherwise do.  FAIL_LATER: it has failed, or took too long. */
FAIL_CHECK enum fail joining_shake(struct joining_wire *w, struct failure *why);
/* One frame.  FAIL_LATER: it broke off, or took too long.  FAIL_REFUSED: the frame is longer than `content` may be, or
 * than JOINING_FRAME_MAX. */
FAIL_CHECK enum fail joining_receive(struct joining_wire *w, uint8_t *type, struct buf *content, struct failure *why);
enum fail joining_send(struct joining_wire *w, uint8_t type, struct view content, struct failure *why);
/* Returns the length that a frame's head announces. */
uint32_t joining_content_len(const uint8_t head[JOINING_HEAD_LEN]);

struct fetched;
struct node_host;
struct node_key;

/* Sends the directory as the node with that key may have it (joining.c), and receives one (joining_ask.c). */
FAIL_CHECK enum fail joining_send_directory(struct joining_wire *w, struct node_host *h, const struct node_key *key,
					    struct failure *why);
FAIL_CHECK enum fail joining_take_directory(struct joining_wire *w, struct fetched *came, struct failure *why);

#endif
