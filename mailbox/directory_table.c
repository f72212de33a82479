/* mailbox/directory_table.c - a table of the directory as a git tree: one blob for each record, under its escaped name.
 * A long table is divided into shards (fanout.h). */
#include "lib/base/limits.h"
#include "mailbox/directory_state.h"
#include "mailbox/escape.h"

#include "lib/base/banned.h"

#define TABLE_LEN_MAX (64u << 20) /* bytes of a divided table's entries; ours: about a million names */

static int compare_records(const void *a, const void *b)
{
	return view_compare(((const struct record *)a)->name, ((const struct record *)b)->name);
}

static void ref_record(void *r)
{
	record_ref(r);
}

static void unref_record(void *item)
{
	struct record *r = item;

	record_unref(&r);
}

static const struct sorted_kind records_by_name = { compare_records, ref_record, unref_record };

void directory_table_init(struct table *table)
{
	*table = (struct table){ .records.kind = &records_by_name, .index.kind = &directory_index_entries };
}

struct table directory_table_copy(const struct table *table)
{
	return (struct table){ sorted_copy(&table->records), sorted_copy(&table->index), fanout_copy(&table->shards),
			       table->tree };
}

void directory_table_finish(struct table *table)
{
	sorted_finish(&table->records);
	sorted_finish(&table->index);
	fanout_finish(&table->shards);
}

/* Entries. --------------------------------------------------------------------------------------------------------- */

static int compare_entries(const void *a, const void *b)
{
	return tree_order(a, b);
}

static void put_sorted(struct buf *out, struct tree_entry *entries, size_t n)
{
	qsort(entries, n, sizeof(entries[0]), compare_entries);
	for (size_t i = 0; i < n; i++)
		tree_put(out, &entries[i]);
}

static void put_name(struct buf *out, const void *record)
{
	escape_name(out, ((const struct record *)record)->name);
}

static void put_entries(struct buf *out, const struct sorted_set *records)
{
	const size_t n = sorted_count(records);
	struct tree_entry *entries;
	struct arena arena;
	struct buf name;

	arena_init(&arena);
	buf_init(&name, 3 * USER_NAME_MAX);
	entries = arena_alloc(&arena, n * sizeof(entries[0]));
	for (size_t i = 0; i < n; i++) {
		const struct record *r = sorted_at(records, i);

		buf_clear(&name);
		put_name(&name, r);
		entries[i] = (struct tree_entry){ false, arena_copy(&arena, buf_view(&name)), r->blob };
	}
	put_sorted(out, entries, n);
	buf_finish(&name);
	arena_finish(&arena);
}

struct table_reading {
	struct objstore *store;
	enum directory_table table;
	const struct directory *known; /* may be NULL */
};

/* Returns a reference to the same record, if the known directory has it; else NULL. */
static struct record *known_record(const struct table_reading *t, struct view name, const struct oid *blob)
{
	struct record *r = t->known ? directory_find(t->known, t->table, name) : NULL;

	return r && oid_equal(&r->blob, blob) ? record_ref(r) : NULL;
}

static enum fail read_record(const struct table_reading *t, const struct tree_entry *e, struct sorted_set *out,
			     struct failure *why)
{
	struct record *r = NULL;
	struct buf name, text;
	enum fail f = FAIL_NONE;
	bool named;

	buf_init(&name, USER_NAME_MAX);
	buf_init(&text, RECORD_LEN_MAX);
	named = !e->is_tree && unescape_name(&name, e->name);
	if (named)
		r = known_record(t, buf_view(&name), &e->id);
	if (!r)
		f = directory_read_object(t->store, &e->id, OBJECT_BLOB, &text, why);
	if (!r && f == FAIL_NONE && named)
		r = record_read(buf_view(&name), buf_view(&text));
	if (r)
		sorted_put(out, r);
	else if (f == FAIL_NONE)
		f = fail_with(why, FAIL_CORRUPT, "%s/%s/%.*s is not a valid record", DIRECTORY_REF,
			      directory_table_name(t->table), VIEW_FMT(e->name));
	record_unref(&r);
	buf_finish(&name);
	buf_finish(&text);
	return f;
}

static enum fail malformed(const struct table_reading *t, struct failure *why)
{
	return fail_with(why, FAIL_CORRUPT, "a tree of %s is malformed", directory_table_name(t->table));
}

static enum fail read_entries(void *ctx, struct view tree, struct sorted_set *out, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct tree_entry e;
	bool bad = false;

	while (f == FAIL_NONE && tree_next(&tree, &e, &bad))
		f = read_record(ctx, &e, out, why);
	return f == FAIL_NONE && bad ? malformed(ctx, why) : f;
}

