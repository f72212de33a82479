/* node/jobs/booking.h - has rooms answer their invitations (groupware/room.h).
 *
 * A room is looked at when its calendars change, and daily, because its series are checked only up to a horizon.  Nodes
 * take turns as in waking.h (W2): the others act only on a state that has stood for seconds. */
#ifndef NODE_JOBS_BOOKING_H
#define NODE_JOBS_BOOKING_H

#include "node/node_state.h"
#include "replicate/cluster/watch.h"

struct booking_owner {
	struct node *node;
	/* Called on the watch's thread for each failed retry, once a room has been failing for a minute. */
	void (*report_failure)(struct node *n, const struct failure *why);
};

/* Returns the watch; tell it of each new state of a room.  `owner` is borrowed. */
struct watch *booking_start(struct booking_owner *owner);

#endif
