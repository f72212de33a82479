#include "mime/thread_index.h"

#include <uthash.h>
#include <xxhash.h>

#include "objstore/octets.h"

#include "lib/base/banned.h"

#define HEADER     "posthorn thread index 2\n"
#define CURSOR_LEN (GUID_LEN + 8)
#define ENTRY_LEN  (16 + THREAD_ID_LEN)
#define SUM_LEN    8u
#define SLOTS_MIN  64u

enum lookup { BY_MESSAGE, BY_NAME, LOOKUPS };

struct indexed_box {
	UT_hash_handle hh;
	struct guid id;
	uint32_t uidvalidity;
	struct thread_cursor cursor;
};

struct thread_index {
	uint64_t seed;
	struct thread_entry *entries; /* n_slots / 2 allocated */
	size_t n;
	uint32_t *slots[LOOKUPS];  /* open addressing: 1 + an index of `entries`, or 0 */
	size_t n_slots;            /* 0, or a power of 2 */
	struct indexed_box *boxes; /* uthash by id */
};

uint64_t thread_index_name(uint64_t id, uint64_t topic)
{
	uint8_t bytes[8];

	put_be64(bytes, id);
	return id ? XXH3_64bits_withSeed(bytes, sizeof(bytes), topic) | 1 : 0;
}

struct thread_index *thread_index_create(uint64_t seed)
{
	struct thread_index *x = mem_zalloc(sizeof(*x));

	x->seed = seed;
	return x;
}

void thread_index_clear(struct thread_index *x)
{
	struct indexed_box *box = x->boxes;

	HASH_CLEAR(hh, x->boxes);
	while (box) {
		struct indexed_box *next = box->hh.next;

		mem_free(box);
		box = next;
	}
	for (enum lookup by = 0; by < LOOKUPS; by++)
		mem_free(x->slots[by]);
	mem_free(x->entries);
	*x = (struct thread_index){ .seed = x->seed };
}

void thread_index_destroy(struct thread_index **x)
{
	if (*x)
		thread_index_clear(*x);
	mem_free(*x);
	*x = NULL;
}

size_t thread_index_count(const struct thread_index *x)
{
	return x->n;
}

/* Entries. --------------------------------------------------------------------------------------------------------- */

static uint64_t key_of(const struct thread_entry *e, enum lookup by)
{
	return by == BY_MESSAGE ? e->message : e->name;
}

/* Returns the slot that has the key, or the free slot for it. */
static uint32_t *find_slot(const struct thread_index *x, enum lookup by, uint64_t key)
{
	size_t at = XXH3_64bits_withSeed(&key, sizeof(key), x->seed) & (x->n_slots - 1);

	while (x->slots[by][at] && key_of(&x->entries[x->slots[by][at] - 1], by) != key)
		at = (at + 1) & (x->n_slots - 1);
	return &x->slots[by][at];
}

static const struct thread_entry *find_entry(const struct thread_index *x, enum lookup by, uint64_t key)
{
	const uint32_t slot = x->n ? *find_slot(x, by, key) : 0;

	return slot ? &x->entries[slot - 1] : NULL;
}

static void link_entry(struct thread_index *x, size_t i)
{
	for (enum lookup by = 0; by < LOOKUPS; by++) {
		uint32_t *slot = find_slot(x, by, key_of(&x->entries[i], by));

		if (!*slot)
			*slot = (uint32_t)i + 1;
	}
}

static void reserve_entries(struct thread_index *x, size_t n)
{
	if (x->entries && 2 * n <= x->n_slots)
		return;
	x->n_slots = SLOTS_MIN;
	while (x->n_slots < 2 * n)
		x->n_slots *= 2;
	x->entries = mem_grow(x->entries, x->n_slots / 2, sizeof(x->entries[0]));
	for (enum lookup by = 0; by < LOOKUPS; by++) {
		mem_free(x->slots[by]);
		x->slots[by] = mem_zalloc(x->n_slots * sizeof(x->slots[by][0]));
	}
	for (size_t i = 0; i < x->n; i++)
		link_entry(x, i);
}

void thread_index_add(struct thread_index *x, const struct thread_entry *e)
{
	if (find_entry(x, BY_MESSAGE, e->message))
		return;
	reserve_entries(x, x->n + 1);
	x->entries[x->n] = *e;
	link_entry(x, x->n++);
}

void thread_index_set_thread(struct thread_index *x, uint64_t message, const uint8_t thread[THREAD_ID_LEN])
{
	memcpy(x->entries[*find_slot(x, BY_MESSAGE, message) - 1].thread, thread, THREAD_ID_LEN);
}

