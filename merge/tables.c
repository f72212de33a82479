/* merge/tables.c - merges the tables of two account states, including tables unknown to this version
 * (docs/internals/merge.md, "Tables of a home").
 *
 * Only differences are read: a table or record with the same id on both sides is reused.  A record's "blob" line names
 * the blob stored beside it, so that blob follows from the merge of the lines. */
#include <assert.h>

#include "lib/base/limits.h"
#include "merge/join.h"
#include "merge/records.h"

#include "lib/base/banned.h"

/* A record's entry in a table. */
struct row {
	struct view name; /* escaped; empty: this side has no such record */
	struct oid record;
	struct tree_entry beside; /* the attached blob; empty name: none */
};

struct rows {
	struct row *at; /* in the merge's arena, like the tree's bytes */
	size_t n;
};

/* Reading. --------------------------------------------------------------------------------------------------------- */

static size_t count_entries(struct view tree)
{
	struct tree_entry e;
	bool bad = false;
	size_t n = 0;

	while (tree_next(&tree, &e, &bad))
		n++;
	return n;
}

static bool add_entry(struct rows *rows, const struct tree_entry *e)
{
	struct row *last = rows->n ? &rows->at[rows->n - 1] : NULL;
	struct table_entry t;

	if (!table_entry_read(e, &t))
		return false;
	if (t.is_beside) {
		if (!last || last->beside.name.len || !view_equal(last->name, t.name))
			return false;
		last->beside = *e;
		return true;
	}
	if (last && view_compare(last->name, t.name) >= 0)
		return false;
	rows->at[rows->n++] = (struct row){ .name = t.name, .record = t.id };
	return true;
}

static enum fail read_table(struct join *j, const struct home_table *t, struct rows *out, struct failure *why)
{
	enum object_type type;
	struct tree_entry e;
	struct view rest;
	struct buf octets;
	bool bad = false;
	enum fail f;

	*out = (struct rows){ 0 };
	if (!t)
		return FAIL_NONE;
	buf_init(&octets, TREE_LEN_MAX);
	f = j->source->read(j->source, &t->tree, &type, &octets, why);
	if (f == FAIL_NONE) {
		rest = arena_copy(&j->arena, buf_view(&octets));
		out->at = arena_alloc(&j->arena, (count_entries(rest) + 1) * sizeof(out->at[0]));
		while (!bad && tree_next(&rest, &e, &bad))
			bad = !add_entry(out, &e);
		if (bad || type != OBJECT_TREE)
			f = fail_with(why, FAIL_CORRUPT, "tree %s is not a valid table", oid_hex(&t->tree).s);
	}
	buf_finish(&octets);
	return f;
}

static enum fail read_record(struct join *j, const struct row *row, struct record **out, struct failure *why)
{
	enum object_type type;
	struct buf text;
	enum fail f;

	buf_init(&text, RECORD_LEN_MAX);
	f = j->source->read(j->source, &row->record, &type, &text, why);
	if (f == FAIL_NONE) {
		*out = type == OBJECT_BLOB ? record_read(row->name, buf_view(&text)) : NULL;
		if (!*out)
			f = fail_with(why, FAIL_CORRUPT, "object %s is not a record", oid_hex(&row->record).s);
	}
	buf_finish(&text);
	return f;
}

/* Merging. --------------------------------------------------------------------------------------------------------- */

static bool is_same_row(const struct row *a, const struct row *b)
{
	return view_equal(a->name, b->name) && oid_equal(&a->record, &b->record) &&
	       view_equal(a->beside.name, b->beside.name) && oid_equal(&a->beside.id, &b->beside.id);
}

/* Attaches the blob that the merged record names, from the side that has it. */
static void take_octets(const struct record *r, const struct row *const of[2], struct row *out)
{
	struct table_attachment named = table_attachment_read(record_value(r, "blob"));

	for (unsigned s = 0; s < 2; s++)
		if (of[s]->beside.name.len && oid_equal(&named.stored, &of[s]->beside.id))
			out->beside = of[s]->beside;
}

static enum fail join_both(struct join *j, const struct row *const of[2], struct row *out, struct failure *why)
{
	struct record *r[2] = { NULL, NULL }, *next = NULL;
	enum fail f = read_record(j, of[0], &r[0], why);

	f = join_worse(f, read_record(j, of[1], &r[1], why));
	if (f == FAIL_NONE) {
		assert(r[0] && r[1]);
		next = records_unite((const struct record *const[2]){ r[0], r[1] }, j->seen);
		if (!next)
			next = records_choose(r);
		*out = (struct row){ .name = of[0]->name, .record = next->blob };
		take_octets(next, of, out);
		if (!oid_equal(&next->blob, &r[0]->blob) && !oid_equal(&next->blob, &r[1]->blob))
			(void)change_add(j->change, OBJECT_BLOB, next->text);
	}
	record_unref(&next);
	record_unref(&r[0]);
	record_unref(&r[1]);
	return f;
}

/* Merges a record that only side `s` has. */
static enum fail join_single(struct join *j, const struct row *row, unsigned s, struct row *out, struct failure *why)
{
	struct record *r = NULL;
	enum fail f = read_record(j, row, &r, why);

