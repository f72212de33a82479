/* admin/commands/users/user_rename.c - `user rename` (mailbox/users/user_names.h). */
#include "admin/command_table.h"
#include "admin/commands/users/make_room.h"
#include "admin/commands/users/sender_notes.h"
#include "mailbox/quota.h"
#include "mailbox/users/user_names.h"

#include "lib/base/banned.h"

static void print_notes(struct command_ctx *ctx, const struct directory *before, const struct directory *after,
			const struct directory_user *user)
{
	const struct view key = user->name, former = user->address, address = directory_address(after, key);
	const struct quota was = directory_quota(before, key), is = directory_quota(after, key);

	if (view_equal(former, address))
		return;
	command_err(ctx, "note: mail clients must log in as %.*s from now on; %.*s is now %s\n", VIEW_FMT(address),
		    VIEW_FMT(former),
		    user_with_address(after, former) ? "the other user who was given it" : "an alias");
	if (is.octets < was.octets || is.messages < was.messages)
		command_err(ctx, "note: the new domain has a lower quota; to see its use: %s user list %.*s\n",
			    called(), VIEW_FMT(address));
	sender_note_permissions(ctx, address);
	sender_note_devices(ctx, user->record, former);
	sender_note_routes(ctx, former);
	command_make_room_note_change(ctx, before);
}

static int run_user_rename(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory_op op = { .kind = DIRECTORY_USER_RENAME,
				   .name = view_str(args->words[0]),
				   .from = view_str(args->words[1]) };
	struct directory *before = ctx->host->directory(ctx->host), *after;
	struct directory_user user;
	const int code = command_change(ctx, &op);

	after = ctx->host->directory(ctx->host);
	if (code == COMMAND_DONE && directory_user(before, op.name, &user))
		print_notes(ctx, before, after, &user);
	directory_unref(&after);
	directory_unref(&before);
	return code;
}

COMMAND(user_rename, "user rename", HELP_USERS, NO_HOLDER,
	.run = run_user_rename, .words = "USER NEW", .least = 2, .most = 2,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "give a user a new address",
	.details = "Mail, UIDs, passwords, filters and shares are kept.  The old address becomes\n"
		   "an alias, and no longer logs in.  NEW may be in another domain, or be an\n"
		   "alias of this user.");
