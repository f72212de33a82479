/* lib/dnscheck/check_client_host.c - checks the address records of the name that all servers share. */
#include "lib/dnscheck/check.h"

#include "lib/base/banned.h"

bool zone_has_shared_name(const struct zone_facts *f)
{
	return f->client_host.len > 0 && !zone_find_host(f, f->client_host);
}

/* A host entry in the router. -------------------------------------------------------------------------------------- */

static const struct zone_host *find_by_lan_address(const struct zone_facts *f, const struct zone_addresses *answer)
{
	for (const struct zone_host *h = f->hosts; h < f->hosts + f->n_hosts; h++)
		for (size_t i = 0; i < h->n_lan; i++)
			if (zone_addresses_have(answer, h->lan[i]))
				return h;
	return NULL;
}

/* False for a site on a private network, whose zone itself has private addresses. */
static bool has_public_server(const struct dns_source *w, const struct zone_facts *f, struct arena *arena)
{
	for (const struct zone_host *h = f->hosts; h < f->hosts + f->n_hosts; h++) {
		struct zone_addresses own;

		if (!zone_host_has_role(h, ZONE_SERVER))
			continue;
		zone_addresses_find(w, h->name, arena, &own);
		if (zone_addresses_have_public(&own))
			return true;
	}
	return false;
}

const struct zone_host *zone_find_host_entry(const struct dns_source *w, const struct zone_facts *f,
					     const struct zone_addresses *answer, struct arena *arena)
{
	const struct zone_host *h = f->is_authoritative ? NULL : find_by_lan_address(f, answer);

	return h && has_public_server(w, f, arena) ? h : NULL;
}

#define PURPOSE "gives mail clients one name for all servers"

static void add_host_entry(struct check *c, const struct zone_addresses *answer, const struct zone_host *h)
{
	const struct view *address = h->lan;
	struct zone_entry *e;

	while (!zone_addresses_have(answer, *address))
		address++;
	e = check_add(c, ZONE_BETTER, c->facts->client_host, address->len == 16 ? "AAAA" : "A", PURPOSE);
	e->value = zone_address_text(*address, c->arena);
	e->only_advice = true;
	e->note = check_print(c, "the local router leads to %.*s; check the public records on another server",
			      VIEW_FMT(h->name));
}

/* In a signed zone, a host entry fails validation, and its address is not shown.  The names of the servers validate. */
static bool is_hidden_by_dnssec(const struct check *c, const struct zone_addresses *answer)
{
	const struct zone_host *self = zone_find_host(c->facts, c->facts->self);

	return answer->bogus && !c->bogus && self && self->fitness[ZONE_SERVER] == ZONE_UNFIT;
}

static void add_hidden_name(struct check *c)
{
	struct zone_entry *e = check_add(c, ZONE_BETTER, c->facts->client_host, "A", PURPOSE);

	e->state = ZONE_UNKNOWN;
	e->only_advice = true;
	e->note = VIEW("an entry in the local router fails DNSSEC validation; check this name on another server");
}

/* The public records. ---------------------------------------------------------------------------------------------- */

static bool is_to_be_listed(const struct zone_host *h)
{
	return zone_host_has_role(h, ZONE_SERVER) && !h->is_unlisted;
}

/* True if one of the first `n` hosts serves clients at the address. */
static bool is_served_by_first(const struct check *c, size_t n, struct view address)
{
	for (size_t i = 0; i < n; i++)
		if (is_to_be_listed(&c->facts->hosts[i]) && zone_addresses_have(&c->addresses[i], address))
			return true;
	return false;
}

static bool is_of_a_host(const struct check *c, struct view address)
{
	for (size_t i = 0; i < c->facts->n_hosts; i++)
		if (c->facts->hosts[i].takes_mail && zone_addresses_have(&c->addresses[i], address))
			return true;
	return false;
}

/* Returns the name's alias target, or one of its addresses that is no server's, as text; or nothing. */
static struct view find_foreign(struct check *c, const struct zone_addresses *published)
{
	for (size_t i = 0; i < published->n; i++)
		if (!is_of_a_host(c, published->at[i]))
			return zone_address_text(published->at[i], c->arena);
	return view_equal_nocase(published->canonical, c->facts->client_host) ? VIEW_NONE : published->canonical;
}

/* `address` is empty if it is not known. */
static void add_server(struct check *c, const struct zone_addresses *published, const struct zone_host *h,
		       struct view address)
{
	const struct view foreign = find_foreign(c, published);
	struct zone_entry *e = check_add(c, published->n == 0 ? ZONE_NEEDED : ZONE_BETTER, c->facts->client_host,
					 address.len == 16 ? "AAAA" : "A", PURPOSE);

	e->server = h;
	if (address.len > 0)
		e->value = zone_address_text(address, c->arena);
	if (zone_addresses_have(published, address)) {
		if (foreign.len > 0)
			e->note = check_print(c, "the name also leads to %.*s", VIEW_FMT(foreign));
	} else if (published->silent || c->addresses[h - c->facts->hosts].silent) {
		e->state = ZONE_UNKNOWN;
	} else if (foreign.len > 0) {
		e->state = ZONE_DIFFERS;
		e->found = foreign;
		e->note = VIEW("keep the existing record if it is your load balancer or floating address");
	} else {
		e->state = ZONE_MISSING;
		e->note = check_print(c, "the address of %.*s, unless that server is down; use a TTL of 60 seconds",
				      VIEW_FMT(h->name));
	}
}

static void add_servers(struct check *c, const struct zone_addresses *published)
{
	const struct zone_facts *f = c->facts;

	c->bogus = c->bogus || published->bogus;
	for (size_t i = 0; i < f->n_hosts; i++) {
		const struct zone_addresses *own = &c->addresses[i];
		const struct zone_host *h = &f->hosts[i];

		if (!is_to_be_listed(h))
			continue;
		if (own->n == 0)
			add_server(c, published, h, check_likely_address(c, h));
		for (size_t k = 0; k < own->n; k++)
			if (!is_served_by_first(c, i, own->at[k]))
				add_server(c, published, h, own->at[k]);
	}
}

void check_client_host(struct check *c)
{
	const struct zone_host *local;
	struct zone_addresses answer;

	if (!zone_has_shared_name(c->facts))
		return;
	zone_addresses_find(c->world, c->facts->client_host, c->arena, &answer);
	local = zone_find_host_entry(c->world, c->facts, &answer, c->arena);
	if (local)
		add_host_entry(c, &answer, local);
	else if (is_hidden_by_dnssec(c, &answer))
		add_hidden_name(c);
	else
		add_servers(c, &answer);
}
