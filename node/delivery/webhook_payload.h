/* node/delivery/webhook_payload.h - writes a message as the JSON that is posted to a webhook
 * (docs/reference/webhooks.md, "Mail payload").
 *
 * Any bytes give valid JSON, and the same bytes always give the same JSON.  Header fields and the choice of body parts
 * are those of JMAP.  The output goes out in small pieces; besides, one decoded part is in memory at a time.  Time is
 * linear in the message.  A node waits for a helper (mime/isolation.h). */
#ifndef NODE_DELIVERY_WEBHOOK_PAYLOAD_H
#define NODE_DELIVERY_WEBHOOK_PAYLOAD_H

#include "lib/mailauth/auth_record.h"

struct webhook_payload {
	struct view message;
	struct view from, to; /* the envelope */
	int64_t received_s;
	bool is_junk;
	struct auth_record auth; /* found in `message` */
	void (*take)(void *ctx, struct view piece);
	void *ctx;
};

void webhook_payload_write(const struct webhook_payload *p);

#endif
