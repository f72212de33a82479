/* jmapd/email_index.h - an account's mail in JMAP's model: each message once, however many mailboxes contain it.
 *
 * An Email is a blob; each of its copies is an IMAP message.  Copies with \Deleted are omitted, since the IMAP client
 * that set the flag means them as deleted.  One thread at a time; any call may block on disk. */
#ifndef JMAPD_EMAIL_INDEX_H
#define JMAPD_EMAIL_INDEX_H

#include "mailbox/mailbox.h"
#include "mailbox/snooze.h"
#include "mime/cache_address.h"
#include "mime/thread_table.h"

struct mail_copy {
	struct oid blob;        /* the Email's identity */
	struct oid stored;      /* message_stored */
	struct seal_key_id key; /* as in struct message */
	uint8_t thread[THREAD_ID_LEN];
	int64_t date; /* arrival time, seconds since 1970 */
	uint64_t size;
	uint64_t modseq;
	uint32_t uid;
	uint32_t box;   /* index in email_index.boxes */
	unsigned flags; /* enum message_flag bits */
	bool has_keywords;
	bool is_first; /* this is the Email's earliest copy */
};

/* Returns the place of the Email's entries in the summary cache. */
struct cache_address mail_copy_cache_address(const struct mail_copy *c, const struct seal_keys *keys);

/* The source of the Emails' orderings (mime/ordering.h). */
struct mail_orderings {
	/* Appends the Email's ordering; nothing if the message is missing on this node. */
	void (*read)(void *ctx, const struct mail_copy *c, struct buf *out);
	void *ctx;
	const struct source *source; /* its keys open the thread ids of a sealed account */
};

struct email_index {
	struct home *home; /* a reference; NULL: none yet */
	struct mail_orderings orderings;
	struct thread_table thread_table; /* all records are read */
	struct snoozes snoozes;
	struct email_index_mailbox {
		struct guid id;
		struct mailbox *mailbox; /* borrowed from `home` */
		uint32_t emails, unread;
		uint32_t threads, unread_threads; /* set by email_index_build_threads */
		bool is_counted;                  /* while one thread is counted */
	} *boxes;
	unsigned n_boxes;
	unsigned *by_id;        /* indexes of `boxes`, sorted by id */
	struct mail_copy *rows; /* the copies of an Email are adjacent, by box and UID; a replaced row is zeroed */
	size_t n_rows, room;    /* the orders below have that room too */
	size_t n;               /* copies */
	const struct mail_copy **by_blob;
	const struct mail_copy **by_thread; /* then oldest first; NULL until first needed */
	const struct mail_copy **by_date;   /* newest first; NULL until first needed */
	bool has_counted;                   /* the thread counts of the mailboxes are current */
};

/* Returns an empty index without an account state. */
struct email_index *email_index_create(const struct mail_orderings *o);
/* Returns a copy that can be moved to another state independently.  `m` must have a state. */
struct email_index *email_index_clone(const struct email_index *m);
void email_index_destroy(struct email_index **m);
/* Moves the index to the state `h`, whose reference it takes.  Costs a diff with the previous state, and after many
 * changes a pass over all copies. */
enum fail email_index_update(struct email_index *m, struct home *h, struct source *s, struct failure *why);

/* Returns the *n adjacent copies of an Email, or NULL. */
const struct mail_copy *email_index_find(const struct email_index *m, const struct oid *blob, size_t *n);
/* Returns the *n copies of a thread's Emails, oldest first, or NULL. */
const struct mail_copy *const *email_index_find_thread(struct email_index *m, struct view thread, size_t *n);
/* True if the Email could not be read when it was indexed, and so stands in a thread of its own. */
bool mail_copy_lacks_thread(const struct mail_copy *c);
/* Moves such an Email to its thread.  `message` begins with its header. */
void email_index_learn_thread(struct email_index *m, const struct oid *blob, struct view message);
/* Finds the thread id of a copy that need not be in the index. */
void email_index_thread_of(const struct email_index *m, const struct mail_copy *c, uint8_t out[THREAD_ID_LEN]);
/* Builds email_index.by_thread, and counts the threads of each mailbox. */
void email_index_build_threads(struct email_index *m);
/* Builds email_index.by_date. */
void email_index_build_by_date(struct email_index *m);
/* Sorts `copies` in the order of email_index.by_date. */
void email_index_sort_by_date(const struct mail_copy **copies, size_t n);
/* Returns all *n copies of the Email that `copy` belongs to. */
const struct mail_copy *email_index_copies_of(const struct email_index *m, const struct mail_copy *copy, size_t *n);
/* Reads the mailbox's record of a copy. */
enum fail email_index_message(const struct email_index *m, const struct mail_copy *c, struct source *s,
			      struct message *out, struct failure *why);
/* Returns the mailbox with this id, or NULL. */
const struct email_index_mailbox *email_index_find_mailbox(const struct email_index *m, const struct guid *id);
/* Returns the mailbox with this full name, or NULL. */
const struct email_index_mailbox *email_index_find_named(const struct email_index *m, struct view name);

#endif
