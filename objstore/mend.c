/* objstore/mend.c - packs in which damage was met are written anew.
 *
 * What is sound goes over.  An object that is not stays behind if a sound copy of it is in another pack, as when a peer gave
 * one, or if nothing reaches it.  One that is lost for good goes over as it is: its octets may be all there is of it, and
 * the sum that it has tells everybody.
 *
 * (N1) A pack is dropped when all that is to go over is in a synced one. */
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "objstore/repack.h"

#include "lib/base/banned.h"

struct mending {
	struct objstore *store;
	struct pack *pack;
	const struct mark *mark;
	struct pack_extent *extents; /* that go over */
	size_t n;
	uint32_t lost, left; /* entries that go over damaged; that stay behind */
	struct buf octets;
};

/* Reads all of the pack, and decides what goes over. */
static void choose(struct mending *m)
{
	size_t n;

	m->extents = pack_list_extents(m->pack, &n);
	for (size_t k = 0; k < n; k++) {
		struct oid id = pack_id_at(m->pack, m->extents[k].row);
		bool sound;

		collector_drain(m->store, NULL); /* it does not rely on damaged copies, which alone are dropped */
		buf_clear(&m->octets);
		sound = pack_read(m->pack, m->extents[k].row, false, NULL, &m->octets, NULL) == FAIL_NONE;
		if (!sound && (packs_have_elsewhere(&m->store->packs, m->pack, &id, &m->octets) ||
			       (!m->mark->blind && mark_kind_of(m->mark, &id) == MARK_NONE))) {
			m->left++;
			continue;
		}
		m->lost += !sound;
		m->extents[m->n++] = m->extents[k]; /* behind what is read */
	}
}

static enum fail mend_pack(struct objstore *s, struct pack *pack, const struct mark *mark, struct failure *why)
{
	struct mending m = { .store = s, .pack = pack, .mark = mark };
	struct log_line line;
	enum fail result = FAIL_NONE;

	buf_init(&m.octets, 2 * (size_t)OBJECT_LEN_MAX);
	choose(&m);
	if (m.left || !m.lost) { /* else it would be damaged as it is */
		log_begin(&line, LOG_INFO, "pack-mended");
		log_text(&line, "pack", oid_hex(&pack->name).s);
		log_number(&line, "dropped", m.left);
		log_number(&line, "lost", m.lost);
		result = repack_move(&(struct repack){ .store = s, .repairs = true }, pack, m.extents, m.n, why); /* (N1) */
		if (result == FAIL_NONE)
			log_end(&line);
	}
	mem_free(m.extents);
	buf_finish(&m.octets);
	return result;
}

static void take_roots_again(struct objstore *s, struct roots *r, void *ctx)
{
	(void)ctx;
	roots_take(s, r);
}

static enum fail mend_all(struct objstore *s, struct failure *why)
{
	size_t n;
	struct pack **all = packs_hold_each(&s->packs, &n);
	struct roots roots;
	struct mark mark;
	enum fail result = FAIL_NONE;

	roots_take(s, &roots);
	mark_init(&mark, s, true);
	(void)collector_mark_ahead(&mark, &roots, take_roots_again, NULL);
	mark_kept(&mark, &roots);
	for (size_t i = 0; i < n; i++) {
		if (!result && pack_is_damaged(all[i]))
			result = mend_pack(s, all[i], &mark, why);
		pack_unref(all[i]);
	}
	mark_finish(&mark);
	roots_finish(&roots);
	mem_free(all);
	return result;
}

static bool is_in_another_pack(const struct pack_list *packs, const struct pack *pack, const struct oid *id)
{
	for (struct pack_search found = pack_search_begin(packs, id); pack_search_next(&found);)
		if (found.pack != pack && pack_still_has(found.pack, found.row))
			return true;
	return false;
}

/* A restart forgets which packs are damaged, and reads may find only the good copy that a repair has added.  So this
 * reads every object that is stored twice, which marks those packs again. */
static void check_duplicates(struct objstore *s)
{
	size_t n;
	struct pack **all = packs_hold_each(&s->packs, &n);
	struct pack_list *packs = packs_hold(&s->packs);
	struct buf object;

	buf_init(&object, OBJECT_LEN_MAX);
	for (size_t i = 0; i < n; i++) {
		for (uint32_t row = 0; row < all[i]->n && !all[i]->cold && !pack_is_damaged(all[i]); row++) {
			const struct oid id = pack_id_at(all[i], row);

			buf_clear(&object);
			if (pack_still_has(all[i], row) && is_in_another_pack(packs, all[i], &id))
				(void)!pack_read(all[i], row, false, NULL, &object, NULL);
		}
		pack_unref(all[i]);
	}
	buf_finish(&object);
	packs_let_go(&packs);
	mem_free(all);
}

enum fail objstore_mend(struct objstore *s, struct failure *why)
{
	struct oid restored;
	bool restoring = objstore_ref(s, RESTORE_REF, &restored);
	struct failure own;
	enum fail result;

	if (!why)
		why = &own;
	result = collect_now(s, why);
	if (!result && restoring)
		result = restore_end(s, &restored, why);
	if (!result && restoring)
		result = collect_now(s, why); /* or git would still see the ref */
	if (!result)
		check_duplicates(s);
	if (result || !packs_any_damaged(&s->packs))
		return result;
	collector_lock_awaited(s);
	result = mend_all(s, why);
	collector_unlock_awaited(s);
	if (result)
		log_say(LOG_ERROR, "pack-not-mended", "error", why->text, NULL);
	return result;
}
