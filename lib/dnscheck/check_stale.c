/* lib/dnscheck/check_stale.c - finds published records that lead to a server that has left, or cannot be reached.
 *
 * A name or an address that a fit host has too is never stale: a new server may have taken over either.  The names of
 * departed servers are looked up last, and only for a record that no host explains, since their zones may be gone. */
#include "lib/dnscheck/check.h"
#include "lib/mailauth/spf.h"

#include "lib/base/banned.h"

/* Where a record leads: the name may be empty, and so may the addresses. */
struct record_target {
	struct view name;
	struct zone_addresses addresses;
};

static struct record_target target_of_name(struct check *c, struct view name)
{
	struct record_target t = { .name = name };

	zone_addresses_find(c->world, name, c->arena, &t.addresses);
	return t;
}

static bool has_name(const struct record_target *t, const struct zone_host *h)
{
	return view_equal_nocase(t->name, h->name) || view_equal_nocase(t->addresses.canonical, h->name);
}

static bool has_address(const struct record_target *t, const struct zone_host *h, const struct zone_addresses *own)
{
	for (size_t i = 0; i < own->n; i++)
		if (zone_addresses_have(&t->addresses, own->at[i]))
			return true;
	return zone_addresses_have(&t->addresses, h->address);
}

static const struct zone_host *find_departed(struct check *c, const struct record_target *t)
{
	const struct zone_facts *f = c->facts;

	for (size_t i = 0; i < f->n_departed; i++)
		if (has_name(t, &f->departed[i]))
			return &f->departed[i];
	for (size_t i = 0; i < f->n_departed && t->addresses.n > 0; i++) {
		struct zone_addresses own;

		zone_addresses_find(c->world, f->departed[i].name, c->arena, &own);
		if (has_address(t, &f->departed[i], &own))
			return &f->departed[i];
	}
	return NULL;
}

/* Returns why the target should not be announced for the role, as a note; empty: it is a fit host, or a stranger.
 * An SPF term for a member that does not send harms nobody. */
static struct view judge_target(struct check *c, const struct record_target *t, enum zone_role role)
{
	const struct zone_facts *f = c->facts;
	const struct zone_host *unfit = NULL, *departed;

	for (size_t i = 0; i < f->n_hosts; i++) {
		if (!has_name(t, &f->hosts[i]) && !has_address(t, &f->hosts[i], &c->addresses[i]))
			continue;
		if (f->hosts[i].fitness[role] != ZONE_UNFIT || role == ZONE_SENDER)
			return VIEW_NONE;
		unfit = &f->hosts[i];
	}
	if (unfit && role == ZONE_RECEIVER)
		return check_print(c, "other mail servers cannot reach %.*s", VIEW_FMT(unfit->name));
	if (unfit)
		return check_print(c, "mail clients cannot reach %.*s from the Internet", VIEW_FMT(unfit->name));
	departed = find_departed(c, t);
	return departed ? check_print(c, "%.*s is no longer a server of this cluster", VIEW_FMT(departed->name))
			: VIEW_NONE;
}

static void add_stale(struct check *c, struct view name, const char *type, struct view value, struct view note)
{
	struct zone_entry *e;

	if (note.len == 0)
		return;
	e = check_add(c, ZONE_BETTER, name, type,
		      strcmp(type, "TXT") == 0 ? "remove this term from the SPF record" : "remove this record");
	e->state = ZONE_STALE;
	e->value = value;
	e->note = note;
	e->only_advice = true;
}

/* Records that name a host. ---------------------------------------------------------------------------------------- */

/* The addresses of the shared name are judged by themselves. */
static struct view judge_name(struct check *c, struct view name, enum zone_role role)
{
	struct record_target t;

	if (name.len == 0 || (zone_has_shared_name(c->facts) && view_equal_nocase(name, c->facts->client_host)))
		return VIEW_NONE;
	t = target_of_name(c, name);
	return judge_target(c, &t, role);
}

static void find_in_mx(struct check *c)
{
	struct dns_answer answer;

	(void)check_ask(c, c->facts->domain, DNS_MX, &answer);
	for (size_t i = 0; i < answer.n; i++) {
		const struct dns_record *r = &answer.at[i];

		add_stale(c, c->facts->domain, "MX", check_print(c, "%u %.*s", r->preference, VIEW_FMT(r->name)),
			  judge_name(c, r->name, ZONE_RECEIVER));
	}
}

