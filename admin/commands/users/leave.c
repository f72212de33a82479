/* admin/commands/users/leave.c - `user leave`: a series of other commands, each of which may be repeated. */
#include "admin/commands/seal/seal.h"
#include "admin/commands/users/absence.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/ldap_link.h"
#include "mailbox/users/passkeys.h"

#include "lib/base/banned.h"

#define STEP(l, ...) run_step(l, (const char *const[]){ __VA_ARGS__, NULL })

struct leaving {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct directory *directory; /* before the first step */
	struct directory_user user, successor;
	const char *address;
	struct arena arena;
	bool has_failed;
};

static void run_step(struct leaving *l, const char *const *words)
{
	int n = 0;

	while (words[n])
		n++;
	if (command_run(l->ctx, n, words) != COMMAND_DONE) {
		l->has_failed = true;
		return;
	}
	for (int i = 0; i < n; i++)
		if (strcmp(words[i], "--") != 0)
			command_out(l->ctx, "%s%s", i == 0 ? "done: " : " ", words[i]);
	command_out(l->ctx, "\n");
}

static bool has_absence(const struct command_args *args)
{
	return args->team.reply || args->team.forward;
}

static int check(struct leaving *l)
{
	const char *successor = l->args->team.old_mail;
	struct failure why;

	if (command_find_user(l->ctx, l->directory, l->args->words[0], &l->user, &why) != FAIL_NONE)
		return command_failed(l->ctx, &why);
	if (view_equal(l->user.name, l->ctx->web_user))
		return command_error(l->ctx, "you would lock yourself out; ask another administrator");
	if (successor && !directory_user_by_address(l->directory, view_str(successor), &l->successor))
		return command_error(l->ctx, "there is no user %s", successor);
	if (successor && l->successor.record == l->user.record)
		return command_error(l->ctx, "the old mail must go to another user");
	if (successor && command_seal_check_delegate(l->ctx, l->args->words[0], &why) != FAIL_NONE)
		return command_failed(l->ctx, &why);
	return has_absence(l->args) ? command_set_absence(l->ctx, l->args, true) : COMMAND_DONE;
}

static void remove_laptops(struct leaving *l)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(l->directory, DIRECTORY_NODES); i++) {
		if (!directory_node_at(l->directory, i, &n) || n.left || !record_has(n.record, "grant", l->user.name))
			continue;
		if (l->args->given[OPTION_YES]) {
			STEP(l, "cluster", "remove", node_hex(&n.id).s);
			continue;
		}
		(void)command_error(
			l->ctx,
			"the laptop %.*s still has access; to remove it, and lose what it has not synchronized: %s user leave --yes %s",
			VIEW_FMT(n.name), called(), l->address);
		l->has_failed = true;
	}
}

/* The suspension alone ends all logins, also with credentials that are added during a partition. */
static void end_access(struct leaving *l)
{
	struct passkey passkey;
	struct app app;

	remove_laptops(l);
	STEP(l, "user", "suspend", "--", l->address);
	if (browser_is_admin(l->user.record))
		STEP(l, "user", "set", "--admin=off", "--", l->address);
	for (size_t at = 0; app_password_next(l->user.record, &at, &app);)
		STEP(l, "app-password", "remove", "--", l->address, arena_str(&l->arena, app.name));
	for (size_t at = 0; passkey_next(l->user.record, &at, &passkey);)
		STEP(l, "passkey", "remove", "--", l->address, arena_str(&l->arena, passkey.id));
	STEP(l, "sieve", "activate", "--", l->address, "-"); /* it may forward to a private address */
}

static void leave_groups(struct leaving *l)
{
	const struct record *alias;

	for (size_t at = 0; (alias = directory_next_alias_to(l->directory, l->user.address, &at));)
		if (record_has(alias, "target", l->user.address) && !record_is_from_ldap(alias) &&
		    directory_is_group(l->directory, alias->name))
			STEP(l, "alias", "remove", "--", arena_str(&l->arena, alias->name), l->address);
		else
			command_err(l->ctx, "note: %.*s still leads to this account\n", VIEW_FMT(alias->name));
}

static int leave(struct leaving *l)
{
	l->address = arena_str(&l->arena, l->user.address);
	end_access(l);
	leave_groups(l);
	if (l->successor.record && !directory_may_open(l->directory, l->user.name, l->successor.name))
		STEP(l, "delegate", "add", "--", l->address, arena_str(&l->arena, l->successor.address));
	if (has_absence(l->args))
		l->has_failed |= command_set_absence(l->ctx, l->args, false) != COMMAND_DONE;
	return l->has_failed ? COMMAND_FAILED : COMMAND_DONE;
}

static int run_user_leave(struct command_ctx *ctx, const struct command_args *args)
{
	struct leaving l = { ctx, args, ctx->host->directory(ctx->host) };
	int code = check(&l);

	arena_init(&l.arena);
	if (code == COMMAND_DONE)
		code = leave(&l);
	arena_finish(&l.arena);
	directory_unref(&l.directory);
	return code;
}

COMMAND(user_leave, "user leave", HELP_USERS, NO_HOLDER,
	.run = run_user_leave, .words = "USER", .least = 1, .most = 1,
	.options = TAKES(OPTION_OLD_MAIL, OPTION_FORWARD, OPTION_REPLY, OPTION_YES),
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "end a person's access, and hand over their mail",
	.details = "Suspends the user, removes app passwords, passkeys and group memberships, and\n"
		   "turns off the filters.  With --yes, also removes the user's laptops.  No mail is\n"
		   "deleted.  If a step fails, the others are still done; repeat the command.");
