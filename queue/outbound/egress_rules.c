#include "queue/outbound/egress_rules.h"

#include "lib/base/banned.h"

struct egress_standing egress_standing_of(struct abilities abilities, enum reverse_dns reverse)
{
	const bool is_proven = abilities.sends == ABILITY_YES;
	const bool is_hidden = abilities_are_hidden(abilities);
	enum egress_rank rank = EGRESS_PLAIN;

	if (abilities.sends == ABILITY_NO)
		rank = EGRESS_UNABLE;
	else if (reverse == REVERSE_DNS_MATCHES || (reverse == REVERSE_DNS_UNKNOWN && is_proven && !is_hidden))
		rank = EGRESS_NAMED;
	else if (is_hidden)
		rank = EGRESS_HIDDEN;
	return (struct egress_standing){ rank, is_proven };
}

bool egress_precedes(struct egress_standing a, struct egress_standing b)
{
	return a.rank != b.rank ? a.rank > b.rank : a.is_proven && !b.is_proven;
}

bool egress_prefers(struct egress_standing own, struct egress_standing peer, struct egress_standing best)
{
	return peer.rank > own.rank && (peer.rank == best.rank || (peer.is_proven && !best.is_proven));
}

bool egress_waits_for(struct egress_standing own, struct egress_standing peer)
{
	return peer.is_proven || !own.is_proven || own.rank == EGRESS_HIDDEN;
}

/* A node that has never been greeted may be blocked for good, and then takes what there is (E3).  A failure over IPv6
 * says nothing about that, since many hosts have no route. */
bool egress_falls_back(struct egress_standing own, struct egress_standing peer, bool is_ipv4)
{
	if (peer.rank == EGRESS_UNABLE)
		return false;
	return peer.rank == own.rank || (peer.rank < own.rank && peer.is_proven && !own.is_proven && is_ipv4);
}
