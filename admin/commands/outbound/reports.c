/* admin/commands/outbound/reports.c - sums the stored reports by reporter, by sender and by result.  The text is made
 * from the JSON. */
#include "admin/command_table.h"
#include "lib/base/json_get.h"
#include "lib/base/parse_time.h"
#include "reports/stored.h"
#include "services/dns/our_domain.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define ROWS_MAX 2000u /* of one kind that are shown; ours */

/* Objects, each under a key that has all its members but the sums. */
struct report_sums {
	json_t *reporters, *rows[REPORT_KINDS];
};

static void add_to(json_t *object, const char *key, uint64_t n)
{
	(void)json_object_set_new(object, key, json_integer(json_get_number(object, key) + (json_int_t)n));
}

/* Returns the object in `all` that began as `fresh`, which it consumes. */
static json_t *find_sum(json_t *all, json_t *fresh)
{
	char *key = json_dumps(fresh, JSON_COMPACT);
	json_t *sum = json_object_get(all, key);

	if (!sum)
		(void)json_object_set(all, key, sum = fresh);
	json_decref(fresh);
	free(key);
	return sum;
}

/* Summing. --------------------------------------------------------------------------------------------------------- */

static json_t *field_of(const struct report_row *row, enum report_field field)
{
	return json_make_text(row->field[field]);
}

static json_t *describe_row(const struct stored_report *r, const struct report_row *row)
{
	const bool failed = report_row_failed(r->kind, row);

	if (r->kind == REPORT_TLS)
		return json_pack("{s:o, s:o, s:o, s:b, s:o, s:o, s:o, s:o}", "domain", json_make_text(r->domain),
				 "reporter", json_make_text(r->reporter), "origin", field_of(row, REPORT_ORIGIN),
				 "failed", failed, "result", field_of(row, REPORT_RESULT), "policy",
				 field_of(row, REPORT_POLICY_TYPE), "mx", field_of(row, REPORT_MX), "reason",
				 field_of(row, REPORT_REASON));
	return json_pack("{s:o, s:o, s:o, s:b, s:s, s:o, s:o, s:o, s:[]}", "domain", json_make_text(r->domain),
			 "source", field_of(row, REPORT_SOURCE), "origin", field_of(row, REPORT_ORIGIN), "failed",
			 failed, "result", failed ? "fail" : "pass", "dkim", field_of(row, REPORT_DKIM), "spf",
			 field_of(row, REPORT_SPF), "disposition", field_of(row, REPORT_RESULT), "reporters");
}

static void add_once(json_t *array, struct view text)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (view_equal(view_str(json_string_value(json_array_get(array, i))), text))
			return;
	(void)json_array_append_new(array, json_make_text(text));
}

static void add_report(struct report_sums *s, const struct stored_report *r)
{
	json_t *reporter =
		find_sum(s->reporters, json_pack("{s:s, s:o, s:o, s:i, s:i}", "kind", report_kind_name(r->kind),
						 "domain", json_make_text(r->domain), "reporter",
						 json_make_text(r->reporter), "passed", 0, "failed", 0));
	struct report_row row;

	add_to(reporter, "reports", 1);
	/* Records are in the order of their days. */
	(void)json_object_set_new(reporter, "organization", json_make_text(r->organization));
	(void)json_object_set_new(reporter, "until", json_make_time(r->end_s));
	for (size_t at = 0; stored_report_next_row(r, &at, &row);) {
		json_t *sum = find_sum(s->rows[r->kind], describe_row(r, &row));

		add_to(sum, "count", row.count);
		add_to(reporter, report_row_failed(r->kind, &row) ? "failed" : "passed", row.count);
		if (r->kind == REPORT_DMARC)
			add_once(json_object_get(sum, "reporters"), r->reporter);
	}
}

static int urgency_of(const json_t *row)
{
	const bool is_own = view_equal(json_get_text(row, "origin"), report_origin_name(REPORT_OWN));

	return is_own ? 1 + json_get_bool(row, "failed") : 0;
}

