/* admin/search/command.c - `posthorn search`: lists the messages of a user that match a query, newest first. */
#include <stdlib.h>

#include "admin/account_reading.h"
#include "admin/search/reader.h"
#include "lib/base/array.h"
#include "mailbox/seal/seal_keys.h"
#include "mime/isolation.h"
#include "mime/text.h"

#include "lib/base/banned.h"

#define CELL_MAX    100u /* bytes of a sender or subject in text output */
#define PROGRESS_MS 1000

struct search_hit {
	struct mailbox *mailbox; /* lent by the account */
	int64_t received;
	uint32_t uid;
};

struct mail_search {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct view user;
	struct typed_query typed;
	struct node_host_source source;
	struct home *home;
	struct search_reader reader;
	struct search_hit *hits;
	size_t n_hits, capacity;
	uint64_t searched;
	uint64_t absent, unreadable; /* messages whose bodies a thin node lacks; others that could not be read … */
	struct failure first_error;  /* … and why */
	int64_t progress_due_ms;
	bool shows_progress;
};

/* Searching. ------------------------------------------------------------------------------------------------------- */

static void add_hit(struct mail_search *s, struct search_hit hit)
{
	ARRAY_RESERVE(s->hits, s->n_hits, s->capacity, 64);
	s->hits[s->n_hits++] = hit;
}

static void count_message(struct mail_search *s)
{
	const struct failure *lack = &s->reader.lack;

	s->searched++;
	if (lack->class == FAIL_NOTFOUND && source_is_thin(&s->source.source))
		s->absent++;
	else if (lack->class != FAIL_NONE && s->unreadable++ == 0)
		s->first_error = *lack;
}

static int64_t now_ms(const struct mail_search *s)
{
	return s->ctx->host->clock->steady_ms(s->ctx->host->clock);
}

static enum fail check_caller(struct command_ctx *ctx, struct failure *why)
{
	if (command_is_interrupted(ctx))
		return fail_with(why, FAIL_LATER, "interrupted");
	return FAIL_NONE;
}

static enum fail show_progress(struct mail_search *s, struct failure *why)
{
	if (now_ms(s) < s->progress_due_ms)
		return FAIL_NONE;
	s->progress_due_ms = now_ms(s) + PROGRESS_MS;
	s->shows_progress = s->ctx->tty;
	if (s->shows_progress)
		command_err(s->ctx, "\r%llu messages searched, %zu found", (unsigned long long)s->searched, s->n_hits);
	return check_caller(s->ctx, why);
}

static enum fail search_mailbox(struct mail_search *s, unsigned position, struct failure *why)
{
	struct mailbox_cursor cursor;
	struct mailbox *mailbox;
	struct message m;
	enum fail f = home_mailbox(s->home, &s->source.source, position, &mailbox, why);

