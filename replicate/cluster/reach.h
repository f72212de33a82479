/* replicate/cluster/reach.h - the addresses at which a node can be dialled.
 *
 * A server keeps two lines of its record up to date (links_record.c):
 *
 *     lan-address HOST:PORT   marks one of its `address` lines as private: only nodes in that subnet dial it
 *     client-host NAME        the setting client_host, for laptops, which get no settings (finding.h)
 *
 * Nothing here blocks. */
#ifndef REPLICATE_CLUSTER_REACH_H
#define REPLICATE_CLUSTER_REACH_H

#include "replicate/cluster/host.h"

#define REACH_LAN_KEY         "lan-address"
#define REACH_CLIENT_HOST_KEY "client-host"

/* Fills `out` with the addresses of listen { peers }, using the host name for a wildcard listener.  Returns their
 * number, at most NODE_ADDRESSES_MAX; 0 if the node listens only on loopback, or not at all. */
unsigned reach_addresses(const struct node_host *h, struct host_port *out);
/* Returns an address for nodes on the same host, for when reach_addresses finds none because the node listens only on
 * loopback or is named localhost.  False: there is no listener. */
bool reach_from_here(const struct node_host *h, struct host_port *out);
/* Returns the private IPv4 address at which this node listens for peers.  False: it has none, or no route. */
bool reach_lan_address(const struct node_host *h, struct host_port *out);

/* Fills `out` with the addresses of another node that can be dialled from here, the nearest first.  Returns their
 * number. */
unsigned reach_member(const struct directory_node *n, struct host_port out[NODE_ADDRESSES_MAX]);

#endif
