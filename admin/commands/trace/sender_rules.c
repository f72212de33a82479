/* admin/commands/trace/sender_rules.c - `posthorn sender-rule`: the allow list and the block list
 * (mailbox/sender_rules.h). */
#include "mailbox/sender_rules.h"
#include "admin/commands/trace/sender_obstacles.h"
#include "admin/paging.h"
#include "lib/base/json_get.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

static json_t *to_json(const struct sender_rule *rule, int64_t created)
{
	json_t *networks = json_array();
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (unsigned i = 0; i < rule->n_networks; i++) {
		buf_clear(&text);
		network_put(&text, &rule->networks[i]);
		(void)json_array_append_new(networks, json_make_text(buf_view(&text)));
	}
	buf_finish(&text);
	return json_pack("{s:o, s:s, s:b, s:o, s:o}", "sender", json_make_text(rule->sender), "action",
			 rule->action == SENDER_BLOCK ? "block" : "allow", "skip_dmarc", rule->skips_dmarc, "networks",
			 networks, "created", json_make_time(created));
}

static void put_text(struct buf *b, const json_t *rule)
{
	const json_t *networks = json_object_get(rule, "networks");

	buf_printf(b, "%s ", json_get_string(rule, "action"));
	printable_put(b, json_get_text(rule, "sender"));
	if (json_get_bool(rule, "skip_dmarc"))
		buf_puts(b, ", even if DMARC fails");
	for (size_t i = 0; i < json_array_size(networks); i++)
		buf_printf(b, "%s%s", i ? "," : ", only from ", json_string_value(json_array_get(networks, i)));
	buf_putc(b, '\n');
}

static int run_sender_rule_list(struct command_ctx *ctx, const struct command_args *args)
{
	static const char *const keys[] = { "sender", "action", "created", NULL };
	struct table_records all = { 0 };
	struct sender_rule rule;
	struct failure why;
	json_t *rows;

	command_await_table(ctx, SENDER_RULES_TABLE);
	if (cluster_table_read(ctx->host, SENDER_RULES_TABLE, &all, &why) != FAIL_NONE) {
		table_records_finish(&all);
		return command_failed(ctx, &why);
	}
	rows = json_array();
	for (size_t i = 0; i < all.n; i++) {
		if (sender_rule_read(all.at[i], &rule))
			(void)json_array_append_new(rows, to_json(&rule, record_created(all.at[i])));
		else
			command_err(ctx, "note: the rule for %.*s needs a newer release, and is ignored here\n",
				    VIEW_FMT(all.at[i]->name));
	}
	table_records_finish(&all);
	return paging_print(ctx, args, keys, rows, put_text);
}

COMMAND(sender_rule_list, "sender-rule list", HELP_TRACE, NO_HOLDER,
	.run = run_sender_rule_list,
	.options = TAKES(OPTION_JSON, PAGING_OPTIONS),
	.web = { WEB_ADMINS },
	.summary = "list allowed and blocked senders");

static enum fail check_room(struct command_ctx *ctx, struct view sender, struct failure *why)
{
	struct table_records all = { 0 };
	enum fail f = cluster_table_read(ctx->host, SENDER_RULES_TABLE, &all, why);

	if (f == FAIL_NONE && all.n >= TABLE_ADDED_MAX && !cluster_table_find(&all, sender))
		f = fail_with(why, FAIL_FULL, "there can be at most %u sender rules; remove some first",
			      TABLE_ADDED_MAX);
	table_records_finish(&all);
	return f;
}

static enum fail store(struct command_ctx *ctx, const struct sender_rule *rule, struct failure *why)
{
	enum fail f = check_room(ctx, rule->sender, why);
	struct buf edits;

	if (f != FAIL_NONE)
		return f;
	buf_init(&edits, SIZE_MAX);
	sender_rule_put_edits(rule, &edits);
	f = cluster_table_change(ctx->host, SENDER_RULES_TABLE, rule->sender, buf_view(&edits), why);
	buf_finish(&edits);
	return f;
}

