#include "conf/conf_balancers.h"

#include "lib/base/banned.h"

/* The shortest prefixes; ours.  They admit 10.0.0.0/8, and the networks that hosted balancers publish. */
#define IPV4_PREFIX_MIN 8u
#define IPV6_PREFIX_MIN 16u

static bool contains(const struct network *outer, const struct network *inner)
{
	return outer->bits <= inner->bits && network_overlaps(outer, inner);
}

enum fail conf_balancers_check_network(const struct network *n, const char *typed, struct failure *why)
{
	static const struct network any_ipv4 = { { [10] = 0xff, 0xff }, 128 }, any_ipv6 = { { 0 }, 128 };
	static const struct network unique_local = { { 0xfc }, 7 }, link_local = { { 0xfe, 0x80 }, 10 };
	const unsigned bits_min = network_is_ipv4(n) ? NETWORK_IPV4_BITS + IPV4_PREFIX_MIN : IPV6_PREFIX_MIN;

	if (contains(&unique_local, n) || contains(&link_local, n))
		return FAIL_NONE;
	if (n->bits >= bits_min && !contains(n, &any_ipv4) && !contains(n, &any_ipv6))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED,
			 "trusting '%s' would let strangers claim any address; list only the load balancers, such as "
			 "10.0.0.10 or 10.0.0.0/24",
			 typed);
}

enum fail conf_balancers_take_ports(struct conf_balancers *b, const struct conf_setting *s, struct arena *arena,
				    unsigned *line, struct failure *why)
{
	uint16_t *ports = arena_alloc(arena, (s->n + 1) * sizeof(ports[0]));

	for (unsigned i = 0; i < s->n; i++) {
		uint64_t port;

		*line = s->values[i].line;
		if (!view_decimal(view_trim(view_str(s->values[i].text)), UINT16_MAX, &port) || port == 0)
			return fail_with(
				why, FAIL_REFUSED,
				"ports must be port numbers of this node, such as {25, 993}, or {} for all; not '%s'",
				s->values[i].text);
		ports[i] = (uint16_t)port;
	}
	b->ports = ports;
	b->n_ports = s->n;
	return FAIL_NONE;
}

bool conf_balancers_has_address(const struct conf_balancers *b, const struct network *address)
{
	for (unsigned i = 0; i < b->n_trusted; i++)
		if (contains(&b->trusted[i], address))
			return true;
	return false;
}

bool conf_balancers_has_port(const struct conf_balancers *b, uint16_t port)
{
	for (unsigned i = 0; i < b->n_ports; i++)
		if (b->ports[i] == port)
			return true;
	return b->n_ports == 0;
}
