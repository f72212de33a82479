/* admin/commands/node/config.c - `config list`, `config get` and `config log`. */
#include "admin/commands/node/config.h"

#include "conf/conf_store.h"
#include "mailbox/system_account.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define KEY_WIDTH 28

static const char *const source_names[] = { "default", "cluster", "node", "file" };
static const char *const scope_names[] = { "file", "command", "browser" };

static void list_nodes(struct config_call *c)
{
	const struct node_host *host = c->ctx->host;
	const struct node_id *me = identity_id(host->identity);
	const size_t n =
		directory_holds(c->directory, me, CLUSTER_HOME) ? directory_count(c->directory, DIRECTORY_NODES) : 0;
	struct directory_node node;

	c->nodes = arena_alloc(&c->arena, (n + 1) * sizeof(c->nodes[0]));
	c->nodes[c->n_nodes++] = (struct config_node){ *me, host->name, true };
	for (size_t i = 0; i < n; i++)
		if (directory_node_at(c->directory, i, &node) && !node_id_equal(&node.id, me) &&
		    directory_holds(c->directory, &node.id, CLUSTER_HOME))
			c->nodes[c->n_nodes++] =
				(struct config_node){ node.id, arena_str(&c->arena, node.name), false };
}

/* A node that has never had a peer is not in the directory. */
static bool names_single_node(const struct config_call *c, struct view name)
{
	struct view rest = view_str(c->nodes[0].name);

	return directory_count(c->directory, DIRECTORY_NODES) == 0 &&
	       (view_equal_nocase(name, rest) || view_equal_nocase(name, view_cut(&rest, '.')) ||
		view_equal_nocase(name, view_str(node_hex(&c->nodes[0].id).s)));
}

static enum fail find_node(struct config_call *c, struct view name, struct failure *why)
{
	struct directory_node node = { .id = c->nodes[0].id };
	enum fail f = names_single_node(c, name) ? FAIL_NONE : directory_node_named(c->directory, name, &node, why);

	if (f != FAIL_NONE)
		return f;
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (node_id_equal(&c->nodes[i].id, &node.id))
			c->named = &c->nodes[i];
	if (!c->named)
		return fail_with(why, FAIL_REFUSED,
				 "a node that holds only some users has no stored settings; it uses its own file");
	return FAIL_NONE;
}

enum fail config_call_init(struct config_call *c, struct command_ctx *ctx, const struct command_args *args,
			   struct failure *why)
{
	struct node_host *host = ctx->host;
	enum fail f = FAIL_NONE;

	*c = (struct config_call){ .ctx = ctx, .directory = host->directory(host) };
	arena_init(&c->arena);
	list_nodes(c);
	if (directory_holds(c->directory, &c->nodes[0].id, CLUSTER_HOME)) {
		command_await_table(ctx, SETTINGS_TABLE);
		f = cluster_table_read(ctx->host, SETTINGS_TABLE, &c->table, why);
	}
	host->apply_settings(host); /* so that nothing is shown before it is in force */
	c->conf = node_host_conf(host);
	return f == FAIL_NONE && args->node ? find_node(c, view_trim(view_str(args->node)), why) : f;
}

void config_call_finish(struct config_call *c)
{
	table_records_finish(&c->table);
	conf_unref(&c->conf);
	directory_unref(&c->directory);
	arena_finish(&c->arena);
}

/* config list and config get. -------------------------------------------------------------------------------------- */

static struct conf_resolved resolve(struct config_call *c, const struct config_node *node, const struct conf_key *key)
{
	return conf_store_resolve(&c->table, &node->id, node->is_this ? c->conf : NULL, key, &c->arena);
}

static bool is_reported(const struct config_call *c, const struct config_node *node)
{
	return node->is_this || conf_store_has_report(&c->table, &node->id);
}

/* Returns the node whose values are shown. */
static const struct config_node *shown_node(struct config_call *c)
{
	if (c->named && !is_reported(c, c->named))
		command_err(c->ctx, "note: %s has not reported its settings, so its file may override these\n",
			    c->named->name);
	return c->named ? c->named : &c->nodes[0];
}

static json_t *json_stored(struct config_call *c, const struct node_id *node, const struct conf_key *key)
{
	return json_make_optional(conf_value_public(key, conf_store_value(&c->table, node, key), &c->arena));
}

