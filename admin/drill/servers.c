/* admin/drill/servers.c - asks each server what only it knows: its ports, links and health, and whether its relays
 * accept it. */
#include "admin/drill/drill.h"
#include "admin/health/health.h"
#include "admin/remote/tasks.h"
#include "conf/conf.h"
#include "lib/base/json_get.h"
#include "lib/base/resumable.h"
#include "queue/outbound/port_check.h"
#include "queue/route.h"
#include "queue/sender_route.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

/* Relays. ---------------------------------------------------------------------------------------------------------- */

struct relay_tests {
	struct node_host *host;
	enum dial_versions versions;
	struct table_records routes;
	json_t *errors; /* by the name of each relay that was tested; "": it works */
	bool has_default, is_direct, is_stuck;

	struct route route; /* the one being tested */
	json_t *check;
};

static void await_greeting(void *tests)
{
	struct relay_tests *t = tests;
	struct dns_settings settings = t->host->dns;
	struct dial_policy policy = { .versions = t->versions, .cancel_fd = -1 };
	const struct view host = t->route.host;
	struct host_port to;

	settings.quiet = true;
	policy.dns = settings.n_servers > 0 ? dns_create(&settings) : NULL;
	(void)snprintf(to.text, sizeof(to.text), view_find(host, 0, ':') < host.len ? "[%.*s]:%u" : "%.*s:%u",
		       VIEW_FMT(host), t->route.port);
	t->check = port_check(&policy, &to, t->route.tls == ROUTE_TLS ? "submissions" : PORT_CHECK_GREETING, host);
	dns_destroy(&policy.dns);
}

/* The greeting is checked first, because test_route would wait five minutes for it. */
static enum fail test_relay(struct relay_tests *t, struct view name, struct failure *why)
{
	const struct record *r = cluster_table_find(&t->routes, name);
	enum fail f;

	if (!r || !route_read(r, &t->route))
		return fail_with(why, FAIL_NOTFOUND, "there is no such route");
	resumable_wait(await_greeting, t);
	f = json_get_text(t->check, "greeting").len > 0
		    ? t->host->test_route(t->host, name, VIEW("drill"), why)
		    : fail_with(why, FAIL_LATER, "%s", json_get_string(t->check, "error"));
	json_decref(t->check);
	return f;
}

static bool relay_works(struct relay_tests *t, struct view name)
{
	json_t *error = json_object_getn(t->errors, (const char *)name.at, name.len);
	struct failure why;

	if (!error) {
		error = json_make_text(view_str(test_relay(t, name, &why) == FAIL_NONE ? "" : why.text));
		(void)json_object_setn_new_nocheck(t->errors, (const char *)name.at, name.len, error);
	}
	return json_string_length(error) == 0;
}

static void test_rule(struct relay_tests *t, const struct via *via)
{
	bool works = via_uses(via, ROUTE_DIRECT);

	t->is_direct |= works;
	t->has_default |= view_equal(via->domain, VIA_OTHERS);
	for (unsigned i = 0; i < via->n; i++)
		works |= route_is_relay(via->routes[i].name) && relay_works(t, via->routes[i].name);
	t->is_stuck |= !works;
}

static enum fail test_rules(struct relay_tests *t, struct view table, struct failure *why)
{
	struct table_records rules = { 0 };
	const enum fail f = cluster_table_read(t->host, table, &rules, why);
	struct via via;

	for (size_t i = 0; i < rules.n && !node_host_is_draining(t->host); i++)
		if (via_read(rules.at[i], &via))
			test_rule(t, &via);
	table_records_finish(&rules);
	return f;
}

static enum fail add_routes(const struct health *h, json_t *facts, struct failure *why)
{
	struct relay_tests t = { .host = h->host, .versions = h->policy.conf->outbound_ip, .errors = json_object() };
	enum fail f = cluster_table_read(t.host, ROUTES_TABLE, &t.routes, why);

	if (f == FAIL_NONE)
		f = test_rules(&t, VIA_TABLE, why);
	if (f == FAIL_NONE)
		f = test_rules(&t, SENDER_VIA_TABLE, why);
	(void)json_object_update_new(facts, json_pack("{s:o, s:b, s:b}", "relays", t.errors, "stuck", t.is_stuck,
						      "direct", t.is_direct || !t.has_default));
	table_records_finish(&t.routes);
	return f;
}

/* Answering. ------------------------------------------------------------------------------------------------------- */

