/* queue/outbound/after_restore.h - queued mail in a data directory that was restored or copied.  Internal to
 * queue/outbound/.
 *
 * Such mail may have been sent since the copy was made.  If no other node can tell, it is held for a manual
 * decision. */
#ifndef QUEUE_OUTBOUND_AFTER_RESTORE_H
#define QUEUE_OUTBOUND_AFTER_RESTORE_H

#include "mailbox/mailbox.h"
#include "queue/outbound/sender.h"

/* Holds the user's queued messages that were created before `before_s`; *n is their number. */
enum fail after_restore_hold(const struct sender_node *node, struct view user, const struct home *h, struct source *s,
			     int64_t before_s, unsigned *n, struct failure *why);

#endif
