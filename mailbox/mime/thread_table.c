#include "mailbox/mime/thread_table.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "mailbox/threads.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

#define LINES_MAX 2048u /* of a record; ours: all records stay well below what a fetched state may carry */
#define EDIT_LEN  (1 + 16 + 1 + 2 * THREAD_ID_LEN + 1)

struct key_text {
	char s[17]; /* its first two digits name the record */
};

static struct key_text text_of_key(uint64_t key)
{
	struct key_text text;

	(void)snprintf(text.s, sizeof(text.s), "%016llx", (unsigned long long)key);
	return text;
}

static unsigned record_number(uint64_t key)
{
	return (unsigned)(key >> 56);
}

uint64_t thread_table_key(const struct oid *message)
{
	return get_be64(message->at);
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

static struct oid table_id(const struct home *h)
{
	struct oid id;

	return home_table_id(h, THREADS_TABLE, &id) ? id : (struct oid){ 0 };
}

bool thread_table_is_of(const struct thread_table *t, const struct home *h)
{
	const struct oid id = table_id(h);

	return oid_equal(&t->id, &id);
}

enum fail thread_table_read(struct thread_table *t, const struct home *h, struct source *s, uint64_t key,
			    struct failure *why)
{
	struct thread_table_record *r;
	struct key_text text;
	enum fail f;

	if (!thread_table_is_of(t, h)) {
		thread_table_finish(t);
		t->id = table_id(h);
		if (!oid_is_none(&t->id))
			t->records = mem_zalloc(THREAD_TABLE_RECORDS * sizeof(t->records[0]));
	}
	if (!t->records || t->records[record_number(key)].is_read)
		return FAIL_NONE;
	r = &t->records[record_number(key)];
	text = text_of_key(key);
	f = home_read_record(h, s, THREADS_TABLE, view_of(text.s, 2), &r->lines, why);
	r->is_read = f == FAIL_NONE || f == FAIL_NOTFOUND;
	return r->is_read ? FAIL_NONE : f;
}

enum fail thread_table_read_all(struct thread_table *t, const struct home *h, struct source *s, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (uint64_t i = 0; i < THREAD_TABLE_RECORDS && f == FAIL_NONE; i++)
		f = thread_table_read(t, h, s, i << 56, why);
	return f;
}

void thread_table_copy(struct thread_table *to, const struct thread_table *from)
{
	*to = (struct thread_table){ .id = from->id };
	if (!from->records)
		return;
	to->records = mem_zalloc(THREAD_TABLE_RECORDS * sizeof(to->records[0]));
	for (unsigned i = 0; i < THREAD_TABLE_RECORDS; i++) {
		to->records[i].is_read = from->records[i].is_read;
		to->records[i].lines = from->records[i].lines ? record_ref(from->records[i].lines) : NULL;
	}
}

void thread_table_finish(struct thread_table *t)
{
	for (unsigned i = 0; t->records && i < THREAD_TABLE_RECORDS; i++)
		record_unref(&t->records[i].lines);
	mem_free(t->records);
	*t = (struct thread_table){ 0 };
}

static const struct record *record_of_key(const struct thread_table *t, uint64_t key)
{
	return t->records ? t->records[record_number(key)].lines : NULL;
}

static int compare_with_line(const void *key, const void *line)
{
	return view_compare(view_of(key, 16), ((const struct record_line *)line)->key);
}

bool thread_table_find(const struct thread_table *t, uint64_t key, uint8_t thread[THREAD_ID_LEN])
{
	const struct record *r = record_of_key(t, key);
	const struct record_line *line;
	struct guid id;

	static_assert(GUID_LEN == THREAD_ID_LEN, "a thread id is written like a guid");
	if (!r)
		return false;
	line = bsearch(text_of_key(key).s, r->lines + 1, r->n - 1, sizeof(*line), compare_with_line);
	if (!line || !guid_of_hex(line->value, &id))
		return false;
	memcpy(thread, id.at, THREAD_ID_LEN);
	return true;
}

bool thread_table_is_full(const struct thread_table *t, uint64_t key)
{
	const struct record *r = record_of_key(t, key);

	return r && r->n > LINES_MAX;
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

void thread_edits_init(struct thread_edits *e)
{
	for (unsigned i = 0; i < THREAD_TABLE_RECORDS; i++)
		buf_init(&e->of[i], SIZE_MAX);
}

void thread_edits_add(struct thread_edits *e, uint64_t key, const uint8_t thread[THREAD_ID_LEN])
{
	struct buf *edits = &e->of[record_number(key)], value;

	if (edits->len >= (size_t)LINES_MAX * EDIT_LEN)
		return;
	buf_init(&value, SIZE_MAX);
	buf_hex(&value, view_of(thread, THREAD_ID_LEN));
	table_put_edit(edits, '+', text_of_key(key).s, buf_view(&value));
	buf_finish(&value);
}

struct op *thread_edits_take_op(struct thread_edits *e)
{
	for (uint64_t i = 0; i < THREAD_TABLE_RECORDS; i++) {
		struct key_text text;
		struct op *op;

		if (e->of[i].len == 0)
			continue;
		text = text_of_key(i << 56);
		op = op_create_record(THREADS_TABLE, view_of(text.s, 2), buf_view(&e->of[i]));
		buf_clear(&e->of[i]);
		return op;
	}
	return NULL;
}

void thread_edits_finish(struct thread_edits *e)
{
	for (unsigned i = 0; i < THREAD_TABLE_RECORDS; i++)
		buf_finish(&e->of[i]);
}
