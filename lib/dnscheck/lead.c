#include "lib/dnscheck/lead.h"

#include "lib/dnscheck/check.h"

#include "lib/base/banned.h"

static struct zone_lead no_lead(struct check *c)
{
	bool *to = arena_alloc(c->arena, (c->facts->n_hosts + 1) * sizeof(to[0]));

	return (struct zone_lead){ .to = to };
}

static void mark_by_address(const struct check *c, const struct zone_addresses *a, struct zone_lead *lead)
{
	for (size_t i = 0; i < c->facts->n_hosts; i++) {
		for (size_t k = 0; k < a->n; k++)
			lead->to[i] |= zone_addresses_have(&c->addresses[i], a->at[k]) ||
				       view_equal(c->facts->hosts[i].address, a->at[k]);
		lead->is_unknown |= c->addresses[i].silent && !lead->to[i];
	}
}

/* Servers may share an address, so a server's own name counts for that server alone. */
static void follow_name(struct check *c, struct view name, struct zone_lead *lead)
{
	const struct zone_facts *f = c->facts;
	const struct zone_host *h = zone_find_host(f, name);
	struct zone_addresses a;

	zone_addresses_find(c->world, name, c->arena, &a);
	if (a.ttl_s > lead->ttl_s)
		lead->ttl_s = a.ttl_s;
	if (!h && a.n > 0)
		h = zone_find_host(f, a.canonical);
	if (!h && view_equal_nocase(a.canonical, f->client_host)) {
		h = zone_find_host_entry(c->world, f, &a, c->arena);
		lead->is_host_entry |= h != NULL;
	}
	lead->is_unknown |= a.silent && !lead->is_host_entry;
	if (h)
		lead->to[h - f->hosts] |= a.n > 0 || lead->is_host_entry;
	else if (a.n > 0)
		mark_by_address(c, &a, lead);
}

struct zone_lead zone_lead_of_client_host(const struct dns_source *w, const struct zone_facts *f, struct arena *arena)
{
	struct zone_lead lead;
	struct check c;

	check_init(&c, w, f, arena);
	lead = no_lead(&c);
	follow_name(&c, f->client_host, &lead);
	return lead;
}

struct zone_lead zone_lead_of_mail(const struct dns_source *w, const struct zone_facts *f, struct view domain,
				   struct arena *arena)
{
	struct zone_lead lead;
	struct dns_answer mx;
	struct check c;

	check_init(&c, w, f, arena);
	lead = no_lead(&c);
	lead.is_unknown = !check_ask(&c, domain, DNS_MX, &mx);
	lead.ttl_s = mx.n > 0 ? mx.ttl_s : 0;
	for (size_t i = 0; i < mx.n; i++)
		if (mx.at[i].name.len > 0)
			follow_name(&c, mx.at[i].name, &lead);
	if (mx.n == 0 && !lead.is_unknown)
		follow_name(&c, domain, &lead);
	return lead;
}