/* A port check cannot choose among the servers behind a load balancer, so each also judges its own certificate. */
static bool is_certified(const struct health *h)
{
	struct tls_context *tls = h->host->tls(h->host);
	struct tls_about about = { 0 };
	bool is = tls && tls_context_names(tls, view_str(conf_client_host(h->policy.conf)));

	buf_init(&about.issuer, SIZE_MAX);
	buf_init(&about.hosts, SIZE_MAX);
	if (is)
		tls_context_describe(tls, &about);
	buf_finish(&about.hosts);
	buf_finish(&about.issuer);
	tls_context_unref(&tls);
	return is && !about.self_signed && about.ends > h->now_s;
}

enum fail task_drill_server(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	json_t *ports = json_object(), *links = json_object();
	const struct conf *conf;
	struct health h;
	enum fail f;

	(void)request;
	health_gather(ctx->host, command_cancel(ctx), HEALTH_SERVICE, &h);
	conf = h.policy.conf;
	for (unsigned i = 0; i < h.host->n_services; i++)
		(void)json_object_set_new(ports, h.host->services[i].name, json_integer(h.host->services[i].port));
	for (unsigned i = 0; i < h.n_peers; i++)
		(void)json_object_set_new(links, node_hex(&h.peers[i].id).s, json_boolean(h.peers[i].connected));
	*answer = json_pack("{s:o, s:o, s:s?, s:b, s:s, s:i, s:b, s:i}", "ports", ports, "links", links, "client_host",
			    conf->client_host, "certified", is_certified(&h), "fault", h.n > 0 ? h.at[0].problem : "",
			    "copies", conf->copies, "takeover", conf->takeover_s != INT64_MAX, "outbound_ip",
			    conf->outbound_ip);
	f = add_routes(&h, *answer, why);
	health_finish(&h);
	return f;
}

/* Asking. ---------------------------------------------------------------------------------------------------------- */

static bool is_self(const struct drill *d, const struct drill_server *s)
{
	return node_id_equal(&s->node.id, identity_id(d->ctx->host->identity));
}

static void mark_down(struct drill *d, struct drill_server *s, const char *cause)
{
	s->is_down = true;
	drill_error(d->report, DRILL_FIX_DOWN, "%s counts as lost already: %s", s->name, cause);
	drill_error(s->loss[DRILL_COPIES], DRILL_FIX_DOWN, "it may have mail that no other server has");
}

json_t *drill_call(struct drill *d, struct drill_server *s, const char *task, json_t *request)
{
	struct remote_call call = { .task = task };
	json_t *answer = NULL;
	struct failure why;

	if (s->is_down || command_is_interrupted(d->ctx))
		return NULL;
	call.request = json_incref(request);
	if (remote_call_server(d->ctx, &s->node.id, &call, &why) == FAIL_NONE)
		answer = json_incref(call.answer);
	else
		mark_down(d, s, why.text);
	remote_call_finish(&call);
	return answer;
}

const char *drill_client_host(const struct drill_server *s)
{
	const char *shared = json_get_string(s->facts, "client_host");

	return *shared ? shared : s->name;
}

unsigned drill_port_number(const struct drill_server *s, const char *service)
{
	return (uint16_t)json_get_number(json_object_get(s->facts, "ports"), service);
}

static void ask_server(struct drill *d, struct drill_server *s)
{
	const json_t *error;
	const char *relay;

	s->facts = drill_call(d, s, "drill-server", NULL);
	if (*json_get_string(s->facts, "fault"))
		mark_down(d, s, json_get_string(s->facts, "fault"));
	json_object_foreach(json_object_get(s->facts, "relays"), relay, error) {
		if (json_string_length(error) > 0)
			(json_get_bool(s->facts, "stuck") ? drill_error : drill_warning)(
				s->sending, "check that server's firewall, and that the relay allows its address",
				"%s cannot use the relay %s: %s", s->name, relay, json_string_value(error));
	}
}

static void ask_peer(struct drill *d, struct drill_server *s, json_t *own_facts)
{
	ask_server(d, s);
	if (!s->facts)
		s->facts = json_incref(own_facts);
}

void drill_ask_servers(struct drill *d)
{
	struct drill_server *self = d->servers;

	while (!is_self(d, self))
		self++;
	ask_server(d, self);
	DRILL_EACH_SERVER(d, s) {
		if (s != self)
			ask_peer(d, s, self->facts);
	}
}
