/* objstore/evict.c - drops bodies that trees still name (evict.h).
 *
 * An eviction is a sweep, followed by a second pass over the packs in which the chosen bodies count as unmarked.
 *
 * (X1) Bodies are dropped from packs only, and no collection runs between the choice and the last drop.  So a change
 *      that the choice did not see still has its bodies in the journal, and the next collection packs them.
 * (X2) A blob stays if anything but a body's entry names it: a queued message may equal its copy in Sent.  So does a
 *      blob that is pinned, or that an import or an upload has stored ahead of the change that will name it.
 * (X3) No progress is recorded.  After a crash, each chosen body is either intact or promised. */
#include "objstore/evict.h"

#include <assert.h>
#include <stdlib.h>
#include <uthash.h>

#include "lib/base/limits.h"
#include "objstore/bound.h"
#include "objstore/promise.h"
#include "objstore/repack.h"

#include "lib/base/banned.h"

#define UNWANTED_STAYS_MS 86400000 /* after a read, a body is treated as wanted for so long */
#define SESSION_MS        3600000  /* bodies that were used within this time count as used together */
#define READ_ENDS_MS      10000    /* a body in use that was read so lately will be free in a moment */
#define IDX_ROW_LEN       28u      /* bytes of an object in an idx file */

struct offer {
	UT_hash_handle hh;
	struct oid id;
	int64_t date_s;
	unsigned priority; /* 0: the policy does not want it */
	bool wanted;       /* by the policy, or for a recent read */
	bool chosen;
	uint64_t bytes; /* in packs */
	struct last_read read;
	int64_t used_ms;    /* its read or its date, whichever is later */
	int64_t session_ms; /* the latest used_ms of the bodies that were used together with it */
};

struct eviction {
	struct mark *mark;
	struct offer *offers;
	struct oid_set kept;
	int64_t now_ms;
};

void eviction_offer(struct eviction *e, const struct oid *body, int64_t date_s, unsigned priority)
{
	struct offer *o;

	if (!packs_have(&e->mark->store->packs, body))
		return;
	HASH_FIND(hh, e->offers, body->at, OID_LEN, o);
	if (!o) {
		o = mem_zalloc(sizeof(*o));
		o->id = *body;
		HASH_ADD(hh, e->offers, id.at, OID_LEN, o);
	}
	date_s = reads_credible_date(date_s, e->now_ms / 1000);
	o->date_s = date_s > o->date_s ? date_s : o->date_s;
	o->priority = priority > o->priority ? priority : o->priority;
}

/* Adds the blobs of a tree to e->kept, and its trees to `below`. */
static void keep_entries(struct eviction *e, struct view tree, struct oid_list *below)
{
	struct tree_entry entry;
	bool bad = false, added;

	while (tree_next(&tree, &entry, &bad)) {
		oid_set_add(&e->kept, &entry.id, &added);
		if (added && entry.is_tree)
			oid_list_add(below, &entry.id);
	}
}

enum fail eviction_keep(struct eviction *e, const struct oid *id, bool is_tree, struct failure *why)
{
	struct oid_list below = { 0 };
	enum fail result = FAIL_NONE;
	struct buf tree;

	oid_set_add(&e->kept, id, NULL);
	if (!is_tree)
		return FAIL_NONE;
	buf_init(&tree, OBJECT_LEN_MAX);
	oid_list_add(&below, id);
	while (below.n > 0 && !result) {
		enum object_type type;

		buf_clear(&tree);
		result = objstore_read(e->mark->store, &below.at[--below.n], &type, &tree, why);
		if (!result && type == OBJECT_TREE)
			keep_entries(e, buf_view(&tree), &below);
	}
	buf_finish(&tree);
	oid_list_finish(&below);
	return result;
}

/* (X2).  A pin may precede the change that brings its object. */
static enum fail keep_pinned(struct eviction *e, struct failure *why)
{
	struct objstore *s = e->mark->store;
	enum fail result = FAIL_NONE;
	size_t n;
	struct pinned *pins = pins_list(&s->pins, false, &n);

	for (size_t i = 0; i < n && !result; i++)
		result = eviction_keep(e, &pins[i].id, pins[i].is_staged && objstore_has(s, &pins[i].id), why);
	mem_free(pins);
	return result;
}

/* (X2) */
static enum fail keep_attachments(struct eviction *e, struct failure *why)
{
	const struct oid_list *trees = &e->mark->attachments;
	enum fail result = FAIL_NONE;

	for (size_t i = 0; i < trees->n && !result; i++)
		result = eviction_keep(e, &trees->at[i], true, why);
	return result;
}

/* Choosing. -------------------------------------------------------------------------------------------------------- */

static void measure_pack(struct eviction *e, struct pack *p, struct eviction_result *out)
{
	size_t n;
	struct pack_extent *all = pack_list_extents(p, &n);

	for (size_t i = 0; i < n; i++) {
		struct oid id = pack_id_at(p, all[i].row);
		struct offer *o;

		HASH_FIND(hh, e->offers, id.at, OID_LEN, o);
		if (oid_set_find(&e->kept, &id))
			out->unconfirmed_bytes += all[i].len;
		else if (o && !mark_is_essential(e->mark, &id))
			o->bytes += all[i].len + IDX_ROW_LEN;
	}
	mem_free(all);
}

/* Sets `bytes` in the offers that may be taken. */
static void measure_offers(struct eviction *e, struct eviction_result *out)
{
	struct pack_list *l = packs_hold(&e->mark->store->packs);

	for (size_t i = 0; i < l->n; i++)
		measure_pack(e, l->at[i], out);
	packs_let_go(&l);
}

