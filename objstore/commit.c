/* objstore/commit.c - group commit: whatever was submitted while the last batch was being synced is the next batch.
 *
 * (C1) A change's objects and its ref move are in one batch, so both are durable, or neither.
 * (C2) Readers see a ref move, and its submitter hears of it, only after the batch was synced.
 * (C3) Trees and commits are always written, even if an equal one is somewhere: so what a live tree in a pack reaches
 * is in packs, and a collection that finds a tree in the journal looks below it (collect.c). */
#include <assert.h>
#include <time.h>
#include <uthash.h>

#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/units.h"
#include "objstore/spares.h"
#include "objstore/store.h"

#include "lib/base/banned.h"

#define BATCH_LEN_MAX                                                                                                  \
	(16u << 20) /* octets of one batch, unless one change is longer: bounds what waits for one sync                \
		     */

/* A batch that took no longer was quick: whoever waits for the next one here keeps others waiting for no longer, as a
 * rule. */
#define QUICK_US 500

/* So many batches of a single change in a row: changes come one at a time, so that nobody is kept waiting by a loop
 * that commits its own.  Where many come at once, a loop that did would delay the others of the next batch. */
#define SINGLES_MIN 8u

#define WAIT_S 10 /* for a collection, at most */

/* Octets of one that a loop commits itself: to copy and sum more would keep others waiting. */
#define SINGLE_LEN_MAX (64u << 10)

/* Where the changes before it in the batch leave a ref. */
struct moved {
	UT_hash_handle hh;
	const char *name;
	struct oid at;
	struct oid shown; /* where it was before a hidden change; zeros: there is none */
};

/* A blob of the batch.  `known`: the journal has it. */
struct listed {
	UT_hash_handle hh;
	const struct blob *blob;
	bool known;
};

struct making {
	struct objstore *store;
	struct arena arena; /* of the two tables */
	struct moved *moved;
	struct listed *listed;
	size_t moves_len, objects_len;
	uint64_t changes;
	bool frees; /* one of them does, and has no estimate */
	uint64_t freed_bytes; /* by the others */
};

static size_t change_objects_len(const struct change *c)
{
	size_t len = 0;

	for (size_t i = 0; i < c->n_objects; i++)
		len += batch_object_len(c->objects[i].octets.len);
	return len;
}

/* With nothing else in its batch. */
static size_t change_len(const struct change *c)
{
	size_t len = change_objects_len(c);

	for (size_t i = 0; i < c->n_blobs; i++)
		len += batch_object_len(c->blobs[i]->len);
	return batch_len(c->ref ? batch_move_len(c->ref) : 0, len);
}

/* Fates ----------------------------------------------------------------------------------------------------------- */

static struct failed *failed_of(struct objstore *s, const struct oid *new)
{
	return &s->failed[(new->at[0] | new->at[1] << 8) & (FAILED_MAX - 1)];
}

static void fail_change(struct objstore *s, struct change *c, const struct failure *why)
{
	c->result = why->class;
	c->why = *why;
	if (why->class != FAIL_CONFLICT && c->ref)
		*failed_of(s, &c->new) = (struct failed){ c->new, why->class };
}

static void fail_all(struct objstore *s, struct change *c, const struct failure *why)
{
	for (; c; c = c->next)
		if (c->result == FAIL_NONE)
			fail_change(s, c, why);
}

static bool brings_mail(const struct change *c)
{
	return c->n_blobs > 0;
}

static enum fail conflict(struct objstore *s, struct change *c, struct failure *why)
{
	const struct failed *before = failed_of(s, &c->old);

	if (before->class && oid_equal(&before->new, &c->old)) {
		c->only_with_mail = before->class == FAIL_FULL && !brings_mail(c);
		return fail_with(why, before->class, "the previous change of %s failed", c->ref);
	}
	return fail_with(why, FAIL_CONFLICT, "%s is not at %s", c->ref, oid_hex(&c->old).s);
}

