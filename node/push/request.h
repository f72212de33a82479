/* node/push/request.h - one attempt to send a push message (RFC 8030 5).  Internal to node/push/. */
#ifndef NODE_PUSH_REQUEST_H
#define NODE_PUSH_REQUEST_H

#include <jansson.h>

#include "node/node_state.h"

struct push_request {
	struct node *node;
	const char *user, *id; /* of the subscription */
	const json_t *payload;
	bool (*is_cancelled)(void *ctx);
	void *ctx;
};

/* Sends the payload if the subscription is still valid, and destroys a subscription that cannot work.  In a fiber.
 * FAIL_NOTFOUND: the subscription has ended, also by this attempt.  FAIL_REFUSED: the message was refused.  FAIL_LATER:
 * another attempt may succeed; *retry_after_s is set if the service says when. */
enum fail push_request_send(const struct push_request *r, int64_t *retry_after_s, struct failure *why);

/* True for a StateChange, false for a PushVerification. */
bool push_is_state_change(const json_t *payload);

#endif
