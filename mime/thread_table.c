#include "mime/thread_table.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "mailbox/seal/seal_box.h"
#include "mailbox/threads.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

#define LINES_MAX 2048u /* of a record; ours: all records stay well below what a fetched state may carry */
#define BOX_LEN   (THREAD_ID_LEN + SEAL_BOX_OVERHEAD)
#define VALUE_MAX (2 * sizeof(struct seal_key_id) + 1 + (BOX_LEN + 2) / 3 * 4)
#define EDIT_MAX  (1 + 16 + 1 + VALUE_MAX + 1)
#define DEFERRED  VIEW("deferred:")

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

static struct buf fixed_buf(void *at, size_t len)
{
	return (struct buf){ .at = at, .room = len, .max = len };
}

/* "KEYID:BOX", with the box in base64.  Its context is the line's key. */
static bool open_value(struct view value, const struct seal_keys *keys, struct thread_line *line)
{
	uint8_t box_bytes[VALUE_MAX];
	struct buf id = fixed_buf(line->sealed_to.at, sizeof(line->sealed_to.at));
	struct buf box = fixed_buf(box_bytes, sizeof(box_bytes));
	const struct age_key *key;

	return buf_unhex(&id, view_cut(&value, ':')) &&
	       (key = seal_keys_derived(keys, &line->sealed_to, SEAL_USE_THREADS)) && buf_unbase64(&box, value) &&
	       box.len == BOX_LEN &&
	       seal_box_open(key, view_of(text_of_key(line->key).s, 16), buf_view(&box), line->thread);
}

static struct thread_line parse_line(uint64_t key, struct view value, const struct seal_keys *keys)
{
	struct thread_line line = { .key = key, .kind = THREAD_LINE_DECIDED, .value = value };
	uint64_t time;
	struct guid id;

	static_assert(GUID_LEN == THREAD_ID_LEN, "a thread id is written like a guid");
	if (guid_of_hex(value, &id)) {
		memcpy(line.thread, id.at, THREAD_ID_LEN);
	} else if (view_starts(value, DEFERRED) && view_decimal(view_from(value, DEFERRED.len), INT64_MAX, &time)) {
		line.kind = THREAD_LINE_DEFERRED;
		line.deferred_s = (int64_t)time;
	} else if (!open_value(value, keys, &line)) {
		line.kind = THREAD_LINE_UNREADABLE;
	}
	return line;
}

struct thread_line thread_table_line(const struct thread_table *t, const struct seal_keys *keys, uint64_t key)
{
	const struct record *r = record_of_key(t, key);
	const struct record_line *line =
		r ? bsearch(text_of_key(key).s, r->lines + 1, r->n - 1, sizeof(*line), compare_with_line) : NULL;

	return line ? parse_line(key, line->value, keys) : (struct thread_line){ .key = key };
}

bool thread_table_find(const struct thread_table *t, const struct seal_keys *keys, uint64_t key,
		       uint8_t thread[THREAD_ID_LEN])
{
	const struct thread_line line = thread_table_line(t, keys, key);

	if (line.kind == THREAD_LINE_DECIDED)
		memcpy(thread, line.thread, THREAD_ID_LEN);
	return line.kind == THREAD_LINE_DECIDED;
}

void thread_table_each(const struct thread_table *t, const struct seal_keys *keys,
		       void (*each)(void *ctx, const struct thread_line *line), void *ctx)
{
	for (unsigned i = 0; t->records && i < THREAD_TABLE_RECORDS; i++) {
		const struct record *r = t->records[i].lines;

		for (size_t k = 1; r && k < r->n; k++) {
			uint8_t bytes[8];
			struct buf key = fixed_buf(bytes, sizeof(bytes));
			struct thread_line line;

			if (!buf_unhex(&key, r->lines[k].key) || key.len != sizeof(bytes) || bytes[0] != i)
				continue;
			line = parse_line(get_be64(bytes), r->lines[k].value, keys);
			each(ctx, &line);
		}
	}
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

static void put_edit(struct thread_edits *e, char kind, uint64_t key, struct view value)
{
	struct buf *edits = &e->of[record_number(key)];

	if (edits->len < LINES_MAX * EDIT_MAX)
		table_put_edit(edits, kind, text_of_key(key).s, value);
}

void thread_edits_add(struct thread_edits *e, uint64_t key, const uint8_t thread[THREAD_ID_LEN],
		      const struct seal_keys *keys, const struct seal_key_id *sealed_to)
{
	uint8_t box[BOX_LEN];
	struct buf value;

	buf_init(&value, SIZE_MAX);
	if (seal_key_id_is_none(sealed_to)) {
		buf_hex(&value, view_of(thread, THREAD_ID_LEN));
	} else {
		seal_box_make(seal_keys_derived(keys, sealed_to, SEAL_USE_THREADS), view_of(text_of_key(key).s, 16),
			      view_of(thread, THREAD_ID_LEN), box);
		buf_hex(&value, view_of(sealed_to->at, sizeof(sealed_to->at)));
		buf_putc(&value, ':');
		buf_base64(&value, view_of(box, sizeof(box)));
	}
	put_edit(e, '+', key, buf_view(&value));
	buf_finish(&value);
}

void thread_edits_defer(struct thread_edits *e, uint64_t key, int64_t now_s)
{
	struct buf value;

	buf_init(&value, SIZE_MAX);
	buf_put(&value, DEFERRED);
	buf_decimal(&value, now_s > 0 ? (uint64_t)now_s : 0);
	put_edit(e, '+', key, buf_view(&value));
	buf_finish(&value);
}

void thread_edits_remove(struct thread_edits *e, const struct thread_line *line)
{
	put_edit(e, '-', line->key, line->value);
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
