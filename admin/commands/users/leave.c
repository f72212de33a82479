/* admin/commands/users/leave.c - `user leave`: a series of other commands, each of which may be repeated. */
#include "admin/commands/seal/seal.h"
#include "admin/commands/users/absence.h"
#include "admin/commands/users/leave_laptops.h"
#include "mailbox/directory_index.h"
#include "mailbox/users/absence.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/ldap_link.h"
#include "mailbox/users/passkeys.h"
#include "mailbox/users/suspension.h"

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

static void mark_as_left(struct leaving *l)
{
	const struct directory_line line = { SUSPENSION_LEFT_KEY, VIEW("yes") };
	struct directory_op op = { DIRECTORY_USER_SET, view_str(l->address), .lines = &line, .n_lines = 1 };

	if (!user_has_left(l->user.record))
		l->has_failed |= command_change(l->ctx, &op) != COMMAND_DONE;
}

/* The suspension alone ends all logins, also with credentials that are added during a partition. */
static void end_access(struct leaving *l)
{
	struct passkey passkey;
	struct app app;

	STEP(l, "user", "suspend", "--", l->address);
	if (!l->has_failed)
		mark_as_left(l);
	if (browser_is_admin(l->user.record))
		STEP(l, "user", "set", "--admin=off", "--", l->address);
	for (size_t at = 0; app_password_next(l->user.record, &at, &app);)
		STEP(l, "app-password", "remove", "--", l->address, arena_str(&l->arena, app.name));
	for (size_t at = 0; passkey_next(l->user.record, &at, &passkey);)
		STEP(l, "passkey", "remove", "--", l->address, arena_str(&l->arena, passkey.id));
	/* The laptops come first, because they can change the filters. */
	l->has_failed |= leave_laptops(l->ctx, l->args, l->directory, &l->user) != COMMAND_DONE;
	STEP(l, "sieve", "activate", "--", l->address, "-"); /* it may forward to a private address */
}

static bool has_other_targets(const struct record *alias, struct view address)
{
	for (size_t i = 0; i < alias->n; i++)
		if (view_equal(alias->lines[i].key, VIEW("target")) && !view_equal(alias->lines[i].value, address))
			return true;
	return false;
}

/* A group is marked first, so that it does not become its last member's personal address. */
static void leave_groups(struct leaving *l)
{
	const struct record *alias;

	for (size_t at = 0; (alias = directory_next_alias_to(l->directory, l->user.address, &at));) {
		struct directory_op mark = group_mark(alias->name);

		if (!record_has(alias, "target", l->user.address) || record_is_from_ldap(alias) ||
		    !has_other_targets(alias, l->user.address) || !directory_is_group(l->directory, alias->name)) {
			command_err(l->ctx, "note: %.*s still leads to this account\n", VIEW_FMT(alias->name));
			continue;
		}
		l->has_failed |= !group_is_marked(alias) && command_change(l->ctx, &mark) != COMMAND_DONE;
		STEP(l, "alias", "remove", "--", arena_str(&l->arena, alias->name), l->address);
	}
}

static void end_delegations(struct leaving *l)
{
	const struct record *owner;

	for (size_t at = 0; (owner = directory_next_user_with_delegate(l->directory, l->user.name, &at));)
		if (directory_may_open(l->directory, owner->name, l->user.name))
			STEP(l, "delegate", "remove", "--",
			     arena_str(&l->arena, directory_record_address(l->directory, owner)), l->address);
}

static void set_absence(struct leaving *l)
{
	if (command_set_absence(l->ctx, l->args, false) == COMMAND_DONE)
		command_out(l->ctx, "done: absence set %s\n", l->address);
	else
		l->has_failed = true;
}

/* Names the absent colleagues for whom the user was standing in. */
static void note_dead_forwards(struct leaving *l)
{
	struct node_host *h = l->ctx->host;
	struct directory *d = h->directory(h);

	for (size_t i = 0; i < directory_count(d, DIRECTORY_USERS); i++) {
		const struct record *user = directory_record(d, DIRECTORY_USERS, i);
		struct absence a;

		if (absence_read(user, &l->arena, &a) && (a.last_s == 0 || a.last_s >= clock_unix_s(h->clock)) &&
		    absence_forward_is_dead(d, a.forward) && !absence_forward_is_dead(l->directory, a.forward))
			command_err(l->ctx, "note: the absence of %.*s forwards to %.*s, which nobody reads\n",
				    VIEW_FMT(directory_record_address(d, user)), VIEW_FMT(a.forward));
	}
	directory_unref(&d);
}

static int leave(struct leaving *l)
{
	l->address = arena_str(&l->arena, l->user.address);
	end_access(l);
	leave_groups(l);
	end_delegations(l);
	if (l->successor.record && !directory_may_open(l->directory, l->user.name, l->successor.name))
		STEP(l, "delegate", "add", "--", l->address, arena_str(&l->arena, l->successor.address));
	if (has_absence(l->args))
		set_absence(l);
	note_dead_forwards(l);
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
		   "turns off the filters.  A laptop is removed once it has synchronized; --yes also\n"
		   "removes a lost one.  If a step fails, the others are still done; repeat it.");