/* Of the pieces of one message, the attachments go before the text. */
static int by_worth(const void *a, const void *b)
{
	const struct offer *x = *(struct offer *const *)a, *y = *(struct offer *const *)b;

	if (x->wanted != y->wanted)
		return x->wanted - y->wanted;
	if (x->session_ms != y->session_ms)
		return x->session_ms < y->session_ms ? -1 : 1;
	if (x->priority != y->priority)
		return x->priority < y->priority ? -1 : 1;
	if (x->used_ms != y->used_ms)
		return x->used_ms < y->used_ms ? -1 : 1;
	return (x->bytes < y->bytes) - (x->bytes > y->bytes);
}

/* Takes offers that are sorted with session_ms equal to used_ms.  Sessions are counted back from the latest use, so
 * that no fixed boundary splits a burst of reads. */
static void group_sessions(struct offer **ranked, size_t n)
{
	for (size_t i = n; i > 1; i--) {
		const struct offer *later = ranked[i - 1];
		struct offer *o = ranked[i - 2];

		if (o->wanted == later->wanted && later->session_ms - o->used_ms < SESSION_MS)
			o->session_ms = later->session_ms;
	}
}

/* Returns the offers that may be taken, in the order of eviction; the caller frees the array. */
static struct offer **rank_offers(struct eviction *e, size_t *n, struct eviction_result *out)
{
	struct offer **ranked = mem_array(HASH_COUNT(e->offers) + 1, sizeof(struct offer *));

	*n = 0;
	for (struct offer *o = e->offers; o; o = o->hh.next) {
		o->read = reads_last(&e->mark->store->reads, &o->id);
		o->used_ms = o->read.at_ms > o->date_s * 1000 ? o->read.at_ms : o->date_s * 1000;
		o->session_ms = o->used_ms;
		o->wanted = o->priority > 0 || (o->read.at_ms > 0 && e->now_ms - o->read.at_ms < UNWANTED_STAYS_MS);
		if (o->read.in_use)
			out->in_use_bytes += o->bytes;
		if (o->bytes > 0 && (!o->read.in_use || e->now_ms - o->read.at_ms < READ_ENDS_MS))
			ranked[(*n)++] = o;
	}
	qsort(ranked, *n, sizeof(struct offer *), by_worth);
	group_sessions(ranked, *n);
	qsort(ranked, *n, sizeof(struct offer *), by_worth);
	return ranked;
}

/* Chooses offers in their order until they free `excess` bytes, then spares those that a later, larger one has made
 * needless. */
static void choose_enough(struct offer **ranked, size_t n, uint64_t excess)
{
	uint64_t bytes = 0;
	size_t end = 0;

	while (end < n && bytes < excess)
		bytes += ranked[end++]->bytes;
	while (end > 0) {
		struct offer *o = ranked[--end];

		o->chosen = bytes - o->bytes < excess;
		if (!o->chosen)
			bytes -= o->bytes;
	}
}

/* A chosen body that is being read is left to the next eviction, and no others go in its place. */
static void choose_bodies(struct eviction *e, bool all_unwanted, struct eviction_result *out)
{
	struct objstore *s = e->mark->store;
	struct bound_use use = bound_use(s);
	struct offer **ranked;
	size_t n;

	measure_offers(e, out);
	ranked = rank_offers(e, &n, out);
	choose_enough(ranked, n, use.excess);
	for (size_t i = 0; i < n; i++) {
		const struct offer *o = ranked[i];

		if (o->read.in_use || !(o->chosen || (all_unwanted && !o->wanted && o->read.at_ms == 0)))
			continue;
		mark_as_evicted(e->mark, &o->id);
		damage_forget(s, &o->id);
		if (o->wanted)
			reads_note_dropped(&s->reads, o->date_s);
		out->dropped++;
		out->dropped_bytes += o->bytes;
	}
	out->remaining_bytes = use.bytes - out->dropped_bytes;
	mem_free(ranked);
}

static void eviction_finish(struct eviction *e)
{
	struct offer *o, *next;

	HASH_ITER(hh, e->offers, o, next) {
		HASH_DEL(e->offers, o);
		mem_free(o);
	}
	oid_set_finish(&e->kept);
}

enum fail evict_from_packs(struct mark *m, struct eviction_task *task, struct failure *why)
{
	struct objstore *s = m->store;
	struct eviction e = { .mark = m, .now_ms = s->reads.clock->unix_ms(s->reads.clock) };
	enum fail result = mark_check_complete(m, why);
	bool heavy;

	assert(m->promisor && m->whole);
	if (result)
		return result;
	s->collector->no_drain = true; /* (X1) */
	bound_trim_journal(s);
	oid_set_init(&e.kept, rng_u64(s->rng));
	result = keep_attachments(&e, why);
	if (!result)
		result = keep_pinned(&e, why);
	if (!result)
		result = task->order->list(task->order->ctx, &e, why);
	if (!result)
		choose_bodies(&e, task->order->all_unwanted, &task->result);
	eviction_finish(&e);
	return result || task->result.dropped == 0 ? result : sweep_packs(s, m, &heavy, why);
}

enum fail objstore_evict(struct objstore *s, const struct eviction_order *order, struct eviction_result *out,
			 struct failure *why)
{
	struct eviction_task task = { .order = order };
	struct failure own;
	enum fail result;

	if (!why)
		why = &own;
	collector_lock_awaited(s);
	bound_trim_journal(s); /* or the journal continues in a long segment */
	if (objstore_is_promisor(s))
		result = collect_evicting(s, &task, why);
	else
		result = fail_with(why, FAIL_REFUSED, "this store must have all its mail");
	collector_unlock_awaited(s);
	if (task.result.dropped > 0)
		objstore_save_reads(s);
	if (!result)
		*out = task.result;
	return result;
}
