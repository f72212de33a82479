/* queue/steps.h - the state transitions of a queued message.
 *
 * Each queue_put_ function appends edits for the message's record (mailbox/table.h).  The edits fail if the message has
 * changed since it was read, so a node never sends what another node is sending or what was canceled.  Nothing here
 * blocks or reads a clock; `now` is in seconds since 1970. */
#ifndef QUEUE_STEPS_H
#define QUEUE_STEPS_H

#include "lib/base/rng.h"
#include "queue/entry.h"

/* Makes this node the owner of a message whose owner is gone or unset.  No recipient is due before `first_at`, so
 * that two nodes that take over at once notice before they send.  Local recipients (ROUTE_LOCAL) are not delayed,
 * because mailboxes discard duplicates. */
void queue_put_takeover(const struct record *r, const struct queue_entry *e, struct view me, int64_t first_at,
			struct buf *edits);
/* Cancels the message for the recipients whose server cannot have it yet. */
void queue_put_dropped(const struct record *r, const struct queue_entry *e, int64_t now, struct buf *edits);
/* Applies hold and cancel requests made during a partition, unless it is too late.  Appends nothing if none is
 * pending. */
void queue_put_recalled(const struct record *r, const struct queue_entry *e, int64_t now, struct buf *edits);
/* The reason for holding mail after a restore. */
#define QUEUE_OLD_COPY "the data folder is an old copy, so this may have been sent already"
/* Holds the message for a manual decision, with the reason `why`; also for recipients in doubt. */
void queue_put_held(const struct record *r, const struct queue_entry *e, struct view why, int64_t now,
		    struct buf *edits);
/* Holds recipient i for the administrator: delivery has failed, and the message can be neither bounced nor kept. */
void queue_put_unclaimed(const struct record *r, const struct queue_entry *e, unsigned i, int64_t now,
			 struct buf *edits);
/* True if queue_put_unclaimed has held the recipient. */
bool queue_is_unclaimed(const struct queue_recipient *r);
/* True if the recipient is held until an administrator decides whether the message is sent.  Other held mail has
 * failed, and is kept only because it cannot be bounced (queue/outbound/forward_failed.h). */
bool queue_awaits_release(const struct queue_entry *e, const struct queue_recipient *r);
/* True if the recipient is deferred until the link to a server that can send is back. */
bool queue_awaits_link(const struct queue_recipient *r);
/* Records, before the final dot, that a server may have the message for recipient i, whose state is `is`. */
void queue_put_dot(const struct record *r, unsigned i, const struct queue_recipient *is, struct view route, int64_t now,
		   struct buf *edits);
/* Makes recipient i due for the next server, after a reply to the final dot that did not accept the message. */
void queue_put_undot(const struct record *r, unsigned i, const struct queue_recipient *is, int64_t now,
		     struct buf *edits);

enum queue_result {
	QUEUE_ACCEPTED, /* accepted */
	QUEUE_REFUSED,  /* permanent failure */
	QUEUE_DEFERRED, /* temporary failure */
	QUEUE_IN_DOUBT, /* no reply to the final dot */
};

struct queue_attempt {
	struct view route, answer, through;
	enum answer_stage stage;
	bool was_unsure; /* the delivery was already in doubt */
	bool had_no_way; /* no server was reachable, so the message does not expire */
	int64_t doubt_s; /* how much of the message's age may be a clock jump or downtime */
};

/* Returns the state of recipient `r` after an attempt that ended `now`.  If another node has advanced the recipient
 * further meanwhile, that state is kept. */
struct queue_recipient queue_after(const struct queue_entry *e, const struct queue_recipient *r,
				   const struct queue_attempt *a, enum queue_result result, int64_t now,
				   struct rng *rng);

#endif
