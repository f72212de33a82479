#include "queue/outbound/runqueue.h"

#include <assert.h>
#include <pthread.h>
#include <utlist.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define STARTING_MAX 4u /* (A5) attempts that start per iteration of a loop */

struct destination {
	struct destination *prev, *next;
	struct destination **list;     /* the one of the run queue that it is in; NULL: it has no task that may start */
	struct message_share *message; /* the owner of `list`, if that is a message */
	struct queue_task *pending;
	unsigned running;
	UT_hash_handle hh;
	size_t len;
	uint8_t domain[] COUNTED_BY(len);
};

/* Exists while the message has tasks. */
struct message_share {
	struct message_share *prev, *next;
	struct destination *idle; /* without an attempt in progress, and with a task of this message next */
	unsigned tasks;
	bool has_started; /* an attempt */
	UT_hash_handle hh;
	uint8_t key[]; /* user and message id */
};

/* Exists while the account has attempts in progress. */
struct account_share {
	unsigned running;
	struct queue_task *parked; /* attempts that (A3) has kept from starting */
	UT_hash_handle hh;
	uint8_t user[];
};

struct runqueue {
	struct runqueue_owner owner;
	pthread_mutex_t lock;
	pthread_cond_t quiet;
	struct queue_task *all;           /* by user, message and domain, until they end */
	struct destination *destinations; /* by domain, while they have tasks */
	struct message_share *messages;   /* by key */
	/* Messages with idle destinations: those that have not started an attempt, and those that have. */
	struct message_share *fresh, *started;
	/* Other destinations with a task that may start: with an attempt in progress, and the empty domain. */
	struct destination *busy, *no_domain;
	struct account_share *shares; /* by user */
	unsigned attempts;            /* in progress */
	unsigned starting;            /* of those: their fibers have not run yet */
	unsigned turns;               /* attempts started so far */
	bool ending;
};

static void run_task(void *arg);

/* Scheduling, under the lock. -------------------------------------------------------------------------------------- */

static struct destination *find_destination(struct runqueue *l, struct view domain)
{
	struct destination *d;

	HASH_FIND(hh, l->destinations, domain.at, domain.len, d);
	if (d)
		return d;
	d = mem_zalloc(sizeof(*d) + domain.len);
	d->len = domain.len;
	memcpy(d->domain, domain.at, domain.len);
	HASH_ADD_KEYPTR(hh, l->destinations, d->domain, d->len, d);
	return d;
}

static struct account_share *find_share(struct runqueue *l, struct view user)
{
	struct account_share *a;

	HASH_FIND(hh, l->shares, user.at, user.len, a);
	if (a)
		return a;
	a = mem_zalloc(sizeof(*a) + user.len);
	memcpy(a->user, user.at, user.len);
	HASH_ADD_KEYPTR(hh, l->shares, a->user, user.len, a);
	return a;
}

static void attach_message(struct runqueue *l, struct queue_task *e)
{
	const size_t len = e->user.len + 1 + e->id.len;

	HASH_FIND(hh, l->messages, e->text, len, e->message);
	if (!e->message) {
		e->message = mem_zalloc(sizeof(*e->message) + len);
		memcpy(e->message->key, e->text, len);
		HASH_ADD_KEYPTR(hh, l->messages, e->message->key, len, e->message);
	}
	e->message->tasks++;
}

static void detach_message(struct runqueue *l, struct message_share *m)
{
	if (--m->tasks > 0)
		return;
	assert(!m->idle && l->messages);
	HASH_DEL(l->messages, m);
	mem_free(m);
}

static struct message_share **list_of_message(struct runqueue *l, const struct message_share *m)
{
	return m->has_started ? &l->started : &l->fresh;
}

/* (A3) */
static bool is_exhausted(const struct runqueue *l, const struct account_share *a)
{
	return a->running >= l->owner.attempts_max / 4 * 3;
}

static struct destination **list_for(struct runqueue *l, const struct destination *d)
{
	if (!d->pending)
		return NULL;
	if (d->len == 0)
		return d->running < RUNQUEUE_NO_DOMAIN_MAX ? &l->no_domain : NULL;
	if (d->running == 0)
		return &d->pending->message->idle;
	return d->running < RUNQUEUE_PER_DOMAIN_MAX ? &l->busy : NULL; /* (A1) */
}

static void leave_list(struct runqueue *l, struct destination *d)
{
	if (d->list)
		DL_DELETE(*d->list, d);
	if (d->message && !d->message->idle)
		DL_DELETE(*list_of_message(l, d->message), d->message);
	d->list = NULL;
	d->message = NULL;
}

