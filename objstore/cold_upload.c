/* objstore/cold_upload.c - makes cold packs: from local bodies, or from a file that the bucket has (cold_tier.h).
 *
 * A pack is built in memory, so an upload needs next to no free space.  In this order:
 *   1. read the bodies, and check them against their ids;     4. hold the rows, and save the record (B1);
 *   2. save a record without rows (B2);                       5. drop the same objects from other cold packs (B6);
 *   3. upload;                                                6. rewrite the local packs without them.
 * A crash before step 4 leaves a retired pack.  A later one leaves duplicates, which are uploaded again. */
#include <libdeflate.h>

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "objstore/cold_tier.h"
#include "objstore/octets.h"
#include "objstore/pack_stream.h"
#include "objstore/repack.h"
#include "objstore/reserve.h"
#include "objstore/stock_git.h"

#include "lib/base/banned.h"

#define PACK_LEN (60u << 20) /* bytes; one PUT takes it, so that a crash leaves no parts of a multipart upload */
#define MAGIC    "PACK\0\0\0\2"
#define LEVEL    1

/* A pack in memory. */
struct pack_image {
	struct buf bytes;
	struct buf rows; /* of struct pack_row */
	uint32_t n;
};

static void image_init(struct pack_image *image)
{
	image->n = 0;
	buf_init(&image->bytes, 2 * (size_t)COLD_FILE_LEN_MAX);
	buf_init(&image->rows, SIZE_MAX);
}

static void image_finish(struct pack_image *image)
{
	buf_finish(&image->bytes);
	buf_finish(&image->rows);
}

static void image_add_row(struct pack_image *image, const struct oid *id, size_t at, size_t len)
{
	const struct pack_row row = { *id, libdeflate_crc32(0, image->bytes.at + at, len), at };

	buf_put(&image->rows, view_of(&row, sizeof(row)));
	image->n++;
}

static struct pack *image_to_pack(struct objstore *s, struct pack_image *image, struct cold_file *file)
{
	file->len = image->bytes.len;
	return cold_pack_create(s->disk, file, (struct pack_row *)image->rows.at, image->n);
}

/* Building. -------------------------------------------------------------------------------------------------------- */

/* Skips bodies that are gone or damaged. */
static void add_bodies(struct objstore *s, struct cold_plan *plan, struct pack_image *image)
{
	const uint64_t len_max = s->packs.len_max < PACK_LEN ? s->packs.len_max : PACK_LEN;
	struct libdeflate_compressor *deflate = libdeflate_alloc_compressor(LEVEL);
	struct buf body;

	buf_init(&body, OBJECT_LEN_MAX);
	for (; plan->next < plan->ids.n; plan->next++) {
		const struct oid *id = &plan->ids.at[plan->next];
		const size_t at = image->bytes.len;
		enum object_type type;

		buf_clear(&body);
		if (packs_read(&s->packs, id, false, &type, &body, NULL) || type != OBJECT_BLOB)
			continue;
		if (image->n > 0 && at + body.len > len_max)
			break;
		pack_put_entry(&image->bytes, deflate, type, buf_view(&body));
		image_add_row(image, id, at, image->bytes.len - at);
	}
	buf_finish(&body);
	libdeflate_free_compressor(deflate);
}

static void build_image(struct objstore *s, struct cold_plan *plan, struct pack_image *image)
{
	struct object_hash hash;
	struct oid sum;

	buf_put(&image->bytes, VIEW(MAGIC "\0\0\0\0"));
	add_bodies(s, plan, image);
	put_be32(image->bytes.at + VIEW(MAGIC).len, image->n);
	sha1_begin(&hash);
	object_hash_add(&hash, buf_view(&image->bytes));
	sum = object_hash_end(&hash);
	buf_put(&image->bytes, view_of(sum.at, OID_LEN));
}

/* Under the collector's lock. -------------------------------------------------------------------------------------- */

