/* queue/outbound/smtp/through_peer.h - connections to an MX host that another server of the cluster makes for this one.
 * Internal to queue/outbound/.  Thread-safe.
 *
 * The call `dial` (replicate/cluster/pass.h) has the fields {"address": "198.51.100.25", "port": 25}.  The other server
 * connects, and answers with one of:
 *
 *     {"name": NAME, "source": ADDRESS}    for EHLO, and as the MX host sees it; both ends then splice the call
 *     {"error": TEXT, "busy": BOOLEAN}     busy: the fault is not with the MX host
 *
 * The message keeps its owner, which also verifies TLS.  The other server stores nothing, and acts on the header alone:
 * a connection that nobody uses does no harm. */
#ifndef QUEUE_OUTBOUND_SMTP_THROUGH_PEER_H
#define QUEUE_OUTBOUND_SMTP_THROUGH_PEER_H

#include "queue/outbound/sender.h"

#define THROUGH_PEER_SERVICE   "dial"
#define THROUGH_PEER_PORT      25u
#define THROUGH_PEER_CALLS_MAX 256u /* that a node makes, and that it serves, at a time; ours */

struct through_server {
	struct node_id id;
	const char *name;
	bool is_proven; /* it is known to send mail */
};

struct source_bytes {
	uint8_t at[16];
	size_t len; /* 4 or 16; 0: not known */
};

/* The owner's end of such a connection. */
struct peer_socket {
	int fd; /* non-blocking */
	char name[SMTP_DOMAIN_MAX + 1];
	struct source_bytes source;
	atomic_bool is_broken; /* the call was cut; set before `fd` shows its end */
};

struct through_peer;

/* `ending` becomes readable when the node stops.  `calls_max`: at most THROUGH_PEER_CALLS_MAX. */
struct through_peer *through_peer_create(const struct sender_node *node, int ending, unsigned calls_max);
/* Waits for the splices.  All sockets must be closed, and no handler may start any more. */
void through_peer_destroy(struct through_peer **t);
/* Begins to answer the calls of other servers. */
void through_peer_serve(struct through_peer *t);

/* True if a server connects to this address, of 4 or 16 bytes, for another: it is in the public Internet. */
bool through_peer_admits(struct view address);

/* Connects through `server`, and waits (lib/base/fiber.h).  NULL: see `why`, for which answer_awaits_server is true
 * if the fault is not with the MX host. */
struct peer_socket *through_peer_connect(struct through_peer *t, const struct through_server *server,
					 const struct host_port *to, struct failure *why);
/* Closes the socket, and does not wait. */
void peer_socket_close(struct peer_socket **s);

#endif
