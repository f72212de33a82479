/* mime/thread_index.h - finds an account's messages by Message-ID and topic, for threader.h.
 *
 * The index holds only hashes, about 50 bytes per message, and may be lost at any time.  Messages are added, but never
 * removed.  A cursor for each mailbox says which UIDs are in it; since UIDs only ascend, that finds all new mail.  One
 * thread at a time; nothing here blocks. */
#ifndef MIME_THREAD_INDEX_H
#define MIME_THREAD_INDEX_H

#include "mailbox/mailbox.h"
#include "mime/ordering.h"

#define THREAD_INDEX_FILE_MAX (1u << 30) /* bytes; ours: 30 million messages */

struct thread_entry {
	uint64_t message; /* thread_table_key */
	uint64_t name;    /* thread_index_name; 0: it has no Message-ID */
	uint8_t thread[THREAD_ID_LEN];
};

struct thread_cursor {
	uint32_t next; /* the first UID that was not looked at */
	uint32_t gap;  /* the first UID whose message could not be read; 0: none */
};

struct thread_index;

/* Returns the name of the message with this Message-ID and topic (ordering_topic). */
uint64_t thread_index_name(uint64_t id, uint64_t topic);

/* `seed` is random, so that senders cannot choose Message-IDs that collide in the hash tables. */
struct thread_index *thread_index_create(uint64_t seed);
void thread_index_destroy(struct thread_index **x);
void thread_index_clear(struct thread_index *x);
size_t thread_index_count(const struct thread_index *x);

/* Does nothing if the message is there.  Of several messages with one name, the first is found. */
void thread_index_add(struct thread_index *x, const struct thread_entry *e);
/* Changes the thread of a message that is in the index. */
void thread_index_set_thread(struct thread_index *x, uint64_t message, const uint8_t thread[THREAD_ID_LEN]);
/* These return NULL, or an entry that is lent until the next change. */
const struct thread_entry *thread_index_find_message(const struct thread_index *x, uint64_t message);
const struct thread_entry *thread_index_find_name(const struct thread_index *x, uint64_t name);

/* Lends the mailbox's cursor.  It is at the start if the mailbox is new, or its UIDs have been reset. */
struct thread_cursor *thread_index_cursor(struct thread_index *x, const struct mailbox_info *mailbox);
/* Moves each cursor back to its gap.  False: there are no gaps. */
bool thread_index_rewind(struct thread_index *x);

/* Appends the index as a file (docs/internals/format.md, "The thread index"). */
void thread_index_put(const struct thread_index *x, struct buf *out);
/* Fills an empty index from such a file.  False: it is damaged or of another version, and the index stays empty. */
bool thread_index_parse(struct thread_index *x, struct view file);

#endif