/* True if a local pack has the object of that row. */
static bool is_local(const struct objstore *s, const struct pack *p, uint32_t row)
{
	const struct oid id = pack_id_at(p, row);

	for (struct pack_search found = pack_search_begin(s->packs.list, &id); pack_search_next(&found);)
		if (!found.pack->cold && pack_still_has(found.pack, found.row))
			return true;
	return false;
}

static bool is_all_local(const struct objstore *s, const struct pack *p)
{
	for (uint32_t row = 0; row < p->n; row++)
		if (!is_local(s, p, row))
			return false;
	return true;
}

static enum fail enlist(struct objstore *s, struct pack *p, struct failure *why)
{
	enum fail result = objstore_raise_format(s, why);

	if (!result)
		result = cold_pack_save(p, why);
	if (result)
		return result;
	packs_add_cold(&s->packs, p);
	if (s->packs.list->n_cold == 1)
		stock_git_tell(s);
	return FAIL_NONE;
}

static bool holds(const struct pack *p, const struct pack_extent *of_other)
{
	const struct oid id = pack_id_at(of_other->pack, of_other->row);
	uint32_t row;

	return pack_find(p, &id, &row) && pack_still_has(p, row);
}

/* Takes the objects that `p` holds out of another pack. */
static enum fail take_from(struct objstore *s, const struct pack *p, struct pack *other, struct failure *why)
{
	size_t n, kept = 0;
	struct pack_extent *all = pack_list_extents(other, &n);
	enum fail result;

	for (size_t i = 0; i < n; i++)
		if (!holds(p, &all[i]))
			all[kept++] = all[i];
		else if (other->cold)
			cold_pack_drop(other, all[i].row);
	result = other->cold ? cold_pack_save(other, why)
			     : repack_move(&(struct repack){ .store = s }, other, all, kept, why);
	mem_free(all);
	return result;
}

static void find_other_holders(const struct objstore *s, const struct pack *p, struct oid_set *names)
{
	for (uint32_t row = 0; row < p->n; row++) {
		const struct oid id = pack_id_at(p, row);

		for (struct pack_search found = pack_search_begin(s->packs.list, &id); pack_search_next(&found);)
			if (found.pack != p && pack_still_has(found.pack, found.row) && pack_still_has(p, row))
				oid_set_add(names, &found.pack->name, NULL);
	}
}

/* Step 5, and with `also_local` step 6. */
static enum fail supersede_copies(struct objstore *s, const struct pack *p, bool also_local, struct failure *why)
{
	enum fail result = FAIL_NONE;
	struct oid_set holders;
	size_t n;
	struct pack **all = packs_hold_each(&s->packs, &n);

	oid_set_init(&holders, rng_u64(s->rng));
	find_other_holders(s, p, &holders);
	for (size_t i = 0; i < n; i++) {
		const bool is_due = !result && (also_local || all[i]->cold) && oid_set_find(&holders, &all[i]->name);

		if (is_due) {
			packs_await_readers(&s->packs, all[i]); /* that have not seen the rows of `p` */
			result = take_from(s, p, all[i], why);
		}
		pack_unref(all[i]);
		if (is_due)
			reserve_refill(&s->journal);
	}
	oid_set_finish(&holders);
	mem_free(all);
	return result;
}

/* Step 4.  A sweep may have dropped some of the bodies during the upload. */
static enum fail put_to_use(struct objstore *s, struct pack *p, const struct cold_file *file, struct failure *why)
{
	enum fail result;

	p->cold->file = *file;
	p->cold->was_used = true;
	for (uint32_t row = 0; row < p->n; row++)
		if (is_local(s, p, row))
			cold_pack_hold(p, row);
	result = cold_pack_save(p, why);
	for (uint32_t row = 0; row < p->n && result; row++)
		cold_pack_drop(p, row);
	return result;
}

/* Uploading. ------------------------------------------------------------------------------------------------------- */

static void log_pack(const char *event, const struct pack *p)
{
	struct log_line line;

	log_begin(&line, LOG_INFO, event);
	log_text(&line, "pack", oid_hex(&p->name).s);
	log_number(&line, "objects", p->n);
	log_number(&line, "bytes", p->len);
	log_end(&line);
}

