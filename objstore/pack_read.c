/* objstore/pack_read.c - finding and reading objects in packs.
 *
 * The idx is read into memory, 28 octets an object: a lookup is a binary search among the ids that share a first octet.
 * Nothing is mapped: a bad sector, or a file that somebody cut off, is then a failed read, and not the end of the process; and
 * an event loop never waits for a page.
 *
 * (P1) Whatever the idx says is checked: offsets against the length, the object against its id. */
#include <assert.h>
#include <libdeflate.h>

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/mem.h"
#include "lib/base/units.h"
#include "objstore/cold_pack.h"
#include "objstore/octets.h"
#include "objstore/store.h"

#include "lib/base/banned.h"

#define IDX_IDS      (8u + 256u * 4u) /* after magic, version, fan-out */
#define TRAILER      OID_LEN
#define READ_AHEAD   6144u /* octets: most trees, and half of the messages, in one read */
#define ENTRY_HEADER 10u   /* octets at most before the zlib stream, with lengths as ours */

static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_key_t thread_end;
static _Thread_local struct libdeflate_decompressor *own;

static void free_own(void *d)
{
	libdeflate_free_decompressor(d);
}

static void make_key(void)
{
	int error = pthread_key_create(&thread_end, free_own);

	assert(error == 0);
}

static struct libdeflate_decompressor *own_decompressor(void)
{
	if (!own) {
		pthread_once(&once, make_key);
		own = libdeflate_alloc_decompressor();
		assert(own);
		pthread_setspecific(thread_end, own);
	}
	return own;
}

struct pack_path pack_path(const struct oid *name, const char *suffix)
{
	struct pack_path path;

	snprintf(path.s, sizeof(path.s), PACK_FOLDER "/pack-%s.%s", oid_hex(name).s, suffix);
	return path;
}

/* One pack -------------------------------------------------------------------------------------------------------- */

static uint32_t fan(const struct pack *p, unsigned first)
{
	return get_be32(p->idx.at + 8 + 4 * first);
}

static const uint8_t *id_at(const struct pack *p, uint32_t i)
{
	return p->idx.at + IDX_IDS + (size_t)i * OID_LEN;
}

struct oid pack_id_at(const struct pack *p, uint32_t i)
{
	struct oid id;

	memcpy(id.at, id_at(p, i), OID_LEN);
	return id;
}

uint32_t pack_crc_at(const struct pack *p, uint32_t i)
{
	return get_be32(p->idx.at + IDX_IDS + (size_t)p->n * OID_LEN + (size_t)i * 4);
}

uint64_t pack_offset_at(const struct pack *p, uint32_t i)
{
	size_t small = IDX_IDS + (size_t)p->n * (OID_LEN + 4), large = small + (size_t)p->n * 4;
	uint32_t offset = get_be32(p->idx.at + small + (size_t)i * 4);
	size_t at;

	if (!(offset & 0x80000000u))
		return offset;
	at = large + (size_t)(offset & 0x7fffffffu) * 8;
	return at + 8 + 2 * OID_LEN <= p->idx.len ? get_be64(p->idx.at + at) : UINT64_MAX;
}

bool pack_is_leaving(const struct pack *p)
{
	return __atomic_load_n(&p->gone, __ATOMIC_ACQUIRE);
}

bool pack_still_has(const struct pack *p, uint32_t i)
{
	uint64_t gone = __atomic_load_n(&p->gone, __ATOMIC_ACQUIRE);

	if (p->cold)
		return p->cold->rows[i] != COLD_DROPPED;
	return !gone || pack_offset_at(p, i) < gone;
}

bool pack_find(const struct pack *p, const struct oid *id, uint32_t *out)
{
	uint32_t low = id->at[0] ? fan(p, id->at[0] - 1u) : 0, high = fan(p, id->at[0]);

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;
		int order = memcmp(id->at, id_at(p, middle), OID_LEN);

		if (order == 0) {
			*out = middle;
			return true;
		}
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return false;
}

