/* admin/commands/trace/trace.c - `posthorn trace`: what became of messages, on all nodes (docs/trace.md). */
#include "admin/command_table.h"
#include "admin/commands/trace/trace_query.h"
#include "admin/user_words.h"
#include "lib/base/json_get.h"
#include "lib/base/parse_time.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define LIMIT_DEFAULT 100u  /* entries; ours */
#define CRITERION_MAX 1000u /* bytes; RFC 5322 2.1.1: a line */

/* The filter. ------------------------------------------------------------------------------------------------------ */

/* An empty value would match everything, as when a script's variable is unset. */
static enum fail read_text(const char *option, const char *value, struct view *out, struct failure *why)
{
	if (!value)
		return FAIL_NONE;
	*out = typed_trim(view_str(value));
	if (out->len == 0 || out->len > CRITERION_MAX || !view_is_utf8(*out))
		return fail_with(why, FAIL_REFUSED, "%s needs a value of 1 to %u bytes of UTF-8", option,
				 CRITERION_MAX);
	return FAIL_NONE;
}

static enum fail read_time(const char *value, int64_t now_s, int64_t *out_ms, struct failure *why)
{
	int64_t time_s = 0;
	enum fail f = value ? parse_time(view_str(value), now_s, &time_s, why) : FAIL_NONE;

	*out_ms = time_s * 1000;
	return f;
}

static enum fail refuse_outcome(struct view name, struct failure *why)
{
	struct buf names;
	enum fail f;

	buf_init(&names, SIZE_MAX);
	for (enum msgtrace_outcome o = 0; o < MSGTRACE_OUTCOMES; o++)
		buf_printf(&names, "%s%s", o ? ", " : "", msgtrace_outcome_name(o));
	f = fail_with(why, FAIL_REFUSED, "'%.*s' is not an outcome; choose from %.*s", VIEW_FMT(view_head(name, 60)),
		      VIEW_FMT(buf_view(&names)));
	buf_finish(&names);
	return f;
}

static enum fail read_outcomes(struct view list, uint32_t *out, struct failure *why)
{
	do {
		struct view name = typed_trim(view_cut(&list, ','));
		enum msgtrace_outcome outcome;

		if (!msgtrace_outcome_parse(name, &outcome))
			return refuse_outcome(name, why);
		*out |= 1u << outcome;
	} while (list.len > 0);
	return FAIL_NONE;
}

static enum fail read_filter(const struct command_args *args, int64_t now_s, struct msgtrace_filter *out,
			     struct failure *why)
{
	if (args->given[OPTION_COUNT] && (args->count == 0 || args->count > TRACE_QUERY_LIMIT_MAX))
		return fail_with(why, FAIL_REFUSED, "-n takes 1 to %u; for older entries, use --until",
				 TRACE_QUERY_LIMIT_MAX);
	out->limit = args->given[OPTION_COUNT] ? (unsigned)args->count : LIMIT_DEFAULT;
	if (read_text("--from", args->from, &out->from, why) != FAIL_NONE ||
	    read_text("--to", args->trace.to, &out->to, why) != FAIL_NONE ||
	    read_text("--message-id", args->message_id, &out->message_id, why) != FAIL_NONE ||
	    read_text("--search", args->search, &out->search, why) != FAIL_NONE ||
	    read_text("--id", args->trace.id, &out->id, why) != FAIL_NONE ||
	    read_time(args->since, now_s, &out->since_ms, why) != FAIL_NONE ||
	    read_time(args->trace.until, now_s, &out->until_ms, why) != FAIL_NONE)
		return FAIL_REFUSED;
	return args->trace.outcomes ? read_outcomes(view_str(args->trace.outcomes), &out->outcomes, why) : FAIL_NONE;
}

/* Entries from before the user was created belong to an earlier user of that name.  filter->user points into `d`. */
static enum fail limit_to_user(const struct directory *d, const char *name, int64_t now_s,
			       struct msgtrace_filter *filter, struct failure *why)
{
	struct directory_user user;

	if (!directory_user(d, view_str(name), &user))
		return fail_with(why, FAIL_NOTFOUND, "there is no user %s; to search by address, use --from or --to",
				 name);
	filter->user = user.name;
	if (user.created <= now_s && user.created * 1000 > filter->since_ms)
		filter->since_ms = user.created * 1000;
	return FAIL_NONE;
}

/* Output. ---------------------------------------------------------------------------------------------------------- */

/* Appends the member behind its label, unless it is empty. */
static void put_member(struct buf *b, const char *label, const json_t *json, const char *key)
{
	struct view text = json_get_text(json, key);

	if (text.len == 0)
		return;
	buf_puts(b, label);
	printable_put(b, text);
}

