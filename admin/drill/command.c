/* admin/drill/command.c - `cluster drill`: runs the steps (drill.h), adds the backup, and prints the report. */
#include <stdlib.h>

#include "admin/backup/state.h"
#include "admin/drill/drill.h"
#include "admin/health/checks.h"
#include "admin/placement/names.h"
#include "conf/conf.h"
#include "lib/base/json_get.h"
#include "lib/base/units.h"
#include "services/dns/dns_check.h"

#include "lib/base/banned.h"

#define LISTED_DEFAULT 20u

static const char *const area_names[DRILL_AREAS] = {
	[DRILL_RECEIVE] = "receive", [DRILL_READ] = "read", [DRILL_SEND] = "send", [DRILL_COPIES] = "copies"
};

/* The report. ------------------------------------------------------------------------------------------------------ */

static void note_abilities(struct drill *d, struct drill_server *s)
{
	const struct zone_host *h = zone_find_host(&d->hosts, view_str(s->name));

	s->abilities = ability_table_get(d->ctx->host->abilities, &s->node.id);
	if (h)
		memcpy(s->fitness, h->fitness, sizeof(s->fitness));
}

static void add_server(struct drill *d, const struct directory_node *node)
{
	struct drill_server *s = &d->servers[d->n_servers++];

	s->node = *node;
	s->name = arena_str(&d->arena, dns_check_host_name(node->name, &d->arena));
	note_abilities(d, s);
	s->sending = drill_section_create();
	for (unsigned area = 0; area < DRILL_AREAS; area++) {
		s->loss[area] = drill_section_create();
		if (area != DRILL_COPIES)
			(void)json_object_set_new(s->loss[area], "names", json_array());
	}
}

static int compare_servers(const void *a, const void *b)
{
	return strcmp(((const struct drill_server *)a)->name, ((const struct drill_server *)b)->name);
}

static void list_servers(struct drill *d)
{
	const size_t n = directory_count(d->directory, DIRECTORY_NODES);
	struct directory_node node = { .id = *identity_id(d->ctx->host->identity),
				       .name = view_str(d->ctx->host->name) };
	json_t *others = json_array();

	d->servers = arena_alloc(&d->arena, (n + 1) * sizeof(d->servers[0]));
	if (n == 0)
		add_server(d, &node);
	for (size_t i = 0; i < n; i++) {
		if (!directory_node_at(d->directory, i, &node) || node.left)
			continue;
		if (directory_node_is_server(&node))
			add_server(d, &node);
		else
			(void)json_array_append_new(others, json_make_text(node.name));
	}
	qsort(d->servers, d->n_servers, sizeof(d->servers[0]), compare_servers);
	(void)json_object_set_new(d->report, "not_counted", others);
}

static void check_backup_target(const struct drill *d, const struct backups *b)
{
	DRILL_EACH_SERVER(d, s) {
		if (b->place.address[0] == '/' && view_equal(b->by, view_str(node_hex(&s->node.id).s)))
			drill_warning(s->loss[DRILL_COPIES], "keep the backup on another host",
				      "the backup is in its directory %s, and may be lost with it", b->place.address);
	}
}

/* No failover needs the backup, so its problems are warnings. */
static void add_backup(const struct drill *d)
{
	struct failure why;
	struct backups b;
	struct health h;
	size_t first;

	health_gather(d->ctx->host, command_cancel(d->ctx), HEALTH_SERVICE, &h);
	first = h.n;
	health_check_backups(&h);
	for (size_t i = first; i < h.n; i++)
		drill_warning(d->report, h.at[i].fix, "%s", h.at[i].problem);
	(void)json_object_set_new(d->report, "backup",
				  h.backup_age_s < 0
					  ? json_null()
					  : json_pack("{s:o, s:I}", "time", json_make_time(h.now_s - h.backup_age_s),
						      "age_s", (json_int_t)h.backup_age_s));
	health_finish(&h);
	if (backups_read(d->ctx->host, &b, &why) == FAIL_NONE) /* a failure is among those findings */
		check_backup_target(d, &b);
	backups_finish(&b);
}

static void add_losses(const struct drill *d)
{
	json_t *losses = json_array();

	DRILL_EACH_SERVER(d, s) {
		json_t *loss = json_pack("{s:o}", "name", json_make_text(s->node.name));
		bool is_ok = true;

		for (unsigned area = 0; area < DRILL_AREAS; area++) {
			is_ok &= json_get_bool(s->loss[area], "ok");
			(void)json_object_set(loss, area_names[area], s->loss[area]);
		}
		(void)json_object_set_new(loss, "ok", json_boolean(is_ok));
		(void)json_array_append_new(losses, loss);
		if (!is_ok)
			(void)json_object_set_new(d->report, "ok", json_false());
	}
	(void)json_object_set_new(d->report, "servers", losses);
}

static void make_report(struct drill *d)
{
	struct failure why;
	const enum fail f = dns_check_find_hosts(d->ctx->host, &d->arena, &d->hosts, &why);

	if (f != FAIL_NONE && f != FAIL_REFUSED)
		drill_error(d->report, "check and repair this node's data", "%s", why.text);
	list_servers(d);
	drill_ask_servers(d);
	drill_look_up_names(d);
	drill_check_ports(d);
	DRILL_EACH_SERVER(d, s)
		drill_judge_loss(d, s);
	drill_compare_accounts(d);
	add_backup(d);
	add_losses(d);
}

