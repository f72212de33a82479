#include "services/dns/dns_check.h"

#include <stdlib.h>

#include "conf/conf.h"
#include "lib/base/limits.h"
#include "lib/base/progname.h"
#include "lib/base/user_input.h"
#include "lib/net/host_port.h"
#include "lib/net/own_address.h"
#include "queue/route.h"
#include "queue/sender_route.h"
#include "services/dns/dns_table.h"
#include "services/dns/host_roles.h"
#include "services/dns/mta_sts.h"
#include "services/dns/our_domain.h"
#include "services/dns/preset.h"
#include "services/system/cluster_table.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

#define PATIENCE_MS  5000 /* per query: a user is waiting */
#define SILENCES_MAX 2    /* consecutive unanswered queries before giving up */

/* The state of one check. */
struct looking {
	struct node_host *host;
	struct cancel cancel;
	struct arena *arena;
	struct zone_facts facts;
	struct tls_context *tls;
	struct dns *dns;
	unsigned silences;
	uint8_t address[16]; /* facts.address */
};

/* The hosts. ------------------------------------------------------------------------------------------------------- */

struct view dns_check_host_name(struct view name, struct arena *arena)
{
	struct view typed = typed_name(arena_copy(arena, name), arena), ascii, utf8;

	return address_domain_forms(typed, arena, &ascii, &utf8) ? ascii : typed;
}

/* False for names such as "localhost" and "mail", which other hosts cannot resolve. */
static bool is_public(struct view name)
{
	return view_find(name, 0, '.') < name.len && !view_starts(name, VIEW("localhost."));
}

/* Returns the public address that a node has registered (services/dns/dns_upkeep.h), or nothing. */
static struct view reported_address(const struct record *r, struct arena *arena)
{
	struct view address = VIEW_NONE;
	struct buf bytes;

	buf_init(&bytes, 16);
	if (r && buf_unhex(&bytes, record_value(r, "address")) && (bytes.len == 4 || bytes.len == 16))
		address = arena_copy(arena, buf_view(&bytes));
	buf_finish(&bytes);
	return address;
}

/* Returns the host of HOST:PORT if that is an IP address, or nothing. */
static struct view literal_address(struct view text, struct arena *arena)
{
	char host[HOST_PORT_MAX + 1], port[sizeof("65535")];
	struct host_port address;

	if (host_port_read(text, &address, NULL) != FAIL_NONE)
		return VIEW_NONE;
	host_port_split(&address, host, port);
	return zone_address_read(view_str(host), arena);
}

/* They are among a member's peer addresses; this node also knows its own source addresses. */
static void find_lan_addresses(struct node_host *h, const struct directory_node *m, struct arena *arena,
			       struct zone_host *out)
{
	struct view *found = arena_alloc(arena, (NODE_ADDRESSES_MAX + 2) * sizeof(found[0]));
	size_t n = 0;

	for (unsigned i = 0; i < m->n_addresses; i++)
		found[n++] = literal_address(m->addresses[i], arena);
	if (node_id_equal(&m->id, identity_id(h->identity))) {
		found[n++] = own_address_of_version(4, arena_alloc(arena, 16));
		found[n++] = own_address_of_version(16, arena_alloc(arena, 16));
	}
	out->lan = found;
	for (size_t i = 0; i < n; i++)
		if (zone_address_is_private(found[i]))
			found[out->n_lan++] = found[i];
}

static const struct record *find_registration(const struct table_records *nodes, const struct directory_node *m)
{
	return cluster_table_find(nodes, view_str(node_hex(&m->id).s));
}

/* A node without a cluster is not in its directory.  False: the record is damaged. */
static bool member_at(struct node_host *h, const struct directory *d, size_t i, struct directory_node *out)
{
	*out = (struct directory_node){ .id = *identity_id(h->identity), .name = view_str(h->name) };
	return directory_count(d, DIRECTORY_NODES) == 0 || directory_node_at(d, i, out);
}

/* Fills in `hosts` with the members that store all users, and returns their number. */
static size_t add_members(struct node_host *h, const struct directory *d, const struct table_records *nodes,
			  struct arena *arena, struct zone_host *hosts)
{
	const size_t n_members = directory_count(d, DIRECTORY_NODES);
	struct abilities *abilities = arena_alloc(arena, (n_members + 1) * sizeof(abilities[0]));
	size_t n = 0;

	for (size_t i = 0; i < n_members || i == 0; i++) {
		const struct record *r;
		struct directory_node m;
		struct view name;

		if (!member_at(h, d, i, &m) || m.left || m.n_grants > 0)
			continue;
		name = dns_check_host_name(m.name, arena);
		if (!is_public(name))
			continue;
		r = find_registration(nodes, &m);
		hosts[n] = (struct zone_host){ .name = name,
					       .takes_mail = m.n_addresses > 0,
					       .address = reported_address(r, arena),
					       .is_unlisted = r && record_has(r, DNS_UNLISTED_KEY, VIEW("yes")) };
		find_lan_addresses(h, &m, arena, &hosts[n]);
		abilities[n++] = abilities_of_record(r);
	}
	host_roles_assign(hosts, abilities, n);
	return n;
}