/* Like put_member, but not if the member repeats the member `other`. */
static void put_if_different(struct buf *b, const char *label, const json_t *entry, const char *key, const char *other)
{
	if (!view_equal_nocase(json_get_text(entry, key), json_get_text(entry, other)))
		put_member(b, label, entry, key);
}

/* One line, so that grep finds whole entries. */
static void put_entry(struct buf *b, const json_t *entry, bool is_verbose)
{
	put_member(b, "", entry, "time");
	put_member(b, "  ", entry, "node");
	put_member(b, "  ", entry, "id");
	buf_puts(b, json_get_text(entry, "sender").len ? "  " : "  <>");
	put_member(b, "", entry, "sender");
	put_member(b, " -> ", entry, "recipient");
	put_if_different(b, " -> ", entry, "user", "recipient");
	put_if_different(b, " -> ", entry, "target", "recipient");
	put_member(b, "  ", entry, "outcome");
	put_member(b, ": ", entry, "reason");
	if (is_verbose) {
		put_member(b, "\n    From: ", entry, "from");
		put_member(b, "\n    Name: ", entry, "from_name");
		put_member(b, "\n    Subject: ", entry, "subject");
		put_member(b, "\n    Message-ID: ", entry, "message_id");
		put_member(b, "\n    Mailbox: ", entry, "mailbox");
		put_member(b, "\n    Account: ", entry, "account");
		put_member(b, "\n    Client: ", entry, "client");
		put_member(b, "\n    Server: ", entry, "remote");
	}
	buf_putc(b, '\n');
}

static void print_entries(struct command_ctx *ctx, const json_t *result, bool is_verbose)
{
	const json_t *entries = json_object_get(result, "entries");
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (size_t i = 0; i < json_array_size(entries); i++)
		put_entry(&text, json_array_get(entries, i), is_verbose);
	ctx->out(ctx, buf_view(&text));
	buf_finish(&text);
	if (json_get_bool(result, "more"))
		command_err(ctx, "note: there are older entries; narrow the search, or use -n or --until\n");
	else if (json_array_size(entries) == 0)
		command_err(ctx, "note: no entries match; --from and --to need a full address or a domain\n"
				 "note: mail refused before RCPT, e.g. as too large, is found only by --from;\n"
				 "      a refused connection, e.g. by a ban, only without --from and --to\n");
}

static void print_unreached(struct command_ctx *ctx, const json_t *result)
{
	const json_t *unreached = json_object_get(result, "unreached");
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (size_t i = 0; i < json_array_size(unreached); i++) {
		put_member(&text, "note: entries of ", json_array_get(unreached, i), "node");
		put_member(&text, " are missing: ", json_array_get(unreached, i), "reason");
		buf_putc(&text, '\n');
	}
	if (text.len > 0)
		ctx->err(ctx, buf_view(&text));
	buf_finish(&text);
}

static int search(struct command_ctx *ctx, const struct command_args *args, const struct msgtrace_filter *filter)
{
	json_t *result = trace_query(ctx->host, filter);

	user_words_show(ctx, json_object_get(result, "entries"), "user");
	user_words_show(ctx, json_object_get(result, "entries"), "account");
	if (args->given[OPTION_JSON])
		return command_json(ctx, result);
	print_entries(ctx, result, args->given[OPTION_VERBOSE]);
	print_unreached(ctx, result);
	json_decref(result);
	return COMMAND_DONE;
}

static int run_trace(struct command_ctx *ctx, const struct command_args *args)
{
	int64_t now_s = clock_unix_s(ctx->host->clock);
	struct msgtrace_filter filter = { 0 };
	struct directory *d;
	struct failure why;
	int code;

	if (read_filter(args, now_s, &filter, &why) != FAIL_NONE)
		return command_refused(ctx, &why);
	d = ctx->host->directory(ctx->host);
	if (args->n > 0 && limit_to_user(d, args->words[0], now_s, &filter, &why) != FAIL_NONE)
		code = command_failed(ctx, &why);
	else
		code = search(ctx, args, &filter);
	directory_unref(&d);
	return code;
}

COMMAND(trace, "trace", HELP_TRACE, NO_HOLDER,
	.run = run_trace, .words = "[USER]", .most = 1,
	.options = TAKES(OPTION_TRACE_FROM, OPTION_TRACE_TO, OPTION_TRACE_MESSAGE_ID, OPTION_TRACE_ID,
			 OPTION_TRACE_SINCE, OPTION_TRACE_UNTIL, OPTION_TRACE_OUTCOME, OPTION_COUNT, OPTION_VERBOSE,
			 OPTION_SEARCH, OPTION_JSON),
	.web = { WEB_ONESELF },
	.audit.is_exempt = true,
	.summary = "show what happened to messages, on all nodes",
	.details = "Lists the newest 100 matches, and names the nodes that did not answer.  With\n"
		   "USER, shows only what that user sees in webmail.  --search finds parts of\n"
		   "subjects, names and addresses.");
