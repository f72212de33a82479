/* admin/commands/cluster/site_move_settings.c - the steps that make the new server like the old one: settings,
 * listeners, routes, the backup's directory, and the certificate. */
#include "admin/commands/cluster/departure.h"
#include "admin/commands/cluster/site_move_steps.h"
#include "admin/commands/node/config.h"
#include "admin/unattended.h"
#include "conf/conf_store.h"
#include "lib/base/json_get.h"
#include "queue/route.h"
#include "services/system/cluster_table.h"
#include "services/system/node_report.h"

#include "lib/base/banned.h"

/* Returns the new server's answer to SUCCESSOR_QUERY; NULL if there is none, and the step then waits. */
static json_t *ask_new_server(struct site_move_round *r)
{
	struct cluster_answers answers;
	json_t *answer;

	cluster_query(r->host, SUCCESSOR_QUERY, NULL, &answers);
	answer = json_deep_copy(departure_find_answer(&answers, &r->move.to));
	for (unsigned i = 0; !answer && i < answers.n; i++) {
		if (answers.at[i].json || strcmp(answers.at[i].node, r->to) != 0)
			continue;
		site_move_wait(r, "%s does not answer: %s", r->to, answers.at[i].why.text);
		site_move_fix(r, "remove the cause; the move tries again by itself");
	}
	if (!answer && json_array_size(r->waits) == 0)
		site_move_wait(r, "%s is not connected", r->to);
	cluster_answers_finish(&answers);
	return answer;
}

static void put_listed(struct buf *list, const char *word)
{
	buf_printf(list, "%s%s", list->len > 0 ? ", " : "", word);
}

static bool names_loopback(struct view text)
{
	return view_search(text, 0, VIEW("localhost")) != SIZE_MAX ||
	       view_search(text, 0, VIEW("127.0.0.")) != SIZE_MAX || view_search(text, 0, VIEW("[::1]")) != SIZE_MAX ||
	       view_equal(text, VIEW("::1"));
}

/* Settings. -------------------------------------------------------------------------------------------------------- */

/* Other servers keep the settings that they have. */
static bool import_file(struct site_move_round *r)
{
	struct directory_node node;
	unsigned servers = 0;

	for (size_t i = 0; i < directory_count(r->directory, DIRECTORY_NODES); i++)
		servers += directory_node_at(r->directory, i, &node) && !node.left && node.n_grants == 0;
	return site_move_run(
		r, (const char *const[]){ "config", "import", servers > 2 ? "--node" : NULL, r->to_id, NULL });
}

static bool starts_with_any(const struct conf_key *key, const char *const *prefixes)
{
	while (*prefixes && !view_starts(view_str(key->name), view_str(*prefixes)))
		prefixes++;
	return *prefixes != NULL;
}

/* The names of the keys that need the administrator. */
struct settings_left {
	struct buf for_shell; /* a browser may not store them */
	struct buf own;       /* they are for this host alone */
	struct buf local;     /* they name a program on this host */
};

static void sort_key(struct site_move_round *r, struct config_call *c, const struct conf_key *key,
		     struct settings_left *out)
{
	static const char *const with_files[] = { "tls.", "oauth.", "ldap.", NULL };
	static const char *const with_programs[] = { "spam.rspamd", "spam.milters", "ldap.url", NULL };
	const struct conf_resolved ours = conf_store_resolve(&c->table, &r->move.from, c->conf, key, &c->arena);
	const struct conf_resolved theirs = conf_store_resolve(&c->table, &r->move.to, NULL, key, &c->arena);
	const bool is_comparable = !key->is_secret && !c->conf->in_file[key->index].adds;
	const bool is_missing =
		theirs.source == CONF_FROM_DEFAULT ||
		(theirs.source == CONF_FROM_CLUSTER && is_comparable && !view_equal(ours.value, theirs.value));

	if (starts_with_any(key, with_programs) &&
	    (names_loopback(ours.value) || view_search(ours.value, 0, VIEW("unix:")) != SIZE_MAX))
		put_listed(&out->local, key->name);
	if (ours.source < CONF_FROM_NODE || !is_missing)
		return;
	if (ours.source == CONF_FROM_NODE || (key->scope == CONF_IN_FILE && starts_with_any(key, with_files)))
		put_listed(&out->own, key->name);
	else if (key->scope == CONF_BY_COMMAND && site_move_web_user(r).len > 0)
		put_listed(&out->for_shell, key->name);
}

static void name_keys(struct site_move_round *r, const struct settings_left *left)
{
	if (left->own.len > 0)
		site_move_note(
			r,
			"these settings of the old server are not carried over; set them on the new one if it needs them: %.*s",
			VIEW_FMT(buf_view(&left->own)));
	if (left->local.len > 0)
		site_move_note(r, "these settings name a program on the old host, which the new one needs too: %.*s",
			       VIEW_FMT(buf_view(&left->local)));
	if (left->for_shell.len == 0)
		return;
	site_move_wait(r, "a browser may not copy these settings from the configuration file: %.*s",
		       VIEW_FMT(buf_view(&left->for_shell)));
	site_move_fix(r, "continue the move in a shell on the old server: %s site move", called());
}

