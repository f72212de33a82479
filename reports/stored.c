#include "reports/stored.h"

#include "lib/base/banned.h"

#define ROW_KEY "each-row"

/* "20449_dmarc_example.org_google.com_5f0c…": the day on which the period ends, and a hash of the report's id. */
struct stored_name {
	int64_t day;
	enum report_kind kind;
	struct view domain, reporter;
};

static bool read_name(struct view name, struct stored_name *out)
{
	uint64_t day;

	if (!view_decimal(view_cut(&name, '_'), UINT32_MAX, &day) ||
	    !report_kind_read(view_cut(&name, '_'), &out->kind))
		return false;
	out->day = (int64_t)day;
	out->domain = view_cut(&name, '_');
	out->reporter = view_cut(&name, '_');
	return name.len > 0;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static void put_name(const struct report *r, struct view domain, struct view reporter, struct buf *name)
{
	struct buf identity;
	struct guid hash;

	buf_init(&identity, SIZE_MAX);
	buf_printf(&identity, "%.*s\n%.*s", VIEW_FMT(r->domain), VIEW_FMT(r->id));
	hash = guid_of_text(buf_view(&identity));
	buf_finish(&identity);
	buf_printf(name, "%lld_%s_%.*s_%.*s_", (long long)(r->end_s / REPORT_DAY_S), report_kind_name(r->kind),
		   VIEW_FMT(domain), VIEW_FMT(reporter));
	guid_put(name, &hash);
}

static bool is_own(const struct report_row *row)
{
	return view_equal(row->field[REPORT_ORIGIN], report_origin_name(REPORT_OWN));
}

/* Our own mail first, then by count. */
static int compare_interest(const void *a, const void *b)
{
	const struct report_row *x = a, *y = b;

	if (is_own(x) != is_own(y))
		return is_own(x) ? -1 : 1;
	if (x->count != y->count)
		return x->count > y->count ? -1 : 1;
	return view_compare(x->field[REPORT_SOURCE], y->field[REPORT_SOURCE]);
}

static void put_row(const struct report_row *row, struct buf *edits)
{
	buf_puts(edits, "+" ROW_KEY " ");
	report_row_put(row, edits);
	buf_putc(edits, '\n');
}

/* Keeps only the origin and whether the row passed, so there are few such rows. */
static void add_to_rest(const struct report_row *row, struct report *rest)
{
	const bool failed = report_row_failed(rest->kind, row);
	struct report_row sum = { .field = { [REPORT_ORIGIN] = row->field[REPORT_ORIGIN] }, .count = row->count };

	if (rest->kind == REPORT_TLS)
		sum.field[REPORT_RESULT] = failed ? VIEW("unspecified") : REPORT_SUCCESS;
	else
		sum.field[REPORT_DKIM] = failed ? VIEW("fail") : VIEW("pass");
	(void)report_add(rest, &sum);
}

static void put_rows(const struct report *r, struct buf *edits)
{
	const size_t n = report_count_rows(r), end = edits->len + REPORT_STORED_ROWS_MAX;
	struct report_row *rows;
	struct report rest;

	report_init(&rest, r->kind);
	rows = report_rows(r, &rest.arena);
	qsort(rows, n, sizeof(rows[0]), compare_interest);
	for (size_t i = 0; i < n; i++) {
		if (edits->len < end)
			put_row(&rows[i], edits);
		else
			add_to_rest(&rows[i], &rest);
	}
	rows = report_rows(&rest, &rest.arena);
	for (size_t i = 0; i < report_count_rows(&rest); i++)
		put_row(&rows[i], edits);
	report_finish(&rest);
}

void stored_report_put(const struct report *r, struct view domain, struct view reporter, struct buf *name,
		       struct buf *edits)
{
	put_name(r, domain, reporter, name);
	table_put_edit(edits, '!', "id", VIEW_NONE);
	table_put_edit(edits, '+', "id", r->id);
	if (r->organization.len > 0)
		table_put_edit(edits, '+', "organization", r->organization);
	buf_printf(edits, "+begin %lld\n+end %lld\n", (long long)r->begin_s, (long long)r->end_s);
	put_rows(r, edits);
}

struct census {
	struct view name;
	struct stored_name parsed;
	unsigned all, of_reporter, of_domain;
	bool exists;
};

static bool count_name(void *ctx, struct view name)
{
	struct census *c = ctx;
	struct stored_name other;

	c->all++;
	c->exists |= view_equal(name, c->name);
	if (read_name(name, &other) && view_equal(other.reporter, c->parsed.reporter)) {
		c->of_reporter++;
		c->of_domain += view_equal(other.domain, c->parsed.domain);
	}
	return false;
}

enum fail stored_reports_admit(const struct home *h, struct source *s, struct view name, struct failure *why)
{
	struct census c = { .name = name };
	struct table_records none = { 0 };
	enum fail f;

	(void)read_name(name, &c.parsed);
	f = home_find_records(h, s, REPORTS_TABLE, count_name, &c, &none, why);
	table_records_finish(&none);
	if (f != FAIL_NONE)
		return f;
	if (c.exists)
		return fail_with(why, FAIL_EXISTS, "the report is stored already");
	if (c.of_domain >= REPORTS_DOMAIN_MAX || c.of_reporter >= REPORTS_REPORTER_MAX)
		return fail_with(why, FAIL_FULL, "%.*s has sent too many reports", VIEW_FMT(c.parsed.reporter));
	return c.all < TABLE_ADDED_MAX ? FAIL_NONE : fail_with(why, FAIL_FULL, "%u reports are stored already", c.all);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

bool stored_filter_admits(void *filter, struct view name)
{
	const struct stored_filter *f = filter;
	struct stored_name n;

	return read_name(name, &n) && n.day >= f->since_s / REPORT_DAY_S &&
	       (f->domain.len == 0 || view_equal(n.domain, f->domain));
}

bool stored_report_read(const struct record *r, struct stored_report *out)
{
	struct stored_name name;
	uint64_t begin_s, end_s;

	if (!read_name(r->name, &name) || !view_decimal(record_value(r, "begin"), UINT32_MAX, &begin_s) ||
	    !view_decimal(record_value(r, "end"), UINT32_MAX, &end_s))
		return false;
	*out = (struct stored_report){ .kind = name.kind,
				       .domain = name.domain,
				       .reporter = name.reporter,
				       .organization = record_value(r, "organization"),
				       .id = record_value(r, "id"),
				       .begin_s = (int64_t)begin_s,
				       .end_s = (int64_t)end_s,
				       .record = r };
	return true;
}

bool stored_report_next_row(const struct stored_report *r, size_t *at, struct report_row *out)
{
	while (*at < r->record->n) {
		const struct record_line *line = &r->record->lines[(*at)++];

		if (view_equal(line->key, VIEW(ROW_KEY)) && report_row_read(line->value, out))
			return true;
	}
	return false;
}
