/* mime/threader.h - decides the thread ids of the messages that enter one account (RFC 8621 3, RFC 8474 5.2).
 *
 * (T1) A message joins the thread of the nearest message that it names in In-Reply-To or References, if the account has
 *      that message and its topic is the same.  Otherwise its id follows from its header (ordering_topic_thread).
 * (T2) That is decided once.  A message that the account has, or has a decision for, keeps its id.
 * (T3) Only an id that differs from the computed one is stored (thread_table.h), before the message is.
 * (T4) A message that a guest appends joins only a parent that the guest can read, or once could.  Otherwise its id
 *      would confirm a guessed Message-ID and subject of private mail.
 * (T5) A sealed account has no index on disk, and may have no open key when mail arrives.  So its replies are
 *      only marked as deferred, and threader_settle decides for them before their ids are reported.
 *
 * Nothing is fetched from other nodes: a thin node knows its mail from outlines.  One thread at a time. */
#ifndef MIME_THREADER_H
#define MIME_THREADER_H

#include "mime/cache.h"
#include "mime/thread_table.h"

/* The services of the node.  The calls may block, and come from any thread. */
struct threader_host {
	struct objstore *store;
	struct summary_cache *cache;
	struct clock *clock;
	/* Appends the index that was saved for the user, if there is one. */
	void (*load)(const struct threader_host *h, struct view user, struct buf *out);
	void (*save)(const struct threader_host *h, struct view user, struct view index);
};

struct threader;

/* True if the op may bring a reply.  Looks only at the names of header fields; does not block. */
bool threader_concerns(const struct op *op);

/* `host` and `user` are borrowed; `seed` is random.  Neither call blocks. */
struct threader *threader_create(const struct threader_host *host, struct view user, uint64_t seed);
void threader_destroy(struct threader **t);

/* Decides for the messages of `op`, and adds to `out` what must be stored first.  `earlier`: the n ops before it that
 * may not be durable yet.  Blocks: reads the account's mail that is new since the last call.  After a failure, the
 * remaining messages have their computed ids. */
enum fail threader_decide(struct threader *t, struct op *const *earlier, size_t n, const struct op *op,
			  struct thread_edits *out, struct failure *why);

/* Adds to `out` the decisions for the deferred replies, and encrypts or decrypts the ids that are not stored as the
 * account now wants.  If `keys` lack the current key, it only defers the ids that are stored plain.  Blocks: the first
 * call that finds a deferred reply reads the orderings of all mail.  Use a threader for this or for threader_decide,
 * not for both. */
enum fail threader_settle(struct threader *t, struct seal_keys *keys, struct thread_edits *out, struct failure *why);

#endif
