/* objstore/collect.c - moving what is still reached from full segments into a pack, so that they can be used again.
 *
 * In this order, so that a crash anywhere leaves a store that has everything:
 *   1. begin another segment, so that all that is durable now is in full ones, which are marked as being collected;
 *      look at refs and pins at the same moment, between two batches;
 *   2. walk from them (mark.c);  3. write packs and idx, and read from them too;  4. write shallow and packed-refs;
 *   5. drop the segments from the index, blank them, use them again.
 *
 * Where there is no space for those packs, step 4 comes first.  Then a sweep frees what it can, and steps 3 and 5 are done
 * for one segment at a time, each in the space that the one before has freed.
 *
 * (L1) A segment is dropped only when all that refs and pins reached at step 1 is in synced packs, or in younger
 * segments. (L2) packed-refs tells the sequence of the first batch that it does not have.  Moves of earlier batches, in
 * segments that a crash kept from being dropped, are not replayed over it. (L3) What is reached but cannot be read
 * keeps the segments that are damaged: their evidence, and perhaps their octets, are all there is.  (L4) Halfway through
 * the segments, a packed tree may name what only the journal has, against (K2) of mark.c.  So if the journal still has
 * batches from before packed-refs, the next collection looks below packed trees too. */
#include "objstore/collect.h"

#include <assert.h>
#include <time.h>
#include <uthash.h>

#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "objstore/packed_refs.h"
#include "objstore/reserve.h"
#include "objstore/spares.h"
#include "objstore/stock_git.h"
#include "objstore/swept.h"

#include "lib/base/banned.h"

#define SHALLOW     "shallow"
#define SHALLOW_MAX (1u << 30) /* octets */

/* While others write, they have most of the processor and the disk: objects are packed for so long, then none for so long. */
#define SLICE_US   5000
#define REST_MS    45

#define STUCK_SEGMENTS 4u /* full ones, from which a collection that keeps failing begins no other */

/* What a collection gives back besides segments. */
enum sweep {
	SWEEP_NOTHING,
	SWEEP_PACKS,   /* what nothing reaches … */
	SWEEP_HISTORY, /* … and deleted messages that only older commits name */
	SWEEP_ERASED,  /* only what is being erased */
};

struct walked {
	UT_hash_handle hh;
	char *name;
	struct oid tip;
	struct oid_list cut; /* what the walk from there added to shallow */
};

static void forget_walked(struct collector *c)
{
	struct walked *w, *next;

	HASH_ITER(hh, c->walked, w, next)
	{
		HASH_DEL(c->walked, w);
		oid_list_finish(&w->cut);
		mem_free(w->name);
		mem_free(w);
	}
}

void collector_init(struct collector *c)
{
	*c = (struct collector){ .lost = false };
	pthread_mutex_init(&c->lock, NULL);
	pthread_mutex_init(&c->trouble_lock, NULL);
}

void collector_finish(struct collector *c)
{
	forget_walked(c);
	oid_set_finish(&c->cut);
	oid_set_finish(&c->tips);
	pthread_mutex_destroy(&c->trouble_lock);
	pthread_mutex_destroy(&c->lock);
}

void collector_note_tips(struct collector *c, const struct refs_snapshot *refs)
{
	oid_set_clear(&c->tips);
	for (size_t i = 0; i < refs->n; i++)
		oid_set_add(&c->tips, &refs->at[i].id, NULL);
}

/* (L4) */
static bool has_batches_before(const struct journal *j, uint64_t sequence)
{
	for (uint32_t i = 0; i < j->n_slots; i++)
		if (j->segments[i] && j->segments[i]->state == SEGMENT_LIVE && j->segments[i]->first < sequence)
			return true;
	return false;
}

enum fail collector_open(struct objstore *s, uint64_t packed, struct failure *why)
{
	struct view rest, line;
	struct buf b;
	struct oid id;
	bool bad = false;
	enum fail result;