/* Deciding -------------------------------------------------------------------------------------------------------- */

static enum fail check_lengths(const struct change *c, struct failure *why)
{
	size_t longest = 0;

	for (size_t i = 0; i < c->n_objects; i++)
		if (c->objects[i].octets.len > longest)
			longest = c->objects[i].octets.len;
	for (size_t i = 0; i < c->n_blobs; i++)
		if (c->blobs[i]->len > longest)
			longest = c->blobs[i]->len;
	if (longest > OBJECT_LEN_MAX)
		return fail_with(why, FAIL_REFUSED, "an object of %s exceeds the limit of %s", units_size(longest).s,
				 units_size(OBJECT_LEN_MAX).s);
	return FAIL_NONE;
}

static struct oid ref_now(struct making *m, const char *ref, struct moved **moved)
{
	struct oid at = { 0 };

	HASH_FIND_STR(m->moved, ref, *moved);
	if (*moved)
		return (*moved)->at;
	(void)!refs_get(m->store->refs, ref, &at);
	return at;
}

static void note_change(struct making *m, const struct change *c)
{
	m->objects_len += change_objects_len(c);
	m->changes++;
	m->frees |= c->frees && !c->freed_bytes;
	m->freed_bytes += c->freed_bytes;
}

static void note_move(struct making *m, const struct change *c, struct moved *moved)
{
	if (!moved) {
		moved = arena_alloc(&m->arena, sizeof(*moved));
		moved->name = c->ref;
		HASH_ADD_KEYPTR(hh, m->moved, moved->name, strlen(moved->name), moved);
	}
	moved->at = c->new;
	if (c->is_hidden)
		moved->shown = c->old;
	m->moves_len += batch_move_len(c->ref);
	if (oid_is_none(&c->new) && ref_is_partial(c->ref))
		m->freed_bytes += batch_move_len(c->ref); /* a fetch has ended, and the account keeps what it brought */
	else
		m->frees |= oid_is_none(&c->new);
}

static enum fail two_objects(const struct blob *b, struct failure *why)
{
	log_say(LOG_ERROR, "object-collision", "id", oid_hex(&b->id).s, NULL);
	return fail_with(why, FAIL_REFUSED, "another object already has the id %s", oid_hex(&b->id).s);
}

/* Does the journal have the blob, where it will stay until this change's refs are seen by a collection?  A damaged copy
 * is none: writing the blob again heals it. */
static enum fail look_in_journal(struct objstore *s, const struct blob *b, bool *known, struct failure *why)
{
	struct buf seen;
	enum fail result = FAIL_NONE;

	buf_init(&seen, b->len);
	*known = journal_read_kept(&s->journal, &b->id, &seen, NULL) == FAIL_NONE;
	if (*known && !view_equal(buf_view(&seen), view_of(b->at, b->len)))
		result = two_objects(b, why);
	buf_finish(&seen);
	return result;
}

static enum fail list_blob(struct making *m, const struct blob *b, struct failure *why)
{
	struct listed *l;
	bool known;
	enum fail result;

	HASH_FIND(hh, m->listed, b->id.at, OID_LEN, l);
	if (l && (l->blob == b || view_equal(view_of(l->blob->at, l->blob->len), view_of(b->at, b->len))))
		return FAIL_NONE;
	if (l)
		return two_objects(b, why);
	result = look_in_journal(m->store, b, &known, why);
	if (result)
		return result;
	l = arena_alloc(&m->arena, sizeof(*l));
	l->blob = b;
	l->known = known;
	HASH_ADD_KEYPTR(hh, m->listed, b->id.at, OID_LEN, l);
	if (!known)
		m->objects_len += batch_object_len(b->len);
	return FAIL_NONE;
}

static enum fail check_move(struct making *m, struct change *c, struct moved **moved, struct failure *why)
{
	struct oid now = ref_now(m, c->ref, moved);

