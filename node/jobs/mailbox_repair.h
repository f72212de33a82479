/* node/jobs/mailbox_repair.h - renames mailboxes whose names are not in Unicode Normalization Form C.
 *
 * Every protocol composes the names that clients send (RFC 9051 5.1), so such a mailbox is listed but cannot be opened.
 * Older releases made them, by import from macOS and by JMAP, and an older node of the cluster still can.
 *
 * (N1) The repair consists of ordinary renames and subscriptions, so older nodes understand it, and the mailbox keeps
 *      its id, UIDs and sharing.
 * (N2) If the composed name is taken, the mailbox becomes "NAME (2)".  Two mailboxes are never mixed.
 * (N3) Every node may repair at any time.  The new name follows from the account alone, so concurrent repairs merge. */
#ifndef NODE_JOBS_MAILBOX_REPAIR_H
#define NODE_JOBS_MAILBOX_REPAIR_H

#include "mailbox/mailbox.h"
#include "node/node_state.h"

/* True if a mailbox or a subscription needs the repair.  Does not block. */
bool mailbox_repair_is_due(const struct home *h);
/* Repairs the outermost decomposed level of each name; mailbox_repair_is_due then tells of the rest.  Blocks. */
enum fail mailbox_repair_run(struct node *n, struct view user, const struct home *h, struct failure *why);

#endif
