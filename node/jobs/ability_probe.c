/* node/jobs/ability_probe.c - both ends of the call `probe`.
 *
 * The request is {"name": NAME, "ports": [{"for": "smtp", "service": "smtp-greeting", "port": 25} …]}.  The answer has
 * true or false for each `for` that could be tested and for `reverse_dns`; `seen_as`; and, of the prober itself, `nat`,
 * `greeted_ago_s` and `connected_ago_s`.  Ages are sent in place of times, since the clocks may differ. */
#include "node/jobs/ability_probe.h"

#include "conf/conf.h"
#include "conf/host.h"
#include "lib/base/clock_steady.h"
#include "lib/base/domain.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "lib/dnscheck/address.h"
#include "lib/net/own_address.h"
#include "queue/outbound/port_check.h"
#include "replicate/cluster/election.h"
#include "replicate/cluster/pass.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

#define PROBE_SERVICE    "probe"
#define SMTP_PORT        25
#define DNS_PATIENCE_MS  3000  /* for each query; ours, like the rest */
#define ANSWER_MS        60000 /* from the request to the answer */
#define SHUTDOWN_POLL_MS 200
#define TARGETS_MAX      4u  /* addresses of one server */
#define PORTS_MAX        4u  /* of one request */
#define WITNESSES_MAX    16u /* servers that are asked in one round */

/* Where a server is. ----------------------------------------------------------------------------------------------- */

struct lookups {
	struct dns *dns;
	struct arena *arena;
	bool is_silent; /* a query has failed: more would only take time */
};

struct server_place {
	struct view name;
	struct view link_address;         /* 4 or 16 bytes; empty if the link was dialled by name, or there is none */
	struct view targets[TARGETS_MAX]; /* public addresses that this host has a route to */
	size_t n_targets;
	enum ability has_reverse_dns;
	bool is_elsewhere; /* its link comes from a public address that its name does not have */
};

static void ask_dns(void *lookups, struct view name, enum dns_type type, struct arena *arena, struct dns_answer *out)
{
	struct lookups *l = lookups;

	if (l->is_silent)
		*out = (struct dns_answer){ .outcome = DNS_TEMPFAIL, .canonical = name };
	else
		dns_await(l->dns, name, type, arena, out);
	l->is_silent = out->outcome == DNS_TEMPFAIL;
}

/* A resolver of its own has no cached answer from before a record was changed. */
static struct lookups open_lookups(const struct node_host *host, struct arena *arena)
{
	struct dns_settings settings = host->dns;

	settings.patience_ms = DNS_PATIENCE_MS;
	settings.quiet = true;
	settings.cancelled = host->draining;
	return (struct lookups){ .dns = dns_create(&settings), .arena = arena };
}

static bool is_public(struct view address)
{
	return address.len > 0 && !zone_address_is_private(address);
}

static struct view read_link_address(const struct peer_status *link, struct arena *arena)
{
	char host[HOST_PORT_MAX + 1], port[6];
	struct host_port text;
	struct network address;

	if (!link || host_port_read(view_str(link->address), &text, NULL) != FAIL_NONE)
		return VIEW_NONE;
	host_port_split(&text, host, port);
	if (!network_read(view_str(host), &address))
		return VIEW_NONE;
	return arena_copy(arena, view_from(view_of(address.at, sizeof(address.at)),
					   network_is_ipv4(&address) ? NETWORK_IPV4_BITS / 8 : 0));
}

static enum ability find_reverse_dns(struct lookups *l, struct view name, const struct zone_addresses *addresses)
{
	enum ability has = addresses->silent ? ABILITY_UNKNOWN : ABILITY_NO;

	for (size_t i = 0; i < addresses->n && i < TARGETS_MAX; i++) {
		struct dns_answer names;

		if (!is_public(addresses->at[i]))
			continue;
		ask_dns(l, domain_reverse_dns(addresses->at[i], l->arena), DNS_PTR, l->arena, &names);
		if (names.outcome == DNS_TEMPFAIL || names.outcome == DNS_BOGUS)
			has = ABILITY_UNKNOWN;
		for (size_t k = 0; k < names.n; k++)
			if (view_equal(names.at[k].name, name))
				return ABILITY_YES;
	}
	return has;
}

/* Without a route, a failure would be this host's fault. */
static void add_target(struct server_place *p, struct view address)
{
	uint8_t source[16];

	if (p->n_targets < TARGETS_MAX && own_address_toward(address, source).len > 0)
		p->targets[p->n_targets++] = address;
}

