/* admin/restore/command_deleted.c - lists deleted mail, and undeletes it. */
#include <stdlib.h>

#include "admin/account_reading.h"
#include "admin/command_table.h"
#include "admin/restore/subfolders.h"
#include "admin/user_words.h"
#include "groupware/moved.h"
#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "lib/base/parse_time.h"
#include "lib/base/user_input.h"
#include "mime/isolation.h"
#include "mime/mime.h"

#include "lib/base/banned.h"

#define CELL_MAX 60u /* bytes of a sender or subject in text output */

struct search {
	struct command_ctx *ctx;
	struct node_host_source source;
	struct arena arena;
	int64_t since;
	struct view folder; /* empty: any */
	struct uid_range *uids;
	unsigned n_uids;
	struct command_mail *found;
	size_t n, room;
};

/* Arguments. ------------------------------------------------------------------------------------------------------- */

enum fail command_add_uids(const char *word, struct uid_range **uids, unsigned *n, struct failure *why)
{
	struct view text = view_str(word);

	do {
		struct view last = view_cut(&text, ','), first = view_cut(&last, ':');
		uint64_t from, to;

		if (!view_decimal(first, UID_LAST, &from) || from == 0)
			return fail_with(why, FAIL_REFUSED, "'%s' is not a UID", word);
		to = from;
		if (last.at && (!view_decimal(last, UID_LAST, &to) || to < from))
			return fail_with(why, FAIL_REFUSED, "'%s' is not a UID", word);
		*uids = mem_grow(*uids, *n + 1, sizeof((*uids)[0]));
		(*uids)[(*n)++] = (struct uid_range){ (uint32_t)from, (uint32_t)to };
	} while (text.len);
	return FAIL_NONE;
}

static enum fail read_asked(struct search *s, const struct command_args *args, struct failure *why)
{
	for (unsigned i = 0; i < args->n_uids + (unsigned)args->n - 1; i++) {
		const char *uid = i < args->n_uids ? args->uids[i] : args->words[i - args->n_uids + 1];

		if (command_add_uids(uid, &s->uids, &s->n_uids, why) != FAIL_NONE)
			return FAIL_REFUSED;
	}
	if (args->folder)
		s->folder = view_str(args->folder);
	if (!args->since)
		return FAIL_NONE;
	return parse_time(view_str(args->since), clock_unix_s(s->ctx->host->clock), &s->since, why);
}

static bool is_asked(const struct search *s, uint32_t uid)
{
	for (unsigned i = 0; i < s->n_uids; i++)
		if (s->uids[i].first <= uid && uid <= s->uids[i].last)
			return true;
	return s->n_uids == 0;
}

/* A UID belongs to one mailbox, so it leaves out the subfolders. */
static bool is_asked_folder(const struct search *s, struct view name)
{
	return s->n_uids > 0 ? command_is_folder(s->folder, name) : subfolders_include(s->folder, name, NULL);
}

/* Searching. ------------------------------------------------------------------------------------------------------- */

/* Collects the matching messages of `m`.  `time`: when the mailbox was deleted; 0: each message has its own time. */
static enum fail look_through(struct search *s, struct mailbox *m, struct view name, int64_t time, struct failure *why)
{
	struct mailbox_cursor c;
	struct message msg;
	enum fail f;

