/* node/push/courier.h - queues push messages and sends them, with retries.  Internal to node/push/.
 *
 * (C1) Each push service has its own queue and fibers, so a slow one delays only its own messages.
 * (C2) A subscription has at most one message in progress and one waiting; a later StateChange is merged into that.
 * (C3) A PushVerification is sent once: nothing more may go to a URL that is not verified (RFC 8620 7.2).
 *
 * Messages are kept in memory only.  Safe from any thread; only courier_stop blocks. */
#ifndef NODE_PUSH_COURIER_H
#define NODE_PUSH_COURIER_H

#include <jansson.h>

#include "node/node_state.h"

struct courier;

struct courier *courier_create(struct node *n);
/* Queues a message for the user's subscription `id`, whose URL has this origin.  Takes the reference to `payload`. */
void courier_post(struct courier *c, struct view origin, struct view user, const char *id, json_t *payload);
/* As push_status. */
void courier_status(struct courier *c, struct failure *out);
void courier_stop(struct courier *c);
void courier_destroy(struct courier **c);

#endif
