#include "replicate/cluster/watch.h"

#include <assert.h>
#include <pthread.h>
#include <time.h>
#include <uthash.h>

#include "lib/base/banned.h"

struct watched {
	UT_hash_handle hh;
	int64_t due_ms;   /* monotonic clock */
	int64_t rests_ms; /* no run before this time */
	uint64_t order;   /* of scheduling: decides between equal due times */
	size_t at;        /* index in watch->heap */
	void *own;
	size_t len;
	uint8_t name[];
};

struct watch {
	struct watch_owner owner;
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	struct watched *users; /* by name */
	struct watched **heap; /* the same, as a binary heap by due time */
	size_t n, capacity;
	uint64_t scheduled; /* counter for watched->order */
	bool ending;
};

static int64_t now_ms(const struct watch *w)
{
	return w->owner.host->clock->steady_ms(w->owner.host->clock);
}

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
	if (w->n == w->capacity) {
		w->capacity = w->capacity ? 2 * w->capacity : 16;
		w->heap = mem_grow(w->heap, w->capacity, sizeof(struct watched *));
	}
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

static void wait_until(struct watch *w, int64_t ms)
{
	int64_t left = ms == WATCH_NEVER ? 0 : ms - now_ms(w);
	struct timespec t;

	if (ms == WATCH_NEVER) {
		pthread_cond_wait(&w->wake, &w->lock);
		return;
	}
	clock_gettime(CLOCK_MONOTONIC, &t);
	left = left > 0 ? left : 0;
	t.tv_sec += left / 1000;
	t.tv_nsec += left % 1000 * 1000000;
	t.tv_sec += t.tv_nsec / 1000000000;
	t.tv_nsec %= 1000000000;
	(void)pthread_cond_timedwait(&w->wake, &w->lock, &t);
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

/* The thread. ------------------------------------------------------------------------------------------------------ */

/* Under the lock, which it releases meanwhile. */
static void run_user(struct watch *w, struct watched *u)
{
	int64_t next_ms;

	schedule(w, u, WATCH_NEVER); /* a change from now on schedules another run */
	pthread_mutex_unlock(&w->lock);
	next_ms = w->owner.look(w->owner.ctx, view_of(u->name, u->len), &u->own);
	pthread_mutex_lock(&w->lock);
	u->rests_ms = now_ms(w) + w->owner.rest_ms;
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

static void *run(void *ctx)
{
	struct watch *w = ctx;

	find_users(w);
	pthread_mutex_lock(&w->lock);
	while (!w->ending) {
		const int64_t batch_ms = w->owner.batch_due_ms ? w->owner.batch_due_ms(w->owner.ctx) : WATCH_NEVER;
		struct watched *u = w->n > 0 && w->heap[0]->due_ms <= batch_ms ? w->heap[0] : NULL;
		const int64_t due_ms = u ? u->due_ms : batch_ms;

		if (due_ms > now_ms(w))
			wait_until(w, due_ms);
		else if (u)
			run_user(w, u);
		else
			run_batch(w);
	}
	pthread_mutex_unlock(&w->lock);
	return NULL;
}

struct watch *watch_start(const struct watch_owner *owner)
{
	struct watch *w = mem_zalloc(sizeof(*w));
	pthread_condattr_t steady;
	int error;

	w->owner = *owner;
	pthread_mutex_init(&w->lock, NULL);
	pthread_condattr_init(&steady);
	pthread_condattr_setclock(&steady, CLOCK_MONOTONIC);
	pthread_cond_init(&w->wake, &steady);
	pthread_condattr_destroy(&steady);
	error = pthread_create(&w->thread, NULL, run, w);
	assert(!error);
	return w;
}

void watch_user(struct watch *w, struct view user)
{
	int64_t due_ms = now_ms(w) + w->owner.soon_ms;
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
			pthread_cond_signal(&w->wake);
	}
	pthread_mutex_unlock(&w->lock);
}

void watch_all(struct watch *w)
{
	struct watched *u, *next;

	pthread_mutex_lock(&w->lock);
	HASH_ITER(hh, w->users, u, next) {
		schedule(w, u, now_ms(w) + w->owner.soon_ms);
	}
	pthread_cond_signal(&w->wake);
	pthread_mutex_unlock(&w->lock);
}

void watch_stop(struct watch *w)
{
	pthread_mutex_lock(&w->lock);
	w->ending = true;
	pthread_cond_signal(&w->wake);
	pthread_mutex_unlock(&w->lock);
	pthread_join(w->thread, NULL);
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
	pthread_cond_destroy(&w->wake);
	pthread_mutex_destroy(&w->lock);
	mem_free(w);
}
