/* admin/audit/table.h - the audit log in the system account (docs/internals/format.md, "The audit log").
 * All calls block, and fail as those of cluster_table.h do. */
#ifndef ADMIN_AUDIT_TABLE_H
#define ADMIN_AUDIT_TABLE_H

#include "admin/audit/entry.h"
#include "replicate/cluster/host.h"

#define AUDIT_TABLE VIEW(".audit")

/* Visits the lines of all nodes, in no order.  If a record is unreadable, fails after visiting the others. */
enum fail audit_table_each(struct node_host *host, audit_visitor *visit, void *ctx, struct failure *why);
/* Stores as many of `lines` (file.h) as fit one record, at least the first, and adds these to `stored`. */
enum fail audit_table_add(struct node_host *host, json_t *lines, json_t *stored, struct failure *why);
/* Removes the records of any node that are too old or too many. */
enum fail audit_table_expire(struct node_host *host, struct failure *why);

#endif