	s->collector->unfinished = has_batches_before(&s->journal, packed);
	oid_set_init(&s->collector->cut, rng_u64(s->rng));
	buf_init(&b, SHALLOW_MAX);
	result = file_read(s->disk, SHALLOW, &b, why);
	for (rest = buf_view(&b); rest.len;) {
		line = view_cut(&rest, '\n');
		if (oid_of_hex(line, &id))
			oid_set_add(&s->collector->cut, &id, NULL);
		else
			bad = true;
	}
	if (bad)
		log_say(LOG_ERROR, "shallow-damaged", NULL);
	buf_finish(&b);
	return result == FAIL_NOTFOUND ? FAIL_NONE : result;
}

/* True if the short deadlines also apply to the pins of staged mail. */
static bool is_urgent_for_staged(const struct objstore *s, bool urgent)
{
	return urgent && !(s->collector->erasure && s->collector->erasure->spares_staged);
}

/* commit_lock is held. */
static void roots_take_locked(struct objstore *s, bool urgent, struct roots *r)
{
	refs_snapshot_take(s->refs, &r->refs);
	r->urgent = urgent;
	r->pins = pins_list(&s->pins, is_urgent_for_staged(s, urgent), &r->n_pins);
	r->sequence = s->journal.sequence;
}

void roots_take(struct objstore *s, struct roots *r)
{
	pthread_mutex_lock(&s->commit_lock);
	roots_take_locked(s, false, r);
	pthread_mutex_unlock(&s->commit_lock);
}

static bool is_mail(const struct refs_snapshot_entry *ref)
{
	return strncmp(ref->name, OBJSTORE_MAIL, strlen(OBJSTORE_MAIL)) == 0;
}

/* Does an erasure end its history at the tip? */
static bool ends_at_tip(const struct mark *m, const struct refs_snapshot_entry *ref)
{
	return m->erasure && erasure_has_ref(m->erasure, ref->name);
}

static void mark_logs(struct mark *m, const struct roots *r, unsigned most)
{
	for (size_t i = 0; i < r->refs.n; i++)
		if (is_mail(&r->refs.at[i]) && !ends_at_tip(m, &r->refs.at[i]))
			mark_log(m, &r->refs.at[i].id, most);
}

/* A partial ref stays for as long as the peer is away, so in a sweep it keeps no messages: a fetch that is under way has
 * pins of its own.  Nothing takes its trees for whole, as these refs sort after all others. */
static void mark_history(struct mark *m, const struct refs_snapshot_entry *ref)
{
	unsigned history = m->history;

	if (ends_at_tip(m, ref))
		m->history = 1;
	m->no_messages = m->older && ref_is_partial(ref->name);
	mark_from(m, &ref->id, ref->name);
	m->no_messages = false;
	m->history = history;
}

void mark_kept(struct mark *m, const struct roots *r)
{
	const struct collector *c = m->store->collector;
	unsigned logged = m->history;

	if (c->history)
		m->history = c->history; /* what shallow goes by */
	for (size_t i = 0; i < r->refs.n; i++)
		mark_from(m, &r->refs.at[i].id, r->refs.at[i].name);
	mark_pins(m, r->pins, r->n_pins);
	m->partial = true; /* of what refs have moved away from, messages need not have come */
	for (size_t i = 0; i < c->tips.room; i++)
		if (c->tips.slots[i].used)
			mark_from(m, &c->tips.slots[i].id, "packed-refs");
	mark_logs(m, r, logged);
	mark_expired_pins(m, r->pins, r->n_pins);
}

void roots_finish(struct roots *r)
{
	refs_snapshot_finish(&r->refs);
	mem_free(r->pins);
}

/* 1. -------------------------------------------------------------------------------------------------------------- */

/* What is erased may be behind the batches of a segment too, from a life before. */
static bool is_to_be_full(const struct objstore *s)
{
	const struct segment *current = s->journal.current;

	return current && (current->next > current->first || s->collector->erasure ||
			   (s->collector->eviction && spares_is_too_long(&s->journal, current)) ||
			   __atomic_load_n(&current->damaged, __ATOMIC_RELAXED));
}

