/* admin/commands/cluster/in_step.h - whether the nodes have the same mail (docs/internals/replication.md, "In step").
 *
 * Two nodes are in step if they have the same state of every account that they share, and each can read all of its
 * messages.  A thin node may lack bodies.  Full nodes compare sums of their heads, by the query `heads`.  A limited
 * node answers no such query, so there the link's counters and a PING decide. */
#ifndef ADMIN_COMMANDS_CLUSTER_IN_STEP_H
#define ADMIN_COMMANDS_CLUSTER_IN_STEP_H

#include "admin/cluster_query.h"

#define IN_STEP_QUERY "heads"

struct in_step {
	struct node_id *same; /* the peers that are in step with this node */
	unsigned n_same;
	unsigned incomplete; /* accounts whose messages have not all reached this node */
	bool is_damaged;     /* this node has mail that it cannot read */
	bool others_differ;  /* two other nodes differ in accounts that they share */
	bool is_everywhere;  /* all nodes are in step */
};

/* Compares this running node with `peers`.  Blocks on the network, for a few seconds at most. */
void in_step_compare(struct node_host *h, const struct peer_status *peers, unsigned n, struct in_step *out);
void in_step_finish(struct in_step *s);
bool in_step_with(const struct in_step *s, const struct node_id *peer);

cluster_query_handler in_step_answer;

#endif
