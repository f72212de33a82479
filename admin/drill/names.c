/* admin/drill/names.c - a drill's DNS lookups: where senders and clients connect, and which servers may send. */
#include "admin/drill/drill.h"
#include "lib/base/array.h"
#include "lib/base/clock_steady.h"
#include "lib/base/json_get.h"
#include "lib/dnscheck/spf.h"
#include "lib/mailauth/iprev.h"
#include "lib/net/dial.h"
#include "services/dns/dns_table.h"

#include "lib/base/banned.h"

#define SMTP_PORT         25u
#define LOOKUP_TIMEOUT_MS 5000 /* as for `posthorn dns` */
#define TIMEOUTS_MAX      2u   /* in a row, after which the resolver counts as silent */

static const struct client_service {
	const char *name;
	enum drill_area area;
} client_services[] = {
	{ "imaps", DRILL_READ }, { "imap", DRILL_READ },        { "pop3s", DRILL_READ },      { "pop3", DRILL_READ },
	{ "https", DRILL_READ }, { "submissions", DRILL_SEND }, { "submission", DRILL_SEND },
};

struct drill_lookups {
	struct drill *drill;
	struct dns *dns;
	struct dns_source source;
	json_t *failed; /* its keys are the names whose lookup has failed */
	unsigned n_timeouts;
	bool expects_host_entry; /* which fails validation in a signed zone */
};

/* A name that has failed is not asked again, so one broken zone does not make the resolver look silent. */
static void ask(void *lookups, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	const int64_t began_ms = clock_system_steady_ms();
	struct drill_lookups *l = lookups;
	struct drill *d = l->drill;
	const char *key = arena_str(arena, name);

	*out = (struct dns_answer){ .outcome = DNS_TEMPFAIL, .canonical = name };
	if (d->is_dns_silent || json_object_get(l->failed, key) || command_is_interrupted(d->ctx))
		return;
	dns_await(l->dns, name, type, arena, out);
	if (out->outcome != DNS_TEMPFAIL && (out->outcome != DNS_BOGUS || l->expects_host_entry)) {
		l->n_timeouts = 0;
		return;
	}
	l->n_timeouts += clock_system_steady_ms() - began_ms >= LOOKUP_TIMEOUT_MS / 2;
	d->is_dns_silent = l->n_timeouts >= TIMEOUTS_MAX;
	(void)json_object_set_new(l->failed, key, json_true());
	drill_affects(d, drill_error(d->report, DRILL_FIX_DNS, "DNS lookups have failed"), name);
}

/* Ports. ----------------------------------------------------------------------------------------------------------- */

/* Adds the port at each address, unless the name has it already. */
static void add_ports(struct drill *d, struct drill_port port, const struct zone_addresses *addresses)
{
	for (size_t i = 0; i < d->n_ports; i++)
		if (d->ports[i].number == port.number && strcmp(d->ports[i].name, port.name) == 0 &&
		    strcmp(d->ports[i].service, port.service) == 0)
			return;
	for (size_t i = 0; i < addresses->n; i++) {
		port.address = addresses->at[i];
		port.address_text = arena_str(&d->arena, zone_address_text(port.address, &d->arena));
		ARRAY_RESERVE(d->ports, d->n_ports, d->ports_room, 32);
		d->ports[d->n_ports++] = port;
	}
}

static void find_addresses(struct drill_lookups *l, const char *name, struct zone_addresses *out)
{
	zone_addresses_find(&l->source, view_str(name), &l->drill->arena, out);
	if (out->n == 0 && !out->silent)
		drill_warning(l->drill->report, "publish its address", "%s has no address record", name);
}

