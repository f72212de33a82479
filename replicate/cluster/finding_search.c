/* replicate/cluster/finding_search.c - where a node looks for its site (finding.h).
 *
 * In this order, until a server is found:
 *   1. the addresses at which a different node has answered;
 *   2. the name that mail clients were given, as the servers' records have it;
 *   3. the MX hosts and the IMAP host (RFC 6186) of its users' domains, then of other domains;
 *   4. the hosts of the servers' addresses, then of former servers'.
 * From step 2 on, each address of a host is tried at the servers' peer ports and at the default port. */
#include <arpa/inet.h>

#include "lib/net/dial.h"
#include "replicate/cluster/finding.h"
#include "replicate/cluster/reach.h"

#include "lib/base/banned.h"

#define DEFAULT_PEER_PORT 2525u /* as `posthorn init` writes it */
#define LOOKUP_MS         5000  /* ours, like the rest */
#define DOMAINS_MAX       8u
#define HOSTS_MAX         24u /* names, and as many addresses */
#define PORTS_MAX         3u
#define DNS_FAILURES_MAX  4u /* in a row; then the node is probably offline, and asks no more */

/* What was tried already. */
struct tried {
	struct view at[HOSTS_MAX];
	unsigned n;
};

struct search_walk {
	struct finding_search *search;
	struct directory *directory;
	struct dns *dns;
	unsigned dns_failures;
	struct arena arena;
	struct tried domains, names, addresses;
	unsigned ports[PORTS_MAX], n_ports;
};

static bool is_over(const struct search_walk *w)
{
	return w->search->has_found || atomic_load(w->search->is_canceled);
}

/* Adds `text`.  False: it was there, or `max` are. */
static bool begin_try(struct search_walk *w, struct tried *t, struct view text, unsigned max)
{
	if (is_over(w) || text.len == 0 || t->n == max)
		return false;
	for (unsigned i = 0; i < t->n; i++)
		if (view_equal(t->at[i], text))
			return false;
	t->at[t->n++] = arena_copy(&w->arena, text);
	return true;
}

static struct dns_answer look_up(struct search_walk *w, struct view name, enum dns_type type)
{
	struct dns_answer answer = { .outcome = DNS_TEMPFAIL };

	if (is_over(w) || w->dns_failures == DNS_FAILURES_MAX)
		return answer;
	dns_ask(w->dns, name, type, &w->arena, &answer);
	w->dns_failures = answer.outcome == DNS_TEMPFAIL ? w->dns_failures + 1 : 0;
	return answer;
}

/* Hosts. ----------------------------------------------------------------------------------------------------------- */

/* Domains without mail often have an MX record that leads to the asking host itself. */
static bool is_this_host(struct view address)
{
	struct network n = { .at = { [10] = 0xff, 0xff }, .bits = 128 };
	static const uint8_t zeros[16];

	memcpy(n.at + sizeof(n.at) - address.len, address.at, address.len);
	return network_has_loopback(&n) || memcmp(address.at, zeros, address.len) == 0;
}

/* `address` has 4 or 16 bytes. */
static void try_address(struct search_walk *w, struct view address)
{
	if (is_this_host(address) || !begin_try(w, &w->addresses, address, HOSTS_MAX))
		return;
	for (unsigned i = 0; i < w->n_ports && !is_over(w); i++) {
		const struct host_port to = dial_address(address, w->ports[i]);

		finding_ask(w->search, &to);
	}
}

static void try_name(struct search_walk *w, struct view name)
{
	static const enum dns_type types[] = { DNS_A, DNS_AAAA };

	if (!begin_try(w, &w->names, name, HOSTS_MAX))
		return;
	for (size_t t = 0; t < sizeof(types) / sizeof(types[0]); t++) {
		const struct dns_answer answer = look_up(w, name, types[t]);

		if (answer.outcome != DNS_FOUND && answer.outcome != DNS_NO_DATA)
			return;
		for (size_t i = 0; i < answer.n; i++)
			try_address(w, answer.at[i].data);
	}
}

static void try_host_of(struct search_walk *w, const struct host_port *address)
{
	char host[HOST_PORT_MAX + 1], port[6];
	uint8_t ip[16];

	host_port_split(address, host, port);
	if (inet_pton(AF_INET, host, ip) == 1)
		try_address(w, view_of(ip, 4));
	else if (inet_pton(AF_INET6, host, ip) == 1)
		try_address(w, view_of(ip, 16));
	else
		try_name(w, view_str(host));
}

