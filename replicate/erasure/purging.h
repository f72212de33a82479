/* replicate/erasure/purging.h - erases purged mail (mailbox/purges.h) from this node's store, and logs when the last
 * node has done so.
 *
 * Erasing is slow, so it has its own thread.  A node that was offline erases the mail once it learns of the purge.
 * Failed attempts are retried. */
#ifndef REPLICATE_ERASURE_PURGING_H
#define REPLICATE_ERASURE_PURGING_H

#include "lib/age/age.h"
#include "replicate/cluster/host.h"
#include "replicate/erasure/erased_mail.h"

struct purging;

struct purging_node {
	struct node_host *host; /* of a running node */
	/* Drops the older states of the account that are cached in memory.  Blocks. */
	void (*forget_past)(void *ctx, struct view user);
	/* Removes the data derived from `blobs`; if `n` is 0, from all messages that the store no longer has.  Blocks.
	 * FAIL_LATER: call again. */
	enum fail (*forget_derived)(void *ctx, const struct oid *blobs, size_t n, struct failure *why);
	/* Erases the messages that have left a queue or the spool (queue/transient.h): they may be copies of the mail.
	 * Blocks, and fails as objstore_erase. */
	enum fail (*erase_transient)(void *ctx, struct failure *why);
	void *ctx;
	struct message_ids *purged; /* receives the messages before forget_derived is called for them */
	/* For sealing.h: takes the readable ids out of the account's thread table.  Blocks. */
	void (*conceal_threads)(void *ctx, struct view user);
	/* For sealing.h: returns the key for sender labels, and the date from which mail needs one.  False: none does.
	 */
	bool (*label_key)(void *ctx, struct age_key *key, int64_t *since_s);
	/* For the purge of a whole account: as late_mail_return (queue/outbound/late_mail.h). */
	enum fail (*return_late_mail)(struct node_host *host, struct view user, int64_t removed_s, size_t *n,
				      struct failure *why);
};

struct purging *purging_start(const struct purging_node *node);
/* Schedules a check of an account that has purges and has changed.  `may_be_back`: a peer's state may have brought
 * purged mail (replicate/keeper_purges.h).  Does not block. */
void purging_look(struct purging *p, struct view user, bool may_be_back);
/* Schedules an erasure of the account's history, which may have mail of a purge that has ended.  Does not block. */
void purging_repeat(struct purging *p, struct view user);
/* Schedules a check of all such accounts, after a directory change.  Does not block. */
void purging_look_at_all(struct purging *p);
/* Tells why a purge has been failing for five minutes or more; FAIL_NONE if none has.  Does not block. */
void purging_status(struct purging *p, struct failure *out);
/* Stops the thread.  Call it while the node still accepts changes.  Blocks. */
void purging_stop(struct purging *p);
/* Frees `p`.  Call it after purging_stop, once no thread uses `p`. */
void purging_destroy(struct purging **p);

#endif