/* Many senders and clients lack IPv6, so it counts only for a name without a public IPv4 address. */
static void add_targets(struct server_place *p, const struct zone_addresses *addresses)
{
	size_t len = 0;

	for (size_t i = 0; i < addresses->n && len == 0; i++)
		len = is_public(addresses->at[i]) ? addresses->at[i].len : 0; /* those of IPv4 come first */
	for (size_t i = 0; i < addresses->n; i++)
		if (addresses->at[i].len == len && is_public(addresses->at[i]))
			add_target(p, addresses->at[i]);
	if (len == 0 && !addresses->silent && is_public(p->link_address))
		add_target(p, p->link_address);
	p->is_elsewhere = is_public(p->link_address) && p->link_address.len == len &&
			  !zone_addresses_have(addresses, p->link_address);
}

static struct server_place locate_server(struct lookups *l, struct view name, const struct peer_status *link)
{
	const char *converted = dns_ascii_name(name, l->arena);
	const struct view ascii = domain_normalize(converted ? view_str(converted) : name, l->arena);
	struct server_place p = { .name = name, .link_address = read_link_address(link, l->arena) };
	struct zone_addresses addresses;

	zone_addresses_find(&(struct dns_source){ ask_dns, l }, ascii, l->arena, &addresses);
	add_targets(&p, &addresses);
	p.has_reverse_dns = find_reverse_dns(l, ascii, &addresses);
	return p;
}

static const struct peer_status *find_link(const struct election *cluster, const struct node_id *id)
{
	for (const struct peer_status *p = cluster->peers; p < cluster->peers + cluster->n_peers; p++)
		if (p->connected && node_id_equal(&p->id, id))
			return p;
	return NULL;
}

/* Checks of ports. ------------------------------------------------------------------------------------------------- */

/* Appends to a request for port_check_all.  The results of the checks with one `purpose` are combined. */
static void add_checks(json_t *checks, const struct server_place *p, const char *purpose, const char *service,
		       unsigned port)
{
	for (size_t i = 0; i < p->n_targets; i++)
		(void)json_array_append_new(checks, json_pack("{s:s, s:s, s:s, s:o}", "for", purpose, "to",
							      dial_address(p->targets[i], port).text, "service",
							      service, "name", json_make_text(p->name)));
}

/* A reply that does not name the server proves nothing: it may be busy, or have a gateway in front of it. */
static enum probe_result judge_check(const json_t *check, const json_t *result)
{
	if (strcmp(json_get_string(check, "service"), PORT_CHECK_CONNECT) == 0 &&
	    json_get_text(result, "error").len == 0)
		return PROBE_PASSED;
	if (port_greeting_names(json_get_text(result, "greeting"), json_get_text(check, "name")))
		return PROBE_PASSED;
	return json_get_bool(result, "replied") ? PROBE_UNTRIED : PROBE_FAILED;
}

static enum probe_result judge_checks(const json_t *checks, const json_t *results, const char *purpose)
{
	bool has_failed = false, is_unclear = false;

	for (size_t i = 0; i < json_array_size(results); i++) {
		const json_t *check = json_array_get(checks, i);
		const enum probe_result result = judge_check(check, json_array_get(results, i));

		if (strcmp(json_get_string(check, "for"), purpose) != 0)
			continue;
		if (result == PROBE_PASSED)
			return PROBE_PASSED;
		has_failed |= result == PROBE_FAILED;
		is_unclear |= result == PROBE_UNTRIED;
	}
	return has_failed && !is_unclear ? PROBE_FAILED : PROBE_UNTRIED;
}

static bool is_behind_nat(void)
{
	uint8_t bytes[16];
	const struct view address = own_address(bytes);

	return address.len > 0 && zone_address_is_private(address);
}

/* True if both servers may be behind one router.  Many routers do not forward connections from their own network. */
static bool may_share_router(const struct server_place *p)
{
	uint8_t bytes[16];

	return p->link_address.len > 0 && !is_public(p->link_address) && is_behind_nat() &&
	       !view_equal(own_address_toward(p->link_address, bytes), p->link_address);
}

/* Answering. ------------------------------------------------------------------------------------------------------- */

