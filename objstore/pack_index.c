/* objstore/pack_index.c - the idx of a pack as bytes: writing one, checking one, and replacing a damaged file.
 *
 * Version 2 of gitformat-pack(5): magic and version, 256 fan-out counts, then the ids, CRCs and offsets of all
 * entries, the checksum of the pack, and the SHA-1 of everything before it. */
#include "lib/base/log.h"
#include "objstore/octets.h"
#include "objstore/store.h"

#include "lib/base/banned.h"

#define MAGIC      "\377tOc\0\0\0\2"
#define FAN_OUT_AT 8u
#define FIXED_LEN  (FAN_OUT_AT + 256u * 4u + 2 * OID_LEN) /* bytes of an idx without entries */
#define ENTRY_LEN  (OID_LEN + 4u + 4u)
#define LARGE      0x80000000u /* an offset from here on is stored in the table of 8-byte offsets */

static struct oid sha1_of(struct view bytes)
{
	struct object_hash h;

	sha1_begin(&h);
	object_hash_add(&h, bytes);
	return object_hash_end(&h);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static int by_id(const void *a, const void *b)
{
	return memcmp(((const struct pack_row *)a)->id.at, ((const struct pack_row *)b)->id.at, OID_LEN);
}

static void put_fan_out(struct buf *b, const struct pack_row *rows, uint32_t n)
{
	uint32_t i = 0;

	for (unsigned first = 0; first < 256; first++) {
		while (i < n && rows[i].id.at[0] <= first)
			i++;
		buf_put_be32(b, i);
	}
}

static void put_offsets(struct buf *b, const struct pack_row *rows, uint32_t n)
{
	uint32_t large = 0;

	for (uint32_t i = 0; i < n; i++)
		buf_put_be32(b, rows[i].offset < LARGE ? (uint32_t)rows[i].offset : LARGE | large++);
	for (uint32_t i = 0; i < n; i++)
		if (rows[i].offset >= LARGE)
			buf_put_be64(b, rows[i].offset);
}

void pack_index_put(struct buf *b, struct pack_row *rows, uint32_t n, const struct oid *pack_sum)
{
	struct oid sum;

	if (n)
		qsort(rows, n, sizeof(rows[0]), by_id);
	buf_put(b, VIEW(MAGIC));
	put_fan_out(b, rows, n);
	for (uint32_t i = 0; i < n; i++)
		buf_put(b, view_of(rows[i].id.at, OID_LEN));
	for (uint32_t i = 0; i < n; i++)
		buf_put_be32(b, rows[i].crc);
	put_offsets(b, rows, n);
	buf_put(b, view_of(pack_sum->at, OID_LEN));
	sum = sha1_of(buf_view(b));
	buf_put(b, view_of(sum.at, OID_LEN));
}

/* Checking. -------------------------------------------------------------------------------------------------------- */

enum fail pack_index_check(struct view idx, uint32_t *n, struct failure *why)
{
	uint32_t last = 0;
	struct oid sum;

	if (idx.len < FIXED_LEN || !view_starts(idx, VIEW(MAGIC)))
		return fail_with(why, FAIL_CORRUPT, "not a pack index of version 2");
	sum = sha1_of(view_sub(idx, 0, idx.len - OID_LEN));
	if (memcmp(sum.at, idx.at + idx.len - OID_LEN, OID_LEN) != 0)
		return fail_with(why, FAIL_CORRUPT, "its checksum is wrong");
	for (size_t i = 0; i < 256; i++) {
		uint32_t count = get_be32(idx.at + FAN_OUT_AT + 4 * i);

		if (count < last || count > (idx.len - FIXED_LEN) / ENTRY_LEN)
			return fail_with(why, FAIL_CORRUPT, "its fan-out table is wrong");
		last = count;
	}
	*n = last;
	return FAIL_NONE;
}

bool pack_index_is_of(struct view idx, const struct oid *pack_sum)
{
	return memcmp(idx.at + idx.len - 2 * (size_t)OID_LEN, pack_sum->at, OID_LEN) == 0;
}

/* Replacing the file. ---------------------------------------------------------------------------------------------- */

void pack_index_note_stale(struct pack *p)
{
	__atomic_store_n(&p->idx_stale, true, __ATOMIC_RELAXED);
}

static void save(struct pack *p)
{
	struct pack_path path = pack_path(&p->name, "idx");
	struct failure why;

	if (file_write(p->disk, PACK_FOLDER, path.s, p->idx, &why) != FAIL_NONE) {
		log_say(LOG_WARN, "pack-index-not-saved", "error", why.text, "meaning",
			"the node uses its in-memory index; git cannot read this pack", NULL);
		return;
	}
	__atomic_store_n(&p->idx_stale, false, __ATOMIC_RELAXED);
	log_say(LOG_INFO, "pack-index-rebuilt", "file", path.s, NULL);
}

void packs_save_indexes(struct packs *p)
{
	struct pack_list *l = packs_hold(p);

	for (size_t i = 0; i < l->n; i++)
		if (__atomic_load_n(&l->at[i]->idx_stale, __ATOMIC_RELAXED))
			save(l->at[i]);
	packs_let_go(&l);
}
