/* admin/placement/copies.h - the cluster query `copies`: which accounts a node has in its store now. */
#ifndef ADMIN_PLACEMENT_COPIES_H
#define ADMIN_PLACEMENT_COPIES_H

#include "admin/cluster_query.h"

/* A node's answer, by its own directory. */
struct node_copies {
	struct node_id id;
	json_int_t accounts;   /* of users, also of removed ones */
	json_int_t incomplete; /* of those: messages have yet to arrive */
	json_int_t surplus;    /* accounts that it has yet to hand over */
	json_int_t moving;     /* users, to any node */
	json_int_t commits;    /* to its store; grows while it fetches */
	bool is_drained;       /* DRAIN_DONE */
};

/* Asks all full nodes about one user, or about all if `user` is empty.  Blocks, as cluster_query. */
void copies_ask(struct node_host *h, struct view user, struct cluster_answers *out);
/* False: the node has not answered. */
bool copies_read(const struct cluster_answer *answer, struct node_copies *out);
bool copies_find(const struct cluster_answers *answers, const struct node_id *id, struct node_copies *out);
/* True if the node is drained, and has handed everything over. */
bool copies_are_gone(const struct node_copies *c);

/* True if all holders of a placed user are lost: every server has answered that it lacks the account, and none may
 * create it.  Blocks, as cluster_query. */
bool copies_are_lost(struct node_host *h, const struct directory *d, struct view user);

cluster_query_handler copies_answer;

#endif
