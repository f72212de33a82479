/* mime/thread_table.h - the messages of an account whose thread id is not the computed one (ordering.h).
 *
 * They are lines of the table ".threads" (docs/internals/format.md, "Threads"), keyed by the message's content.  So the
 * id follows a message into any mailbox, and nodes that do not know the table still replicate and merge it.
 *
 * An id is a hash of a Message-ID and a subject, so a sealed account encrypts it.  It also has lines that only mark a
 * reply as deferred (threader.h, T5). */
#ifndef MIME_THREAD_TABLE_H
#define MIME_THREAD_TABLE_H

#include "mailbox/op.h"
#include "mailbox/seal/seal_keys.h"
#include "mailbox/table.h"
#include "mime/ordering.h"

#define THREAD_TABLE_RECORDS 256u

/* The first 8 bytes of a message's id, big-endian. */
uint64_t thread_table_key(const struct oid *message);

/* A cache of the table's records.  Zero it first. */
struct thread_table {
	struct oid id; /* of the table's tree; zeros: there is none */
	struct thread_table_record {
		struct record *lines; /* NULL: there is no such record */
		bool is_read;
	} *records; /* THREAD_TABLE_RECORDS, or NULL */
};

/* Reads the record of `h` that has this key, unless it is cached.  Fails as the source does. */
enum fail thread_table_read(struct thread_table *t, const struct home *h, struct source *s, uint64_t key,
			    struct failure *why);
/* The same for all records. */
enum fail thread_table_read_all(struct thread_table *t, const struct home *h, struct source *s, struct failure *why);
/* True if the cache is of the table that `h` has. */
bool thread_table_is_of(const struct thread_table *t, const struct home *h);
void thread_table_copy(struct thread_table *to, const struct thread_table *from);
void thread_table_finish(struct thread_table *t);

struct thread_line {
	uint64_t key;
	enum {
		THREAD_LINE_NONE,
		THREAD_LINE_DECIDED,
		THREAD_LINE_DEFERRED,
		THREAD_LINE_UNREADABLE, /* its key is not open, or it is malformed */
	} kind;
	struct view value;             /* lent by the table */
	uint8_t thread[THREAD_ID_LEN]; /* if decided … */
	struct seal_key_id sealed_to;  /* … and none if it is stored plain */
	int64_t deferred_s;            /* since 1970 */
};

/* These need the key's record to have been read.  `keys` may be NULL. */
struct thread_line thread_table_line(const struct thread_table *t, const struct seal_keys *keys, uint64_t key);
/* False, and leaves `thread` alone, unless the key's line is decided. */
bool thread_table_find(const struct thread_table *t, const struct seal_keys *keys, uint64_t key,
		       uint8_t thread[THREAD_ID_LEN]);
bool thread_table_is_full(const struct thread_table *t, uint64_t key);
/* Calls each() for the lines of all records that have been read. */
void thread_table_each(const struct thread_table *t, const struct seal_keys *keys,
		       void (*each)(void *ctx, const struct thread_line *line), void *ctx);

/* Changes of lines, by record. */
struct thread_edits {
	struct buf of[THREAD_TABLE_RECORDS];
};
void thread_edits_init(struct thread_edits *e);
/* Sets a line, encrypted unless `sealed_to` is none.  `keys` must have that key. */
void thread_edits_add(struct thread_edits *e, uint64_t key, const uint8_t thread[THREAD_ID_LEN],
		      const struct seal_keys *keys, const struct seal_key_id *sealed_to);
void thread_edits_defer(struct thread_edits *e, uint64_t key, int64_t now_s);
void thread_edits_remove(struct thread_edits *e, const struct thread_line *line);
/* Returns an op that makes some of the changes, and forgets them.  NULL: none are left. */
struct op *thread_edits_take_op(struct thread_edits *e);
void thread_edits_finish(struct thread_edits *e);

#endif
