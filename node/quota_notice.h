/* node/quota_notice.h - the message to somebody whose mailbox is almost full (mailbox/quota.h).
 *
 * There is one when QUOTA_WARN_PERCENT of a limit is used, and none after that until it was less.  The home counts
 * these turns in the setting `quota-warnings`, which is odd while the user has been warned.  The guid of the message
 * follows from that number.  So if several nodes warn at once, one message is left. */
#ifndef NODE_QUOTA_NOTICE_H
#define NODE_QUOTA_NOTICE_H

#include "mailbox/quota.h"
#include "node/node_state.h"

/* Is there anything to do about it?  Does not block, if the source does not. */
FAIL_CHECK enum fail quota_notice_is_due(const struct directory *d, struct view user, struct home *h, struct source *s,
					 bool *out, struct failure *why);
/* Does it, and notes that in the home.  Blocks. */
FAIL_CHECK enum fail quota_notice_tell(struct node *n, const struct directory *d, struct view user, struct home *h,
				       struct source *s, struct failure *why);

#endif
