/* queue/mx.c - finds the MX hosts of a domain (mx.h). */
#include "queue/mx.h"

#include <arpa/inet.h>
#include <assert.h>

#include "lib/base/banned.h"

#define SMTP_TLSA "_25._tcp."

struct search {
	const struct mx_env *env;
	struct view domain;
	struct view certified; /* the domain as it appears in a certificate */
	struct arena *arena;
	struct dns_record *exchanges; /* best first: preference, name */
	size_t n;
	bool secure;            /* DNSSEC has validated the MX lookup */
	struct failure trouble; /* of the last host whose lookup failed */
	unsigned troubles;
};

static void ask(const struct search *s, struct view name, enum dns_type type, struct dns_answer *out)
{
	s->env->ask(s->env->ctx, name, type, s->arena, out);
}

static bool is_trouble(const struct dns_answer *a)
{
	return a->outcome == DNS_TEMPFAIL || a->outcome == DNS_BOGUS;
}

/* MX records. ------------------------------------------------------------------------------------------------------ */

/* RFC 5321 5.1: without MX records, the host is the domain itself, or its canonical name. */
static void take_itself(struct search *s, const struct dns_answer *a)
{
	s->exchanges = arena_alloc(s->arena, sizeof(*s->exchanges));
	s->exchanges->name = a->canonical;
	s->n = 1;
}

static void take_records(struct search *s, const struct dns_answer *a)
{
	s->exchanges = arena_alloc(s->arena, a->n * sizeof(*s->exchanges));
	for (size_t i = 0; i < a->n; i++)
		if (a->at[i].name.len > 0) /* RFC 7505 3: the null MX means something only if it is the only one */
			s->exchanges[s->n++] = a->at[i];
}

static void shuffle(struct search *s)
{
	for (size_t i = s->n; i > 1; i--) {
		size_t other = (size_t)rng_below(s->env->rng, i);
		struct dns_record r = s->exchanges[i - 1];

		s->exchanges[i - 1] = s->exchanges[other];
		s->exchanges[other] = r;
	}
}

/* A stable sort by preference. */
static void sort(struct search *s)
{
	for (size_t i = 1; i < s->n; i++) {
		struct dns_record r = s->exchanges[i];
		size_t to = i;

		for (; to > 0 && s->exchanges[to - 1].preference > r.preference; to--)
			s->exchanges[to] = s->exchanges[to - 1];
		s->exchanges[to] = r;
	}
}

static bool is_own(const struct mx_env *w, struct view name)
{
	for (size_t i = 0; i < w->n_own; i++)
		if (view_equal_nocase(w->own[i], name))
			return true;
	return false;
}

/* RFC 5321 5.1: drops this node and all hosts of equal or worse preference, which would loop the mail back. */
static void leave_out_own(struct search *s)
{
	for (size_t i = 0; i < s->n; i++) {
		if (!is_own(s->env, s->exchanges[i].name))
			continue;
		while (i > 0 && s->exchanges[i - 1].preference == s->exchanges[i].preference)
			i--;
		s->n = i;
	}
}

static enum fail find_exchanges(struct search *s, struct failure *why)
{
	struct dns_answer a;

	ask(s, s->domain, DNS_MX, &a);
	if (is_trouble(&a))
		return fail_with(why, FAIL_LATER, "the DNS does not say which server takes mail for %.*s: %s",
				 VIEW_FMT(s->domain), a.trouble);
	if (a.outcome == DNS_NO_NAME)
		return fail_with(why, FAIL_REFUSED, "5.1.2 there is no domain %.*s", VIEW_FMT(s->domain));
	s->secure = a.secure;
	s->certified = view_is_ascii(s->domain) ? s->domain : a.canonical;
	if (a.outcome == DNS_NO_DATA)
		take_itself(s, &a);
	else
		take_records(s, &a);
	if (s->n == 0)
		return fail_with(why, FAIL_REFUSED, "5.1.10 %.*s takes no mail, and says so in the DNS",
				 VIEW_FMT(s->domain));
	shuffle(s);
	sort(s);
	leave_out_own(s);
	if (s->n == 0)
		return fail_with(
			why, FAIL_REFUSED,
			"5.4.6 the DNS says that this server takes mail for %.*s, but there is no such domain here",
			VIEW_FMT(s->domain));
	return FAIL_NONE;
}

/* One host. -------------------------------------------------------------------------------------------------------- */

static bool note_trouble(struct search *s, struct view host, const struct dns_answer *a)
{
	if (!is_trouble(a))
		return false;
	(void)fail_with(&s->trouble, FAIL_LATER, "%.*s: %s", VIEW_FMT(host), a->trouble);
	s->troubles++;
	return true;
}

/* Interleaves the addresses, IPv4 first: many hosts have an IPv6 address without reverse DNS, and receivers permanently
 * reject mail from such addresses. */
static void join_addresses(struct search *s, const struct dns_answer *v6, const struct dns_answer *v4,
			   struct mx_host *h)
{
	h->addresses = arena_alloc(s->arena, MX_ADDRESSES_MAX * sizeof(*h->addresses));
	for (size_t i = 0; i < v6->n || i < v4->n; i++) {
		if (i < v4->n && h->n_addresses < MX_ADDRESSES_MAX)
			h->addresses[h->n_addresses++] = v4->at[i].data;
		if (i < v6->n && h->n_addresses < MX_ADDRESSES_MAX)
			h->addresses[h->n_addresses++] = v6->at[i].data;
	}
}