static json_t *json_node(struct config_call *c, const struct config_node *node, const struct conf_key *key)
{
	const struct conf_resolved r = resolve(c, node, key);

	return json_pack("{s:o, s:s, s:o, s:s, s:o, s:o, s:b}", "node", json_make_text(view_str(node->name)), "id",
			 node_hex(&node->id).s, "value", json_make_text(r.value), "origin", source_names[r.source],
			 "stored", json_stored(c, &node->id, key), "skipped", json_make_optional(r.skipped), "reported",
			 is_reported(c, node));
}

static json_t *json_key(struct config_call *c, const struct config_node *node, const struct conf_key *key)
{
	const struct conf_resolved r = resolve(c, node, key);
	json_t *nodes = json_array();

	for (unsigned i = 0; i < c->n_nodes; i++)
		(void)json_array_append_new(nodes, json_node(c, &c->nodes[i], key));
	return json_pack("{s:s, s:o, s:s, s:s, s:o, s:s, s:b, s:o}", "key", key->name, "value", json_make_text(r.value),
			 "origin", source_names[r.source], "default", key->preset, "cluster", json_stored(c, NULL, key),
			 "scope", scope_names[key->scope], "list", key->is_list, "nodes", nodes);
}

static void put_row(struct buf *b, const char *indent, const char *name, const struct conf_resolved *r)
{
	buf_printf(b, "%s%-*s %-7s%s", indent, KEY_WIDTH - (int)strlen(indent), name, source_names[r->source],
		   r->value.len > 0 ? "  " : "");
	printable_put(b, r->value);
	if (r->skipped.len > 0) {
		buf_puts(b, "  (the stored value is skipped: ");
		printable_put(b, r->skipped);
		buf_putc(b, ')');
	}
	buf_putc(b, '\n');
}

/* Below the key, names the stored value that is overridden, and each other node that has a value of its own. */
static void put_key(struct config_call *c, const struct config_node *node, const struct conf_key *key, struct buf *b)
{
	const struct conf_resolved r = resolve(c, node, key);
	const struct view cluster = conf_value_public(key, conf_store_value(&c->table, NULL, key), &c->arena);

	put_row(b, "", key->name, &r);
	if (r.source > CONF_FROM_CLUSTER && cluster.len > 0)
		put_row(b, "  ", "overrides", &(struct conf_resolved){ cluster, CONF_FROM_CLUSTER });
	for (unsigned i = 0; i < c->n_nodes && key->scope != CONF_IN_FILE && !c->named; i++) {
		const struct conf_resolved there = resolve(c, &c->nodes[i], key);

		if (&c->nodes[i] != node && (there.source > CONF_FROM_CLUSTER || there.skipped.len > 0))
			put_row(b, "  on ", c->nodes[i].name, &there);
	}
}

static int print_list(struct config_call *c, bool as_json)
{
	const struct config_node *node = shown_node(c);
	json_t *all = as_json ? json_array() : NULL;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "%-*s %-7s  %s\n", KEY_WIDTH, "KEY", "ORIGIN", "VALUE");
	for (unsigned i = 0; i < conf_key_count(); i++) {
		const struct conf_key key = conf_key_at(i);

		if (as_json)
			(void)json_array_append_new(all, json_key(c, node, &key));
		else
			put_key(c, node, &key, &b);
	}
	if (!as_json)
		c->ctx->out(c->ctx, buf_view(&b));
	buf_finish(&b);
	return as_json ? command_json(c->ctx, all) : COMMAND_DONE;
}

static int run_config_list(struct command_ctx *ctx, const struct command_args *args)
{
	struct config_call c;
	struct failure why;
	int code = config_call_init(&c, ctx, args, &why) == FAIL_NONE ? print_list(&c, args->given[OPTION_JSON])
								      : command_failed(ctx, &why);

	config_call_finish(&c);
	return code;
}

COMMAND(config_list, "config list", HELP_NODE, NO_HOLDER,
	.run = run_config_list,
	.options = TAKES(OPTION_NODE, OPTION_JSON),
	.web = { WEB_ADMINS },
	.summary = "list the settings, and where each value comes from",
	.details = "A value comes from the default, the cluster's setting, the node's setting or the\n"
		   "node's file; the later one wins.  Nodes that differ are named below the key.");

