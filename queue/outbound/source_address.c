#include "queue/outbound/source_address.h"

#include <stdio.h>

#include "lib/dnscheck/address.h"
#include "lib/mailauth/iprev.h"
#include "lib/mailauth/spf.h"
#include "lib/net/own_address.h"
#include "queue/outbound/smtp/dead_hosts.h"

#include "lib/base/banned.h"

struct source_lookups {
	const struct route_try *way;
	bool has_failed;
};

/* The resolver caches answers but no timeouts, and reverse zones are often delegated to dead servers. */
static void ask(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	struct source_lookups *l = ctx;
	const struct attempt_env *env = l->way->env;
	const int64_t began_s = clock_unix_s(env->node.host->clock);
	struct smtp_client_trouble unused = { 0 };
	char query[2 * HOST_PORT_MAX];

	(void)snprintf(query, sizeof(query), "%.*s type %d", VIEW_FMT(name), (int)type);
	*out = (struct dns_answer){ .outcome = DNS_TEMPFAIL, .canonical = name };
	l->has_failed |= dead_hosts_find(env->dead_hosts, view_str(query), l->way->retried_s, &unused);
	if (l->has_failed)
		return;
	dns_ask(env->node.dns, name, type, arena, out);
	l->has_failed = out->outcome == DNS_TEMPFAIL || out->outcome == DNS_BOGUS;
	dead_hosts_note(env->dead_hosts, view_str(query), began_s, l->has_failed ? &unused : NULL);
}

/* A missing or invalid record says nothing about an address. */
static bool fails_spf(const struct route_try *w, const struct dns_source *dns, struct view address, struct view name)
{
	const struct spf_client client = { address, name, w->outgoing->request.from, name };
	struct view unused;
	const enum verdict v = spf_check(dns, &client, w->arena, &unused);

	return v == VERDICT_FAIL || v == VERDICT_SOFTFAIL || v == VERDICT_NEUTRAL;
}

static enum source_state look_up(const struct route_try *w, struct view address, struct view name)
{
	struct source_lookups l = { .way = w };
	const struct dns_source dns = { ask, &l };
	enum source_state state = SOURCE_NO_PTR;

	if (iprev_name(&dns, address, w->arena).len > 0)
		state = fails_spf(w, &dns, address, name) ? SOURCE_NOT_IN_SPF : SOURCE_GOOD;
	return l.has_failed ? SOURCE_UNANSWERED : state;
}

void source_address_note(struct view destination)
{
	if (!zone_address_is_private(destination))
		own_address_note_route(destination);
}

/* The route to a private address says nothing about how the Internet sees this node. */
static struct view source_for(struct view destination, uint8_t out[16])
{
	if (zone_address_is_private(destination))
		return own_address_of_version(destination.len, out);
	return own_address_toward(destination, out);
}

enum source_state source_address_check_peer(const struct route_try *w, struct view address, struct view name)
{
	static const char *const faults[] = {
		[SOURCE_UNANSWERED] = "the DNS does not answer for our address ",
		[SOURCE_NOT_IN_SPF] = "the sender's SPF record does not allow our address ",
		[SOURCE_NO_PTR] = "there is no forward-confirmed reverse DNS for our address ",
	};
	enum source_state state;

	if (address.len == 0)
		return SOURCE_NO_ROUTE;
	if (zone_address_is_private(address))
		return SOURCE_HIDDEN;
	state = look_up(w, address, name);
	if (state != SOURCE_GOOD)
		route_try_trace(w, faults[state], zone_address_text(address, w->arena));
	return state;
}

enum source_state source_address_check(const struct route_try *w, struct view destination)
{
	uint8_t bytes[16];
	const struct view address = source_for(destination, bytes);

	if (address.len > 0 && !zone_address_is_private(address))
		source_address_note(destination);
	return source_address_check_peer(w, address, view_str(w->env->node.hostname));
}

static bool is_loopback(struct view address)
{
	static const uint8_t ipv6[16] = { [15] = 1 };

	return address.len == 4 ? address.at[0] == 127 : view_equal(address, view_of(ipv6, sizeof(ipv6)));
}

enum reverse_dns source_address_check_name(const struct route_try *w, const struct node_id *id, struct view name)
{
	const bool is_own = node_id_equal(id, identity_id(w->env->node.host->identity));
	struct source_lookups l = { .way = w };
	const struct dns_source dns = { ask, &l };
	struct zone_addresses addresses;
	bool is_masked = false; /* by a local resolver that answers from /etc/hosts */

	zone_addresses_find(&dns, name, w->arena, &addresses);
	for (const struct view *a = addresses.at; a < addresses.at + addresses.n; a++) {
		if (!zone_address_is_private(*a) && view_equal_nocase(iprev_name(&dns, *a, w->arena), name))
			return REVERSE_DNS_MATCHES;
		is_masked |= is_own && is_loopback(*a);
	}
	return l.has_failed || is_masked ? REVERSE_DNS_UNKNOWN : REVERSE_DNS_DIFFERS;
}