static void find_in_srv(struct check *c, const struct zone_service *s)
{
	const struct view name = check_print(c, "_%s._tcp.%.*s", s->name, VIEW_FMT(c->facts->domain));
	struct dns_answer answer;

	(void)check_ask(c, name, DNS_SRV, &answer);
	for (size_t i = 0; i < answer.n; i++) {
		const struct dns_record *r = &answer.at[i];

		if (!view_equal_nocase(r->name, c->facts->client_host)) /* as configured */
			add_stale(c, name, "SRV",
				  check_print(c, "%u %u %u %.*s", r->priority, r->weight, r->port, VIEW_FMT(r->name)),
				  judge_name(c, r->name, ZONE_SERVER));
	}
}

/* Names that clients connect to. ----------------------------------------------------------------------------------- */

static void find_at_name(struct check *c, struct view name)
{
	const struct record_target t = target_of_name(c, name);
	const struct view canonical = t.addresses.canonical;

	if (!view_equal_nocase(canonical, name)) {
		if (!view_equal_nocase(canonical, c->facts->client_host))
			add_stale(c, name, "CNAME", canonical, judge_name(c, canonical, ZONE_SERVER));
		return;
	}
	if (zone_find_host_entry(c->world, c->facts, &t.addresses, c->arena))
		return;
	for (size_t i = 0; i < t.addresses.n; i++) {
		const struct view address = t.addresses.at[i];
		const struct record_target one = { .addresses = { .at = { address }, .n = 1 } };

		add_stale(c, name, address.len == 4 ? "A" : "AAAA", zone_address_text(address, c->arena),
			  judge_target(c, &one, ZONE_SERVER));
	}
}

/* SPF. ------------------------------------------------------------------------------------------------------------- */

/* Only a term for a single host counts: "a:NAME", "ip4:ADDRESS" or "ip6:ADDRESS". */
static struct view judge_term(struct check *c, struct view term)
{
	struct view value = view_from(term, view_starts(term, VIEW("+")) ? 1 : 0);
	const struct view mechanism = view_cut(&value, ':');
	struct record_target t = { .addresses.n = 1 };

	if (view_equal_nocase(mechanism, VIEW("a")))
		return judge_name(c, value, ZONE_SENDER);
	if (!view_equal_nocase(mechanism, VIEW("ip4")) && !view_equal_nocase(mechanism, VIEW("ip6")))
		return VIEW_NONE;
	t.addresses.at[0] = zone_address_read(value, c->arena);
	return t.addresses.at[0].len > 0 ? judge_target(c, &t, ZONE_SENDER) : VIEW_NONE;
}

static void find_in_spf(struct check *c)
{
	struct dns_answer answer;

	(void)check_ask(c, c->facts->domain, DNS_TXT, &answer);
	for (size_t i = 0; i < answer.n; i++) {
		struct view rest = spf_is_record(answer.at[i].data) ? answer.at[i].data : VIEW_NONE;

		while (rest.len > 0) {
			const struct view term = view_cut(&rest, ' ');

			add_stale(c, c->facts->domain, "TXT", term, judge_term(c, term));
		}
	}
}

static bool has_unfit_host(const struct zone_facts *f)
{
	for (const struct zone_host *h = f->hosts; h < f->hosts + f->n_hosts; h++)
		if (h->fitness[ZONE_RECEIVER] == ZONE_UNFIT || h->fitness[ZONE_SERVER] == ZONE_UNFIT)
			return true;
	return false;
}

void check_stale(struct check *c)
{
	static const char *const labels[] = { "autoconfig", "autodiscover", "mta-sts" };
	const struct zone_facts *f = c->facts;

	if (f->n_departed == 0 && !has_unfit_host(f))
		return;
	find_in_mx(c);
	if (zone_has_shared_name(f))
		find_at_name(c, f->client_host);
	for (size_t i = 0; i < f->n_services; i++)
		find_in_srv(c, &f->services[i]);
	for (size_t i = 0; i < sizeof(labels) / sizeof(labels[0]); i++)
		find_at_name(c, check_print(c, "%s.%.*s", labels[i], VIEW_FMT(f->domain)));
	if (f->n_departed > 0)
		find_in_spf(c);
}