	if (f != FAIL_NONE)
		return f;
	search_reader_enter(&s->reader, s->user, position, mailbox_info(mailbox));
	mailbox_seek_uid(mailbox, 1, &cursor);
	while (f == FAIL_NONE && (f = mailbox_next(&cursor, &s->source.source, &m, NULL, why)) == FAIL_NONE) {
		if (search_reader_matches(&s->reader, &m))
			add_hit(s, (struct search_hit){ mailbox, m.date, m.uid });
		count_message(s);
		f = pattern_check_work(&s->typed.query.work, why);
		if (f == FAIL_NONE)
			f = show_progress(s, why);
	}
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static enum fail evaluate_query(struct mail_search *s, struct failure *why)
{
	struct search_name *names = NULL;
	enum fail f = search_names_resolve(&s->typed, s->home, &s->source.source, &names, why);

	s->reader.query = &s->typed.query;
	s->reader.names = names;
	s->progress_due_ms = now_ms(s) + PROGRESS_MS;
	for (unsigned i = 0; i < home_mailboxes(s->home, ONLY_MAIL) && f == FAIL_NONE; i++)
		f = search_mailbox(s, i, why);
	if (s->shows_progress)
		command_err(s->ctx, "\r\033[K");
	return f;
}

/* Output. ---------------------------------------------------------------------------------------------------------- */

static int newest_first(const void *a, const void *b)
{
	const struct search_hit *x = a, *y = b;
	int order = (x->received < y->received) - (x->received > y->received);

	if (order == 0)
		order = view_compare(mailbox_info(x->mailbox)->name, mailbox_info(y->mailbox)->name);
	return order ? order : (x->uid < y->uid) - (x->uid > y->uid);
}

static json_t *json_field(struct view header, struct view name)
{
	struct buf value;
	json_t *json;

	buf_init(&value, SIZE_MAX);
	mime_field(header, name, MIME_SUBJECT_MAX, &value);
	json = json_make_text(buf_view(&value));
	buf_finish(&value);
	return json;
}

static json_t *json_hit(struct view mailbox, const struct message *m, struct view header)
{
	return json_pack("{s:o, s:I, s:o, s:o, s:o, s:o, s:I}", "mailbox", json_make_text(mailbox), "uid",
			 (json_int_t)m->uid, "received", json_make_time(m->date), "from",
			 json_field(header, VIEW("From:")), "subject", json_field(header, VIEW("Subject:")),
			 "message_id", json_field(header, VIEW("Message-ID:")), "size", (json_int_t)m->size);
}

static void put_field(struct buf *line, struct view header, struct view name)
{
	struct buf value;

	buf_init(&value, SIZE_MAX);
	mime_field(header, name, CELL_MAX, &value);
	printable_put(line, buf_view(&value));
	buf_finish(&value);
}

static void print_hit(struct command_ctx *ctx, struct view mailbox, const struct message *m, struct view header)
{
	struct buf line;

	buf_init(&line, SIZE_MAX);
	rfc3339_put(&line, m->date);
	buf_putc(&line, ' ');
	printable_put(&line, mailbox);
	buf_printf(&line, " %u, %llu B, from ", m->uid, (unsigned long long)m->size);
	put_field(&line, header, VIEW("From:"));
	buf_puts(&line, ": ");
	put_field(&line, header, VIEW("Subject:"));
	buf_putc(&line, '\n');
	ctx->out(ctx, buf_view(&line));
	buf_finish(&line);
}

/* `array` is NULL for text. */
static enum fail list_hits(struct mail_search *s, json_t *array, struct failure *why)
{
	const uint64_t most = s->args->given[OPTION_COUNT] ? s->args->count : UINT64_MAX;

	if (s->n_hits > 0)
		qsort(s->hits, s->n_hits, sizeof(*s->hits), newest_first);
	for (size_t i = 0; i < s->n_hits && i < most; i++) {
		const struct view name = mailbox_info(s->hits[i].mailbox)->name;
		struct message m;
		enum fail f = mailbox_message(s->hits[i].mailbox, &s->source.source, s->hits[i].uid, &m, why);

		if (f == FAIL_NONE)
			f = check_caller(s->ctx, why);
		if (f != FAIL_NONE)
			return f;
		if (array)
			(void)json_array_append_new(array, json_hit(name, &m, search_reader_header(&s->reader, &m)));
		else
			print_hit(s->ctx, name, &m, search_reader_header(&s->reader, &m));
	}
	return FAIL_NONE;
}

/* Returns the exit code. */
static int conclude(const struct mail_search *s, json_t *array)
{
	int code = array ? command_json(s->ctx, json_incref(array)) : COMMAND_DONE;

	if (s->absent > 0)
		code = command_error(
			s->ctx,
			"the results are incomplete: this thin node lacks the text of %llu message%s; search on a server",
			(unsigned long long)s->absent, s->absent == 1 ? "" : "s");
	if (s->unreadable > 0)
		code = command_error(s->ctx, "the results are incomplete: %llu message%s could not be read: %s",
				     (unsigned long long)s->unreadable, s->unreadable == 1 ? "" : "s",
				     s->first_error.text);
	if (code == COMMAND_DONE && !array && s->n_hits == 0)
		command_err(s->ctx, "No messages found.\n");
	return code;
}

/* The command. ----------------------------------------------------------------------------------------------------- */

static enum fail parse_query(struct mail_search *s, struct view me, struct failure *why)
{
	struct buf text;
	enum fail f;

