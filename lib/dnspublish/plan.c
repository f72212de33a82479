#include "lib/dnspublish/plan.h"

#include <arpa/inet.h>
#include <limits.h>

#include "lib/dnspublish/backend.h"
#include "lib/dnspublish/spf_terms.h"
#include "lib/mailauth/spf.h"

#include "lib/base/banned.h"

#define ALIASES_MAX  8u  /* in a chain of CNAME records; ours */
#define CLIENT_TTL_S 60u /* of the addresses of `client_host`; the least that Cloudflare accepts */

struct planner {
	const struct plan_request *request;
	struct arena *arena;
	struct plan plan;
	struct failure failure; /* of the first read that has failed */
	bool lookup_failed;     /* at the resolver */
};

void plan_line_add(struct plan_line **first, struct view text, struct arena *arena)
{
	struct plan_line *line = arena_alloc(arena, sizeof(*line));

	*line = (struct plan_line){ *first, arena_copy(arena, text) };
	*first = line;
}

static bool has_line(const struct plan_line *line, struct view text)
{
	while (line && !view_equal(line->text, text))
		line = line->next;
	return line != NULL;
}

/* False: the name is not in the zone, or the provider has failed. */
static bool read_records(struct planner *p, struct view name, const struct provider_record **first)
{
	struct failure why;
	enum fail f = p->failure.class;

	*first = NULL;
	if (f != FAIL_NONE)
		return false;
	f = provider_read(p->request->zone, name, first, &why);
	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		p->failure = why;
	return f == FAIL_NONE;
}

static const struct provider_record *find_type(const struct provider_record *r, enum dns_type type)
{
	while (r && r->type != type)
		r = r->next;
	return r;
}

static bool is_spf(const struct provider_record *r)
{
	return r->type == DNS_TXT && spf_is_record(r->value);
}

/* Claims. ---------------------------------------------------------------------------------------------------------- */

static struct view claim_text(struct planner *p, struct view name, const char *type, struct view value)
{
	return view_str(provider_print(p->arena, "%.*s %s %.*s", VIEW_FMT(name), type, VIEW_FMT(value)));
}

static struct view claim_of(struct planner *p, const struct provider_record *r)
{
	return claim_text(p, r->name, provider_type_name(r->type), r->value);
}

/* False for the claim of an SPF term. */
static bool parse_claim(struct view claim, struct provider_record *out)
{
	*out = (struct provider_record){ .value = claim };
	out->name = view_cut(&out->value, ' ');
	return provider_type_read(view_cut(&out->value, ' '), &out->type);
}

struct view plan_claimed_mx_host(struct view claim)
{
	struct provider_record r;

	return parse_claim(claim, &r) && r.type == DNS_MX ? provider_target_read(&r).host : VIEW_NONE;
}

