/* admin/commands/access/delegates.c - delegates: other users who may open a user's account. */
#include "mailbox/users/delegates.h"
#include "admin/command_table.h"
#include "admin/commands/seal/seal.h"
#include "admin/commands/users/forward_notes.h"

#include "lib/base/banned.h"

static int change(struct command_ctx *ctx, enum directory_op_kind kind, const struct command_args *args)
{
	struct directory_op op = { .kind = kind, .name = view_str(args->words[0]), .from = view_str(args->words[1]) };

	return command_change(ctx, &op);
}

static int run_delegate_add(struct command_ctx *ctx, const struct command_args *args)
{
	struct failure why;

	if (command_seal_check_delegate(ctx, args->words[0], &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	return change(ctx, DIRECTORY_DELEGATE_ADD, args);
}

COMMAND(delegate_add, "delegate add", HELP_ACCESS, HOLDER_OF_USER,
	.run = run_delegate_add, .words = "USER WHO", .least = 2, .most = 2,
	.routing = { .only_if_sealed = true },
	.web = { WEB_ADMINS, .changes = true },
	.summary = "give another user full access to an account",
	.details = "WHO logs in with their own password as USER*WHO, such as\n"
		   "team@example.org*bob@example.org, and can then read, change, delete and send\n"
		   "mail as USER.");

static int run_delegate_remove(struct command_ctx *ctx, const struct command_args *args)
{
	const int code = change(ctx, DIRECTORY_DELEGATE_REMOVE, args);

	if (code == COMMAND_DONE)
		forward_notes_print(ctx, view_str(args->words[0]));
	return code;
}

COMMAND(delegate_remove, "delegate remove", HELP_ACCESS, NO_HOLDER,
	.run = run_delegate_remove, .words = "USER WHO", .least = 2, .most = 2,
	.users = USERS_ALSO_REMOVED,
	.web = { WEB_ADMINS, .changes = true },
	.summary = "revoke a delegate's access",
	.details = "Also closes the delegate's open sessions.");

/* Each line of text output is a login name, USER*DELEGATE. */
static void put_user(const struct directory *d, const struct record *user, json_t *array, struct buf *text)
{
	const struct view owner = directory_record_address(d, user);
	struct delegate delegate;

	for (size_t at = 0; delegate_next(d, user, &at, &delegate);) {
		const struct view who = directory_address(d, delegate.name);

		(void)json_array_append_new(array, json_pack("{s:o, s:o, s:o}", "user", json_make_text(owner),
							     "delegate", json_make_text(who), "created",
							     json_make_time(delegate.created)));
		printable_put(text, owner);
		buf_putc(text, '*');
		printable_put(text, who);
		buf_putc(text, '\n');
	}
}

static int run_delegate_list(struct command_ctx *ctx, const struct command_args *args)
{
	return command_list_users(ctx, args, put_user);
}

COMMAND(delegate_list, "delegate list", HELP_ACCESS, NO_HOLDER,
	.run = run_delegate_list, .words = "[USER]", .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS },
	.summary = "list the login names of delegates");
