/* admin/commands/users/set.c - `user set` and `domain set`: quotas (mailbox/quota.h), and the other settings of a
 * record. */
#include "admin/command_table.h"
#include "admin/commands/users/alias_check.h"
#include "admin/commands/users/make_room.h"
#include "admin/gradual_migration/command.h"
#include "admin/placement/command.h"
#include "admin/remote/account_summary.h"
#include "admin/typos.h"
#include "lib/base/domain.h"
#include "lib/base/user_input.h"
#include "mailbox/directory_state.h"
#include "mailbox/quota.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/archive.h"
#include "mailbox/users/full_name.h"
#include "mailbox/users/sent_policy.h"

#include "lib/base/banned.h"

#define LIMIT_LEN     24u   /* bytes of a decimal number with its NUL */
#define SMALL_MESSAGE 1024u /* bytes */

/* Converts an option value to its form in the directory; `number` holds the digits.  `value` is NULL if not given. */
static enum fail read_limit(const char *option, const char *value, bool is_size, char *number, struct view *out,
			    struct failure *why)
{
	static const struct view words[] = { VIEW("none"), VIEW("default") };
	const struct view text = value ? typed_trim(view_str(value)) : VIEW_NONE;
	uint64_t n = 0;
	const bool is_bare = view_decimal(text, INT64_MAX, &n);

	*out = VIEW_NONE;
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (view_equal_nocase(text, words[i]))
			*out = words[i];
	if (!value || out->len > 0)
		return FAIL_NONE;
	if (!is_bare && !(is_size && user_input_size(text, INT64_MAX, &n)))
		return fail_with(
			why, FAIL_REFUSED, "%s must be %s, none or default, not '%s'", option,
			is_size ? "a whole number with a unit, such as 5G or 1500M" : "a number, such as 10000", value);
	if (n == 0)
		return fail_with(why, FAIL_REFUSED, "%s 0 would refuse all mail; for no limit, give none", option);
	(void)snprintf(number, LIMIT_LEN, "%llu", (unsigned long long)n);
	if (is_size && is_bare && n < QUOTA_USABLE_MIN)
		return fail_with(
			why, FAIL_REFUSED,
			"%s %s is %s bytes, which would refuse almost all mail; add a unit, such as %sM or %sG", option,
			number, number, number, number);
	*out = view_str(number);
	return FAIL_NONE;
}

/* Reads a user's current usage.  False if it is not known on this node. */
static bool find_used(struct command_ctx *ctx, const struct record *r, struct quota *out)
{
	char *user = mem_str(r->name);
	struct node_host_source source;
	struct home *home = NULL;
	bool found = command_home(ctx, user, node_host_source(&source, ctx->host), &home, NULL) == FAIL_NONE &&
		     home_used(home, &source.source, out, NULL) == FAIL_NONE;

	home_unref(&home);
	mem_free(user);
	return found;
}

/* Prints a note if the user can no longer receive a message. */
static void note_if_full(struct command_ctx *ctx, const struct directory *d, struct view user, struct quota used)
{
	struct quota_usage usage = { .limit = directory_quota(d, user), .used = used };
	struct failure why;

	if (quota_admit(&usage, &(struct quota_change){ .adds = { SMALL_MESSAGE, 1 } }, &why) != FAIL_NONE)
		command_err(ctx, "note: %.*s is over quota and receives no mail until some is deleted: %s\n",
			    VIEW_FMT(directory_address(d, user)), why.text);
}

/* Does so if the quota was lowered since `before`.  A user on other servers is appended to `elsewhere` instead. */
static void check_if_lowered(struct command_ctx *ctx, const struct directory *before, const struct directory *d,
			     const struct record *user, json_t *elsewhere)
{
	const struct quota was = directory_quota(before, user->name), is = directory_quota(d, user->name);
	struct quota used;

	if (is.octets >= was.octets && is.messages >= was.messages)
		return;
	if (!remote_is_assigned(ctx, d, user->name))
		(void)json_array_append_new(elsewhere, json_make_text(user->name));
	else if (find_used(ctx, user, &used))
		note_if_full(ctx, d, user->name, used);
}

