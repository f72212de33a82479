/* conf/conf_store.h - the table of settings in the system account (docs/internals/format.md, "Settings").
 *
 * The record "all" has the cluster's settings, and a record named by a node's id has that node's.  Each also holds the
 * log of its changes.  In "seen-ID" a node reports what its file sets, and which stored settings it skips.  Records are
 * never removed, and neither are the lines of settings, because a removal would not merge by its stamp.  Views live as
 * long as the records.  Only conf_store_load blocks. */
#ifndef CONF_CONF_STORE_H
#define CONF_CONF_STORE_H

#include "conf/conf.h"
#include "mailbox/nodes.h"
#include "mailbox/table.h"

#define SETTINGS_TABLE   VIEW(".settings")
#define SETTINGS_LOG_MAX 200u /* changes kept per record; ours */

struct settings_record_name {
	char s[sizeof("seen-") + sizeof(struct node_hex)];
};

/* Return the name of the record with a node's settings (NULL: the cluster's), and of that with its report. */
struct settings_record_name conf_store_name(const struct node_id *node);
struct settings_record_name conf_store_report_name(const struct node_id *node);

/* Reads the table into `out`, which must be zeroed.  It is empty if the node has no system account. */
enum fail conf_store_load(struct objstore *store, struct table_records *out, struct failure *why);
/* Returns the value stored for the node alone, or for the cluster if `node` is NULL; empty: there is none. */
struct view conf_store_value(const struct table_records *table, const struct node_id *node, const struct conf_key *key);
/* Lists the cluster's settings, then the node's if `node` is not NULL. */
struct conf_lines conf_store_lines(const struct table_records *table, const struct node_id *node, struct arena *arena);
/* Returns conf_with_stored for the settings of the cluster and of this node. */
struct conf *conf_store_apply(const struct table_records *table, const struct node_id *node, const struct conf *file);

/* Changes. --------------------------------------------------------------------------------------------------------- */

struct settings_change {
	struct view record; /* "all", or a node's id */
	const char *key;
	const char *value, *was; /* without secrets; NULL: not set */
	int64_t time;            /* unix, by the clock of `node` */
	const char *node, *user; /* where and by whom it was made; user NULL: on the command line */
	struct stamp stamp;
	bool is_lost; /* to a change that was made apart from it */
};

struct settings_author {
	int64_t time;
	struct view node, user;
};

/* Appends the edits (mailbox/table.h) that set a key in the record of `node`, and log that.  An empty value unsets it.
 */
void conf_store_put_change(struct buf *edits, const struct table_records *table, const struct node_id *node,
			   const struct conf_key *key, struct view value, const struct settings_author *by);
/* Appends the edits that drop the oldest changes of that record beyond SETTINGS_LOG_MAX. */
void conf_store_put_trim(struct buf *edits, const struct table_records *table, const struct node_id *node);
/* Lists the changes of all records, newest first, and returns their number. */
size_t conf_store_changes(const struct table_records *table, struct arena *arena, struct settings_change **out);

/* Reports. --------------------------------------------------------------------------------------------------------- */

/* Appends the edits that bring the node's report up to date with `conf`; none if it is. */
void conf_store_put_report(struct buf *edits, const struct table_records *table, const struct node_id *node,
			   const struct conf *conf);
/* False if the node has never reported: it has only just joined or been upgraded. */
bool conf_store_has_report(const struct table_records *table, const struct node_id *node);

enum conf_source { CONF_FROM_DEFAULT, CONF_FROM_CLUSTER, CONF_FROM_NODE, CONF_FROM_FILE };

struct conf_resolved {
	struct view value; /* without secrets */
	enum conf_source source;
	struct view skipped; /* why the node skips a stored value; empty: it does not */
};

/* Returns a key's value on a node: by `conf` if that is not NULL, else by the node's report. */
struct conf_resolved conf_store_resolve(const struct table_records *table, const struct node_id *node,
					const struct conf *conf, const struct conf_key *key, struct arena *arena);

#endif