/* A host entry in this node's router hides the public addresses of the shared name. */
static void find_shared_addresses(struct drill_lookups *l, const char *name, struct zone_addresses *out)
{
	struct drill *d = l->drill;

	l->expects_host_entry = true;
	zone_addresses_find(&l->source, view_str(name), &d->arena, out);
	l->expects_host_entry = false;
	if (!zone_find_host_entry(&l->source, &d->hosts, out, &d->arena)) {
		find_addresses(l, name, out);
		return;
	}
	drill_warning(d->report, "repeat the drill on a server in another network",
		      "the local router answers for %s; it is assumed to lead to each server that clients can reach",
		      name);
	*out = (struct zone_addresses){};
	DRILL_EACH_SERVER(d, s) {
		for (size_t i = 0; i < s->addresses.n && s->fitness[ZONE_SERVER] == ZONE_FIT; i++)
			if (out->n < ZONE_ADDRESSES_MAX && !zone_addresses_have(out, s->addresses.at[i]))
				out->at[out->n++] = s->addresses.at[i];
	}
}

static void add_client_ports(struct drill *d, const struct drill_server *s, const char *name,
			     const struct zone_addresses *addresses)
{
	for (size_t i = 0; i < sizeof(client_services) / sizeof(client_services[0]); i++) {
		const struct client_service *c = &client_services[i];
		const struct drill_port port = { name, c->name, .number = drill_port_number(s, c->name),
						 .area = c->area };

		if (port.number != 0)
			add_ports(d, port, addresses);
	}
}

/* The name of a server that clients cannot reach needs no address. */
static void look_up_servers(struct drill_lookups *l)
{
	struct drill *d = l->drill;
	struct zone_addresses shared;

	DRILL_EACH_SERVER(d, s) {
		if (s->fitness[ZONE_SERVER] == ZONE_FIT)
			find_addresses(l, s->name, &s->addresses);
		else
			zone_addresses_find(&l->source, view_str(s->name), &d->arena, &s->addresses);
	}
	DRILL_EACH_SERVER(d, s) {
		if (strcmp(drill_client_host(s), s->name) != 0) {
			find_shared_addresses(l, drill_client_host(s), &shared);
			add_client_ports(d, s, drill_client_host(s), &shared);
		}
		if (s->fitness[ZONE_SERVER] == ZONE_FIT)
			add_client_ports(d, s, s->name, &s->addresses);
	}
}

static void add_mx(struct drill_lookups *l, struct drill_domain *domain, struct view host)
{
	const char *name = arena_str(&l->drill->arena, host);
	struct zone_addresses addresses;

	find_addresses(l, name, &addresses);
	add_ports(l->drill, (struct drill_port){ name, "smtp", .number = SMTP_PORT, .area = DRILL_RECEIVE },
		  &addresses);
	domain->mx[domain->n_mx++] = name;
}

/* Without MX records, senders use the domain's own address (RFC 5321 5.1).  The root is a null MX (RFC 7505). */
static void find_mx(struct drill_lookups *l, struct drill_domain *domain)
{
	const struct view ascii = domain->ascii;
	struct drill *d = l->drill;
	struct zone_addresses own = { 0 };
	struct dns_answer answer;

	ask(l, ascii, DNS_MX, &d->arena, &answer);
	domain->mx = (const char **)arena_alloc(&d->arena, (answer.n + 1) * sizeof(domain->mx[0]));
	for (size_t i = 0; i < answer.n; i++)
		if (answer.at[i].name.len > 0)
			add_mx(l, domain, answer.at[i].name);
	if (answer.n == 0)
		zone_addresses_find(&l->source, ascii, &d->arena, &own);
	if (own.n > 0)
		add_mx(l, domain, ascii);
	if (domain->n_mx == 0 && !own.silent)
		drill_affects(d, drill_warning(d->report, DRILL_FIX_MX, "domains without an MX host are left out"),
			      domain->name);
}

/* Direct delivery. ------------------------------------------------------------------------------------------------- */

