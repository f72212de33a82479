/* mailbox/op_record.c - changes one record of a table, provided that the edits' preconditions hold (table.h). */
#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "mailbox/draft.h"
#include "mailbox/scripts.h"
#include "mailbox/seal/seal.h"

#include "lib/base/banned.h"

#define KEY_MAX 63u /* bytes */

void table_put_edit(struct buf *edits, char kind, const char *key, struct view value)
{
	buf_putc(edits, (uint8_t)kind);
	buf_puts(edits, key);
	if (value.len) {
		buf_putc(edits, ' ');
		buf_put(edits, value);
	}
	buf_putc(edits, '\n');
}

struct op *op_create_record(struct view table, struct view name, struct view edits)
{
	struct op *op = op_create(OP_RECORD);

	op->target = arena_copy(&op->arena, table);
	op->name = arena_copy(&op->arena, name);
	op->edits = arena_copy(&op->arena, edits);
	return op;
}

static enum fail refuse_edit(struct failure *why)
{
	return fail_with(why, FAIL_REFUSED, "invalid record edit");
}

static enum fail is_other(struct failure *why)
{
	return fail_with(why, FAIL_EXISTS, "the record was changed concurrently");
}

/* The sorted lines of a record being edited (record.h).  The record is built once, at the end: a message to a thousand
 * recipients takes thousands of edits. */
struct lines {
	struct record_line *at;
	size_t n, room;
};

static void lines_init(struct lines *l, const struct record *r)
{
	*l = (struct lines){ .at = mem_array(r->n, sizeof(l->at[0])), .n = r->n, .room = r->n };
	memcpy(l->at, r->lines, r->n * sizeof(l->at[0]));
}

/* Returns the index of the line, or its insertion point.  Without a value: the first line with the key. */
static size_t find_line(const struct lines *l, struct view key, struct view value)
{
	size_t from = 1, to = l->n; /* the first is `created` */

	while (from < to) {
		size_t at = from + (to - from) / 2;
		int order = view_compare(l->at[at].key, key);

		if (order < 0 || (order == 0 && view_compare(l->at[at].value, value) < 0))
			from = at + 1;
		else
			to = at;
	}
	return from;
}

static bool has_key(const struct lines *l, struct view key)
{
	size_t at = find_line(l, key, VIEW_NONE);

	return view_equal(key, VIEW("created")) || (at < l->n && view_equal(l->at[at].key, key));
}

static bool has_line(const struct lines *l, struct view key, struct view value)
{
	size_t at = find_line(l, key, value);

	return at < l->n && view_equal(l->at[at].key, key) && view_equal(l->at[at].value, value);
}

static void remove_line(struct lines *l, size_t at)
{
	l->n--;
	memmove(l->at + at, l->at + at + 1, (l->n - at) * sizeof(l->at[0]));
}

static void set_line(struct lines *l, struct view key, struct view value, struct stamp stamp)
{
	size_t at;

	while (!record_key_is_set(key) && has_key(l, key))
		remove_line(l, find_line(l, key, VIEW_NONE));
	at = find_line(l, key, value);
	if (has_line(l, key, value)) {
		l->at[at].stamp = stamp;
		return;
	}
	ARRAY_RESERVE(l->at, l->n, l->room, 16);
	memmove(l->at + at + 1, l->at + at, (l->n - at) * sizeof(l->at[0]));
	l->at[at] = (struct record_line){ key, value, stamp };
	l->n++;
}

static enum fail edit(struct draft *d, struct lines *l, struct view line, struct failure *why)
{
	struct view key, value = view_from(line, 1);
	uint8_t kind = line.at[0];

	key = view_cut(&value, ' ');
	if (key.len == 0 || key.len > KEY_MAX)
		return refuse_edit(why);
	if (kind == '!')
		return has_key(l, key) ? is_other(why) : FAIL_NONE;
	if (!record_may_hold(value) || view_equal(key, VIEW("created")))
		return refuse_edit(why);
	if (kind == '?')
		return has_line(l, key, value) ? FAIL_NONE : is_other(why);
	if (kind == '+')
		set_line(l, key, value, d->stamp);
	else if (kind != '-')
		return refuse_edit(why);
	else if (has_line(l, key, value))
		remove_line(l, find_line(l, key, value));
	return FAIL_NONE;
}

/* Replaces *r with a record that has these lines. */
static enum fail make_record(struct record **r, const struct lines *l, struct failure *why)
{
	struct record *next;
	struct buf text;
	bool fits;

	buf_init(&text, RECORD_LEN_MAX);
	for (size_t i = 0; i < l->n; i++) {
		buf_put(&text, l->at[i].key);
		buf_putc(&text, ' ');
		buf_put(&text, l->at[i].value);
		buf_putc(&text, ' ');
		put_stamp_text(&text, l->at[i].stamp);
		buf_putc(&text, '\n');
	}
	fits = buf_fits(&text);
	next = fits ? record_read((*r)->name, buf_view(&text)) : NULL;
	buf_finish(&text);
	if (!fits)
		return fail_with(why, FAIL_REFUSED, "this record would be too long");
	if (!next)
		return refuse_edit(why);
	record_unref(r);
	*r = next;
	return FAIL_NONE;
}

static enum fail edit_all(struct draft *d, struct record **r, struct failure *why)
{
	struct view rest = d->op->edits;
	enum fail f = FAIL_NONE;
	struct table_attachment_text attachment;
	struct lines lines;

	lines_init(&lines, *r);
	while (rest.len && f == FAIL_NONE) {
		struct view line = view_cut(&rest, '\n');

		f = line.len ? edit(d, &lines, line, why) : refuse_edit(why);
	}
	if (d->op->n_messages) {
		attachment =
			table_attachment_text(&d->op->messages[0].blob->id, op_message_stored(&d->op->messages[0]));
		set_line(&lines, VIEW("blob"), view_str(attachment.s), d->stamp);
	}
	if (f == FAIL_NONE)
		f = make_record(r, &lines, why);
	mem_free(lines.at);
	return f;
}

/* Rejects invalid names, and tables that have their own ops. */
static enum fail check_names(const struct op *op, struct failure *why)
{
	if (!table_name_is_valid(op->target) || view_equal(op->target, DELETED_TABLE) || op->name.len == 0 ||
	    op->name.len > RECORD_NAME_MAX || op->n_messages > 1)
		return fail_with(why, FAIL_REFUSED, "invalid record");
	return FAIL_NONE;
}

static enum fail put(struct draft *d, const struct record *r, struct failure *why)
{
	const struct op_message *beside = r && d->op->n_messages ? &d->op->messages[0] : NULL;

	return home_put_record(d->next, d->source, d->op->target, d->op->name, r, beside, d->change, why);
}

enum fail run_record(struct draft *d, struct failure *why)
{
	const struct op *op = d->op;
	struct record *r = NULL, *was = NULL;
	enum fail f = check_names(op, why);

	if (f == FAIL_NONE)
		f = home_read_record(d->next, d->source, op->target, op->name, &was, why);
	if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		return f;
	if (op->edits.len == 0) {
		d->result->changed = was != NULL;
		f = was ? put(d, NULL, why) : FAIL_NONE;
	} else {
		r = was ? record_ref(was) : record_create(op->name, op->time, d->stamp);
		f = edit_all(d, &r, why);
		d->result->changed = f != FAIL_NONE || !was || !oid_equal(&was->blob, &r->blob);
		if (f == FAIL_NONE && d->result->changed)
			f = put(d, r, why);
	}
	record_unref(&r);
	record_unref(&was);
	return f;
}
