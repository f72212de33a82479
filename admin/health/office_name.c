#include "admin/health/office_name.h"

#include <netinet/in.h>
#include <pthread.h>

#include "admin/commands/node/certificate.h"
#include "admin/health/checks.h"
#include "admin/health/monitor.h"
#include "conf/host.h"
#include "lib/base/clock_steady.h"
#include "lib/base/domain.h"
#include "lib/base/fiber.h"
#include "lib/base/json_get.h"
#include "lib/base/periodic.h"
#include "lib/dnscheck/address.h"
#include "lib/net/dns_local.h"
#include "lib/net/own_address.h"
#include "queue/outbound/port_check.h"
#include "replicate/cluster/abilities.h"
#include "services/system/node_host.h"
#include "services/system/node_report.h"

#include "lib/base/banned.h"

#define CHECK_S    30   /* between checks; ours */
#define RECHECK_MS 1000 /* that a command waits for one; ours: a router answers from its own entry at once */
#define REPORT_KEY "router_entry"

enum entry_state { ENTRY_UNKNOWN, ENTRY_RIGHT, ENTRY_MISSING, ENTRY_PARTIAL, ENTRY_WRONG };

static const char *const state_names[] = {
	[ENTRY_UNKNOWN] = "unknown", [ENTRY_RIGHT] = "right", [ENTRY_MISSING] = "missing",
	[ENTRY_PARTIAL] = "partial", [ENTRY_WRONG] = "wrong",
};

/* What the router should answer. */
struct wanted_entry {
	char name[SMTP_DOMAIN_MAX + 1];
	char address[INET_ADDRSTRLEN];
	struct node_service imap;
};

/* What it does answer. */
struct entry_check {
	struct wanted_entry wanted;
	enum entry_state state;
	char reached[INET6_ADDRSTRLEN]; /* an address of the name that leads to an office server; or "" */
	char found[INET6_ADDRSTRLEN];   /* one that does not; or "" */
};

struct office_watch {
	struct node_host *host;
	struct periodic *job;
	pthread_mutex_t lock; /* protects the fields below */
	struct fiber_cond checked;
	struct entry_check last;
	uint64_t n_begun, n_ended; /* checks */
};

/* The entry that is wanted. ---------------------------------------------------------------------------------------- */

static bool is_unreachable(const struct node_host *host, const struct node_id *server)
{
	return ability_table_get(host->abilities, server).serves == ABILITY_NO;
}

/* Returns the private IPv4 address at which the listener accepts clients, or nothing. */
static struct view private_address_of(const struct listener *l, uint8_t out[16])
{
	const struct sockaddr_in *v4 = (const struct sockaddr_in *)&l->address;
	const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)&l->address;
	struct view address = VIEW_NONE;

	if (l->address.ss_family == AF_INET && v4->sin_addr.s_addr != htonl(INADDR_ANY))
		address = view_of(&v4->sin_addr, sizeof(v4->sin_addr));
	else if (l->address.ss_family == AF_INET ||
		 (l->address.ss_family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&v6->sin6_addr)))
		address = own_address_of_version(sizeof(v4->sin_addr), out);
	if (address.len == 0 || address.at[0] == IN_LOOPBACKNET)
		return VIEW_NONE;
	return zone_address_is_private(address) ? address : VIEW_NONE;
}

static bool find_imap_address(const struct conf *conf, enum listener_kind kind, struct wanted_entry *out)
{
	unsigned n;
	const struct listener *l = conf_listeners(conf, kind, &n);

	for (unsigned i = 0; i < n; i++) {
		uint8_t own[16];
		const struct view a = private_address_of(&l[i], own);

		if (a.len == 0)
			continue;
		(void)snprintf(out->address, sizeof(out->address), "%u.%u.%u.%u", a.at[0], a.at[1], a.at[2], a.at[3]);
		out->imap = (struct node_service){ listener_kind_name(kind), host_port(conf, kind) };
		return true;
	}
	return false;
}

