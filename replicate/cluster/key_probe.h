/* replicate/cluster/key_probe.h - asks whether a node with a given key is running at an address. */
#ifndef REPLICATE_CLUSTER_KEY_PROBE_H
#define REPLICATE_CLUSTER_KEY_PROBE_H

#include "lib/net/host_port.h"
#include "replicate/cluster/identity.h"

/* True if the peer port at `address` proves in a TLS handshake that it has `key`.  `me` may be any other key: the node
 * refuses it only after that proof.  Blocks for up to DIAL_TIMEOUT_MS at each step. */
bool key_probe_answers(const struct identity *me, const struct host_port *address, const struct node_key *key);

#endif