/* True if each further attempt would only add a nearly empty segment.  On a full disk, none can be added. */
static bool keeps_failing(struct objstore *s)
{
	const struct failure_run *run = &s->collector->collections;

	return run->n > 1 && run->last.class != FAIL_FULL && journal_count_full(&s->journal) >= STUCK_SEGMENTS;
}

enum fail collector_begin(struct objstore *s, bool urgent, struct roots *r, bool *any, struct failure *why)
{
	struct journal *j = &s->journal;
	struct spare_want want = { .mail = true };
	enum fail result = spares_make(j, &want, why); /* ahead, so that the lock is held for a moment only */

	if (result == FAIL_FULL) { /* the reserve will do */
		want.mail = false;
		result = spares_make(j, &want, why);
	}
	pthread_mutex_lock(&s->commit_lock);
	if (keeps_failing(s)) {
		result = s->collector->erasure ? fail_with(why, FAIL_LATER, "garbage collection has been failing") : FAIL_NONE;
	} else if (is_to_be_full(s)) {
		if (!result)
			result = journal_rotate(j, &want, why);
	} else {
		result = FAIL_NONE;
	}
	*any = journal_begin_collecting(j);
	roots_take_locked(s, urgent, r);
	pthread_mutex_unlock(&s->commit_lock);
	return result;
}

/* 2. -------------------------------------------------------------------------------------------------------------- */

static struct walked *find_walked(struct collector *c, const struct refs_snapshot_entry *ref)
{
	struct walked *w;

	HASH_FIND_STR(c->walked, ref->name, w);
	return w && oid_equal(&w->tip, &ref->id) ? w : NULL;
}

static void note_walked(struct walked **table, const struct refs_snapshot_entry *ref, const struct oid *cut, size_t n)
{
	struct walked *w = mem_zalloc(sizeof(*w));

	w->name = mem_str(view_str(ref->name));
	w->tip = ref->id;
	if (n > 0) { /* at its exact size: there is one for each account */
		w->cut = (struct oid_list){ mem_array(n, sizeof(*cut)), n, n };
		memcpy(w->cut.at, cut, n * sizeof(*cut));
	}
	HASH_ADD_KEYPTR(hh, *table, w->name, strlen(w->name), w);
}

void collector_note_walked(struct collector *c, struct walked *walked, bool failed)
{
	forget_walked(c);
	c->walked = walked;
	if (failed)
		forget_walked(c);
}

struct walked *collector_mark_all(struct mark *m, const struct roots *r)
{
	struct collector *c = m->store->collector;
	struct walked *table = NULL, *before;

	if (c->history != m->history)
		forget_walked(c); /* with more refs less is kept of each, and a merge of packs leaves out the rest */
	c->history = m->history;
	for (size_t i = 0; i < r->refs.n; i++) {
		const struct refs_snapshot_entry *ref = &r->refs.at[i];
		size_t from = m->cut.n;

		before = m->whole ? NULL : find_walked(c, ref);
		if (!before)
			mark_history(m, ref);
		for (size_t k = 0; before && k < before->cut.n; k++)
			oid_list_add(&m->cut, &before->cut.at[k]);
		note_walked(&table, ref, m->cut.at ? m->cut.at + from : NULL, m->cut.n - from);
	}
	mark_pins(m, r->pins, r->n_pins);
	return table;
}

void collector_mark_tips(struct mark *m, const struct roots *r)
{
	if (m->erasure)
		m->erasure->passing = false;
	for (size_t i = 0; i < r->refs.n; i++)
		if (!ref_is_partial(r->refs.at[i].name))
			mark_from(m, &r->refs.at[i].id, r->refs.at[i].name);
	if (m->erasure)
		m->erasure->passing = true;
}

/* Expires the pins that are due, once all that refs reach is marked.  A pin of a newest state keeps nothing extra, and
 * stays: its holder may still need it when the ref has moved on. */