/* An entry for a server's own name would cut the office off from that server.  `no-client-host` advises another name.
 */
static bool is_name_of_member(const struct directory *d, struct view name)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && !n.left && view_equal_nocase(n.name, name))
			return true;
	return false;
}

/* False: this is no office server, or the servers share no name. */
static bool find_wanted(struct node_host *host, struct wanted_entry *out)
{
	struct directory *d;
	struct conf *conf;
	bool is_wanted;

	if (!host->health || !is_unreachable(host, identity_id(host->identity)))
		return false;
	conf = node_host_conf(host);
	d = host->directory(host);
	is_wanted = conf->client_host && !is_name_of_member(d, view_str(conf->client_host)) &&
		    (find_imap_address(conf, LISTEN_IMAPS, out) || find_imap_address(conf, LISTEN_IMAP, out));
	if (is_wanted)
		(void)snprintf(out->name, sizeof(out->name), "%s", conf->client_host);
	directory_unref(&d);
	conf_unref(&conf);
	return is_wanted;
}

/* True if a mail domain or a server is at or below the name. */
static bool encloses_our_names(const struct directory *d, struct view name)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_DOMAINS); i++)
		if (domain_is_within(directory_record(d, DIRECTORY_DOMAINS, i)->name, name))
			return true;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && !n.left && domain_is_within(n.name, name))
			return true;
	return false;
}

/* Without `local`, dnsmasq forwards the lookups for AAAA.  But that line also hides all other records of the name, and
 * of the names below it. */
static json_t *dnsmasq_lines(const struct directory *d, const char *name, const char *address)
{
	json_t *lines = json_pack("[o]", json_sprintf("host-record=%s,%s", name, address));

	if (!encloses_our_names(d, view_str(name)))
		(void)json_array_append_new(lines, json_sprintf("local=/%s/", name));
	return lines;
}

/* Checking it. ----------------------------------------------------------------------------------------------------- */

static bool names_office_server(struct node_host *host, struct view greeting)
{
	struct directory *d = host->directory(host);
	struct directory_node n;
	bool names = false;

	for (size_t i = 0; !names && i < directory_count(d, DIRECTORY_NODES); i++)
		names = directory_node_at(d, i, &n) && !n.left && is_unreachable(host, &n.id) &&
			port_greeting_names(greeting, n.name);
	directory_unref(&d);
	return names;
}

/* Another private address may be just as good: a second interface, the host of a container, or a second server. */
static bool leads_to_office_server(struct node_host *host, const struct wanted_entry *wanted, struct view address)
{
	json_t *ports = json_pack("[{s:s, s:s, s:s}]", "to", dial_address(address, wanted->imap.port).text, "service",
				  wanted->imap.name, "name", wanted->name);
	json_t *results = NULL;
	struct failure why;
	const bool leads = port_check_all(host, ports, &results, &why) == FAIL_NONE &&
			   names_office_server(host, json_get_text(json_array_get(results, 0), "greeting"));

	json_decref(results);
	json_decref(ports);
	return leads;
}

/* A router may also answer with a public IPv6 address of this host. */
static bool is_local(struct view address)
{
	uint8_t own[16];

	return zone_address_is_private(address) || view_equal(own_address_toward(address, own), address);
}

static void check_entry(struct office_watch *w, struct entry_check *c)
{
	const struct dns_source router = dns_local_source(periodic_stop_flag(w->job));
	struct zone_addresses answer;
	bool has_wrong = false;
	struct arena arena;

	arena_init(&arena);
	zone_addresses_find(&router, view_str(c->wanted.name), &arena, &answer);
	for (const struct view *a = answer.at; a < answer.at + answer.n && !has_wrong; a++) {
		const char *text = arena_str(&arena, zone_address_text(*a, &arena));
		const bool leads_here = strcmp(text, c->wanted.address) == 0 ||
					(is_local(*a) && leads_to_office_server(w->host, &c->wanted, *a));
		char *kept = leads_here ? c->reached : c->found;

		has_wrong = zone_address_is_private(*a) && !leads_here;
		if (!kept[0] || has_wrong)
			(void)snprintf(kept, INET6_ADDRSTRLEN, "%s", text);
	}
	c->state = has_wrong                      ? ENTRY_WRONG
		   : !c->reached[0]               ? ENTRY_MISSING
		   : c->found[0] || answer.silent ? ENTRY_PARTIAL
						  : ENTRY_RIGHT;
	arena_finish(&arena);
}

