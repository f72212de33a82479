/* admin/commands/ldap/ldap.c - `posthorn ldap …` (docs/ldap.md). */
#include "admin/command_table.h"
#include "admin/remote/ldap_accounts.h"
#include "conf/conf_ldap.h"
#include "lib/base/json_get.h"
#include "mailbox/users/ldap_link.h"
#include "mailbox/users/suspension.h"
#include "services/ldap/service.h"

#include "lib/base/banned.h"

#define LDAP_WORDS_MAX 1000 /* addresses in one command; ours */

/* A stopped node has a service only for the command. */
static struct ldap_service *open_service(struct command_ctx *ctx)
{
	return ctx->host->ldap ? ctx->host->ldap : ldap_service_create(ctx->host, &remote_ldap_accounts);
}

static void close_service(struct command_ctx *ctx, struct ldap_service **s)
{
	if (!ctx->host->ldap)
		ldap_service_destroy(s);
}

static void put_member(struct buf *b, const char *before, const json_t *object, const char *key)
{
	const struct view text = json_get_text(object, key);

	if (text.len == 0)
		return;
	buf_puts(b, before);
	printable_put(b, text);
}

static void put_skipped(struct buf *b, const json_t *skipped)
{
	for (size_t i = 0; i < json_array_size(skipped); i++) {
		put_member(b, "skipped ", json_array_get(skipped, i), "dn");
		put_member(b, ": ", json_array_get(skipped, i), "reason");
		buf_putc(b, '\n');
	}
}

/* ldap sync, ldap adopt. ------------------------------------------------------------------------------------------- */

static void print_plan(struct command_ctx *ctx, const struct ldap_plan *plan, bool is_dry_run)
{
	const size_t n = json_array_size(plan->changes);
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (size_t i = 0; i < n; i++) {
		put_member(&b, "", json_array_get(plan->changes, i), "action");
		put_member(&b, " ", json_array_get(plan->changes, i), "address");
		put_member(&b, ": ", json_array_get(plan->changes, i), "detail");
		buf_putc(&b, '\n');
	}
	put_skipped(&b, plan->skipped);
	buf_printf(&b, "%zu user%s in LDAP: %zu change%s, %zu skipped%s\n", plan->n_users,
		   plan->n_users == 1 ? "" : "s", n, n == 1 ? "" : "s", json_array_size(plan->skipped),
		   is_dry_run ? " (dry run)" : "");
	ctx->out(ctx, buf_view(&b));
	buf_finish(&b);
}

