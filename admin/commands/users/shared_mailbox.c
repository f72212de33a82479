/* admin/commands/users/shared_mailbox.c - `shared-mailbox add`, `set` and `list`; `room add` and `list`. */
#include "mailbox/users/shared_mailbox.h"
#include "admin/command_table.h"
#include "admin/commands/users/forward_notes.h"
#include "admin/remote/ldap_accounts.h"
#include "lib/base/array.h"
#include "mailbox/directory_batch.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/delegates.h"
#include "mailbox/users/full_name.h"

#include "lib/base/banned.h"

/* The mailbox, its name and its members change in one commit. */
struct mailbox_edit {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct directory *directory; /* has the mailbox, also a new one; the ops borrow from it */
	struct directory_user mailbox;
	struct directory_op *ops;
	unsigned n_ops, room;
	struct arena arena;
};

static void append_op(struct mailbox_edit *e, struct directory_op op)
{
	ARRAY_RESERVE(e->ops, e->n_ops, e->room, 4);
	e->ops[e->n_ops++] = op;
}

/* Finding or creating the mailbox. --------------------------------------------------------------------------------- */

static enum fail find_existing(struct mailbox_edit *e, struct failure *why)
{
	const char *address = e->args->words[0];

	if (directory_user_by_address(e->directory, view_str(address), &e->mailbox) &&
	    user_is_shared_mailbox(e->mailbox.record))
		return FAIL_NONE;
	return fail_with(why, FAIL_NOTFOUND, "there is no shared mailbox %s; to list them: %s shared-mailbox list",
			 address, called());
}

static enum fail check_never_sealed(const struct mailbox_edit *e, struct failure *why)
{
	struct node_host *h = e->ctx->host;
	struct directory *d = h->directory(h);
	struct node_host_source source;
	struct home *home = NULL;
	enum fail f = home_load_user(node_host_source(&source, h), e->mailbox.name, &home, why);
	bool is_sealed = home && home_was_ever_sealed(home);

	if (f == FAIL_NONE && !home)
		f = remote_ldap_accounts.ask_sealed(h, d, e->mailbox.name, &is_sealed, why);
	if (f == FAIL_NONE && is_sealed)
		f = fail_with(why, FAIL_REFUSED, "the mail of %.*s has been sealed, so it cannot be a shared mailbox",
			      VIEW_FMT(e->mailbox.address));
	home_unref(&home);
	directory_unref(&d);
	return f;
}

/* A new user gets the mail that a removed one has left, and the members would read it. */
static enum fail check_left_mail(const struct mailbox_edit *e, struct failure *why)
{
	json_t *answers = NULL;
	const enum fail f = remote_find_left_mail(e->ctx, &e->mailbox, &answers, why);

	json_decref(answers);
	if (f != FAIL_NONE)
		return f == FAIL_NOTFOUND || e->args->given[OPTION_YES] ? FAIL_NONE : f;
	if (!e->args->given[OPTION_YES])
		return fail_with(why, FAIL_EXISTS,
				 "a removed user has left mail under %.*s; to let the members read it, repeat this "
				 "with --yes, or to erase it: %s user remove --with-mail",
				 VIEW_FMT(e->mailbox.address), called());
	return check_never_sealed(e, why);
}

static enum fail refuse_taken_address(const struct directory *d, const struct directory_user *user, struct failure *why)
{
	if (shared_mailbox_refuse_address(d, user->address, why) != FAIL_NONE)
		return FAIL_EXISTS;
	return fail_with(why, FAIL_EXISTS,
			 "%.*s is a user; to turn the account into a shared mailbox, first run `%s user remove`, "
			 "which keeps the mail",
			 VIEW_FMT(user->address), called());
}

static enum fail create_marked(struct mailbox_edit *e, bool is_room, struct failure *why)
{
	static const struct directory_line marks[] = { { SHARED_MAILBOX_KEY, VIEW("yes") }, { ROOM_KEY, VIEW("yes") } };
	const struct directory_op op = { DIRECTORY_USER_ADD, view_str(e->args->words[0]), .lines = marks,
					 .n_lines = is_room ? 2 : 1 };
	enum fail f;