static int run_config_get(struct command_ctx *ctx, const struct command_args *args)
{
	struct config_call c;
	struct conf_key key;
	struct failure why;
	enum fail f = config_call_init(&c, ctx, args, &why);

	if (f == FAIL_NONE)
		f = conf_key_find(view_str(args->words[0]), &key, &why);
	if (f == FAIL_NONE) {
		const struct view value = resolve(&c, shown_node(&c), &key).value;

		command_out(ctx, "%s\n", arena_str(&c.arena, value));
	}
	config_call_finish(&c);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(config_get, "config get", HELP_NODE, NO_HOLDER,
	.run = run_config_get, .words = "KEY", .least = 1, .most = 1,
	.options = TAKES(OPTION_NODE),
	.web = { WEB_ADMINS },
	.summary = "print the value of a setting");

/* config log. ------------------------------------------------------------------------------------------------------ */

/* Returns the name of the node that the change is for; NULL: it is for all. */
static const char *target_of(struct config_call *c, const struct settings_change *change)
{
	struct directory_node node;
	struct node_id id;

	if (!node_id_of_hex(change->record, &id))
		return NULL;
	if (node_id_equal(&id, &c->nodes[0].id))
		return c->nodes[0].name;
	return arena_str(&c->arena, directory_node(c->directory, &id, &node) ? node.name : change->record);
}

static json_t *json_change(struct config_call *c, const struct settings_change *change)
{
	return json_pack("{s:o, s:s, s:s?, s:s?, s:s?, s:s, s:s?, s:b}", "time", json_make_time(change->time), "key",
			 change->key, "value", change->value, "was", change->was, "for", target_of(c, change), "node",
			 change->node, "user", change->user, "lost", change->is_lost);
}

static void print_change(struct config_call *c, const struct settings_change *change)
{
	const char *target = target_of(c, change);
	struct buf line, plain;

	buf_init(&line, SIZE_MAX);
	buf_init(&plain, SIZE_MAX);
	rfc3339_put(&line, change->time);
	buf_printf(&line, "  %s %s%s", change->key, change->value ? "= " : "unset", change->value ? change->value : "");
	if (target)
		buf_printf(&line, " for %s", target);
	if (change->was)
		buf_printf(&line, ", was %s", change->was);
	buf_printf(&line, "  (%s on %s)%s", change->user ? change->user : "command line", change->node,
		   change->is_lost ? "  lost to a concurrent change" : "");
	printable_put(&plain, buf_view(&line));
	command_out(c->ctx, "%.*s\n", VIEW_FMT(buf_view(&plain)));
	buf_finish(&plain);
	buf_finish(&line);
}

/* `key` NULL: of all keys. */
static int print_log(struct config_call *c, const char *key, const struct command_args *args)
{
	struct settings_change *changes;
	const size_t n = conf_store_changes(&c->table, &c->arena, &changes);
	uint64_t left = args->given[OPTION_COUNT] ? args->count : UINT64_MAX;
	json_t *all = args->given[OPTION_JSON] ? json_array() : NULL;

	for (size_t i = 0; i < n && left > 0; i++) {
		if (key && strcmp(key, changes[i].key) != 0)
			continue;
		left--;
		if (all)
			(void)json_array_append_new(all, json_change(c, &changes[i]));
		else
			print_change(c, &changes[i]);
	}
	return all ? command_json(c->ctx, all) : COMMAND_DONE;
}

static int run_config_log(struct command_ctx *ctx, const struct command_args *args)
{
	struct config_call c;
	struct conf_key key;
	struct failure why;
	enum fail f = config_call_init(&c, ctx, args, &why);
	int code;

	if (f == FAIL_NONE && args->n > 0)
		f = conf_key_find(view_str(args->words[0]), &key, &why);
	code = f == FAIL_NONE ? print_log(&c, args->n > 0 ? key.name : NULL, args) : command_failed(ctx, &why);
	config_call_finish(&c);
	return code;
}

COMMAND(config_log, "config log", HELP_NODE, NO_HOLDER,
	.run = run_config_log, .words = "[KEY]", .most = 1,
	.options = TAKES(OPTION_COUNT, OPTION_JSON),
	.web = { WEB_ADMINS },
	.summary = "list the changes of settings, newest first");
