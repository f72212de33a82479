/* mailbox/state.h - what mailbox.h keeps opaque.  For mailbox/ and merge/ alone. */
#ifndef MAILBOX_STATE_H
#define MAILBOX_STATE_H

#include "mailbox/deleted.h"
#include "mailbox/fanout.h"
#include "mailbox/pending.h"
#include "mailbox/table.h"
#include "mailbox/tree.h"

/* One mailbox.  `text` fields come from its blob ".mailbox": one "key value" a line, in this order; see mailbox_put. */
struct mailbox {
	unsigned refs;
	struct mailbox_info info;    /* name and keywords point into the buffers below */
	struct oid tree;
	struct oid pending_tree;     /* ".pending"; zeros: none */
	struct pending *pending;     /* NULL: not read yet */
	bool pending_changed;        /* `pending_tree` is to be written again */
	struct oid deleted_tree;     /* ".deleted"; zeros: none */
	unsigned deleted_height;     /* of that tree's top node */
	struct mailbox *deleted;     /* the same as a mailbox; NULL: not read yet */
	bool deleted_changed;        /* `deleted_tree` is to be written again */
	struct stamp created, named; /* of the change that made it; that gave it its name */
	struct stamp special_stamp;
	struct lanes uidtop;         /* last UID that each lane gave */
	struct stamp writer;         /* who gives UIDs, and since when */
	struct buf name, keywords;
	struct node *top;            /* of tree_height(uidnext - 1); never NULL */
};

/* As in the home's tree: one mailbox, read when it is first asked for. */
struct home_entry {
	unsigned refs;
	struct view name;            /* UTF-8; in `bytes` */
	struct view escaped;         /* the name of the tree entry; in `bytes` */
	struct oid tree;
	struct mailbox *mailbox;     /* NULL: not read yet */
	size_t stored_len;
	uint8_t bytes[];             /* the first stored_len are the tree entry, as home_write needs it for every commit */
};

/* A line of ".home": "key name value stamp". */
struct home_line {
	struct view key;             /* "setting", "subscribe", … */
	struct view name, value;     /* unescaped */
	struct stamp stamp;
	unsigned refs;               /* of a home's own line, whose bytes follow it */
};

/* A table: a tree of records. */
struct home_table {
	struct view name;            /* of the tree entry, with its dot */
	struct oid tree;
};

/* The bytes of table names.  Successive states share them, until half may be garbage. */
struct home_text {
	unsigned refs;
	struct arena arena;
	size_t live;                 /* arena.used when it was first shared */
};

struct home {
	unsigned refs;
	struct oid commit, tree;
	uint64_t clock;              /* of its newest change */
	uint64_t modseq;             /* its name; 0: home_empty */
	bool joined;                 /* it is a join's */
	int64_t time;                /* of the commit, seconds since 1970 */
	struct lanes seen;           /* newest clock taken in from each lane */
	struct runs *runs;           /* as in the line `runs`; a reference */
	struct oid settings;         /* ".home"; zeros: none, or lines were changed since it was written */
	bool settings_divided;       /* ".home" is a tree of shards, not a blob */
	struct home_text *text;
	struct sorted_set lines;     /* of struct home_line, by key, then name */
	uint32_t uidvalidity;        /* the last that was given */
	struct sorted_set entries;   /* of struct home_entry, in git's order of tree entries */
	struct fanout line_shards, entry_shards;
	struct home_table *tables;   /* in git's order; NULL: none */
	unsigned n_tables;
	/* Derived from the above, and inherited by copies.  Each entry is in either by_id or unindexed. */
	struct sorted_set by_name;   /* entries in order of name; empty until first asked for */
	struct sorted_set by_id;     /* entries whose mailboxes have been read, in order of id */
	struct sorted_set unindexed; /* in git's order */
};

extern const struct sorted_kind home_entries_in_git_order, home_lines_by_key;

/* True for the name of a mailbox or a collection. */
bool mailbox_name_may_be_stored(struct view name);

/* The entries of collections are adjacent in git's order. */
struct entry_range {
	unsigned first, end;
};
struct entry_range home_collection_entries(const struct home *h);

