/* Any bytes as the record of a cold pack, with both checksums made right: in one that is accepted, every entry lies
 * inside the pack.  The same bytes are also read as entries from the bucket. */
#include <assert.h>
#include <xxhash.h>

#include "objstore/cold_pack.h"
#include "objstore/octets.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define ROWS_AT 60u

/* Appends what ends the idx and the record. */
static void put_sums(struct buf *record, const struct oid *name)
{
	const size_t idx_at = ROWS_AT + (size_t)get_be32(record->at + ROWS_AT - 4);
	struct object_hash hash;
	struct oid of_idx;
	uint8_t of_all[8];

	buf_put(record, view_of(name->at, OID_LEN));
	sha1_begin(&hash);
	object_hash_add(&hash, view_from(buf_view(record), idx_at));
	of_idx = object_hash_end(&hash);
	buf_put(record, view_of(of_idx.at, OID_LEN));
	put_be64(of_all, XXH3_64bits(record->at, record->len));
	buf_put(record, view_of(of_all, sizeof(of_all)));
}

static void check_rows(const struct pack *p)
{
	for (uint32_t row = 0; row < p->n; row++) {
		const struct oid id = pack_id_at(p, row);
		uint32_t found;

		assert(!pack_find(p, &id, &found) || found < p->n);
		assert(p->cold->lens[row] > 0 && pack_offset_at(p, row) + p->cold->lens[row] <= p->len - OID_LEN);
	}
	assert(p->cold->bytes < p->len && p->cold->n_damaged <= p->cold->n_rows && p->cold->n_rows <= p->n);
}

static void close_nothing(struct disk *d, struct disk_file **f)
{
	assert(d && !*f);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct disk disk = { .close = close_nothing };
	struct oid name = { { 1 } }, blob;
	struct buf record;
	struct pack *p;

	assert(pack_identify_blob(view_of(data, len), &blob) <= len);
	buf_init(&record, SIZE_MAX);
	buf_put(&record, view_of(data, len));
	if (len >= ROWS_AT)
		put_sums(&record, &name);
	if (cold_pack_parse(&disk, &name, buf_view(&record), &p, NULL) == FAIL_NONE) {
		check_rows(p);
		pack_unref(p);
	}
	buf_finish(&record);
	return 0;
}