	if (!ref_name_ok(view_str(c->ref)))
		return fail_with(why, FAIL_REFUSED, "git does not accept this name: %s", c->ref);
	return oid_equal(&now, &c->old) ? FAIL_NONE : conflict(m->store, c, why);
}

static enum fail decide(struct making *m, struct change *c, struct failure *why)
{
	struct moved *moved = NULL;
	enum fail result = c->ref ? check_move(m, c, &moved, why) : FAIL_NONE;

	if (!result && c->overflows)
		result = fail_with(why, FAIL_FULL, "the journal is full, because garbage collection fails");
	if (!result)
		result = check_lengths(c, why);
	for (size_t i = 0; i < c->n_pins && !result; i++)
		result = pins_confirm(&m->store->pins, &c->pins[i].id, c->pins[i].owner, why);
	for (size_t i = 0; i < c->n_blobs && !result; i++)
		result = list_blob(m, c->blobs[i], why);
	if (result)
		return result;
	note_change(m, c);
	if (c->ref)
		note_move(m, c, moved);
	return FAIL_NONE;
}

/* Writing --------------------------------------------------------------------------------------------------------- */

static void put_batch(struct making *m, const struct change *taken)
{
	struct batch *b = &m->store->batch;
	struct listed *l, *next;

	batch_begin(b, batch_len(m->moves_len, m->objects_len));
	for (const struct change *c = taken; c; c = c->next)
		if (c->result == FAIL_NONE && c->ref)
			batch_move(b, c->ref, &c->old, &c->new);
	HASH_ITER(hh, m->listed, l, next)
	if (!l->known)
		batch_object(b, OBJECT_BLOB, &l->blob->id, view_of(l->blob->at, l->blob->len));
	for (const struct change *c = taken; c; c = c->next)
		for (size_t i = 0; i < c->n_objects && c->result == FAIL_NONE; i++)
			batch_object(b, c->objects[i].type, &c->objects[i].id, c->objects[i].octets);
}

static void publish(struct objstore *s, const struct making *m)
{
	struct moved *moved, *next;

	if (m->frees)
		housekeepers_sweep(s, objstore_is_short(s));
	else if (m->freed_bytes)
		housekeepers_note_freed(s, m->freed_bytes);
	HASH_ITER(hh, m->moved, moved, next) {
		if (ref_is_partial(moved->name))
			__atomic_store_n(&s->was_partial, true, __ATOMIC_RELAXED);
		if (!oid_is_none(&moved->shown))
			refs_set_shown(s->refs, moved->name, &moved->shown);
		refs_set(s->refs, moved->name, &moved->at);
	}
	__atomic_add_fetch(&s->batches, 1, __ATOMIC_RELAXED);
	__atomic_add_fetch(&s->changes, m->changes, __ATOMIC_RELAXED);
	if (__atomic_exchange_n(&s->read_only, false, __ATOMIC_RELAXED))
		log_say(LOG_INFO, "commit-works-again", NULL);
	s->waited &= !m->listed;
	if (m->listed && __atomic_exchange_n(&s->full, false, __ATOMIC_RELAXED))
		log_say(LOG_INFO, "disk-has-room", NULL);
}

/* A file of ours that is not there is trouble with the disk, not an answer to who asked for something else. */
static void note_trouble(struct objstore *s, struct failure *why)
{
	if (why->class != FAIL_FULL)
		why->class = FAIL_LATER;
	if (!__atomic_exchange_n(&s->read_only, true, __ATOMIC_RELAXED) || why->class != s->trouble)
		log_say(LOG_ERROR, "commit-failed", "class", fail_name(why->class), "error", why->text, NULL);
	s->trouble = why->class;
	s->quick = false;
	__atomic_add_fetch(&s->failed_syncs, 1, __ATOMIC_RELAXED);
}

