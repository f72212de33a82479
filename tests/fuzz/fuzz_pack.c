/* Any bytes as a pack: rebuilding its index must not crash, and must give an index that passes its own check and finds
 * each of its rows.  The same bytes are also checked as an index. */
#include <assert.h>

#include "lib/base/limits.h"
#include "objstore/pack.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

struct disk_file {
	struct view bytes;
};

static enum fail read_memory(struct disk *d, struct disk_file *f, void *to, size_t len, uint64_t at,
			     struct failure *why)
{
	(void)d;
	(void)why;
	assert(at <= f->bytes.len && len <= f->bytes.len - at);
	memcpy(to, f->bytes.at + at, len);
	return FAIL_NONE;
}

static void read_all(struct pack *p)
{
	struct buf object;

	buf_init(&object, OBJECT_LEN_MAX);
	for (uint32_t i = 0; i < p->n; i++) {
		struct oid id = pack_id_at(p, i);
		uint32_t found;
		enum fail f;

		assert(pack_find(p, &id, &found) && pack_offset_at(p, i) < p->len - OID_LEN);
		buf_clear(&object);
		f = pack_read(p, i, false, NULL, &object, NULL);
		assert(f == FAIL_NONE || f == FAIL_CORRUPT);
	}
	buf_finish(&object);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct disk disk = { .read = read_memory };
	struct disk_file file = { view_of(data, len) };
	struct pack pack = { .disk = &disk, .file = &file, .len = len };
	uint32_t n = 0;
	enum fail f;

	(void)!pack_index_check(file.bytes, &n, NULL);
	if (len < PACK_HEADER_LEN + OID_LEN)
		return 0;
	buf_init(&pack.idx_bytes, SIZE_MAX / 2);
	f = pack_scan(&pack, NULL);
	assert(f == FAIL_NONE);
	f = pack_index_check(pack.idx, &n, NULL);
	assert(f == FAIL_NONE && n == pack.n);
	read_all(&pack);
	buf_finish(&pack.idx_bytes);
	return 0;
}