struct pack *pack_ref(struct pack *p)
{
	__atomic_add_fetch(&p->refs, 1, __ATOMIC_RELAXED);
	return p;
}

void pack_unref(struct pack *p)
{
	if (__atomic_sub_fetch(&p->refs, 1, __ATOMIC_ACQ_REL))
		return;
	p->disk->close(p->disk, &p->file);
	pack_index_unref(p);
}

void pack_index_ref(struct pack *p)
{
	__atomic_add_fetch(&p->index_refs, 1, __ATOMIC_RELAXED);
}

void pack_index_unref(struct pack *p)
{
	if (__atomic_sub_fetch(&p->index_refs, 1, __ATOMIC_ACQ_REL))
		return;
	buf_finish(&p->idx_bytes);
	cold_pack_destroy(&p->cold);
	mem_free(p);
}

/* Git before 1.8.5 did not name a pack by its checksum. */
static bool idx_fits(const struct pack *p)
{
	struct oid sum;

	return pack_index_is_of(p->idx, &p->name) ||
	       (p->disk->read(p->disk, p->file, sum.at, TRAILER, p->len - TRAILER, NULL) == FAIL_NONE &&
		pack_index_is_of(p->idx, &sum));
}

static enum fail load_idx(struct pack *p, struct failure *why)
{
	enum fail result = file_read(p->disk, pack_path(&p->name, "idx").s, &p->idx_bytes, why);

	p->idx = buf_view(&p->idx_bytes);
	if (!result)
		result = pack_index_check(p->idx, &p->n, why);
	if (!result && !idx_fits(p))
		result = fail_with(why, FAIL_CORRUPT, "it belongs to another pack");
	return result;
}

static enum fail open_files(struct pack *p, struct failure *why)
{
	struct disk *d = p->disk;
	struct failure damage;
	enum fail result = d->open(d, pack_path(&p->name, "pack").s, DISK_READ, &p->file, why);

	if (!result)
		result = d->length(d, p->file, &p->len, why);
	if (!result && p->len < PACK_HEADER_LEN + TRAILER)
		result = fail_with(why, FAIL_REFUSED, "the pack is truncated and contains no object");
	if (result || load_idx(p, &damage) == FAIL_NONE)
		return result;
	log_say(LOG_WARN, damage.class == FAIL_NOTFOUND ? "pack-without-idx" : "pack-index-damaged", "pack",
		pack_path(&p->name, "pack").s, "error", damage.text, "meaning", "the index is rebuilt from the pack", NULL);
	pack_index_note_stale(p);
	return pack_scan(p, why);
}

struct pack *pack_create(struct disk *d, const struct oid *name)
{
	struct pack *p = mem_zalloc(sizeof(*p));

	p->refs = p->index_refs = 1;
	p->disk = d;
	p->name = *name;
	buf_init(&p->idx_bytes, SIZE_MAX / 2);
	return p;
}

enum fail pack_open(struct disk *d, const struct oid *name, struct pack **out, struct failure *why)
{
	struct pack *p = pack_create(d, name);
	enum fail result = open_files(p, why);

	if (result) {
		fail_prefix(why, "pack-%s", oid_hex(name).s);
		pack_unref(p);
		return result;
	}
	*out = p;
	return FAIL_NONE;
}

bool pack_can_be_opened(struct disk *d, const struct oid *name)
{
	struct pack *p;
	struct failure why;

	if (pack_open(d, name, &p, &why))
		return false;
	pack_unref(p);
	return true;
}

struct reading {
	const struct pack *pack;
	bool nowait;
	uint64_t at, end; /* of the entry; of all entries */
	struct buf *more; /* when the entry is longer than `start` */
	size_t have;
	uint8_t start[READ_AHEAD];
};

static enum fail read_at(const struct reading *r, void *to, size_t len, uint64_t at, struct failure *why)
{
	struct disk *d = r->pack->disk;

