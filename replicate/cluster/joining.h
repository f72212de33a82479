/* cluster/joining.h - how a machine becomes a member: one exchange over TLS (tls_peer.h, "posthorn-join/1").
 *
 * Frames both ways: 1 octet of type, 4 of length (big-endian), content.
 *     newcomer   'q'  JSON: {"version": 1, "format": 6, "secret": "<32 digits>", "name": "…", "addresses": ["HOST:PORT", …]}
 *     inviter    'e'  words: no; the end
 *            or  'b'  a record, 't' a tree, 'c' at last the commit of refs/cluster: as git objects, children first
 *
 * The inviter, once the secret has proved right, in this order: takes the invitation for this key (invitations.h), adds
 * the node to the directory, changes every home over to lanes, sees to it that another node knows, sends the directory.
 * Wherever this breaks off, the same token from the same node goes on: what is done already is not done again.
 *
 * A member may have been away while all others whom it knows were replaced.  It and the others find each other again in
 * the same way: its version is 2, nothing is changed at the inviter, and it joins what comes to its own directory.
 *
 * In which order, and why, says replicate/membership.h (J1, J3, J4).
 *  (J2) The newcomer's refs/cluster moves when all that it names has come, by hash. */
#ifndef CLUSTER_JOINING_H
#define CLUSTER_JOINING_H

#include "replicate/cluster/host.h"
#include "lib/net/tls.h"
#include "replicate/cluster/token.h"

#define JOINING_VERSION 1
#define JOINING_AGAIN   2 /* of a member, which keeps all that it has */

/* The inviter's end, on a connection that has shaken hands with TLS_JOINING: to its end, in bounded time.  Blocks: run
 * it on a thread of its own.  `tls` and `fd` stay the caller's.  Logs what came of it. */
void joining_serve(struct tls *tls, int fd, struct node_host *h);

/* What a newcomer says of itself. */
struct joining_self {
	const char *name; /* of its configuration */
	struct host_port addresses[NODE_ADDRESSES_MAX];
	unsigned n_addresses; /* 0: it only dials out */
};

/* The newcomer's: dials the token's addresses in turn, and makes the host's node a member, or one that knows the others
 * again.  Blocks.  FAIL_REFUSED: this node is neither empty nor a member, or the inviter says no; FAIL_LATER: no address answers, or it broke off: the same token may do
 * later. */
FAIL_CHECK enum fail joining_ask(const struct token *t, const struct joining_self *self, struct node_host *h,
				 struct failure *why);
/* The same on a connected, non-blocking socket, which stays the caller's. */
FAIL_CHECK enum fail joining_exchange(int fd, const struct token *t, const struct joining_self *self,
				      struct node_host *h, struct failure *why);

#endif