static const struct fanout_kind stored_records = { &records_by_name, OBJECT_TREE, TABLE_LEN_MAX,
						   put_name,         put_entries, read_entries };

/* Trees. ----------------------------------------------------------------------------------------------------------- */

static enum fail read_shards(struct table_reading *t, struct view tree, struct table *out, struct failure *why)
{
	struct source source;
	const struct fanout_reader reader = { &stored_records, &source, t,
					      t->known ? &t->known->tables[t->table].shards : NULL };
	enum fail f;

	source_blocking(&source, t->store);
	f = fanout_read(&reader, &tree, &out->shards, &out->records, why);
	return f == FAIL_NONE && tree.len > 0 ? malformed(t, why) : f;
}

enum fail directory_read_table(struct directory *d, enum directory_table t, struct objstore *s, const struct oid *tree,
			       const struct directory *known, struct failure *why)
{
	struct table_reading reading = { s, t, known };
	struct table *table = &d->tables[t];
	struct buf content;
	enum fail f;

	directory_table_finish(table);
	if (known && oid_equal(tree, &known->tables[t].tree)) {
		*table = directory_table_copy(&known->tables[t]);
		return FAIL_NONE;
	}
	table->tree = *tree;
	buf_init(&content, TREE_LEN_MAX);
	f = directory_read_object(s, tree, OBJECT_TREE, &content, why);
	if (f == FAIL_NONE && fanout_is_divided(buf_view(&content)))
		f = read_shards(&reading, buf_view(&content), table, why);
	else if (f == FAIL_NONE)
		f = read_entries(&reading, buf_view(&content), &table->records, why);
	if (f == FAIL_NONE)
		directory_index_build(table, t, known ? &known->tables[t] : NULL);
	buf_finish(&content);
	return f;
}

/* Adds the records that `was` lacks to `c`.  False: the tables are equal. */
static bool write_records(const struct table *was, const struct table *is, struct change *c)
{
	struct sorted_diff diff = { .of = { &was->records, &is->records } };
	bool differ = false;

	for (void *pair[2]; sorted_diff_next(&diff, pair); differ = true)
		if (pair[1])
			(void)change_add(c, OBJECT_BLOB, ((const struct record *)pair[1])->text);
	return differ;
}

/* False: the table is too long. */
static bool write_table(struct table *table, const struct table *was, bool divided, struct change *c)
{
	struct buf tree;
	bool fits = true;

	if (!write_records(was, table, c) && divided == (table->shards.top != NULL))
		return true;
	buf_init(&tree, TREE_LEN_MAX);
	if (divided) {
		fits = fanout_write(&table->shards, &stored_records, &table->records, c, &tree);
	} else {
		fanout_finish(&table->shards);
		put_entries(&tree, &table->records);
	}
	fits = fits && buf_fits(&tree);
	table->tree = fits && tree.len > 0 ? change_add(c, OBJECT_TREE, buf_view(&tree)) : (struct oid){ 0 };
	buf_finish(&tree);
	return fits;
}

static bool write_root(const struct directory *d, struct change *c, struct oid *id)
{
	struct tree_entry *entries = mem_array(d->n_others + DIRECTORY_TABLES, sizeof(entries[0]));
	struct buf tree;
	size_t n = 0;
	bool fits;

	for (; n < d->n_others; n++)
		entries[n] = d->others[n];
	for (unsigned t = 0; t < DIRECTORY_TABLES; t++)
		if (directory_count(d, t) > 0)
			entries[n++] =
				(struct tree_entry){ true, view_str(directory_table_name(t)), d->tables[t].tree };
	buf_init(&tree, TREE_LEN_MAX);
	put_sorted(&tree, entries, n);
	fits = buf_fits(&tree);
	if (fits)
		*id = change_add(c, OBJECT_TREE, buf_view(&tree));
	buf_finish(&tree);
	mem_free(entries);
	return fits;
}

enum fail directory_write(struct directory *d, const struct directory *was, struct change *c, struct oid *root,
			  struct failure *why)
{
	bool fits = true;

	/* The format never divides the table of nodes. */
	for (unsigned t = 0; t < DIRECTORY_TABLES && fits; t++)
		fits = write_table(&d->tables[t], &was->tables[t],
				   t != DIRECTORY_NODES && fanout_applies(&d->tables[t].records), c);
	if (fits && write_root(d, c, root))
		return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "the directory has too many names");
}