	if (directory_user_by_address(e->directory, op.name, &e->mailbox))
		return refuse_taken_address(e->directory, &e->mailbox, why);
	if (strpbrk(e->args->words[0], "/*%")) /* it becomes part of IMAP mailbox names */
		return fail_with(why, FAIL_REFUSED, "the address of a shared mailbox cannot contain /, * or %%");
	append_op(e, op);
	f = directory_draft_apply(&e->directory, &op, why);
	if (f == FAIL_NONE)
		f = find_existing(e, why);
	if (f == FAIL_NONE && seal_is_default(e->directory, e->mailbox.name))
		command_err(e->ctx, "note: the domain seals its new users, but a shared mailbox is not sealed\n");
	return f == FAIL_NONE ? check_left_mail(e, why) : f;
}

static enum fail create_new(struct mailbox_edit *e, struct failure *why)
{
	return create_marked(e, false, why);
}

static enum fail create_room(struct mailbox_edit *e, struct failure *why)
{
	return create_marked(e, true, why);
}

/* Its name and members. -------------------------------------------------------------------------------------------- */

static enum fail set_name(struct mailbox_edit *e, struct failure *why)
{
	append_op(e, (struct directory_op){ DIRECTORY_USER_SET, e->mailbox.name });
	return full_name_set(&e->ops[e->n_ops - 1], view_str(e->args->name), &e->arena, why);
}

/* Adds a key to the set.  False: it was there already. */
static bool note_once(json_t *set, struct view key)
{
	return !json_object_getn(set, (const char *)key.at, key.len) &&
	       json_object_setn_new_nocheck(set, (const char *)key.at, key.len, json_true()) == 0;
}

static enum fail add_member(struct mailbox_edit *e, const char *address, json_t *seen, struct failure *why)
{
	struct directory_user user;

	if (!directory_user_by_address(e->directory, view_str(address), &user))
		return fail_with(why, FAIL_NOTFOUND, "there is no user %s", address);
	if (user_is_shared_mailbox(user.record))
		return fail_with(why, FAIL_REFUSED, "%s is a shared mailbox, so it cannot be a member", address);
	if (note_once(seen, user.name) && !directory_may_open(e->directory, e->mailbox.name, user.name))
		append_op(e, (struct directory_op){ DIRECTORY_DELEGATE_ADD, e->mailbox.name, .from = user.name });
	return FAIL_NONE;
}

/* Members who stay are not written again, which would undo their removal on another node. */
static enum fail set_members(struct mailbox_edit *e, struct failure *why)
{
	char *rest = arena_str(&e->arena, view_str(e->args->team.members));
	json_t *seen = json_object();
	struct delegate member;
	enum fail f = FAIL_NONE;

	for (const char *address; f == FAIL_NONE && (address = strsep(&rest, ", "));)
		if (*address)
			f = add_member(e, address, seen, why);
	for (size_t at = 0; delegate_next(e->directory, e->mailbox.record, &at, &member);)
		if (note_once(seen, member.name))
			append_op(e, (struct directory_op){ DIRECTORY_DELEGATE_REMOVE, e->mailbox.name,
							    .from = member.name });
	json_decref(seen);
	return f;
}

static int commit_edit(const struct mailbox_edit *e)
{
	struct directory_op batch = { DIRECTORY_BATCH, .batch = e->ops, .n_batch = e->n_ops };
	struct buf subject;
	int code;

	buf_init(&subject, SIZE_MAX);
	buf_printf(&subject, "shared-mailbox %.*s", VIEW_FMT(e->mailbox.name));
	batch.name = buf_view(&subject);
	code = e->n_ops > 0 ? command_change(e->ctx, &batch) : COMMAND_DONE;
	if (code == COMMAND_DONE && e->n_ops > 0 && e->ops[e->n_ops - 1].kind == DIRECTORY_DELEGATE_REMOVE)
		forward_notes_print(e->ctx, e->mailbox.name);
	buf_finish(&subject);
	return code;
}

static int edit_mailbox(struct command_ctx *ctx, const struct command_args *args,
			enum fail (*begin)(struct mailbox_edit *e, struct failure *why))
{
	struct mailbox_edit e = { ctx, args };
	struct failure why;
	enum fail f;
	int code;

	if (ctx->host->damage)
		return command_failed(ctx, ctx->host->damage);
	e.directory = ctx->host->directory(ctx->host);
	arena_init(&e.arena);
	f = begin(&e, &why);
	if (f == FAIL_NONE && args->name)
		f = set_name(&e, &why);
	if (f == FAIL_NONE && args->team.members)
		f = set_members(&e, &why);
	code = f == FAIL_NONE ? commit_edit(&e) : command_failed(ctx, &why);
	mem_free(e.ops);
	arena_finish(&e.arena);
	directory_unref(&e.directory);
	return code;
}

