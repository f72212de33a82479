/* objstore/pack_write.c - writing a pack and its idx.
 *
 * Messages are deflated at the fastest level, which halves most; trees and commits are stored, as they are read often,
 * are small, and hold ids, which do not shrink.  Entries go out in the order in which they are added.
 *
 * How many fit in a pack is known only at its end.  So the header, which counts them, is written last, and the checksum is
 * computed by reading the file back, from the page cache as a rule. */
#include <assert.h>
#include <libdeflate.h>

#include "lib/base/limits.h"
#include "lib/base/mem.h"
#include "objstore/octets.h"
#include "objstore/pack.h"
#include "objstore/pack_stream.h"

#include "lib/base/banned.h"

#define PACK_TMP   PACK_FOLDER "/new-pack.tmp"
#define IDX_TMP    PACK_FOLDER "/new-idx.tmp"
#define FLUSH_LEN  (1u << 20)
#define LEVEL      1
#define OWN_SHARE  16u   /* a pack of 1/n of the maximum size takes no further class */
#define BULK_MIN   1024u /* bytes of a blob; a message with its trace headers rarely has fewer */

struct pack_writer {
	struct packs *packs;
	struct disk *disk;
	struct libdeflate_compressor *deflate;
	struct buf entry; /* the one that is being added */
	/* The current pack: */
	struct disk_file *file; /* NULL before its first entry */
	struct buf out;         /* not written yet */
	uint64_t written;
	struct pack_row *entries;
	uint32_t n, room;
};

static enum fail create_tmp(struct disk *d, const char *path, struct disk_file **out, struct failure *why)
{
	enum fail result = d->remove(d, path, why);

	if (result && result != FAIL_NOTFOUND)
		return result;
	return disk_create_reserved(d, path, DISK_WRITE, out, why);
}

struct pack_writer *pack_writer_create(struct packs *packs)
{
	struct pack_writer *w = mem_zalloc(sizeof(*w));

	w->packs = packs;
	w->disk = packs->disk;
	w->deflate = libdeflate_alloc_compressor(LEVEL);
	assert(w->deflate);
	buf_init(&w->entry, 2 * (size_t)OBJECT_LEN_MAX);
	buf_init(&w->out, FLUSH_LEN + 2 * (size_t)OBJECT_LEN_MAX);
	return w;
}

static void put_header(struct buf *b, uint32_t n)
{
	buf_put(b, VIEW("PACK"));
	buf_put_be32(b, 2);
	buf_put_be32(b, n);
}

static uint64_t len_so_far(const struct pack_writer *w)
{
	return w->written + w->out.len;
}

static enum fail write_out(struct pack_writer *w, struct failure *why)
{
	enum fail result = w->out.len ? disk_write_reserved(w->disk, w->file, buf_view(&w->out), w->written, why) : FAIL_NONE;

	w->written += w->out.len;
	buf_clear(&w->out);
	return result;
}

static enum fail begin_pack(struct pack_writer *w, struct failure *why)
{
	w->written = w->n = 0;
	buf_clear(&w->out);
	put_header(&w->out, 0);
	return create_tmp(w->disk, PACK_TMP, &w->file, why);
}

enum fail pack_writer_copy(struct pack_writer *w, const struct oid *id, struct view entry, uint32_t crc,
			   struct failure *why)
{
	enum fail result = len_so_far(w) + entry.len + OID_LEN > w->packs->len_max ? pack_writer_flush(w, why) : FAIL_NONE;

	if (!result && !w->file)
		result = begin_pack(w, why);
	if (result)
		return result;
	if (w->n == w->room) {
		w->room = w->room ? w->room * 2 : 1024;
		w->entries = mem_grow(w->entries, w->room, sizeof(w->entries[0]));
	}
	w->entries[w->n++] = (struct pack_row){ *id, crc, len_so_far(w) };
	buf_put(&w->out, entry);
	assert(buf_fits(&w->out));
	return w->out.len >= FLUSH_LEN ? write_out(w, why) : FAIL_NONE;
}

enum fail pack_writer_add(struct pack_writer *w, enum object_type type, const struct oid *id, struct view octets,
			  struct failure *why)
{
	buf_clear(&w->entry);
	pack_put_entry(&w->entry, type == OBJECT_BLOB ? w->deflate : NULL, type, octets);
	assert(buf_fits(&w->entry));
	return pack_writer_copy(w, id, buf_view(&w->entry), libdeflate_crc32(0, w->entry.at, w->entry.len), why);
}

