/* node/jobs/meetings.h - does the scheduling work that no client waits for (groupware/due.h).
 *
 * An account is looked at when it changes, if it has ever had such work or has deleted an event.  Nodes take turns as
 * in waking.h (W2). */
#ifndef NODE_JOBS_MEETINGS_H
#define NODE_JOBS_MEETINGS_H

#include "node/node_state.h"
#include "replicate/cluster/watch.h"

/* Returns the watch; tell it of each new state of an account with ACCOUNT_MEETS. */
struct watch *meetings_start(struct node *n);

#endif