static void check_keys(struct site_move_round *r)
{
	struct settings_left left;
	struct unattended u;
	struct config_call c;
	struct failure why;
	const enum fail f =
		config_call_init(&c, unattended_init(&u, r->host, r->cancel), &(struct command_args){ 0 }, &why);

	buf_init(&left.for_shell, SIZE_MAX);
	buf_init(&left.own, SIZE_MAX);
	buf_init(&left.local, SIZE_MAX);
	for (unsigned i = 0; f == FAIL_NONE && i < conf_key_count(); i++) {
		const struct conf_key key = conf_key_at(i);

		sort_key(r, &c, &key, &left);
	}
	if (f == FAIL_NONE)
		name_keys(r, &left);
	else
		site_move_wait(r, "%s", why.text);
	buf_finish(&left.local);
	buf_finish(&left.own);
	buf_finish(&left.for_shell);
	config_call_finish(&c);
}

/* What stays with the old host. ------------------------------------------------------------------------------------ */

static void check_listeners(struct site_move_round *r)
{
	json_t *answer = ask_new_server(r);
	struct buf missing;

	buf_init(&missing, SIZE_MAX);
	for (unsigned i = 0; answer && i < r->host->n_services; i++)
		if (!json_object_get(json_object_get(answer, "services"), r->host->services[i].name))
			put_listed(&missing, r->host->services[i].name);
	if (missing.len > 0) {
		site_move_wait(r, "%s does not listen for %.*s", r->to, VIEW_FMT(buf_view(&missing)));
		site_move_fix(r, "add that to the section `listen` of its configuration file, and restart it");
	}
	buf_finish(&missing);
	json_decref(answer);
}

static void check_routes(struct site_move_round *r)
{
	struct table_records routes = { 0 };
	struct failure why;
	struct route route;

	if (cluster_table_read(r->host, ROUTES_TABLE, &routes, &why) != FAIL_NONE)
		site_move_wait(r, "%s", why.text);
	for (size_t i = 0; i < routes.n; i++) {
		if (!route_read(routes.at[i], &route) ||
		    !(names_loopback(route.host) || view_equal_nocase(route.host, view_str(r->host->name))))
			continue;
		site_move_wait(r, "the route %.*s leads to a relay on the old host", VIEW_FMT(route.name));
		site_move_fix(r, "change or remove the route; if the new server can use it as it is, skip this step");
	}
	table_records_finish(&routes);
}

static void check_backup(struct site_move_round *r)
{
	struct failure why;

	if (departure_check_backup(r->host, &r->move.from, &why) == FAIL_NONE)
		return;
	site_move_wait(r, "%s", why.text);
	site_move_fix(r,
		      "copy or mount that directory at the same path on the new host, or choose another backup target");
}

void site_move_take_settings(struct site_move_round *r)
{
	if (import_file(r))
		check_keys(r);
	if (r->memory->stays)
		return;
	check_listeners(r);
	check_routes(r);
	check_backup(r);
}

/* The certificate. ------------------------------------------------------------------------------------------------- */

/* The new server's own health checks know why it has none. */
static void explain_certificate(struct site_move_round *r, const json_t *answer)
{
	json_t *report = node_report_read(r->host, &r->move.to);
	const json_t *finding;
	size_t i;

	if (!json_get_bool(answer, "acme"))
		site_move_fix(
			r, "install one there, or let the servers order their certificates: %s config set tls.acme yes",
			called());
	json_array_foreach(json_object_get(report, "health"), i, finding) {
		if (!view_starts(json_get_text(finding, "name"), VIEW("certificate-")))
			continue;
		site_move_wait(r, "%s: %s", r->to, json_get_string(finding, "problem"));
		site_move_fix(r, "%s", json_get_string(finding, "fix"));
	}
	json_decref(report);
}

/* The new server's certificate need only be as good as the old one's. */
void site_move_take_certificate(struct site_move_round *r)
{
	json_t *theirs = ask_new_server(r), *ours = departure_describe_self(r->host);
	const char *name = json_get_string(ours, "certified");

	if (theirs && json_get_bool(ours, "trusted") && !json_get_bool(theirs, "trusted")) {
		site_move_wait(r, "%s has no certificate from a CA yet", r->to);
		explain_certificate(r, theirs);
	} else if (theirs && name[0] && strcmp(name, json_get_string(theirs, "certified")) != 0) {
		site_move_wait(r, "%s has no certificate for %s yet", r->to, name);
		explain_certificate(r, theirs);
	}
	json_decref(ours);
	json_decref(theirs);
}
