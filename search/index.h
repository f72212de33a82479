/* search/index.h - finds the messages of a mailbox that may contain a text, so that SEARCH can skip the others.
 *
 * The index proves a match for a word, or a part of one (terms.h).  For a phrase it yields candidates, which SEARCH
 * reads and tests (query.h).  Either way, results are the same as without an index.
 *
 * Each user has a directory, with segment files for each mailbox (segment.h).  They are derived from the mail and
 * may be deleted at any time.  Missing, damaged or outdated files are rebuilt; until then, searches read more messages.
 *
 * The segments of a sealed account are encrypted under a key derived from its current secret key.  They are written and
 * used only while that key is open, and are rebuilt when it changes.
 *
 * Thread-safe; all calls except search_index_count and _interrupt block. */
#ifndef SEARCH_INDEX_H
#define SEARCH_INDEX_H

#include "lib/base/clock.h"
#include "mailbox/mailbox.h"
#include "mailbox/op.h"
#include "mime/summarizer.h"

struct search_index;

/* Creates an index in the directory `folder`, which is created on first write. */
struct search_index *search_index_create(const char *folder, struct clock *clock);
void search_index_destroy(struct search_index **ix);

/* Registers on_damage(), which runs on the querying thread when a lookup finds a damaged file; that user should then be
 * reindexed soon.  Call it before the first lookup. */
void search_index_watch(struct search_index *ix, void (*on_damage)(void *ctx, struct view user), void *ctx);

/* Makes search_index_feed pass the summaries of the messages that it reads to `summarizer`, and pause while `store` is
 * busy (pacer.h).  Call it before the first search_index_feed. */
void search_index_attach(struct search_index *ix, struct objstore *store, struct summarizer *summarizer);
struct extractor;
/* Makes search_index_feed parse messages by `extractor` (extract.h), not in this process.  Call it before the first
 * search_index_feed. */
void search_index_set_extractor(struct search_index *ix, const struct extractor *extractor);
/* Takes over the indexes of an earlier process, and calls each() for every user who needs search_index_feed.  Reads one
 * file and no account.  Call it before the first lookup or search_index_feed. */
void search_index_resume(struct search_index *ix, struct objstore *store, void (*each)(void *ctx, struct view user),
			 void *ctx);

/* Lookups. --------------------------------------------------------------------------------------------------------- */

/* Ascending, disjoint ranges. */
struct search_uids {
	struct uid_range *at;
	unsigned n, room;
};

struct search_question {
	struct view user;
	const struct seal_keys *keys; /* of the session, or NULL */
	struct guid mailbox;
	uint32_t uidvalidity;
	struct search_text {
		struct view folded;       /* folded by mime_fold; must pass search_text_is_indexable */
		bool in_headers, in_body; /* where to look: in one or both */
		bool is_loose;            /* as in struct query_term */
		bool in_summary;          /* of the headers, only the summary texts are searched */
		struct view field;        /* or only this field, unless it is empty */
		struct search_uids may;   /* out: the indexed messages that may contain the text */
		struct search_uids sure;  /* out: those of them that are known to contain it */
	} *texts;
	unsigned n;
	struct search_uids known; /* out: the indexed messages */
	bool answered;            /* out; false: the mailbox is not indexed (yet) */
};

void search_index_ask(struct search_index *ix, struct search_question *q);
/* Frees the results in `q`. */
void search_question_finish(struct search_question *q);
/* True if the index can narrow a search for this text. */
bool search_text_is_indexable(struct view folded);

/* Indexing. -------------------------------------------------------------------------------------------------------- */

/* Updates a user's index to the account's newest state, mostly at low priority.  Only one thread may call it.
 * FAIL_NOTFOUND: the user has no account on this node.  FAIL_AGAIN: search_index_stop or _forget was called.
 * FAIL_LOCKED: the account is sealed, and `keys`, which may be NULL, lack its current key; call again when it is open.
 * Other failures: some messages could not be read or indexed; retry later.  *again_s: when to call again so that
 * expunged mail leaves the index and text that a thin node lacked enters it, in seconds since 1970; 0: there is none.
 */
enum fail search_index_feed(struct search_index *ix, struct objstore *store, struct view user, struct seal_keys *keys,
			    int64_t *again_s, struct failure *why);

#define SEARCH_BATCH  32u  /* new messages that are worth a run, which starts a helper process; ours */
#define SEARCH_WAIT_S 3600 /* how long fewer may wait; ours */
#define SEARCH_FEW    8u   /* fewer still do not repay a run, which costs as much as three deliveries; ours */

enum search_urgency {
	SEARCH_NOW,
	SEARCH_AFTER_WAIT, /* a run would only add fewer than SEARCH_BATCH messages */
	SEARCH_ON_DEMAND,  /* … fewer than SEARCH_FEW, and no deadline is pending */
};

/* Tells when search_index_feed is due. */
enum search_urgency search_index_urgency(struct search_index *ix, struct objstore *store, struct view user);

/* Gives the summary cache what it lacks of the user's mail, the newest first.  With `is_first_pass`, only as much as
 * clients list first.  For the thread that calls search_index_feed, and fails likewise.  Needs search_index_attach. */
enum fail search_index_refill(struct search_index *ix, struct objstore *store, struct view user, struct seal_keys *keys,
			      bool is_first_pass, struct failure *why);

/* Removes a user's index from memory and disk. */
void search_index_forget(struct search_index *ix, struct view user);
/* Aborts a running search_index_feed for this user, so that it lets go of the keys.  Does not block. */
void search_index_interrupt(struct search_index *ix, struct view user);
/* Aborts the running search_index_feed, and all later calls of it. */
void search_index_stop(struct search_index *ix);

/* Calls each() for every user with an index directory. */
void search_index_each_user(struct search_index *ix, void (*each)(void *ctx, struct view user), void *ctx);

/* The number of messages of all users as of their last indexing run, and how many of them are indexed.  Mail whose key
 * is not open is not counted as waiting. */
struct search_progress {
	uint64_t messages, indexed;
};
void search_index_count(struct search_index *ix, struct search_progress *out);

#endif