/* Our own failures, our other mail, then the rest; each by count. */
static int compare_rows(const void *a, const void *b)
{
	const json_t *x = *(json_t *const *)a, *y = *(json_t *const *)b;
	const long long more = json_get_number(y, "count") - json_get_number(x, "count");

	return urgency_of(x) != urgency_of(y) ? urgency_of(y) - urgency_of(x) : (more > 0) - (more < 0);
}

static int compare_reporters(const void *a, const void *b)
{
	static const char *const keys[] = { "domain", "kind", "reporter" };
	int order = 0;

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]) && order == 0; i++)
		order = strcmp(json_get_string(*(json_t *const *)a, keys[i]),
			       json_get_string(*(json_t *const *)b, keys[i]));
	return order;
}

/* Returns the first ROWS_MAX values of `all`, which it consumes. */
static json_t *sorted(json_t *all, int (*compare)(const void *, const void *), size_t *omitted)
{
	json_t **values = mem_array(json_object_size(all) + 1, sizeof(json_t *)), *array = json_array();
	size_t n = 0;

	for (void *at = json_object_iter(all); at; at = json_object_iter_next(all, at))
		values[n++] = json_object_iter_value(at);
	qsort(values, n, sizeof(json_t *), compare);
	for (size_t i = 0; i < n && i < ROWS_MAX; i++)
		(void)json_array_append(array, values[i]);
	*omitted += n - json_array_size(array);
	mem_free(values);
	json_decref(all);
	return array;
}

static json_t *sum_up(const struct table_records *records, int64_t since_s)
{
	struct report_sums s = { json_object(), { json_object(), json_object() } };
	json_t *json = json_object();
	struct stored_report r;
	size_t omitted = 0;

	for (size_t i = 0; i < records->n; i++)
		if (stored_report_read(records->at[i], &r) && r.end_s >= since_s)
			add_report(&s, &r);
	(void)json_object_set_new(json, "reporters", sorted(s.reporters, compare_reporters, &omitted));
	for (enum report_kind kind = REPORT_DMARC; kind < REPORT_KINDS; kind++)
		(void)json_object_set_new(json, report_kind_name(kind), sorted(s.rows[kind], compare_rows, &omitted));
	add_to(json, "omitted", omitted);
	return json;
}

/* Text.  Stored text has no control characters. -------------------------------------------------------------------- */

static const char *or_dash(const json_t *row, const char *key)
{
	return json_get_string(row, key)[0] ? json_get_string(row, key) : "-";
}

static void put_dmarc_row(const json_t *row, struct buf *out)
{
	buf_printf(out, "  %8lld  %-6s  %-9s  %-4s  %-4s  %-10s  %s\n", json_get_number(row, "count"),
		   json_get_string(row, "result"), json_get_string(row, "origin"), or_dash(row, "dkim"),
		   or_dash(row, "spf"), or_dash(row, "disposition"),
		   json_get_string(row, "source")[0] ? json_get_string(row, "source") : "(various)");
}

static void put_tls_row(const json_t *row, struct buf *out)
{
	buf_printf(out, "  %8lld  %-25s  %-20s  %s", json_get_number(row, "count"), or_dash(row, "result"),
		   json_get_string(row, "reporter"), or_dash(row, "mx"));
	if (json_get_string(row, "reason")[0])
		buf_printf(out, " (%s)", json_get_string(row, "reason"));
	buf_putc(out, '\n');
}

static void put_rows(const json_t *json, const json_t *reporter, struct buf *out)
{
	const bool is_tls = strcmp(json_get_string(reporter, "kind"), report_kind_name(REPORT_TLS)) == 0;
	const json_t *rows = json_object_get(json, json_get_string(reporter, "kind"));

	buf_puts(out, is_tls ? "\n  SESSIONS  RESULT                     SENDER                MX HOST\n"
			     : "\n  MESSAGES  RESULT  ORIGIN     DKIM  SPF   ACTION      SENDER\n");
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (strcmp(json_get_string(json_array_get(rows, i), "domain"), json_get_string(reporter, "domain")) ==
		    0)
			(is_tls ? put_tls_row : put_dmarc_row)(json_array_get(rows, i), out);
}

