/* objstore/merge.c - merges small packs, because each pack costs an open file.
 *
 * A pack is small below half the maximum size.  From the smallest up, a pack is included while it is less than twice
 * the size of those included so far.  So a byte is copied once per doubling, and never again once its pack is large.
 * One merge reads at most MERGE_PACKS times the maximum size.
 *
 * Dropping unreachable objects takes a walk of the whole store.  A merge makes that walk only if the store is small by
 * comparison, and otherwise leaves them to a sweep. */
#include <stdlib.h>

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "objstore/repack.h"
#include "objstore/reserve.h"

#include "lib/base/banned.h"

#define MERGE_PACKS 2u
#define INPUTS_MIN  4u     /* so that there are fewer small packs afterwards: each class of objects may leave one */
#define WALK_RATIO  16u    /* objects in the store per merged object, up to which it is walked … */
#define WALK_FREE   50000u /* … and beyond this many */

struct pack_merge {
	struct objstore *store;
	struct pack **packs;
	size_t n_packs;
	struct pack_extent *extents;
	size_t n;
};

static int by_len(const void *a, const void *b)
{
	const struct pack *x = *(struct pack *const *)a, *y = *(struct pack *const *)b;

	return (x->len > y->len) - (x->len < y->len);
}

static bool is_small(const struct packs *packs, const struct pack *p)
{
	return !p->cold && p->len < packs->len_max / 2 && !pack_is_leaving(p);
}

static size_t count_small(const struct packs *packs)
{
	size_t n = 0;

	for (size_t i = 0; i < packs->list->n; i++)
		n += is_small(packs, packs->list->at[i]);
	return n;
}

static void choose_packs(struct pack_merge *m, const struct pack_list *l)
{
	struct packs *packs = &m->store->packs;
	uint64_t sum = 0, most = reserve_budget(&m->store->journal);
	size_t n = 0;

	if (most > MERGE_PACKS * packs->len_max)
		most = MERGE_PACKS * packs->len_max;
	m->packs = mem_array(l->n, sizeof(struct pack *));
	for (size_t i = 0; i < l->n; i++)
		if (is_small(packs, l->at[i]))
			m->packs[n++] = l->at[i];
	qsort(m->packs, n, sizeof(struct pack *), by_len);
	for (; m->n_packs < n; m->n_packs++) {
		uint64_t len = m->packs[m->n_packs]->len;

		if ((m->n_packs >= INPUTS_MIN && len >= 2 * sum) || sum + len > most)
			break;
		sum += len;
	}
}

static uint64_t count_objects(struct pack *const *packs, size_t n)
{
	uint64_t objects = 0;

	for (size_t i = 0; i < n; i++)
		objects += packs[i]->n;
	return objects;
}

static bool is_intact(const struct pack_extent *e)
{
	struct buf object;
	bool intact;

	buf_init(&object, OBJECT_LEN_MAX);
	intact = pack_read(e->pack, e->row, false, NULL, &object, NULL) == FAIL_NONE;
	buf_finish(&object);
	return intact;
}

static void list_extents(struct pack_merge *m)
{
	m->extents = mem_array(count_objects(m->packs, m->n_packs) + 1, sizeof(m->extents[0]));
	for (size_t k = 0; k < m->n_packs; k++) {
		size_t n;
		struct pack_extent *own = pack_list_extents(m->packs[k], &n);

		memcpy(m->extents + m->n, own, n * sizeof(own[0]));
		m->n += n;
		mem_free(own);
	}
}

/* An object is in two packs after a crash, or if a copy was damaged and it was stored again.  Keeps the first intact
 * copy, or else the last. */
static void drop_duplicates(struct pack_merge *m)
{
	enum { IS_KEPT = UINT8_MAX }; /* otherwise the mark counts the copies that are still to come */
	struct oid_set ids;
	size_t kept = 0;

	oid_set_init(&ids, rng_u64(m->store->rng));
	for (size_t i = 0; i < m->n; i++) {
		struct oid id = pack_id_at(m->extents[i].pack, m->extents[i].row);
		struct oid_slot *slot = oid_set_add(&ids, &id, NULL);

		if (slot->mark < IS_KEPT - 1)
			slot->mark++;
	}
	for (size_t i = 0; i < m->n; i++) {
		struct oid id = pack_id_at(m->extents[i].pack, m->extents[i].row);
		struct oid_slot *slot = oid_set_find(&ids, &id);

		if (slot->mark == IS_KEPT || (--slot->mark > 0 && !is_intact(&m->extents[i])))
			continue;
		slot->mark = IS_KEPT;
		m->extents[kept++] = m->extents[i];
	}
	m->n = kept;
	oid_set_finish(&ids);
}

static enum fail replace_packs(struct pack_merge *m, struct mark *live, struct failure *why)
{
	struct repack r = { .store = m->store, .live = live };
	enum fail result;

	list_extents(m);
	drop_duplicates(m);
	result = repack_copy(&r, m->extents, m->n, why);
	for (size_t i = 0; i < m->n_packs && !result; i++)
		packs_remove(&m->store->packs, m->packs[i]);
	mem_free(m->extents);
	return result;
}

static enum fail merge_chosen(struct pack_merge *m, const struct pack_list *l, struct failure *why)
{
	struct objstore *s = m->store;
	struct roots roots;
	struct mark mark;
	enum fail result;

	if (count_objects(l->at, l->n) > WALK_FREE + WALK_RATIO * count_objects(m->packs, m->n_packs)) {
		housekeepers_sweep(s, false);
		return replace_packs(m, NULL, why);
	}
	roots_take(s, &roots); /* (M1) in repack.c */
	mark_init(&mark, s, true);
	mark_kept(&mark, &roots);
	result = replace_packs(m, mark.blind ? NULL : &mark, why); /* objects below damage only look dead */
	mark_finish(&mark);
	roots_finish(&roots);
	return result;
}

enum fail merge_packs(struct objstore *s, bool *more, struct failure *why)
{
	size_t before = count_small(&s->packs), after;
	struct pack_merge m = { .store = s };
	enum fail result = FAIL_NONE;
	struct pack_list *l;

	*more = false;
	if (before < PACKS_MAX)
		return FAIL_NONE;
	l = packs_hold(&s->packs);
	choose_packs(&m, l);
	if (m.n_packs > 1)
		result = merge_chosen(&m, l, why);
	mem_free(m.packs);
	packs_let_go(&l);
	after = count_small(&s->packs);
	*more = !result && after < before && after >= PACKS_MAX;
	if (result != FAIL_CORRUPT)
		return result;
	log_say(LOG_ERROR, "packs-not-merged", "error", why->text, NULL); /* a damaged idx, which fsck reports */
	return FAIL_NONE;
}