static int run_ldap_sync(struct command_ctx *ctx, const struct command_args *args)
{
	const struct ldap_request request = { .adopted = args->words,
					      .n_adopted = (size_t)args->n,
					      .adopts_all = args->given[OPTION_EVERYBODY],
					      .is_confirmed = args->given[OPTION_YES],
					      .is_dry_run = args->given[OPTION_DRY_RUN] };
	struct ldap_service *s;
	struct ldap_plan plan;
	struct failure why;
	enum fail f;

	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	if (ctx->tty)
		command_err(ctx, "reading LDAP…\n");
	s = open_service(ctx);
	ldap_plan_init(&plan);
	f = ldap_service_synchronize(s, &request, &plan, &why);
	if (f == FAIL_NONE || (request.is_dry_run && plan.n_ops > 0)) {
		if (args->given[OPTION_JSON])
			(void)command_json(ctx, json_pack("{s:b, s:I, s:O, s:O}", "dry_run", request.is_dry_run,
							  "users", (json_int_t)plan.n_users, "changes", plan.changes,
							  "skipped", plan.skipped));
		else
			print_plan(ctx, &plan, request.is_dry_run);
	}
	if (f == FAIL_NONE && plan.n_users == 0)
		command_err(ctx, "note: no user was found; check ldap.base, ldap.user_filter and ldap.bind_dn\n");
	ldap_plan_finish(&plan);
	close_service(ctx, &s);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(ldap_sync, "ldap sync", HELP_LDAP, NO_HOLDER,
	.run = run_ldap_sync,
	.options = TAKES(OPTION_DRY_RUN, OPTION_YES, OPTION_JSON),
	.summary = "synchronize users, aliases and groups from LDAP now",
	.details = "First set ldap.url, ldap.base, ldap.bind_dn and ldap.secret with config set.\n"
		   "Lists each change, and each entry that cannot be used.  A user whose entry is\n"
		   "gone is suspended.  If most users or aliases are gone, that needs --yes.");

static int run_ldap_adopt(struct command_ctx *ctx, const struct command_args *args)
{
	if ((args->n > 0) != args->given[OPTION_EVERYBODY])
		return run_ldap_sync(ctx, args);
	return command_usage(ctx, "give either addresses or --all");
}

COMMAND(ldap_adopt, "ldap adopt", HELP_LDAP, NO_HOLDER,
	.run = run_ldap_adopt, .words = "[ADDRESS…]", .most = LDAP_WORDS_MAX,
	.options = TAKES(OPTION_EVERYBODY, OPTION_DRY_RUN, OPTION_YES, OPTION_JSON),
	.summary = "let LDAP manage existing users or aliases",
	.details = "Synchronizes, and links each to the entry with its address.  A user keeps all\n"
		   "mail, and loses the local password.  --all includes the accounts of earlier\n"
		   "entries and of removed users only with --yes.");

/* ldap status. ----------------------------------------------------------------------------------------------------- */

struct ldap_counts {
	int users, suspended, aliases;
};

static struct ldap_counts count_records(struct node_host *host)
{
	struct directory *d = host->directory(host);
	struct ldap_counts n = { 0 };

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++) {
		n.users += record_is_from_ldap(directory_record(d, DIRECTORY_USERS, i));
		n.suspended += user_is_suspended_by(directory_record(d, DIRECTORY_USERS, i), SUSPENSION_BY_LDAP);
	}
	for (size_t i = 0; i < directory_count(d, DIRECTORY_ALIASES); i++)
		n.aliases += record_is_from_ldap(directory_record(d, DIRECTORY_ALIASES, i));
	directory_unref(&d);
	return n;
}

static void print_status(struct command_ctx *ctx, const json_t *status, struct ldap_counts n)
{
	struct buf b;

	buf_init(&b, SIZE_MAX);
	if (json_is_null(json_object_get(status, "server")))
		buf_puts(&b, "LDAP is not configured on this node: set ldap.url and ldap.base");
	put_member(&b, "server: ", status, "server");
	buf_printf(&b, "\nusers: %d (%d suspended by LDAP)\naliases: %d", n.users, n.suspended, n.aliases);
	if (json_is_null(json_object_get(status, "synchronized")))
		buf_puts(&b, "\nsynchronized: not by this node since its start");
	put_member(&b, "\nsynchronized: ", status, "synchronized");
	put_member(&b, " by ", status, "node");
	put_member(&b, "\nthe last synchronization failed: ", status, "error");
	put_member(&b, "\nthe last login failed: ", status, "login_error");
	buf_putc(&b, '\n');
	put_skipped(&b, json_object_get(status, "skipped"));
	ctx->out(ctx, buf_view(&b));
	buf_finish(&b);
}

static int run_ldap_status(struct command_ctx *ctx, const struct command_args *args)
{
	const struct ldap_counts n = count_records(ctx->host);
	struct ldap_service *s = open_service(ctx);
	struct conf *conf = node_host_conf(ctx->host);
	const unsigned preferred = ldap_service_preferred(s);
	const char *url = conf_ldap_is_on(conf) ? conf->ldap.servers[preferred % conf->ldap.n_servers].url : NULL;
	json_t *status = json_pack("{s:s?, s:i, s:i, s:i}", "server", url, "users", n.users, "suspended", n.suspended,
				   "aliases", n.aliases);

	(void)json_object_update_new(status, ldap_service_status(s));
	conf_unref(&conf);
	close_service(ctx, &s);
	if (args->given[OPTION_JSON])
		return command_json(ctx, status);
	print_status(ctx, status, n);
	json_decref(status);
	return COMMAND_DONE;
}