static bool is_same_section(const json_t *a, const json_t *b)
{
	return a && b && strcmp(json_get_string(a, "domain"), json_get_string(b, "domain")) == 0 &&
	       strcmp(json_get_string(a, "kind"), json_get_string(b, "kind")) == 0;
}

static void put_text(const json_t *json, struct buf *out)
{
	const json_t *reporters = json_object_get(json, "reporters"), *previous = NULL;

	for (size_t i = 0; i < json_array_size(reporters); i++) {
		const json_t *r = json_array_get(reporters, i);

		if (!is_same_section(previous, r))
			buf_printf(out, "%s%s reports about %s\n", previous ? "\n" : "",
				   strcmp(json_get_string(r, "kind"), report_kind_name(REPORT_TLS)) == 0 ? "TLS"
													 : "DMARC",
				   json_get_string(r, "domain"));
		buf_printf(out, "  from %s: %lld report%s until %.10s, %lld passed, %lld failed\n",
			   json_get_string(r, "reporter"), json_get_number(r, "reports"),
			   json_get_number(r, "reports") == 1 ? "" : "s", json_get_string(r, "until"),
			   json_get_number(r, "passed"), json_get_number(r, "failed"));
		if (!is_same_section(r, json_array_get(reporters, i + 1)))
			put_rows(json, r, out);
		previous = r;
	}
	if (!previous)
		buf_puts(out, "No reports.  Providers send them daily if the domain has DMARC and TLSRPT records.\n");
	if (json_get_number(json, "omitted") > 0)
		buf_printf(out, "\n%lld smaller rows are not shown; name a domain, or use --since.\n",
			   json_get_number(json, "omitted"));
}

static int show(struct command_ctx *ctx, const struct command_args *args, json_t *json)
{
	struct buf text;

	if (args->given[OPTION_JSON])
		return command_json(ctx, json);
	buf_init(&text, SIZE_MAX);
	put_text(json, &text);
	ctx->out(ctx, buf_view(&text));
	buf_finish(&text);
	json_decref(json);
	return COMMAND_DONE;
}

static enum fail read_reports(struct command_ctx *ctx, const char *word, int64_t since_s, struct table_records *out,
			      struct failure *why)
{
	struct stored_filter filter = { .since_s = since_s };
	struct arena arena;
	enum fail f;

	arena_init(&arena);
	f = word ? our_domain_find(ctx->host, word, &arena, &filter.domain, why) : FAIL_NONE;
	if (f == FAIL_NONE)
		f = cluster_table_select(ctx->host, REPORTS_TABLE, stored_filter_admits, &filter, out, why);
	arena_finish(&arena);
	return f;
}

static int run_reports(struct command_ctx *ctx, const struct command_args *args)
{
	struct table_records records = { 0 };
	struct failure why;
	int64_t since_s = 0;
	int status;

	if (args->since &&
	    parse_time(view_str(args->since), clock_unix_s(ctx->host->clock), &since_s, &why) != FAIL_NONE)
		return command_refused(ctx, &why);
	if (read_reports(ctx, args->n > 0 ? args->words[0] : NULL, since_s, &records, &why) == FAIL_NONE)
		status = show(ctx, args, sum_up(&records, since_s));
	else
		status = command_failed(ctx, &why);
	table_records_finish(&records);
	return status;
}

COMMAND(reports, "reports", HELP_OUTBOUND, NO_HOLDER,
	.run = run_reports, .words = "[DOMAIN]", .most = 1,
	.options = TAKES(OPTION_TRACE_SINCE, OPTION_JSON),
	.web = { WEB_ADMINS },
	.audit.is_exempt = true,
	.summary = "show received DMARC and TLS reports by sender and result",
	.details = "Sums the reports that arrived for postmaster in the last 30 days.  The origin\n"
		   "of mail is own (our nodes and relays), forwarded, or other (a forgery, or a\n"
		   "service that sends for you).");
