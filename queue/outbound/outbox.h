/* queue/outbound/outbox.h - the Outbox mailbox, which shows queued mail.  Internal to queue/outbound/.
 *
 * A message that is held, deferred, in doubt or delayed by `undo` has a copy there, visible in every mail client and on
 * every node.  So has a message that a laptop accepted while no sending node was reachable.  Moving or deleting the
 * copy cancels the message. */
#ifndef QUEUE_OUTBOUND_OUTBOX_H
#define QUEUE_OUTBOUND_OUTBOX_H

#include "queue/entry.h"
#include "queue/outbound/attempt.h"
#include "queue/outbound/outbox_index.h"

/* Sets *taken if the message had a copy in Outbox that is now gone. */
enum fail outbox_is_canceled(const struct attempt_env *w, struct view user, const struct home *h, struct source *s,
			     const struct queue_entry *e, bool *taken, struct failure *why);
/* True if the Outbox copy must be added or removed. */
bool outbox_is_due(struct view user, const struct queue_entry *e, int64_t now_s);
/* Adds or removes the Outbox copy as needed; *changed: it did either.  Blocks. */
enum fail outbox_update(const struct attempt_env *w, struct view user, const struct home *h, struct source *s,
			const struct queue_entry *e, int64_t now_s, bool *changed, struct failure *why);

#endif