/* Steps 3 to 6.  FAIL_AGAIN: an erasure has come between. */
static enum fail send_pack(struct objstore *s, struct cold_bucket *b, struct pack *p, struct view bytes,
			   struct failure *why)
{
	struct cold_file file = p->cold->file;
	enum fail result = b->put(b, &file, bytes, why);

	if (result)
		return result;
	collector_lock_awaited(s);
	result = p->cold->has_erased ? FAIL_AGAIN : put_to_use(s, p, &file, why);
	if (!result)
		result = supersede_copies(s, p, true, why);
	collector_unlock_awaited(s);
	if (!result)
		log_pack("bucket-uploaded", p);
	return result;
}

/* Steps 2 to 6.  FAIL_AGAIN: a body is gone, and may have been erased. */
static enum fail upload_image(struct objstore *s, struct cold_bucket *b, struct pack_image *image, struct failure *why)
{
	struct cold_file file = { 0 };
	enum fail result;
	struct pack *p;

	s->rng->fill(s->rng, file.name.at, OID_LEN);
	p = image_to_pack(s, image, &file);
	pack_index_ref(p);
	collector_lock_awaited(s);
	result = is_all_local(s, p) ? enlist(s, p, why) : FAIL_AGAIN;
	pack_unref(p); /* (B4) */
	collector_unlock_awaited(s);
	if (!result)
		result = send_pack(s, b, p, buf_view(&image->bytes), why);
	pack_index_unref(p);
	return result;
}

enum fail cold_upload(struct objstore *s, struct cold_bucket *b, struct cold_plan *plan, struct failure *why)
{
	const size_t first = plan->next;
	struct pack_image image;
	enum fail result;

	image_init(&image);
	build_image(s, plan, &image);
	result = image.n > 0 ? upload_image(s, b, &image, why) : FAIL_NONE;
	image_finish(&image);
	if (result)
		plan->next = first;
	return result == FAIL_AGAIN ? FAIL_NONE : result;
}

/* Adopting. -------------------------------------------------------------------------------------------------------- */

/* Finds the rows of a downloaded pack.  False: it is not a pack of whole blobs. */
static bool index_image(struct pack_image *image)
{
	const struct view pack = buf_view(&image->bytes);
	size_t at = PACK_HEADER_LEN, len;
	struct oid id;

	if (pack.len < PACK_HEADER_LEN + OID_LEN || pack.len > COLD_FILE_LEN_MAX || !view_starts(pack, VIEW(MAGIC)))
		return false;
	for (; (len = pack_identify_blob(view_sub(pack, at, pack.len - OID_LEN - at), &id)) > 0; at += len)
		image_add_row(image, &id, at, len);
	return at == pack.len - OID_LEN;
}

/* A sweep drops the rows that no mail needs. */
static enum fail adopt_image(struct objstore *s, struct pack_image *image, struct cold_file *file, struct failure *why)
{
	struct pack *p = image_to_pack(s, image, file);
	enum fail result;

	p->cold->was_used = true;
	for (uint32_t row = 0; row < p->n; row++)
		cold_pack_hold(p, row);
	collector_lock_awaited(s);
	result = enlist(s, p, why);
	if (!result)
		result = supersede_copies(s, p, false, why);
	if (!result)
		log_pack("bucket-adopted", p);
	pack_unref(p);
	collector_unlock_awaited(s);
	housekeepers_sweep(s, false);
	return result;
}

enum fail cold_adopt(struct objstore *s, struct cold_bucket *b, const struct oid *name, struct failure *why)
{
	struct cold_file file = { .name = *name };
	struct pack_image image;
	enum fail result;

	image_init(&image);
	result = b->get(b, &file, &image.bytes, why);
	if (!result && !index_image(&image))
		result = fail_with(why, FAIL_CORRUPT, "it is not a pack of message bodies");
	if (!result)
		result = adopt_image(s, &image, &file, why);
	if (result)
		fail_prefix(why, "pack %s", oid_hex(name).s);
	image_finish(&image);
	return result;
}