	mailbox_seek_uid(m, 1, &c);
	while ((f = mailbox_next(&c, &s->source.source, &msg, NULL, why)) == FAIL_NONE) {
		int64_t deleted = time ? time : msg.deleted_time;

		if (msg.size == 0 || deleted < s->since || !is_asked(s, msg.uid))
			continue;
		ARRAY_RESERVE(s->found, s->n, s->room, 64);
		s->found[s->n++] = (struct command_mail){ name,     mailbox_info(m)->id,  msg.uid, deleted, msg.size,
							  msg.blob, *message_stored(&msg) };
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail look_at_mailbox(struct search *s, struct mailbox *m, int64_t time, struct failure *why)
{
	struct view name = mailbox_info(m)->name;
	struct mailbox *deleted;
	enum fail f = FAIL_NONE;

	/* Mail deleted from Outbox was sent or cancelled; undeleted, it would look as if it were still queued. */
	if (!is_asked_folder(s, name) || (s->folder.len == 0 && view_equal(name, VIEW("Outbox"))))
		return FAIL_NONE;
	name = arena_copy(&s->arena, name);
	if (time)
		f = look_through(s, m, name, time, why);
	if (f == FAIL_NONE && mailbox_info(m)->deleted_mail.octets > 0)
		f = mailbox_deleted(m, &s->source.source, &deleted, why);
	else
		return f;
	return f == FAIL_NONE ? look_through(s, deleted, name, 0, why) : f;
}

static enum fail look_at_home(struct search *s, struct home *h, struct failure *why)
{
	struct deleted_mailboxes *gone = NULL;
	struct mailbox *m;
	int64_t time = 0;
	enum fail f = home_deleted(h, &s->source.source, &gone, why);

	for (unsigned i = 0; i < home_mailboxes(h, WITH_COLLECTIONS) && f == FAIL_NONE; i++) {
		f = home_mailbox(h, &s->source.source, i, &m, why);
		if (f == FAIL_NONE)
			f = look_at_mailbox(s, m, 0, why);
	}
	for (unsigned i = 0; i < deleted_mailboxes_count(gone) && f == FAIL_NONE; i++) {
		f = deleted_mailbox(gone, i, &s->source.source, &m, &time, why);
		if (f == FAIL_NONE)
			f = look_at_mailbox(s, m, time, why);
	}
	deleted_mailboxes_destroy(&gone);
	return f;
}

static enum fail search(struct search *s, const struct command_args *args, struct failure *why)
{
	struct home *h = NULL;
	enum fail f = read_asked(s, args, why);

	if (f == FAIL_NONE)
		f = command_home(s->ctx, args->words[0], node_host_source(&s->source, s->ctx->host), &h, why);
	if (f == FAIL_NONE)
		f = look_at_home(s, h, why);
	home_unref(&h);
	return f;
}

static void search_begin(struct search *s, struct command_ctx *ctx)
{
	*s = (struct search){ .ctx = ctx };
	arena_init(&s->arena);
}

static void search_finish(struct search *s)
{
	mem_free(s->uids);
	mem_free(s->found);
	arena_finish(&s->arena);
}

/* The list. -------------------------------------------------------------------------------------------------------- */

static int newest_first(const void *a, const void *b)
{
	const struct command_mail *x = a, *y = b;
	int order = (x->time < y->time) - (x->time > y->time);

	if (order == 0)
		order = view_compare(x->mailbox, y->mailbox);
	return order ? order : (x->uid > y->uid) - (x->uid < y->uid);
}

/* Reads the From and Subject header fields; both stay empty on failure.  FAIL_LOCKED: the message is sealed. */
static enum fail read_head(struct source *s, const struct command_mail *m, size_t max, struct buf *from,
			   struct buf *subject)
{
	struct buf octets;
	enum fail f;

	buf_init(&octets, OBJECT_LEN_MAX);
	buf_init(from, 8 * MIME_SUBJECT_MAX);
	buf_init(subject, 8 * MIME_SUBJECT_MAX);
	f = content_read(s, &m->stored, &octets, NULL);
	if (f == FAIL_NONE) {
		mime_field(buf_view(&octets), VIEW("From:"), max, from);
		mime_subject(buf_view(&octets), max, subject);
	}
	buf_finish(&octets);
	return f;
}

void command_put_mail(struct command_ctx *ctx, struct source *s, const struct command_mail *m)
{
	struct buf line, from, subject;
	const enum fail f = read_head(s, m, CELL_MAX, &from, &subject);

	buf_init(&line, 4 * MAILBOX_NAME_MAX + 8 * CELL_MAX);
	rfc3339_put(&line, m->time);
	buf_putc(&line, ' ');
	printable_put(&line, m->mailbox);
	buf_printf(&line, " %u, %llu B, ", m->uid, (unsigned long long)m->size);
	if (f == FAIL_NONE) {
		if (!mailbox_name_is_collection(m->mailbox)) {
			buf_puts(&line, "from ");
			printable_put(&line, buf_view(&from));
			buf_puts(&line, ": ");
		}
		printable_put(&line, buf_view(&subject));
	} else {
		buf_puts(&line, f == FAIL_LOCKED ? "sealed" : f == FAIL_CORRUPT ? "damaged" : "content unavailable");
	}
	buf_putc(&line, '\n');
	ctx->out(ctx, buf_view(&line));
	buf_finish(&line);
	buf_finish(&from);
	buf_finish(&subject);
}

json_t *command_json_mail(struct source *s, const struct command_mail *m, const char *time_key)
{
	struct buf time, from, subject;
	json_t *json;

	(void)read_head(s, m, MIME_SUBJECT_MAX, &from, &subject);
	buf_init(&time, 64);
	rfc3339_put(&time, m->time);
	json = json_pack("{s:o, s:I, s:o, s:o, s:o, s:I}", "mailbox", json_make_text(m->mailbox), "uid",
			 (json_int_t)m->uid, time_key, json_make_text(buf_view(&time)), "from",
			 json_make_text(buf_view(&from)), "subject", json_make_text(buf_view(&subject)), "size",
			 (json_int_t)m->size);
	buf_finish(&time);
	buf_finish(&from);
	buf_finish(&subject);
	return json;
}

static int list(struct search *s, const struct command_args *args)
{
	json_t *array = args->given[OPTION_JSON] ? json_array() : NULL;
	size_t most = args->given[OPTION_COUNT] && args->count < s->n ? args->count : s->n;
	struct source *source = &s->source.source;
	struct parse_scope scope;

	if (s->n)
		qsort(s->found, s->n, sizeof(s->found[0]), newest_first);
	else if (!array)
		command_err(s->ctx,
			    "No deleted mail found.  Mail that users delete is often still in the Trash folder.\n");
	parse_scope_enter(&scope, view_str(args->words[0]));
	for (size_t i = 0; i < most && !command_is_gone(s->ctx); i++) {
		if (array)
			(void)json_array_append_new(array, command_json_mail(source, &s->found[i], "deleted"));
		else
			command_put_mail(s->ctx, source, &s->found[i]);
	}
	parse_scope_leave(&scope);
	return array ? command_json(s->ctx, array) : COMMAND_DONE;
}

static int run_deleted(struct command_ctx *ctx, const struct command_args *args)
{
	const bool is_unused = command_account_is_unused(ctx, args->words[0]);
	struct search s;
	struct failure why;
	int code;

	search_begin(&s, ctx);
	if ((is_unused ? read_asked(&s, args, &why) : search(&s, args, &why)) == FAIL_NONE)
		code = list(&s, args);
	else
		code = command_refused(ctx, &why);
	search_finish(&s);
	return code;
}

COMMAND(deleted, "deleted", HELP_HISTORY, HOLDER_OF_USER,
	.run = run_deleted, .words = "USER", .least = 1, .most = 1,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_SINCE, OPTION_FOLDER, OPTION_COUNT, OPTION_JSON),
	.users = USERS_ALSO_REMOVED,
	.web = { WEB_ONESELF },
	.audit.is_exempt = true,
	.summary = "list recoverable deleted mail, newest first",
	.details = "Deleted mail is kept for 30 days by default (keep_deleted).");

/* Undeleting. ------------------------------------------------------------------------------------------------------ */

static int by_mailbox(const void *a, const void *b)
{
	const struct command_mail *x = a, *y = b;
	int order = memcmp(x->id.at, y->id.at, GUID_LEN);

	return order ? order : (x->uid > y->uid) - (x->uid < y->uid);
}

/* UIDs are unique only within a mailbox.  FAIL_REFUSED: they match in several, and --folder was not given. */
static enum fail check_one_mailbox(const struct search *s, struct failure *why)
{
	for (size_t i = 1; i < s->n && s->n_uids > 0 && s->folder.len == 0; i++)
		if (!view_equal(s->found[i].mailbox, s->found[0].mailbox))
			return fail_with(why, FAIL_REFUSED,
					 "these UIDs were deleted in both %.*s and %.*s: add --folder NAME",
					 VIEW_FMT(view_head(s->found[0].mailbox, 100)),
					 VIEW_FMT(view_head(s->found[i].mailbox, 100)));
	return FAIL_NONE;
}

/* Returns the op that undeletes the `n` messages at `at`, which are all from one mailbox. */
static struct op *undelete_op(const struct search *s, const struct command_mail *at, size_t n)
{
	struct op *op = op_create(OP_UNDELETE);
	struct uid_range *ranges = arena_alloc(&op->arena, n * sizeof(*ranges));

