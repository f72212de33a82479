/* queue/outbound/reach.h - checks whether a change to a queued message has reached the node that sends it. */
#ifndef QUEUE_OUTBOUND_REACH_H
#define QUEUE_OUTBOUND_REACH_H

#include "queue/entry.h"
#include "replicate/cluster/host.h"

/* The peers' status, for the duration of one command. */
struct queue_reach {
	struct node_host *host;
	struct peer_status *peers;
	unsigned n;
	struct directory *directory;
	struct view account; /* whose holders may send the current message */
	bool has_waited;     /* a wait has timed out, so later messages do not wait */
};

/* Initializes `q`; call it before the first change. */
void queue_reach_init(struct queue_reach *q, struct node_host *host);
void queue_reach_finish(struct queue_reach *q);

/* True if the node that sends the changed message is unreachable; appends that node's name.  `calls_back`: the change
 * must stop the message.  Then every node that may consider itself the sender counts, and the call blocks until those
 * nodes have the change or have been silent for some seconds. */
bool queue_is_out_of_reach(struct queue_reach *q, struct node_host *host, struct view account, const struct record *r,
			   const struct queue_entry *e, bool calls_back, struct buf *name);

#endif
