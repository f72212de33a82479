/* node/jobs/quota_notice.h - warns a user whose mailbox is almost full (mailbox/quota.h).
 *
 * A warning is sent when usage reaches QUOTA_WARN_PERCENT of a limit, and not again until usage has dropped below that.
 * The account setting `quota-warnings` counts these transitions, and is odd while the user has been warned.  The
 * warning's GUID is derived from the count, so concurrent warnings from several nodes merge into one message. */
#ifndef NODE_JOBS_QUOTA_NOTICE_H
#define NODE_JOBS_QUOTA_NOTICE_H

#include "mailbox/quota.h"
#include "node/node_state.h"

/* Sets *out if usage has crossed the threshold in either direction.  Blocks only if the source does. */
enum fail quota_notice_is_due(const struct directory *d, struct view user, struct home *h, struct source *s, bool *out,
			      struct failure *why);
/* Sends the warning if one is due, and records the transition in the account.  Blocks. */
enum fail quota_notice_send(struct node *n, const struct directory *d, struct view user, struct home *h,
			    struct source *s, struct failure *why);

#endif