static void expire_pins(struct mark *m, struct roots *r)
{
	for (size_t i = 0; i < r->n_pins && !m->blind; i++)
		if (!marks_find(&m->seen, &r->pins[i].id))
			pins_expire(&m->store->pins, &r->pins[i],
				    r->pins[i].is_staged ? is_urgent_for_staged(m->store, r->urgent) : r->urgent);
}

/* Marks what refs and pins reach now, and only then what older commits do. */
static void mark_live(struct mark *m, struct roots *r)
{
	unsigned history = m->history;

	m->history = 1;
	collector_mark_tips(m, r);
	expire_pins(m, r);
	mark_pins(m, r->pins, r->n_pins);
	if (!m->erasure && pins_note_sweep(&m->store->pins, r->pins, r->n_pins, r->urgent))
		housekeepers_sweep(m->store, r->urgent);
	m->cut.n = 0;
	m->history = history;
	m->older = true;
	for (size_t i = 0; i < r->refs.n; i++) /* as older states, which hold up no erasure */
		if (ref_is_partial(r->refs.at[i].name))
			mark_retained(m, &r->refs.at[i].id);
}

/* As collector_mark_all, but of history only what names no deleted message. */
static struct walked *mark_undeleted(struct collector *c, struct mark *m, const struct roots *r)
{
	struct walked *table = NULL;

	if (spares_are_short(&m->store->journal))
		m->history = 1;
	c->history = m->history;
	for (size_t i = 0; i < r->refs.n; i++) {
		const struct refs_snapshot_entry *ref = &r->refs.at[i];
		size_t from = m->cut.n;

		if (is_mail(ref))
			mark_older(m, &ref->id);
		else
			mark_history(m, ref);
		note_walked(&table, ref, m->cut.at ? m->cut.at + from : NULL, m->cut.n - from);
	}
	return table;
}

static struct walked *mark_swept(struct collector *c, struct mark *m, struct roots *r, enum sweep sweep)
{
	unsigned logged = m->history;
	struct walked *walked;

	mark_live(m, r);
	if (sweep == SWEEP_HISTORY && !m->blind) /* below damage, all looks deleted */
		walked = mark_undeleted(c, m, r);
	else
		walked = collector_mark_all(m, r);
	mark_logs(m, r, logged);
	return walked;
}

static struct walked *mark_for(struct collector *c, struct mark *m, struct roots *r, enum sweep sweep)
{
	struct walked *walked = sweep == SWEEP_NOTHING ? collector_mark_all(m, r) : mark_swept(c, m, r, sweep);

	mark_expired_pins(m, r->pins, r->n_pins);
	if (m->blind && !m->erasure)
		mark_collected_segments(m);
	mark_fetched_bodies(m);
	return walked;
}

static enum fail check_erasure(const struct mark *m, struct failure *why)
{
	struct erasure *e = m->erasure;

	if (!e)
		return FAIL_NONE;
	for (size_t i = 0; e->needs_past && i < e->n_accounts; i++)
		e->is_fetching |= e->needs_past(m->store, e->accounts[i].author);
	if (e->is_fetching)
		return fail_with(why, FAIL_AGAIN, "messages are still being fetched from another node");
	if (!oid_is_none(&e->named))
		return fail_with(why, FAIL_AGAIN, "object %s is pinned", oid_hex(&e->named).s);
	return mark_check_complete(m, why);
}

/* 3. -------------------------------------------------------------------------------------------------------------- */

/* Whether others write, and nobody waits for room or for the end. */
static bool may_rest(struct objstore *s)
{
	return __atomic_load_n(&s->batches, __ATOMIC_RELAXED) != s->collector->batches && !s->manual &&
	       !backpressure_is_on(s) && !__atomic_load_n(&s->read_only, __ATOMIC_RELAXED) &&
	       !spares_are_short(&s->journal) && !collector_is_awaited(s) && !collector_is_closing(s);
}

