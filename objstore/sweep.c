/* objstore/sweep.c - chooses the packs that a sweep or an erasure rewrites.
 *
 * Packs are rewritten one at a time (repack.c), so the free space needed does not depend on how many there are. */
#include <stdlib.h>

#include "lib/base/limits.h"
#include "objstore/cold_pack.h"
#include "objstore/garbage.h"
#include "objstore/repack.h"
#include "objstore/reserve.h"
#include "objstore/spares.h"

#include "lib/base/banned.h"

#define DELETED_SHARE 8u  /* a pack is rewritten when 1/n of it is deleted … */
#define LEAST_SHARE   32u /* … and 1/n of a reserve piece or a full pack; that alone if space is low */

/* Bytes of a pack that are not current mail. */
struct content {
	uint64_t history, deleted;
	uint64_t kept; /* messages that only history references */
	bool evicted;  /* an evicted body is among the deleted */
};

static struct content look_into(struct pack *p, const struct mark *m)
{
	size_t n;
	struct pack_extent *all = pack_list_extents(p, &n);
	struct content c = { 0 };

	for (size_t i = 0; i < n; i++) {
		struct oid id = pack_id_at(p, all[i].row);
		enum mark_kind kind = mark_kind_of(m, &id);

		c.deleted += kind == MARK_NONE ? all[i].len : 0;
		c.evicted |= kind == MARK_NONE && mark_is_evicted(m, &id);
		c.history += kind == MARK_OLDER || kind == MARK_OLDER_FILE ? all[i].len : 0;
		c.kept += kind == MARK_OLDER_FILE ? all[i].len : 0;
	}
	mem_free(all);
	return c;
}

/* The rest is downloaded later (cold_tier.h). */
static enum fail drop_cold_rows(struct pack *p, const struct mark *m, struct failure *why)
{
	if (m->erasure) {
		m->erasure->has_cold = true;
		p->cold->has_erased = true;
	}
	for (uint32_t row = 0; row < p->n; row++) {
		struct oid id = pack_id_at(p, row);

		if (mark_kind_of(m, &id) == MARK_NONE)
			cold_pack_drop(p, row);
	}
	return cold_pack_save(p, why);
}

static enum fail rewrite_pack(struct objstore *s, struct pack *p, struct mark *m, struct failure *why)
{
	if (p->cold)
		return drop_cold_rows(p, m, why);
	return repack_move_all(&(struct repack){ .store = s, .live = m }, p, why);
}

static bool is_much(const struct objstore *s, uint64_t octets, uint64_t of)
{
	uint64_t unit = s->journal.piece_len < s->packs.len_max ? s->journal.piece_len : s->packs.len_max;

	return octets && octets >= unit / LEAST_SHARE && octets >= of / DELETED_SHARE;
}

/* An oversized pack is left to split.c, which can pause, unless its space is needed now. */
static bool is_worth_rewriting(const struct objstore *s, const struct pack *p, uint64_t deleted, bool is_short)
{
	if (p->cold)
		return deleted > 0 && deleted >= p->cold->bytes / DELETED_SHARE;
	if (pack_is_oversized(&s->packs, p) && !is_short)
		return false;
	return pack_is_leaving(p) || is_much(s, deleted, is_short ? 0 : p->len);
}

/* A pack's space is freed only when its file is closed. */
static void let_go_of(struct objstore *s, struct pack *p)
{
	pack_unref(p);
	reserve_refill(&s->journal);
}

struct candidate {
	struct pack *pack;
	struct content content;
};

static int by_deleted_share(const void *a, const void *b)
{
	const struct candidate *x = a, *y = b;
	double of_x = (double)x->content.deleted / (double)x->pack->len;
	double of_y = (double)y->content.deleted / (double)y->pack->len;

	return (of_x < of_y) - (of_x > of_y);
}

/* Returns the packs, those first that free the most per byte written.  The caller releases each and frees the array. */
static struct candidate *list_candidates(struct objstore *s, struct mark *m, size_t *n)
{
	struct pack **packs = packs_hold_each(&s->packs, n);
	struct candidate *all = mem_array(*n + 1, sizeof(*all));

