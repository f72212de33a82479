/* services/system/cluster_table.h - reads and changes tables in the system account (mailbox/system_account.h). Calls
 * may block. */
#ifndef SERVICES_SYSTEM_CLUSTER_TABLE_H
#define SERVICES_SYSTEM_CLUSTER_TABLE_H

#include "lib/base/cancel.h"
#include "mailbox/table.h"
#include "replicate/cluster/host.h"

/* Reads the table's records into `out`, which must be zeroed; a missing table is empty.  FAIL_REFUSED: this node does
 * not hold the system account; `why` names a node that does. */
enum fail cluster_table_read(struct node_host *host, struct view table, struct table_records *out, struct failure *why);
/* The same for the records whose names `fits` accepts. */
enum fail cluster_table_select(struct node_host *host, struct view table, bool (*fits)(void *ctx, struct view name),
			       void *fits_ctx, struct table_records *out, struct failure *why);
/* The same for one record; *out is a reference, or NULL if there is no such record. */
enum fail cluster_table_read_record(struct node_host *host, struct view table, struct view name, struct record **out,
				    struct failure *why);
/* True if another node holds the system account.  Does not block. */
bool cluster_table_is_shared(const struct directory *d, const struct node_id *me);
/* True if a connected peer has been compared with this node, and the system account is no longer being fetched. */
bool cluster_table_is_current(struct node_host *h);
/* If this node is new and the table is empty, waits up to 10 s for synchronization with another node.  False if that
 * has not happened, so records may be missing. */
bool cluster_table_await(struct node_host *host, struct cancel cancel, struct view table);
/* Returns the record with this name, borrowed from `r`, or NULL. */
const struct record *cluster_table_find(const struct table_records *r, struct view name);

/* Checks that a record could be changed now.  FAIL_LATER: the node is stopped. */
enum fail cluster_table_check(struct node_host *host, struct failure *why);
/* Applies the edits (mailbox/table.h) to a record, or removes it if there are none.  The change is durable on
 * return. */
enum fail cluster_table_change(struct node_host *host, struct view table, struct view name, struct view edits,
			       struct failure *why);

#endif