void collector_rest(struct objstore *s)
{
	static const struct timespec pause = { 0, REST_MS * 1000000 };
	struct collector *c = s->collector;

	if (clock_steady_us(clock_system()) - c->rested_us < SLICE_US)
		return;
	if (may_rest(s))
		nanosleep(&pause, NULL);
	c->batches = __atomic_load_n(&s->batches, __ATOMIC_RELAXED);
	c->rested_us = clock_steady_us(clock_system());
}

/* 4. -------------------------------------------------------------------------------------------------------------- */

static enum fail write_shallow(struct objstore *s, struct mark *m, struct oid_set *cut, struct failure *why)
{
	struct buf b;
	enum fail result;
	bool added;

	buf_init(&b, SHALLOW_MAX);
	for (size_t i = 0; i < m->cut.n; i++) {
		oid_set_add(cut, &m->cut.at[i], &added);
		if (!added)
			continue;
		buf_puts(&b, oid_hex(&m->cut.at[i]).s);
		buf_putc(&b, '\n');
	}
	if (b.len) {
		result = file_write(s->disk, ".", SHALLOW, buf_view(&b), why);
	} else { /* an empty one would make git say that history is cut */
		result = s->disk->remove(s->disk, SHALLOW, why);
		result = result == FAIL_NOTFOUND ? FAIL_NONE : result;
	}
	buf_finish(&b);
	return result;
}

static enum fail publish(struct objstore *s, struct mark *m, const struct roots *r, struct failure *why)
{
	struct collector *c = s->collector;
	struct oid_set cut;
	enum fail result;

	oid_set_init(&cut, c->cut.secret);
	result = write_shallow(s, m, &cut, why);
	if (!result)
		result = packed_refs_write(s->disk, &r->refs, r->sequence, why); /* (L2) */
	if (result) {
		oid_set_finish(&cut);
		return result;
	}
	oid_set_finish(&c->cut);
	c->cut = cut;
	collector_note_tips(c, &r->refs);
	return FAIL_NONE;
}

/* 5. -------------------------------------------------------------------------------------------------------------- */

static void log_done(const struct mark *m)
{
	struct log_line l;

	log_begin(&l, LOG_DEBUG, "collected");
	log_number(&l, "commits", m->young[OBJECT_COMMIT].n);
	log_number(&l, "trees", m->young[OBJECT_TREE].n);
	log_number(&l, "blobs", m->young[OBJECT_BLOB].n);
	log_number(&l, "lost", m->unreadable);
	log_end(&l);
}

static enum fail reclaim_packs(struct objstore *s, struct mark *m, enum sweep sweep, struct failure *why)
{
	if (sweep == SWEEP_ERASED)
		return erase_from_packs(s, m, why);
	return sweep && !m->blind ? sweep_packs(s, m, &s->collector->heavy, why) : FAIL_NONE;
}

enum fail collector_pack_at_once(struct objstore *s, const struct roots *r, struct mark *m, struct failure *why)
{
	enum fail result = collector_write_packs(s, m, m->young, why);

	if (!result)
		result = publish(s, m, r, why);
	journal_end_collecting(&s->journal, result == FAIL_NONE, m->unreadable > 0); /* (L1), (L3) */
	reserve_refill(&s->journal);
	backpressure_update(s, 0);
	return result;
}

/* Either half may free the space that the other lacks, so one is done even if the other fails.  The small files come
 * first, and show at little cost whether there is any. */
static enum fail collect_in_steps(struct objstore *s, const struct roots *r, struct mark *m, enum sweep sweep,
				  struct failure *why)
{
	enum fail result, reclaimed;
	struct failure of_packs;

	s->collector->unfinished = true; /* (L4) */
	s->collector->no_drain = true;
	result = reclaimed = publish(s, m, r, why);
	if (!result) {
		reclaimed = reclaim_packs(s, m, sweep, &of_packs);
		result = collector_pack_by_segment(s, m, why);
	}
	journal_end_collecting(&s->journal, false, false); /* those that are left */
	if (!result && reclaimed)
		*why = of_packs;
	return result ? result : reclaimed;
}

