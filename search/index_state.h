/* search/index_state.h - the list of segments, shared by the source files of the index.
 *
 * In the index directory:
 *     .catalog                           the accounts that are fully indexed (catalog.c)
 *     USER/                              as in refs/mail/USER
 *         MAILBOXID-UIDVALIDITY-NUMBER   a segment (segment_file.h); numbers are never reused
 *         new                            the file being written
 *         state                          the checkpoint left by the previous process (checkpoint.c)
 *
 * (I1) A segment listed in `files` is complete and matches the mailbox: each UID names the message that was indexed.
 *      This stays true because no UID names two messages.  A copied data directory may break it, so the files found at
 *      startup are compared with the mailbox before use, unless the account has not changed since they were written.
 * (I2) Only search_index_feed and search_index_forget change files, one at a time per user.
 * (I3) Only recently used accounts have their mailboxes in memory.  The others are as after a restart: a fixed record
 *      here, and the rest in the checkpoint.
 * (I4) All segments of a user are plain, or all are encrypted for the key that the checkpoint names. */
#ifndef SEARCH_INDEX_STATE_H
#define SEARCH_INDEX_STATE_H

#include <pthread.h>
#include <stdatomic.h>
#include <uthash.h>

#include "lib/base/jobs.h"
#include "mailbox/seal/seal_keys.h"
#include "search/extract.h"
#include "search/index.h"
#include "search/pacer.h"

struct indexed_mailbox;

struct indexed_user {
	UT_hash_handle hh;
	struct indexed_mailbox *mailboxes;
	struct oid commit; /* the last state indexed; owned by the indexing thread */

	/* Under the lock: */
	bool loaded;                      /* `mailboxes` lists the user's files */
	struct indexed_user *prev, *next; /* in `recently_used`; prev is NULL outside it */
	struct seal_key_id key;           /* of a loaded user (I4); none: the segments are plain */
	struct oid complete;              /* `commit`, if all of its messages were indexed; otherwise zeros */
	int64_t again_s;                  /* the result of that run */
	struct search_progress progress;  /* after the last run */
	unsigned unsaved;                 /* runs since the checkpoint was written */

	size_t len;
	char name[]; /* also the directory name; NUL-terminated */
};

struct indexed_mailbox {
	UT_hash_handle hh;
	struct guid id;
	struct indexed_user *user;
	uint32_t uidvalidity;

	/* Read by lookups, so changed under the lock: */
	bool useful;         /* the files match the mailbox (I1) */
	atomic_bool damaged; /* a lookup found a damaged or missing file */
	uint32_t *files;     /* segment numbers */
	unsigned n_files;
	uint32_t messages, indexed;
	uint32_t dead;   /* indexed messages known to be expunged */
	uint32_t locked; /* messages whose keys were not open */

	/* Owned by the indexing thread: */
	uint32_t last_file;
	struct oid tree;         /* the last state indexed */
	bool remembered;         /* `tree` and `whole` come from the checkpoint */
	bool whole;              /* all messages of `tree` are indexed */
	int64_t dead_s;          /* when to remove expunged messages, seconds since 1970; 0: there are none */
	bool lacks_only_keys;    /* all but the locked ones are … */
	unsigned n_keys;         /* … while this many keys were open */
	bool seen;               /* in the current pass */
	int64_t promised_s;      /* when to look for text that a thin node lacked; 0: it lacked none */
	int64_t promised_wait_s; /* the delay that led to it */

	struct mailbox *was; /* its last indexed state, during a pass over the changes; may be NULL */
};

struct search_index {
	char *folder;
	struct clock *clock;
	pthread_mutex_t lock;
	pthread_cond_t idle; /* signalled when `feeding` changes */
	struct indexed_user *users, *feeding;
	struct indexed_user *recently_used; /* loaded users, the least recently used first (I3) */
	unsigned n_recently_used;
	struct home *recent; /* of the last update of an account with many mailboxes; only for the feeding thread */
	struct search_progress progress; /* the sum over all users */
	unsigned catalog_lines;
	atomic_bool stop; /* aborts the current indexing run */
	bool ending;
	void (*on_damage)(void *ctx, struct view user); /* may be NULL */
	void *damage_ctx;
	struct objstore *yields_to;    /* may be NULL */
	struct summarizer *summarizer; /* may be NULL */
	struct extractor extractor;
	struct pacer pacer;
	struct jobs *slow; /* a low-priority thread */
	struct runq done;  /* completions of its jobs */
};

