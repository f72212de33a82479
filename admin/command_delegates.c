/* admin/command_delegates.c - delegates: other users who may open a user's account. */
#include "admin/command_seal.h"
#include "admin/command_table.h"
#include "mailbox/delegates.h"

#include "lib/base/banned.h"

static int change(struct command_ctx *ctx, enum directory_op_kind kind, const struct command_args *args)
{
	struct directory_op op = { .kind = kind, .name = view_str(args->words[0]), .from = view_str(args->words[1]) };

	return command_change(ctx, &op);
}

int command_delegate_add(struct command_ctx *ctx, const struct command_args *args)
{
	struct failure why;

	if (command_seal_check_delegate(ctx, args->words[0], &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	return change(ctx, DIRECTORY_DELEGATE_ADD, args);
}

int command_delegate_remove(struct command_ctx *ctx, const struct command_args *args)
{
	return change(ctx, DIRECTORY_DELEGATE_REMOVE, args);
}

/* Each line of text output is a login name, USER*DELEGATE. */
static void put_user(const struct directory *d, const struct record *user, json_t *array, struct buf *text)
{
	const struct view owner = directory_record_address(d, user);
	struct delegate delegate;

	for (size_t at = 0; delegate_next(d, user, &at, &delegate);) {
		const struct view who = directory_address(d, delegate.name);

		(void)json_array_append_new(array, json_pack("{s:o, s:o, s:o}", "user", command_json_text(owner),
							     "delegate", command_json_text(who), "created",
							     command_json_time(delegate.created)));
		command_put_plain(text, owner);
		buf_putc(text, '*');
		command_put_plain(text, who);
		buf_putc(text, '\n');
	}
}

int command_delegate_list(struct command_ctx *ctx, const struct command_args *args)
{
	return command_list_users(ctx, args, put_user);
}
