/* mailbox/directory_state.h - what directory.h keeps opaque.  For mailbox/ and merge/ alone. */
#ifndef MAILBOX_DIRECTORY_STATE_H
#define MAILBOX_DIRECTORY_STATE_H

#include "mailbox/directory.h"
#include "mailbox/fanout.h"
#include "mailbox/runs.h"

struct directory {
	unsigned refs;        /* atomically */
	struct oid commit;    /* zeros: none yet */
	struct oid tree;      /* of the commit */
	int64_t time;         /* of the commit, seconds since 1970 */
	uint64_t clock;       /* of its newest change */
	struct lanes seen;    /* newest clock taken in from each lane */
	struct runs *runs;    /* a reference; none before format 6 */
	struct table {
		struct sorted_set records; /* by name */
		struct sorted_set index;   /* derived from them (directory_index.c) */
		struct fanout shards;
		struct oid tree; /* zeros: no record, and no entry in the root tree */
	} tables[DIRECTORY_TABLES];
	struct arena arena;        /* holds the names of `others` */
	struct tree_entry *others; /* entries of the root tree that are not ours to read, kept */
	size_t n_others;
	struct app_index *apps; /* one allocation, made on first use by directory_find_apps; set atomically */
	unsigned delimiters;    /* a bit for each of SUBADDRESS_DELIMITERS (subaddress.h); atomically */
};

/* The entry of a table in the root tree. */
const char *directory_table_name(enum directory_table t);

/* The record with this name (lower case), or NULL. */
struct record *directory_find(const struct directory *d, enum directory_table t, struct view name);

/* The domain's record, whichever of its forms it came in; of two records, which only nodes that knew nothing of forms can
 * have made, the one with the form that it came in. */
struct record *directory_find_domain(const struct directory *d, struct view domain);

/* Completes a bare local part with the domain, where there is just one.  False: it was none, or stays bare.  A domain
 * of ours gets the form of its record, which is that of its users and aliases, and so does a local part in it. */
bool directory_complete(const struct directory *d, struct arena *arena, struct address *a);

/* Returns local@domain, with the local part quoted if it is no dot-atom (RFC 5321 4.1.2). */
struct view directory_join_address(struct view local, struct view domain, struct arena *arena);
/* Lends the user whom a target with this stamp names itself, not through an alias; or NULL.  Sets *detail to that of the
 * target. */
const struct record *directory_target_user(const struct directory *d, struct view target, struct stamp stamp,
					   struct arena *arena, struct view *detail);

/* A copy to be changed: shares the records. */
struct directory *directory_copy(const struct directory *d);
/* Puts `r` (taken over) in the place of the record with its name, if there is one. */
void directory_put(struct directory *d, enum directory_table t, struct record *r);
void directory_remove(struct directory *d, enum directory_table t, struct view name);

/* A table's memory; a copy shares it. */
void directory_table_init(struct table *table);
struct table directory_table_copy(const struct table *table);
void directory_table_finish(struct table *table);

extern const struct sorted_kind directory_index_entries;
/* Updates the table's index for a record that replaces another of the same name.  Either may be NULL. */
void directory_index_replace(struct table *table, enum directory_table t, const struct record *was, struct record *is);
/* Fills the empty index of a table that was just read, starting from that of another state (may be NULL). */
void directory_index_build(struct table *table, enum directory_table t, const struct table *known);

/* Appends an object.  Blocks.  Fails as objstore_read; FAIL_CORRUPT: it has another type. */
FAIL_CHECK enum fail directory_read_object(struct objstore *s, const struct oid *id, enum object_type type,
					   struct buf *out, struct failure *why);
/* Reads a table of `d` from its tree, except for what `known` (may be NULL) has too.  As directory_load_commit. */
FAIL_CHECK enum fail directory_read_table(struct directory *d, enum directory_table t, struct objstore *s,
					  const struct oid *tree, const struct directory *known, struct failure *why);
/* Adds to `c` the root tree of `d`, and the records and trees in which its tables differ from those of `was`, of which
 * they are changed copies.  FAIL_REFUSED: too many names. */
FAIL_CHECK enum fail directory_write(struct directory *d, const struct directory *was, struct change *c,
				     struct oid *root, struct failure *why);
/* Ends a line of the commit's message, and appends "Seen: 0:41 3:17" and the runs. */
void directory_put_seen(const struct directory *d, struct buf *b);

#endif
