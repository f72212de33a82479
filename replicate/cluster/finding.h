/* replicate/cluster/finding.h - how a node that was away finds its site, after the servers that it knew were replaced
 * or have moved (tls_peer.h, "posthorn-find/1"; docs/internals/replication.md, "Finding the site").
 *
 * Frames are those of joining.h:
 *     server   'v'  its chain of vouchers (mailbox/voucher.h)
 *     member   'd'  one byte, its storage format
 *     server   'b', 't', 'c'  the directory, as that member may have it; or 'e', an error text
 *
 * (F1) Addresses and DNS answers only say where to look.  A server is trusted by its key, or by a chain of vouchers
 * that begins at a full member of the searching node's directory. (F2) A server answers only its members.  Others are
 * refused in the handshake, before any frame. (F3) The searching node sends nothing but its public key to a server that
 * it does not trust.
 *
 * All calls block for a bounded time, and fail soon once `cancel_fd` is readable. */
#ifndef REPLICATE_CLUSTER_FINDING_H
#define REPLICATE_CLUSTER_FINDING_H

#include "replicate/cluster/host.h"

#define FINDING_LEADS_MAX  8u /* ours, like the next */
#define FINDING_WANTED_MAX 16u

/* Members' addresses at which a different node has answered. */
struct finding_leads {
	struct host_port at[FINDING_LEADS_MAX];
	unsigned n;
};

/* A node that has answered, but is of no use.  Anyone can claim these, so they are only reported. */
struct finding_obstacle {
	enum finding_obstacle_kind { /* a later one says more */
				     FINDING_NO_OBSTACLE,
				     FINDING_UNKNOWN_THERE, /* it has no record of this node */
				     FINDING_UNTRUSTED,     /* its vouchers do not count: see `why` */
				     FINDING_BROKEN_OFF, /* it is trusted, but its directory has not arrived: see `why`
							  */
				     FINDING_REMOVED_THERE, /* it says that this node was removed */
	} kind;
	struct host_port address;
	struct failure why;
};

/* One search.  The caller fills in the first part, and zeroes the rest. */
struct finding_search {
	struct node_host *host;
	struct tls_context *tls;
	int cancel_fd;
	const atomic_bool *is_canceled; /* set together with `cancel_fd` */
	struct finding_leads leads;
	struct node_id wanted[FINDING_WANTED_MAX]; /* known servers for which another address would help */
	unsigned n_wanted;

	bool has_found;
	struct node_id server; /* what it has found, like the next two */
	struct host_port address;
	struct fetched *directory; /* to be merged, and freed by the caller; NULL: the server was known */
	struct finding_obstacle obstacle;
};

/* Asks at the leads, and then wherever DNS and the directory suggest, until it has found a server. */
void finding_run_search(struct finding_search *s);
/* Asks at one address, and notes the outcome in `s`. */
void finding_ask(struct finding_search *s, const struct host_port *address);

/* Runs the server's end, after the handshake.  `tls` and `fd` stay the caller's. */
void finding_serve(struct tls *tls, int fd, int cancel_fd, struct node_host *h);

#endif
