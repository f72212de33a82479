#include "replicate/cluster/watch.h"

#include <pthread.h>
#include <uthash.h>

#include "lib/base/array.h"
#include "lib/base/clock_steady.h"
#include "lib/base/periodic.h"

#include "lib/base/banned.h"

struct watched {
	UT_hash_handle hh;
	int64_t due_ms;   /* monotonic clock */
	int64_t rests_ms; /* no run before this time */
	uint64_t order;   /* of scheduling: decides between equal due times */
	size_t at;        /* index in watch->heap */
	void *own;
	size_t len;
	uint8_t name[] COUNTED_BY(len);
};

struct watch {
	struct watch_owner owner;
	struct periodic *job;
	pthread_mutex_t lock;
	struct watched *users; /* by name */
	struct watched **heap; /* the same, as a binary heap by due time */
	size_t n, capacity;
	uint64_t scheduled; /* counter for watched->order */
	bool has_scanned;
};

/* The table, under the lock. --------------------------------------------------------------------------------------- */

static bool is_before(const struct watched *a, const struct watched *b)
{
	return a->due_ms != b->due_ms ? a->due_ms < b->due_ms : a->order < b->order;
}

static void place(struct watch *w, struct watched *u, size_t at)
{
	w->heap[at] = u;
	u->at = at;
}

/* Moves `u` up or down until the heap is in order again. */
static void sift(struct watch *w, struct watched *u)
{
	size_t at = u->at;

	for (; at > 0 && is_before(u, w->heap[(at - 1) / 2]); at = (at - 1) / 2)
		place(w, w->heap[(at - 1) / 2], at);
	for (size_t child = 2 * at + 1; child < w->n; at = child, child = 2 * at + 1) {
		if (child + 1 < w->n && is_before(w->heap[child + 1], w->heap[child]))
			child++;
		if (!is_before(w->heap[child], u))
			break;
		place(w, w->heap[child], at);
	}
	place(w, u, at);
}

static void schedule(struct watch *w, struct watched *u, int64_t due_ms)
{
	u->due_ms = due_ms;
	u->order = w->scheduled++;
	sift(w, u);
}

static struct watched *add_user(struct watch *w, struct view name)
{
	struct watched *u = mem_zalloc(sizeof(*u) + name.len);

	u->len = name.len;
	memcpy(u->name, name.at, name.len);
	HASH_ADD_KEYPTR(hh, w->users, u->name, u->len, u);
	ARRAY_RESERVE(w->heap, w->n, w->capacity, 16);
	place(w, u, w->n++);
	schedule(w, u, WATCH_NEVER);
	return u;
}

static void remove_user(struct watch *w, struct watched *u)
{
	struct watched *last = w->heap[--w->n];

	if (last != u) {
		place(w, last, u->at);
		sift(w, last);
	}
	HASH_DEL(w->users, u);
	mem_free(u);
}

/* The scan at startup. --------------------------------------------------------------------------------------------- */

static bool add_found(void *ctx, struct view user)
{
	watch_user(ctx, user);
	return true;
}

static void find_users(struct watch *w)
{
	(void)account_index_each(w->owner.host->accounts, w->owner.traits, add_found, w);
}

/* The job. --------------------------------------------------------------------------------------------------------- */

/* Under the lock, which it releases meanwhile. */
static void run_user(struct watch *w, struct watched *u)
{
	int64_t next_ms;

	schedule(w, u, WATCH_NEVER); /* a change from now on schedules another run */
	pthread_mutex_unlock(&w->lock);
	next_ms = w->owner.look(w->owner.ctx, view_of(u->name, u->len), &u->own);
	pthread_mutex_lock(&w->lock);
	u->rests_ms = clock_steady_ms(w->owner.host->clock) + w->owner.rest_ms;
	if (u->due_ms < next_ms)
		next_ms = u->due_ms;
	if (next_ms == WATCH_NEVER)
		remove_user(w, u);
	else
		schedule(w, u, next_ms < u->rests_ms ? u->rests_ms : next_ms);
}

/* Likewise. */
static void run_batch(struct watch *w)
{
	pthread_mutex_unlock(&w->lock);
	w->owner.run_batch(w->owner.ctx, w);
	pthread_mutex_lock(&w->lock);
}

static void run(void *ctx)
{
	struct watch *w = ctx;

	if (!w->has_scanned)
		find_users(w);
	w->has_scanned = true;
	pthread_mutex_lock(&w->lock);
	while (!periodic_is_stopping(w->job)) {
		const int64_t batch_ms = w->owner.batch_due_ms ? w->owner.batch_due_ms(w->owner.ctx) : WATCH_NEVER;
		struct watched *u = w->n > 0 && w->heap[0]->due_ms <= batch_ms ? w->heap[0] : NULL;
		const int64_t due_ms = u ? u->due_ms : batch_ms;

		if (due_ms > clock_steady_ms(w->owner.host->clock)) {
			if (due_ms != WATCH_NEVER)
				periodic_next_in(w->job, due_ms - clock_steady_ms(w->owner.host->clock));
			break;
		}
		if (u)
			run_user(w, u);
		else
			run_batch(w);
	}
	pthread_mutex_unlock(&w->lock);
}

struct watch *watch_start(const struct watch_owner *owner)
{
	struct watch *w = mem_zalloc(sizeof(*w));
	const struct periodic_job job = {
		.name = owner->name, .run = run, .is_resident = owner->is_resident, .stops_apart = true
	};

	w->owner = *owner;
	pthread_mutex_init(&w->lock, NULL);
	scheduler_add(owner->host->scheduler, job, w, &w->job);
	return w;
}

void watch_user(struct watch *w, struct view user)
{
	int64_t due_ms = clock_steady_ms(w->owner.host->clock) + w->owner.soon_ms;
	struct watched *u;

	pthread_mutex_lock(&w->lock);
	HASH_FIND(hh, w->users, user.at, user.len, u);
	if (!u)
		u = add_user(w, user);
	if (due_ms < u->rests_ms)
		due_ms = u->rests_ms;
	if (due_ms < u->due_ms) {
		schedule(w, u, due_ms);
		if (u->at == 0)
			periodic_wake(w->job);
	}
	pthread_mutex_unlock(&w->lock);
}

void watch_all(struct watch *w)
{
	struct watched *u, *next;

	pthread_mutex_lock(&w->lock);
	HASH_ITER(hh, w->users, u, next) {
		schedule(w, u, clock_steady_ms(w->owner.host->clock) + w->owner.soon_ms);
	}
	periodic_wake(w->job);
	pthread_mutex_unlock(&w->lock);
}

void watch_stop(struct watch *w)
{
	periodic_stop(w->job);
}

void watch_destroy(struct watch **at)
{
	struct watch *w = *at;
	struct watched *u, *next;

	*at = NULL;
	HASH_ITER(hh, w->users, u, next) {
		if (u->own)
			w->owner.forget(w->owner.ctx, u->own);
		remove_user(w, u);
	}
	mem_free(w->heap);
	pthread_mutex_destroy(&w->lock);
	mem_free(w);
}
