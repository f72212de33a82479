/* queue/outbound/egress.h - finds the servers through which an attempt connects to MX hosts (egress_rules.h).  Internal
 * to queue/outbound/.
 *
 * A server is used only once this node has its changes, because it may have taken over mail and sent it meanwhile. */
#ifndef QUEUE_OUTBOUND_EGRESS_H
#define QUEUE_OUTBOUND_EGRESS_H

#include "queue/outbound/route_try.h"
#include "queue/outbound/smtp/through_peer.h"

#define EGRESS_SERVERS_MAX 4u /* tried in one attempt; ours */

struct egress {
	struct through_server servers[EGRESS_SERVERS_MAX]; /* ready for a call, the best first */
	unsigned n;
	bool is_required;     /* this node must not connect by itself, even if they reach no host */
	bool waits_for_calls; /* it must not if a call to one of them fails */
	const char *absence;  /* the answer that names those that are not ready and are waited for; or NULL */
};

/* These two wait (lib/base/fiber.h) for the DNS, and briefly for a new link.  The results live in the arena of `w`. */

/* Finds the servers that this node prefers to itself. */
void egress_find_preferred(const struct route_try *w, struct egress *out);
/* Finds the servers to try after this node has failed to reach `address`. */
void egress_find_fallback(const struct route_try *w, struct view address, struct egress *out);

/* True if this node is known not to send.  Does not block. */
bool egress_is_unable(struct node_host *host);
/* True if that is so, and other servers may send, but none of them is connected.  Does not block. */
bool egress_is_cut_off(struct node_host *host, const struct peer_status *peers, unsigned n);
/* True if `answer` awaits the link to a server that has just come back, and is ready. */
bool egress_has_returned(struct view answer, const struct peer_status *peers, unsigned n);

#endif
