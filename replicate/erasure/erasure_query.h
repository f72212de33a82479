/* replicate/erasure/erasure_query.h - extends a purge, or the erasure of plaintext, to the servers that do not hold the
 * account.
 *
 * Such a server may have trace entries, or a former copy (remnants.h).  It does not see the account's records, so a
 * holder asks it until it has erased them, and then records that in its name. */
#ifndef REPLICATE_ERASURE_ERASURE_QUERY_H
#define REPLICATE_ERASURE_ERASURE_QUERY_H

#include <jansson.h>

#include "msgtrace/erase.h"
#include "replicate/cluster/host.h"

#define ERASURE_QUERY_KIND "erasure"

struct erasure_query {
	struct guid occasion; /* tells erasures of the same mail apart */
	struct msgtrace_erasure what;
	bool (*is_recorded)(void *ctx, const struct directory *d, const struct node_id *node);
	/* Returns the op which records that the node is done. */
	struct op *(*record)(void *ctx, const struct directory *d, const struct node_id *node);
	void *ctx;
};

/* Asks the servers that are not recorded yet, if this node is a full node that serves the account.  *is_open is set if
 * there were any: then call again later.  Blocks for seconds.  Fails as node_host.change_home. */
enum fail erasure_query_run(struct node_host *h, const struct erasure_query *q, bool *is_open, struct failure *why);
/* Returns the delay before that call, given the previous delay or 0. */
int64_t erasure_query_backoff_ms(int64_t previous_ms);
/* The cluster_query_handler (admin/cluster_query.h). */
enum fail erasure_query_answer(struct node_host *h, const json_t *request, json_t **answer, struct failure *why);

#endif