/* Entry `i` in git's order; there are home_mailboxes(h, WITH_COLLECTIONS). */
static inline struct home_entry *home_entry_at(const struct home *h, unsigned i)
{
	return sorted_at(&h->entries, i);
}

static inline unsigned home_line_count(const struct home *h)
{
	return (unsigned)sorted_count(&h->lines);
}

/* A line is lent until it is replaced or removed. */
static inline const struct home_line *home_line_at(const struct home *h, unsigned i)
{
	return sorted_at(&h->lines, i);
}

/* A mailbox from its tree.  `name` is copied. */
FAIL_CHECK enum fail mailbox_read(struct source *s, struct view name, const struct oid *tree, struct mailbox **out,
				  struct failure *why);
/* The blob ".mailbox": appended; and read into a mailbox that has nothing but its name.  FAIL_CORRUPT. */
void mailbox_put_text(const struct mailbox *m, struct buf *b);
FAIL_CHECK enum fail mailbox_read_text(struct mailbox *m, struct source *s, const struct oid *id, struct failure *why);
/* A new one, empty; no tree yet. */
struct mailbox *mailbox_create(struct view name, const struct guid *id, uint32_t uidvalidity, struct stamp created);
/* A copy to be changed before anybody sees it: shares the messages. */
struct mailbox *mailbox_copy(const struct mailbox *m);
void mailbox_rename(struct mailbox *m, struct view name);
/* Adds its ".mailbox", its own tree and, if they were changed, ".pending" and ".deleted" to `c`; notes the tree's id. */
void mailbox_write(struct mailbox *m, struct change *c);
/* Its pending messages: lent. */
FAIL_CHECK enum fail mailbox_pending(struct mailbox *m, struct source *s, const struct pending **out,
				     struct failure *why);
/* Of one that is being changed: takes over the reference. */
void mailbox_set_pending(struct mailbox *m, struct pending *p);
/* Of one that is being changed: puts the edits (ascending by UID, below uidnext) into its tree.  Counts are the caller's. */
FAIL_CHECK enum fail mailbox_edit(struct mailbox *m, const struct edit *edits, size_t n, struct source *s,
				  struct change *c, struct failure *why);
/* Of one that is being changed: a message with these flags comes (sign 1) or goes (-1); its flags alone do. */
void count_message(struct mailbox *m, const struct message *msg, unsigned flags, int sign);
void count_flags(struct mailbox *m, unsigned flags, int sign);
/* The spelling under which the mailbox knows the keyword, which it learns if it is new.  FAIL_REFUSED: too many. */
FAIL_CHECK enum fail mailbox_learn_keyword(struct mailbox *m, struct view keyword, struct keyword *out,
					   struct failure *why);

/* A copy to be changed: shares entries and lines, in constant time. */
struct home *home_copy(const struct home *h);
struct run_start;
/* Makes a copy the state of the lane's next change, whose stamp has h->clock.  It gets the marks that it lacks.  True if
 * `run` made a difference. */
bool home_advance(struct home *h, uint32_t lane, const struct run_start *run);
/* Adds the marks up to that of `format` that the state lacks.  If that of format 3 is among them, the messages that came in up to
 * `undated_clock` have no arrival time. */
void home_add_marks(struct home *h, unsigned format, struct stamp stamp, uint64_t undated_clock);
/* Sets h->runs and its line.  Takes over the reference. */
void home_take_runs(struct home *h, struct runs *runs);
/* Puts the mailbox under its name into the home, instead of what had that name. */
void home_put_mailbox(struct home *h, struct mailbox *m);
void home_remove_mailbox(struct home *h, struct view name);
void home_remove_entry(struct home *h, const struct home_entry *e);
/* Derives the indexes of a home whose entries were just set, from those of `was`, another state or NULL. */
void home_index_entries(struct home *h, const struct home *was);
/* Puts a copy of the line in the place of the one with its key and name, or, without `value.at`, removes that. */
void home_put_line(struct home *h, const struct home_line *line);
/* The same, from the line's parts. */
void home_set_line(struct home *h, const char *key, struct view name, struct view value, struct stamp stamp);
const struct home_line *home_line(const struct home *h, const char *key, struct view name);
/* The lines with this key whose names start with `prefix` are adjacent: from `first` up to, but not including, `end`. */
struct line_range {
	unsigned first, end;
};
struct line_range home_line_range(const struct home *h, const char *key, struct view prefix);
/* Adds a table behind those that are there.  False: the name is not one of a table, or not behind theirs, or there are
 * HOME_TABLES_MAX. */
