/* lib/dnscheck/check_hosts.c - checks MX, address and reverse DNS records. */
#include "lib/dnscheck/check.h"

#include "lib/base/domain.h"

#include "lib/base/banned.h"

#define MX_NAMES_MAX 20u /* MX names compared with our hosts; ours */

/* The published MX records. */
struct ways {
	struct dns_answer answer;
	bool known;              /* the DNS has answered */
	bool any;                /* mail reaches one of our hosts that may accept it */
	bool ours[MX_NAMES_MAX]; /* this record points to one of our hosts */
	bool shown[MX_NAMES_MAX];
};

static size_t count_ways(const struct ways *w)
{
	return w->answer.n < MX_NAMES_MAX ? w->answer.n : MX_NAMES_MAX;
}

static struct view name_or_root(struct view name)
{
	return name.len > 0 ? name : VIEW(".");
}

/* Returns "10 mx.example.org, 20 backup.example.net": the records that point elsewhere. */
static struct view list_ways(struct check *c, const struct ways *w)
{
	struct view list = VIEW_NONE;

	for (size_t i = 0; i < count_ways(w); i++)
		if (!w->ours[i])
			list = check_print(c, "%.*s%s%u %.*s", VIEW_FMT(list), list.len ? ", " : "",
					   w->answer.at[i].preference, VIEW_FMT(name_or_root(w->answer.at[i].name)));
	return list;
}

/* Returns the index of the record that points to the host, preferring a match by name; SIZE_MAX: none. */
static size_t find_way(struct check *c, struct ways *w, const struct zone_host *h)
{
	size_t found = SIZE_MAX;

	for (size_t i = 0; i < count_ways(w); i++)
		if (view_equal_nocase(w->answer.at[i].name, h->name))
			found = i;
	for (size_t i = 0; i < count_ways(w) && found == SIZE_MAX; i++) {
		bool silent = false;

		if (w->answer.at[i].name.len > 0 && check_is_host(c, h, w->answer.at[i].name, &silent))
			found = i;
		w->known = w->known && !silent;
	}
	if (found != SIZE_MAX) {
		w->ours[found] = true;
		w->any = w->any || h->fitness[ZONE_RECEIVER] != ZONE_UNFIT;
	}
	return found;
}

/* Without MX records, mail goes to the addresses of the domain itself (RFC 5321 5.1). */
static void look_without_mx(struct check *c, struct ways *w)
{
	bool silent = false;

	for (size_t i = 0; i < c->facts->n_hosts && w->known && w->answer.n == 0; i++)
		if (c->facts->hosts[i].fitness[ZONE_RECEIVER] != ZONE_UNFIT)
			w->any = w->any || check_is_host(c, &c->facts->hosts[i], c->facts->domain, &silent);
	w->known = w->known && !silent;
}

static void add_way(struct check *c, struct ways *w, const struct zone_host *h, size_t at)
{
	struct zone_entry *e;

	if (at != SIZE_MAX && w->shown[at])
		return;
	e = check_add(c, ZONE_NEEDED, c->facts->domain, "MX", "routes inbound mail to this host");
	e->value = check_print(c, "10 %.*s", VIEW_FMT(h->name));
	if (at != SIZE_MAX) {
		w->shown[at] = true;
		e->value = check_print(c, "%u %.*s", w->answer.at[at].preference, VIEW_FMT(w->answer.at[at].name));
	} else if (!w->known) {
		e->state = ZONE_UNKNOWN;
	} else if (w->any) {
		e->group = ZONE_BETTER;
		e->state = ZONE_MISSING;
		e->note =
			w->answer.n > 0
				? VIEW("add it beside the other MX records: without it, no mail arrives while the other hosts are down")
				: VIEW("without it, mail is delivered to the domain's own address (implicit MX)");
	} else {
		e->found = list_ways(c, w);
		e->state = e->found.len > 0 ? ZONE_DIFFERS : ZONE_MISSING;
	}
}

static struct view kind_of(struct view address)
{
	return address.len == 4 ? VIEW("A") : VIEW("AAAA");
}

struct view check_likely_address(struct check *c, const struct zone_host *h)
{
	bool known = view_equal_nocase(h->name, c->facts->self) && !zone_address_is_private(c->facts->address);

	return known ? c->facts->address : h->address;
}

static void add_missing_address(struct check *c, const struct zone_host *h, struct zone_entry *e)
{
	struct view likely = check_likely_address(c, h);

	e->state = ZONE_MISSING;
	e->note = VIEW("use that host's IP address (AAAA for IPv6); run this command on that host to see it");
	if (likely.len == 0)
		return;
	e->type = (const char *)kind_of(likely).at;
	e->value = zone_address_text(likely, c->arena);
	e->note = view_equal_nocase(h->name, c->facts->self) ? VIEW("this is the address of this node")
							     : VIEW("this is the address that the node has reported");
}

