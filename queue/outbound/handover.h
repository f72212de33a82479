/* queue/outbound/handover.h - passes queued mail to a holder when its owner no longer holds the account.  Internal to
 * queue/outbound/.
 *
 * The former holder no longer receives the account's changes, so it would not notice a takeover.  The holder therefore
 * asks it first (replicate/cluster/pass.h).  It agrees if it knows of the move and has no task for the message, after
 * which it starts none.  If it is unreachable, `takeover` applies as for any owner. */
#ifndef QUEUE_OUTBOUND_HANDOVER_H
#define QUEUE_OUTBOUND_HANDOVER_H

#include "queue/entry.h"
#include "queue/outbound/sender.h"

/* True if the entry's owner is a member that is no holder of the account.  Does not block. */
bool handover_is_due(struct node_host *host, struct view account, const struct queue_entry *e);
/* Makes this node the owner (queue_put_takeover), and logs that with `meaning`.  Waits (lib/base/fiber.h). */
enum fail handover_take(const struct sender_node *node, struct view account, const struct record *r,
			const struct queue_entry *e, int64_t first_at, const char *meaning, struct failure *why);
/* The same, if the owner agrees. */
enum fail handover_request(const struct sender_node *node, struct view account, const struct record *r,
			   const struct queue_entry *e, struct failure *why);

#endif
