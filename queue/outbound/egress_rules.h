/* queue/outbound/egress_rules.h - which server connects to MX hosts for a node.  Internal to queue/outbound/.  Pure.
 *
 * Receivers refuse mail from a home line even if its port 25 is open, and the verdict `sends` may come only after the
 * first message.  So servers are ranked by what is known of their addresses as well.
 *
 * (E1) A node of the highest rank connects by itself.  If it reaches no host, it tries through servers of its rank.
 * (E2) Any other node connects through a server of the highest rank.  If one of those is known to send, the node never
 *      connects by itself: mail waits.
 * (E3) If none of them is known to send, their port 25 may be blocked.  Servers of a lower rank that are known to send
 *      come next, and the node itself last. */
#ifndef QUEUE_OUTBOUND_EGRESS_RULES_H
#define QUEUE_OUTBOUND_EGRESS_RULES_H

#include "replicate/cluster/abilities.h"

/* Whether a public address of the server's name has that name as its forward-confirmed reverse DNS. */
enum reverse_dns { REVERSE_DNS_DIFFERS, REVERSE_DNS_UNKNOWN, REVERSE_DNS_MATCHES };

enum egress_rank {
	EGRESS_UNABLE, /* `sends no` */
	EGRESS_HIDDEN, /* no matching reverse DNS, and no server reaches it: a home line */
	EGRESS_PLAIN,  /* no matching reverse DNS */
	EGRESS_NAMED,
};

struct egress_standing {
	enum egress_rank rank;
	bool is_proven; /* `sends yes` */
};

struct egress_standing egress_standing_of(struct abilities abilities, enum reverse_dns reverse);
/* True if `a` is to be tried before `b`. */
bool egress_precedes(struct egress_standing a, struct egress_standing b);

/* (E2), (E3) True if the node `own` connects through `peer` rather than by itself.  `best` is the first of all its
 * peers. */
bool egress_prefers(struct egress_standing own, struct egress_standing peer, struct egress_standing best);
/* True if mail waits for a preferred peer that is not available.  A server that has sent mail goes on without a peer
 * that never has. */
bool egress_waits_for(struct egress_standing own, struct egress_standing peer);
/* (E1) True if a node that has failed to reach an address tries through `peer`. */
bool egress_falls_back(struct egress_standing own, struct egress_standing peer, bool is_ipv4);

#endif
