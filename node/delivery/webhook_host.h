/* node/delivery/webhook_host.h - what the sender needs of its node to post to webhooks (struct sender_node). */
#ifndef NODE_DELIVERY_WEBHOOK_HOST_H
#define NODE_DELIVERY_WEBHOOK_HOST_H

#include "node/node_state.h"
#include "queue/outbound/sender.h"

void webhook_host_write_payload(struct node *n, const struct queue_entry *e, struct view message,
				void (*take)(void *ctx, struct view piece), void *ctx);
enum fail webhook_host_post(struct node *n, const struct fetch *request, struct fetch_status *out, struct failure *why);

#endif
