/* admin/commands/sieve/sieve.c - the Sieve scripts of a user (mailbox/scripts.h). */
#include "filter/sieve/sieve.h"
#include "admin/command_table.h"
#include "admin/user_words.h"
#include "lib/base/limits.h"
#include "lib/base/text.h"
#include "mailbox/scripts.h"

#include "lib/base/banned.h"

/* A user, and the user's scripts on this node. */
struct scripts {
	struct command_ctx *ctx;
	struct directory *directory;
	struct directory_user user;
	struct node_host_source source;
	struct home *home; /* NULL: the account does not exist yet */
	struct table_records all;
};

static enum fail find_user(struct scripts *s, const char *name, struct failure *why)
{
	struct directory *d = s->directory;
	struct directory_node n;

	if (s->ctx->host->damage) {
		*why = *s->ctx->host->damage;
		return why->class;
	}
	if (!directory_user(d, view_str(name), &s->user))
		return fail_with(why, FAIL_NOTFOUND, "there is no user %s; to see all: %s user list", name, called());
	if (directory_holds(d, identity_id(s->ctx->host->identity), s->user.name))
		return FAIL_NONE;
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && directory_holds(d, &n.id, s->user.name))
			return fail_with(why, FAIL_REFUSED,
					 "this node does not hold the mail of %s; run the command on %.*s", name,
					 VIEW_FMT(n.name));
	return fail_with(why, FAIL_REFUSED, "this node does not hold the mail of %s", name);
}

static enum fail open_scripts(struct scripts *s, struct command_ctx *ctx, const char *user, struct failure *why)
{
	struct source *source;
	enum fail f;

	*s = (struct scripts){ .ctx = ctx, .directory = ctx->host->directory(ctx->host) };
	source = node_host_source(&s->source, ctx->host);
	f = find_user(s, user, why);
	if (f != FAIL_NONE)
		return f;
	f = home_load_user(source, s->user.name, &s->home, why);
	return s->home ? home_read_scripts(s->home, source, &s->all, why) : f;
}

static void close_scripts(struct scripts *s)
{
	table_records_finish(&s->all);
	home_unref(&s->home);
	directory_unref(&s->directory);
}

static struct view active(const struct scripts *s)
{
	return s->home ? home_active_script(s->home) : VIEW_NONE;
}

static enum fail find_script(const struct scripts *s, struct view name, struct buf *text, struct failure *why)
{
	for (size_t i = 0; i < s->all.n; i++)
		if (view_equal(s->all.at[i]->name, name) && script_text(s->all.at[i], text))
			return FAIL_NONE;
	return fail_with(why, FAIL_NOTFOUND, "%.*s has no script %.*s", VIEW_FMT(s->user.address), VIEW_FMT(name));
}

static enum fail change(struct scripts *s, struct op *op, struct failure *why)
{
	return node_host_change_home(s->ctx->host, s->user.name, op, NULL, why);
}

static int end(struct scripts *s, enum fail f, const struct failure *why)
{
	struct command_ctx *ctx = s->ctx;

	close_scripts(s);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, why);
}

static void tell_unused(struct command_ctx *ctx, const char *user, struct view name)
{
	struct buf quoted;

	buf_init(&quoted, SIZE_MAX);
	called_put_quoted(&quoted, name);
	command_out(ctx, "The script is stored, but not active.  To activate it: %s sieve activate %s %.*s\n", called(),
		    user, VIEW_FMT(buf_view(&quoted)));
	buf_finish(&quoted);
}

static int run_sieve_put(struct command_ctx *ctx, const struct command_args *args)
{
	struct view name = view_str(args->words[1]);
	struct failure why;
	struct scripts s;
	enum fail f = open_scripts(&s, ctx, args->words[0], &why);

	if (f == FAIL_NONE && view_equal(name, VIEW("-")))
		f = fail_with(&why, FAIL_REFUSED,
			      "a script named - could not be activated; give it a name, such as main");
	if (f == FAIL_NONE)
		f = script_check_new(&s.all, name, ctx->input, &why);
	if (f == FAIL_NONE)
		f = sieve_check(ctx->input, &why);
	if (f == FAIL_NONE)
		f = change(&s, script_put_op(name, ctx->input, clock_unix_s(ctx->host->clock)), &why);
	if (f == FAIL_NONE && !view_equal(active(&s), name))
		tell_unused(ctx, user_word_address(ctx, args->words[0]).s, name);
	return end(&s, f, &why);
}

COMMAND(sieve_put, "sieve put", HELP_SIEVE, HOLDER_OF_USER,
	.run = run_sieve_put, .words = "USER NAME [FILE]", .least = 2, .most = 3,
	.cli = CLI_SCRIPT,
	.web = { WEB_ONESELF, .for_members = true, .changes = true },
	.summary = "store a user's Sieve script",
	.details = "Without FILE, reads standard input.  Replaces a script of the same name.");