/* Returns 0 if it is unknown. */
static uint64_t free_bytes(struct objstore *s)
{
	struct disk_room room;

	return s->disk->room(s->disk, &room, NULL) == FAIL_NONE ? room.free : 0;
}

/* There is no room for messages; all else goes on. */
static void note_full(struct objstore *s, const struct failure *why)
{
	s->free_when_full = free_bytes(s);
	if (__atomic_exchange_n(&s->full, true, __ATOMIC_RELAXED))
		return;
	log_say(LOG_ERROR, "disk-full", "error", why->text, "meaning",
		"this node accepts no new mail; deleting mail still works, and frees space", NULL);
	housekeepers_sweep(s, true); /* history gives way */
}

/* Free space and a spare segment prove nothing: a quota or a thin volume may refuse writes all the same. */
static bool takes_writes(struct disk *d)
{
	static const char path[] = JOURNAL_FOLDER "/probe.tmp"; /* which a start removes */
	struct disk_file *f;
	bool takes;

	if (d->open(d, path, DISK_CREATE | DISK_WRITE, &f, NULL))
		return false;
	takes = !d->write(d, f, view_str(path), 0, NULL) && !d->sync(d, f, NULL);
	d->close(d, &f);
	return !d->remove(d, path, NULL) && takes;
}

/* The next message would end that state too, but a load balancer sends none to a node that reports it. */
void commit_check_space(struct objstore *s)
{
	static const struct spare_want mail = { .mail = true };
	struct journal *j = &s->journal;
	struct failure why;

	if (spares_are_short(j) || spares_allow_mail(j, &why) || spares_make(j, &mail, &why) || !takes_writes(s->disk))
		return;
	pthread_mutex_lock(&s->commit_lock);
	/* Without a gain, the message that was refused still does not fit. */
	if (free_bytes(s) > s->free_when_full + j->piece_len && __atomic_exchange_n(&s->full, false, __ATOMIC_RELAXED)) {
		if (s->trouble == FAIL_FULL)
			__atomic_store_n(&s->read_only, false, __ATOMIC_RELAXED);
		log_say(LOG_INFO, "disk-has-room", NULL);
	}
	pthread_mutex_unlock(&s->commit_lock);
}

static void commit_taken(struct objstore *s, struct change *taken)
{
	struct making m = { .store = s };
	struct failure why;
	enum fail result = FAIL_NONE;

	arena_init(&m.arena);
	for (struct change *c = taken; c; c = c->next) {
		c->result = FAIL_NONE;
		c->only_with_mail = false;
		if (decide(&m, c, &why))
			fail_change(s, c, &why);
	}
	run_state_save(s);
	if (m.changes) /* older programs are shut out before the store has anything that they would misread */
		result = format_file_raise(s->disk, &s->format, &why);
	if (m.changes && !result) {
		int64_t start = clock_steady_us(clock_system());

		put_batch(&m, taken);
		result = journal_append(&s->journal, &s->batch, &why);
		s->quick = clock_steady_us(clock_system()) - start < QUICK_US;
		s->singles = m.changes == 1 ? s->singles + 1 : 0;
		if (s->batch.len > BATCH_LEN_MAX) /* one long change: the next needs no such room */
			batch_finish(&s->batch);
	}
	if (result) {
		note_trouble(s, &why);
		if (result != FAIL_FULL) /* an image of the disk may have the batch, whose stamps and UIDs would be given again */
			run_state_begin_anew(s);
		for (struct change *c = taken; c; c = c->next) {
			c->only_with_mail |= result == FAIL_FULL && m.listed && !brings_mail(c);
			c->may_be_on_disk = result != FAIL_FULL && c->result == FAIL_NONE;
		}
		fail_all(s, taken, &why);
	} else if (m.changes) {
		publish(s, &m);
	}
	HASH_CLEAR(hh, m.moved);
	HASH_CLEAR(hh, m.listed);
	arena_finish(&m.arena);
}

