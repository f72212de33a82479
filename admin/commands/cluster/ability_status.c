#include "admin/commands/cluster/ability_status.h"

#include "lib/base/json_get.h"
#include "replicate/cluster/abilities.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

/* The names of the servers that may have an ability, separated by " or ". */
struct able_servers {
	struct buf accepting, sending;
};

/* From the records, since a stopped node has no copy in memory. */
static struct abilities find_abilities(const struct table_records *records, const struct directory_node *n)
{
	return abilities_of_record(cluster_table_find(records, view_str(node_hex(&n->id).s)));
}

static void add_name(struct buf *names, struct view name)
{
	buf_puts(names, names->len > 0 ? " or " : "");
	printable_put(names, name);
}

static void find_able_servers(const struct directory *d, const struct table_records *records, struct able_servers *out)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		if (!directory_node_at(d, i, &n) || !directory_node_is_server(&n))
			continue;
		if (find_abilities(records, &n).accepts != ABILITY_NO)
			add_name(&out->accepting, n.name);
		if (find_abilities(records, &n).sends != ABILITY_NO)
			add_name(&out->sending, n.name);
	}
}

static void put_way(struct buf *b, const char *verb, enum ability a, const struct buf *others)
{
	if (a == ABILITY_YES)
		buf_printf(b, "%s directly", verb);
	else if (a == ABILITY_UNKNOWN)
		buf_printf(b, "%s directly if port 25 is open", verb);
	else if (others->len > 0)
		buf_printf(b, "%s through %.*s", verb, VIEW_FMT(buf_view(others)));
	else
		buf_printf(b, "%s through no server", verb);
}

static json_t *summarize(struct abilities a, const struct able_servers *able)
{
	const bool needs_no_port = a.accepts == ABILITY_NO && a.serves == ABILITY_NO && able->accepting.len > 0;
	const bool has_one_way =
		a.accepts == a.sends &&
		(a.accepts != ABILITY_NO || view_equal(buf_view(&able->accepting), buf_view(&able->sending)));
	struct buf b;
	json_t *text;

	if (a.accepts == ABILITY_UNKNOWN && a.serves == ABILITY_UNKNOWN && a.sends == ABILITY_UNKNOWN)
		return json_null();
	buf_init(&b, SIZE_MAX);
	buf_puts(&b, needs_no_port ? "needs no open port; " : "");
	put_way(&b, has_one_way ? "mail comes and goes" : "mail comes", a.accepts, &able->accepting);
	if (!has_one_way)
		put_way(&b, ", and goes", a.sends, &able->sending);
	if (a.sends == ABILITY_NO && !needs_no_port)
		buf_puts(&b, "; to send directly, it needs outbound port 25 and reverse DNS for its name");
	text = json_make_text(buf_view(&b));
	buf_finish(&b);
	return text;
}

json_t *ability_status_json(struct node_host *host, const struct directory *d)
{
	json_t *status = json_object();
	struct table_records records = {};
	struct able_servers able;
	struct directory_node n;
	struct failure why;
	const bool is_checked = ability_table_is_checked(host->abilities); /* first, or the records could be older */
	const enum fail f = cluster_table_read(host, DNS_NODES_TABLE, &records, &why);

	buf_init(&able.accepting, SIZE_MAX);
	buf_init(&able.sending, SIZE_MAX);
	find_able_servers(d, &records, &able);
	for (size_t i = 0; f == FAIL_NONE && i < directory_count(d, DIRECTORY_NODES); i++) {
		struct abilities a;
		json_t *server;

		if (!directory_node_at(d, i, &n) || !directory_node_is_server(&n))
			continue;
		a = find_abilities(&records, &n);
		server = json_pack("{s:s, s:s, s:s, s:o}", "accepts", ability_name(a.accepts), "serves",
				   ability_name(a.serves), "sends", ability_name(a.sends), "summary",
				   summarize(a, &able));
		if (node_id_equal(&n.id, identity_id(host->identity)))
			(void)json_object_set_new(server, "checked", json_boolean(is_checked));
		(void)json_object_set_new(status, node_hex(&n.id).s, server);
	}
	buf_finish(&able.sending);
	buf_finish(&able.accepting);
	table_records_finish(&records);
	return status;
}

void ability_status_print(struct command_ctx *ctx, const struct directory *d, const json_t *status)
{
	struct directory_node n;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++) {
		const json_t *server = directory_node_at(d, i, &n) ? json_object_get(status, node_hex(&n.id).s) : NULL;

		if (json_get_text(server, "summary").len == 0)
			continue;
		printable_put(&b, n.name);
		buf_printf(&b, ": %s.\n  From the Internet: accepts mail: %s; serves clients: %s.  Sends mail: %s.\n",
			   json_get_string(server, "summary"), json_get_string(server, "accepts"),
			   json_get_string(server, "serves"), json_get_string(server, "sends"));
	}
	ctx->out(ctx, buf_view(&b));
	buf_finish(&b);
}