/* True if other mail servers would see the server at this address of its name. */
static bool sends_from(const struct drill_server *s, struct view address)
{
	return json_get_bool(s->facts, "direct") && !zone_address_is_private(address) &&
	       dial_allows((enum dial_versions)json_get_number(s->facts, "outbound_ip"), address);
}

static void check_reverse_dns(struct drill_lookups *l, const struct drill_server *s, const char *address)
{
	const size_t n_failed = json_object_size(l->failed);
	struct network mapped;

	if (network_read(view_str(address), &mapped) &&
	    iprev_name(&l->source, view_of(mapped.at, sizeof(mapped.at)), &l->drill->arena).len == 0 &&
	    json_object_size(l->failed) == n_failed)
		drill_error(s->sending, "have the provider of the address set its PTR record",
			    "%s (%s) has no reverse DNS, so many receivers would refuse its mail", s->name, address);
}

static void check_source_address(struct drill_lookups *l, const struct drill_server *s, struct view address)
{
	struct drill *d = l->drill;
	const char *text = arena_str(&d->arena, zone_address_text(address, &d->arena)), *unused;
	const struct spf_sender sender = { .name = view_str(s->name), .address = address };

	check_reverse_dns(l, s, text);
	for (size_t i = 0; i < d->n_domains; i++) {
		const struct spf_question q = { &l->source, d->domains[i].ascii };

		if (d->domains[i].n_mx > 0 && spf_check_sender(&q, &sender, &d->arena, &unused) == SPF_NOT_ALLOWED)
			drill_affects(d,
				      drill_error(s->sending, "add the address to the SPF record",
						  "SPF does not allow %s (%s)", s->name, text),
				      d->domains[i].name);
	}
}

static void check_sender(struct drill_lookups *l, const struct drill_server *s)
{
	bool has_source = false;

	for (size_t i = 0; i < s->addresses.n; i++) {
		if (sends_from(s, s->addresses.at[i])) {
			check_source_address(l, s, s->addresses.at[i]);
			has_source = true;
		}
	}
	if (!has_source && json_get_bool(s->facts, "direct"))
		drill_warning(s->sending, "publish its address",
			      "%s has no public address in the DNS, so SPF and reverse DNS are not checked", s->name);
}

static void look_up_domains(struct drill_lookups *l)
{
	struct drill *d = l->drill;

	d->n_domains = directory_count(d->directory, DIRECTORY_DOMAINS);
	d->domains = arena_alloc(&d->arena, (d->n_domains + 1) * sizeof(d->domains[0]));
	for (size_t i = 0; i < d->n_domains; i++) {
		const struct view key = directory_record(d->directory, DIRECTORY_DOMAINS, i)->name;
		struct drill_domain *domain = &d->domains[i];
		struct dns_domain stored;
		struct failure why;

		if (!address_domain_forms(key, &d->arena, &domain->ascii, &domain->name))
			domain->ascii = domain->name = key;
		if (dns_table_read(d->ctx->host, domain->ascii, &d->arena, &stored, &why) == FAIL_NONE)
			domain->enforces_sts = stored.enforces_sts;
		else
			drill_error(d->report, "check and repair this node's data", "%s", why.text);
		find_mx(l, domain);
	}
}

/* The resolver is new, and so has no cache: administrators change a record, and repeat the drill. */
void drill_look_up_names(struct drill *d)
{
	struct drill_lookups l = { .drill = d, .source = { ask, &l }, .failed = json_object() };
	struct dns_settings settings = d->ctx->host->dns;

	settings.patience_ms = LOOKUP_TIMEOUT_MS;
	settings.quiet = true;
	settings.cancelled = d->ctx->host->draining;
	l.dns = dns_create(&settings);
	look_up_servers(&l);
	look_up_domains(&l);
	DRILL_EACH_SERVER(d, s) {
		if (s->fitness[ZONE_SENDER] == ZONE_FIT)
			check_sender(&l, s);
	}
	dns_destroy(&l.dns);
	json_decref(l.failed);
}
