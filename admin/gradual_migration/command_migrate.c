/* admin/gradual_migration/command_migrate.c - `user migrate`: moves one user from the domain's old server.
 *
 *     waiting     import, while the user works at the old server
 *     switching   passed sessions end, and new mail is queued; import until nothing is new
 *     done        import once more: the old server may have had mail in its own queue
 *
 * The only state is the user's line in the directory, and the import records.  So the command can be repeated at any
 * point.  If it fails while switching, the old server gets the user back. */
#include "admin/commands/import/background.h"
#include "admin/commands/import/mail.h"
#include "admin/gradual_migration/command.h"
#include "import/engine/handover.h"
#include "import/sources/imap.h"
#include "lib/base/json_get.h"
#include "lib/base/log.h"
#include "lib/base/resumable.h"
#include "lib/base/user_input.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/gradual_migration.h"
#include "replicate/cluster/sealed_users.h"
#include "services/credentials/migration_password.h"

#include "lib/base/banned.h"

#define POLL_MS            100  /* ours, like the rest */
#define PROGRESS_POLLS     50u  /* between two lines of progress */
#define SETTLE_MS          2000 /* for other nodes to learn of the switch, and the old server to deliver */
#define SWITCH_IMPORTS_MAX 3u

struct migrating {
	struct import_observer observer; /* first: it is cast back */
	struct command_ctx *ctx;
	const struct command_args *args;
	struct directory *directory; /* as at the start */
	struct arena arena;
	struct view address;
	struct old_server server;
	struct import_request request;
	json_int_t imported, last_imported, present; /* messages */
};

static void tell_step(const struct migrating *m, const char *step)
{
	if (!m->args->given[OPTION_JSON])
		command_out(m->ctx, "%s\n", step);
}

static void tell_notice(struct import_observer *o, const char *text)
{
	struct buf plain;

	buf_init(&plain, SIZE_MAX);
	printable_put(&plain, view_str(text));
	command_err(((struct migrating *)o)->ctx, "note: %.*s\n", VIEW_FMT(buf_view(&plain)));
	buf_finish(&plain);
}

/* Preparing. ------------------------------------------------------------------------------------------------------- */

static const char *trimmed(struct migrating *m, const char *word)
{
	return word ? arena_str(&m->arena, typed_trim(view_str(word))) : NULL;
}

static enum fail read_request(struct migrating *m, struct failure *why)
{
	struct node_host *host = m->ctx->host;
	const struct view typed = directory_address(m->directory, typed_trim(view_str(m->args->words[0])));
	struct import_request *r = &m->request;

	if (!host->imports)
		return fail_with(why, FAIL_LATER, "user migrate needs a running node: %s", called_start());
	if (directory_is_limited(m->directory, identity_id(host->identity)))
		return fail_with(why, FAIL_REFUSED, "this node holds only some users; run the command on a server");
	if (!migration_find_user(m->directory, typed, &m->arena, &m->address, &m->server))
		return fail_with(
			why, FAIL_NOTFOUND,
			"%.*s is not the address of a user in a domain with an old server; to name that server: "
			"%s domain set DOMAIN --unknown-via ROUTE",
			VIEW_FMT(typed), called());
	if (m->server.imap.len == 0)
		return fail_with(why, FAIL_NOTFOUND,
				 "name the old IMAP server first: %s domain set DOMAIN --old-imap HOST", called());
	*r = (struct import_request){ .host = arena_str(&m->arena, m->server.imap),
				      .login = m->args->as ? trimmed(m, m->args->as) : arena_str(&m->arena, m->address),
				      .master = trimmed(m, m->args->master),
				      .tls_word = arena_str(&m->arena, m->server.tls),
				      .any_certificate = m->server.any_certificate,
				      .password = m->ctx->input };
	if (import_tls_parse(r->tls_word, &r->tls, NULL) != FAIL_NONE)
		r->tls_word = NULL;
	return node_host_check_home(m->ctx->host, why);
}

/* First, so that a mistyped name adds no user. */
static enum fail check_login(struct migrating *m, struct failure *why)
{
	const struct import_request *r = &m->request;
	const struct import_connection_options options = { r->tls, r->any_certificate, r->tls_word != NULL };
	const struct import_login login = { view_str(r->login), view_str(r->master ? r->master : ""), r->password };
	struct import_transport *wire = NULL;
	struct import_source *source = NULL;
	enum fail f;

	if (r->password.len == 0 || r->password.len > PASSWORD_MAX)
		return fail_with(why, FAIL_REFUSED, "give the password for the old server, of at most %u bytes",
				 PASSWORD_MAX);
	f = import_connection_open_with(r->host, &options, &m->observer, &wire, why);
	if (f == FAIL_NONE)
		f = import_source_open_imap(wire, &login, &source, why);
	import_source_close(&source);
	import_connection_close(&wire);
	return f;
}

