/* admin/commands/import/jobs.c - the commands `import start`, `import list` and `import cancel` (background.h). */
#include "admin/commands/import/background.h"
#include "admin/remote/tasks.h"
#include "admin/user_words.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define TEXT_MAX 1024u /* bytes of each word of a request; ours */

static enum fail check_running(const struct command_ctx *ctx, struct failure *why)
{
	if (ctx->host->imports)
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER, "background imports need a running node: %s", called_start());
}

static enum fail find_user(struct command_ctx *ctx, const char *typed, struct arena *arena, const char **out,
			   struct failure *why)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;
	const bool exists = directory_user(d, typed_trim(view_str(typed)), &user);

	if (exists)
		*out = arena_str(arena, user.name);
	directory_unref(&d);
	return exists ? FAIL_NONE : fail_with(why, FAIL_NOTFOUND, "there is no user %s", typed);
}

/* Returns NULL for an option that is absent or blank. */
static const char *trimmed(const char *word, struct arena *arena)
{
	const struct view text = word ? typed_trim(view_str(word)) : VIEW_NONE;

	return text.len > 0 ? arena_str(arena, text) : NULL;
}

static enum fail check_texts(const struct import_request *r, struct failure *why)
{
	const char *const texts[] = { r->host, r->login, r->master, r->folder, r->tls_word };

	if (!r->host)
		return fail_with(why, FAIL_REFUSED, "name the IMAP server");
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		if (texts[i] && strlen(texts[i]) > TEXT_MAX)
			return fail_with(why, FAIL_REFUSED, "a name is longer than %u bytes", TEXT_MAX);
	return FAIL_NONE;
}

static enum fail read_request(struct command_ctx *ctx, const struct command_args *args, struct arena *arena,
			      struct import_request *out, struct failure *why)
{
	enum fail f;

	*out = (struct import_request){ .host = trimmed(args->words[0], arena),
					.login = trimmed(args->as, arena),
					.master = trimmed(args->master, arena),
					.folder = trimmed(args->folder, arena),
					.tls_word = trimmed(args->tls, arena),
					.any_certificate = args->given[OPTION_ANY_CERTIFICATE],
					.follows = args->given[OPTION_FOLLOW],
					.password = ctx->input };
	if (!args->owner)
		return fail_with(why, FAIL_REFUSED, "name the user to import into: --user USER");
	if (!out->login)
		out->login = trimmed(user_word_address(ctx, args->owner).s, arena);
	f = check_texts(out, why);
	if (f == FAIL_NONE && out->tls_word)
		f = import_tls_parse(out->tls_word, &out->tls, why);
	return f == FAIL_NONE ? find_user(ctx, args->owner, arena, &out->user, why) : f;
}

static enum fail start_import(struct command_ctx *ctx, const struct import_request *r, struct failure *why)
{
	enum fail f;

	if (r->password.len == 0 || r->password.len > PASSWORD_MAX)
		return fail_with(why, FAIL_REFUSED, "give the password for the source server, of at most %u bytes",
				 PASSWORD_MAX);
	f = background_imports_start(ctx->host->imports, r, why);
	if (f == FAIL_NONE)
		command_out(ctx, "The import for %s has started; to watch it: %s import list\n",
			    user_word_address(ctx, r->user).s, called());
	return f;
}

static int run_import_start(struct command_ctx *ctx, const struct command_args *args)
{
	struct import_request request;
	struct failure why;
	struct arena arena;
	enum fail f = check_running(ctx, &why);

	arena_init(&arena);
	if (f == FAIL_NONE)
		f = node_host_check_home(ctx->host, &why);
	if (f == FAIL_NONE)
		f = read_request(ctx, args, &arena, &request, &why);
	if (f == FAIL_NONE && !args->given[OPTION_ASK])
		f = start_import(ctx, &request, &why);
	arena_finish(&arena);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(import_start, "import start", HELP_IMPORT, HOLDER_OF_OWNER,
	.run = run_import_start, .words = "HOST", .least = 1, .most = 1,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_OWNER, OPTION_AS, OPTION_MASTER, OPTION_PASSWORD_STDIN, OPTION_INTO, OPTION_FOLLOW,
			 OPTION_ANY_CERTIFICATE, OPTION_IMAP_TLS, OPTION_ASK),
	.input = { READS_PASSWORD, .prompt = "Password at the old server: " },
	.web = { WEB_ADMINS, .changes = true },
	.summary = "import from an IMAP server in the background",
	.details = "Like import imap, but the running node reads the mail, and keeps the password in\n"
		   "memory until the import ends.  A restart of the node cancels the import.");

