/* lib/dnscheck/check_client_host.c - checks the address records of the name that all servers share. */
#include "lib/dnscheck/check.h"

#include "lib/base/banned.h"

bool zone_has_shared_name(const struct zone_facts *f)
{
	for (size_t i = 0; i < f->n_hosts; i++)
		if (view_equal(f->hosts[i].name, f->client_host))
			return false;
	return f->client_host.len > 0;
}

/* True if one of the first `n` hosts has the address. */
static bool is_of_hosts(const struct check *c, size_t n, struct view address)
{
	for (size_t i = 0; i < n; i++)
		if (c->facts->hosts[i].takes_mail && zone_addresses_have(&c->addresses[i], address))
			return true;
	return false;
}

/* Returns the name's alias target, or one of its addresses that is no server's, as text; or nothing. */
static struct view find_foreign(struct check *c, const struct zone_addresses *published)
{
	for (size_t i = 0; i < published->n; i++)
		if (!is_of_hosts(c, c->facts->n_hosts, published->at[i]))
			return zone_address_text(published->at[i], c->arena);
	return view_equal_nocase(published->canonical, c->facts->client_host) ? VIEW_NONE : published->canonical;
}

/* `address` is empty if it is not known. */
static void add_server(struct check *c, const struct zone_addresses *published, const struct zone_host *h,
		       struct view address)
{
	const struct view foreign = find_foreign(c, published);
	struct zone_entry *e =
		check_add(c, published->n == 0 ? ZONE_NEEDED : ZONE_BETTER, c->facts->client_host,
			  address.len == 16 ? "AAAA" : "A", "gives mail clients one name for all servers");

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

void check_client_host(struct check *c)
{
	const struct zone_facts *f = c->facts;
	struct zone_addresses published;

	if (!zone_has_shared_name(f))
		return;
	zone_addresses_find(c->world, f->client_host, c->arena, &published);
	c->bogus = c->bogus || published.bogus;
	for (size_t i = 0; i < f->n_hosts; i++) {
		const struct zone_addresses *own = &c->addresses[i];
		const struct zone_host *h = &f->hosts[i];

		if (!h->takes_mail)
			continue;
		if (own->n == 0)
			add_server(c, &published, h, check_likely_address(c, h));
		for (size_t k = 0; k < own->n; k++)
			if (!is_of_hosts(c, i, own->at[k]))
				add_server(c, &published, h, own->at[k]);
	}
}