static void run_check(void *ctx)
{
	struct office_watch *w = ctx;
	struct entry_check c = {};

	pthread_mutex_lock(&w->lock);
	w->n_begun++;
	pthread_mutex_unlock(&w->lock);
	if (find_wanted(w->host, &c.wanted))
		check_entry(w, &c);
	pthread_mutex_lock(&w->lock);
	w->last = c;
	w->n_ended++;
	fiber_cond_broadcast(&w->checked);
	pthread_mutex_unlock(&w->lock);
}

struct office_watch *office_watch_start(struct node_host *host)
{
	const struct periodic_job job = { .name = "office-name", .interval_s = CHECK_S, .run = run_check };
	struct office_watch *w = mem_zalloc(sizeof(*w));

	w->host = host;
	pthread_mutex_init(&w->lock, NULL);
	scheduler_add(host->scheduler, job, w, &w->job);
	return w;
}

void office_watch_destroy(struct office_watch **w)
{
	pthread_mutex_destroy(&(*w)->lock);
	mem_free(*w);
	*w = NULL;
}

void office_name_recheck(struct node_host *host)
{
	const int64_t deadline_ms = clock_system_steady_ms() + RECHECK_MS;
	struct wanted_entry wanted;
	struct office_watch *w;
	uint64_t n_earlier;

	if (!find_wanted(host, &wanted))
		return;
	w = health_monitor_office(host->health);
	pthread_mutex_lock(&w->lock);
	n_earlier = w->n_begun;
	periodic_wake(w->job);
	while (w->n_ended <= n_earlier && fiber_cond_wait(&w->checked, &w->lock, deadline_ms))
		continue;
	pthread_mutex_unlock(&w->lock);
}

/* Sets *out to the last check, unless that was of another name or address.  False: as find_wanted. */
static bool read_check(struct node_host *host, struct entry_check *out)
{
	struct office_watch *w;

	*out = (struct entry_check){};
	if (!find_wanted(host, &out->wanted))
		return false;
	w = health_monitor_office(host->health);
	pthread_mutex_lock(&w->lock);
	if (strcmp(w->last.wanted.name, out->wanted.name) == 0 &&
	    strcmp(w->last.wanted.address, out->wanted.address) == 0)
		*out = w->last;
	else
		periodic_wake(w->job);
	pthread_mutex_unlock(&w->lock);
	return true;
}

/* Telling the administrator. --------------------------------------------------------------------------------------- */

static const char *address_to_enter(const struct entry_check *c)
{
	return c->reached[0] ? c->reached : c->wanted.address;
}

static bool is_certified(struct node_host *host, const char *name)
{
	struct tls_context *tls = host->tls(host);
	const bool is = tls && !certificate_is_self_signed(tls) && tls_context_names(tls, view_str(name));

	tls_context_unref(&tls);
	return is;
}

/* Returns NULL unless this is an office server. */
static json_t *own_entry(const struct health *h)
{
	struct entry_check c;

	if (!read_check(h->host, &c))
		return NULL;
	return json_pack("{s:s, s:s, s:o, s:s, s:s?, s:b}", "name", c.wanted.name, "address", address_to_enter(&c),
			 "dnsmasq", dnsmasq_lines(h->directory, c.wanted.name, address_to_enter(&c)), "state",
			 state_names[c.state], "found", c.found[0] ? c.found : NULL, "certified",
			 (int)is_certified(h->host, c.wanted.name));
}

