/* node/delivery/holder_call.h - both ends of the calls `deliver` and `quota` (replicate/cluster/pass.h).
 *
 * Calls to the same holders share a limit, so silent holders cannot take the calls that others need.  Functions that
 * use a call wait, as in pass.h. */
#ifndef NODE_DELIVERY_HOLDER_CALL_H
#define NODE_DELIVERY_HOLDER_CALL_H

#include "node/node_state.h"
#include "queue/outbound/envelope.h"
#include "replicate/cluster/pass.h"

struct holder_call {
	struct node *node;
	struct pass_conn *conn;
	struct guid key;
};

/* Returns a digest that is equal for users with the same holders.  Does not block. */
struct guid holder_call_key(const struct directory *d, struct view user);

/* Opens a call to a holder of the user, for holder_call_deliver.  Fails if none accepts, or at the limit. */
enum fail holder_call_open(struct holder_call *c, struct node *n, struct view user, struct failure *why);
/* Fills in the results of `e`, which may have no recipients, and ends the call.  After FAIL_LATER, the holder may have
 * stored the message. */
void holder_call_deliver(struct holder_call *c, struct delivery_envelope *e);

/* True if a holder says that a message of that size would exceed the user's quota. */
bool holder_call_is_over_quota(struct node *n, struct view user, uint64_t bytes);

/* Begins to answer other nodes' calls.  The workers and the sender must be running. */
void holder_calls_serve(struct node *n);

#endif