/* Domains. --------------------------------------------------------------------------------------------------------- */

static void try_targets(struct search_walk *w, struct view name, enum dns_type type)
{
	const struct dns_answer answer = look_up(w, name, type);

	for (size_t i = 0; i < answer.n; i++)
		try_name(w, answer.at[i].name);
}

static void try_domain(struct search_walk *w, struct view domain)
{
	char service[SMTP_DOMAIN_MAX + sizeof("_imaps._tcp.")];

	if (!begin_try(w, &w->domains, domain, DOMAINS_MAX))
		return;
	(void)snprintf(service, sizeof(service), "_imaps._tcp.%.*s", VIEW_FMT(domain));
	try_targets(w, domain, DNS_MX);
	try_targets(w, view_str(service), DNS_SRV);
}

static void try_domains(struct search_walk *w)
{
	const struct directory *d = w->directory;
	struct directory_node me;
	const size_t n_lines = directory_node(d, identity_id(w->search->host->identity), &me) ? me.record->n : 0;

	for (size_t i = 0; i < n_lines; i++) {
		const struct record_line *line = &me.record->lines[i];
		struct view address =
			view_equal(line->key, VIEW("grant")) ? directory_address(d, line->value) : VIEW_NONE;

		(void)view_cut(&address, '@');
		try_domain(w, address);
	}
	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
		try_domain(w, directory_record(d, DIRECTORY_DOMAINS, i)->name);
}

/* Servers. --------------------------------------------------------------------------------------------------------- */

typedef void server_visitor(struct search_walk *w, const struct directory_node *n);

/* Visits the other full nodes: the members, then those that have left. */
static void visit_servers(struct search_walk *w, server_visitor *visit)
{
	const size_t count = directory_count(w->directory, DIRECTORY_NODES);

	for (size_t i = 0; i < 2 * count; i++) {
		const bool wants_former = i >= count;
		struct directory_node n;

		if (directory_node_at(w->directory, i % count, &n) && n.n_grants == 0 && n.left == wants_former &&
		    !node_id_equal(&n.id, identity_id(w->search->host->identity)))
			visit(w, &n);
	}
}

static void add_port(struct search_walk *w, unsigned port, unsigned max)
{
	for (unsigned i = 0; i < w->n_ports; i++)
		if (w->ports[i] == port)
			return;
	if (w->n_ports < max)
		w->ports[w->n_ports++] = port;
}

static void add_ports_of(struct search_walk *w, const struct directory_node *n)
{
	struct host_port at[NODE_ADDRESSES_MAX];

	for (unsigned i = 0, count = reach_member(n, at); i < count; i++) {
		char host[HOST_PORT_MAX + 1], port[6];
		uint64_t number;

		host_port_split(&at[i], host, port);
		if (view_decimal(view_str(port), UINT16_MAX, &number))
			add_port(w, (unsigned)number, PORTS_MAX - 1); /* leaves room for the default */
	}
}

static void try_client_host_of(struct search_walk *w, const struct directory_node *n)
{
	if (!n->left)
		try_name(w, record_value(n->record, REACH_CLIENT_HOST_KEY));
}

static void try_hosts_of(struct search_walk *w, const struct directory_node *n)
{
	struct host_port at[NODE_ADDRESSES_MAX];

	for (unsigned i = 0, count = reach_member(n, at); i < count; i++)
		try_host_of(w, &at[i]);
}

/* The search has a resolver of its own, because a laptop's name servers change with its network. */
void finding_run_search(struct finding_search *s)
{
	struct search_walk w = { .search = s };
	struct dns_settings dns = s->host->dns;

	for (unsigned i = 0; i < s->leads.n && !is_over(&w); i++)
		finding_ask(s, &s->leads.at[i]);
	if (is_over(&w))
		return;
	dns.patience_ms = LOOKUP_MS;
	dns.cancelled = s->is_canceled;
	dns.quiet = true;
	w.dns = dns_create(&dns);
	w.directory = s->host->directory(s->host);
	arena_init(&w.arena);
	visit_servers(&w, add_ports_of);
	add_port(&w, DEFAULT_PEER_PORT, PORTS_MAX);
	visit_servers(&w, try_client_host_of);
	try_domains(&w);
	visit_servers(&w, try_hosts_of);
	arena_finish(&w.arena);
	directory_unref(&w.directory);
	dns_destroy(&w.dns);
}