static int run_shared_mailbox_add(struct command_ctx *ctx, const struct command_args *args)
{
	return edit_mailbox(ctx, args, create_new);
}

COMMAND(shared_mailbox_add, "shared-mailbox add", HELP_ACCESS, NO_HOLDER,
	.run = run_shared_mailbox_add, .words = "ADDRESS", .least = 1, .most = 1,
	.options = TAKES(OPTION_FULL_NAME, OPTION_MEMBERS, OPTION_YES),
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "create a mailbox for a team",
	.details = "It has no login.  Its members open it beside their own mail, and send as it.\n"
		   "With --yes, it takes over the mail of a removed user with that address.\n"
		   "`user remove` removes it.");

static int run_shared_mailbox_set(struct command_ctx *ctx, const struct command_args *args)
{
	if (!args->name && !args->team.members)
		return command_usage(ctx, "give --name or --members");
	return edit_mailbox(ctx, args, find_existing);
}

COMMAND(shared_mailbox_set, "shared-mailbox set", HELP_ACCESS, NO_HOLDER,
	.run = run_shared_mailbox_set, .words = "ADDRESS", .least = 1, .most = 1,
	.options = TAKES(OPTION_FULL_NAME, OPTION_MEMBERS),
	.web = { WEB_ADMINS, .changes = true },
	.summary = "change a shared mailbox's name or members",
	.details = "A removed member loses access at once, also in open sessions.");

static int run_room_add(struct command_ctx *ctx, const struct command_args *args)
{
	return edit_mailbox(ctx, args, create_room);
}

COMMAND(room_add, "room add", HELP_ACCESS, NO_HOLDER,
	.run = run_room_add, .words = "ADDRESS", .least = 1, .most = 1,
	.options = TAKES(OPTION_FULL_NAME, OPTION_MEMBERS, OPTION_YES),
	.web = { WEB_ADMINS, .changes = true, .is_slow = true },
	.summary = "create a room that meetings can book",
	.details = "It answers invitations from its own domain, and accepts them while it is free.\n"
		   "It is a shared mailbox, whose members can edit its calendar.\n"
		   "`shared-mailbox set` changes it, and `user remove` removes it.");

/* Listing. --------------------------------------------------------------------------------------------------------- */

static void put_mailbox(const struct directory *d, const struct record *user, json_t *array, struct buf *text)
{
	const struct view address = directory_record_address(d, user), name = record_value(user, FULL_NAME_KEY);
	json_t *members, *seen; /* a merge may leave two lines for one member */
	struct delegate member;

	if (!user_is_shared_mailbox(user))
		return;
	members = json_array();
	seen = json_object();
	printable_put(text, address);
	if (name.len > 0)
		buf_printf(text, " \"%.*s\"", VIEW_FMT(name));
	for (size_t at = 0; delegate_next(d, user, &at, &member);) {
		if (!note_once(seen, member.name))
			continue;
		buf_puts(text, json_array_size(members) > 0 ? ", " : ": ");
		printable_put(text, directory_address(d, member.name));
		(void)json_array_append_new(members, json_make_text(directory_address(d, member.name)));
	}
	buf_puts(text, json_array_size(members) > 0 ? "\n" : " (no members)\n");
	(void)json_array_append_new(array, json_pack("{s:o, s:o, s:o}", "address", json_make_text(address), "full_name",
						     json_make_text(name), "members", members));
	json_decref(seen);
}

static int run_shared_mailbox_list(struct command_ctx *ctx, const struct command_args *args)
{
	return command_list_users(ctx, args, put_mailbox);
}

COMMAND(shared_mailbox_list, "shared-mailbox list", HELP_ACCESS, NO_HOLDER,
	.run = run_shared_mailbox_list,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS },
	.summary = "list shared mailboxes and their members");

static void put_room(const struct directory *d, const struct record *user, json_t *array, struct buf *text)
{
	if (user_is_room(user))
		put_mailbox(d, user, array, text);
}

static int run_room_list(struct command_ctx *ctx, const struct command_args *args)
{
	return command_list_users(ctx, args, put_room);
}

COMMAND(room_list, "room list", HELP_ACCESS, NO_HOLDER,
	.run = run_room_list,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ADMINS },
	.summary = "list rooms and their members");