/* Text. ------------------------------------------------------------------------------------------------------------ */

static void put_findings(struct buf *b, const char *indent, const json_t *section)
{
	const json_t *finding;
	size_t i;

	json_array_foreach(json_object_get(section, "findings"), i, finding) {
		const json_t *affected = json_object_get(finding, "affected");
		const size_t count = (size_t)json_get_number(finding, "count");

		buf_printf(b, "%s%s: ", indent, json_get_string(finding, "severity"));
		printable_put(b, json_get_text(finding, "problem"));
		buf_puts(b, json_array_size(affected) > 0 ? ": " : "");
		placement_put_names(b, affected);
		if (count > json_array_size(affected))
			buf_printf(b, " (%zu in all; to list them: -n %zu)", count, count);
		buf_printf(b, "\n%s  fix: %s\n", indent, json_get_string(finding, "fix"));
	}
}

static void put_loss(struct buf *b, const struct drill_server *s)
{
	buf_puts(b, "If ");
	printable_put(b, s->node.name);
	buf_puts(b, " is lost:\n");
	for (unsigned area = 0; area < DRILL_AREAS; area++) {
		const json_t *names = json_object_get(s->loss[area], "names");
		const bool is_ok = json_get_bool(s->loss[area], "ok");

		buf_printf(b, "  %-8s %s", area_names[area], is_ok ? "ok" : "FAILS");
		if (json_array_size(names) > 0)
			buf_puts(b, is_ok ? ", at " : "; still reachable at ");
		placement_put_names(b, names);
		buf_putc(b, '\n');
		put_findings(b, "           ", s->loss[area]);
	}
	buf_putc(b, '\n');
}

static void print_report(const struct drill *d)
{
	const json_t *backup = json_object_get(d->report, "backup"),
		     *others = json_object_get(d->report, "not_counted");
	struct buf b;

	buf_init(&b, SIZE_MAX);
	DRILL_EACH_SERVER(d, s)
		put_loss(&b, s);
	put_findings(&b, "", d->report);
	if (json_array_size(others) > 0) {
		buf_puts(&b, "Laptops and thin nodes are not counted: ");
		placement_put_names(&b, others);
		buf_putc(&b, '\n');
	}
	if (json_is_object(backup))
		buf_printf(&b, "The last backup was made %s ago.\n",
			   units_duration(json_get_number(backup, "age_s")).s);
	buf_puts(&b, json_get_bool(d->report, "ok") ? "The cluster would survive the loss of any one server.\n"
						    : "The drill has found errors.\n");
	d->ctx->out(d->ctx, buf_view(&b));
	buf_finish(&b);
}

/* The command. ----------------------------------------------------------------------------------------------------- */

static void drill_finish(struct drill *d)
{
	for (size_t i = 0; i < d->n_servers; i++) {
		json_decref(d->servers[i].facts);
		json_decref(d->servers[i].checks);
		json_decref(d->servers[i].sending);
		for (unsigned area = 0; area < DRILL_AREAS; area++)
			json_decref(d->servers[i].loss[area]);
	}
	mem_free(d->ports);
	json_decref(d->report);
	arena_finish(&d->arena);
	conf_unref(&d->conf);
	directory_unref(&d->directory);
}

static int run_and_print(struct drill *d, bool as_json)
{
	struct command_ctx *ctx = d->ctx;
	struct directory_node self;

	if (!ctx->host->facts)
		return command_error(ctx, "the node is not running; start it: %s", called_start());
	if (directory_count(d->directory, DIRECTORY_NODES) > 0 &&
	    !(directory_node(d->directory, identity_id(ctx->host->identity), &self) && directory_node_is_server(&self)))
		return command_error(ctx, "this node is not one of the cluster's servers; run the drill on a server");
	make_report(d);
	if (command_is_interrupted(ctx))
		return command_error(ctx, "the command was canceled");
	if (as_json)
		(void)command_json(ctx, json_incref(d->report));
	else
		print_report(d);
	return json_get_bool(d->report, "ok") ? COMMAND_DONE : COMMAND_FAILED;
}

static int run_cluster_drill(struct command_ctx *ctx, const struct command_args *args)
{
	struct drill d = { .ctx = ctx,
			   .directory = ctx->host->directory(ctx->host),
			   .conf = node_host_conf(ctx->host),
			   .listed_max = args->given[OPTION_COUNT] ? args->count : LISTED_DEFAULT,
			   .report = drill_section_create() };
	int code;

	arena_init(&d.arena);
	code = run_and_print(&d, args->given[OPTION_JSON]);
	drill_finish(&d);
	return code;
}

COMMAND(cluster_drill, "cluster drill", HELP_CLUSTER, NO_HOLDER,
	.run = run_cluster_drill,
	.options = TAKES(OPTION_COUNT, OPTION_JSON),
	.web = { WEB_ADMINS, .is_slow = true },
	.audit.is_exempt = true,
	.summary = "show what would fail if a server were lost",
	.details = "Checks the DNS, ports, certificates, relays and the copies of all mail, and\n"
		   "changes nothing.  Exits with 1 if something would fail, or cannot be checked.\n"
		   "A finding lists 20 users or domains, or N.  The node must be running.");