/* Taking ---------------------------------------------------------------------------------------------------------- */

static struct change *first_of(struct queue *q, bool *more)
{
	struct change *c;

	pthread_mutex_lock(&q->lock);
	c = q->first;
	*more = c && c->next;
	pthread_mutex_unlock(&q->lock);
	return c;
}

/* The first, and those behind it with which it stays below `limit`, up to the first that brings messages unless `mail`.  What
 * each takes up alone, padding included, is more than it adds to a batch. */
static struct change *take(struct queue *q, size_t limit, bool mail)
{
	struct change *taken, **end = &taken;
	size_t len = 0;

	pthread_mutex_lock(&q->lock);
	taken = q->first;
	while (*end) {
		len += (*end)->len;
		if ((len > limit || (brings_mail(*end) && !mail)) && end != &taken)
			break;
		end = &(*end)->next;
	}
	q->first = *end;
	if (!q->first)
		q->last = &q->first;
	*end = NULL;
	pthread_mutex_unlock(&q->lock);
	return taken;
}

/* Mail may come in faster than it is packed, which takes room beside the journal.  Then it waits for a collection, once, before it is
 * refused. */
static bool may_wait(const struct objstore *s)
{
	return s->running && !s->waited && !__atomic_load_n(&s->full, __ATOMIC_RELAXED);
}

static void wait_for_collection(struct objstore *s)
{
	struct queue *q = &s->queue;
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += WAIT_S;
	housekeepers_wake(s);
	pthread_mutex_lock(&q->lock);
	while (s->crowded && !q->ending && pthread_cond_timedwait(&q->wake, &q->lock, &until) == 0)
		;
	s->crowded = false;
	pthread_mutex_unlock(&q->lock);
	s->waited = true;
}

void commit_has_room(struct objstore *s)
{
	pthread_mutex_lock(&s->queue.lock);
	s->crowded = false;
	pthread_cond_broadcast(&s->queue.wake);
	pthread_mutex_unlock(&s->queue.lock);
}

static void note_crowded(struct objstore *s)
{
	pthread_mutex_lock(&s->queue.lock);
	s->crowded = true;
	pthread_mutex_unlock(&s->queue.lock);
}

/* *rotated: full segments are to be collected.  NULL: what comes first waits for that. */
static struct change *take_and_commit(struct objstore *s, const struct change *first, bool *rotated)
{
	const struct spare_want want = { first->len, brings_mail(first) };
	size_t limit, most = journal_room_max(&s->journal);
	struct change *taken;
	struct failure why;
	bool mail;
	enum fail result;

	if (want.len > most) {
		(void)!fail_with(&why, FAIL_REFUSED, "a change of %s exceeds the journal's limit of %s",
				 units_size(want.len).s, units_size(most).s);
		taken = take(&s->queue, 0, false);
		fail_all(s, taken, &why);
		return taken;
	}
	mail = spares_allow_mail(&s->journal, &why) == FAIL_NONE;
	result = want.mail && !mail ? FAIL_FULL : journal_prepare(&s->journal, &want, rotated, &why);
	if (result == FAIL_FULL && want.mail && may_wait(s)) {
		note_crowded(s);
		return NULL;
	}
	if (result) {
		if (result == FAIL_FULL && want.mail)
			note_full(s, &why);
		else
			note_trouble(s, &why);
		taken = take(&s->queue, result == FAIL_FULL ? 0 : SIZE_MAX, true); /* there may be room for others */
		fail_all(s, taken, &why);
		*rotated = true; /* collecting may make room */
		return taken;
	}
	limit = journal_room(&s->journal);
	taken = take(&s->queue, limit < BATCH_LEN_MAX ? limit : BATCH_LEN_MAX, mail);
	commit_taken(s, taken);
	return taken;
}

/* The caller has the commit_lock, under which the fates are posted too: so those of one ref are in order, whichever
 * thread commits. */
