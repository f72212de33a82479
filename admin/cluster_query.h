/* admin/cluster_query.h - read-only queries that every full node answers from what only it knows.
 *
 * To add a kind, write a cluster_query_handler, and give it a row in cluster_query.c.  Kinds and their JSON fields are
 * part of the protocol between nodes: list them in docs/internals/replication.md, "Queries".  replicate/query.h has the
 * limits. */
#ifndef ADMIN_CLUSTER_QUERY_H
#define ADMIN_CLUSTER_QUERY_H

#include <jansson.h>

#include "replicate/cluster/host.h"

/* Sets *answer to this node's answer.  `request` is any JSON value, possibly from another node.  Runs in a job or a
 * command, also on a stopped node.  It may block on disk, but must not wait for workers, links or the network. */
typedef enum fail cluster_query_handler(struct node_host *h, const json_t *request, json_t **answer,
					struct failure *why);

struct cluster_answer {
	char node[NODE_NAME_MAX + 1];
	json_t *json;       /* NULL: the node has not answered, because … */
	struct failure why; /* … "it is not connected", for example */
};

struct cluster_answers {
	struct cluster_answer *at; /* this node first, then the other full members */
	unsigned n;
};

/* Runs the query here and on the other full members.  Blocks for a few seconds at most; not on a worker's thread.  A
 * stopped or limited node gets only its own answer.  Answers are as the other nodes sent them: check their shape. */
void cluster_query(struct node_host *h, const char *kind, const json_t *request, struct cluster_answers *out);
void cluster_answers_finish(struct cluster_answers *answers);

/* Answers another node's query: the query_handler of replicate/query.h, with a struct node_host as `host`. */
enum fail cluster_query_answer(void *host, struct view kind, struct view request, struct buf *out, struct failure *why);

#endif
