/* node/delivery/moved_copy.h - directs a retried delivery to the mailbox to which the user has moved its first copy.
 *
 * A delivery finds its first copy only in the mailbox that it names.  Nothing is dropped here: the op finds the copy in
 * its new mailbox, and first_copy.h decides as usual. */
#ifndef NODE_DELIVERY_MOVED_COPY_H
#define NODE_DELIVERY_MOVED_COPY_H

#include "mailbox/op.h"

/* Changes the mailboxes that `op` names, an OP_DELIVER with its seed; none if the account is unreadable.  Blocks. */
void moved_copy_follow(struct objstore *store, struct view user, struct op *op);

#endif