static bool is_ours(struct planner *p, const struct provider_record *r)
{
	return has_line(p->request->claims, claim_of(p, r));
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

static struct provider_change *append_change(struct planner *p)
{
	struct provider_change **last = &p->plan.changes;

	while (*last)
		last = &(*last)->next;
	return *last = arena_alloc(p->arena, sizeof(**last));
}

static bool is_removed(const struct planner *p, const struct provider_record *r)
{
	for (const struct provider_change *c = p->plan.changes; c; c = c->next)
		if (c->before == r)
			return true;
	return false;
}

static void remove_record(struct planner *p, const struct provider_record *r)
{
	append_change(p)->before = r;
	if (is_ours(p, r))
		plan_line_add(&p->plan.old_claims, claim_of(p, r), p->arena);
}

/* Adds a record, in the place of a removed one of the same set if there is one. */
static struct provider_record *add_record(struct planner *p, struct view name, enum dns_type type, struct view value)
{
	struct provider_record *r = arena_alloc(p->arena, sizeof(*r));
	struct provider_change *c = p->plan.changes;

	*r = (struct provider_record){ .name = name, .type = type, .value = value, .ttl_s = PROVIDER_TTL_S };
	while (c && (c->after || c->before->type != type || !view_equal(c->before->name, name)))
		c = c->next;
	(c ? c : append_change(p))->after = r;
	return r;
}

static struct provider_record *add_claimed(struct planner *p, struct view name, enum dns_type type, struct view value)
{
	struct provider_record *r = add_record(p, name, type, value);

	plan_line_add(&p->plan.new_claims, claim_of(p, r), p->arena);
	return r;
}

static void add_notice(struct planner *p, struct plan_notice notice)
{
	struct plan_notice **last = &p->plan.notices;

	while (*last)
		last = &(*last)->next;
	*last = arena_alloc(p->arena, sizeof(notice));
	**last = notice;
}

/* Reports that an entry is not published.  `found` is in its way, or NULL. */
static void leave(struct planner *p, const struct zone_entry *e, enum plan_reason reason,
		  const struct provider_record *found)
{
	struct plan_notice n = { .reason = reason,
				 .name = e->name,
				 .type = e->type,
				 .value = e->merged.len > 0 ? e->merged : e->value,
				 .is_blocking = e->group == ZONE_NEEDED &&
						(reason == PLAN_CONFLICT || reason == PLAN_SPF_LIMIT) };

	if (found)
		n.found = view_str(
			provider_print(p->arena, "%s %.*s", provider_type_name(found->type), VIEW_FMT(found->value)));
	add_notice(p, n);
}

/* Obsolete records (P2). ------------------------------------------------------------------------------------------- */

/* Returns the address that has replaced the one in `r`, or nothing. */
static struct view newer_address(struct planner *p, const struct provider_record *r)
{
	const struct zone_facts *f = p->request->facts;
	struct view address = VIEW_NONE;

	for (size_t i = 0; i < f->n_hosts; i++) {
		const struct zone_host *h = &f->hosts[i];

		if (view_equal(h->name, r->name) && h->address.len > 0 &&
		    r->type == (h->address.len == 4 ? DNS_A : DNS_AAAA))
			address = zone_address_text(h->address, p->arena);
	}
	return view_equal(address, r->value) ? VIEW_NONE : address;
}

static void ask(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out);

static bool has_successor(struct planner *p, enum zone_role role)
{
	const struct zone_facts *f = p->request->facts;

	for (const struct zone_host *h = f->hosts; h < f->hosts + f->n_hosts; h++) {
		struct zone_addresses own;

		if (!zone_host_has_role(h, role))
			continue;
		zone_addresses_find(&(struct dns_source){ ask, p }, h->name, p->arena, &own);
		if (own.n > 0)
			return true;
	}
	return false;
}

/* True for an MX, SRV or CNAME record of a host that cannot be reached, or that clients are to leave.  `client_host` is
 * the administrator's choice. */
static bool leads_to_unfit_host(struct planner *p, const struct provider_record *r, struct view target)
{
	const enum zone_role role = r->type == DNS_MX ? ZONE_RECEIVER : ZONE_SERVER;
	const struct zone_host *h = zone_find_host(p->request->facts, target);

	if (role == ZONE_SERVER && view_equal(target, p->request->facts->client_host))
		return false;
	return h && (h->fitness[role] == ZONE_UNFIT || (role == ZONE_SERVER && h->is_unlisted)) &&
	       has_successor(p, role);
}

static bool is_obsolete(struct planner *p, const struct provider_record *r)
{
	const bool has_target = r->type == DNS_MX || r->type == DNS_SRV || r->type == DNS_CNAME;
	const struct view host = has_target ? provider_target_read(r).host : r->name;
	const struct zone_facts *f = p->request->facts;

	if (is_spf(r))
		return false; /* a node may have had the domain's own name */
	if (r->type != DNS_MX && zone_has_shared_name(f) && view_equal(host, f->client_host))
		return false; /* or the name that all servers share now */
	if (has_target && leads_to_unfit_host(p, r, host))
		return true;
	return has_line(p->request->obsolete, host) || newer_address(p, r).len > 0;
}

static void remove_if_obsolete(struct planner *p, struct view claim)
{
	struct provider_record claimed;
	const struct provider_record *r;
	bool is_there = false;

	if (!parse_claim(claim, &claimed) || !is_obsolete(p, &claimed) || !read_records(p, claimed.name, &r))
		return;
	for (; r; r = r->next) {
		if (r->type != claimed.type || !view_equal(r->value, claimed.value))
			continue;
		remove_record(p, r);
		is_there = true;
	}
	if (!is_there)
		plan_line_add(&p->plan.old_claims, claim, p->arena);
}

static struct view without_claimed_term(struct planner *p, struct view name, struct view record, struct view term)
{
	const bool is_claimed = has_line(p->request->claims, claim_text(p, name, "SPF", term));

	return is_claimed && spf_terms_have(record, term) ? spf_terms_without(record, term, p->arena) : record;
}

static struct view host_term(struct planner *p, struct view host)
{
	return view_str(provider_print(p->arena, "a:%.*s", VIEW_FMT(host)));
}

/* Returns the domain's SPF record without the terms that we added for nodes that are gone, or must not send. */
static struct view without_obsolete_terms(struct planner *p, const struct provider_record *r)
{
	const struct zone_facts *f = p->request->facts;
	struct view value = r->value;

	for (const struct plan_line *gone = p->request->obsolete; gone; gone = gone->next)
		value = without_claimed_term(p, r->name, value, host_term(p, gone->text));
	for (const struct zone_host *h = f->hosts; h < f->hosts + f->n_hosts; h++)
		if (h->fitness[ZONE_SENDER] == ZONE_UNFIT)
			value = without_claimed_term(p, r->name, value, host_term(p, h->name));
	return zone_mx_allows_too_much(f) ? without_claimed_term(p, r->name, value, VIEW("mx")) : value;
}

/* The zone as a source of answers, without what is obsolete. ------------------------------------------------------- */

static struct dns_record answer_record(struct planner *p, const struct provider_record *r)
{
	const struct provider_target t = provider_target_read(r);
	uint8_t *address = arena_alloc(p->arena, 16);

	if (r->type == DNS_TXT)
		return (struct dns_record){ .data = is_spf(r) ? without_obsolete_terms(p, r) : r->value };
	if (r->type == DNS_A || r->type == DNS_AAAA) {
		(void)inet_pton(r->type == DNS_A ? AF_INET : AF_INET6, arena_str(p->arena, r->value), address);
		return (struct dns_record){ .data = view_of(address, r->type == DNS_A ? 4 : 16) };
	}
	return (struct dns_record){ .preference = (uint16_t)t.priority,
				    .priority = (uint16_t)t.priority,
				    .weight = (uint16_t)t.weight,
				    .port = (uint16_t)t.port,
				    .name = view_equal(t.host, VIEW(".")) ? VIEW("") : t.host };
}

static void answer_from(struct planner *p, const struct provider_record *first, enum dns_type type,
			struct dns_answer *out)
{
	size_t n = 0;

	for (const struct provider_record *r = first; r; r = r->next)
		n++;
	out->at = arena_alloc(p->arena, (n + 1) * sizeof(out->at[0]));
	for (const struct provider_record *r = first; r; r = r->next)
		if (r->type == type && !is_removed(p, r))
			out->at[out->n++] = answer_record(p, r);
	out->outcome = out->n > 0 ? DNS_FOUND : first ? DNS_NO_DATA : DNS_NO_NAME;
}

static void ask(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	struct planner *p = ctx;

	*out = (struct dns_answer){ .outcome = DNS_TEMPFAIL, .canonical = name };
	if (type == DNS_PTR || type == DNS_TLSA)
		return; /* not ours to publish */
	for (unsigned i = 0; i < ALIASES_MAX; i++) {
		const struct provider_record *first, *alias;

		if (!read_records(p, out->canonical, &first)) {
			if (p->failure.class == FAIL_NONE)
				p->request->resolver->ask(p->request->resolver->ctx, out->canonical, type, arena, out);
			p->lookup_failed = p->lookup_failed || out->outcome == DNS_TEMPFAIL;
			return;
		}
		alias = find_type(first, DNS_CNAME);
		if (!alias || type == DNS_CNAME || is_removed(p, alias)) {
			answer_from(p, first, type, out);
			return;
		}
		out->canonical = alias->value;
	}
}

/* SPF. ------------------------------------------------------------------------------------------------------------- */

/* Claims the terms for our hosts that `after` adds to the zone's records, and drops those that it lacks. */
static void claim_terms(struct planner *p, struct view name, const struct provider_record *first, struct view after)
{
	const struct view prefix = claim_text(p, name, "SPF", VIEW(""));

	for (const struct plan_line *claim = p->request->claims; claim; claim = claim->next)
		if (view_starts(claim->text, prefix) && !spf_terms_have(after, view_from(claim->text, prefix.len)))
			plan_line_add(&p->plan.old_claims, claim->text, p->arena);
	while (after.len > 0) {
		const struct view term = view_cut(&after, ' ');
		bool is_new = view_starts(term, VIEW("a:")) || view_equal(term, VIEW("mx"));

		for (const struct provider_record *r = first; r; r = r->next)
			is_new = is_new && !(is_spf(r) && spf_terms_have(r->value, term));
		if (is_new)
			plan_line_add(&p->plan.new_claims, claim_text(p, name, "SPF", term), p->arena);
	}
}

static void plan_spf(struct planner *p, const struct zone_entry *e, const struct provider_record *first)
{
	const struct dns_source dns = { ask, p };
	const struct provider_record *found = NULL;
	unsigned n = 0;

	for (const struct provider_record *r = first; r; r = r->next) {
		if (is_spf(r)) {
			found = r;
			n++;
		}
	}
	if (n == 1 && view_equal(found->value, e->merged))
		return;
	p->lookup_failed = false;
	if (e->state != ZONE_CORRECT && spf_terms_count_lookups(&dns, e->merged, p->arena) > SPF_TERMS_LOOKUPS_MAX) {
		leave(p, e, PLAN_SPF_LIMIT, found);
		return;
	}
	if (p->lookup_failed) { /* the count is too low, and an 11th lookup would invalidate the record */
		leave(p, e, PLAN_UNKNOWN, NULL);
		return;
	}
	for (const struct provider_record *r = first; r; r = r->next)
		if (is_spf(r))
			remove_record(p, r);
	(void)add_record(p, e->name, DNS_TXT, e->merged);
	claim_terms(p, e->name, first, e->merged);
}

/* Other entries. --------------------------------------------------------------------------------------------------- */

/* True if `r` cannot stay beside the entry's record. */
static bool is_rival(const struct planner *p, const struct zone_entry *e, enum dns_type type,
		     const struct provider_record *r)
{
	struct view rest = e->value;
	const struct view version = view_cut(&rest, ';');

	if (type == DNS_CNAME || r->type == DNS_CNAME)
		return true;
	if (type != r->type)
		return false;
	if (type == DNS_MX) /* a null MX allows no other (RFC 7505 3) */
		return view_equal(provider_target_read(r).host, VIEW(".")) ||
		       (p->request->is_unattended && e->state == ZONE_DIFFERS);
	if (type != DNS_TXT || view_equal(version, VIEW("v=DKIM1")))
		return true;
	return view_starts_nocase(view_trim(r->value), version);
}

static void plan_record(struct planner *p, const struct zone_entry *e, enum dns_type type,
			const struct provider_record *first)
{
	bool has_rival = false;

	for (const struct provider_record *r = first; r; r = r->next) {
		if (is_removed(p, r) || !is_rival(p, e, type, r))
			continue;
		has_rival = true;
		if (!is_ours(p, r) || r->type != type || view_equal(r->value, e->value)) {
			leave(p, e, PLAN_CONFLICT, r); /* (P1) */
			return;
		}
	}
	if (e->state == ZONE_DIFFERS && !has_rival && type != DNS_MX) {
		leave(p, e, PLAN_CONFLICT, find_type(first, type)); /* a malformed record of the same kind */
		return;
	}
	for (const struct provider_record *r = first; r; r = r->next)
		if (!is_removed(p, r) && is_rival(p, e, type, r))
			remove_record(p, r);
	(void)add_claimed(p, e->name, type, e->value);
}

/* Each server adds its own addresses, when it is ready for clients.  The administrator can do so ahead of it. */
static void plan_client_address(struct planner *p, const struct zone_entry *e, enum dns_type type,
				const struct provider_record *first)
{
	const struct provider_record *foreign = first;

	if (p->request->is_unattended || !view_equal(e->server->name, p->request->facts->self))
		return;
	while (foreign && foreign->type != DNS_CNAME && (!view_equal(foreign->value, e->found) || is_ours(p, foreign)))
		foreign = foreign->next;
	if (foreign)
		leave(p, e, PLAN_CONFLICT, foreign);
	else
		add_claimed(p, e->name, type, e->value)->ttl_s = CLIENT_TTL_S;
}

/* An MX entry is unknown if another server's name does not resolve; our record is then still missing. */
static void plan_entry(struct planner *p, const struct zone_entry *e)
{
	const struct provider_record *first;
	enum dns_type type;
	bool is_here;

	if (e->only_advice || !provider_type_read(view_str(e->type), &type))
		return;
	is_here = read_records(p, e->name, &first);
	if (e->merged.len > 0 && is_here && !find_type(first, DNS_CNAME))
		plan_spf(p, e, first);
	else if (e->state == ZONE_CORRECT)
		return;
	else if (e->state == ZONE_UNKNOWN && (type != DNS_MX || p->request->is_unattended))
		leave(p, e, PLAN_UNKNOWN, NULL);
	else if (!is_here || e->value.len == 0)
		leave(p, e, PLAN_MANUAL, NULL);
	else if (e->server)
		plan_client_address(p, e, type, first);
	else
		plan_record(p, e, type, first);
}

/* The check misses no address of a host that still has another. */
static void replace_addresses(struct planner *p)
{
	for (const struct provider_change *c = p->plan.changes; c; c = c->next) {
		const struct view address = c->after ? VIEW_NONE : newer_address(p, c->before);
		const struct provider_record *r;

		if (address.len == 0 || !read_records(p, c->before->name, &r))
			continue;
		while (r && !view_equal(r->value, address))
			r = r->next;
		if (!r)
			(void)add_claimed(p, c->before->name, c->before->type, address);
	}
}

/* Who receives the mail. ------------------------------------------------------------------------------------------- */

#define NO_MX UINT_MAX /* as a preference */

static unsigned lower_preference(unsigned best, struct view mx)
{
	const unsigned preference =
		provider_target_read(&(struct provider_record){ .type = DNS_MX, .value = mx }).priority;

	return preference < best ? preference : best;
}

static void report_foreign_mx(struct planner *p, const struct zone_entry *entries)
{
	const struct provider_record *r;

	(void)read_records(p, p->request->facts->domain, &r);
	for (r = find_type(r, DNS_MX); r; r = find_type(r->next, DNS_MX)) {
		const struct zone_entry *e = entries;

		while (e && (strcmp(e->type, "MX") != 0 || !view_equal(e->value, r->value)))
			e = e->next;
		if (!e && !is_ours(p, r))
			add_notice(p, (struct plan_notice){ .reason = PLAN_FOREIGN_MX,
							    .name = r->name,
							    .type = "MX",
							    .value = r->value });
	}
}

/* The proxy may guard a web site of the same name, so only the administrator turns it off. */
static void report_proxied(struct planner *p, struct view name)
{
	const struct provider_record *r;

	for (unsigned i = 0; i < ALIASES_MAX && name.len > 0 && read_records(p, name, &r); i++) {
		for (name = VIEW_NONE; r; r = r->next) {
			if (is_removed(p, r))
				continue;
			if (r->type == DNS_CNAME)
				name = r->value;
			if (r->is_proxied)
				add_notice(p, (struct plan_notice){ .reason = PLAN_PROXIED,
								    .name = r->name,
								    .type = provider_type_name(r->type),
								    .value = r->value,
								    .is_blocking = true });
		}
	}
}

static bool is_announced(const struct zone_host *h)
{
	return h->fitness[ZONE_RECEIVER] != ZONE_UNFIT || h->fitness[ZONE_SERVER] != ZONE_UNFIT;
}

/* A domain that has moved elsewhere gets no unattended change at all: our MTA-STS policy would shut its servers out. */
static void guard_foreign_mx(struct planner *p, const struct zone_entry *entries)
{
	unsigned foreign = NO_MX, own = NO_MX, added = NO_MX;

	for (const struct plan_notice *n = p->plan.notices; n; n = n->next)
		if (n->reason == PLAN_FOREIGN_MX)
			foreign = lower_preference(foreign, n->value);
	for (const struct zone_entry *e = entries; e; e = e->next)
		if (strcmp(e->type, "MX") == 0 && e->state == ZONE_CORRECT)
			own = lower_preference(own, e->value);
	for (const struct provider_change *c = p->plan.changes; c; c = c->next)
		if (c->after && c->after->type == DNS_MX)
			added = lower_preference(added, c->after->value);
	if (foreign >= own)
		return;
	p->plan.diverts_mail = added != NO_MX && (own == NO_MX || added <= foreign);
	if (!p->request->is_unattended || (own != NO_MX && !p->plan.diverts_mail))
		return;
	p->plan = (struct plan){ .notices = p->plan.notices };
	for (struct plan_notice *n = p->plan.notices; n; n = n->next)
		n->is_blocking = n->is_blocking || n->reason == PLAN_FOREIGN_MX;
}

static enum fail finish(const struct planner *p, struct plan *out, struct failure *why)
{
	if (p->failure.class == FAIL_NONE)
		*out = p->plan;
	else
		*why = p->failure;
	return p->failure.class;
}

enum fail plan_make(const struct plan_request *request, struct arena *arena, struct plan *out, struct failure *why)
{
	struct planner p = { .request = request, .arena = arena };
	const struct dns_source dns = { ask, &p };
	struct zone_facts facts = *request->facts;
	const struct zone_entry *entries;

	facts.is_authoritative = true;
	facts.n_departed = 0; /* what is not claimed of them is another server's */
	for (const struct plan_line *claim = request->claims; claim; claim = claim->next)
		remove_if_obsolete(&p, claim->text);
	entries = zone_check(&dns, &facts, arena);
	for (const struct zone_entry *e = entries; e; e = e->next)
		plan_entry(&p, e);
	replace_addresses(&p);
	for (size_t i = 0; i < request->facts->n_hosts; i++)
		if (is_announced(&request->facts->hosts[i]))
			report_proxied(&p, request->facts->hosts[i].name);
	if (zone_has_shared_name(request->facts))
		report_proxied(&p, request->facts->client_host);
	report_foreign_mx(&p, entries);
	guard_foreign_mx(&p, entries);
	return finish(&p, out, why);
}

enum fail plan_make_text(const struct plan_request *request, struct provider_record wanted, struct arena *arena,
			 struct plan *out, struct failure *why)
{
	struct planner p = { .request = request, .arena = arena };
	const struct view name = wanted.name, value = wanted.value;
	const struct provider_record *first;
	const enum fail f = provider_read(request->zone, name, &first, why);
	bool is_there = false;

	if (f != FAIL_NONE)
		return f;
	if (find_type(first, DNS_CNAME))
		return fail_with(why, FAIL_REFUSED, "%.*s is an alias (CNAME), so it can have no TXT record",
				 VIEW_FMT(name));
	for (const struct provider_record *r = find_type(first, DNS_TXT); r; r = find_type(r->next, DNS_TXT)) {
		if (value.len > 0 && view_equal(r->value, value))
			is_there = true;
		else if (is_ours(&p, r))
			remove_record(&p, r);
	}
	if (value.len > 0 && !is_there)
		add_claimed(&p, name, DNS_TXT, value)->ttl_s = wanted.ttl_s;
	return finish(&p, out, why);
}

/* The addresses of `client_host`. ---------------------------------------------------------------------------------- */

enum fail plan_read_addresses(const struct plan_request *request, struct view name, struct arena *arena,
			      struct zone_addresses *out, struct failure *why)
{
	struct planner p = { .request = request, .arena = arena };

	zone_addresses_find(&(struct dns_source){ ask, &p }, name, arena, out);
	if (p.failure.class != FAIL_NONE) {
		*why = p.failure;
		return why->class;
	}
	return out->silent ? fail_with(why, FAIL_LATER, "the DNS lookup of %.*s failed", VIEW_FMT(name)) : FAIL_NONE;
}

static struct provider_record client_record(struct planner *p, struct view address)
{
	return (struct provider_record){ .name = p->request->facts->client_host,
					 .type = address.len == 4 ? DNS_A : DNS_AAAA,
					 .value = zone_address_text(address, p->arena) };
}

bool plan_claims_client_address(const struct plan_request *request, struct view address, struct arena *arena)
{
	struct planner p = { .request = request, .arena = arena };
	const struct provider_record r = client_record(&p, address);

	return is_ours(&p, &r);
}

enum fail plan_make_client_addresses(const struct plan_request *request, const struct zone_addresses *wanted,
				     struct arena *arena, struct plan *out, struct failure *why)
{
	struct planner p = { .request = request, .arena = arena };
	const struct provider_record *first;
	struct zone_addresses present;
	const enum fail f = provider_read(request->zone, request->facts->client_host, &first, why);

	if (f != FAIL_NONE)
		return f;
	zone_addresses_find(&(struct dns_source){ ask, &p }, request->facts->client_host, arena, &present);
	for (const struct provider_record *r = first; r; r = r->next)
		if ((r->type == DNS_A || r->type == DNS_AAAA) &&
		    !zone_addresses_have(wanted, answer_record(&p, r).data))
			remove_record(&p, r);
	for (size_t i = 0; i < wanted->n; i++) {
		const struct provider_record r = client_record(&p, wanted->at[i]);

		if (!zone_addresses_have(&present, wanted->at[i]))
			add_record(&p, r.name, r.type, r.value)->ttl_s = CLIENT_TTL_S;
		if (!is_ours(&p, &r))
			plan_line_add(&p.plan.new_claims, claim_of(&p, &r), arena);
	}
	return finish(&p, out, why);
}
