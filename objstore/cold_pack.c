/* objstore/cold_pack.c - the file pack-<name>.cold (cold_pack.h).
 *
 * Integers are big-endian:
 *      0  4  magic "PHCP"                       24  32  key
 *      4  4  flags: 1 has_erased, 2 was_used    56   4  n, rows
 *      8  8  bytes of the pack                  60   n  enum cold_row of each
 *     16  8  retired_s                        60+n      the idx, with the name in place of the pack's checksum
 * The last 8 bytes are the XXH3-64 of all others.  It is one file, because `git gc` removes an idx without a pack. */
#include "objstore/cold_pack.h"

#include <stdlib.h>
#include <xxhash.h>

#include "objstore/octets.h"
#include "objstore/store.h"

#include "lib/base/banned.h"

#define MAGIC      "PHCP"
#define SUM_LEN    8u
#define RECORD_MAX (256u << 20) /* bytes */

enum { FLAGS_AT = 4, LEN_AT = 8, RETIRED_AT = 16, KEY_AT = 24, COUNT_AT = 56, HEADER_LEN = 60 };
enum { HAS_ERASED = 1, WAS_USED = 2 };

/* Rows. ------------------------------------------------------------------------------------------------------------ */

void cold_pack_hold(struct pack *p, uint32_t row)
{
	struct cold_pack *c = p->cold;

	if (c->rows[row] != COLD_DROPPED)
		return;
	c->rows[row] = COLD_HELD;
	c->bytes += c->lens[row];
	c->n_rows++;
}

void cold_pack_drop(struct pack *p, uint32_t row)
{
	struct cold_pack *c = p->cold;
	const uint8_t before = atomic_exchange(&c->rows[row], COLD_DROPPED);

	if (before == COLD_DROPPED)
		return;
	c->bytes -= c->lens[row];
	c->n_rows--;
	c->n_damaged -= before == COLD_DAMAGED;
}

void cold_pack_note_read(struct pack *p, uint32_t row, bool is_intact)
{
	struct cold_pack *c = p->cold;
	uint8_t before = is_intact ? COLD_DAMAGED : COLD_HELD;

	if (!atomic_compare_exchange_strong(&c->rows[row], &before, is_intact ? COLD_HELD : COLD_DAMAGED))
		return;
	if (is_intact)
		c->n_damaged--;
	else
		c->n_damaged++;
}

bool cold_pack_is_readable(const struct pack *p, uint32_t row)
{
	return p->cold->rows[row] == COLD_HELD && !p->cold->is_missing;
}

/* In memory. ------------------------------------------------------------------------------------------------------- */

static struct pack *create_empty(struct disk *d, const struct cold_file *file, uint32_t n)
{
	struct pack *p = pack_create(d, &file->name);

	p->len = file->len;
	p->n = n;
	p->cold = mem_zalloc(sizeof(*p->cold));
	p->cold->file = *file;
	p->cold->rows = mem_array((size_t)n + 1, sizeof(p->cold->rows[0]));
	p->cold->lens = mem_array((size_t)n + 1, sizeof(p->cold->lens[0]));
	return p;
}

void cold_pack_destroy(struct cold_pack **c)
{
	if (!*c)
		return;
	mem_free((void *)(*c)->rows);
	mem_free((*c)->lens);
	mem_free(*c);
	*c = NULL;
}

static int by_row_offset(const void *a, const void *b, void *pack)
{
	const uint64_t x = pack_offset_at(pack, *(const uint32_t *)a), y = pack_offset_at(pack, *(const uint32_t *)b);

	return (x > y) - (x < y);
}

/* Computes the length of each entry from the idx.  False: one is empty, or lies outside the pack. */
static bool measure_entries(struct pack *p)
{
	uint32_t *order = mem_array((size_t)p->n + 1, sizeof(order[0]));
	bool fits = p->len >= PACK_HEADER_LEN + OID_LEN && p->len <= COLD_FILE_LEN_MAX;
	uint64_t end = p->len - OID_LEN;

	p->idx = buf_view(&p->idx_bytes);
	for (uint32_t i = 0; i < p->n; i++)
		order[i] = i;
	qsort_r(order, p->n, sizeof(order[0]), by_row_offset, p);
	for (uint32_t i = p->n; i > 0 && fits; i--) {
		const uint64_t at = pack_offset_at(p, order[i - 1]);

		fits = at >= PACK_HEADER_LEN && at < end;
		p->cold->lens[order[i - 1]] = (uint32_t)(end - at);
		end = at;
	}
	mem_free(order);
	return fits;
}

