/* replicate/cluster/spooling.h - whether mail may wait in the system account for a user on other servers
 * (docs/internals/placement.md, "Delivery").  Any thread; nothing here blocks. */
#ifndef REPLICATE_CLUSTER_SPOOLING_H
#define REPLICATE_CLUSTER_SPOOLING_H

#include "replicate/cluster/host.h"

/* False if the user is sealed, since the spool is readable; or if a server has `spool no`. */
bool spooling_is_allowed(struct node_host *host, struct view user);
/* True if a server has `spool no`, and no holder of the user is this node or linked with it.  `host` is running. */
bool spooling_defers(struct node_host *host, const struct directory *d, struct view user);
/* True if this node is such a server, and so must store no part of a message. */
bool spooling_is_refused_here(struct node_host *host);

#endif