void office_name_add_to_report(const struct health *h, json_t *report)
{
	json_t *entry = own_entry(h);

	if (entry)
		(void)json_object_set_new(report, REPORT_KEY, entry);
}

static void add_entry(json_t *entries, json_t *entry, struct view node, json_t *is_self)
{
	if (!json_is_array(json_object_get(entry, "dnsmasq")))
		return;
	(void)json_object_set_new(entry, "node", json_make_text(node));
	(void)json_object_set_new(entry, "self", is_self);
	(void)json_array_append(entries, entry);
}

json_t *office_name_entries(const struct health *h)
{
	json_t *entries = json_array(), *own = own_entry(h);

	add_entry(entries, own, view_str(h->host->name), json_true());
	json_decref(own);
	for (const struct peer_status *p = h->peers; p < h->peers + h->n_peers; p++) {
		json_t *report = p->connected ? node_report_read(h->host, &p->id) : NULL;
		struct directory_node n;

		if (directory_node(h->directory, &p->id, &n))
			add_entry(entries, json_object_get(report, REPORT_KEY), n.name, json_false());
		json_decref(report);
	}
	return entries;
}

void office_name_print(struct command_ctx *ctx, const struct health *h)
{
	json_t *entries = office_name_entries(h);
	struct buf line, plain;
	const json_t *e;
	size_t i;

	buf_init(&line, SIZE_MAX);
	buf_init(&plain, SIZE_MAX);
	json_array_foreach(entries, i, e) {
		buf_clear(&line);
		buf_printf(&line, "router entry for %s: %s at %s (%s)", json_get_string(e, "node"),
			   json_get_string(e, "name"), json_get_string(e, "address"), json_get_string(e, "state"));
		printable_put(&plain, buf_view(&line));
		buf_putc(&plain, '\n');
	}
	ctx->out(ctx, buf_view(&plain));
	buf_finish(&plain);
	buf_finish(&line);
	json_decref(entries);
}

static struct health_finding *report_problem(struct health *h, const struct entry_check *c)
{
	const char *name = c->wanted.name;
	struct health_finding *f;

	if (c->state == ENTRY_MISSING)
		return health_report(
			h, HEALTH_OFFICE_NAME, VIEW_NONE,
			"in the office, %s does not lead to this server, so mail clients there stop working "
			"while the Internet connection is down",
			name);
	if (c->state == ENTRY_PARTIAL)
		return health_report(h, HEALTH_OFFICE_NAME, VIEW_NONE,
				     "the office's router still passes some lookups of %s to the Internet, so mail "
				     "clients may be slow to connect while the Internet connection is down",
				     name);
	f = health_report(h, HEALTH_OFFICE_NAME, VIEW_NONE,
			  "the entry for %s in the office's router is out of date: it has the address %s, but this "
			  "server has %s, so mail clients in the office cannot reach it",
			  name, c->found, address_to_enter(c));
	f->severity =
		HEALTH_WARNING; /* these clients cannot read the advice, and the other servers would not show it */
	return f;
}

void health_check_office_name(struct health *h)
{
	struct entry_check c;
	const json_t *line;
	struct buf quoted;
	json_t *lines;
	size_t i;

	if (!read_check(h->host, &c) || c.state == ENTRY_UNKNOWN || c.state == ENTRY_RIGHT)
		return;
	lines = dnsmasq_lines(h->directory, c.wanted.name, address_to_enter(&c));
	buf_init(&quoted, SIZE_MAX);
	json_array_foreach(lines, i, line)
		buf_printf(&quoted, "%s`%s`", i > 0 ? " and " : "", json_string_value(line));
	health_fix(h, report_problem(h, &c),
		   "%sin the router, enter the name %s with the address %s, and give this server a fixed DHCP lease; "
		   "for dnsmasq: %.*s",
		   is_certified(h->host, c.wanted.name) ? "" : "wait for this server's certificate; then, ",
		   c.wanted.name, address_to_enter(&c), VIEW_FMT(buf_view(&quoted)));
	buf_finish(&quoted);
	json_decref(lines);
}