static void move_to_list(struct runqueue *l, struct destination *d, struct destination **list)
{
	if (d->list == list)
		return;
	leave_list(l, d);
	if (!list)
		return;
	if (list == &d->pending->message->idle)
		d->message = d->pending->message;
	if (d->message && !*list)
		DL_APPEND(*list_of_message(l, d->message), d->message);
	DL_APPEND(*list, d);
	d->list = list;
}

/* Updates the lists after the destination's tasks have changed. */
static void tend_destination(struct runqueue *l, struct destination *d)
{
	move_to_list(l, d, list_for(l, d));
	if (d->pending || d->running > 0)
		return;
	HASH_DEL(l->destinations, d);
	mem_free(d);
}

/* (A4) */
static struct message_share *next_message(const struct runqueue *l)
{
	if (!l->fresh || (l->started && l->turns % 3 == 2))
		return l->started;
	return l->turns % 3 == 1 ? l->fresh->prev : l->fresh;
}

/* Moves a message that has had its turn to the end. */
static void end_turn(struct runqueue *l, struct message_share *m)
{
	if (m->idle) {
		DL_DELETE(*list_of_message(l, m), m);
		DL_APPEND(l->started, m);
	}
	m->has_started = true;
}

static struct destination *next_destination(const struct runqueue *l)
{
	if (l->no_domain)
		return l->no_domain;
	if (l->starting == STARTING_MAX)
		return NULL;
	if ((l->fresh || l->started) && l->attempts < l->owner.attempts_max)
		return next_message(l)->idle;
	return l->attempts < l->owner.attempts_max / 2 ? l->busy : NULL; /* (A2) */
}

static void start(struct runqueue *l, struct queue_task *e, struct destination *to, struct account_share *share)
{
	e->has_begun = true;
	e->to = to;
	e->share = share;
	to->running++;
	if (share) {
		share->running++;
		l->attempts++;
		l->starting++;
		l->turns++;
		end_turn(l, e->message);
	}
	fiber_start(share ? l->owner.attempts[l->turns % l->owner.n_loops] : l->owner.others, run_task, e);
}

/* Starts every task that may start.  A destination that has had its turn moves to the end. */
static void dispatch(struct runqueue *l)
{
	struct destination *d;

	while ((d = next_destination(l))) {
		struct queue_task *e = d->pending;
		struct account_share *share = d->len > 0 ? find_share(l, e->user) : NULL;

		DL_DELETE(d->pending, e);
		if (share && is_exhausted(l, share))
			DL_APPEND(share->parked, e);
		else
			start(l, e, d, share);
		leave_list(l, d);
		tend_destination(l, d);
	}
}

static void put_last(struct runqueue *l, struct queue_task *e)
{
	struct destination *d = find_destination(l, e->domain);

	DL_APPEND(d->pending, e);
	tend_destination(l, d);
	dispatch(l);
}

static void release_share(struct runqueue *l, struct account_share *a)
{
	l->attempts--;
	a->running--;
	while (a->parked && !is_exhausted(l, a)) {
		struct queue_task *e = a->parked;

		DL_DELETE(a->parked, e);
		put_last(l, e);
	}
	if (a->running > 0)
		return;
	HASH_DEL(l->shares, a);
	mem_free(a);
}

/* Tasks. ----------------------------------------------------------------------------------------------------------- */

/* `text` is the hash key: user, message id, and domain in lower case. */
static struct queue_task *make_task(struct view user, struct view id, struct view domain, size_t *len)
{
	struct queue_task *e;
	uint8_t *at;

	*len = user.len + id.len + domain.len + 2;
	e = mem_zalloc(sizeof(*e) + *len);
	at = e->text;
	memcpy(at, user.at, user.len);
	e->user = view_of(at, user.len);
	at += user.len + 1;
	memcpy(at, id.at, id.len);
	e->id = view_of(at, id.len);
	at += id.len + 1;
	for (size_t i = 0; i < domain.len; i++)
		at[i] = ascii_lower(domain.at[i]);
	e->domain = view_of(at, domain.len);
	return e;
}

static void free_task(struct queue_task *e)
{
	buf_finish(&e->outcome);
	mem_free(e);
}