	return (r->nowait ? d->read_nowait : d->read)(d, r->pack->file, to, len, at, why);
}

size_t pack_parse_header(struct view entry, unsigned *kind, uint64_t *len)
{
	const uint8_t *at = entry.at;
	unsigned shift = 4;
	size_t i = 1;

	if (entry.len == 0)
		return 0;
	*kind = at[0] >> 4 & 7;
	*len = at[0] & 15;
	for (uint8_t octet = at[0]; octet & 0x80; shift += 7) {
		if (i == entry.len || i == ENTRY_HEADER - 1 || shift > 56)
			return 0;
		octet = at[i++];
		*len |= (uint64_t)(octet & 0x7f) << shift;
	}
	return i;
}

/* The zlib stream is no longer than this for any writer that stores what does not shrink. */
static uint64_t stream_bound(uint64_t len)
{
	return len + len / 1000 + 64;
}

/* Makes sure that all of the entry's stream is there; returns it. */
static enum fail load_stream(struct reading *r, size_t header, uint64_t len, struct view *out, struct failure *why)
{
	uint64_t need = header + stream_bound(len), left = r->end - r->at;
	enum fail result = FAIL_NONE;
	uint8_t *to;

	if (need > left)
		need = left;
	if (need <= r->have) {
		*out = view_of(r->start + header, r->have - header);
		return FAIL_NONE;
	}
	to = buf_reserve(r->more, (size_t)need);
	memcpy(to, r->start, r->have);
	result = read_at(r, to + r->have, (size_t)need - r->have, r->at + r->have, why);
	*out = view_of(to + header, (size_t)need - header);
	return result;
}

static enum fail damaged(struct failure *why, const struct pack *p, uint32_t i, const char *what)
{
	struct oid id = pack_id_at(p, i);

	return fail_with(why, FAIL_CORRUPT, "object %s is damaged: pack-%s, offset %llu: %s", oid_hex(&id).s,
			 oid_hex(&p->name).s, (unsigned long long)pack_offset_at(p, i), what);
}

/* Appends the `len` octets of a zlib stream.  Returns the length of the stream; 0 if it is damaged. */
static size_t inflate(struct view stream, size_t len, struct buf *out)
{
	uint8_t nothing, *to = len ? buf_reserve(out, len) : &nothing;
	size_t used, got;

	if (!to || libdeflate_zlib_decompress_ex(own_decompressor(), stream.at, stream.len, to, len, &used, &got) || got != len)
		return 0;
	out->len += len;
	return used;
}

static enum fail inflate_checked(struct view stream, enum object_type type, size_t len, const struct pack *p,
				 uint32_t i, struct buf *out, struct failure *why)
{
	struct oid id = pack_id_at(p, i), seen;
	size_t before = out->len;

	if (!inflate(stream, len, out))
		return damaged(why, p, i, "decompression failed");
	seen = object_id(type, view_from(buf_view(out), before));
	if (oid_equal(&seen, &id))
		return FAIL_NONE;
	out->len = before;
	return damaged(why, p, i, "its hash differs");
}

static enum fail too_large(const struct pack *p, uint32_t i, const struct buf *out, struct failure *why)
{
	struct oid id = pack_id_at(p, i);

	return fail_with(why, FAIL_REFUSED, "object %s is larger than %s", oid_hex(&id).s, units_size(out->max - out->len).s);
}

/* As pack_parse_header; 0 unless the entry is a whole blob. */
static size_t parse_blob_header(struct view entry, uint64_t *len)
{
	unsigned kind;
	size_t header = pack_parse_header(entry, &kind, len);

	return header && kind == OBJECT_BLOB && *len <= OBJECT_LEN_MAX ? header : 0;
}

enum fail pack_decode_blob(const struct pack *p, uint32_t i, struct view entry, struct buf *out, struct failure *why)
{
	uint64_t len;
	size_t header = parse_blob_header(entry, &len);

