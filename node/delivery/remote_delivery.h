/* node/delivery/remote_delivery.h - delivers to users that other servers hold (docs/internals/placement.md).
 *
 * (D1) A holder gets the message once, for all targets that it holds.  Calls to different holders run concurrently.
 * (D2) A target without a final answer is spooled (queue/outbound/spool.h) under the same lasting id, because the
 *      holder may have stored the message.
 * (D3) Mail that may not be spooled (replicate/cluster/spooling.h) fails with FAIL_LATER. */
#ifndef NODE_DELIVERY_REMOTE_DELIVERY_H
#define NODE_DELIVERY_REMOTE_DELIVERY_H

#include "node/worker.h"
#include "queue/outbound/envelope.h"

/* Fills in the results of `e`, and later posts `done` to `w`.  `e` must stay until then.  On the worker's thread. */
void remote_delivery_start(struct worker *w, struct delivery_envelope *e, struct task *done);

#endif
