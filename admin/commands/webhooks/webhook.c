/* admin/commands/webhooks/webhook.c - the commands that manage webhooks. */
#include <stdlib.h>

#include "admin/command_table.h"
#include "admin/commands/users/alias_check.h"
#include "admin/commands/webhooks/webhook_table.h"
#include "admin/health/monitor.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/resumable.h"
#include "lib/base/user_input.h"
#include "mailbox/system_account.h"
#include "services/system/webhook_events.h"

#include "lib/base/banned.h"

#define DEFAULT_EVENTS (1u << WEBHOOK_DELIVERED | 1u << WEBHOOK_BOUNCED | 1u << WEBHOOK_HEALTH)
#define TEST_POLL_MS   50
#define TEST_MS        65000 /* a request's timeout, after that of a request ahead of it */
#define TEST_KEPT_S    120   /* the entry outlives its post, so that the result can be read */

/* The state of a command about one webhook. */
struct webhook_command {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct record *record;
	struct webhook webhook;
	struct buf edits;
};

/* Finds the webhook that the first word names, runs `todo`, and reports any failure. */
static int run(struct command_ctx *ctx, const struct command_args *args,
	       enum fail (*todo)(struct webhook_command *c, struct failure *why))
{
	struct webhook_command c = { .ctx = ctx, .args = args };
	struct failure why;
	enum fail f = webhook_table_find(ctx, view_str(args->words[0]), &c.record, &c.webhook, &why);

	buf_init(&c.edits, RECORD_LEN_MAX);
	if (f == FAIL_NONE)
		f = todo(&c, &why);
	buf_finish(&c.edits);
	record_unref(&c.record);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

/* Applies c->edits; without any, it removes the webhook. */
static enum fail store(struct webhook_command *c, struct failure *why)
{
	const enum fail f = cluster_table_change(c->ctx->host, WEBHOOKS_TABLE, c->webhook.id, buf_view(&c->edits), why);

	if (f == FAIL_EXISTS)
		return fail_with(why, f, "the webhook was changed meanwhile; try again");
	if (f == FAIL_NONE)
		webhook_events_refresh(health_monitor_webhooks(c->ctx->host->health));
	return f;
}

/* Returns the names of the aliases that have the webhook as a target. */
static json_t *aliases_of(struct command_ctx *ctx, const struct webhook *w)
{
	const struct webhook_address address = webhook_address_of(w->id);
	struct directory *d = ctx->host->directory(ctx->host);
	json_t *names = json_array();
	struct buf name;

	buf_init(&name, SIZE_MAX);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_ALIASES); i++) {
		const struct record *alias = directory_record(d, DIRECTORY_ALIASES, i);

		if (!record_has(alias, "target", view_str(address.s)))
			continue;
		buf_clear(&name);
		alias_put_name(&name, alias);
		(void)json_array_append_new(names, json_make_text(buf_view(&name)));
	}
	buf_finish(&name);
	directory_unref(&d);
	return names;
}

/* Secrets. --------------------------------------------------------------------------------------------------------- */

static enum fail print_secret(struct webhook_command *c, struct failure *why)
{
	const struct webhook *w = &c->webhook;

	(void)why;
	if (c->args->given[OPTION_JSON])
		(void)command_json(c->ctx, json_pack("{s:o, s:o}", "id", json_make_text(w->id), "secret",
						     json_make_text(w->secret)));
	else
		command_out(c->ctx, "%.*s\n", VIEW_FMT(w->secret));
	return FAIL_NONE;
}

static int run_webhook_secret(struct command_ctx *ctx, const struct command_args *args)
{
	return run(ctx, args, print_secret);
}

/* It changes nothing, but is logged like a change. */
COMMAND(webhook_secret, "webhook secret", HELP_WEBHOOKS, NO_HOLDER,
	.run = run_webhook_secret, .words = "WEBHOOK", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS, .changes = true, .hides_urls = true },
	.summary = "print the secret that signs a webhook's posts");

static enum fail rotate(struct webhook_command *c, struct failure *why)
{
	struct node_host *host = c->ctx->host;

	webhook_put_rotation(&c->webhook, clock_unix_s(host->clock) + WEBHOOK_OVERLAP_S, host->rng, &c->edits);
	return store(c, why);
}

static int run_webhook_rotate(struct command_ctx *ctx, const struct command_args *args)
{
	const int code = run(ctx, args, rotate);

	if (code != COMMAND_DONE)
		return code;
	command_err(ctx, "note: for 24 hours, posts are signed with the old secret too\n");
	return run_webhook_secret(ctx, args);
}

COMMAND(webhook_rotate, "webhook rotate", HELP_WEBHOOKS, NO_HOLDER,
	.run = run_webhook_rotate, .words = "WEBHOOK", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS, .changes = true, .hides_urls = true },
	.summary = "replace a webhook's secret, and print the new one",
	.details = "For 24 hours, posts are signed with the old secret too.");

/* Adding and removing. --------------------------------------------------------------------------------------------- */