static bool commit_from(struct objstore *s, const struct change *first)
{
	bool rotated = false, was_due = backpressure_wants_collection(s);
	struct change *c = take_and_commit(s, first, &rotated);
	uint64_t len = 0;

	if (!c)
		return false;
	for (const struct change *taken = c; taken; taken = taken->next) {
		len += taken->len;
		was_due &= !taken->overflows; /* the collector is to try again */
	}
	backpressure_update(s, len);
	while (c) {
		struct change *next = c->next; /* once posted, it is its owner's */

		runq_post(c->home, &c->task);
		c = next;
	}
	if (rotated || (!was_due && !s->manual && backpressure_wants_collection(s)))
		housekeepers_wake(s);
	return true;
}

bool commit_some(struct objstore *s)
{
	struct change *first;
	bool more, done;

	pthread_mutex_lock(&s->commit_lock);
	first = first_of(&s->queue, &more);
	done = first && commit_from(s, first);
	pthread_mutex_unlock(&s->commit_lock);
	if (first && !done)
		wait_for_collection(s);
	return first;
}

static bool wait_for_change(struct objstore *s)
{
	struct queue *q = &s->queue;
	bool any;

	pthread_mutex_lock(&q->lock);
	for (int64_t due_us = backpressure_release(s); !q->first && !q->ending; due_us = backpressure_release(s)) {
		struct timespec until = { due_us / 1000000, due_us % 1000000 * 1000 };

		if (due_us)
			pthread_cond_timedwait(&q->wake, &q->lock, &until);
		else
			pthread_cond_wait(&q->wake, &q->lock);
	}
	any = q->first;
	pthread_mutex_unlock(&q->lock);
	return any;
}

void *commit_loop(void *store)
{
	struct objstore *s = store;

	while (wait_for_change(s))
		commit_some(s);
	return NULL;
}

/* The change was queued under the lock, so the signal needs none.  Under it, the committer would wake only to wait. */
static void wake_committer(struct queue *q)
{
	pthread_cond_signal(&q->wake);
}

void objstore_enqueue(struct objstore *s, struct change *c)
{
	struct queue *q = &s->queue;

	assert(c->home && c->task.run);
	c->result = FAIL_NONE;
	c->len = change_len(c);
	pthread_mutex_lock(&q->lock);
	backpressure_submit(s, c);
	pthread_mutex_unlock(&q->lock);
}

void objstore_submit(struct objstore *s, struct change *c)
{
	objstore_enqueue(s, c);
	wake_committer(&s->queue);
}

/* A single change, after others that were single too, on a disk that has been quick, into the segment as it is: what
 * comes meanwhile would not be worth two threads' waking up. */
static bool commit_single(struct objstore *s)
{
	bool more;
	struct change *first = first_of(&s->queue, &more);

	if (!first || more || !s->quick || s->singles < SINGLES_MIN || first->len > SINGLE_LEN_MAX ||
	    first->len > journal_room(&s->journal))
		return false;
	return commit_from(s, first);
}

void objstore_go(struct objstore *s)
{
	bool more, done = false;

	if (!first_of(&s->queue, &more))
		return;
	if (pthread_mutex_trylock(&s->commit_lock) == 0) {
		done = commit_single(s);
		pthread_mutex_unlock(&s->commit_lock);
	}
	if (!done)
		wake_committer(&s->queue);
}

static void settled(struct task *t)
{
	(void)t; /* objstore_commit waits for its queue alone */
}

enum fail objstore_commit(struct objstore *s, struct change *c, struct failure *why)
{
	struct runq home;

	runq_init(&home, NULL, NULL);
	c->home = &home;
	c->task.run = settled;
	objstore_submit(s, c);
	if (s->manual)
		while (objstore_step(s))
			;
	runq_wait(&home);
	runq_finish(&home);
	if (c->result && why)
		*why = c->why;
	return c->result;
}
