/* queue/outbound/sent_copy.h - the copy of a sent message in the sender's Sent mailbox.
 *
 * Most mail clients store their own copy shortly after submission, so the node waits COPY_WAIT_S and files a copy only
 * if none has arrived.  A copy that a client adds to Sent later, however late, replaces the node's at once.  The other
 * mailboxes are searched again COPY_LATE_S after submission; then the node removes its own copy, unless that has been
 * modified.  A message that leaves Outbox is filed without waiting.
 *
 * The client's copy may be in any mailbox that keeps mail.  mailbox/users/sent_policy.h says who gets copies. */
#ifndef QUEUE_OUTBOUND_SENT_COPY_H
#define QUEUE_OUTBOUND_SENT_COPY_H

#include "mailbox/mailbox.h"
#include "queue/entry.h"
#include "queue/outbound/sender.h"

#define COPY_WAIT_S 30
#define COPY_LATE_S 600

/* A cache of recently read Message-IDs: the messages in Sent are compared with each new copy. */
struct copy_ids;
struct copy_ids *copy_ids_create(void);
void copy_ids_destroy(struct copy_ids **ids);

/* Files a copy of the queued message `r`, unless none is needed or the message was canceled, and marks the entry as
 * filed.  A complete entry loses its blob.  `h` is the current state of the account.  Blocks. */
enum fail sent_copy_file(const struct sender_node *node, struct copy_ids *ids, struct view user, struct home *h,
			 struct source *s, const struct record *r, const struct queue_entry *e, struct failure *why);

/* Returns the id of Sent, and the guid that the node's copy of the entry's message has there.  FAIL_NOTFOUND: no node
 * has filed a copy, or the user has no such mailbox.  Blocks. */
enum fail sent_copy_locate(struct node_host *host, struct view user, const struct queue_entry *e, struct guid *mailbox,
			   struct guid *guid, struct failure *why);
/* Files `retry`, a resubmission of the entry's message, as the node's copy.  The old copy stays.  Blocks. */
enum fail sent_copy_refile(struct node_host *host, struct view user, const struct queue_entry *e, struct blob *retry,
			   unsigned flags, struct failure *why);

/* True if it is time to check Sent for a duplicate.  Otherwise lowers *due_s to the time of a future check. */
bool sent_copy_check_is_due(const struct queue_entry *e, int64_t now_s, int64_t *due_s);
/* Removes the node's copy from Sent if there is another copy.  Blocks. */
enum fail sent_copy_deduplicate(const struct sender_node *node, struct copy_ids *ids, struct view user, struct home *h,
				struct source *s, const struct queue_entry *e, struct failure *why);

/* True if a node has ever filed a copy for this account, so that Sent must be watched for the client's. */
bool sent_copy_was_filed(const struct home *h);

/* How far Sent has been checked; initially all zeros. */
struct sent_copy_mark {
	uint32_t uidvalidity, uidnext;
};

/* Removes the node's copies of the messages that clients have added to Sent since `mark`, and advances it.  The
 * client's copy gets the flags of the node's.  Blocks. */
enum fail sent_copy_replace_late(const struct sender_node *node, struct copy_ids *ids, struct view user, struct home *h,
				 struct source *s, struct sent_copy_mark *mark, struct failure *why);

/* Expunges a message.  With a nonzero `modseq`, only if the message is unchanged since then.  Blocks. */
enum fail sent_copy_remove(const struct sender_node *node, struct view user, struct view mailbox, uint32_t uid,
			   uint64_t modseq, struct failure *why);

/* Appends the message to a mailbox, flagged \Seen.  `salt` differs for each purpose; copies that several nodes make for
 * the same purpose merge into one.  Blocks. */
enum fail sent_copy_append(const struct sender_node *node, struct view user, struct view mailbox,
			   const struct queue_entry *e, uint8_t salt, struct failure *why);

#endif