/* Prints that note for each user whom the op may concern. */
static void note_full(struct command_ctx *ctx, const struct directory *before, const struct directory_op *op)
{
	struct directory *d = ctx->host->directory(ctx->host);
	json_t *elsewhere = json_array(), *summaries;
	struct directory_user user;

	if (op->kind == DIRECTORY_DOMAIN_SET)
		for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++)
			check_if_lowered(ctx, before, d, directory_record(d, DIRECTORY_USERS, i), elsewhere);
	else if (directory_user(d, op->name, &user))
		check_if_lowered(ctx, before, d, user.record, elsewhere);
	summaries = account_summaries_fetch(ctx, elsewhere);
	for (void *at = json_object_iter(summaries); at; at = json_object_iter_next(summaries, at)) {
		const struct view name = view_str(json_object_iter_key(at));

		note_if_full(ctx, d, name, account_summary_find(summaries, name).used);
	}
	json_decref(summaries);
	directory_unref(&d);
}

static int change_limits(struct command_ctx *ctx, struct directory_op *op)
{
	struct directory *before = ctx->host->directory(ctx->host);
	int code = command_change(ctx, op);

	if (code == COMMAND_DONE) {
		note_full(ctx, before, op);
		command_make_room_note_change(ctx, before);
		if (op->alias_of.len > 0)
			alias_note_domain_change(ctx, before);
	}
	directory_unref(&before);
	return code;
}

static enum fail read_seal(const char *value, struct view *out, struct failure *why)
{
	const struct view word = typed_trim(view_str(value));

	*out = view_equal_nocase(word, VIEW("on")) ? VIEW("on") : VIEW("off");
	if (!view_equal_nocase(word, *out))
		return fail_with(why, FAIL_REFUSED, "--seal must be on or off, not '%s'", value);
	return FAIL_NONE;
}

static enum fail read_sent_copy(const char *value, struct view *out, struct failure *why)
{
	static const struct view words[] = { VIEW("on"), VIEW("off"), VIEW("default") };

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (view_equal_nocase(typed_trim(view_str(value)), words[i])) {
			*out = words[i];
			return FAIL_NONE;
		}
	return fail_with(why, FAIL_REFUSED, "--sent-copy must be on, off or default, not '%s'", value);
}

/* All values are read first, so that a refused command changes nothing. */
static int set(struct command_ctx *ctx, const struct command_args *args, struct directory_op op)
{
	const enum directory_op_kind kind = op.kind;
	const bool changes_record = args->quota || args->messages || args->seal || args->holders || args->alias_of ||
				    args->sent_copy || op.n_lines > 0;
	char storage[LIMIT_LEN], messages[LIMIT_LEN];
	struct failure why;
	enum fail f = FAIL_NONE;
	int code = COMMAND_DONE;

	if (!changes_record && !migration_options_are_given(args) && !args->admin)
		f = fail_with(
			&why, FAIL_REFUSED,
			kind == DIRECTORY_USER_SET
				? "give --quota SIZE, --messages N, --name NAME, --sent-copy on|off or --admin on|off"
				: "give --quota SIZE, --messages N, --seal on|off, --alias-of DOMAIN, --copy-to ADDRESS, --unknown-via ROUTE or --holders N");
	if (f == FAIL_NONE)
		f = read_limit("--quota", args->quota, true, storage, &op.quota_storage, &why);
	if (f == FAIL_NONE)
		f = read_limit("--messages", args->messages, false, messages, &op.quota_messages, &why);
	if (f == FAIL_NONE && args->alias_of)
		f = alias_check_primary(args->alias_of, &op.alias_of, &why);
	if (f == FAIL_NONE && args->seal)
		f = read_seal(args->seal, &op.seal, &why);
	if (f == FAIL_NONE && args->sent_copy)
		f = read_sent_copy(args->sent_copy, &op.sent_copy, &why);
	if (f == FAIL_NONE && args->holders)
		f = command_read_holders(args->holders, &op.holders, &why);
	if (f != FAIL_NONE)
		return command_refused(ctx, &why);
	if (migration_options_are_given(args))
		code = kind == DIRECTORY_USER_SET ? migration_set_user(ctx, args) : migration_set_domain(ctx, args);
	if (code == COMMAND_DONE && args->admin)
		code = command_set_admin(ctx, args);
	if (code == COMMAND_DONE && changes_record)
		code = change_limits(ctx, &op);
	if (code == COMMAND_DONE && args->seal)
		command_err(ctx, "note: this applies to new users; for an existing user, run: %s seal %.*s USER\n",
			    called(), VIEW_FMT(op.seal));
	if (code == COMMAND_DONE && args->holders)
		command_note_holders(ctx, op.holders);
	return code;
}

