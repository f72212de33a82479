/* admin/commands/seal/seal_status.c - `posthorn seal status`. */
#include "admin/commands/seal/seal.h"
#include "admin/remote/tasks.h"
#include "lib/base/json_get.h"
#include "mailbox/seal/seal_progress.h"
#include "mailbox/users/placement.h"
#include "services/credentials/seal_account.h"

#include "lib/base/banned.h"

static bool is_open_here(const struct seal_account *a)
{
	struct seal_keys *keys = a->host->find_keys ? a->host->find_keys(a->host, a->user.name) : NULL;
	const bool is_open = keys != NULL;

	seal_keys_unref(&keys);
	return is_open;
}

static json_t *json_key(const struct seal_account *a)
{
	struct buf text;
	json_t *json;

	buf_init(&text, AGE_PUBLIC_LEN);
	age_put_public(&a->current, &text);
	json = json_make_text(buf_view(&text));
	buf_finish(&text);
	return json;
}

static json_t *json_old_apps(const struct seal_account *a)
{
	json_t *names = json_array();
	struct app app;

	for (size_t at = 0; a->is_sealed && app_password_next(a->user.record, &at, &app);)
		if (!app.only_send && !seal_account_app_works(a, &app))
			(void)json_array_append_new(names, json_make_text(app.name));
	return names;
}

static bool may_have_plaintext(const struct seal_account *a, const struct seal_erasure *e, const struct node_id *node,
			       bool has_plain)
{
	const struct seal_eraser who = seal_eraser_of(a->directory, node);
	const enum seal_erasure_stage stage = seal_erasure_stage_of(e, &who);

	if (placement_excludes(a->directory, node, a->user.name)) /* no other node sends it any */
		return stage == SEAL_ERASURE_DUE;
	return directory_holds(a->directory, node, a->user.name) && (has_plain || stage != SEAL_ERASURE_DONE);
}

/* Adds the names of the nodes that may still have some of a sealed user's mail in readable form. */
static enum fail add_plaintext_nodes(const struct seal_account *a, bool has_plain, json_t *names, struct failure *why)
{
	const size_t n_nodes = directory_count(a->directory, DIRECTORY_NODES);
	struct seal_erasure erasure;
	struct source source;
	enum fail f;

	source_blocking(&source, a->host->store);
	f = seal_erasure_read(a->home, &source, &erasure, why);
	if (f != FAIL_NONE)
		return f;
	for (size_t i = 0; i < (n_nodes ? n_nodes : 1); i++) { /* a single node has no record */
		struct directory_node n = { .id = *identity_id(a->host->identity), .name = view_str(a->host->name) };

		if (n_nodes > 0 && (!directory_node_at(a->directory, i, &n) || n.left))
			continue;
		if (may_have_plaintext(a, &erasure, &n.id, has_plain))
			(void)json_array_append_new(names, json_make_text(n.name));
	}
	seal_erasure_finish(&erasure);
	return FAIL_NONE;
}

struct locked_count {
	const struct seal_account *account;
	const struct seal_slot *password; /* NULL: it has no slot */
	uint64_t n;
};

static enum fail count_if_locked(void *ctx, const struct guid *mailbox, const struct message *m, struct failure *why)
{
	struct locked_count *c = ctx;

	(void)mailbox;
	(void)why;
	c->n += message_is_sealed(m) &&
		!(c->password && seal_slots_have(&c->account->slots, &c->password->login.recipient, &m->key));
	return FAIL_NONE;
}

/* Counts the sealed messages whose key the password lacks. */
static enum fail count_locked(const struct seal_account *a, uint64_t *out, struct failure *why)
{
	struct locked_count count = { a, seal_account_password_slot(a), 0 };
	struct source source;
	enum fail f;

	source_blocking(&source, a->host->store);
	f = seal_each_message(a->home, NULL, &source, count_if_locked, &count, why);
	*out = count.n;
	return f;
}

static enum fail describe(const struct seal_account *a, json_t **out, struct failure *why)
{
	uint64_t plain, sealed, locked = 0;
	json_t *nodes = json_array();
	enum fail f = seal_account_count(a, &plain, &sealed, why);

	if (f == FAIL_NONE && a->has_locked_mail)
		f = count_locked(a, &locked, why);
	if (f == FAIL_NONE && a->is_sealed)
		f = add_plaintext_nodes(a, plain > 0, nodes, why);
	if (f != FAIL_NONE) {
		json_decref(nodes);
		return f;
	}
	*out = json_pack("{s:o, s:b, s:o, s:o, s:b, s:b, s:b, s:o, s:{s:I, s:I}}", "user",
			 json_make_text(a->user.address), "sealed", a->is_sealed, "since",
			 json_make_time(a->is_sealed ? a->since_s : 0), "key", a->is_sealed ? json_key(a) : json_null(),
			 "open", is_open_here(a), "needs_recovery", a->is_sealed && !seal_account_password_works(a),
			 "locked_mail", a->has_locked_mail, "old_app_passwords", json_old_apps(a), "messages", "sealed",
			 (json_int_t)sealed, "plain", (json_int_t)plain);
	(void)json_object_set_new(*out, "locked_messages", json_integer((json_int_t)locked));
	(void)json_object_set_new(*out, "plaintext_on", nodes);
	return FAIL_NONE;
}