static void list_departed(const struct directory *d, const struct table_records *nodes, struct arena *arena,
			  struct zone_facts *out)
{
	struct zone_host *departed =
		arena_alloc(arena, (directory_count(d, DIRECTORY_NODES) + 1) * sizeof(departed[0]));

	out->departed = departed;
	out->n_departed = 0;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		struct directory_node m;

		if (directory_node_at(d, i, &m) && m.left && m.n_grants == 0 && is_public(m.name))
			departed[out->n_departed++] =
				(struct zone_host){ .name = dns_check_host_name(m.name, arena),
						    .address = reported_address(find_registration(nodes, &m), arena) };
	}
}

static int compare_hosts(const void *a, const void *b)
{
	return view_compare(((const struct zone_host *)a)->name, ((const struct zone_host *)b)->name);
}

static enum fail list_hosts(struct node_host *h, const struct table_records *nodes, struct arena *arena,
			    struct zone_facts *out, struct failure *why)
{
	struct directory *d = h->directory(h);
	struct zone_host *hosts = arena_alloc(arena, (directory_count(d, DIRECTORY_NODES) + 1) * sizeof(hosts[0]));
	const size_t n = add_members(h, d, nodes, arena, hosts);

	out->self = dns_check_host_name(view_str(h->name), arena);
	qsort(hosts, n, sizeof(hosts[0]), compare_hosts);
	list_departed(d, nodes, arena, out);
	directory_unref(&d);
	out->hosts = hosts;
	out->n_hosts = n;
	return n > 0 ? FAIL_NONE
		     : fail_with(
			       why, FAIL_REFUSED,
			       "other servers cannot resolve the host name %s; in %s, set a fully qualified name: name = mail.example.org; then: %s",
			       h->name, h->conf_path, called_restart());
}

struct view dns_check_client_host(struct node_host *host, struct arena *arena)
{
	struct conf *conf = node_host_conf(host);
	const struct view name = conf->client_host ? arena_copy(arena, view_str(conf->client_host)) : VIEW_NONE;

	conf_unref(&conf);
	return name;
}

enum fail dns_check_find_hosts(struct node_host *host, struct arena *arena, struct zone_facts *out, struct failure *why)
{
	struct table_records nodes = { 0 };
	enum fail f = cluster_table_read(host, DNS_NODES_TABLE, &nodes, why);

	out->client_host = dns_check_client_host(host, arena);
	if (f == FAIL_NONE)
		f = list_hosts(host, &nodes, arena, out, why);
	table_records_finish(&nodes);
	return f;
}

bool dns_check_is_closed(struct node_host *host)
{
	const struct zone_host *self = NULL;
	struct zone_facts facts = {};
	struct failure why;
	struct arena arena;
	bool is_closed;

	arena_init(&arena);
	if (dns_check_find_hosts(host, &arena, &facts, &why) == FAIL_NONE)
		self = zone_find_host(&facts, facts.self);
	is_closed = self && self->fitness[ZONE_SERVER] == ZONE_UNFIT && self->fitness[ZONE_RECEIVER] != ZONE_FIT;
	arena_finish(&arena);
	return is_closed;
}

static void add_source(struct zone_facts *f, const struct conf *conf, struct view address)
{
	for (size_t i = 0; i < f->n_sources; i++)
		if (view_equal(f->sources[i], address))
			return;
	if (address.len > 0 && dial_allows(conf->outbound_ip, address))
		f->sources[f->n_sources++] = address;
}

/* A node that listens only on loopback is a test installation, whose name is not expected to match its host. */
static void find_sources(struct looking *l)
{
	struct conf *conf;

	if (l->host->n_services == 0)
		return;
	conf = node_host_conf(l->host);
	l->facts.sources = arena_alloc(l->arena, (2 + OWN_ADDRESSES_NOTED_MAX) * sizeof(struct view));
	add_source(&l->facts, conf, own_address_of_version(4, arena_alloc(l->arena, 16)));
	add_source(&l->facts, conf, own_address_of_version(16, arena_alloc(l->arena, 16)));
	for (unsigned i = 0; i < OWN_ADDRESSES_NOTED_MAX; i++)
		add_source(&l->facts, conf, own_address_of_noted_route(i, arena_alloc(l->arena, 16)));
	conf_unref(&conf);
}