bool collector_lacked_space(struct objstore *s)
{
	struct collector *c = s->collector;
	bool lacked;

	pthread_mutex_lock(&c->trouble_lock);
	lacked = c->collections.n > 0 && c->collections.last.class == FAIL_FULL;
	pthread_mutex_unlock(&c->trouble_lock);
	return lacked;
}

static enum fail collect_roots(struct objstore *s, struct roots *r, struct mark *m, enum sweep sweep,
			       struct failure *why)
{
	struct collector *c = s->collector;
	struct walked *walked = mark_for(c, m, r, sweep);
	enum fail result = check_erasure(m, why);
	bool at_once = journal_octets(&s->journal) <= reserve_budget(&s->journal) && !collector_lacked_space(s);

	if (result) {
		journal_end_collecting(&s->journal, false, false);
	} else {
		collector_skip_packed(s, m);
		result = at_once ? collector_pack_at_once(s, r, m, why) : collect_in_steps(s, r, m, sweep, why);
	}
	c->lost = m->unreadable > 0;
	collector_note_walked(c, walked, result || c->lost);
	if (result)
		return result;
	c->unfinished = false;
	log_done(m);
	return at_once ? reclaim_packs(s, m, sweep, why) : FAIL_NONE;
}

/* Step 1 and its result. */
struct collection_start {
	bool urgent, any;
	enum fail result;
	struct failure why;
};

static void start_collection(struct objstore *s, struct roots *r, void *start)
{
	struct collection_start *st = start;

	st->result = collector_begin(s, st->urgent, r, &st->any, &st->why);
}

static enum fail collect_locked(struct objstore *s, enum sweep sweep, struct failure *why)
{
	struct collector *c = s->collector;
	struct collection_start start = { .urgent = c->erasure ? c->erasure->urgent : sweep && objstore_is_short(s) };
	enum fail result = FAIL_NONE;
	struct roots roots;
	struct mark m;
	bool was_short, more;

	backpressure_note_collector(s, false);
	start_collection(s, &roots, &start);
	was_short = spares_are_short(&s->journal);
	if (start.any || sweep || c->ends_promises) {
		mark_init(&m, s, sweep || c->lost || c->unfinished);
		if (m.whole && collector_mark_ahead(&m, &roots, start_collection, &start))
			mark_list_young_again(&m);
		result = collect_roots(s, &roots, &m, sweep, why);
		if (!result && c->eviction)
			result = evict_from_packs(&m, c->eviction, why);
		mark_finish(&m);
	}
	if (!result && sweep != SWEEP_ERASED)
		result = merge_packs(s, &more, why);
	while (was_short && !result && spares_remove_extra(&s->journal))
		; /* or segments made ahead of need keep the disk short of space */
	reserve_refill(&s->journal);
	if (!result && start.result) {
		*why = start.why;
		result = start.result;
	}
	roots_finish(&roots);
	return result;
}

void collector_lock(struct objstore *s)
{
	pthread_mutex_lock(&s->collector->lock);
}

void collector_unlock(struct objstore *s)
{
	s->collector->no_drain = false;
	pthread_mutex_unlock(&s->collector->lock);
}

void collector_lock_awaited(struct objstore *s)
{
	__atomic_add_fetch(&s->collector->awaited, 1, __ATOMIC_RELAXED);
	collector_lock(s);
}

void collector_unlock_awaited(struct objstore *s)
{
	collector_unlock(s);
	__atomic_sub_fetch(&s->collector->awaited, 1, __ATOMIC_RELAXED);
}

bool collector_is_awaited(struct objstore *s)
{
	return __atomic_load_n(&s->collector->awaited, __ATOMIC_RELAXED) > 0;
}

bool collector_is_closing(struct objstore *s)
{
	return __atomic_load_n(&s->journal.closing, __ATOMIC_RELAXED);
}

static int64_t steady_s(void)
{
	return clock_steady_us(clock_system()) / 1000000;
}

