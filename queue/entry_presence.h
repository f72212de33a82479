/* queue/entry_presence.h - whether this node can read a queued message (mailbox/presence.h). */
#ifndef QUEUE_ENTRY_PRESENCE_H
#define QUEUE_ENTRY_PRESENCE_H

#include "objstore/objstore.h"
#include "queue/entry.h"

/* True if the entry still has a message, and reading all its bytes fails.  Blocks. */
bool queue_entry_is_unreadable(struct objstore *store, const struct queue_entry *e);

#endif
