/* node/delivery/submit_dedup.h - suppresses duplicates when a mail client that missed our 250 reply submits a message
 * again, to this node or another.
 *
 * Two submissions are the same if user, sender, header and body are equal; by JMAP, the Date may differ.  Messages
 * without a client-supplied Message-ID never match, nor do those that bring their queue id.  Sent messages are
 * remembered for a day (queue/entry.h).  Of two concurrent submissions, the second waits for the outcome of the first.
 *
 * An entry does not show that a local recipient's copy is readable.  Unless resubmission.h finds that it is, the caller
 * delivers to such a recipient again, under the first id (first_copy.h). */
#ifndef NODE_DELIVERY_SUBMIT_DEDUP_H
#define NODE_DELIVERY_SUBMIT_DEDUP_H

#include "lib/base/jobs.h"
#include "mailbox/table.h"
#include "node/node_state.h"
#include "queue/entry.h"

#define SUBMIT_DEDUP_KEPT_S 86400

struct repeats;
struct repeats *repeats_create(void);
void repeats_destroy(struct repeats **r);

/* One submission. */
struct submit_dedup_check {
	struct job job; /* private; must be first */
	struct node *node;
	const struct smtp_delivery *delivery;
	struct runq *home;
	void (*found)(struct submit_dedup_check *r); /* the caller sets these */
	struct view key;                             /* for queue_id_put; empty: cannot be a duplicate */
	bool *is_known;                              /* per recipient: the message was accepted for it before */
	struct view *delivered_as;   /* per recipient: the queue id under which it was delivered locally; or empty */
	struct view id;              /* the queue id of an earlier submission; or empty */
	struct queue_entry *earlier; /* the entries of all earlier submissions */
	size_t n_earlier;
	struct arena *arena;
	struct table_records records;                     /* private; `earlier` borrows from them */
	struct submit_dedup_check *prev, *next, *waiting; /* private */
};

/* Finds the recipients for which the message was accepted before.  found() then runs on `home`, or immediately if no
 * lookup is needed.  Does not block. */
void submit_dedup_begin(struct submit_dedup_check *r);
/* Ends the submission; call it when the client gets its reply. */
void submit_dedup_end(struct submit_dedup_check *r);

#endif