static int report_allowed(struct command_ctx *ctx, const struct command_args *args, const struct sender_rule *rule)
{
	json_t *obstacles = sender_obstacles_find(ctx, rule);
	struct buf text;

	if (rule->skips_dmarc && rule->n_networks == 0)
		command_err(ctx,
			    "note: anyone can now forge mail from %.*s; add --ip to limit the rule to its servers\n",
			    VIEW_FMT(rule->sender));
	if (args->given[OPTION_JSON])
		return command_json(
			ctx, json_pack("{s:o, s:o}", "sender", json_make_text(rule->sender), "obstacles", obstacles));
	buf_init(&text, SIZE_MAX);
	if (json_array_size(obstacles) > 0)
		buf_printf(&text, "the rule is saved, but mail from %.*s is still kept out:\n", VIEW_FMT(rule->sender));
	for (size_t i = 0; i < json_array_size(obstacles); i++) {
		buf_puts(&text, "  ");
		sender_obstacle_put(&text, json_array_get(obstacles, i));
		buf_putc(&text, '\n');
	}
	if (text.len > 0)
		ctx->out(ctx, buf_view(&text));
	buf_finish(&text);
	json_decref(obstacles);
	return COMMAND_DONE;
}

static int set_rule(struct command_ctx *ctx, const struct command_args *args, enum sender_action action)
{
	struct sender_rule rule = { .action = action, .skips_dmarc = args->given[OPTION_SKIP_DMARC] };
	int code = COMMAND_DONE;
	struct failure why;
	struct arena arena;

	arena_init(&arena);
	if (sender_rule_parse_sender(view_str(args->words[0]), &arena, &rule.sender, &why) != FAIL_NONE ||
	    (args->ip && sender_rule_parse_networks(&rule, view_str(args->ip), &why) != FAIL_NONE))
		code = command_refused(ctx, &why);
	else if (store(ctx, &rule, &why) != FAIL_NONE)
		code = command_failed(ctx, &why);
	else if (action == SENDER_ALLOW)
		code = report_allowed(ctx, args, &rule);
	arena_finish(&arena);
	return code;
}

static int run_sender_rule_allow(struct command_ctx *ctx, const struct command_args *args)
{
	return set_rule(ctx, args, SENDER_ALLOW);
}

COMMAND(sender_rule_allow, "sender-rule allow", HELP_TRACE, NO_HOLDER,
	.run = run_sender_rule_allow, .words = "SENDER", .least = 1, .most = 1,
	.options = TAKES(OPTION_SKIP_DMARC, OPTION_RULE_IP, OPTION_JSON),
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "exempt a sender from greylisting and the spam score",
	.details = "SENDER is an address, or a domain with its subdomains.  Replaces an existing\n"
		   "rule for SENDER.  The sender's DMARC policy still applies, unless you give\n"
		   "--skip-dmarc; anyone can then forge the sender, so limit the rule with --ip.\n"
		   "Names the filters, closed groups and block rules that have stopped the sender's\n"
		   "latest mail, and that the rule does not override.");

static int run_sender_rule_block(struct command_ctx *ctx, const struct command_args *args)
{
	return set_rule(ctx, args, SENDER_BLOCK);
}

COMMAND(sender_rule_block, "sender-rule block", HELP_TRACE, NO_HOLDER,
	.run = run_sender_rule_block, .words = "SENDER", .least = 1, .most = 1,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "refuse inbound mail from a sender",
	.details = "SENDER is an address, or a domain with its subdomains.  Replaces an existing\n"
		   "rule for SENDER.");

static enum fail remove_rule(struct command_ctx *ctx, struct view sender, struct failure *why)
{
	struct record *r = NULL;
	enum fail f = cluster_table_read_record(ctx->host, SENDER_RULES_TABLE, sender, &r, why);

	if (f != FAIL_NONE)
		return f;
	if (!r)
		return fail_with(why, FAIL_NOTFOUND, "there is no rule for %.*s", VIEW_FMT(sender));
	record_unref(&r);
	return cluster_table_change(ctx->host, SENDER_RULES_TABLE, sender, VIEW_NONE, why);
}

static int run_sender_rule_remove(struct command_ctx *ctx, const struct command_args *args)
{
	int code = COMMAND_DONE;
	struct failure why;
	struct arena arena;
	struct view sender;

	arena_init(&arena);
	if (sender_rule_parse_sender(view_str(args->words[0]), &arena, &sender, &why) != FAIL_NONE)
		code = command_refused(ctx, &why);
	else if (remove_rule(ctx, sender, &why) != FAIL_NONE)
		code = command_failed(ctx, &why);
	arena_finish(&arena);
	return code;
}

COMMAND(sender_rule_remove, "sender-rule remove", HELP_TRACE, NO_HOLDER,
	.run = run_sender_rule_remove, .words = "SENDER", .least = 1, .most = 1,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "remove a sender from the allow list or block list");
