/* queue/outbound/forward_failed.h - failed mail of which no sender has a copy: forwards, notices, mail from devices.
 * Internal to queue/outbound/.
 *
 * Such a message was accepted, so it must not be lost:
 *
 * (R1) A remote sender gets a bounce, unless the reverse path is null or seems forged, or the mail was for an old
 *      server (old_server.h).  Local senders get theirs from dsn.h.  For a member of a group, the group's owner
 *      takes the sender's place.
 * (R2) A user whose Sieve script redirected the message and kept no copy gets it back.
 * (R3) Any other message without a bounce, and all Junk, is delivered to postmaster's local mailboxes.  It is not
 *      forwarded to a remote postmaster, so it cannot fail in a loop.
 * (R4) If no such mailbox accepts the message, it is held in the queue.
 * (R5) Mail for a removed user, and its bounce, never go to postmaster, who may be the next user with that address
 *      (late_mail.h).  What cannot be bounced is logged and discarded.
 * (R6) A copy for an archive is held in the queue: postmaster must not read everybody's mail.
 *
 * An event for a webhook is not mail, and is discarded. */
#ifndef QUEUE_OUTBOUND_FORWARD_FAILED_H
#define QUEUE_OUTBOUND_FORWARD_FAILED_H

#include "queue/entry.h"
#include "queue/outbound/sender.h"

/* Applies these rules to the entry's failed recipients that have not been reported yet.  Idempotent, also across nodes.
 * *held: (R4) or (R6) has changed the entry.  Blocks. */
enum fail forward_failed_settle(const struct sender_node *node, struct view user, const struct record *r,
				const struct queue_entry *e, bool *held, struct failure *why);

#endif