static enum fail add_event(struct view word, unsigned *events, struct failure *why)
{
	for (unsigned i = 0; i < WEBHOOK_EVENTS; i++)
		if (view_equal_nocase(word, view_str(webhook_event_name((enum webhook_event)i)))) {
			*events |= 1u << i;
			return FAIL_NONE;
		}
	if (word.len == 0 || view_equal_nocase(word, VIEW("none")))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "an event is delivered, bounced, health or audit; or give none");
}

/* Reads the words after the URL, each of which may be a list with commas. */
static enum fail read_events(const struct command_args *args, unsigned *out, struct failure *why)
{
	enum fail f = FAIL_NONE;

	*out = args->n == 1 ? DEFAULT_EVENTS : 0;
	for (int i = 1; i < args->n; i++)
		for (struct view rest = view_str(args->words[i]); rest.len > 0 && f == FAIL_NONE;)
			f = add_event(typed_trim(view_cut(&rest, ',')), out, why);
	return f;
}

static enum fail subscribe(struct webhook_command *c, struct failure *why)
{
	unsigned events;
	enum fail f = read_events(c->args, &events, why);

	webhook_put_events(&c->webhook, events, &c->edits);
	if (f == FAIL_NONE)
		f = store(c, why);
	if (f == FAIL_NONE)
		command_err(c->ctx, "Posts to the webhook %.*s are signed with this secret:\n",
			    VIEW_FMT(c->webhook.id));
	return f == FAIL_NONE ? print_secret(c, why) : f;
}

static int run_webhook_add(struct command_ctx *ctx, const struct command_args *args)
{
	struct failure why;
	struct arena arena;
	struct view url;
	unsigned events;
	enum fail f = read_events(args, &events, &why);

	arena_init(&arena);
	if (f == FAIL_NONE)
		f = webhook_table_read_url(view_str(args->words[0]), &arena, &url, &why);
	if (f == FAIL_NONE)
		f = webhook_table_create(ctx, url, &why);
	arena_finish(&arena);
	return f == FAIL_NONE ? run(ctx, args, subscribe) : command_failed(ctx, &why);
}

COMMAND(webhook_add, "webhook add", HELP_WEBHOOKS, NO_HOLDER,
	.run = run_webhook_add, .words = "URL [EVENT…]", .least = 1, .most = 1 + WEBHOOK_EVENTS,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS, .changes = true, .hides_urls = true },
	.summary = "post events to an HTTPS URL",
	.details = "EVENT is delivered, bounced, health or audit; default: all but audit.  For a\n"
		   "known URL, the events are replaced; none unsubscribes it.  Prints the signing\n"
		   "secret.  To post mail itself, give the URL as the target of an alias.");

static enum fail remove_unused(struct webhook_command *c, struct failure *why)
{
	json_t *aliases = aliases_of(c->ctx, &c->webhook);
	const char *alias = json_string_value(json_array_get(aliases, 0));
	const enum fail f = alias ? fail_with(why, FAIL_REFUSED,
					      "the webhook is a target of the alias %s; remove it there first", alias)
				  : store(c, why);

	json_decref(aliases);
	return f;
}

static int run_webhook_remove(struct command_ctx *ctx, const struct command_args *args)
{
	return run(ctx, args, remove_unused);
}

COMMAND(webhook_remove, "webhook remove", HELP_WEBHOOKS, NO_HOLDER,
	.run = run_webhook_remove, .words = "WEBHOOK", .least = 1, .most = 1,
	.web = { WEB_ADMINS, .changes = true, .hides_urls = true },
	.summary = "remove a webhook that no alias uses",
	.details = "WEBHOOK is an id or a URL.  Mail that is still queued for it bounces.");

/* Listing. --------------------------------------------------------------------------------------------------------- */

static json_t *describe(struct command_ctx *ctx, const struct webhook *w)
{
	json_t *events = json_array();

	for (unsigned i = 0; i < WEBHOOK_EVENTS; i++)
		if (w->events & 1u << i)
			(void)json_array_append_new(events, json_string(webhook_event_name((enum webhook_event)i)));
	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "id", json_make_text(w->id), "url", json_make_text(w->url),
			 "aliases", aliases_of(ctx, w), "events", events, "failing_since",
			 json_make_time(w->failing_since_s), "failure",
			 w->failing_since_s ? json_make_text(w->failure) : json_null());
}

static void print_names(struct command_ctx *ctx, const char *label, const json_t *names)
{
	for (size_t i = 0; i < json_array_size(names); i++)
		command_out(ctx, "%s%s%s", i == 0 ? label : ", ", json_string_value(json_array_get(names, i)),
			    i + 1 == json_array_size(names) ? "\n" : "");
}

static void print_webhook(struct command_ctx *ctx, const json_t *w)
{
	const json_t *aliases = json_object_get(w, "aliases"), *events = json_object_get(w, "events");

	command_out(ctx, "%s  %s\n", json_get_string(w, "id"), json_get_string(w, "url"));
	print_names(ctx, "  mail for: ", aliases);
	print_names(ctx, "  events: ", events);
	if (json_array_size(aliases) + json_array_size(events) == 0)
		command_out(ctx, "  unused\n");
	if (json_is_string(json_object_get(w, "failure")))
		command_out(ctx, "  failing since %s: %s\n", json_get_string(w, "failing_since"),
			    json_get_string(w, "failure"));
}

