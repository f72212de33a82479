/* queue/outbound/liveness.h - tells a server that is down from one whose link is down, so that only one node sends a
 * message.  Internal to queue/outbound/.  Thread-safe.
 *
 * While a full node is disconnected, this node connects to the mail ports of its host name, as a client would.  The
 * node *answers* if one of them greets with that name.  The ports are those of this node's public listeners.
 *
 * (L1) Mail is taken over only from a node that has had no link and has not answered for all of `takeover`.
 * (L2) So a peer may have taken over this node's mail if the two have lost sight of each other for that long: because
 *      this node was stopped, paused or cut off, or does not answer under its own name.  This node is then *behind*
 *      that peer until they have synchronized.  Half of `takeover` counts, since each side measures for itself.
 * (L3) Mail that such a peer may know is sent only if the peer does not answer at that moment.  Nothing tells a peer
 *      that is down from one that is out of reach, and mail must not wait for a server that is down. */
#ifndef QUEUE_OUTBOUND_LIVENESS_H
#define QUEUE_OUTBOUND_LIVENESS_H

#include "queue/outbound/attempt.h"

struct liveness *liveness_create(const struct attempt_env *env);
/* Begins to watch the peers, unless that has been done.  A node without queued mail need not. */
void liveness_begin(struct liveness *l);
/* Waits for the probes, once the node is stopping (attempt_is_ending). */
void liveness_stop(struct liveness *l);
void liveness_destroy(struct liveness **l);

/* (L1) Returns for how long a disconnected peer is known to have been silent.  Does not block. */
int64_t liveness_silent_ms(struct liveness *l, const struct node_id *peer);
/* As may_take_over in replicate/cluster/host.h. */
bool liveness_may_take_over(struct liveness *l, const struct node_id *peer, int64_t created_s);
/* The same for any holder of the account that is disconnected now.  Blocks. */
bool liveness_has_rival(struct liveness *l, struct view account, int64_t created_s);

enum catch_up {
	CATCH_UP_NEEDLESS,
	CATCH_UP_DONE,    /* after a wait, during which the queue entry may have changed */
	CATCH_UP_PENDING, /* the message must not be sent yet */
};

/* (L3) Waits (lib/base/fiber.h), for about a minute at most, until the account's mail that was queued at `created_s`
 * may be sent. */
enum catch_up liveness_catch_up(struct liveness *l, struct view account, int64_t created_s);

#endif