static void set_age(json_t *answer, const char *key, int64_t now_s, int64_t noted_s, int64_t passed_s)
{
	const int64_t at_s = noted_s > passed_s ? noted_s : passed_s;

	if (at_s > 0 && at_s <= now_s)
		(void)json_object_set_new(answer, key, json_integer(now_s - at_s));
}

static void describe_self(struct ability_prober *prober, json_t *answer)
{
	struct ability_table *table = prober->host->abilities;
	const int64_t now_s = clock_unix_s(prober->host->clock);

	(void)json_object_set_new(answer, "nat", json_boolean(is_behind_nat()));
	set_age(answer, "greeted_ago_s", now_s, ability_table_noted_s(table, EVIDENCE_GREETED),
		atomic_load(&prober->sends_passed_s));
	set_age(answer, "connected_ago_s", now_s, ability_table_noted_s(table, EVIDENCE_CONNECTED),
		atomic_load(&prober->accepts_passed_s));
}

static void describe_results(const struct server_place *p, const json_t *checks, const json_t *results, json_t *answer)
{
	static const char *const purposes[] = { "smtp", "imap", "peers" };
	bool has_passed = false;

	for (size_t i = 0; i < sizeof(purposes) / sizeof(purposes[0]); i++) {
		const enum probe_result result = judge_checks(checks, results, purposes[i]);

		has_passed |= result == PROBE_PASSED;
		if (result == PROBE_PASSED || (result == PROBE_FAILED && !may_share_router(p)))
			(void)json_object_set_new(answer, purposes[i], json_boolean(result == PROBE_PASSED));
	}
	/* The PTR record of an address that the server has left is of no use to it. */
	if (p->has_reverse_dns != ABILITY_UNKNOWN)
		(void)json_object_set_new(
			answer, "reverse_dns",
			json_boolean(p->has_reverse_dns == ABILITY_YES && (has_passed || !p->is_elsewhere)));
}

static enum fail probe_caller(struct node_host *host, const struct node_id *caller, const json_t *request,
			      struct arena *arena, json_t *answer, struct failure *why)
{
	const json_t *ports = json_object_get(request, "ports");
	struct lookups l = open_lookups(host, arena);
	json_t *checks = json_array(), *results = NULL;
	const struct peer_status *link;
	struct election cluster;
	struct server_place place;
	enum fail f;

	election_init(&cluster, host);
	link = find_link(&cluster, caller);
	place = locate_server(&l, json_get_text(request, "name"), link);
	dns_destroy(&l.dns);
	if (link && !link->dialled && is_public(place.link_address))
		(void)json_object_set_new(answer, "seen_as",
					  json_make_text(zone_address_text(place.link_address, arena)));
	election_finish(&cluster);
	for (size_t i = 0; i < json_array_size(ports) && i < PORTS_MAX; i++) {
		const json_t *port = json_array_get(ports, i);

		add_checks(checks, &place, json_get_string(port, "for"), json_get_string(port, "service"),
			   (uint16_t)json_get_number(port, "port"));
	}
	f = port_check_all(host, checks, &results, why);
	if (f == FAIL_NONE)
		describe_results(&place, checks, results, answer);
	json_decref(results);
	json_decref(checks);
	return f;
}

static void serve_probe(void *ctx, struct pass_conn *c, const struct pass_request *header)
{
	struct ability_prober *prober = ctx;
	json_t *request = NULL, *answer = json_object();
	struct failure why;
	struct arena arena;

	(void)header;
	arena_init(&arena);
	describe_self(prober, answer); /* first: the caller counts the ages from its request */
	if (pass_read_json(c, PASS_HEADER_MAX, &request, &why) == FAIL_NONE &&
	    probe_caller(prober->host, pass_peer(c), request, &arena, answer, &why) == FAIL_NONE &&
	    pass_write_json(c, answer, &why) == FAIL_NONE)
		pass_release(&c);
	pass_close(&c);
	json_decref(answer);
	json_decref(request);
	arena_finish(&arena);
}

void ability_probe_serve(struct ability_prober *prober)
{
	pass_serve(prober->host->pass, PROBE_SERVICE, serve_probe, prober);
}

/* Asking. ---------------------------------------------------------------------------------------------------------- */

/* Another server, during a round. */
struct witness {
	struct directory_node node;
	const struct peer_status *link; /* NULL: it has none, or enough others are asked */
	struct pass_conn *call;         /* NULL: it has declined */
	int64_t asked_s;
};