static int run_webhook_list(struct command_ctx *ctx, const struct command_args *args)
{
	struct table_records all = { 0 };
	struct failure why;
	struct webhook w;
	json_t *list;

	command_await_table(ctx, WEBHOOKS_TABLE);
	if (cluster_table_read(ctx->host, WEBHOOKS_TABLE, &all, &why) != FAIL_NONE) {
		table_records_finish(&all);
		return command_failed(ctx, &why);
	}
	list = json_array();
	for (size_t i = 0; i < all.n; i++)
		if (webhook_read(all.at[i], &w))
			(void)json_array_append_new(list, describe(ctx, &w));
	table_records_finish(&all);
	if (args->given[OPTION_JSON])
		return command_json(ctx, list);
	for (size_t i = 0; i < json_array_size(list); i++)
		print_webhook(ctx, json_array_get(list, i));
	json_decref(list);
	return COMMAND_DONE;
}

COMMAND(webhook_list, "webhook list", HELP_WEBHOOKS, NO_HOLDER,
	.run = run_webhook_list,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS },
	.summary = "list webhooks with their aliases, events and failures");

/* Testing. --------------------------------------------------------------------------------------------------------- */

static enum fail queue_test(struct webhook_command *c, struct webhook_entry_id *id, struct failure *why)
{
	struct node_host *host = c->ctx->host;
	const struct node_hex me = node_hex(identity_id(host->identity));
	const int64_t now_s = clock_unix_s(host->clock);
	char *body = webhook_events_body("webhook.test", now_s, json_pack("{s:s}", "node", host->name));
	struct webhook_event_post post = { .webhook = c->webhook.id,
					   .type = VIEW("webhook.test"),
					   .json = view_str(body),
					   .owner = view_str(me.s),
					   .now_s = now_s,
					   .until_s = now_s + TEST_KEPT_S };
	struct buf key;
	unsigned came;
	enum fail f;

	buf_init(&key, QUEUE_ID_LEN);
	queue_id_put(host->rng, VIEW_NONE, &key);
	post.key = buf_view(&key);
	f = host->change_home(host, CLUSTER_HOME, webhook_event_op(&post, id), &came, why);
	buf_finish(&key);
	free(body);
	return f;
}

/* Prints a success.  FAIL_AGAIN: no attempt has ended yet. */
static enum fail read_result(struct command_ctx *ctx, struct view table, struct view id, struct failure *why)
{
	struct record *r = NULL;
	struct queue_entry e;
	struct answer answer;
	struct arena arena;
	enum fail f = cluster_table_read_record(ctx->host, table, id, &r, why);

	arena_init(&arena);
	if (f == FAIL_NONE && (!r || !queue_entry_read(r, &arena, &e) || e.to->tries == 0)) {
		f = fail_with(why, FAIL_AGAIN,
			      "the test got no turn, because earlier posts still wait for the webhook");
	} else if (f == FAIL_NONE) {
		answer_read(e.to->answer, &answer);
		if (e.to->state == QUEUE_SENT)
			command_out(ctx, "%.*s\n", VIEW_FMT(answer.text));
		else
			f = fail_with(why, FAIL_LATER, "%.*s", VIEW_FMT(answer.text));
	}
	arena_finish(&arena);
	record_unref(&r);
	return f;
}

/* The test takes the path of every post.  It is removed from the queue instead of being retried. */
static enum fail test(struct webhook_command *c, struct failure *why)
{
	struct command_ctx *ctx = c->ctx;
	struct webhook_entry_id id;
	struct queue_table table;
	struct failure trouble;
	enum fail f = cluster_table_check(ctx->host, why);

	if (f == FAIL_NONE)
		f = queue_test(c, &id, why);
	if (f != FAIL_NONE)
		return f;
	table = queue_table_of(view_str(id.s));
	for (int ms = 0; (f = read_result(ctx, view_str(table.s), view_str(id.s), why)) == FAIL_AGAIN;
	     ms += TEST_POLL_MS) {
		if (ms >= TEST_MS || command_is_gone(ctx))
			break;
		resumable_sleep(TEST_POLL_MS);
	}
	if (f != FAIL_NONE &&
	    cluster_table_change(ctx->host, view_str(table.s), view_str(id.s), VIEW_NONE, &trouble) != FAIL_NONE)
		command_err(ctx, "note: the test stays in the queue: %s\n", trouble.text);
	return f;
}

static int run_webhook_test(struct command_ctx *ctx, const struct command_args *args)
{
	return run(ctx, args, test);
}

COMMAND(webhook_test, "webhook test", HELP_WEBHOOKS, NO_HOLDER,
	.run = run_webhook_test, .words = "WEBHOOK", .least = 1, .most = 1,
	.web = { WEB_ADMINS, .is_slow = true },
	.summary = "post a test event and show the result",
	.details = "WEBHOOK is an id or a URL.  The node must be running.");
