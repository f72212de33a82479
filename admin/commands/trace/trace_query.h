/* admin/commands/trace/trace_query.h - searches the message trace of all full nodes: the query `trace` of
 * cluster_query.h. */
#ifndef ADMIN_COMMANDS_TRACE_TRACE_QUERY_H
#define ADMIN_COMMANDS_TRACE_TRACE_QUERY_H

#include "admin/cluster_query.h"
#include "msgtrace/query.h"

#define TRACE_QUERY_LIMIT_MAX 2000u /* entries; ours: about what fits QUERY_ANSWER_MAX */

/* The kind of the query with `search`. */
#define TRACE_SEARCH_QUERY "trace-search"

/* Returns the output of `trace --json` (docs/reference/trace.md): the newest `filter->limit` matches, and the nodes
 * that did not answer in full.  Blocks as cluster_query does. */
json_t *trace_query(struct node_host *h, const struct msgtrace_filter *filter);

cluster_query_handler trace_query_answer;

#endif
