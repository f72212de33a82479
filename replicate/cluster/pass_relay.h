/* replicate/cluster/pass_relay.h - connects a laptop to a server that it cannot dial, through a *gateway*: a server
 * that both are linked with (docs/internals/placement.md, "Relayed connections").
 *
 *     laptop  → gateway   service `laptop-link`, field `to`: the holder's id
 *     gateway → holder    service `relayed`, field `origin`: the laptop's address and port
 *     gateway → laptop    {}; or {"error"}, which ends the call
 *
 * Both calls then drop their TLS, and the gateway copies bytes between the sockets.  The laptop and the holder use them
 * as if one had dialled the other's peer port: they shake hands, and check each other's keys.  So the gateway can
 * neither read nor alter what follows, and nothing is encrypted twice. */
#ifndef REPLICATE_CLUSTER_PASS_RELAY_H
#define REPLICATE_CLUSTER_PASS_RELAY_H

#include "lib/net/host_port.h"
#include "replicate/cluster/pass.h"

/* Returns a socket that leads to the peer port of `to`, by the first gateway that reaches it.  `address` gets what
 * stands for its address: "via GATEWAY".  Waits.  FAIL_LATER: no gateway does. */
enum fail pass_relay_dial(struct pass *p, const struct node_id *to, int *fd, struct host_port *address,
			  struct failure *why);
/* True if the address is one that pass_relay_dial has made. */
bool pass_is_relayed(const struct host_port *address);

/* Where a holder's relayed connections go. */
struct pass_relay_listener {
	/* Takes over the socket.  Called in a job, and must not wait. */
	void (*take)(struct pass_relay_listener *l, int fd, const struct host_port *origin);
};

/* Serves both as a gateway and as a holder.  `l` must outlive the handlers (pass_stop). */
void pass_relay_serve(struct pass *p, struct pass_relay_listener *l);

#endif