struct pack *cold_pack_create(struct disk *d, const struct cold_file *file, struct pack_row *rows, uint32_t n)
{
	struct pack *p = create_empty(d, file, n);

	pack_index_put(&p->idx_bytes, rows, n, &file->name);
	(void)measure_entries(p); /* the caller has the pack */
	return p;
}

/* On disk. --------------------------------------------------------------------------------------------------------- */

static bool is_intact(struct view record)
{
	return record.len >= HEADER_LEN + SUM_LEN && view_starts(record, VIEW(MAGIC)) &&
	       get_be32(record.at + COUNT_AT) <= record.len - HEADER_LEN - SUM_LEN &&
	       get_be64(record.at + record.len - SUM_LEN) == XXH3_64bits(record.at, record.len - SUM_LEN);
}

static void parse_state(struct pack *p, const uint8_t *record)
{
	p->cold->has_erased = (get_be32(record + FLAGS_AT) & HAS_ERASED) != 0;
	p->cold->was_used = get_be32(record + FLAGS_AT) & WAS_USED;
	p->cold->retired_s = (int64_t)get_be64(record + RETIRED_AT);
	for (uint32_t row = 0; row < p->n; row++) {
		if (record[HEADER_LEN + row] == COLD_DROPPED)
			continue;
		cold_pack_hold(p, row);
		cold_pack_note_read(p, row, record[HEADER_LEN + row] == COLD_HELD);
	}
}

enum fail cold_pack_parse(struct disk *d, const struct oid *name, struct view record, struct pack **out,
			  struct failure *why)
{
	struct cold_file file = { .name = *name };
	uint32_t n, n_indexed;
	struct view idx;
	struct pack *p;

	if (!is_intact(record))
		return fail_with(why, FAIL_CORRUPT, "its checksum is wrong");
	n = get_be32(record.at + COUNT_AT);
	idx = view_from(view_sub(record, 0, record.len - SUM_LEN), HEADER_LEN + (size_t)n);
	if (pack_index_check(idx, &n_indexed, why) || n_indexed != n || !pack_index_is_of(idx, name))
		return fail_with(why, FAIL_CORRUPT, "its index is damaged, or belongs to another pack");
	file.len = get_be64(record.at + LEN_AT);
	memcpy(file.key, record.at + KEY_AT, COLD_KEY_LEN);
	p = create_empty(d, &file, n);
	buf_put(&p->idx_bytes, idx);
	if (!measure_entries(p)) {
		pack_unref(p);
		return fail_with(why, FAIL_CORRUPT, "its index points outside the pack");
	}
	parse_state(p, record.at);
	*out = p;
	return FAIL_NONE;
}

enum fail cold_pack_open(struct disk *d, const struct oid *name, struct pack **out, struct failure *why)
{
	const struct pack_path path = pack_path(name, "cold");
	struct buf record;
	enum fail result;

	buf_init(&record, RECORD_MAX);
	result = file_read(d, path.s, &record, why);
	if (!result)
		result = cold_pack_parse(d, name, buf_view(&record), out, why);
	if (result)
		fail_prefix(why, "%s", path.s);
	buf_finish(&record);
	return result;
}

enum fail cold_pack_save(const struct pack *p, struct failure *why)
{
	const struct cold_pack *c = p->cold;
	uint8_t header[HEADER_LEN] = MAGIC;
	struct buf record;
	enum fail result;

	put_be32(header + FLAGS_AT, (c->has_erased ? HAS_ERASED : 0) | (c->was_used ? WAS_USED : 0));
	put_be64(header + LEN_AT, c->file.len);
	put_be64(header + RETIRED_AT, (uint64_t)c->retired_s);
	memcpy(header + KEY_AT, c->file.key, COLD_KEY_LEN);
	put_be32(header + COUNT_AT, p->n);
	buf_init(&record, RECORD_MAX);
	buf_put(&record, view_of(header, sizeof(header)));
	for (uint32_t row = 0; row < p->n; row++)
		buf_putc(&record, c->rows[row]);
	buf_put(&record, p->idx);
	buf_put_be64(&record, XXH3_64bits(record.at, record.len));
	result = file_write(p->disk, PACK_FOLDER, pack_path(&p->name, "cold").s, buf_view(&record), why);
	buf_finish(&record);
	return result;
}