bool home_add_table(struct home *h, struct view name, const struct oid *tree);
/* The table of that name; NULL: there is none. */
const struct home_table *home_table(const struct home *h, struct view name);
/* Puts a table in the place of the one with its name; NULL: removes that.  False: as home_add_table. */
bool home_put_table(struct home *h, struct view name, const struct oid *tree);
struct op_message;
/* Puts the record into a table, in the place of the one with its name.  Octets beside it stay, unless `beside` brings new
 * ones.  Without a record, removes the one with that name and its octets.  FAIL_AGAIN; FAIL_REFUSED: there are too many. */
FAIL_CHECK enum fail home_put_record(struct home *h, struct source *s, struct view table, struct view name,
				     const struct record *r, const struct op_message *beside, struct change *c, struct failure *why);
/* The same, with the octets that are beside the record of that name in `from`.  FAIL_CORRUPT: there are none. */
FAIL_CHECK enum fail home_copy_record(struct home *h, const struct home *from, struct source *s, struct view table,
				      const struct record *r, struct change *c, struct failure *why);
/* A UIDVALIDITY that no mailbox of this home had before (RFC 9051 2.3.1.1), nor will have on a node that we cannot see
 * now: it is one of the lane's numbers.  Noted as the last that was given. */
uint32_t home_next_uidvalidity(struct home *h, int64_t time, struct stamp by);
/* A mailbox with this UIDNEXT goes: should it come back from a node that had not heard, its UIDs go on past all that were
 * shown here (docs/merge.md, "Mailboxes").  One number does for all. */
void home_note_gone(struct home *h, uint32_t uidnext, struct stamp stamp);
/* The line `seen` has what the state has seen of lanes that are not in the commit's trailer: those that changed nothing
 * lately.  Sets it, if that is another one. */
void home_set_old_seen(struct home *h);
/* Adds ".home" to `c`, and notes its id.  False: it is too long. */
bool home_write_lines(struct home *h, struct change *c);
/* Reads the lines from `h->settings`, if there is one, except for shards that `was` (may be NULL) has too. */
FAIL_CHECK enum fail home_read_lines(struct home *h, struct source *s, const struct home *was, struct failure *why);
/* Adds an entry for a mailbox that has not been read to a set in git's order. */
void home_entries_add(struct sorted_set *entries, struct view name, const struct oid *tree);
/* How entries are ordered, by escaped names. */
int home_entry_order(struct view a, struct view b);
/* Adds ".home" to `c`, if lines were changed; then the root tree; notes the ids.  FAIL_REFUSED: either is too long. */
FAIL_CHECK enum fail home_write(struct home *h, struct change *c, struct failure *why);
/* Adds the commit of the state `h`, whose tree has been written, to `c`, and notes its id.  The message is `subject`, then
 * `trailers` (whole lines), then Seen. */
void home_write_commit(struct home *h, const struct oid *parents, unsigned n_parents, struct view author,
		       struct view committer, int64_t time, struct view subject, struct view trailers, struct change *c);
/* The name with a first level INBOX in capitals. */
void mailbox_name_normal(struct view name, struct buf *out);
/* The index in entries, or -1. */
int home_index(const struct home *h, struct view name);

/* The seconds of "Name <mail> seconds +0000"; 0 if it is not that: another program's commit. */
int64_t ident_time(struct view ident);

/* Text of states: numbers and stamps in decimal, canonical. */
void put_stamp_text(struct buf *b, struct stamp s);
bool stamp_of_text(struct view v, struct stamp *out);
/* " 0:41 3:17"; numbers up to `max`.  Reading adds to `out`, also on false: it is not that. */
void put_lanes_text(struct buf *b, const struct lanes *l);
bool lanes_of_text(struct view v, uint64_t max, struct lanes *out);

#endif
