#include "admin/commands/users/make_room.h"

#include "lib/base/user_input.h"
#include "mailbox/directory_state.h"
#include "mailbox/escape.h"
#include "mailbox/seal/seal.h"
#include "mailbox/users/room_policy.h"
#include "services/dns/our_domain.h"

#include "lib/base/banned.h"

#define POLICY_MAX 8192u /* bytes, escaped; ours */

/* The user or domain that a command names. */
struct room_subject {
	struct directory *directory;
	const struct record *record;
	bool is_user;
};

/* A user comes first, because that is whom the browser's permission check has seen.  The caller releases the directory,
 * also after a failure. */
static enum fail find_subject(struct command_ctx *ctx, const char *word, struct room_subject *out, struct failure *why)
{
	const struct view typed = typed_trim(view_str(word));
	const size_t at = view_find(typed, 0, '@');
	struct directory_user user;
	struct view domain;
	struct arena arena;

	*out = (struct room_subject){ .directory = ctx->host->directory(ctx->host) };
	out->is_user = directory_user(out->directory, typed, &user);
	arena_init(&arena);
	if (out->is_user)
		out->record = user.record;
	else if ((at == 0 || at == typed.len) && our_domain_find(ctx->host, word, &arena, &domain, why) == FAIL_NONE)
		out->record = directory_find_domain(out->directory, domain);
	arena_finish(&arena);
	if (out->record)
		return FAIL_NONE;
	(void)fail_with(why, FAIL_NOTFOUND, "there is no user or domain %s", word);
	return FAIL_NOTFOUND;
}

/* Setting. --------------------------------------------------------------------------------------------------------- */

static int set_policy(struct command_ctx *ctx, const char *word, struct view policy)
{
	struct directory_op op = { .make_room = policy };
	struct room_subject subject;
	struct failure why;
	int code;

	if (find_subject(ctx, word, &subject, &why) == FAIL_NONE) {
		op.kind = subject.is_user ? DIRECTORY_USER_SET : DIRECTORY_DOMAIN_SET;
		op.name = subject.record->name;
		code = command_change(ctx, &op);
	} else {
		code = command_failed(ctx, &why);
	}
	directory_unref(&subject.directory);
	return code;
}

static enum fail put_folder(const char *word, struct buf *policy, struct failure *why)
{
	const struct view name = typed_trim(view_str(word));
	const enum fail f = mailbox_name_check_new(name, why);
	struct arena arena;

	if (f != FAIL_NONE)
		return f;
	arena_init(&arena);
	buf_putc(policy, ' ');
	escape_name(policy, text_compose(name, &arena));
	arena_finish(&arena);
	return buf_fits(policy) ? FAIL_NONE
				: fail_with(why, FAIL_REFUSED, "the folder names exceed %u bytes together", POLICY_MAX);
}

static void note_ignored_folders(struct command_ctx *ctx, const struct command_args *args)
{
	struct node_host_source source;
	struct home *home = NULL;
	struct mailbox *m;

	if (command_home(ctx, args->words[0], node_host_source(&source, ctx->host), &home, NULL) != FAIL_NONE)
		return;
	for (int i = 1; i < args->n; i++) {
		const enum fail f =
			command_find_mailbox(home, &source.source, typed_trim(view_str(args->words[i])), &m, NULL);

		if (f == FAIL_NOTFOUND)
			command_err(ctx, "note: the user has no folder %s\n", args->words[i]);
		else if (f == FAIL_NONE && mailbox_info(m)->special_use == SPECIAL_DRAFTS)
			command_err(ctx, "note: %s is left alone, because drafts cannot be undeleted\n",
				    args->words[i]);
	}
	home_unref(&home);
}

static void note_if_ineffective(struct command_ctx *ctx, const struct command_args *args)
{
	struct room_subject subject;

	if (find_subject(ctx, args->words[0], &subject, NULL) == FAIL_NONE && subject.is_user) {
		const struct quota limit = directory_quota(subject.directory, subject.record->name);

		if (!quota_is_set(&limit))
			command_err(ctx, "note: nothing is deleted while the user has no quota\n");
		note_ignored_folders(ctx, args);
	}
	directory_unref(&subject.directory);
}

static int run_make_room_on(struct command_ctx *ctx, const struct command_args *args)
{
	struct failure why;
	struct buf policy;
	enum fail f = FAIL_NONE;
	int code;

	buf_init(&policy, POLICY_MAX);
	buf_puts(&policy, "on");
	for (int i = 1; i < args->n && f == FAIL_NONE; i++)
		f = put_folder(args->words[i], &policy, &why);
	code = f == FAIL_NONE ? set_policy(ctx, args->words[0], buf_view(&policy)) : command_refused(ctx, &why);
	buf_finish(&policy);
	if (code == COMMAND_DONE)
		note_if_ineffective(ctx, args);
	return code;
}