bool runqueue_add(struct runqueue *l, struct view user, struct view id, struct view domain)
{
	size_t len;
	struct queue_task *e = make_task(user, id, domain, &len), *same;
	bool is_late;

	pthread_mutex_lock(&l->lock);
	HASH_FIND(hh, l->all, e->text, len, same);
	is_late = same && same->has_begun;
	if (same || l->ending) {
		free_task(e);
	} else {
		e->ctx = l->owner.ctx;
		e->queue = l;
		HASH_ADD_KEYPTR(hh, l->all, e->text, len, e);
		attach_message(l, e);
		put_last(l, e);
	}
	pthread_mutex_unlock(&l->lock);
	return !is_late;
}

bool runqueue_is_running(struct runqueue *l, struct view user, struct view id, struct view domain)
{
	size_t len;
	struct queue_task *key = make_task(user, id, domain, &len), *e;
	bool is_running;

	pthread_mutex_lock(&l->lock);
	HASH_FIND(hh, l->all, key->text, len, e);
	is_running = e && e->has_begun;
	pthread_mutex_unlock(&l->lock);
	free_task(key);
	return is_running;
}

bool runqueue_has_message(struct runqueue *l, struct view user, struct view id)
{
	size_t len;
	struct queue_task *key = make_task(user, id, VIEW_NONE, &len);
	struct message_share *m;

	pthread_mutex_lock(&l->lock);
	HASH_FIND(hh, l->messages, key->text, len - 1, m);
	pthread_mutex_unlock(&l->lock);
	free_task(key);
	return m != NULL;
}

static void end_hold(const struct runqueue *l, struct queue_task *e)
{
	if (e->hold)
		l->owner.end_hold(&e->hold);
}

void runqueue_end(struct runqueue *l, struct queue_task *e)
{
	end_hold(l, e);
	pthread_mutex_lock(&l->lock);
	HASH_DEL(l->all, e);
	detach_message(l, e->message);
	if (!l->all)
		pthread_cond_signal(&l->quiet);
	pthread_mutex_unlock(&l->lock);
	free_task(e);
}

void runqueue_again(struct runqueue *l, struct queue_task *e)
{
	bool ending;

	pthread_mutex_lock(&l->lock);
	ending = l->ending;
	if (!ending) {
		e->has_begun = false;
		put_last(l, e);
	}
	pthread_mutex_unlock(&l->lock);
	if (ending)
		runqueue_end(l, e);
}

/* The task may be freed or requeued before `run` returns. */
static void run_task(void *arg)
{
	struct queue_task *e = arg;
	struct runqueue *l = e->queue;
	struct destination *to = e->to;
	struct account_share *share = e->share;

	if (share && l->owner.pace)
		l->owner.pace(l->owner.ctx);
	pthread_mutex_lock(&l->lock);
	l->starting -= share != NULL;
	dispatch(l);
	pthread_mutex_unlock(&l->lock);
	l->owner.run(l->owner.ctx, e);
	pthread_mutex_lock(&l->lock);
	to->running--;
	tend_destination(l, to);
	if (share)
		release_share(l, share);
	dispatch(l);
	if (!l->destinations)
		pthread_cond_signal(&l->quiet);
	pthread_mutex_unlock(&l->lock);
}

/* Lifecycle. ------------------------------------------------------------------------------------------------------- */

struct runqueue *runqueue_create(const struct runqueue_owner *owner)
{
	struct runqueue *l = mem_zalloc(sizeof(*l));

	l->owner = *owner;
	pthread_mutex_init(&l->lock, NULL);
	pthread_cond_init(&l->quiet, NULL);
	return l;
}

static void discard(struct runqueue *l, struct queue_task **tasks)
{
	struct queue_task *e, *next;

	DL_FOREACH_SAFE(*tasks, e, next) {
		assert(l->all); /* it contains at least this task */
		HASH_DEL(l->all, e);
		detach_message(l, e->message);
		end_hold(l, e);
		free_task(e);
	}
	*tasks = NULL;
}

void runqueue_stop(struct runqueue *l)
{
	struct destination *d, *next;

	pthread_mutex_lock(&l->lock);
	l->ending = true;
	for (struct account_share *a = l->shares; a; a = a->hh.next)
		discard(l, &a->parked);
	HASH_ITER(hh, l->destinations, d, next) {
		leave_list(l, d);
		discard(l, &d->pending);
		tend_destination(l, d);
	}
	while (l->all || l->destinations)
		pthread_cond_wait(&l->quiet, &l->lock);
	pthread_mutex_unlock(&l->lock);
}

void runqueue_destroy(struct runqueue **at)
{
	struct runqueue *l = *at;

	*at = NULL;
	assert(!l->all && !l->destinations && !l->shares && !l->messages);
	pthread_cond_destroy(&l->quiet);
	pthread_mutex_destroy(&l->lock);
	mem_free(l);
}
