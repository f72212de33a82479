/* node/jobs/subscribing.h - fetches the calendars to which users have subscribed (groupware/subscription.h).
 *
 * Only servers fetch, through the address guard, and they take turns as in waking.h (W2).  One visit to an account
 * makes one request, so a silent server delays other users by one timeout. */
#ifndef NODE_JOBS_SUBSCRIBING_H
#define NODE_JOBS_SUBSCRIBING_H

#include "node/node_state.h"
#include "replicate/cluster/watch.h"

/* Returns the watch; tell it of each new state of an account with the trait ACCOUNT_SUBSCRIBES. */
struct watch *subscribing_start(struct node *n);

#endif
