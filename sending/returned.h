/* sending/returned.h - mail that an alias or a script passed on, and that nobody took.  For sending/ alone.
 *
 * We have acknowledged such a message, so it must not vanish: a script that kept no copy gets it back, and a sender
 * elsewhere gets a bounce, unless the address seems forged.  Senders of our own are told by notes.h. */
#ifndef SENDING_RETURNED_H
#define SENDING_RETURNED_H

#include "queue/entry.h"
#include "sending/sender.h"

/* Does that if the entry is such a message, has failed and nobody was told yet.  Doing it again, also on
 * another node, changes nothing.  Blocks. */
FAIL_CHECK enum fail returned_settle(const struct sender_node *node, const struct queue_entry *e, struct failure *why);

#endif
