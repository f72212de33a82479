/* replicate/query.h - read-only queries between full nodes (docs/internals/replication.md, "Queries").
 *
 * A query has a kind and a request, which mean nothing to this module.  It runs on the links' thread, like peers.h.
 *
 * (Q1) Only full members ask and are asked.
 * (Q2) A node answers one query at a time, in a job, and keeps at most QUERIES_PER_LINK_MAX of each peer waiting.
 * (Q3) A query is done after QUERY_TIMEOUT_MS at the latest.  Later answers are ignored. */
#ifndef REPLICATE_QUERY_H
#define REPLICATE_QUERY_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "mailbox/nodes.h"

#define QUERY_KIND_MAX       32u         /* bytes; ours, like the rest */
#define QUERY_REQUEST_MAX    (64u << 10) /* bytes */
#define QUERY_ANSWER_MAX     (1u << 20)  /* bytes */
#define QUERY_TIMEOUT_MS     3000
#define QUERIES_PER_LINK_MAX 32u

struct peers;

/* What became of a query on one peer. */
struct peer_answer {
	struct node_id id;
	struct failure why; /* FAIL_NONE: it has answered */
	struct buf body;
	bool is_awaited; /* private */
};

/* The caller fills in the first five fields, and the id of each answer; the rest is zero. */
struct peer_query {
	struct view kind, request;
	struct peer_answer *answers; /* the caller finishes each body afterwards */
	unsigned n;
	void (*done)(struct peer_query *q); /* called once, possibly before peers_query returns */

	struct peer_query *next;
	uint64_t number;
	int64_t deadline_ms;
};

/* Sends the query to each of its peers.  `q` is borrowed until it is done. */
void peers_query(struct peers *p, struct peer_query *q);

/* Appends the answer to a peer's query to `out`.  Runs in a job, and may block on disk.  The peer is told `why`. */
typedef enum fail query_handler(void *ctx, struct view kind, struct view request, struct buf *out, struct failure *why);

#endif
