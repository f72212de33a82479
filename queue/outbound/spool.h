/* queue/outbound/spool.h - accepted mail that waits for a holder of its recipient (docs/internals/placement.md).
 * Internal to queue/outbound/.
 *
 * A spool entry is an entry in the system account's queue, so it is on every server.  Its one recipient is a user, and
 * its line `spool` has the envelope (envelope.h).
 *
 * (S1) It has no owner, and only a holder of the user acts on it.  So it neither expires nor bounces while the holders
 *      are down, and does not depend on the node that accepted it.
 * (S2) The first connected holder delivers it (ownership_delivers_spooled).  If two do, or a call has stored the
 *      message already, the lasting id leaves one copy in the mailbox.
 * (S3) The message is stored whole, and is listed as transient (queue/transient.h) before the entry gives it up.  So
 *      backups have it while it waits, and no node's history has it afterwards. */
#ifndef QUEUE_OUTBOUND_SPOOL_H
#define QUEUE_OUTBOUND_SPOOL_H

#include "queue/entry.h"
#include "queue/outbound/envelope.h"
#include "queue/outbound/sender.h"

#define SPOOL_QUICK_TRIES 6u /* retries after 2, 4, … 64 s, because a move or the directory may just be late; ours */

/* Spools the message, which lacks e->head, durably.  All targets of `e` are one user's.  Waits (lib/base/fiber.h). */
enum fail spool_enqueue(const struct sender_node *node, const struct delivery_envelope *e, struct view message,
			struct failure *why);
/* True if the account's entry is a spool entry. */
bool spool_has_entry(struct view account, const struct queue_entry *e);
/* Reads the envelope of a spool entry, as envelope_from_json. */
enum fail spool_read_envelope(const struct queue_entry *entry, struct arena *arena, struct delivery_envelope *out,
			      struct failure *why);

/* (S3) Returns how many more messages may be listed as transient in `h`, the system account.  Blocks. */
size_t spool_erasure_capacity(const struct home *h, struct source *s);
/* (S3) Lists the entry's message.  Blocks. */
enum fail spool_list_for_erasure(struct node_host *host, const struct queue_entry *entry, struct failure *why);

#endif
