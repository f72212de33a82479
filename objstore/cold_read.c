/* objstore/cold_read.c - reads one object from a cold pack, with one request (cold_tier.h).
 *
 * The request is widened to whole windows: neighbours in a pack are usually neighbours in a mailbox.
 *
 * After a failure, reads fail at once for a while.  Clients then get their answer, or a peer's copy, without delay.  It
 * is also how an event loop learns that the job which was to read for it has failed. */
#include "lib/base/log.h"
#include "objstore/cold_tier.h"

#include "lib/base/banned.h"

#define WINDOW_LEN (256u << 10) /* bytes */
#define PAUSE_MS   60000        /* after a failure; a survey that succeeds ends it sooner */

/* A row, with a reference to its pack's index. */
struct cold_place {
	struct pack *pack;
	uint32_t row;
};

/* Prefers a copy that is not known to be damaged.  False: no cold pack has the object. */
static bool find_place(struct packs *packs, const struct oid *id, struct cold_place *out)
{
	struct pack_list *l = packs_hold(packs);

	*out = (struct cold_place){ 0 };
	for (struct pack_search found = pack_search_begin(l, id); l->n_cold > 0 && pack_search_next(&found);)
		if (found.pack->cold && pack_still_has(found.pack, found.row) &&
		    (!out->pack || cold_pack_is_readable(found.pack, found.row)))
			*out = (struct cold_place){ found.pack, found.row };
	if (out->pack)
		pack_index_ref(out->pack);
	packs_let_go(&l);
	return out->pack;
}

bool cold_has(struct objstore *s, const struct oid *id)
{
	struct cold_place place;

	if (!find_place(&s->packs, id, &place))
		return false;
	pack_index_unref(place.pack);
	return true;
}

bool objstore_is_cold(struct objstore *s, const struct oid *id)
{
	struct cold_place place;
	bool is_readable;

	if (!find_place(&s->packs, id, &place))
		return false;
	is_readable = cold_pack_is_readable(place.pack, place.row);
	pack_index_unref(place.pack);
	return is_readable;
}

void objstore_cold_drop_cache(struct objstore *s)
{
	cold_cache_forget(&s->cold->cache, NULL);
}

enum fail cold_fail_unconfigured(struct failure *why)
{
	return fail_with(why, FAIL_LATER, "mail is in a bucket, but the bucket's settings are missing or damaged");
}

/* Clients see this text, so it names no host. */
static enum fail fail_unavailable(struct failure *why)
{
	return fail_with(why, FAIL_LATER, "the storage for older mail is unavailable; try again later");
}

static enum fail fail_damaged(const struct cold_place *place, struct failure *why)
{
	const struct oid id = pack_id_at(place->pack, place->row);

	return fail_with(why, FAIL_CORRUPT, "object %s is damaged or missing in the bucket, in pack %s", oid_hex(&id).s,
			 oid_hex(&place->pack->name).s);
}

/* Returns the bucket, or NULL if it has failed lately. */
static struct cold_bucket *usable_bucket(struct cold_tier *t)
{
	struct cold_bucket *b;

	pthread_mutex_lock(&t->lock);
	b = t->read_failure.class && t->clock->steady_ms(t->clock) - t->read_failed_ms < PAUSE_MS ? NULL : t->bucket;
	pthread_mutex_unlock(&t->lock);
	return b;
}

static void note_request(struct cold_tier *t, enum fail result, const struct failure *why)
{
	const bool is_down = result && result != FAIL_NOTFOUND && result != FAIL_CORRUPT;

	if (result)
		log_say(LOG_WARN, "bucket-read-failed", "error", why->text, NULL);
	pthread_mutex_lock(&t->lock);
	t->reads++;
	t->read_failure = is_down ? *why : (struct failure){ FAIL_NONE };
	t->read_failed_ms = t->clock->steady_ms(t->clock);
	t->is_surveyed &= !result;
	pthread_mutex_unlock(&t->lock);
}

/* Requests the windows that hold the entry, caches them, and appends the entry. */
static enum fail request_entry(struct cold_tier *t, struct cold_bucket *b, const struct cold_place *place,
			       uint64_t window_len, struct buf *entry)
{
	const struct pack *p = place->pack;
	const uint64_t at = pack_offset_at(p, place->row), len = p->cold->lens[place->row];
	const uint64_t from = at / window_len * window_len, to = (at + len + window_len - 1) / window_len * window_len;
	struct jobs *pool = jobs_begin_long_wait();
	struct failure why;
	struct buf range;
	enum fail result;

	buf_init(&range, SIZE_MAX);
	result = b->read(b, &p->cold->file, from, (size_t)((to < p->len ? to : p->len) - from), &range, &why);
	jobs_end_long_wait(pool);
	note_request(t, result, &why);
	if (!result) {
		cold_cache_add(&t->cache, &p->name, from, buf_view(&range));
		buf_put(entry, view_sub(buf_view(&range), (size_t)(at - from), (size_t)len));
	}
	buf_finish(&range);
	return result;
}

static enum fail load_entry(struct cold_tier *t, const struct cold_place *place, enum read_patience patience,
			    struct buf *entry, struct failure *why)
{
	struct pack *p = place->pack;
	struct cold_bucket *b;
	enum fail result;

	if (!cold_pack_is_readable(p, place->row))
		return fail_damaged(place, why);
	if (cold_cache_copy(&t->cache, &p->name, pack_offset_at(p, place->row), p->cold->lens[place->row], entry))
		return FAIL_NONE;
	b = usable_bucket(t);
	if (!b || patience == READ_DISK)
		return fail_unavailable(why);
	if (patience == READ_NOWAIT)
		return fail_with(why, FAIL_AGAIN, "the object is in the bucket");
	result = request_entry(t, b, place, WINDOW_LEN, entry);
	if (result == FAIL_CORRUPT) /* perhaps only a neighbour is */
		result = request_entry(t, b, place, 1, entry);
	if (result == FAIL_CORRUPT)
		cold_pack_note_read(p, place->row, false);
	else if (result == FAIL_NOTFOUND)
		p->cold->is_missing = true;
	else
		return result ? fail_unavailable(why) : FAIL_NONE;
	return fail_damaged(place, why);
}

enum fail cold_read(struct objstore *s, const struct oid *id, enum read_patience patience, struct buf *out,
		    struct failure *why)
{
	struct cold_place place;
	struct buf entry;
	enum fail result;

	if (!find_place(&s->packs, id, &place))
		return fail_with(why, FAIL_NOTFOUND, "no object %s", oid_hex(id).s);
	buf_init(&entry, SIZE_MAX);
	result = load_entry(s->cold, &place, patience, &entry, why);
	if (!result && (result = pack_decode_blob(place.pack, place.row, buf_view(&entry), out, why)) == FAIL_CORRUPT)
		cold_pack_note_read(place.pack, place.row, false);
	if (result && !pack_still_has(place.pack, place.row))
		result = fail_with(why, FAIL_NOTFOUND, "no object %s", oid_hex(id).s);
	buf_finish(&entry);
	pack_index_unref(place.pack);
	return result;
}