enum pack_class pack_class_of(enum object_type type, uint64_t len)
{
	if (type == OBJECT_COMMIT)
		return PACK_COMMITS;
	return type == OBJECT_BLOB && len >= BULK_MIN ? PACK_BULK : PACK_METADATA;
}

enum fail pack_writer_end_class(struct pack_writer *w, struct failure *why)
{
	return len_so_far(w) >= w->packs->len_max / OWN_SHARE ? pack_writer_flush(w, why) : FAIL_NONE;
}

static enum fail compute_sum(struct pack_writer *w, struct oid *sum, struct failure *why)
{
	uint8_t *chunk = buf_reserve(&w->out, FLUSH_LEN);
	struct object_hash hash;
	enum fail result = FAIL_NONE;

	sha1_begin(&hash);
	for (uint64_t at = 0; at < w->written && !result; at += FLUSH_LEN) {
		size_t len = w->written - at < FLUSH_LEN ? (size_t)(w->written - at) : FLUSH_LEN;

		result = w->disk->read(w->disk, w->file, chunk, len, at, why);
		if (!result)
			object_hash_add(&hash, view_of(chunk, len));
	}
	*sum = object_hash_end(&hash);
	return result;
}

/* Writes the rest of the entries, the header and the trailer, and syncs. */
static enum fail complete_file(struct pack_writer *w, struct oid *sum, struct failure *why)
{
	enum fail result = write_out(w, why);

	put_header(&w->out, w->n);
	if (!result)
		result = disk_write_reserved(w->disk, w->file, buf_view(&w->out), 0, why);
	buf_clear(&w->out);
	if (!result)
		result = compute_sum(w, sum, why);
	if (!result)
		result = disk_write_reserved(w->disk, w->file, view_of(sum->at, OID_LEN), w->written, why);
	return result ? result : w->disk->sync(w->disk, w->file, why);
}

static enum fail write_idx(struct pack_writer *w, const struct oid *pack_sum, struct failure *why)
{
	struct disk *d = w->disk;
	struct disk_file *f;
	struct buf b;
	enum fail result = create_tmp(d, IDX_TMP, &f, why);

	if (result)
		return result;
	buf_init(&b, SIZE_MAX / 2);
	pack_index_put(&b, w->entries, w->n, pack_sum);
	result = disk_write_reserved(d, f, buf_view(&b), 0, why);
	if (!result)
		result = d->sync(d, f, why);
	d->close(d, &f);
	buf_finish(&b);
	return result;
}

/* The idx first: a pack without one would be a loss, an idx without a pack is nothing. */
static enum fail name_files(struct disk *d, const struct oid *name, struct failure *why)
{
	enum fail result = disk_rename_reserved(d, IDX_TMP, pack_path(name, "idx").s, why);

	if (!result)
		result = d->sync_folder(d, PACK_FOLDER, why);
	if (!result)
		result = disk_rename_reserved(d, PACK_TMP, pack_path(name, "pack").s, why);
	return result ? result : d->sync_folder(d, PACK_FOLDER, why);
}

enum fail pack_writer_flush(struct pack_writer *w, struct failure *why)
{
	struct oid sum;
	enum fail result;

	if (!w->file)
		return FAIL_NONE;
	result = complete_file(w, &sum, why);
	if (!result)
		result = write_idx(w, &sum, why);
	if (!result && packs_are_partial(w->packs))
		result = pack_mark_promisor(w->disk, &sum, why);
	if (!result)
		result = name_files(w->disk, &sum, why);
	if (result)
		return result;
	w->disk->close(w->disk, &w->file);
	return packs_add(w->packs, &sum, why);
}

void pack_writer_destroy(struct pack_writer **at)
{
	struct pack_writer *w = *at;

	*at = NULL;
	if (w->file) {
		w->disk->close(w->disk, &w->file);
		(void)!w->disk->remove(w->disk, PACK_TMP, NULL);
		(void)!w->disk->remove(w->disk, IDX_TMP, NULL);
	}
	libdeflate_free_compressor(w->deflate);
	buf_finish(&w->out);
	buf_finish(&w->entry);
	mem_free(w->entries);
	mem_free(w);
}
