/* admin/commands/users/groups.c - `alias set`: a group's members and settings (mailbox/users/groups.h). */
#include "admin/commands/users/groups.h"

#include "admin/audit/audit.h"
#include "admin/commands/users/alias_check.h"
#include "lib/base/user_input.h"
#include "mailbox/users/full_name.h"
#include "mailbox/users/groups.h"
#include "mailbox/users/shared_mailbox.h"
#include "mailbox/webhook_address.h"

#include "lib/base/banned.h"

enum fail command_refuse_as_group(const struct directory *d, struct view typed, struct failure *why)
{
	struct directory_user user;

	if (directory_user_by_address(d, typed, &user) && user_is_shared_mailbox(user.record))
		return fail_with(why, FAIL_REFUSED, "%.*s is a shared mailbox, not a group", VIEW_FMT(typed));
	return fail_with(why, FAIL_REFUSED, "%.*s is a user, not a group", VIEW_FMT(typed));
}

struct group_change {
	struct command_ctx *ctx;
	struct directory *directory;
	struct address name;
	struct directory_line lines[5];
	struct directory_op ops[3]; /* add members, remove members, set lines */
	unsigned n_lines, n_ops;
	struct arena arena;
};

/* Reading the options. --------------------------------------------------------------------------------------------- */

/* The first of the `choices`, as in "a|b", is the default, and has no line. */
static enum fail read_choice(struct group_change *c, const char *key, const char *typed, const char *choices,
			     struct failure *why)
{
	struct view rest = view_str(choices);

	for (bool is_default = true; typed && rest.len > 0; is_default = false) {
		const struct view choice = view_cut(&rest, '|');

		if (view_equal_nocase(typed_trim(view_str(typed)), choice)) {
			c->lines[c->n_lines++] = (struct directory_line){ key, is_default ? VIEW_NONE : choice };
			return FAIL_NONE;
		}
	}
	return typed ? fail_with(why, FAIL_REFUSED, "--%s must be one of %s, not '%s'", key, choices, typed)
		     : FAIL_NONE;
}

static enum fail read_owner(struct group_change *c, const char *typed, struct failure *why)
{
	const struct view word = typed_trim(view_str(typed));
	struct directory_user user = { 0 };

	if (!view_equal_nocase(word, VIEW("none")) && !directory_user_by_address(c->directory, word, &user))
		return fail_with(why, FAIL_NOTFOUND, "there is no user %s", typed);
	c->lines[c->n_lines++] = (struct directory_line){ GROUP_OWNER_KEY, user.name };
	return FAIL_NONE;
}

static enum fail read_settings(struct group_change *c, const struct command_args *args, struct failure *why)
{
	const char *implied = args->team.members || args->team.owner ? "on" : NULL;
	struct directory_op named = { 0 };

