/* node/domain_reports/system_table.h - this module's access to tables of the system account.  Calls block, or suspend a
 * resumable job. */
#ifndef NODE_DOMAIN_REPORTS_SYSTEM_TABLE_H
#define NODE_DOMAIN_REPORTS_SYSTEM_TABLE_H

#include "mailbox/table.h"
#include "node/node_state.h"

/* True if this node holds the system account, and all nodes can store tables.  Does not block. */
bool system_table_is_usable(struct node *n);

/* Reads the records whose names `is_wanted` accepts into `out`, which must be zeroed. */
enum fail system_table_find(struct node *n, struct view table, bool (*is_wanted)(void *ctx, struct view name),
			    void *ctx, struct table_records *out, struct failure *why);
/* The same for the names that begin with `prefix`. */
enum fail system_table_read(struct node *n, struct view table, struct view prefix, struct table_records *out,
			    struct failure *why);
/* Applies the edits to a record, or removes it if there are none.  The change is durable on return. */
enum fail system_table_change(struct node *n, struct view table, struct view name, struct view edits,
			      struct failure *why);
/* Removes the records that were created `age_s` ago or more, until *stop is set. */
enum fail system_table_expire(struct node *n, struct view table, int64_t age_s, const atomic_bool *stop,
			      struct failure *why);

#endif