	for (size_t i = 0; i < *n; i++) {
		all[i] = (struct candidate){ packs[i], look_into(packs[i], m) };
		collector_drain(s, m);
	}
	mem_free(packs);
	qsort(all, *n, sizeof(*all), by_deleted_share);
	return all;
}

enum fail sweep_packs(struct objstore *s, struct mark *m, bool *heavy, struct failure *why)
{
	bool is_short = spares_are_short(&s->journal);
	struct content sum = { 0 };
	uint64_t octets = 0;
	enum fail result = FAIL_NONE;
	size_t n;
	struct candidate *all = list_candidates(s, m, &n);

	for (size_t i = 0; i < n; i++) {
		struct pack *p = all[i].pack;
		const struct content *c = &all[i].content;

		octets += p->cold ? c->kept : p->len;
		sum.history += p->cold ? 0 : c->history;
		sum.kept += c->kept;
		if (!result && (c->evicted || is_worth_rewriting(s, p, c->deleted, is_short)))
			result = rewrite_pack(s, p, m, why);
		else if (!p->cold)
			sum.deleted += c->deleted;
		let_go_of(s, p);
		collector_drain(s, m);
	}
	mem_free(all);
	*heavy = is_much(s, sum.kept, octets);
	__atomic_store_n(&s->history_octets, sum.history, __ATOMIC_RELAXED);
	__atomic_store_n(&s->deleted_octets, sum.deleted, __ATOMIC_RELAXED);
	return result;
}

/* Adds the names of the packs whose idx lists the object.  That includes entries which have moved: their bytes, or the
 * first of them, may still be in the file. */
static void note_holders(const struct pack_list *l, const struct oid *id, struct oid_set *names)
{
	for (struct pack_search found = pack_search_begin(l, id); pack_search_next(&found);)
		oid_set_add(names, &found.pack->name, NULL);
}

static void find_holders(struct objstore *s, const struct oid_set *ids, struct oid_set *names)
{
	struct pack_list *l = packs_hold(&s->packs);

	for (size_t i = 0; i < ids->room; i++)
		if (ids->slots[i].used && !ids->slots[i].mark)
			note_holders(l, &ids->slots[i].id, names);
	packs_let_go(&l);
}

static bool is_commit_by(const struct pack_extent *e, struct view author, struct buf *bytes)
{
	enum object_type type;
	struct commit c;

	buf_clear(bytes);
	return e->len <= PACK_COMMIT_ENTRY_MAX && pack_read(e->pack, e->row, false, &type, bytes, NULL) == FAIL_NONE &&
	       type == OBJECT_COMMIT && commit_parse(buf_view(bytes), &c, NULL) == FAIL_NONE &&
	       view_equal(view_cut(&c.author, ' '), author);
}

/* A commit that has dropped out of its ref's log still has the subject of a message, and is in another pack than it. */
static void add_unreachable_commits(struct pack *p, struct mark *m)
{
	size_t n;
	struct pack_extent *all = pack_list_extents(p, &n);
	struct buf bytes;

	buf_init(&bytes, COMMIT_LEN_MAX);
	for (size_t i = 0; i < n; i++) {
		struct oid id = pack_id_at(p, all[i].row);

		if (mark_kind_of(m, &id) == MARK_NONE && is_commit_by(&all[i], m->erasure->author, &bytes))
			oid_set_add(&m->erasure->ids, &id, NULL);
	}
	buf_finish(&bytes);
	mem_free(all);
}

enum fail erase_from_packs(struct objstore *s, struct mark *m, struct failure *why)
{
	enum fail result = FAIL_NONE;
	struct oid_set holders;
	size_t n;
	struct pack **all = packs_hold_each(&s->packs, &n);

	for (size_t i = 0; i < n && m->erasure->author.len > 0 && !m->erasure->past; i++) {
		add_unreachable_commits(all[i], m);
		collector_drain(s, m);
	}
	oid_set_init(&holders, rng_u64(s->rng));
	if (m->erasure->past)
		garbage_find_packs(m, &holders);
	find_holders(s, &m->erasure->ids, &holders);
	for (size_t i = 0; i < n; i++) {
		if (!result && oid_set_find(&holders, &all[i]->name))
			result = rewrite_pack(s, all[i], m, why);
		let_go_of(s, all[i]);
		collector_drain(s, m);
	}
	oid_set_finish(&holders);
	mem_free(all);
	return result;
}