COMMAND(ldap_status, "ldap status", HELP_LDAP, NO_HOLDER,
	.run = run_ldap_status,
	.options = TAKES(OPTION_JSON),
	.summary = "show the last synchronization and its problems");

/* ldap release. ---------------------------------------------------------------------------------------------------- */

/* Otherwise the next synchronization would remove the user's aliases. */
static int release_aliases(struct command_ctx *ctx, const struct directory *d, struct view id)
{
	int code = COMMAND_DONE;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_ALIASES) && code == COMMAND_DONE; i++) {
		const struct record *alias = directory_record(d, DIRECTORY_ALIASES, i);

		if (view_equal(ldap_link_of(alias).id, id))
			code = command_change(ctx, &(struct directory_op){ DIRECTORY_LDAP_ALIAS, alias->name });
	}
	return code;
}

/* LDAP's suspension becomes the administrator's, so that a former employee's app passwords do not work again. */
static int release_user(struct command_ctx *ctx, const struct directory *d, const struct directory_user *user)
{
	const struct directory_op steps[] = {
		{ DIRECTORY_LDAP_USER, user->name },
		{ DIRECTORY_USER_SUSPEND, user->name, .suspension = &(struct suspension){ SUSPENSION_BY_LDAP, true } },
		{ DIRECTORY_USER_SUSPEND, user->name, .suspension = &(struct suspension){ SUSPENSION_BY_ADMIN } },
	};
	struct directory_op op = { DIRECTORY_BATCH, VIEW("ldap release"), .batch = steps, .n_batch = 1 };
	struct failure why;

	if (release_aliases(ctx, d, ldap_link_of(user->record).id) != COMMAND_DONE)
		return COMMAND_FAILED;
	if (user_is_suspended_by(user->record, SUSPENSION_BY_LDAP))
		op.n_batch += user_is_suspended_by(user->record, SUSPENSION_BY_ADMIN) ? 1 : 2;
	if (ctx->host->change(ctx->host, &op, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	command_err(ctx, "note: the user %shas no password; to set one: %s passwd %.*s\n",
		    user_is_suspended(user->record) ? "stays suspended until `user resume`, and " : "", called(),
		    VIEW_FMT(user->address));
	return COMMAND_DONE;
}

static int release(struct command_ctx *ctx, const char *word)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;
	struct address address;
	struct arena arena;
	int code;

	arena_init(&arena);
	if (directory_user_by_address(d, view_str(word), &user) && record_is_from_ldap(user.record))
		code = release_user(ctx, d, &user);
	else if (directory_read_address(d, view_str(word), &arena, &address, NULL) == FAIL_NONE &&
		 record_is_from_ldap(ldap_link_find(d, DIRECTORY_ALIASES, address.whole)))
		code = command_change(ctx, &(struct directory_op){ DIRECTORY_LDAP_ALIAS, address.whole });
	else
		code = command_error(ctx, "%s is not a user or alias from LDAP", word);
	arena_finish(&arena);
	directory_unref(&d);
	return code;
}

static int run_ldap_release(struct command_ctx *ctx, const struct command_args *args)
{
	int code = COMMAND_DONE;

	for (int i = 0; i < args->n; i++)
		if (release(ctx, args->words[i]) != COMMAND_DONE)
			code = COMMAND_FAILED;
	return code;
}

COMMAND(ldap_release, "ldap release", HELP_LDAP, NO_HOLDER,
	.run = run_ldap_release, .words = "ADDRESS…", .least = 1, .most = LDAP_WORDS_MAX,
	.summary = "turn users or aliases from LDAP into local ones",
	.details = "A user then needs a password: see passwd.");