const struct thread_entry *thread_index_find_message(const struct thread_index *x, uint64_t message)
{
	return find_entry(x, BY_MESSAGE, message);
}

const struct thread_entry *thread_index_find_name(const struct thread_index *x, uint64_t name)
{
	return name ? find_entry(x, BY_NAME, name) : NULL;
}

/* Cursors. --------------------------------------------------------------------------------------------------------- */

static struct indexed_box *box_of(struct thread_index *x, const struct guid *id)
{
	struct indexed_box *box;

	HASH_FIND(hh, x->boxes, id, sizeof(*id), box);
	if (!box) {
		box = mem_zalloc(sizeof(*box));
		box->id = *id;
		HASH_ADD(hh, x->boxes, id, sizeof(box->id), box);
	}
	return box;
}

struct thread_cursor *thread_index_cursor(struct thread_index *x, const struct mailbox_info *mailbox)
{
	struct indexed_box *box = box_of(x, &mailbox->id);

	if (box->uidvalidity != mailbox->uidvalidity || box->cursor.next == 0 || box->cursor.next > mailbox->uidnext)
		box->cursor = (struct thread_cursor){ .next = 1 };
	box->uidvalidity = mailbox->uidvalidity;
	return &box->cursor;
}

static uint32_t first_unindexed(const struct thread_cursor *c)
{
	return c->gap ? c->gap : c->next;
}

bool thread_index_rewind(struct thread_index *x)
{
	bool has_gaps = false;

	for (struct indexed_box *box = x->boxes; box; box = box->hh.next) {
		has_gaps |= box->cursor.gap != 0;
		box->cursor = (struct thread_cursor){ .next = first_unindexed(&box->cursor) };
	}
	return has_gaps;
}

/* The file. -------------------------------------------------------------------------------------------------------- */

void thread_index_put(const struct thread_index *x, struct buf *out)
{
	const size_t start = out->len;

	buf_puts(out, HEADER);
	buf_put_be32(out, HASH_COUNT(x->boxes));
	for (const struct indexed_box *box = x->boxes; box; box = box->hh.next) {
		buf_put(out, view_of(box->id.at, GUID_LEN));
		buf_put_be32(out, box->uidvalidity);
		buf_put_be32(out, first_unindexed(&box->cursor));
	}
	for (size_t i = 0; i < x->n; i++) {
		buf_put_be64(out, x->entries[i].message);
		buf_put_be64(out, x->entries[i].name);
		buf_put(out, view_of(x->entries[i].thread, THREAD_ID_LEN));
	}
	buf_put_be64(out, XXH3_64bits(out->at + start, out->len - start));
}

static void parse_cursors(struct thread_index *x, struct view rows)
{
	for (; rows.len > 0; rows = view_from(rows, CURSOR_LEN)) {
		struct indexed_box *box;
		struct guid id;

		memcpy(id.at, rows.at, GUID_LEN);
		box = box_of(x, &id);
		box->uidvalidity = get_be32(rows.at + GUID_LEN);
		box->cursor.next = get_be32(rows.at + GUID_LEN + 4);
	}
}

static void parse_entries(struct thread_index *x, struct view rows)
{
	reserve_entries(x, rows.len / ENTRY_LEN);
	for (; rows.len > 0; rows = view_from(rows, ENTRY_LEN)) {
		struct thread_entry e = { .message = get_be64(rows.at), .name = get_be64(rows.at + 8) };

		memcpy(e.thread, rows.at + 16, THREAD_ID_LEN);
		thread_index_add(x, &e);
	}
}

bool thread_index_parse(struct thread_index *x, struct view file)
{
	const size_t head_len = strlen(HEADER) + 4;
	struct view rows;
	uint64_t cursors_len;

	if (file.len < head_len + SUM_LEN || !view_starts(file, VIEW(HEADER)) ||
	    get_be64(file.at + file.len - SUM_LEN) != XXH3_64bits(file.at, file.len - SUM_LEN))
		return false;
	rows = view_sub(file, head_len, file.len - head_len - SUM_LEN);
	cursors_len = (uint64_t)get_be32(file.at + strlen(HEADER)) * CURSOR_LEN;
	if (cursors_len > rows.len || (rows.len - cursors_len) % ENTRY_LEN != 0)
		return false;
	parse_cursors(x, view_sub(rows, 0, cursors_len));
	parse_entries(x, view_from(rows, cursors_len));
	return true;
}
