/* node/jobs/waking.h - returns snoozed mail (mailbox/snooze.h) to INBOX, unread, when its time has come.
 *
 * (W1) The time is the trusted one (lib/base/clock_trust.h), so a clock that jumps ahead wakes nothing.
 *
 * (W2) The node that assigns the UIDs in INBOX acts at once.  The others follow one after another, seconds apart, if
 * the mail is still there.  So normally one node acts, and no particular node is needed.
 *
 * (W3) Each step can be repeated, and the time is removed last: after a crash, any node finishes the work.
 *
 * (W4) Partitioned nodes may both move a message.  A move keeps the guid, so the merge has it once.  If the user had
 * taken it out of INBOX on one side by then, the other side's copy is removed.
 *
 * Only accounts with the trait ACCOUNT_SNOOZES are looked at; they are read when they change or their time has come. */
#ifndef NODE_JOBS_WAKING_H
#define NODE_JOBS_WAKING_H

#include "node/node_state.h"
#include "replicate/cluster/watch.h"

struct waking_owner {
	struct node *node;
	/* Called on the watch's thread for each failed retry, once an account has been failing for a minute. */
	void (*report_failure)(struct node *n, const struct failure *why);
};

/* Returns the watch; tell it of each new state of an account with that trait.  `owner` is borrowed. */
struct watch *waking_start(struct waking_owner *owner);

/* (W2) Returns how long the node `me` leaves work on the account to others.  `writer` is the lane that writes INBOX. */
int64_t waking_patience_ms(const struct directory *d, const struct node_id *me, struct view user, unsigned writer);

#endif