	buf_init(&text, SIZE_MAX);
	for (int i = 1; i < s->args->n; i++) {
		buf_puts(&text, i > 1 ? " " : "");
		text_to_utf8(VIEW(""), view_str(s->args->words[i]), &text);
	}
	f = typed_query_init(&s->typed, buf_view(&text), me, why);
	buf_finish(&text);
	if (f == FAIL_NONE && s->typed.unknown_operator.len > 0)
		command_err(s->ctx, "note: there is no operator %.*s:, so it is searched for as text\n",
			    VIEW_FMT(view_head(s->typed.unknown_operator, CELL_MAX)));
	return f;
}

static enum fail search_account(struct mail_search *s, json_t *array, struct failure *why)
{
	struct source *source = node_host_source(&s->source, s->ctx->host);
	enum fail f = command_pin_home(s->ctx, s->args->words[0], PIN_EXPORT, source, &s->home, why);
	struct parse_scope scope;

	if (f == FAIL_NONE)
		f = command_unlock_account(s->ctx, s->args, s->home, source, why);
	parse_scope_enter(&scope, s->user);
	search_reader_init(&s->reader, s->ctx->host, source->keys);
	if (f == FAIL_NONE)
		f = evaluate_query(s, why);
	if (f == FAIL_NONE)
		f = parse_check(why);
	if (f == FAIL_NONE)
		f = list_hits(s, array, why);
	search_reader_finish(&s->reader);
	parse_scope_leave(&scope);
	seal_keys_unref(&source->keys);
	command_unpin_home(s->ctx, PIN_EXPORT, &s->home);
	return f;
}

static int run_search(struct command_ctx *ctx, const struct command_args *args)
{
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;
	const bool is_user = directory_user(d, view_str(args->words[0]), &user);
	struct mail_search s = { .ctx = ctx, .args = args, .user = is_user ? user.name : view_str(args->words[0]) };
	json_t *array = args->given[OPTION_JSON] ? json_array() : NULL;
	struct failure why;
	int code;

	if (parse_query(&s, directory_address(d, s.user), &why) != FAIL_NONE)
		code = command_refused(ctx, &why);
	else if (command_account_is_unused(ctx, args->words[0]) || search_account(&s, array, &why) == FAIL_NONE)
		code = conclude(&s, array);
	else
		code = command_failed(ctx, &why);
	json_decref(array);
	mem_free(s.hits);
	typed_query_finish(&s.typed);
	directory_unref(&d);
	return code;
}

COMMAND(search, "search", HELP_HISTORY, HOLDER_OF_USER,
	.run = run_search, .words = "USER QUERY…", .least = 2, .most = IDS_MAX,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_COUNT, OPTION_JSON, OPTION_PASSWORD_STDIN),
	.takes_query = true, .users = USERS_ALSO_REMOVED,
	.input = { READS_PASSWORD, .only_with = OPTION_PASSWORD_STDIN },
	.web.logged = 1,
	.summary = "list a user's messages that match a query",
	.details = "QUERY is as in webmail: words, \"a phrase\" or /a regular expression/, alone or\n"
		   "after from:, to:, cc:, bcc:, subject:, body: or filename:; also in:FOLDER,\n"
		   "label:NAME, is:unread, has:attachment, larger:5M, after:2026-01-31, OR, -TERM\n"
		   "and parentheses.  Quote it for the shell: 'subject:/invoice [0-9]+/ -from:me'.\n"
		   "Sealed mail needs the user's password or recovery key.");