void collector_note(struct collector *c, struct failure_run *run, enum fail result, const struct failure *why)
{
	pthread_mutex_lock(&c->trouble_lock);
	if (result)
		*run = (struct failure_run){ run->n + 1, run->n ? run->since_s : steady_s(), *why };
	else
		run->n = 0;
	pthread_mutex_unlock(&c->trouble_lock);
}

static struct objstore_failing failing_of(const struct failure_run *run)
{
	return (struct objstore_failing){ run->n, run->n ? steady_s() - run->since_s : 0, run->last };
}

void objstore_trouble(struct objstore *s, struct objstore_trouble *out)
{
	struct collector *c = s->collector;

	pthread_mutex_lock(&c->trouble_lock);
	*out = (struct objstore_trouble){ .collector = failing_of(&c->collections), .erasure = failing_of(&c->erasures),
					  .repack = failing_of(&c->repacks) };
	pthread_mutex_unlock(&c->trouble_lock);
	pins_trouble(&s->pins, out);
}

void collector_report(struct objstore *s, enum fail result, const struct failure *why)
{
	backpressure_note_collector(s, result != FAIL_NONE);
	if (result)
		collector_note(s->collector, &s->collector->collections, result, why);
	if (result && !collector_is_closing(s))
		log_say(LOG_ERROR, "collection-failed", "error", why->text, NULL);
}

/* Only a sweep ends a run of failures: a collection does less, and may work where a sweep does not. */
static enum fail finish(struct objstore *s, bool swept, enum fail result, struct failure *why)
{
	if (swept && !result)
		collector_note(s->collector, &s->collector->collections, result, why);
	collector_report(s, result, why);
	collector_unlock(s);
	return result;
}

enum fail collect(struct objstore *s, struct failure *why)
{
	collector_lock(s);
	return finish(s, false, collect_locked(s, SWEEP_NOTHING, why), why);
}

/* How much of history is deleted mail is known only when all is in packs. */
enum fail objstore_sweep(struct objstore *s, struct failure *why)
{
	struct collector *c = s->collector;
	struct failure own;
	enum fail result;

	if (!why)
		why = &own;
	collector_lock(s);
	s->freed_bytes = 0;
	sweep_set_owed(s, false); /* before the roots are taken: a later deletion needs another */
	c->heavy = spares_are_short(&s->journal);
	result = c->heavy ? FAIL_NONE : collect_locked(s, SWEEP_PACKS, why);
	if (!result && c->heavy)
		result = collect_locked(s, SWEEP_HISTORY, why);
	if (result || c->lost || pins_next_deadline(&s->pins, false))
		sweep_set_owed(s, true);
	return finish(s, true, result, why);
}

enum fail collect_erasing(struct objstore *s, struct erasure *e, struct failure *why)
{
	enum fail result;

	s->collector->erasure = e;
	result = collect_locked(s, SWEEP_ERASED, why);
	s->collector->erasure = NULL;
	return result;
}

enum fail collect_evicting(struct objstore *s, struct eviction_task *task, struct failure *why)
{
	enum fail result;

	s->collector->eviction = task;
	result = collect_locked(s, SWEEP_HISTORY, why);
	s->collector->eviction = NULL;
	return result;
}

enum fail collect_without_promises(struct objstore *s, struct failure *why)
{
	enum fail result;

	s->collector->ends_promises = true;
	result = collect_locked(s, SWEEP_NOTHING, why);
	s->collector->ends_promises = false;
	return result;
}

enum fail collect_now(struct objstore *s, struct failure *why)
{
	enum fail result;

	collector_lock_awaited(s);
	result = collect_locked(s, SWEEP_NOTHING, why);
	collector_report(s, result, why);
	stock_git_tell(s);
	collector_unlock_awaited(s);
	return result;
}

enum fail objstore_checkpoint(struct objstore *s, struct failure *why)
{
	struct failure own;

	return collect_now(s, why ? why : &own);
}