	ranges[0] = (struct uid_range){ at[0].uid, at[0].uid };
	op->n_uids = 1;
	for (size_t i = 1; i < n; i++) {
		if (at[i].uid <= ranges[op->n_uids - 1].last + 1)
			ranges[op->n_uids - 1].last = at[i].uid;
		else
			ranges[op->n_uids++] = (struct uid_range){ at[i].uid, at[i].uid };
	}
	op->mailbox = at->id;
	op->uids = ranges;
	op->on = s->n_uids == 0;
	return op;
}

static void tell_back(struct search *s, const struct command_mail *f, unsigned came)
{
	const bool is_collection = mailbox_name_is_collection(f->mailbox);
	struct buf line;

	buf_init(&line, 4 * MAILBOX_NAME_MAX);
	buf_printf(&line, "%u %s%s back in ", came, is_collection ? "version" : "message", came == 1 ? " is" : "s are");
	printable_put(&line, f->mailbox);
	buf_puts(&line, is_collection ? "; each entry shows its newest\n" : "\n");
	s->ctx->out(s->ctx, buf_view(&line));
	buf_finish(&line);
}

static bool has_versions(const struct search *s)
{
	for (size_t i = 0; i < s->n; i++)
		if (mailbox_name_is_collection(s->found[i].mailbox))
			return true;
	return false;
}

/* An event or a contact that was moved to another collection would be in both afterwards. */
static enum fail leave_moved(struct search *s, struct view user, struct failure *why)
{
	struct deleted_version *all = arena_alloc(&s->arena, s->n * sizeof(all[0]));
	struct groupware_account *a = NULL;
	size_t n = 0;
	enum fail f = groupware_open(s->ctx->host, &(struct groupware_access){ user }, &a, why);