	if (!header)
		return damaged(why, p, i, "its header is invalid");
	if (len > out->max - out->len)
		return too_large(p, i, out, why);
	return inflate_checked(view_from(entry, header), OBJECT_BLOB, (size_t)len, p, i, out, why);
}

size_t pack_identify_blob(struct view entries, struct oid *out)
{
	uint64_t len;
	size_t header = parse_blob_header(entries, &len), stream;
	struct buf blob;

	buf_init(&blob, OBJECT_LEN_MAX);
	stream = header ? inflate(view_from(entries, header), (size_t)len, &blob) : 0;
	if (stream)
		*out = object_id(OBJECT_BLOB, buf_view(&blob));
	buf_finish(&blob);
	return stream ? header + stream : 0;
}

static enum fail read_entry(struct reading *r, uint32_t i, enum object_type *type, struct buf *out, struct failure *why)
{
	uint64_t len;
	unsigned kind;
	size_t header = pack_parse_header(view_of(r->start, r->have), &kind, &len);
	struct view stream;
	enum fail result;

	if (header && (kind == PACK_DELTA_AT || kind == PACK_DELTA_OF))
		return pack_read_delta(r->pack, i, r->nowait, type, out, why);
	if (!header || kind < OBJECT_COMMIT || kind > OBJECT_BLOB || len > OBJECT_LEN_MAX)
		return damaged(why, r->pack, i, "its header is invalid");
	if (len > out->max - out->len)
		return too_large(r->pack, i, out, why);
	result = load_stream(r, header, len, &stream, why);
	if (!result)
		result = inflate_checked(stream, (enum object_type)kind, (size_t)len, r->pack, i, out, why);
	if (!result && type)
		*type = (enum object_type)kind;
	return result;
}

void pack_note_damaged(struct pack *p)
{
	__atomic_store_n(&p->damaged, true, __ATOMIC_RELAXED);
}

void pack_note_sound(struct pack *p)
{
	__atomic_store_n(&p->damaged, false, __ATOMIC_RELAXED);
}

bool pack_is_damaged(const struct pack *p)
{
	return __atomic_load_n(&p->damaged, __ATOMIC_RELAXED);
}

/* Where its entries end. */
static uint64_t pack_end(const struct pack *p)
{
	uint64_t cut = __atomic_load_n(&p->cut, __ATOMIC_ACQUIRE);

	return cut ? cut : p->len - TRAILER;
}

/* Reads what begins at `at`, which is in the pack; `more` is for what does not fit. */
static enum fail start_reading(struct reading *r, const struct pack *p, uint64_t at, bool nowait, struct buf *more,
			       struct failure *why)
{
	uint64_t end = pack_end(p);

	r->pack = p;
	r->nowait = nowait;
	r->at = at;
	r->end = end;
	r->more = more;
	buf_init(more, (size_t)stream_bound(OBJECT_LEN_MAX) + ENTRY_HEADER + OID_LEN);
	if (at >= end)
		return fail_with(why, FAIL_CORRUPT, "the entry at offset %llu has moved", (unsigned long long)at);
	r->have = end - at < READ_AHEAD ? (size_t)(end - at) : READ_AHEAD;
	return read_at(r, r->start, r->have, at, why);
}

static bool is_inside(const struct pack *p, uint64_t at)
{
	return at >= PACK_HEADER_LEN && at < pack_end(p);
}

static enum fail read_object(const struct pack *p, uint32_t i, bool nowait, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	uint64_t at = pack_offset_at(p, i);
	struct reading r;
	struct buf more;
	enum fail result;

	if (p->cold)
		return fail_with(why, FAIL_NOTFOUND, "pack-%s is in the bucket", oid_hex(&p->name).s);
	if (!is_inside(p, at))
		return damaged(why, p, i, "the idx points outside of the pack");
	result = start_reading(&r, p, at, nowait, &more, why);
	if (!result)
		result = read_entry(&r, i, type, out, why);
	buf_finish(&more);
	return result;
}

