/* lib/dnscheck/check_client_host.c - checks the address records of the name that all servers share. */
#include "lib/dnscheck/check.h"

#include "lib/base/banned.h"

#define PURPOSE "gives mail clients one name for all servers"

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

/* Returns one of the answer's private addresses, or nothing. */
static struct view find_private(const struct zone_addresses *answer)
{
	for (size_t i = 0; i < answer->n; i++)
		if (zone_address_is_private(answer->at[i]))
			return answer->at[i];
	return VIEW_NONE;
}

/* A server behind a router takes any private address for its entry, which has a check of its own.  In a signed zone,
 * the entry fails validation, and its address is not shown. */
const struct zone_host *zone_find_host_entry(const struct dns_source *w, const struct zone_facts *f,
					     const struct zone_addresses *answer, struct arena *arena)
{
	const struct zone_host *h = find_by_lan_address(f, answer), *self = zone_find_host(f, f->self);

	if (!h && self && self->fitness[ZONE_SERVER] == ZONE_UNFIT && (answer->bogus || find_private(answer).len > 0))
		h = self;
	return h && !f->is_authoritative && has_public_server(w, f, arena) ? h : NULL;
}

static void add_host_entry(struct check *c, const struct zone_addresses *answer)
{
	const struct view address = find_private(answer);
	struct zone_entry *e =
		check_add(c, ZONE_BETTER, c->facts->client_host, address.len == 16 ? "AAAA" : "A", PURPOSE);

	if (address.len > 0)
		e->value = zone_address_text(address, c->arena);
	else
		e->state = ZONE_UNKNOWN;
	e->only_advice = true;
	e->note = VIEW("the local router answers for this name; check its public records on another server");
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
	struct zone_addresses answer;

	if (!zone_has_shared_name(c->facts))
		return;
	zone_addresses_find(c->world, c->facts->client_host, c->arena, &answer);
	if (zone_find_host_entry(c->world, c->facts, &answer, c->arena))
		add_host_entry(c, &answer);
	else
		add_servers(c, &answer);
}