#define SEARCH_LOADED_MAX 1024u /* users whose mailboxes stay in memory, unless they have unsaved state; ours */

/* Ours: a state with so many is kept for the next run, which then reads only what changed. */
#define MANY_MAILBOXES 500u

#define SEARCH_PATH_MAX 4096u
/* Writes the path of an entry of the index directory to `out`. */
void search_entry_path(const struct search_index *ix, const char *name, char out[SEARCH_PATH_MAX]);
/* Creates the user's directory.  A failure shows when a file is written. */
void search_make_folders(const struct search_index *ix, const struct indexed_user *u);
/* Writes the path of a segment to `out`.  Number 0 stands for the file being written. */
void search_path(const struct search_index *ix, const struct indexed_mailbox *m, uint32_t number,
		 char out[SEARCH_PATH_MAX]);

/* Lends the key of the user's segments.  NULL: they are plain, or `keys` lack it. */
const struct age_key *search_segment_key(const struct indexed_user *u, const struct seal_keys *keys);

/* Under the lock: */
struct indexed_user *search_find_user(struct search_index *ix, struct view name);           /* `name` is unescaped */
struct indexed_mailbox *search_find_mailbox(struct indexed_user *u, const struct guid *id); /* `u` may be NULL */
/* Returns the entry for a directory name, and creates it if necessary. */
struct indexed_user *search_add_user(struct search_index *ix, struct view escaped);
/* Lists the user's files and reads the checkpoint, unless that has been done.  May unload another user. */
void search_load_user(struct search_index *ix, struct indexed_user *u);
/* Notes the use of a loaded user, and unloads the least recently used one beyond SEARCH_LOADED_MAX (I3). */
void search_note_use(struct search_index *ix, struct indexed_user *u);
/* Frees the user's entry, and keeps the files. */
void search_free_user(struct search_index *ix, struct indexed_user *u);
/* Counts the messages of a loaded user. */
struct search_progress search_count_user(const struct indexed_user *u);
void search_set_progress(struct search_index *ix, struct indexed_user *u, struct search_progress progress);
/* Appends the user's line to the catalog. */
void search_catalog_note(struct search_index *ix, const struct indexed_user *u);
/* Creates an entry for each user in the text of a catalog. */
void search_catalog_parse(struct search_index *ix, struct view text);
/* Removes the mailbox with its files. */
void search_remove_mailbox(struct search_index *ix, struct indexed_mailbox *m);

/* Between these two, search_index_forget for the user sets ix->stop and waits.  NULL: the index is being closed. */
struct indexed_user *search_begin_run(struct search_index *ix, struct view user);
void search_end_run(struct search_index *ix);

/* Appends as much of a file as can be read. */
void search_read_file(const char *path, struct buf *out);
/* Sleeps while deliveries have priority, or until ix->stop is set. */
void search_yield(struct search_index *ix);
/* Yields, then runs work(ctx) on the low-priority thread, and waits for it. */
void search_run_low_priority(struct search_index *ix, void (*work)(void *ctx), void *ctx);
#define SEARCH_STATE "state"
/* These write and read a user's checkpoint.  Read it after the segments have been listed. */
void search_checkpoint_write(const struct search_index *ix, const struct indexed_user *u);
void search_checkpoint_read(const struct search_index *ix, struct indexed_user *u);

/* Updates the index of one mailbox (feed.c).  `was`: the mailbox's state at the previous update, or NULL if unknown.
 * FAIL_AGAIN: ix->stop is set.  Other failures: the index is incomplete. */
enum fail search_update_mailbox(struct search_index *ix, struct indexed_mailbox *m, struct mailbox *was,
				struct mailbox *state, struct source *source, struct failure *why);

#endif
