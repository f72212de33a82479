/* queue/outbound/source_address.h - checks this node's source addresses as a receiver would: by forward-confirmed
 * reverse DNS, and by SPF.  Internal to queue/outbound/. */
#ifndef QUEUE_OUTBOUND_SOURCE_ADDRESS_H
#define QUEUE_OUTBOUND_SOURCE_ADDRESS_H

#include "queue/outbound/egress_rules.h"
#include "queue/outbound/route_try.h"

/* From best to worst. */
enum source_state {
	SOURCE_GOOD,
	SOURCE_HIDDEN,     /* behind NAT: the address that receivers see is not known */
	SOURCE_UNANSWERED, /* a lookup has failed */
	SOURCE_NOT_IN_SPF, /* of the message's envelope sender */
	SOURCE_NO_PTR,
	SOURCE_NO_ROUTE,
};

/* Checks the address from which the node reaches `destination`, and traces its fault.  Waits for the DNS;
 * after a failed lookup, later messages do not wait again for DEAD_HOST_MS. */
enum source_state source_address_check(const struct route_try *w, struct view destination);
/* The same for the source address of another server, which greets as `name`. */
enum source_state source_address_check_peer(const struct route_try *w, struct view address, struct view name);
/* Checks the reverse DNS of a server of the cluster by its name, as any node can.  Waits likewise. */
enum reverse_dns source_address_check_name(const struct route_try *w, const struct node_id *id, struct view name);

/* Has the DNS checks cover that address. */
void source_address_note(struct view destination);

#endif
