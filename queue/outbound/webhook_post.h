/* queue/outbound/webhook_post.h - one attempt to post a queue entry to its webhook (queue/webhook.h), signed as
 * Standard Webhooks specifies.  Internal to queue/outbound/.
 *
 * (W1) Only an alias or an event leads to a webhook.  Other mail to a webhook's address fails, and reaches no server.
 * (W2) A post is repeated until it is acknowledged, always with the same `webhook-id`.  It is never in doubt.
 * (W3) No result quotes the URL, or any part of it: results are logged and traced.
 * (W4) The body is built piece by piece as a transit text, so a slow receiver pins no message in memory. */
#ifndef QUEUE_OUTBOUND_WEBHOOK_POST_H
#define QUEUE_OUTBOUND_WEBHOOK_POST_H

#include "queue/outbound/attempt.h"
#include "queue/outbound/smtp/smtp_client.h"

struct webhook_attempt {
	const struct attempt_env *env;
	struct view account;
	const struct queue_entry *entry; /* its recipients are not used */
	int64_t retry_after_s;           /* result: the receiver's Retry-After; 0: none */
};

/* Posts the entry to the webhook with the address of `to`, and sets the result of `to`.  Fails, with nothing sent, if
 * the message or the webhook cannot be read.  Waits (lib/base/fiber.h). */
enum fail webhook_post(struct webhook_attempt *a, struct smtp_client_recipient *to, struct failure *why);

#endif
