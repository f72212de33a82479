/* queue/outbound/change.h - retries, holds or cancels a queued message, for the `queue` commands and for JMAP.
 *
 * The node must be running.  Calls that change a message block on the disk; hold and drop also block until the sending
 * node has the change, or has been silent for some seconds (reach.h). */
#ifndef QUEUE_OUTBOUND_CHANGE_H
#define QUEUE_OUTBOUND_CHANGE_H

#include "queue/entry.h"
#include "replicate/cluster/host.h"

enum queue_action { QUEUE_ACTION_RETRY, QUEUE_ACTION_DROP, QUEUE_ACTION_HOLD };

/* Called once a change is stored.  `e` has the states from before the change, unless a delivery overtook it.  `away`
 * names the sending node if that node is unreachable, and is empty otherwise. */
typedef void queue_change_report(void *arg, struct view account, const struct queue_entry *e, struct view away);

/* One action, for any number of messages. */
struct queue_change {
	struct node_host *host;
	enum queue_action action;
	/* Set by the caller for a retry of many messages: it skips deliveries in progress, which would be sent twice,
	 * and sends no scheduled mail early. */
	bool sparing;
	bool keeps_holds;   /* set by the caller: the retry releases no mail that awaits it (queue_awaits_release) */
	struct view reason; /* set by the caller for a hold: replaces the last answer; or empty */
	bool rechecks;      /* a drop that the queue has made already, for a removal from Outbox, is confirmed too */
	int64_t now_s;
	queue_change_report *report; /* may be NULL */
	void *arg;
	struct queue_reach *reach;
};

void queue_change_init(struct queue_change *c, struct node_host *host, enum queue_action action,
		       queue_change_report *report, void *arg);
void queue_change_finish(struct queue_change *c);

/* True if the action changes the recipient.  Does not block. */
bool queue_change_affects(const struct queue_change *c, const struct queue_entry *e, const struct queue_recipient *r);
/* True if the action returns a held recipient to its scheduled time.  Does not block. */
bool queue_change_reschedules(const struct queue_change *c, const struct queue_entry *e,
			      const struct queue_recipient *r);
/* Returns the state that an affected recipient gets.  Does not block. */
enum queue_state queue_change_target(const struct queue_change *c, const struct queue_entry *e,
				     const struct queue_recipient *r);

/* Applies the action to the message with the full ID `id`.  FAIL_NOTFOUND: no such message.  FAIL_CORRUPT: its record
 * is damaged.  FAIL_EXISTS: other writers kept changing it.  Otherwise as node_host.change_home. */
enum fail queue_change_apply(struct queue_change *c, struct view account, struct view id, struct failure *why);

/* Drops one message for all recipients that it has not been sent to.  Fails as queue_change_apply. */
enum fail queue_cancel(struct node_host *host, struct view account, struct view id, struct failure *why);

#endif