COMMAND(make_room_on, "make-room on", HELP_USERS, NO_HOLDER,
	.run = run_make_room_on, .words = "USER|DOMAIN [FOLDER…]", .least = 1, .most = 1 + ROOM_FOLDERS_MAX,
	.web = { WEB_ONESELF, .changes = true },
	.summary = "delete the oldest mail near the quota",
	.details = "At 90 % of the quota, the oldest mail goes from Trash, then Junk, then each\n"
		   "FOLDER, until less than 80 % is used.  The user is told, and can undelete it.");

static int run_make_room_off(struct command_ctx *ctx, const struct command_args *args)
{
	return set_policy(ctx, args->words[0], VIEW("off"));
}

COMMAND(make_room_off, "make-room off", HELP_USERS, NO_HOLDER,
	.run = run_make_room_off, .words = "USER|DOMAIN", .least = 1, .most = 1,
	.web = { WEB_ONESELF, .changes = true },
	.summary = "delete no mail near the quota");

static int run_make_room_default(struct command_ctx *ctx, const struct command_args *args)
{
	return set_policy(ctx, args->words[0], VIEW("default"));
}

COMMAND(make_room_default, "make-room default", HELP_USERS, NO_HOLDER,
	.run = run_make_room_default, .words = "USER", .least = 1, .most = 1,
	.web = { WEB_ONESELF, .changes = true },
	.summary = "let a user follow the domain's policy");

/* Effects of other commands. --------------------------------------------------------------------------------------- */

struct room_change {
	const struct directory *before, *after;
	struct view first; /* the address of a user who may lose mail */
	size_t n;
};

static void count_if_affected(void *ctx, struct view user)
{
	struct room_change *c = ctx;
	const struct room_policy had = directory_room_policy(c->before, user);
	const struct room_policy has = directory_room_policy(c->after, user);
	const struct quota was = directory_quota(c->before, user), is = directory_quota(c->after, user);
	const bool is_new = !had.is_on || !view_equal(had.folders, has.folders);

	if (!has.is_on || !quota_is_set(&is) || (!is_new && is.octets >= was.octets && is.messages >= was.messages))
		return;
	if (c->n++ == 0)
		c->first = directory_address(c->after, user);
}

void command_make_room_note_change(struct command_ctx *ctx, const struct directory *before)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct room_change c = { .before = before, .after = d };

	room_each_changed_user(before, d, count_if_affected, &c);
	if (c.n > 0)
		command_err(ctx, "note: near the quota, old mail is deleted to make room: %.*s%s\n", VIEW_FMT(c.first),
			    c.n > 1 ? ", …" : "");
	directory_unref(&d);
}

/* Showing. --------------------------------------------------------------------------------------------------------- */

static int show(struct command_ctx *ctx, const struct room_subject *subject, bool as_json)
{
	struct room_policy policy = { 0 };
	const bool is_inherited = !room_policy_read(subject->record, &policy) && subject->is_user;
	json_t *folders = json_array();
	struct buf name;

	if (is_inherited)
		policy = directory_room_policy(subject->directory, subject->record->name);
	buf_init(&name, SIZE_MAX);
	while (room_policy_next_folder(&policy.folders, &name))
		(void)json_array_append_new(folders, json_make_text(buf_view(&name)));
	buf_finish(&name);
	if (as_json)
		return command_json(ctx, json_pack("{s:b, s:o, s:b}", "enabled", policy.is_on, "folders", folders,
						   "inherited", is_inherited));
	command_out(ctx, "%s", policy.is_on ? "on: Trash, Junk" : "off");
	for (size_t i = 0; i < json_array_size(folders); i++)
		command_out(ctx, ", %s", json_string_value(json_array_get(folders, i)));
	command_out(ctx, "%s\n", is_inherited ? " (the domain's policy)" : "");
	json_decref(folders);
	return COMMAND_DONE;
}

static int run_make_room_show(struct command_ctx *ctx, const struct command_args *args)
{
	struct room_subject subject;
	struct failure why;
	const int code = find_subject(ctx, args->words[0], &subject, &why) == FAIL_NONE
				 ? show(ctx, &subject, args->given[OPTION_JSON])
				 : command_failed(ctx, &why);

	directory_unref(&subject.directory);
	return code;
}

COMMAND(make_room_show, "make-room show", HELP_USERS, NO_HOLDER,
	.run = run_make_room_show, .words = "USER|DOMAIN", .least = 1, .most = 1,
	.options = TAKES(OPTION_JSON),
	.web = { WEB_ONESELF },
	.summary = "show which mail is deleted near the quota");