	if (f == FAIL_NONE && records_keep(r, &j->seen[!s]))
		*out = *row;
	record_unref(&r);
	return f;
}

static enum fail join_rows(struct join *j, const struct rows sides[2], struct rows *out, struct failure *why)
{
	const struct rows *a = &sides[0], *b = &sides[1];
	enum fail worst = FAIL_NONE;
	size_t i = 0, k = 0;

	*out = (struct rows){ .at = arena_alloc(&j->arena, (a->n + b->n + 1) * sizeof(out->at[0])) };
	while (i < a->n || k < b->n) {
		int order = i == a->n ? 1 : k == b->n ? -1 : view_compare(a->at[i].name, b->at[k].name);
		const struct row *both[2] = { order <= 0 ? &a->at[i++] : NULL, order >= 0 ? &b->at[k++] : NULL };
		struct row next = { 0 };
		enum fail f = FAIL_NONE;

		if (order != 0)
			f = join_single(j, both[order > 0], order > 0, &next, why);
		else if (is_same_row(both[0], both[1]))
			next = *both[0];
		else
			f = join_both(j, both, &next, why);
		if (f != FAIL_NONE && (f != FAIL_AGAIN || j->source->n_missing == MISSING_MAX))
			return f;
		if (f == FAIL_AGAIN)
			worst = f; /* continue, to collect as many missing objects as possible */
		else if (next.name.len)
			out->at[out->n++] = next;
	}
	return worst;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static bool are_same_rows(const struct rows *a, const struct rows *b)
{
	bool same = a->n == b->n;

	for (size_t i = 0; i < a->n && same; i++)
		same = is_same_row(&a->at[i], &b->at[i]);
	return same;
}

static enum fail write_rows(struct join *j, const struct rows *rows, struct oid *out, struct failure *why)
{
	struct buf tree;
	enum fail f = FAIL_NONE;

	buf_init(&tree, TREE_LEN_MAX);
	for (size_t i = 0; i < rows->n; i++) {
		tree_put(&tree, &(struct tree_entry){ false, rows->at[i].name, rows->at[i].record });
		if (rows->at[i].beside.name.len)
			tree_put(&tree, &rows->at[i].beside);
	}
	if (buf_fits(&tree))
		*out = change_add(j->change, OBJECT_TREE, buf_view(&tree));
	else
		f = fail_with(why, FAIL_REFUSED, "the total length of the names in a table is too large");
	buf_finish(&tree);
	return f;
}

static enum fail put_table(struct join *j, struct view name, const struct oid *tree, struct failure *why)
{
	if (home_add_table(j->next, name, tree))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "the merged account would have more than %u tables", HOME_TABLES_MAX);
}

/* Merges a table that differs; of[s] is NULL if side s has no such table. */
static enum fail join_table(struct join *j, struct view name, const struct home_table *const of[2], struct failure *why)
{
	struct rows sides[2], next;
	struct oid tree;
	enum fail f = read_table(j, of[0], &sides[0], why);

	f = join_worse(f, read_table(j, of[1], &sides[1], why));
	if (f == FAIL_NONE)
		f = join_rows(j, sides, &next, why);
	if (f != FAIL_NONE || next.n == 0)
		return f;
	if (next.n > TABLE_RECORDS_MAX)
		return fail_with(why, FAIL_REFUSED, "the merge would leave more than %u records in %.*s",
				 TABLE_RECORDS_MAX, VIEW_FMT(name));
	for (unsigned s = 0; s < 2; s++)
		if (of[s] && are_same_rows(&next, &sides[s]))
			return put_table(j, name, &of[s]->tree, why);
	f = write_rows(j, &next, &tree, why);
	return f == FAIL_NONE ? put_table(j, name, &tree, why) : f;
}

enum fail join_tables(struct join *j, struct failure *why)
{
	const struct home *a = j->sides[0], *b = j->sides[1];
	enum fail worst = FAIL_NONE;
	unsigned i = 0, k = 0;

	while (i < a->n_tables || k < b->n_tables) {
		int order = i == a->n_tables   ? 1
			    : k == b->n_tables ? -1
					       : home_entry_order(a->tables[i].name, b->tables[k].name);
		const struct home_table *both[2] = { order <= 0 ? &a->tables[i++] : NULL,
						     order >= 0 ? &b->tables[k++] : NULL };
		struct view name = order <= 0 ? both[0]->name : both[1]->name;
		enum fail f;

		if (order == 0 && oid_equal(&both[0]->tree, &both[1]->tree))
			f = put_table(j, name, &both[0]->tree, why);
		else if (view_equal(name, DELETED_TABLE))
			f = join_deleted_mailboxes(j, both, why);
		else
			f = join_table(j, name, both, why);
		if (f != FAIL_NONE && f != FAIL_AGAIN)
			return f;
		if (f == FAIL_AGAIN)
			worst = f;
	}
	return worst;
}

bool join_same_tables(const struct home *x, const struct home *y)
{
	bool same = x->n_tables == y->n_tables;

	for (unsigned i = 0; i < x->n_tables && same; i++)
		same = view_equal(x->tables[i].name, y->tables[i].name) &&
		       oid_equal(&x->tables[i].tree, &y->tables[i].tree);
	return same;
}
