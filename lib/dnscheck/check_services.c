/* lib/dnscheck/check_services.c - checks the records by which mail clients find the node (RFC 6186, RFC 8314 5.1), and
 * its TLSA record (RFC 7672). */
#include "lib/base/buf.h"
#include "lib/dnscheck/check.h"

#include "lib/base/banned.h"

static struct view name_for_clients(const struct zone_facts *f)
{
	return f->client_host.len > 0 ? f->client_host : check_serving_name(f);
}

static bool may_serve(const struct zone_host *h)
{
	return h->fitness[ZONE_SERVER] != ZONE_UNFIT && !h->is_unlisted;
}

/* True if a record points to `client_host` or, without one, to one of our nodes; or marks the service as not offered
 * ("."). */
static bool is_service_ours(struct check *c, const struct dns_answer *answer, struct zone_entry *e, bool *known)
{
	for (size_t i = 0; i < answer->n; i++) {
		const struct dns_record *r = &answer->at[i];
		bool silent = false;

		e->found = check_print(c, "%u %u %u %.*s", r->priority, r->weight, r->port, VIEW_FMT(r->name));
		if (r->name.len == 0) {
			e->found = check_print(c, "%u %u %u .", r->priority, r->weight, r->port);
			return true;
		}
		if (view_equal_nocase(r->name, c->facts->client_host))
			return true;
		for (size_t k = 0; k < c->facts->n_hosts && c->facts->client_host.len == 0; k++)
			if (may_serve(&c->facts->hosts[k]) && check_is_host(c, &c->facts->hosts[k], r->name, &silent))
				return true;
		*known = *known && !silent;
	}
	return false;
}

/* Clients that support both protocols choose the lower number: IMAP (RFC 6186 3.4). */
static unsigned priority_of(const struct zone_service *s)
{
	return strncmp(s->name, "pop3", 4) == 0 ? 10 : 0;
}

void check_services(struct check *c)
{
	const struct zone_facts *f = c->facts;

	for (size_t i = 0; i < f->n_services; i++) {
		const struct zone_service *s = &f->services[i];
		struct zone_entry *e =
			check_add(c, ZONE_BETTER, check_print(c, "_%s._tcp.%.*s", s->name, VIEW_FMT(f->domain)), "SRV",
				  "lets mail clients discover the server");
		struct dns_answer answer;
		bool known = check_ask(c, e->name, DNS_SRV, &answer);

		e->value = check_print(c, "%u 1 %u %.*s", priority_of(s), s->port, VIEW_FMT(name_for_clients(f)));
		if (is_service_ours(c, &answer, e, &known)) {
			e->value = e->found;
			e->found = VIEW_NONE;
		} else {
			e->state = !known ? ZONE_UNKNOWN : answer.n > 0 ? ZONE_DIFFERS : ZONE_MISSING;
		}
	}
}

struct zone_entry *check_host_alias(struct check *c, enum zone_group group, struct view name, struct view target,
				    const char *purpose)
{
	const struct zone_facts *f = c->facts;
	struct zone_entry *e = check_add(c, group, name, "CNAME", purpose);
	struct zone_addresses a;
	bool silent = false, ours;

	zone_addresses_find(c->world, e->name, c->arena, &a);
	ours = view_equal_nocase(a.canonical, target);
	for (size_t k = 0; k < f->n_hosts && !ours; k++)
		if (may_serve(&f->hosts[k]))
			ours = view_equal_nocase(a.canonical, f->hosts[k].name) ||
			       (a.n > 0 && check_is_host(c, &f->hosts[k], e->name, &silent));
	if (a.n > 0 && view_equal_nocase(a.canonical, e->name)) {
		e->found = zone_address_text(a.at[0], c->arena);
		e->type = ours ? a.at[0].len == 4 ? "A" : "AAAA" : e->type;
	} else if (a.n > 0 || ours) {
		e->found = a.canonical;
	}
	e->is_served_here =
		ours && f->serves_pages && zone_name_leads_here(c->world, name, f->self, f->client_host, c->arena);
	e->value = ours ? e->found : target;
	if (ours)
		e->found = VIEW_NONE;
	else
		e->state = a.n > 0 ? ZONE_DIFFERS : a.silent ? ZONE_UNKNOWN : ZONE_MISSING;
	return e;
}

/* Checks the autoconfiguration names of Thunderbird and Outlook. */
void check_setup_names(struct check *c)
{
	static const char *const names[] = { "autoconfig", "autodiscover" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]) && c->facts->serves_pages; i++)
		(void)check_host_alias(c, ZONE_BETTER, check_print(c, "%s.%.*s", names[i], VIEW_FMT(c->facts->domain)),
				       name_for_clients(c->facts), "lets mail clients fetch their settings");
}

/* The certificate. ------------------------------------------------------------------------------------------------- */

/* "3 1 1 0123…" */
static struct view tlsa_text(struct check *c, struct view data)
{
	struct view text;
	struct buf b;

	buf_init(&b, 16 + 2 * data.len);
	buf_printf(&b, "%u %u %u ", data.at[0], data.at[1], data.at[2]);
	buf_hex(&b, view_from(data, 3));
	text = arena_copy(c->arena, buf_view(&b));
	buf_finish(&b);
	return text;
}

void check_certificate(struct check *c)
{
	const struct zone_facts *f = c->facts;
	const struct zone_host *self = zone_find_host(f, f->self);
	struct dns_answer answer;
	struct zone_entry *e;
	bool known, is_signed;

	if (!self || !zone_host_has_role(self, ZONE_RECEIVER) || f->tlsa.len == 0)
		return;
	is_signed = c->addresses[self - f->hosts].secure;
	e = check_add(c, ZONE_LATER, check_print(c, "_25._tcp.%.*s", VIEW_FMT(f->self)), "TLSA",
		      "lets other servers verify this node's certificate through DNS (DANE)");
	e->value = tlsa_text(c, f->tlsa);
	known = check_ask(c, e->name, DNS_TLSA, &answer);
	e->is_idle = !is_signed;
	e->note =
		is_signed
			? VIEW("optional. Publish it only once this node has its permanent certificate: if the key changes, other servers refuse to deliver to this node")
		: known ? VIEW("omit it unless your domain uses DNSSEC, which it does not appear to")
			: VIEW("omit it unless your domain uses DNSSEC");
	for (size_t i = 0; i < answer.n; i++) {
		if (f->certificate_fits(f->certificate, answer.at[i].data)) {
			e->value = tlsa_text(c, answer.at[i].data);
			return;
		}
		e->found = tlsa_text(c, answer.at[i].data);
	}
	e->state = !known ? ZONE_UNKNOWN : answer.n > 0 ? ZONE_DIFFERS : ZONE_MISSING;
	e->only_advice = answer.n == 0; /* must not be published by accident when pasting all lines */
	if (answer.n > 0 && answer.secure) {
		e->group = ZONE_NEEDED;
		e->note = VIEW(
			"other servers refuse to deliver to this node, because its certificate does not match; replace or remove the record");
	}
}
