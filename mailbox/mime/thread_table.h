/* mailbox/mime/thread_table.h - the messages of an account whose thread id is not the computed one (ordering.h).
 *
 * They are lines of the table ".threads" (docs/internals/format.md, "Threads"), keyed by the message's content.  So the
 * id follows a message into any mailbox, and nodes that do not know the table still replicate and merge it. */
#ifndef MAILBOX_MIME_THREAD_TABLE_H
#define MAILBOX_MIME_THREAD_TABLE_H

#include "mailbox/mime/ordering.h"
#include "mailbox/op.h"
#include "mailbox/table.h"

#define THREAD_TABLE_RECORDS 256u

/* The first 8 bytes of a message's id, big-endian. */
uint64_t thread_table_key(const struct oid *message);

/* A cache of the table's records.  Zero it first. */
struct thread_table {
	struct oid id; /* of the table's tree; zeros: there is none */
	struct thread_table_record {
		struct record *lines; /* NULL: there is no such record */
		bool is_read;
	} * records; /* THREAD_TABLE_RECORDS, or NULL */
};

/* Reads the record of `h` that has this key, unless it is cached.  Fails as the source does. */
FAIL_CHECK enum fail thread_table_read(struct thread_table *t, const struct home *h, struct source *s, uint64_t key,
				       struct failure *why);
/* The same for all records. */
FAIL_CHECK enum fail thread_table_read_all(struct thread_table *t, const struct home *h, struct source *s,
					   struct failure *why);
/* True if the cache is of the table that `h` has. */
bool thread_table_is_of(const struct thread_table *t, const struct home *h);
void thread_table_copy(struct thread_table *to, const struct thread_table *from);
void thread_table_finish(struct thread_table *t);

/* These two need the key's record to have been read.  The first leaves `thread` alone if the key has no line. */
bool thread_table_find(const struct thread_table *t, uint64_t key, uint8_t thread[THREAD_ID_LEN]);
bool thread_table_is_full(const struct thread_table *t, uint64_t key);

/* New lines, by record. */
struct thread_edits {
	struct buf of[THREAD_TABLE_RECORDS];
};
void thread_edits_init(struct thread_edits *e);
void thread_edits_add(struct thread_edits *e, uint64_t key, const uint8_t thread[THREAD_ID_LEN]);
/* Returns an op that adds some of the lines, and forgets them.  NULL: none are left. */
struct op *thread_edits_take_op(struct thread_edits *e);
void thread_edits_finish(struct thread_edits *e);

#endif