/* Some MX records contain an IP address instead of a name, and other MTAs accept that. */
static bool is_address(struct search *s, struct mx_host *h)
{
	char text[INET_ADDRSTRLEN] = "";
	struct in_addr address;

	if (h->name.len >= sizeof(text) || memchr(h->name.at, 0, h->name.len))
		return false;
	memcpy(text, h->name.at, h->name.len);
	if (inet_pton(AF_INET, text, &address) != 1)
		return false;
	h->addresses = arena_alloc(s->arena, sizeof(*h->addresses));
	h->addresses[h->n_addresses++] = arena_copy(s->arena, view_of(&address, sizeof(address)));
	return true;
}

/* True if the host has addresses.  *secure: DNSSEC has validated all of them.  *canonical: the name they belong to. */
static bool find_addresses(struct search *s, struct mx_host *h, bool *secure, struct view *canonical)
{
	struct dns_answer v6, v4;

	*secure = false;
	if (is_address(s, h))
		return true;
	ask(s, h->name, DNS_AAAA, &v6);
	ask(s, h->name, DNS_A, &v4);
	join_addresses(s, &v6, &v4, h);
	if (h->n_addresses == 0) {
		if (!note_trouble(s, h->name, &v6))
			(void)note_trouble(s, h->name, &v4);
		return false;
	}
	*secure = (v6.n == 0 || v6.secure) && (v4.n == 0 || v4.secure);
	*canonical = v6.n > 0 ? v6.canonical : v4.canonical;
	return true;
}

/* True if the TLSA record is usable for SMTP: usage 2 or 3 (RFC 7672 3.1), valid fields and length (RFC 6698 2.1). */
static bool tlsa_is_usable(struct view data)
{
	static const size_t lengths[] = { 0, 32, 64 };

	return data.len > 3 && (data.at[0] == 2 || data.at[0] == 3) && data.at[1] <= 1 && data.at[2] <= 2 &&
	       (data.at[2] == 0 || data.len == 3 + lengths[data.at[2]]);
}

static void demand_dane(struct search *s, struct mx_host *h, struct view base, const struct dns_answer *a)
{
	struct view *tlsa = arena_alloc(s->arena, a->n * sizeof(*tlsa));

	h->needs_tls = true;
	for (size_t i = 0; i < a->n; i++)
		if (tlsa_is_usable(a->at[i].data))
			tlsa[h->tls.n_tlsa++] = a->at[i].data;
	if (h->tls.n_tlsa == 0) /* RFC 7672 2.2: then any certificate will do */
		return;
	h->tls.trust = TLS_DANE;
	h->tls.name = base;
	h->tls.domain = s->certified;
	h->tls.tlsa = tlsa;
}

/* True if the host may be used.  RFC 7672 2.2: a failed TLSA lookup may be a downgrade attack. */
static bool look_for_dane(struct search *s, struct mx_host *h, struct view base, bool *found)
{
	const size_t prefix = sizeof(SMTP_TLSA) - 1;
	uint8_t *name = arena_alloc(s->arena, prefix + base.len);
	struct dns_answer a;

	memcpy(name, SMTP_TLSA, prefix);
	memcpy(name + prefix, base.at, base.len);
	ask(s, view_of(name, prefix + base.len), DNS_TLSA, &a);
	*found = a.outcome == DNS_FOUND && a.secure;
	if (*found)
		demand_dane(s, h, base, &a);
	return !note_trouble(s, h->name, &a);
}

/* RFC 7672 2.2.2: the canonical name is tried first. */
static bool find_demand(struct search *s, struct mx_host *h, struct view canonical)
{
	bool found = false;

	if (!view_equal_nocase(canonical, h->name) && !look_for_dane(s, h, canonical, &found))
		return false;
	return found || look_for_dane(s, h, h->name, &found);
}

/* RFC 7672 2.2.2: a signed CNAME that leads to unsigned addresses can have TLSA records under its own name. */
static bool find_demand_of_alias(struct search *s, struct mx_host *h)
{
	struct dns_answer a;

	ask(s, h->name, DNS_CNAME, &a);
	if (note_trouble(s, h->name, &a))
		return false;
	return !a.secure || find_demand(s, h, h->name);
}

static bool find_host(struct search *s, struct view name, struct mx_host *h)
{
	struct view canonical = name;
	bool secure;

	*h = (struct mx_host){ .name = name, .tls = { .trust = TLS_ANY, .name = name } };
	if (!find_addresses(s, h, &secure, &canonical))
		return false;
	if (!s->secure)
		return true;
	if (secure)
		return find_demand(s, h, canonical);
	return view_equal_nocase(canonical, name) || find_demand_of_alias(s, h);
}

enum fail mx_find(const struct mx_env *w, struct view domain, struct arena *arena, struct mx_hosts *out,
		  struct failure *why)
{
	struct search s = { .env = w, .domain = domain, .arena = arena };
	struct mx_hosts found = { .hosts = arena_alloc(arena, MX_TRIED_HOSTS_MAX * sizeof(*found.hosts)) };
	enum fail f = find_exchanges(&s, why);

	if (f != FAIL_NONE)
		return f;
	assert(s.n > 0 && s.exchanges);
	for (size_t i = 0; i < s.n && i < MX_TRIED_HOSTS_MAX && s.troubles < MX_TROUBLE_MAX; i++)
		if (find_host(&s, s.exchanges[i].name, &found.hosts[found.n]))
			found.n++;
	if (found.n > 0) {
		*out = found;
		return FAIL_NONE;
	}
	if (s.troubles > 0)
		return fail_with(why, FAIL_LATER, "the DNS tells too little about the mail server of %.*s: %s",
				 VIEW_FMT(domain), s.trouble.text);
	return fail_with(why, FAIL_REFUSED, "5.4.4 %.*s has no mail server: %.*s has no address", VIEW_FMT(domain),
			 VIEW_FMT(s.exchanges[0].name));
}
