/* replicate/cluster/takeover.h - a stopped node with a new key becomes the only member of the cluster in its directory:
 * after a restore from a backup, or when its key was lost. */
#ifndef REPLICATE_CLUSTER_TAKEOVER_H
#define REPLICATE_CLUSTER_TAKEOVER_H

#include "replicate/cluster/host.h"

/* Adds this node with a lane that was never used, removes all other nodes, and forgets where users were placed.  *d is
 * the newest directory, and is replaced by each change; the host's copy is not.  Fails as directory_change.  Blocks. */
enum fail cluster_take_over(const struct node_host *h, struct directory **d, struct failure *why);

#endif