enum fail task_import_cancel(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	const char *user = json_get_string(request, "user");

	*answer = json_boolean(background_imports_cancel(ctx->host->imports, user, why) == FAIL_NONE);
	return FAIL_NONE;
}

static void note_canceled(void *is_canceled, const struct node_id *node, json_t *answer)
{
	(void)node;
	*(bool *)is_canceled |= json_is_true(answer);
}

/* The import runs on the server that served the user when it was started. */
static enum fail cancel_anywhere(struct command_ctx *ctx, const char *user, struct failure *why)
{
	struct remote_call call = { .task = "import-cancel",
				    .request = json_pack("{s:o}", "user", json_make_text(view_str(user))),
				    .user = view_str(user) };
	bool is_canceled = background_imports_cancel(ctx->host->imports, user, why) == FAIL_NONE;
	const enum fail f = remote_call_all(ctx, &call, note_canceled, &is_canceled, why);

	remote_call_finish(&call);
	if (is_canceled)
		return FAIL_NONE;
	return f == FAIL_NONE ? FAIL_NOTFOUND : f;
}

static int run_import_cancel(struct command_ctx *ctx, const struct command_args *args)
{
	const char *user = args->words[0];
	struct failure why;
	struct arena arena;
	enum fail f = check_running(ctx, &why);

	arena_init(&arena);
	if (f == FAIL_NONE) {
		(void)find_user(ctx, user, &arena, &user, &why); /* the user may have been removed meanwhile */
		f = cancel_anywhere(ctx, user, &why);
	}
	arena_finish(&arena);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(import_cancel, "import cancel", HELP_IMPORT, HOLDER_OF_OWNER,
	.run = run_import_cancel, .words = "USER", .least = 1, .most = 1,
	.users = USERS_ALSO_REMOVED,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "cancel a background import",
	.details = "Start it again to resume.");

static void put_text(struct buf *b, const char *before, const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	if (!text)
		return;
	buf_puts(b, before);
	printable_put(b, view_str(text));
}

static void put_import(struct buf *b, const json_t *import)
{
	const json_t *progress = json_object_get(import, "progress");

	put_text(b, "", import, "user");
	put_text(b, " from ", import, "host");
	put_text(b, ": ", import, "state");
	buf_printf(b, "; %lld of %lld mailboxes, %lld new messages, %lld missing",
		   json_get_number(import, "mailboxes_done"), json_get_number(import, "mailboxes"),
		   json_get_number(import, "imported"), json_get_number(import, "missing"));
	put_text(b, "; ", progress, "mailbox");
	if (json_is_object(progress))
		buf_printf(b, ": %lld of %lld", json_get_number(progress, "done"), json_get_number(progress, "total"));
	put_text(b, "\n  ", import, "error");
	buf_putc(b, '\n');
}

enum fail task_import_list(struct command_ctx *ctx, const json_t *request, json_t **answer, struct failure *why)
{
	(void)request;
	(void)why;
	*answer = background_imports_list(ctx->host->imports);
	return FAIL_NONE;
}

static int run_import_list(struct command_ctx *ctx, const struct command_args *args)
{
	struct failure why;
	struct buf text;
	json_t *all;

	if (check_running(ctx, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	all = background_imports_list(ctx->host->imports);
	(void)!remote_gather(ctx, "import-list", NULL, "-started", all, &why); /* it names the nodes that are missing */
	user_words_show(ctx, all, "user");
	if (args->given[OPTION_JSON])
		return command_json(ctx, all);
	buf_init(&text, SIZE_MAX);
	for (size_t i = 0; i < json_array_size(all); i++)
		put_import(&text, json_array_get(all, i));
	ctx->out(ctx, buf_view(&text));
	buf_finish(&text);
	json_decref(all);
	return COMMAND_DONE;
}

COMMAND(import_list, "import list", HELP_IMPORT, HOLDER_OF_OWNER,
	.run = run_import_list,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS },
	.summary = "show the progress of background imports");