bool pack_page_in(const struct pack *p, uint32_t i)
{
	uint64_t at = pack_offset_at(p, i), len;
	struct view stream;
	struct reading r;
	struct buf more;
	size_t header;
	bool done;

	if (pack_is_damaged(p) || !is_inside(p, at))
		return false;
	done = !start_reading(&r, p, at, false, &more, NULL) && (header = parse_blob_header(view_of(r.start, r.have), &len)) &&
	       !load_stream(&r, header, len, &stream, NULL);
	buf_finish(&more);
	return done;
}

/* What a delta is made from: so many octets before it, or by id.  Returns how many octets say so, 0 if they are damaged. */
static size_t parse_base(const struct reading *r, size_t from, unsigned kind, uint64_t *base)
{
	uint64_t back = 0;
	size_t i = from;
	struct oid id;
	uint32_t found;

	if (kind == PACK_DELTA_OF) {
		if (r->have < from + OID_LEN)
			return 0;
		memcpy(id.at, r->start + from, OID_LEN);
		if (!pack_find(r->pack, &id, &found))
			return 0;
		*base = pack_offset_at(r->pack, found);
		return OID_LEN;
	}
	do {
		if (i == r->have || i - from == ENTRY_HEADER - 1)
			return 0;
		back = (back + (i > from)) << 7 | (r->start[i] & 0x7f);
	} while (r->start[i++] & 0x80);
	*base = r->at - back;
	return back && back < r->at ? i - from : 0;
}

bool pack_base_may_follow(const struct pack *p, uint64_t at)
{
	struct reading r = { .pack = p, .at = at };
	uint64_t len, base = 0, end = pack_end(p);
	unsigned kind = 0;
	size_t header;

	if (!is_inside(p, at))
		return true;
	r.have = end - at < ENTRY_HEADER + OID_LEN ? (size_t)(end - at) : ENTRY_HEADER + OID_LEN;
	if (read_at(&r, r.start, r.have, at, NULL))
		return true;
	header = pack_parse_header(view_of(r.start, r.have), &kind, &len);
	return header && kind == PACK_DELTA_OF && parse_base(&r, header, kind, &base) && base > at;
}

static enum fail inflate_entry(struct reading *r, struct pack_entry *e, struct buf *out, struct failure *why)
{
	uint64_t len;
	size_t header = pack_parse_header(view_of(r->start, r->have), &e->kind, &len), base = 0;
	bool delta = e->kind == PACK_DELTA_AT || e->kind == PACK_DELTA_OF;
	struct view stream;
	enum fail result;

	if (header && delta)
		base = parse_base(r, header, e->kind, &e->base);
	if (!header || (delta && !base) || len > out->max - out->len)
		return fail_with(why, FAIL_CORRUPT, "the entry at offset %llu has a damaged header",
				 (unsigned long long)r->at);
	result = load_stream(r, header + base, len, &stream, why);
	if (!result && !inflate(stream, (size_t)len, out))
		result = fail_with(why, FAIL_CORRUPT, "the entry at offset %llu cannot be decompressed",
				   (unsigned long long)r->at);
	return result;
}

enum fail pack_read_entry(const struct pack *p, uint64_t at, bool nowait, struct pack_entry *e, struct buf *out,
			  struct failure *why)
{
	struct reading r;
	struct buf more;
	enum fail result;

	if (!is_inside(p, at))
		return fail_with(why, FAIL_CORRUPT, "no entry at offset %llu", (unsigned long long)at);
	result = start_reading(&r, p, at, nowait, &more, why);
	if (!result)
		result = inflate_entry(&r, e, out, why);
	buf_finish(&more);
	return result;
}

enum fail pack_read(struct pack *p, uint32_t i, bool nowait, enum object_type *type, struct buf *out, struct failure *why)
{
	enum fail result = read_object(p, i, nowait, type, out, why);

	if (result == FAIL_CORRUPT || result == FAIL_LATER)
		pack_note_damaged(p);
	return result;
}
