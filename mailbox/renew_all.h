/* mailbox/renew_all.h - renews the accounts of a node that was restored from a copy, and has no peer to tell it which
 * UIDs it has assigned since (renew.h).  This blocks, and nothing else may change the store meanwhile. */
#ifndef MAILBOX_RENEW_ALL_H
#define MAILBOX_RENEW_ALL_H

#include "mailbox/directory.h"
#include "mailbox/renew.h"

/* Without the system account. */
struct renewed {
	unsigned users, mailboxes;
};

/* `by` has neither user nor run.  With by->skips, only accounts that the floor cannot protect are renewed: those with a
 * UIDNEXT above it, or all if by->time is before the newest commit.  An account that fails holds up no other, and the
 * last failure is returned.  *count is set in any case. */
FAIL_CHECK enum fail renew_all(struct objstore *s, const struct directory *d, const struct renewal *by,
			       struct renewed *count, struct failure *why);

#endif