static unsigned find_service_port(const struct node_host *host, const char *name)
{
	for (const struct node_service *s = host->services; s < host->services + host->n_services; s++)
		if (strcmp(s->name, name) == 0)
			return s->port;
	return 0;
}

bool ability_probe_is_possible(const struct node_host *host)
{
	return find_service_port(host, "smtp") || find_service_port(host, "imaps") || find_service_port(host, "imap");
}

static void request_port(json_t *ports, const char *purpose, const char *service, unsigned port)
{
	if (port != 0)
		(void)json_array_append_new(
			ports, json_pack("{s:s, s:s, s:i}", "for", purpose, "service", service, "port", port));
}

/* A router or a container may map the standard port to a listener on another. */
static json_t *make_request(const struct node_host *host, const struct conf *conf)
{
	const bool has_tls = find_service_port(host, "imaps") != 0;
	const char *imap = has_tls ? "imaps" : "imap";
	const unsigned imap_port = find_service_port(host, imap), usual_imap_port = has_tls ? 993 : 143;
	json_t *ports = json_array();

	if (find_service_port(host, "smtp") != 0)
		request_port(ports, "smtp", PORT_CHECK_GREETING, SMTP_PORT);
	request_port(ports, "imap", imap, imap_port);
	if (imap_port != 0 && imap_port != usual_imap_port)
		request_port(ports, "imap", imap, usual_imap_port);
	request_port(ports, "peers", PORT_CHECK_CONNECT, host_port(conf, LISTEN_PEERS));
	return json_pack("{s:o, s:o}", "name", json_make_text(view_str(host->name)), "ports", ports);
}

static void send_request(struct node_host *host, struct witness *w, const json_t *request)
{
	const struct pass_request header = { .service = PROBE_SERVICE };
	struct failure why;

	w->asked_s = clock_unix_s(host->clock);
	if (pass_open_node(host->pass, &w->node.id, &header, &w->call, &why) == FAIL_NONE &&
	    pass_write_json(w->call, request, &why) != FAIL_NONE)
		pass_close(&w->call);
}

static enum probe_result read_result(const json_t *answer, const char *key)
{
	const json_t *value = json_object_get(answer, key);

	return json_is_true(value) ? PROBE_PASSED : json_is_false(value) ? PROBE_FAILED : PROBE_UNTRIED;
}

/* Errs toward the past by the second that rounding may have cost. */
static int64_t read_age(const json_t *answer, const char *key, int64_t asked_s)
{
	const json_int_t age_s = json_get_number(answer, key);

	return json_is_integer(json_object_get(answer, key)) && age_s >= 0 && age_s < asked_s ? asked_s - age_s - 1 : 0;
}

static struct ability_report read_report(const json_t *answer, int64_t asked_s)
{
	const json_t *reverse = json_object_get(answer, "reverse_dns");

	return (struct ability_report){
		.smtp = read_result(answer, "smtp"),
		.imap = read_result(answer, "imap"),
		.peers = read_result(answer, "peers"),
		.has_reverse_dns = json_is_true(reverse)    ? ABILITY_YES
				   : json_is_false(reverse) ? ABILITY_NO
							    : ABILITY_UNKNOWN,
		.is_behind_nat = json_get_bool(answer, "nat"),
		.greeted_s = read_age(answer, "greeted_ago_s", asked_s),
		.connected_s = read_age(answer, "connected_ago_s", asked_s),
	};
}

/* Ends the call, and returns its answer or NULL. */
static json_t *await_answer(const struct node_host *host, struct witness *w)
{
	json_t *answer = NULL;
	struct failure why;

	for (int waited_ms = 0; w->call && waited_ms < ANSWER_MS && !node_host_is_draining(host);
	     waited_ms += SHUTDOWN_POLL_MS)
		if (pass_await_input(w->call, SHUTDOWN_POLL_MS))
			(pass_read_json(w->call, PASS_HEADER_MAX, &answer, &why) == FAIL_NONE ? pass_release
											      : pass_close)(&w->call);
	pass_close(&w->call);
	return answer;
}

/* Fills in what this server can find out about the others by itself. */
static enum fail probe_witnesses(struct node_host *host, const struct conf *conf, const struct witness *witnesses,
				 struct arena *arena, struct ability_probes *out, struct failure *why)
{
	struct lookups l = open_lookups(host, arena);
	json_t *checks = json_array(), *results = NULL;
	enum fail f;

