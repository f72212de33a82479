/* node/peer_probe.h - makes a peer of an older release read an account, and waits for that (replicate/probe.h). */
#ifndef NODE_PEER_PROBE_H
#define NODE_PEER_PROBE_H

#include "node/node_state.h"
#include "replicate/probe.h"

/* Blocks until the peer has read what this node has of the pinned state `commit`.  FAIL_NOTFOUND: the peer lacks a
 * body, or cannot read it.  FAIL_LATER: the link has ended, or this node is stopping. */
enum fail peer_probe(struct node *n, const struct node_id *peer, struct view user, const struct oid *commit,
		     enum probe_scope scope, struct failure *why);

#endif