static void find_services(struct looking *l)
{
	/* Maps service names in the configuration to those of SRV records. */
	static const struct {
		const char *service, *name;
	} public[] = {
		{ "imap", "imap" },
		{ "imaps", "imaps" },
		{ "submission", "submission" },
		{ "submissions", "submissions" },
		{ "pop3", "pop3" },
		{ "pop3s", "pop3s" },
		{ "sieve", "sieve" },
		{ "https", "autodiscover" }, /* Outlook's */
		{ "https", "caldavs" },      /* RFC 6764 3; clients find the path at /.well-known/ */
		{ "https", "carddavs" },
	};
	const size_t n_public = sizeof(public) / sizeof(public[0]);
	const struct node_host *h = l->host;
	struct zone_service *out = arena_alloc(l->arena, (h->n_services * n_public + 1) * sizeof(out[0]));

	l->facts.services = out;
	for (unsigned i = 0; i < h->n_services; i++) {
		l->facts.serves_pages = l->facts.serves_pages || strcmp(h->services[i].name, "https") == 0;
		for (size_t k = 0; k < n_public; k++)
			if (strcmp(h->services[i].name, public[k].service) == 0)
				out[l->facts.n_services++] =
					(struct zone_service){ public[k].name, h->services[i].port };
	}
}

static bool fits_certificate(void *ctx, struct view tlsa)
{
	return tls_context_fits(ctx, tlsa);
}

static void find_certificate(struct looking *l)
{
	uint8_t *tlsa = arena_alloc(l->arena, TLSA_KEY_LEN);

	l->tls = l->host->tls(l->host);
	if (!l->tls)
		return;
	tls_context_tlsa(l->tls, tlsa);
	l->facts.tlsa = view_of(tlsa, TLSA_KEY_LEN);
	l->facts.certificate = l->tls;
	l->facts.certificate_fits = fits_certificate;
}

/* Routes and keys. ------------------------------------------------------------------------------------------------- */

/* A relay on the node's own host sends from that host. */
static void add_relay(struct looking *l, const struct table_records *routes, struct view name, struct zone_relay *out)
{
	const struct record *r = cluster_table_find(routes, name);
	struct route route;

	if (!r || !route_read(r, &route) || route.tls == ROUTE_OFF) {
		l->facts.direct = true;
		return;
	}
	for (size_t i = 0; i < l->facts.n_relays; i++)
		if (view_equal(out[i].name, name))
			return;
	out[l->facts.n_relays] = (struct zone_relay){ .name = arena_copy(l->arena, name) };
	out[l->facts.n_relays].include = view_str(preset_spf(route.preset, &out[l->facts.n_relays].own_sender));
	l->facts.n_relays++;
}

/* A relay for the senders of one domain does not belong in the SPF record of another. */
static enum fail add_sender_relays(struct looking *l, const struct table_records *routes, struct zone_relay *out,
				   struct failure *why)
{
	struct table_records rules = { 0 };
	const enum fail f = cluster_table_read(l->host, SENDER_VIA_TABLE, &rules, why);
	struct via via;

	for (size_t i = 0; i < rules.n && f == FAIL_NONE; i++)
		if (via_read(rules.at[i], &via) && view_equal(sender_route_domain(via.domain), l->facts.domain))
			for (unsigned k = 0; k < via.n; k++)
				add_relay(l, routes, via.routes[k].name, out);
	table_records_finish(&rules);
	return f;
}

static enum fail find_relays(struct looking *l, struct failure *why)
{
	struct table_records routes = { 0 }, uses = { 0 };
	enum fail f = cluster_table_read(l->host, ROUTES_TABLE, &routes, why);
	struct zone_relay *relays;
	bool others = false;
	struct via via;

	if (f == FAIL_NONE)
		f = cluster_table_read(l->host, VIA_TABLE, &uses, why);
	relays = arena_alloc(l->arena, (routes.n + 1) * sizeof(relays[0]));
	l->facts.relays = relays;
	for (size_t i = 0; i < uses.n && f == FAIL_NONE; i++) {
		if (!via_read(uses.at[i], &via))
			continue;
		others = others || view_equal(via.domain, VIA_OTHERS);
		for (unsigned k = 0; k < via.n; k++)
			add_relay(l, &routes, via.routes[k].name, relays);
	}
	if (f == FAIL_NONE)
		f = add_sender_relays(l, &routes, relays, why);
	l->facts.direct = l->facts.direct || !others;
	table_records_finish(&routes);
	table_records_finish(&uses);
	return f;
}

/* Includes recently retired keys: messages signed with them are still in transit. */
static enum fail find_keys(struct looking *l, struct failure *why)
{
	int64_t now = clock_unix_s(l->host->clock);
	struct table_records records = { 0 };
	enum fail f = cluster_table_read(l->host, DKIM_TABLE, &records, why);
	struct zone_key *keys = arena_alloc(l->arena, (records.n + 1) * sizeof(keys[0]));
	struct signing_key k;