	if (read_choice(c, GROUP_SENDERS_KEY, args->team.senders, "anyone|domain|members", why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (c->lines->value.len > 0 && view_equal(c->name.local, VIEW("postmaster")))
		return fail_with(why, FAIL_REFUSED, "postmaster must accept mail from anyone");
	if (read_choice(c, GROUP_KEY, args->team.is_group ? args->team.is_group : implied, "off|on", why) !=
		    FAIL_NONE ||
	    read_choice(c, GROUP_LIST_KEY, args->team.is_list, "off|on", why) != FAIL_NONE ||
	    (args->name && full_name_set(&named, view_str(args->name), &c->arena, why) != FAIL_NONE))
		return FAIL_REFUSED;
	if (named.lines)
		c->lines[c->n_lines++] = *named.lines;
	return args->team.owner ? read_owner(c, args->team.owner, why) : FAIL_NONE;
}

/* Returns a target in a form that can be compared. */
static const char *normalize(struct group_change *c, struct view target)
{
	struct address a;

	return arena_str(&c->arena, directory_read_address(c->directory, target, &c->arena, &a, NULL) == FAIL_NONE
					    ? a.whole
					    : target);
}

/* Members who stay keep their lines, so that a change on another node is not undone.  Webhooks are no members. */
static void read_members(struct group_change *c, const char *typed)
{
	const struct record *alias = directory_alias(c->directory, c->name.whole);
	struct view *wanted = arena_alloc(&c->arena, (strlen(typed) / 2 + 1) * sizeof(wanted[0]));
	struct view *former = arena_alloc(&c->arena, (alias ? alias->n : 1) * sizeof(former[0]));
	struct directory_op add = { DIRECTORY_ALIAS_ADD, c->name.whole, .targets = wanted };
	struct directory_op remove = { DIRECTORY_ALIAS_REMOVE, c->name.whole, .targets = former };
	char *rest = arena_str(&c->arena, view_str(typed));
	json_t *set = json_object();

	for (const char *word; (word = strsep(&rest, ",; \t\r\n"));)
		if (*word) {
			wanted[add.n_targets++] = view_str(word);
			if (group_is_list(alias) && group_was_left(alias, view_str(word), &c->arena))
				command_err(c->ctx, "note: %s has unsubscribed, and is added again\n", word);
			(void)json_object_set_new(set, normalize(c, view_str(word)), json_true());
		}
	for (size_t i = 0; alias && i < alias->n; i++) {
		const struct record_line *line = &alias->lines[i];

		if (view_equal(line->key, VIEW("target")) && !webhook_address_is(line->value) &&
		    !json_object_get(set, normalize(c, line->value)))
			former[remove.n_targets++] = line->value;
	}
	json_decref(set);
	for (unsigned i = 0; i < remove.n_targets; i++)
		audit_note(c->ctx->audit, '-', former[i]);
	c->ops[c->n_ops++] = add;
	if (remove.n_targets > 0)
		c->ops[c->n_ops++] = remove;
}

/* The command. ----------------------------------------------------------------------------------------------------- */

static int change_group(struct command_ctx *ctx, const struct command_args *args, struct group_change *c)
{
	char subject[sizeof("alias set ") + USER_NAME_MAX];
	struct failure why;
	int code;

	if (directory_read_address(c->directory, view_str(args->words[0]), &c->arena, &c->name, &why) != FAIL_NONE)
		return command_failed(ctx, &why);
	if (c->name.local.len == 0 || view_find(c->name.local, 0, '*') < c->name.local.len)
		return command_error(ctx, "a catch-all or pattern cannot be a group; give it a group as its target");
	if (directory_user_by_address(c->directory, c->name.whole, &(struct directory_user){ 0 })) {
		(void)command_refuse_as_group(c->directory, view_str(args->words[0]), &why);
		return command_error(ctx, "%s", why.text);
	}
	if (read_settings(c, args, &why) != FAIL_NONE)
		return command_refused(ctx, &why);
	if (c->n_lines == 0) {
		(void)fail_with(&why, FAIL_REFUSED, "give --members, --name, --senders, --group, --list or --owner");
		return command_refused(ctx, &why);
	}
	if (args->team.members)
		read_members(c, args->team.members);
	code = c->n_ops > 0 ? alias_check_add(ctx, c->ops) : COMMAND_DONE;
	if (code != COMMAND_DONE)
		return code;
	c->ops[c->n_ops++] =
		(struct directory_op){ DIRECTORY_ALIAS_SET, c->name.whole, .lines = c->lines, .n_lines = c->n_lines };
	(void)snprintf(subject, sizeof(subject), "alias set %.*s", VIEW_FMT(c->name.whole));
	return command_change(ctx, &(struct directory_op){ DIRECTORY_BATCH, view_str(subject), .batch = c->ops,
							   .n_batch = c->n_ops });
}

static int run_alias_set(struct command_ctx *ctx, const struct command_args *args)
{
	struct group_change c = { ctx, ctx->host->directory(ctx->host) };
	int code;

	arena_init(&c.arena);
	code = change_group(ctx, args, &c);
	arena_finish(&c.arena);
	directory_unref(&c.directory);
	return code;
}

COMMAND(alias_set, "alias set", HELP_USERS, NO_HOLDER,
	.run = run_alias_set, .words = "ADDRESS", .least = 1, .most = 1,
	.options = TAKES(OPTION_MEMBERS, OPTION_FULL_NAME, OPTION_SENDERS, OPTION_IS_GROUP, OPTION_IS_LIST,
			 OPTION_GROUP_OWNER),
	.web = { WEB_ADMINS, .changes = true, .hides_urls = true },
	.summary = "set a group's members, and who may write to it",
	.details = "With --members, a missing group is created.  A list signs the mail for its\n"
		   "outside members, and lets them leave with one click.");

/* Showing. --------------------------------------------------------------------------------------------------------- */

static struct view owner_of(const struct directory *d, const struct record *alias)
{
	struct directory_user user;

	return directory_user(d, record_value(alias, GROUP_OWNER_KEY), &user) ? user.address : VIEW_NONE;
}

void command_put_group(const struct directory *d, const struct record *alias, struct buf *out)
{
	if (group_is_closed(alias))
		buf_printf(out, " (senders: %.*s)", VIEW_FMT(record_value(alias, GROUP_SENDERS_KEY)));
	if (group_is_list(alias))
		buf_puts(out, " (list)");
	if (owner_of(d, alias).len > 0)
		buf_printf(out, " (owner: %.*s)", VIEW_FMT(owner_of(d, alias)));
}

void command_json_group(const struct directory *d, const struct record *alias, json_t *out)
{
	const struct view senders = group_is_closed(alias) ? record_value(alias, GROUP_SENDERS_KEY) : VIEW("anyone");

	(void)json_object_update_new(out, json_pack("{s:o, s:b, s:o, s:b, s:o}", "full_name",
						    json_make_text(record_value(alias, FULL_NAME_KEY)), "group",
						    group_is_marked(alias) || directory_is_group(d, alias->name),
						    "senders", json_make_text(senders), "list", group_is_list(alias),
						    "owner", json_make_optional(owner_of(d, alias))));
}
