/* queue/outbound/dsn.h - sends DSNs (queue/bounce.h) and notices about holds and cancellations to senders.
 * Internal to queue/outbound/. */
#ifndef QUEUE_OUTBOUND_DSN_H
#define QUEUE_OUTBOUND_DSN_H

#include "queue/entry.h"
#include "queue/outbound/sender.h"

/* True if a DSN is due, or a recipient must be marked as notified. */
bool dsn_is_due(const struct queue_entry *e, int64_t now_s);
/* Sends the DSNs that are due for the message, and records them.  Blocks. */
enum fail dsn_send(const struct sender_node *node, struct view user, const struct record *r,
		   const struct queue_entry *e, struct failure *why);

/* True if the message is held, for whatever reason, and dsn_send_hold has yet to be called for this hold. */
bool dsn_hold_is_due(const struct queue_entry *e);
/* Tells the sender that the message is held, and records that.  Only local addresses are told.  Blocks. */
enum fail dsn_send_hold(const struct sender_node *node, struct view user, const struct queue_entry *e,
			struct failure *why);

/* True if the message was sent although it was dropped or held: the request reached the sending node too late. */
bool dsn_has_late_recall(const struct queue_entry *e);
/* True if the message was dropped while the sending node was unreachable, and the sender has yet to be told that it was
 * not sent.  That notice must wait until all eligible nodes have synchronized. */
bool dsn_awaits_recall(const struct queue_entry *e);
/* Tells the sender that the message was canceled in time.  Blocks. */
enum fail dsn_send_canceled(const struct sender_node *node, struct view user, const struct queue_entry *e,
			    struct failure *why);
/* Tells the sender that another node may still send the canceled message.  Blocks. */
enum fail dsn_send_cancel_pending(const struct sender_node *node, struct view user, const struct queue_entry *e,
				  struct failure *why);
/* Logs a late recall, notifies the sender if the message was dropped, and records the notice.  Blocks. */
enum fail dsn_send_late_recall(const struct sender_node *node, struct view user, const struct record *r,
			       const struct queue_entry *e, struct failure *why);

#endif
