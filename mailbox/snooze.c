#include "mailbox/snooze.h"

#include <stdlib.h>

#include "mailbox/state.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

#define SNOOZE_TABLE VIEW(".snoozed")
#define WOKE_KEY     "each-woke"
#define MOVED_KEY    "each-moved"
#define UNTIL_MAX    (UINT64_C(1) << 40) /* beyond the year 9999, and far from overflow */

static struct oid table_id(const struct home *h)
{
	struct oid id;

	return home_table_id(h, SNOOZE_TABLE, &id) ? id : (struct oid){ 0 };
}

bool home_has_snoozes(const struct home *h)
{
	struct oid id;

	return home_table_id(h, SNOOZE_TABLE, &id);
}

bool snoozes_are_of(const struct snoozes *s, const struct home *h)
{
	const struct oid id = table_id(h);

	return oid_equal(&s->table, &id);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static bool parse_line(const struct record_line *line, struct snooze *out)
{
	struct view rest = line->value;
	uint64_t until;

	*out = (struct snooze){ .stamp = line->stamp };
	if (view_equal(line->key, VIEW(WOKE_KEY)))
		out->kind = SNOOZE_WOKE;
	else if (view_equal(line->key, VIEW(MOVED_KEY)))
		out->kind = SNOOZE_MOVED;
	if (!oid_of_hex(out->kind == SNOOZE_WAITS ? line->key : view_cut(&rest, ' '), &out->message) ||
	    !view_decimal(view_cut(&rest, ' '), UNTIL_MAX, &until))
		return false;
	out->until = (int64_t)until;
	if (out->kind != SNOOZE_MOVED)
		return rest.len == 0;
	return stamp_of_text(view_cut(&rest, ' '), &out->set) && stamp_of_text(rest, &out->before);
}

static int compare_kinds(const struct snooze *a, const struct oid *message, enum snooze_kind kind)
{
	const int by_message = memcmp(a->message.at, message->at, OID_LEN);

	return by_message != 0 ? by_message : (int)a->kind - (int)kind;
}

static int compare_snoozes(const void *one, const void *other)
{
	const struct snooze *a = one, *b = other;
	const int by_kind = compare_kinds(a, &b->message, b->kind);

	return by_kind != 0 ? by_kind : (a->until > b->until) - (a->until < b->until);
}

enum fail snoozes_read(const struct home *h, struct source *source, struct snoozes *out, struct failure *why)
{
	struct snoozes s = { .table = table_id(h) };
	struct table_records records = { 0 };
	enum fail f = home_read_table(h, source, SNOOZE_TABLE, &records, why);

	for (size_t i = 0; f == FAIL_NONE && i < records.n; i++) {
		const struct record *r = records.at[i];

		s.at = mem_grow(s.at, s.n + r->n, sizeof(s.at[0]));
		for (size_t k = 1; k < r->n; k++) /* the first line is `created` */
			s.n += parse_line(&r->lines[k], &s.at[s.n]);
	}
	table_records_finish(&records);
	if (f != FAIL_NONE)
		return f;
	if (s.n > 0)
		qsort(s.at, s.n, sizeof(s.at[0]), compare_snoozes);
	*out = s;
	return FAIL_NONE;
}

void snoozes_copy(struct snoozes *to, const struct snoozes *from)
{
	*to = (struct snoozes){ from->table, mem_array(from->n + 1, sizeof(from->at[0])), from->n };
	if (from->n > 0)
		memcpy(to->at, from->at, from->n * sizeof(from->at[0]));
}

void snoozes_finish(struct snoozes *s)
{
	mem_free(s->at);
	*s = (struct snoozes){ 0 };
}

const struct snooze *snoozes_find(const struct snoozes *s, const struct oid *message, enum snooze_kind kind)
{
	size_t low = 0, high = s->n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (compare_kinds(&s->at[middle], message, kind) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low > 0 && compare_kinds(&s->at[low - 1], message, kind) == 0 ? &s->at[low - 1] : NULL;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

void snooze_edits_init(struct snooze_edits *e)
{
	for (unsigned i = 0; i < SNOOZE_RECORDS; i++)
		buf_init(&e->of[i], SIZE_MAX);
}

/* A record is never removed: a merge would drop the lines that another node has added to it. */
void snooze_edits_add(struct snooze_edits *e, char edit, const struct snooze *line)
{
	struct buf *edits = &e->of[line->message.at[0] >> 4], value;

	buf_init(&value, SIZE_MAX);
	if (line->kind != SNOOZE_WAITS)
		buf_printf(&value, "%s ", oid_hex(&line->message).s);
	buf_decimal(&value, (uint64_t)line->until);
	if (line->kind == SNOOZE_MOVED) {
		buf_putc(&value, ' ');
		put_stamp_text(&value, line->set);
		buf_putc(&value, ' ');
		put_stamp_text(&value, line->before);
	}
	if (line->kind == SNOOZE_WAITS)
		table_put_edit(edits, edit, oid_hex(&line->message).s, buf_view(&value));
	else
		table_put_edit(edits, edit, line->kind == SNOOZE_WOKE ? WOKE_KEY : MOVED_KEY, buf_view(&value));
	buf_finish(&value);
}

struct op *snooze_edits_take_op(struct snooze_edits *e)
{
	for (unsigned i = 0; i < SNOOZE_RECORDS; i++) {
		struct op *op;

		if (e->of[i].len == 0)
			continue;
		op = op_create_record(SNOOZE_TABLE, view_sub(VIEW("0123456789abcdef"), i, 1), buf_view(&e->of[i]));
		buf_clear(&e->of[i]);
		return op;
	}
	return NULL;
}

void snooze_edits_finish(struct snooze_edits *e)
{
	for (unsigned i = 0; i < SNOOZE_RECORDS; i++)
		buf_finish(&e->of[i]);
}
