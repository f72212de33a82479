#include "node/domain_reports/counts.h"

#include <uthash.h>

#include "node/domain_reports/system_table.h"

#include "lib/base/banned.h"

#define ROW_KEY      "each-row"
#define ROW_OVERHEAD 48u /* bytes of a record's line: the key, the count and the stamp */

struct counted_domain {
	struct report report; /* first: it is cast back */
	UT_hash_handle hh;    /* by report.domain */
};

void counts_finish(struct report_counts *c)
{
	struct counted_domain *d = c->domains, *next;

	HASH_CLEAR(hh, c->domains);
	for (; d; d = next) {
		next = d->hh.next;
		report_finish(&d->report);
		mem_free(d);
	}
	c->bytes = 0;
}

size_t counts_add(struct report_counts *c, struct view domain, const struct report_row *row)
{
	struct counted_domain *d;
	size_t grown;

	HASH_FIND(hh, c->domains, domain.at, domain.len, d);
	if (!d) {
		d = mem_zalloc(sizeof(*d));
		report_init(&d->report, c->period.kind);
		d->report.domain = arena_copy(&d->report.arena, domain);
		HASH_ADD_KEYPTR(hh, c->domains, d->report.domain.at, domain.len, d);
	}
	grown = report_add(&d->report, row);
	if (grown > 0)
		grown += domain.len + ROW_OVERHEAD;
	c->bytes += grown;
	return grown;
}

struct report *counts_next(const struct report_counts *c, struct report *r)
{
	return r ? ((struct counted_domain *)r)->hh.next : (struct report *)c->domains;
}

/* Records. --------------------------------------------------------------------------------------------------------- */

void counts_put_prefix(struct report_period p, struct buf *name)
{
	buf_printf(name, "%lld_%s_", (long long)p.day, report_kind_name(p.kind));
}

bool counts_read_name(struct view name, struct report_period *period, struct view *rest)
{
	uint64_t day;

	if (!view_decimal(view_cut(&name, '_'), UINT32_MAX, &day) ||
	    !report_kind_read(view_cut(&name, '_'), &period->kind))
		return false;
	period->day = (int64_t)day;
	*rest = name;
	return true;
}

static void put_rows(const struct report *r, struct buf *edits)
{
	const struct report_row *rows;
	struct arena arena;

	arena_init(&arena);
	rows = report_rows(r, &arena);
	for (size_t i = 0; i < report_count_rows(r); i++) {
		buf_printf(edits, "+" ROW_KEY " %.*s ", VIEW_FMT(r->domain));
		report_row_put(&rows[i], edits);
		buf_putc(edits, '\n');
	}
	arena_finish(&arena);
}

enum fail counts_save(struct node *n, const struct report_counts *c, struct failure *why)
{
	struct buf name, edits;
	enum fail f;

	buf_init(&name, SIZE_MAX);
	buf_init(&edits, SIZE_MAX);
	counts_put_prefix(c->period, &name);
	buf_printf(&name, "%s_%llx", node_hex(&n->id).s, (unsigned long long)rng_below(n->rng, INT64_MAX));
	for (struct report *r = counts_next(c, NULL); r; r = counts_next(c, r))
		put_rows(r, &edits);
	f = system_table_change(n, COUNTS_TABLE, buf_view(&name), buf_view(&edits), why);
	buf_finish(&edits);
	buf_finish(&name);
	return f;
}

void counts_load(struct report_counts *c, const struct record *r)
{
	for (const struct record_line *line = r->lines; line < r->lines + r->n; line++) {
		struct view text = line->value;
		const struct view domain = view_cut(&text, ' ');
		struct report_row row;

		if (view_equal(line->key, VIEW(ROW_KEY)) && domain.len > 0 && report_row_read(text, &row))
			(void)counts_add(c, domain, &row);
	}
}
