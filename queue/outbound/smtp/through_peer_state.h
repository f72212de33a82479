/* queue/outbound/smtp/through_peer_state.h - what through_peer.h keeps opaque.  Only for through_peer*.c. */
#ifndef QUEUE_OUTBOUND_SMTP_THROUGH_PEER_STATE_H
#define QUEUE_OUTBOUND_SMTP_THROUGH_PEER_STATE_H

#include "lib/base/fiber.h"
#include "lib/base/network.h"
#include "queue/outbound/slots.h"
#include "queue/outbound/smtp/through_peer.h"

/* Longer than any timeout of the SMTP client. */
#define THROUGH_PEER_IDLE_MS ((int)SMTP_DOT_TIMEOUT_MS + 60000)

struct through_peer {
	const struct sender_node *node;
	int ending;
	struct fiber_loop *loop; /* runs the splices */
	struct slots *calling, *serving;
};

/* Parses a single IP address.  Its `len` is 0 if the text is none. */
struct source_bytes through_peer_read_address(struct view text);

#endif
