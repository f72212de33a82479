/* node/delivery/delivery_party.h - chooses the helpers that may see a message in transit. */
#ifndef NODE_DELIVERY_DELIVERY_PARTY_H
#define NODE_DELIVERY_DELIVERY_PARTY_H

#include "mime/isolation.h"
#include "node/node_state.h"

/* Returns a sealed user who sends or gets the message, or else PARSE_INBOUND.  Does not block. */
struct view delivery_party(struct node *n, const struct smtp_delivery *d, struct arena *arena);

#endif
