/* admin/command_senders.c - sender addresses that users may use in addition to their own. */
#include "admin/command_table.h"
#include "lib/base/user_input.h"
#include "mailbox/senders.h"

#include "lib/base/banned.h"

static int change(struct command_ctx *ctx, enum directory_op_kind kind, const struct command_args *args)
{
	struct directory_op op = { .kind = kind, .name = view_str(args->words[0]), .from = view_str(args->words[1]) };

	return command_change(ctx, &op);
}

/* Only a note, since an undeliverable sender is intended for noreply@. */
static void note_no_replies(struct command_ctx *ctx, struct view address)
{
	struct directory *d = ctx->host->directory(ctx->host);

	if (!view_starts(address, VIEW("@")) && !view_starts(address, VIEW("*@")) &&
	    directory_match(d, address) == DIRECTORY_MATCH_NONE)
		command_err(ctx, "note: there is no user or alias %.*s, so replies to it are refused\n",
			    VIEW_FMT(address));
	directory_unref(&d);
}

int command_sender_add(struct command_ctx *ctx, const struct command_args *args)
{
	int code = change(ctx, DIRECTORY_SENDER_ADD, args);

	if (code == COMMAND_DONE)
		note_no_replies(ctx, typed_trim(view_str(args->words[1])));
	return code;
}

int command_sender_remove(struct command_ctx *ctx, const struct command_args *args)
{
	return change(ctx, DIRECTORY_SENDER_REMOVE, args);
}

static void put_user(const struct directory *d, const struct record *user, json_t *array, struct buf *text)
{
	const struct view own = directory_record_address(d, user);
	struct sender_allowed allowed;

	for (size_t at = 0; sender_next(user, &at, &allowed);) {
		(void)json_array_append_new(array, json_pack("{s:o, s:o, s:o}", "user", command_json_text(own),
							     "address", command_json_text(allowed.address), "created",
							     command_json_time(allowed.created)));
		command_put_plain(text, own);
		buf_puts(text, " as ");
		command_put_plain(text, allowed.address);
		buf_putc(text, '\n');
	}
}

int command_sender_list(struct command_ctx *ctx, const struct command_args *args)
{
	return command_list_users(ctx, args, put_user);
}