static int run_sieve_activate(struct command_ctx *ctx, const struct command_args *args)
{
	struct view name = view_str(args->words[1]);
	struct failure why;
	struct scripts s;
	struct buf text;
	enum fail f = open_scripts(&s, ctx, args->words[0], &why);

	buf_init(&text, SIEVE_SCRIPT_MAX);
	if (view_equal(name, VIEW("-")))
		name = VIEW_NONE;
	if (f == FAIL_NONE && name.len > 0)
		f = find_script(&s, name, &text, &why);
	if (f == FAIL_NONE)
		f = change(&s, script_activate_op(name), &why);
	buf_finish(&text);
	return end(&s, f, &why);
}

COMMAND(sieve_activate, "sieve activate", HELP_SIEVE, HOLDER_OF_USER,
	.run = run_sieve_activate, .words = "USER NAME", .least = 2, .most = 2,
	.web = { WEB_ONESELF, .for_members = true, .changes = true },
	.summary = "select a user's active Sieve script",
	.details = "The name - deactivates filtering.");

static int run_sieve_remove(struct command_ctx *ctx, const struct command_args *args)
{
	struct view name = view_str(args->words[1]);
	struct failure why;
	struct scripts s;
	struct buf text;
	enum fail f = open_scripts(&s, ctx, args->words[0], &why);

	buf_init(&text, SIEVE_SCRIPT_MAX);
	if (f == FAIL_NONE)
		f = find_script(&s, name, &text, &why);
	if (f == FAIL_NONE && view_equal(active(&s), name))
		f = change(&s, script_activate_op(VIEW_NONE), &why);
	if (f == FAIL_NONE)
		f = change(&s, script_remove_op(name), &why);
	buf_finish(&text);
	return end(&s, f, &why);
}

COMMAND(sieve_remove, "sieve remove", HELP_SIEVE, HOLDER_OF_USER,
	.run = run_sieve_remove, .words = "USER NAME", .least = 2, .most = 2,
	.web = { WEB_ONESELF, .for_members = true, .changes = true },
	.summary = "remove a Sieve script",
	.details = "If the script was active, the user's mail is no longer filtered.");

/* ManageSieve stores any bytes, but webmail's editor needs UTF-8. */
static void print_script(struct command_ctx *ctx, struct view text)
{
	struct buf utf8;

	buf_init(&utf8, SIZE_MAX);
	text_put_8_bit(text, TEXT_BY_CHARACTER, &utf8);
	ctx->out(ctx, buf_view(&utf8));
	buf_finish(&utf8);
}

static int run_sieve_get(struct command_ctx *ctx, const struct command_args *args)
{
	struct failure why;
	struct scripts s;
	struct buf text;
	enum fail f = open_scripts(&s, ctx, args->words[0], &why);
	struct view name = args->n > 1 ? view_str(args->words[1]) : active(&s);

	buf_init(&text, SIEVE_SCRIPT_MAX);
	if (f == FAIL_NONE && name.len == 0)
		f = fail_with(&why, FAIL_NOTFOUND, "%s has no active script; to see all: %s sieve list %s",
			      user_word_address(ctx, args->words[0]).s, called(),
			      user_word_address(ctx, args->words[0]).s);
	if (f == FAIL_NONE)
		f = find_script(&s, name, &text, &why);
	if (f == FAIL_NONE)
		print_script(ctx, buf_view(&text));
	buf_finish(&text);
	return end(&s, f, &why);
}

COMMAND(sieve_get, "sieve get", HELP_SIEVE, HOLDER_OF_USER,
	.run = run_sieve_get, .words = "USER [NAME]", .least = 1, .most = 2,
	.web = { WEB_ONESELF, .for_members = true },
	.summary = "print a Sieve script, by default the active script");

static void list_one(const struct scripts *s, const struct record *r, json_t *array, struct buf *b)
{
	bool is_active = view_equal(active(s), r->name);
	struct buf text;

	buf_init(&text, SIEVE_SCRIPT_MAX);
	(void)script_text(r, &text);
	(void)json_array_append_new(array, json_pack("{s:o, s:b, s:I}", "name", json_make_text(r->name), "active",
						     is_active, "octets", (json_int_t)text.len));
	printable_put(b, r->name);
	buf_puts(b, is_active ? " (active)\n" : "\n");
	buf_finish(&text);
}

static int run_sieve_list(struct command_ctx *ctx, const struct command_args *args)
{
	json_t *array = json_array();
	struct failure why;
	struct scripts s;
	struct buf b;
	enum fail f = open_scripts(&s, ctx, args->words[0], &why);

	buf_init(&b, SIZE_MAX);
	for (size_t i = 0; f == FAIL_NONE && i < s.all.n; i++)
		list_one(&s, s.all.at[i], array, &b);
	if (f == FAIL_NONE && args->given[OPTION_JSON])
		(void)command_json(ctx, json_incref(array));
	else if (f == FAIL_NONE)
		ctx->out(ctx, buf_view(&b));
	buf_finish(&b);
	json_decref(array);
	return end(&s, f, &why);
}

COMMAND(sieve_list, "sieve list", HELP_SIEVE, HOLDER_OF_USER,
	.run = run_sieve_list, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ONESELF, .for_members = true },
	.summary = "list a user's Sieve scripts");
