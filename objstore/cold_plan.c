/* objstore/cold_plan.c - chooses the bodies that go to the bucket: the oldest, by INTERNALDATE (cold_tier.h).
 *
 * An upload drops no object, so this walk needs no lock and may be out of date.  A blob stays if anything but a message
 * names it: records and queued mail must not depend on the bucket. */
#include <stdlib.h>

#include "lib/base/limits.h"
#include "objstore/cold_tier.h"
#include "objstore/promise.h"
#include "objstore/repack.h"

#include "lib/base/banned.h"

#define DEPTH_MAX 17u /* of trees; ours are at most 15 deep */

/* A blob's rank is its message's date, plus 1; or one of these.  The highest counts. */
#define RANK_NONE  0u
#define RANK_STAYS UINT32_MAX

struct body_walk {
	struct objstore *store;
	struct pack_list *packs;
	uint32_t **ranks; /* by the slot of a local pack, and by row; NULL: all are RANK_NONE */
	int64_t now_s;
};

struct ranked_body {
	struct pack_extent extent;
	uint32_t rank;
};

/* Returns the number after `key` in an entry's name; 0 if there is none, or it is negative. */
static uint64_t number_in(struct view name, struct view key)
{
	const size_t at = view_search(name, 0, key);
	struct view rest = at == SIZE_MAX ? VIEW_NONE : view_from(name, at + key.len);
	uint64_t number;

	return view_decimal(view_cut(&rest, ','), INT64_MAX, &number) ? number : 0;
}

static uint32_t rank_of(const struct body_walk *w, const struct tree_entry *e, uint32_t of_parent)
{
	const bool is_collection = view_starts(e->name, VIEW("%2F")); /* a calendar or an address book */

	if (of_parent == RANK_STAYS || tree_entry_is_attachment(e) || is_collection)
		return RANK_STAYS;
	if (!e->is_tree &&
	    (!tree_entry_is_body(e) || pack_class_of(OBJECT_BLOB, number_in(e->name, VIEW(",S="))) != PACK_BULK))
		return RANK_STAYS;
	if (!tree_entry_is_message(e))
		return of_parent;
	return (uint32_t)(reads_credible_date((int64_t)number_in(e->name, VIEW(",D=")), w->now_s) + 1);
}

static void note_rank(struct body_walk *w, const struct oid *id, uint32_t rank)
{
	for (struct pack_search found = pack_search_begin(w->packs, id); pack_search_next(&found);) {
		uint32_t **ranks = &w->ranks[found.pack->slot];

		if (found.pack->cold || !pack_still_has(found.pack, found.row))
			continue;
		if (!*ranks)
			*ranks = mem_array(found.pack->n, sizeof(uint32_t));
		if (rank > (*ranks)[found.row])
			(*ranks)[found.row] = rank;
		return;
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it */
static void rank_tree(struct body_walk *w, const struct oid *id, uint32_t rank, unsigned depth)
{
	struct tree_entry e;
	struct buf tree;
	bool bad = false;

	buf_init(&tree, TREE_LEN_MAX);
	if (depth > DEPTH_MAX || objstore_read_local(w->store, id, NULL, &tree, NULL))
		buf_clear(&tree);
	for (struct view rest = buf_view(&tree); tree_next(&rest, &e, &bad);)
		if (e.is_tree)
			rank_tree(w, &e.id, rank_of(w, &e, rank), depth + 1);
		else
			note_rank(w, &e.id, rank_of(w, &e, rank));
	buf_finish(&tree);
}

static void rank_ref(struct body_walk *w, const char *ref)
{
	const bool is_mail = view_starts(view_str(ref), VIEW(OBJSTORE_MAIL));
	struct commit commit;
	struct buf bytes;
	struct oid tip;

	if (ref_is_partial(ref) || !objstore_pin_ref(w->store, ref, PIN_REQUEST, &tip))
		return;
	buf_init(&bytes, COMMIT_LEN_MAX);
	if (!objstore_read_local(w->store, &tip, NULL, &bytes, NULL) && !commit_parse(buf_view(&bytes), &commit, NULL))
		rank_tree(w, &commit.tree, is_mail ? RANK_NONE : RANK_STAYS, 0);
	buf_finish(&bytes);
	objstore_unpin(w->store, &tip, PIN_REQUEST);
}

/* Appends a struct ranked_body for each body of the pack that may go, and returns their bytes. */
static uint64_t list_bodies(struct pack *p, const uint32_t *ranks, struct buf *bodies)
{
	uint64_t bytes = 0;
	size_t n;
	struct pack_extent *all = pack_list_extents(p, &n);

	for (size_t i = 0; i < n; i++) {
		const struct ranked_body body = { all[i], ranks[all[i].row] };

		if (body.rank == RANK_NONE || body.rank == RANK_STAYS)
			continue;
		buf_put(bodies, view_of(&body, sizeof(body)));
		bytes += body.extent.len;
	}
	mem_free(all);
	return bytes;
}

static int by_position(const void *a, const void *b)
{
	const struct pack_extent *x = a, *y = b; /* the first member */

	if (x->pack != y->pack)
		return x->pack->slot < y->pack->slot ? -1 : 1;
	return (x->offset > y->offset) - (x->offset < y->offset);
}

static int by_rank(const void *a, const void *b)
{
	const struct ranked_body *x = a, *y = b;

	return x->rank == y->rank ? by_position(a, b) : x->rank < y->rank ? -1 : 1;
}

/* They are uploaded pack by pack, so that each local pack is rewritten only a few times. */
static void choose_oldest(struct ranked_body *bodies, size_t n, uint64_t staying, struct cold_plan *plan)
{
	size_t chosen = 0;

	qsort(bodies, n, sizeof(bodies[0]), by_rank);
	while (chosen < n && plan->staying > staying)
		plan->staying -= bodies[chosen++].extent.len;
	qsort(bodies, chosen, sizeof(bodies[0]), by_position);
	for (size_t i = 0; i < chosen; i++) {
		const struct oid id = pack_id_at(bodies[i].extent.pack, bodies[i].extent.row);

		oid_list_add(&plan->ids, &id);
	}
}

void cold_plan_make(struct objstore *s, uint64_t staying, struct cold_plan *out)
{
	struct body_walk w = { s, packs_hold_indexes(&s->packs), NULL, clock_unix_s(s->cold->clock) };
	struct refs_snapshot refs;
	struct buf bodies;

	*out = (struct cold_plan){ 0 };
	w.ranks = mem_array(w.packs->n_slots + 1, sizeof(w.ranks[0]));
	refs_snapshot_take(s->refs, &refs);
	for (size_t i = 0; i < refs.n; i++)
		rank_ref(&w, refs.at[i].name);
	refs_snapshot_finish(&refs);
	buf_init(&bodies, SIZE_MAX);
	for (size_t slot = 0; slot < w.packs->n_slots; slot++) {
		if (w.ranks[slot])
			out->staying += list_bodies(w.packs->slots[slot], w.ranks[slot], &bodies);
		mem_free(w.ranks[slot]);
	}
	if (bodies.len > 0)
		choose_oldest((struct ranked_body *)bodies.at, bodies.len / sizeof(struct ranked_body), staying, out);
	buf_finish(&bodies);
	mem_free(w.ranks);
	packs_let_go(&w.packs);
}
