/* mailbox/table.h - an account's tables: its data other than mailboxes and ".home" (docs/internals/format.md, "Tables
 * of a home").
 *
 * A table is a tree in the account's root, with a name like ".queue".  It holds records (mailbox/record.h), and a
 * record may have an attached blob, such as a queued message, which may be in parts (mailbox/parts.h).  A node can
 * store, replicate and merge a table without knowing its meaning (merge/tables.c).  Nothing here blocks. */
#ifndef MAILBOX_TABLE_H
#define MAILBOX_TABLE_H

#include "mailbox/record.h"
#include "objstore/objstore.h"

struct home;
struct source;

/* True if `name` is '.' followed by lower-case letters, digits and '-', and is neither ".home" nor reserved by git. */
bool table_name_is_valid(struct view name);

#define QUEUE_KEPT_MAX 256u /* completed entries that a table of the queue keeps until their time; ours */

/* An entry of a table's tree. */
struct table_entry {
	struct view name; /* of the record, escaped */
	struct oid id;
	bool is_beside; /* this entry is the record's attached blob; if it is a tree, that of its pieces */
	uint64_t len;   /* of that blob, in bytes */
};

/* Parses a tree entry.  False: it is malformed.  `out->name` points into the name of `e`. */
bool table_entry_read(const struct tree_entry *e, struct table_entry *out);

/* The value of a record's line `blob`: "ID", or "ID TREE" for a message in parts.  One line has both, so that a merge
 * cannot pair the id from one side with the tree from the other. */
struct table_attachment {
	struct oid id;     /* of all its bytes as one blob; zeros: there is none */
	struct oid stored; /* for content_read */
};
struct table_attachment table_attachment_read(struct view value);
struct table_attachment_text {
	char s[2 * (2 * OID_LEN + 1)];
};
struct table_attachment_text table_attachment_text(const struct oid *id, const struct oid *stored);

/* Returns the id of the table's tree, which changes whenever the table does.  False: no such table. */
bool home_table_id(const struct home *h, struct view table, struct oid *out);

/* The records of a table, sorted by name. */
struct table_records {
	struct record **at; /* a reference each */
	size_t n;
};

/* Reads all records of a table; a missing table is empty.  Zero `out` first.  After FAIL_AGAIN, call again with the
 * same `out`.  FAIL_CORRUPT: the table is malformed. */
enum fail home_read_table(const struct home *h, struct source *s, struct view table, struct table_records *out,
			  struct failure *why);
/* Like home_read_table, but reads only the records whose names `fits` accepts. */
enum fail home_find_records(const struct home *h, struct source *s, struct view table,
			    bool (*fits)(void *ctx, struct view name), void *ctx, struct table_records *out,
			    struct failure *why);
/* Like home_find_records, but `fits` gets the tree entry of every record, in order.  An unchanged id means an unchanged
 * record. */
enum fail home_find_entries(const struct home *h, struct source *s, struct view table,
			    bool (*fits)(void *ctx, const struct table_entry *e), void *ctx, struct table_records *out,
			    struct failure *why);
/* Like home_read_table, for `records` that are zeros or from another state of the table: reads only those that differ.
 * On failure, `records` is unchanged. */
enum fail home_update_table(const struct home *h, struct source *s, struct view table, struct table_records *records,
			    struct failure *why);
void table_records_finish(struct table_records *r);
/* Reads one record; the caller gets a reference.  FAIL_NOTFOUND; FAIL_AGAIN; FAIL_CORRUPT. */
enum fail home_read_record(const struct home *h, struct source *s, struct view table, struct view name,
			   struct record **out, struct failure *why);

/* Appends an edit of a record, for OP_RECORD.  Edits are lines of text, applied in order:
 *
 *     ?KEY VALUE   the record must have this line
 *     !KEY         the record must have no line with this key
 *     -KEY VALUE   removes this line
 *     +KEY VALUE   sets this line, replacing the key's old value unless the key is a set (record_key_is_set)
 *
 * If the record is left without a line `blob`, its attached blob is removed.
 *
 * So of two changes based on the same state, the second fails; if they were made on two partitioned nodes, they are
 * merged line by line. */
void table_put_edit(struct buf *edits, char kind, const char *key, struct view value);

#endif