static int run_user_set(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory_op op = { DIRECTORY_USER_SET, view_str(args->words[0]) };
	struct failure why;
	struct arena arena;
	int code;

	arena_init(&arena);
	if (args->name && full_name_set(&op, view_str(args->name), &arena, &why) != FAIL_NONE)
		code = command_refused(ctx, &why);
	else
		code = set(ctx, args, op);
	arena_finish(&arena);
	return code;
}

COMMAND(user_set, "user set", HELP_USERS, NO_HOLDER,
	.run = run_user_set, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_FULL_NAME, OPTION_QUOTA, OPTION_MESSAGES, OPTION_SENT_COPY, OPTION_ADMIN,
			 OPTION_ON_OLD_SERVER),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "set a user's name, quota, Sent copy or role",
	.details = "Mail for a user who is over quota is refused, and the sender is notified.\n"
		   "Existing mail is kept.");

static enum fail read_archive(struct command_ctx *ctx, const char *typed, struct arena *arena, struct view *out,
			      struct failure *why)
{
	const struct view word = typed_trim(view_str(typed));
	struct directory *d;
	struct address a;
	enum fail f;

	if (view_equal_nocase(word, VIEW("none")) || view_equal_nocase(word, VIEW("off")))
		return FAIL_NONE;
	d = ctx->host->directory(ctx->host);
	if (directory_read_address(d, view_str(typed), arena, &a, NULL) != FAIL_NONE ||
	    !address_local_is_valid(a.local) || !domain_is_valid(a.domain)) {
		f = fail_with(why, FAIL_REFUSED, "'%s' is not a mail address", typed);
	} else {
		*out = arena_copy(arena, a.whole);
		f = typos_check_outside(d, *out, arena, why) == FAIL_NONE ? archive_check(d, *out, why) : FAIL_REFUSED;
	}
	directory_unref(&d);
	return f;
}

/* Adds the line that keeps the domain's present archive in mind, if it has one.  Returns the number of lines. */
static unsigned add_former_archive(struct command_ctx *ctx, const char *domain, struct arena *arena,
				   struct directory_line lines[2])
{
	struct directory *d = ctx->host->directory(ctx->host);
	const struct view former =
		archive_of(d, directory_join_address(VIEW("postmaster"), typed_trim(view_str(domain)), arena));

	lines[1] = (struct directory_line){ FORMER_ARCHIVE_KEY, arena_copy(arena, former) };
	directory_unref(&d);
	return lines[1].value.len > 0 && !view_equal(lines[1].value, lines[0].value) ? 2 : 1;
}

static int run_domain_set(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory_line lines[2] = { { ARCHIVE_KEY } };
	struct directory_op op = { DIRECTORY_DOMAIN_SET, view_str(args->words[0]), .lines = lines };
	struct failure why;
	struct arena arena;
	int code;

	arena_init(&arena);
	if (args->team.copy_to && read_archive(ctx, args->team.copy_to, &arena, &lines->value, &why) != FAIL_NONE) {
		code = command_failed(ctx, &why);
	} else {
		op.n_lines = args->team.copy_to ? add_former_archive(ctx, args->words[0], &arena, lines) : 0;
		code = set(ctx, args, op);
	}
	if (code == COMMAND_DONE && lines->value.len > 0)
		command_err(
			ctx,
			"note: whoever reads %.*s now reads all new mail of the domain, also that of sealed users\n",
			VIEW_FMT(lines->value));
	arena_finish(&arena);
	return code;
}

COMMAND(domain_set, "domain set", HELP_USERS, NO_HOLDER,
	.run = run_domain_set, .words = "DOMAIN", .least = 1, .most = 1,
	.options = TAKES(OPTION_ALIAS_OF, OPTION_QUOTA, OPTION_MESSAGES, OPTION_SEAL, OPTION_HOLDERS, OPTION_COPY_TO,
			 OPTION_UNKNOWN_VIA, OPTION_OLD_IMAP, OPTION_OLD_POP3, OPTION_OLD_TLS, OPTION_ANY_CERTIFICATE,
			 OPTION_ON_OLD_SERVER),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "set a domain's quota, sealing, archive and more",
	.details = "A user's own quota takes precedence.  With --seal on, user add seals each new\n"
		   "user and prints the recovery key; existing users stay as they are.  With\n"
		   "--holders 2, each new user is stored on two servers instead of all; existing\n"
		   "users move with cluster rebalance.");