	l->facts.keys = keys;
	for (size_t i = 0; i < records.n && f == FAIL_NONE; i++) {
		struct zone_key *out = &keys[l->facts.n_keys];

		if (!signing_key_read(records.at[i], &k) || !view_equal_nocase(k.domain, l->facts.domain) ||
		    (k.until != 0 && k.until + KEY_RECORD_S < now))
			continue;
		out->selector = arena_copy(l->arena, k.selector);
		out->signs = signing_key_is_active(&k);
		f = our_domain_dkim_record(&k, l->arena, &out->record, why);
		l->facts.n_keys++;
	}
	table_records_finish(&records);
	return f;
}

static enum fail find_facts(struct looking *l, const char *word, struct failure *why)
{
	enum fail f = our_domain_find(l->host, word, l->arena, &l->facts.domain, why);
	struct mta_sts_policy policy;

	l->facts.keys_are_coming = f == FAIL_NONE && !cluster_table_await(l->host, l->cancel, DKIM_TABLE);
	if (f == FAIL_NONE)
		f = find_relays(l, why);
	if (f == FAIL_NONE)
		f = find_keys(l, why);
	if (f == FAIL_NONE)
		f = dns_check_find_hosts(l->host, l->arena, &l->facts, why);
	if (f == FAIL_NONE)
		f = mta_sts_policy(l->host, word, l->arena, &policy, why);
	if (f != FAIL_NONE)
		return f;
	l->facts.sts_id = policy.id;
	l->facts.address = own_address(l->address);
	find_sources(l);
	find_services(l);
	find_certificate(l);
	return FAIL_NONE;
}

/* The DNS. --------------------------------------------------------------------------------------------------------- */

static void ask(void *ctx, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	struct looking *l = ctx;

	if (l->silences >= SILENCES_MAX || node_host_is_draining(l->host) || cancel_is_set(l->cancel)) {
		*out = (struct dns_answer){ .outcome = DNS_TEMPFAIL, .canonical = name };
		return;
	}
	dns_await(l->dns, name, type, arena, out);
	l->silences = out->outcome == DNS_TEMPFAIL ? l->silences + 1 : 0;
}

/* Uses no cache from earlier commands: users change a record and check again. */
static struct dns_source open_resolver(struct looking *l, const atomic_bool *cancelled)
{
	struct dns_settings settings = l->host->dns;

	settings.patience_ms = PATIENCE_MS;
	settings.quiet = true;
	settings.cancelled = cancelled;
	l->dns = dns_create(&settings);
	return (struct dns_source){ ask, l };
}

bool dns_check_is_wanted(const struct node_host *host)
{
	return host->n_services > 0 || host->dns.n_servers > 0;
}

static enum fail use_facts(struct looking *l, dns_check_use *use, void *arg, struct failure *why)
{
	const struct dns_source resolver = open_resolver(l, l->host->draining);
	const enum fail f = use(arg, &resolver, &l->facts, why);

	dns_destroy(&l->dns);
	return f;
}

enum fail dns_check_with_hosts(struct node_host *host, struct cancel cancel, struct arena *arena, dns_check_use *use,
			       void *arg, struct failure *why)
{
	struct looking l = { .host = host, .cancel = cancel, .arena = arena };
	const enum fail f = dns_check_find_hosts(host, arena, &l.facts, why);

	return f == FAIL_NONE ? use_facts(&l, use, arg, why) : f;
}

enum fail dns_check_with_facts(struct node_host *host, struct cancel cancel, const char *word, struct arena *arena,
			       dns_check_use *use, void *arg, struct failure *why)
{
	struct looking l = { .host = host, .cancel = cancel, .arena = arena };
	enum fail f = find_facts(&l, word, why);

	if (f == FAIL_NONE)
		f = use_facts(&l, use, arg, why);
	tls_context_unref(&l.tls);
	return f;
}

enum fail dns_check_run(struct node_host *host, struct cancel cancel, const char *word, const atomic_bool *cancelled,
			struct dns_check *out, struct failure *why)
{
	struct looking l = { .host = host, .cancel = cancel, .arena = &out->arena };
	enum fail f;

	*out = (struct dns_check){ 0 };
	arena_init(&out->arena);
	f = find_facts(&l, word, why);
	if (f == FAIL_NONE) {
		const struct dns_source resolver = open_resolver(&l, cancelled);

		out->domain = l.facts.domain;
		out->first = zone_check(&resolver, &l.facts, l.arena);
		dns_destroy(&l.dns);
		out->silent = l.silences >= SILENCES_MAX;
	}
	tls_context_unref(&l.tls);
	return f;
}

void dns_check_finish(struct dns_check *c)
{
	arena_finish(&c->arena);
}