	for (size_t i = 0; i < out->n_peers; i++) {
		const struct witness *w = &witnesses[i];
		const struct server_place p = locate_server(&l, w->node.name, w->link);
		const bool is_target = w->call && out->peers[i].abilities.accepts != ABILITY_NO && p.n_targets > 0;

		out->peers[i].has_reverse_dns = p.has_reverse_dns;
		if (is_target && dial_allows(conf->outbound_ip, p.targets[0]) && !may_share_router(&p))
			add_checks(checks, &p, node_hex(&w->node.id).s, PORT_CHECK_GREETING, SMTP_PORT);
	}
	dns_destroy(&l.dns);
	f = port_check_all(host, checks, &results, why);
	for (size_t i = 0; i < out->n_peers; i++)
		out->peers[i].smtp = judge_checks(checks, results, node_hex(&witnesses[i].node.id).s);
	json_decref(results);
	json_decref(checks);
	return f;
}

/* Returns the other servers, and begins `out` with what is known of them. */
static struct witness *list_witnesses(const struct election *cluster, struct arena *arena, struct ability_probes *out)
{
	const size_t n_nodes = directory_count(cluster->directory, DIRECTORY_NODES);
	struct witness *all = arena_alloc(arena, (n_nodes + 1) * sizeof(all[0]));
	unsigned n_linked = 0;

	*out = (struct ability_probes){ .peers = arena_alloc(arena, (n_nodes + 1) * sizeof(out->peers[0])),
					.seen_as = arena_alloc(arena, (n_nodes + 1) * sizeof(out->seen_as[0])) };
	for (size_t i = 0; i < n_nodes; i++) {
		struct witness w = {};

		if (!directory_node_at(cluster->directory, i, &w.node) || !directory_node_is_server(&w.node) ||
		    node_id_equal(&w.node.id, identity_id(cluster->host->identity)))
			continue;
		w.link = n_linked < WITNESSES_MAX ? find_link(cluster, &w.node.id) : NULL;
		n_linked += w.link != NULL;
		out->peers[out->n_peers] =
			(struct ability_peer){ .abilities = ability_table_get(cluster->host->abilities, &w.node.id),
					       .is_dialled = w.link && w.link->dialled };
		all[out->n_peers++] = w;
	}
	return all;
}

static enum fail check_links_lasted(struct node_host *host, const struct witness *witnesses, size_t n,
				    struct failure *why)
{
	struct election now;
	enum fail f = FAIL_NONE;

	election_init(&now, host);
	for (const struct witness *w = witnesses; w < witnesses + n; w++) {
		const struct peer_status *link = find_link(&now, &w->node.id);

		if (w->link && !(link && link->since == w->link->since))
			f = fail_with(why, FAIL_LATER, "the link to %.*s has broken", VIEW_FMT(w->node.name));
	}
	election_finish(&now);
	return f;
}

static void collect_reports(struct node_host *host, struct witness *witnesses, struct arena *arena,
			    struct ability_probes *out)
{
	for (size_t i = 0; i < out->n_peers; i++) {
		json_t *answer = await_answer(host, &witnesses[i]);
		const struct view seen_as = json_get_text(answer, "seen_as");

		out->peers[i].report = read_report(answer, witnesses[i].asked_s);
		out->seen_as[i] = network_read(seen_as, &(struct network){}) ? arena_copy(arena, seen_as) : VIEW_NONE;
		out->n_reports += answer != NULL;
		if (!answer) /* it may have gone down, or the path to it */
			out->peers[i].smtp = PROBE_UNTRIED;
		json_decref(answer);
	}
}

enum fail ability_probe_round(struct node_host *host, struct arena *arena, struct ability_probes *out,
			      struct failure *why)
{
	struct conf *conf = node_host_conf(host);
	json_t *request = make_request(host, conf);
	struct witness *witnesses;
	struct election cluster;
	enum fail f;

	election_init(&cluster, host);
	witnesses = list_witnesses(&cluster, arena, out);
	for (size_t i = 0; i < out->n_peers; i++)
		if (witnesses[i].link)
			send_request(host, &witnesses[i], request);
	f = probe_witnesses(host, conf, witnesses, arena, out, why);
	collect_reports(host, witnesses, arena, out);
	if (f == FAIL_NONE)
		f = check_links_lasted(host, witnesses, out->n_peers, why);
	election_finish(&cluster);
	json_decref(request);
	conf_unref(&conf);
	return f;
}