/* Dovecot also takes a master user as USER*MASTER, and that password must not become the user's. */
static enum fail add_user(struct migrating *m, enum migration_state *state, struct failure *why)
{
	const bool is_master = m->request.master || strchr(m->request.login, '*');
	struct node_host *host = m->ctx->host;
	struct directory_user user;
	bool is_stored;
	enum fail f =
		migration_keep_password(host, m->address, is_master ? VIEW_NONE : m->request.password, &is_stored, why);
	struct directory *d = host->directory(host);

	if (f == FAIL_NONE && directory_user_by_address(d, m->address, &user)) {
		m->request.user = arena_str(&m->arena, user.name);
		*state = migration_state_of(d, user.record);
	} else if (f == FAIL_NONE) {
		f = fail_with(why, FAIL_NOTFOUND, "the user was removed meanwhile");
	}
	directory_unref(&d);
	return f;
}

/* Importing. ------------------------------------------------------------------------------------------------------- */

static bool has_state(const json_t *import, const char *state)
{
	return strcmp(json_get_string(import, "state"), state) == 0;
}

static void tell_progress(const struct migrating *m, const json_t *import)
{
	const json_t *progress = json_object_get(import, "progress");

	command_err(m->ctx, "%lld of %lld mailboxes; %lld of %lld messages of the next\n",
		    json_get_number(import, "mailboxes_done"), json_get_number(import, "mailboxes"),
		    json_get_number(progress, "done"), json_get_number(progress, "total"));
}

/* Returns the import's entry in `import list` once it has ended. */
static json_t *await_import(const struct migrating *m)
{
	struct command_ctx *ctx = m->ctx;

	for (unsigned polls = 1;; polls++) {
		json_t *import = background_imports_find(ctx->host->imports, m->request.user);

		if (!has_state(import, "waiting") && !has_state(import, "running"))
			return import;
		if (polls % PROGRESS_POLLS == 0)
			tell_progress(m, import);
		json_decref(import);
		if (command_is_interrupted(ctx))
			(void)!background_imports_cancel(ctx->host->imports, m->request.user, NULL);
		resumable_sleep(POLL_MS);
	}
}

static enum fail explain_failure(struct migrating *m, const json_t *import, struct failure *why)
{
	const json_t *notices = json_object_get(import, "notices");
	const char *error = json_string_value(json_object_get(import, "error"));

	for (size_t i = 0; i < json_array_size(notices); i++)
		tell_notice(&m->observer, json_string_value(json_array_get(notices, i)));
	if (has_state(import, "incomplete"))
		return fail_with(why, FAIL_LATER,
				 "some mail could not be read at the old server; to switch without it: "
				 "%s user set %.*s --on-old-server off",
				 called(), VIEW_FMT(m->address));
	return fail_with(why, FAIL_LATER, "%s", error ? error : "the import was cancelled");
}

/* Deletions are followed only until the switch: afterwards the old mailbox may be emptied. */
static enum fail import_once(struct migrating *m, enum migration_state state, struct failure *why)
{
	json_t *import;
	enum fail f;

	m->request.follows = state != MIGRATION_DONE;
	f = background_imports_start(m->ctx->host->imports, &m->request, why);
	if (f != FAIL_NONE)
		return f;
	import = await_import(m);
	m->last_imported = json_get_number(import, "imported");
	m->imported += m->last_imported;
	m->present = json_get_number(import, "present");
	if (!has_state(import, "done"))
		f = explain_failure(m, import, why);
	json_decref(import);
	return f;
}

/* Switching. ------------------------------------------------------------------------------------------------------- */

static enum fail change_state(struct migrating *m, enum migration_state *state, enum migration_state to,
			      struct failure *why)
{
	const struct migration_step step = { *state, to };
	struct directory_op op = { .kind = DIRECTORY_USER_MIGRATE, .name = m->address, .migration = &step };
	const enum fail f = m->ctx->host->change(m->ctx->host, &op, why);

	if (f != FAIL_NONE)
		return f;
	*state = to;
	log_say(LOG_INFO, "user-migration", "user", m->request.user, "state", migration_state_name(to), NULL);
	return FAIL_NONE;
}

static enum fail switch_over(struct migrating *m, enum migration_state *state, struct failure *why)
{
	unsigned imports = 0;
	enum fail f;

	tell_step(m, "Switching: logins and new mail wait for the last import.");
	resumable_sleep(SETTLE_MS);
	do
		f = import_once(m, *state, why);
	while (f == FAIL_NONE && m->last_imported > 0 && ++imports < SWITCH_IMPORTS_MAX);
	if (f == FAIL_NONE)
		return change_state(m, state, MIGRATION_DONE, why);
	if (f != FAIL_EXISTS) /* else another command is switching the user */
		(void)change_state(m, state, MIGRATION_WAITING, &(struct failure){ 0 });
	return f;
}

static enum fail move_user(struct migrating *m, enum migration_state *state, struct failure *why)
{
	enum fail f = FAIL_NONE;

