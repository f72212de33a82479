/* replicate/cluster/stranded.h - *stranded mail*: what a removed node has, and the cluster lacks
 * (docs/internals/replication.md, "Removed nodes").
 *
 * A removed node may have been stolen, so nothing is taken from it.  But it may also have been merely cut off, and have
 * acknowledged mail meanwhile.  So it compares its accounts with each server that refuses it, and both sides keep the
 * result in DATA/stranded, for the health check.  The frames follow the first one of returning.h, and carry JSON:
 *
 *     server   's'  none
 *     node     'h'  by user, the changes that it has seen: {LANE: CLOCK}
 *     server   'h'  the same for the accounts in which it lacks some; no clock is higher than the node's
 *     node     'm'  by user, what came with those changes: {"ids": [MESSAGE], "messages": N, "queued": N}; and
 *                   "address", the user's on that node
 *     server   'k'  by user, the address, and the counts without the listed messages that the account has; users
 *                   without any are omitted
 *
 * All calls block, except the last. */
#ifndef REPLICATE_CLUSTER_STRANDED_H
#define REPLICATE_CLUSTER_STRANDED_H

#include <jansson.h>

#include "replicate/cluster/host.h"

struct joining_wire;

/* Run the removed node's end, after the frame 's', and the server's.  They log the result, or their failure. */
void stranded_report(struct joining_wire *w, struct node_host *h, const struct node_id *server);
void stranded_inquire(struct joining_wire *w, struct node_host *h, const struct node_id *removed);

/* Returns a new object with the last result by the other node's id: {"at": UNIX_TIME, "users": as in the frame 'k'}. */
json_t *stranded_read(struct node_host *h);
/* Appends a user of such a result, as "ada@example.org (messages: 2, queued: 1)". */
void stranded_put_user(const struct directory *d, struct view user, const json_t *counts, struct buf *out);

#endif
