/* admin/commands/users/suspend.c - `user suspend` and `user resume` (mailbox/users/suspension.h). */
#include "admin/command_table.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/senders.h"
#include "mailbox/users/suspension.h"

#include "lib/base/banned.h"

static void note_laptops(struct command_ctx *ctx, const struct directory *d, struct view user)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && !n.left && record_has(n.record, "grant", user))
			command_err(ctx,
				    "note: a laptop still receives this mail; to end that: %s cluster remove %.*s\n",
				    called(), VIEW_FMT(n.name));
}

/* Names what a suspension does not do. */
static void note_gaps(struct command_ctx *ctx, const struct directory *d, struct view user)
{
	if (directory_resolves_to(d, VIEW("postmaster"), user))
		command_err(ctx, "note: this user still receives postmaster's mail, with the health warnings\n");
	note_laptops(ctx, d, user);
}

static int change(struct command_ctx *ctx, const char *name, bool is_lifted)
{
	const struct suspension suspension = { SUSPENSION_BY_ADMIN, is_lifted };
	struct directory_op op = { .kind = DIRECTORY_USER_SUSPEND, .name = view_str(name), .suspension = &suspension };
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;
	const bool exists = directory_user(d, op.name, &user);
	const bool is_so = exists && user_is_suspended_by(user.record, SUSPENSION_BY_ADMIN) != is_lifted;
	int code = is_so ? COMMAND_DONE : command_change(ctx, &op);

	if (code == COMMAND_DONE && exists && !is_lifted)
		note_gaps(ctx, d, user.name);
	else if (code == COMMAND_DONE && exists && user_is_suspended_by(user.record, SUSPENSION_BY_LDAP))
		code = command_error(ctx, "the user stays suspended while the LDAP entry is missing or disabled");
	directory_unref(&d);
	return code;
}

static int run_user_suspend(struct command_ctx *ctx, const struct command_args *args)
{
	return change(ctx, args->words[0], false);
}

COMMAND(user_suspend, "user suspend", HELP_USERS, NO_HOLDER,
	.run = run_user_suspend, .words = "USER", .least = 1, .most = 1,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "refuse a user's logins, and keep the mail",
	.details = "Open sessions end.  New mail is still delivered, and filters still run.\n"
		   "Delegates and guests keep their access.");

static int run_user_resume(struct command_ctx *ctx, const struct command_args *args)
{
	return change(ctx, args->words[0], true);
}

COMMAND(user_resume, "user resume", HELP_USERS, NO_HOLDER,
	.run = run_user_resume, .words = "USER", .least = 1, .most = 1,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "let a suspended user log in again");