	if (*state == MIGRATION_DONE || m->args->given[OPTION_COPY_ONLY])
		return import_once(m, *state, why);
	if (*state == MIGRATION_WAITING) {
		tell_step(m, "Importing, while the old server still serves the user.");
		f = import_once(m, *state, why);
		if (f == FAIL_NONE)
			f = change_state(m, state, MIGRATION_SWITCHING, why);
	}
	if (f == FAIL_NONE)
		f = switch_over(m, state, why);
	return f == FAIL_NONE ? import_once(m, *state, why) : f;
}

/* Reporting. ------------------------------------------------------------------------------------------------------- */

static void note_unconnected(const struct migrating *m)
{
	struct node_host *host = m->ctx->host;
	const unsigned room = (unsigned)directory_count(m->directory, DIRECTORY_NODES) + 1;
	struct peer_status *peers = mem_array(room, sizeof(peers[0]));
	const unsigned n = host->peers(host, peers, room);

	for (unsigned i = 0; i < n; i++)
		if (!peers[i].connected && !directory_is_limited(m->directory, &peers[i].id))
			command_err(m->ctx,
				    "note: %s is not connected, and may still use the old server; repeat this command "
				    "when it is back\n",
				    peers[i].name);
	mem_free(peers);
}

static void note_next_steps(const struct migrating *m)
{
	struct node_host *host = m->ctx->host;
	const struct view domain = view_from(m->address, view_find(m->address, 0, '@') + 1);
	struct directory *d = host->directory(host);
	struct directory_user user;
	const struct import_client client = command_import_client(m->ctx);
	struct failure why;

	if (import_handover_report(host, &client, view_str(m->request.user), &why) != FAIL_NONE)
		command_err(m->ctx, "note: cannot check for mail that was imported from files: %s\n", why.text);
	if (directory_user_by_address(d, m->address, &user) && user.password.len == 0)
		command_err(m->ctx, "note: the user has no password here; to set one: %s passwd %.*s [--hash-stdin]\n",
			    called(), VIEW_FMT(m->address));
	if (record_has(migration_find_domain(m->directory, domain), SEAL_DOMAIN_KEY, VIEW("on")) &&
	    !sealed_users_include(host, view_str(m->request.user)))
		command_err(m->ctx, "note: the user's mail is not sealed yet; to seal it: %s seal on %.*s\n", called(),
			    VIEW_FMT(m->address));
	directory_unref(&d);
	note_unconnected(m);
}

static const char *place_of(enum migration_state state)
{
	static const char *const places[] = { [MIGRATION_DONE] = "is served here",
					      [MIGRATION_WAITING] = "is still on the old server",
					      [MIGRATION_SWITCHING] = "is being switched, and cannot log in" };

	return places[state];
}

static int migrate(struct migrating *m)
{
	enum migration_state state = MIGRATION_DONE;
	struct failure why;

	if (read_request(m, &why) != FAIL_NONE)
		return command_failed(m->ctx, &why);
	if (m->args->given[OPTION_ASK])
		return COMMAND_DONE;
	if (check_login(m, &why) != FAIL_NONE || add_user(m, &state, &why) != FAIL_NONE)
		return command_failed(m->ctx, &why);
	if (move_user(m, &state, &why) != FAIL_NONE) {
		(void)command_failed(m->ctx, &why);
		return command_error(m->ctx, "%.*s %s; repeat the command to continue", VIEW_FMT(m->address),
				     place_of(state));
	}
	if (state == MIGRATION_DONE)
		note_next_steps(m);
	if (m->args->given[OPTION_JSON])
		return command_json(m->ctx, json_pack("{s:o, s:s, s:I, s:I}", "user", json_make_text(m->address),
						      "migration", migration_state_name(state), "imported", m->imported,
						      "present", m->present));
	command_out(m->ctx, "%.*s %s.  Messages imported: %lld now, %lld in all.\n", VIEW_FMT(m->address),
		    place_of(state), m->imported, m->present);
	return COMMAND_DONE;
}

static int run_user_migrate(struct command_ctx *ctx, const struct command_args *args)
{
	struct migrating m = { .observer = { .notice = tell_notice, .cancel_fd = -1 },
			       .ctx = ctx,
			       .args = args,
			       .directory = ctx->host->directory(ctx->host) };
	int code;

	arena_init(&m.arena);
	code = migrate(&m);
	arena_finish(&m.arena);
	directory_unref(&m.directory);
	return code;
}

COMMAND(user_migrate, "user migrate", HELP_USERS, NO_HOLDER,
	.run = run_user_migrate, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_AS, OPTION_MASTER, OPTION_PASSWORD_STDIN, OPTION_COPY_ONLY, OPTION_JSON, OPTION_ASK),
	.input = { READS_PASSWORD, .prompt = "Password at the old server: " },
	.summary = "move a user here from the domain's old server",
	.details = "Imports the mail, ends the sessions at the old server, imports the rest, and\n"
		   "serves the user here.  It can be repeated, and then continues or fetches late\n"
		   "mail.  Name the old server first, with domain set --unknown-via.");