	for (size_t i = 0; i < s->n; i++)
		all[i] = (struct deleted_version){ s->found[i].mailbox, s->found[i].stored, s->found[i].time };
	if (f == FAIL_NONE)
		f = moved_mark(a, all, s->n, why);
	groupware_close(&a);
	if (f != FAIL_NONE)
		return f;
	for (size_t i = 0; i < s->n; i++)
		if (!all[i].was_moved)
			s->found[n++] = s->found[i];
	if (n < s->n)
		command_out(s->ctx,
			    "Versions of moved events or contacts stay deleted: %zu.  To undelete one, give its UID.\n",
			    s->n - n);
	s->n = n;
	return FAIL_NONE;
}

static enum fail put_back(struct search *s, struct view user, struct failure *why)
{
	struct node_host *h = s->ctx->host;
	enum fail f = FAIL_NONE;

	qsort(s->found, s->n, sizeof(s->found[0]), by_mailbox);
	for (size_t i = 0, end; i < s->n && f == FAIL_NONE; i = end) {
		struct quota adds = { 0 };
		unsigned came = 0;

		for (end = i; end < s->n && guid_equal(&s->found[end].id, &s->found[i].id); end++) {
			adds.octets += s->found[end].size;
			adds.messages++;
		}
		f = command_check_quota(s->ctx, user, NULL, s->found[i].mailbox, adds, why);
		if (f == FAIL_NONE)
			f = h->change_home(h, user, undelete_op(s, &s->found[i], end - i), &came, why);
		if (f == FAIL_NONE)
			tell_back(s, &s->found[i], came);
		if (f == FAIL_NONE &&
		    !user_input_is_composed(s->found[i].mailbox)) /* deleted under an earlier release */
			f = h->migrate_account(h, user, why);
	}
	return f;
}

static enum fail undelete(struct search *s, const struct command_args *args, struct failure *why)
{
	struct node_host *h = s->ctx->host;
	struct directory *d = h->directory(h);
	struct directory_user user;
	enum fail f = FAIL_NONE;

	if (!h->change_home)
		f = fail_with(why, FAIL_LATER, "the node must be running for this; start it: %s", called_start());
	else if (!directory_user(d, view_str(args->words[0]), &user))
		f = fail_with(why, FAIL_NOTFOUND, "there is no user %s; to list users: %s user list", args->words[0],
			      called());
	if (f == FAIL_NONE)
		f = search(s, args, why);
	if (f == FAIL_NONE)
		f = check_one_mailbox(s, why);
	if (f == FAIL_NONE && s->n == 0)
		f = fail_with(why, FAIL_NOTFOUND, "no such deleted mail; to list deleted mail: %s deleted %s", called(),
			      user_word_address(s->ctx, args->words[0]).s);
	if (f == FAIL_NONE && s->n_uids == 0 && has_versions(s))
		f = leave_moved(s, user.name, why);
	if (f == FAIL_NONE)
		f = put_back(s, user.name, why);
	directory_unref(&d);
	return f;
}

static int run_undelete(struct command_ctx *ctx, const struct command_args *args)
{
	struct search s;
	struct failure why;
	int code = COMMAND_DONE;

	search_begin(&s, ctx);
	if (undelete(&s, args, &why) != FAIL_NONE)
		code = command_refused(ctx, &why);
	search_finish(&s);
	return code;
}

COMMAND(undelete, "undelete", HELP_HISTORY, HOLDER_OF_USER,
	.run = run_undelete, .words = "USER [UID…]", .least = 1, .most = UIDS_MAX + 1,
	.options = TAKES(OPTION_SINCE, OPTION_UID, OPTION_FOLDER),
	.web = { WEB_ONESELF, .changes = true },
	.summary = "restore deleted mail to its original mailbox",
	.details = "Without options, restores everything except Outbox.  Deleted mailboxes are\n"
		   "recreated.  --folder includes subfolders, unless UIDs are given.  The node must\n"
		   "be running.");