/* Applies also to a host that is not an MX: mail clients need its address, and so does forward-confirmed reverse
 * DNS. */
static void add_addresses(struct check *c, const struct zone_host *h)
{
	static const char purpose[] = "resolves this host for mail clients and other servers";
	const struct zone_addresses *a = &c->addresses[h - c->facts->hosts];
	struct zone_entry *e;

	if (a->n == 0) {
		e = check_add(c, ZONE_NEEDED, h->name, "A", purpose);
		if (a->silent)
			e->state = ZONE_UNKNOWN;
		else
			add_missing_address(c, h, e);
		return;
	}
	if (!view_equal_nocase(a->canonical, h->name)) {
		e = check_add(c, ZONE_NEEDED, h->name, "CNAME", purpose);
		e->value = a->canonical;
		e->note = VIEW("some servers do not follow a CNAME here; use A or AAAA records");
		return;
	}
	for (size_t i = 0; i < a->n; i++) {
		e = check_add(c, ZONE_NEEDED, h->name, (const char *)kind_of(a->at[i]).at, purpose);
		e->value = zone_address_text(a->at[i], c->arena);
	}
}

static bool needs_address(const struct check *c, const struct zone_host *h)
{
	const bool sends = c->facts->direct && zone_host_has_role(h, ZONE_SENDER);

	return h->takes_mail && (sends || zone_host_has_role(h, ZONE_RECEIVER) || zone_host_has_role(h, ZONE_SERVER));
}

void check_mx(struct check *c)
{
	const struct zone_facts *f = c->facts;
	size_t *at = arena_alloc(c->arena, (f->n_hosts + 1) * sizeof(at[0]));
	struct zone_entry **first = c->last;
	struct view others;
	struct ways w = { 0 };

	w.known = check_ask(c, f->domain, DNS_MX, &w.answer);
	for (size_t i = 0; i < f->n_hosts; i++)
		at[i] = find_way(c, &w, &f->hosts[i]);
	look_without_mx(c, &w);
	for (size_t i = 0; i < f->n_hosts; i++)
		if (zone_host_has_role(&f->hosts[i], ZONE_RECEIVER) ||
		    (f->hosts[i].fitness[ZONE_RECEIVER] == ZONE_UNPROVEN && at[i] != SIZE_MAX))
			add_way(c, &w, &f->hosts[i], at[i]);
	others = w.any ? list_ways(c, &w) : VIEW_NONE;
	if (others.len > 0 && *first && (*first)->note.len == 0)
		(*first)->note = check_print(c, "mail may also go to %.*s, which is not a node of this cluster",
					     VIEW_FMT(others));
	for (size_t i = 0; i < f->n_hosts; i++)
		if (needs_address(c, &f->hosts[i]))
			add_addresses(c, &f->hosts[i]);
}

/* Reverse names. --------------------------------------------------------------------------------------------------- */

/* Receivers look up the PTR name, then check that it resolves to the address. */
struct zone_entry *check_reverse_name(struct check *c, const struct zone_host *h, struct view address)
{
	struct zone_entry *e = check_add(c, ZONE_NEEDED, domain_reverse_dns(address, c->arena), "PTR",
					 "reverse DNS: many servers reject mail from an address without it");
	struct dns_answer answer;
	bool known = check_ask(c, e->name, DNS_PTR, &answer);

	e->value = h->name;
	for (size_t i = 0; i < answer.n; i++) {
		struct zone_addresses back;

		zone_addresses_find(c->world, answer.at[i].name, c->arena, &back);
		known = known && !back.silent;
		if (zone_addresses_have(&back, address)) {
			e->value = answer.at[i].name;
			return e;
		}
		if (view_equal_nocase(answer.at[i].name, h->name) && !back.silent) {
			e->note = check_print(c, "applies once %.*s has an address record for it", VIEW_FMT(h->name));
			return e; /* the address record is the missing one */
		}
		e->found = answer.at[i].name;
	}
	e->state = !known ? ZONE_UNKNOWN : answer.n > 0 ? ZONE_DIFFERS : ZONE_MISSING;
	e->note = check_print(c, "the provider of the address %.*s sets this record, usually in its control panel",
			      VIEW_FMT(zone_address_text(address, c->arena)));
	return e;
}

void check_reverse_names(struct check *c)
{
	for (size_t i = 0; i < c->facts->n_hosts && c->facts->direct; i++) {
		const struct zone_host *h = &c->facts->hosts[i];
		const struct zone_addresses *a = &c->addresses[i];
		struct view likely = a->n == 0 && !a->silent ? check_likely_address(c, h) : VIEW_NONE;

		if (!zone_host_has_role(h, ZONE_SENDER))
			continue;
		for (size_t k = 0; k < a->n; k++)
			if (!zone_address_is_private(a->at[k]))
				(void)check_reverse_name(c, h, a->at[k]);
		if (likely.len > 0)
			(void)check_reverse_name(c, h, likely);
	}
}