static void put_text(struct buf *out, const json_t *status)
{
	const json_t *messages = json_object_get(status, "messages"), *app, *node;
	const long long sealed = json_get_number(messages, "sealed"), plain = json_get_number(messages, "plain");
	const long long locked = json_get_number(status, "locked_messages");
	const char *user = json_get_string(status, "user");
	const char *holder = json_string_value(json_object_get(status, "node"));
	size_t i;

	buf_printf(out, "%s: %s\n", user, json_get_bool(status, "sealed") ? "sealed" : "not sealed");
	if (json_get_bool(status, "sealed"))
		buf_printf(out, "  key: %s, %s on %s\n  messages: %lld encrypted, %lld still to encrypt\n",
			   json_get_string(status, "key"), json_get_bool(status, "open") ? "open" : "closed",
			   holder ? holder : "this node", sealed, plain);
	else if (sealed > locked)
		buf_printf(out, "  messages: %lld still to decrypt, which goes on while the user is logged in\n",
			   sealed - locked);
	json_array_foreach(json_object_get(status, "plaintext_on"), i, node) {
		buf_puts(out, "  readable copies of old mail are not yet erased on: ");
		printable_put(out, json_text_of(node));
		buf_putc(out, '\n');
	}
	if (json_get_bool(status, "needs_recovery"))
		buf_printf(out, "  the password has no key; run: %s seal recover %s\n", called(), user);
	if (json_get_bool(status, "locked_mail"))
		buf_printf(out, "  old mail waits below Locked/; run: %s seal recover %s\n", called(), user);
	json_array_foreach(json_object_get(status, "old_app_passwords"), i, app) {
		buf_puts(out, "  this app password has no key, and must be made again: ");
		printable_put(out, json_text_of(app));
		buf_putc(out, '\n');
	}
}

/* Appends the user's status, unless `only_sealed` and the user has nothing to do with sealing any more. */
static enum fail add_user(struct command_ctx *ctx, struct view user, bool only_sealed, json_t *all, struct failure *why)
{
	struct seal_account a;
	json_t *status;
	enum fail f = seal_account_init(&a, ctx->host, user, why);

	if (f == FAIL_NONE && (!only_sealed || a.is_sealed || seal_account_has_sealed_mail(&a)) &&
	    (f = describe(&a, &status, why)) == FAIL_NONE) {
		if (ctx->caller)
			(void)json_object_set_new(status, "node", json_make_text(view_str(ctx->host->name)));
		(void)json_array_append_new(all, status);
	}
	seal_account_finish(&a);
	return f;
}

/* A damaged account does not hide the others. */
static int add_all(struct command_ctx *ctx, json_t *all)
{
	struct directory *d = ctx->host->directory(ctx->host);
	int code = COMMAND_DONE;
	struct failure why;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS) && !command_is_gone(ctx); i++) {
		const struct view user = directory_record(d, DIRECTORY_USERS, i)->name;

		if (seal_account_may_exist(ctx->host, user) && remote_is_assigned(ctx, d, user) &&
		    add_user(ctx, user, true, all, &why) != FAIL_NONE)
			code = command_error(ctx, "%.*s: %s", VIEW_FMT(directory_address(d, user)), why.text);
	}
	directory_unref(&d);
	return code;
}

enum fail task_seal_status(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	(void)request;
	*answer = json_array();
	return add_all(ctx, *answer) == COMMAND_DONE ? FAIL_NONE
						     : fail_with(why, FAIL_CORRUPT, "some accounts cannot be read");
}

static void print_text(struct command_ctx *ctx, const json_t *all, bool is_complete)
{
	const json_t *status;
	struct buf text;
	size_t i;

	buf_init(&text, SIZE_MAX);
	json_array_foreach(all, i, status)
		put_text(&text, status);
	if (text.len > 0)
		ctx->out(ctx, buf_view(&text));
	else if (is_complete)
		command_err(ctx, "No user is sealed.\n");
	buf_finish(&text);
}

static int run_seal_status(struct command_ctx *ctx, const struct command_args *args)
{
	int code = COMMAND_DONE;
	struct failure why;
	json_t *all;

	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	all = json_array();
	if (args->n == 0) {
		code = add_all(ctx, all);
		if (remote_gather(ctx, "seal-status", NULL, "user", all, &why) != FAIL_NONE)
			code = command_failed(ctx, &why);
	} else if (add_user(ctx, view_str(args->words[0]), false, all, &why) != FAIL_NONE) {
		json_decref(all);
		return command_failed(ctx, &why);
	}
	if (args->given[OPTION_JSON])
		(void)command_json(ctx, json_incref(args->n > 0 ? json_array_get(all, 0) : all));
	else
		print_text(ctx, all, code == COMMAND_DONE);
	json_decref(all);
	return code;
}

COMMAND(seal_status, "seal status", HELP_SEALING, HOLDER_OF_USER,
	.run = run_seal_status, .words = "[USER]", .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ONESELF },
	.summary = "show whether a user is sealed, or list sealed users");
