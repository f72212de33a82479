#include "node/worker.h"

#include <assert.h>
#include <malloc.h>
#include <uthash.h>
#include <utlist.h>

#include "lib/base/clock_trust.h"
#include "mime/isolation.h"
#include "objstore/borrowed.h"
#include "replicate/cluster/host.h"
#include "node/worker_peers.h"
#include "replicate/keeper_limited.h"

#include "lib/base/banned.h"

#define TIDY_S      1  /* after the last of long work */
#define TIDY_PUT_OFF_MAX 30u /* times */
#define BUSY_SKIPS_MAX 16u /* shrink_idle */
#define KEPT_S      5  /* a message that is read in parts stays so long after each */
#define TRAILS_SHARE 8u /* trails of accounts in use keep an eighth of what idle accounts may; ours */

static _Thread_local struct worker *own; /* whose loop this thread runs */

struct worker_user {
	UT_hash_handle hh;
	struct keeper *keeper;
	unsigned users;                       /* connections and deliveries that use it */
	size_t held;                          /* what counts in worker->idle_held */
	size_t trail_len;                     /* bytes of its trail at its last change */
	double released;                      /* when it came to be idle */
	struct conn *watchers;
	struct worker_user *prev, *next;      /* of worker->idle */
	struct worker_user *news_prev, *news_next;
	bool in_news;
	size_t len;
	uint8_t name[];
};

/* What of a user's mail is recent, by name: it outlives the rest, for those who look in now and then. */
struct worker_claims {
	UT_hash_handle hh;
	struct claims claims;
	size_t len;
	uint8_t name[];
};

/* Users. -------------------------------------------------------------------------------------------------------------- */

struct worker *worker_of_user(struct node *node, struct view user)
{
	return &node->workers[exchange_worker_of(user, node->n_workers)];
}

static void forget_user(struct worker *w, struct worker_user *u)
{
	HASH_DEL(w->users, u);
	if (u->in_news)
		DL_DELETE2(w->news, u, news_prev, news_next);
	keeper_destroy(&u->keeper);
	atomic_fetch_sub(&w->node->homes, 1);
	mem_free(u);
}

static void leave_idle(struct worker *w, struct worker_user *u)
{
	DL_DELETE(w->idle, u);
	w->n_idle--;
	w->idle_held -= u->held;
}

static void let_go(struct worker *w, struct worker_user *u)
{
	leave_idle(w, u);
	keeper_tell_rest(u->keeper);
	forget_user(w, u);
}

/* Only the actor knows of a postponed state, and the health check asks it. */
static bool may_unload(const struct keeper *k)
{
	return keeper_is_idle(k) && !keeper_has_postponed(k);
}

/* Returns how many bytes of recent changes this worker's idle accounts may keep for peers. */
static size_t idle_held_max(const struct worker *w)
{
	size_t share = atomic_load(&w->node->memory_max) / w->node->n_workers;

	return share < KEEPERS_IDLE_HELD_MAX ? share : KEEPERS_IDLE_HELD_MAX;
}

/* Keeps KEEPERS_IDLE_MAX users that nobody uses, and what they hold within its bound; the one unused for longest goes first.
 * Those that are still at work go to the end of the list, a few at each call. */
static void shrink_idle(struct worker *w)
{
	unsigned busy = 0;

	while (busy < BUSY_SKIPS_MAX && (w->n_idle > KEEPERS_IDLE_MAX || w->idle_held > idle_held_max(w))) {
		struct worker_user *u = w->idle;

		if (may_unload(u->keeper)) {
			let_go(w, u);
			continue;
		}
		DL_DELETE(w->idle, u);
		DL_APPEND(w->idle, u);
		u->released = ev_now(w->loop);
		busy++;
	}
}

/* Bounds the large trails of accounts in use, which shrink_idle does not reach.  An account beyond the bound forgets its
 * past, as if it had been unloaded: a peer that is behind then fetches from the store.  `changing` is left alone. */
static void shrink_trails(struct worker *w, const struct worker_user *changing, size_t bound)
{
	size_t kept = 0;

	for (struct worker_user *u = w->users; u; u = u->hh.next) {
		const size_t len = replica_octets(keeper_replica(u->keeper));

		if (u->users == 0 || len <= TRAIL_HAD_OCTETS_MAX)
			continue;
		kept += len;
		if (kept > bound && u != changing)
			keeper_forget_past(u->keeper);
		u->trail_len = replica_octets(keeper_replica(u->keeper));
	}
}

/* Trails are bounded whenever they have grown by the bound, so together they take at most twice that. */
static void note_trail(struct worker *w, struct worker_user *u)
{
	const size_t len = replica_octets(keeper_replica(u->keeper)), bound = idle_held_max(w) / TRAILS_SHARE;

	w->trail_growth += len > u->trail_len ? len - u->trail_len : 0;
	u->trail_len = len;
	if (w->trail_growth <= bound)
		return;
	w->trail_growth = 0;
	shrink_trails(w, u, bound);
	worker_works_long(w);
}

/* Gives memory back, as a user of 100,000 messages takes up some 15 MB once they have been read; and to the machine once it is
 * quiet, since that takes milliseconds.  What peers lack stays. */
void worker_age(struct worker *w)
{
	struct worker_user *u, *next;
	unsigned before = w->n_idle;

	DL_FOREACH_SAFE(w->idle, u, next) {
		if (ev_now(w->loop) - u->released < KEEPERS_IDLE_S)
			return;
		if (may_unload(u->keeper) && replica_is_had(keeper_replica(u->keeper)))
			let_go(w, u);
	}
	if (w->n_idle == 0 && before > 0)
		malloc_trim(0);
}

/* It takes 10 ms for each 100 MB, so it waits for a second in which nobody uses the loop, though not for ever. */
static void on_tidying(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct worker *w = (struct worker *)((uint8_t *)t - offsetof(struct worker, tidying));

	(void)revents;
	if (worker_takes_turn(w, t) && ++w->put_off < TIDY_PUT_OFF_MAX)
		return;
	w->put_off = 0;
	ev_timer_stop(loop, t);
	malloc_trim(0);
}

static void use(struct worker *w, struct worker_user *u)
{
	if (u->users++ == 0)
		leave_idle(w, u);
}

struct worker_user *worker_find(struct worker *w, struct view name)
{
	struct worker_user *u;

	HASH_FIND(hh, w->users, name.at, name.len, u);
	return u;
}

struct worker_user *worker_use(struct worker *w, struct view name)
{
	struct worker_user *u = worker_find(w, name);

	if (u) {
		use(w, u);
		return u;
	}
	u = mem_zalloc(sizeof(*u) + name.len);
	u->users = 1;
	u->len = name.len;
	memcpy(u->name, name.at, name.len);
	u->keeper = keeper_create(&w->env, name);
	HASH_ADD(hh, w->users, name, u->len, u);
	atomic_fetch_add(&w->node->homes, 1);
	return u;
}

void worker_release(struct worker *w, struct worker_user **at)
{
	struct worker_user *u = *at;

	*at = NULL;
	if (!u || --u->users > 0)
		return;
	DL_APPEND(w->idle, u);
	w->n_idle++;
	u->held = replica_octets(keeper_replica(u->keeper));
	w->idle_held += u->held;
	u->released = ev_now(w->loop);
	shrink_idle(w);
}

struct keeper *worker_user_keeper(struct worker_user *u)
{
	return u->keeper;
}

unsigned worker_user_count(const struct worker_user *u)
{
	return u->users;
}

struct worker_user *worker_next_user(struct worker *w, struct worker_user *u)
{
	return u ? u->hh.next : w->users;
}

static void forget_claims(struct worker *w, struct worker_claims *c)
{
	HASH_DEL(w->claims, c);
	claims_finish(&c->claims);
	mem_free(c);
}

struct claims *worker_user_claims(struct worker *w, const struct worker_user *u)
{
	struct worker_claims *c;

	HASH_FIND(hh, w->claims, u->name, u->len, c);
	if (c)
		return &c->claims;
	if (HASH_COUNT(w->claims) >= CLAIMS_MAX)
		forget_claims(w, w->claims); /* the oldest */
	c = mem_zalloc(sizeof(*c) + u->len);
	c->len = u->len;
	memcpy(c->name, u->name, u->len);
	HASH_ADD(hh, w->claims, name, c->len, c);
	return &c->claims;
}

struct conn **worker_user_watchers(struct worker_user *u)
{
	return &u->watchers;
}

void worker_note_news(struct worker *w, struct view user)
{
	struct worker_user *u = worker_find(w, user);

	if (u)
		note_trail(w, u);
	if (!u || u->in_news || !u->watchers)
		return;
	u->in_news = true;
	DL_APPEND2(w->news, u, news_prev, news_next);
}

struct worker_user *worker_take_news(struct worker *w)
{
	struct worker_user *u = w->news;

	if (!u)
		return NULL;
	DL_DELETE2(w->news, u, news_prev, news_next);
	u->in_news = false;
	use(w, u); /* the last watcher may go while it is told, or has gone */
	return u;
}

bool worker_is_idle(struct worker *w)
{
	struct worker_user *u, *next;

	HASH_ITER(hh, w->users, u, next)
		if (!keeper_is_idle(u->keeper))
			return false;
	return true;
}

/* Sources of sessions. ------------------------------------------------------------------------------------------------ */

static struct worker *worker_of_source(struct source *s)
{
	return (struct worker *)((uint8_t *)s - offsetof(struct worker, source));
}

static void on_forget(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct worker_kept *kept = (struct worker_kept *)((uint8_t *)t - offsetof(struct worker_kept, forget));

	(void)revents;
	ev_timer_stop(loop, t);
	buf_release(&kept->octets);
}

/* Whoever shows a large message part by part names each in a command of its own.  To inflate and check all of it for each would
 * keep the others of this loop waiting. */
static void keep_octets(struct source *s, const struct oid *id, struct buf *octets)
{
	struct worker *w = worker_of_source(s);

	buf_release(&w->kept.octets);
	w->kept.id = *id;
	w->kept.octets = *octets;
	*octets = (struct buf){ .max = octets->max };
	ev_timer_again(w->loop, &w->kept.forget);
}

static bool take_octets(struct source *s, const struct oid *id, struct buf *out)
{
	struct worker *w = worker_of_source(s);

	if (w->kept.octets.len == 0 || out->len > 0 || !oid_equal(id, &w->kept.id))
		return false;
	buf_release(out);
	*out = w->kept.octets; /* they come back after this part */
	w->kept.octets = (struct buf){ .max = OBJECT_LEN_MAX };
	return true;
}

static enum fail read_or_borrow(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
				struct failure *why)
{
	const unsigned n_missing = s->n_missing;
	const enum fail f = keeper_read(&worker_of_source(s)->env, s, id, type, out, why);

	if ((f != FAIL_AGAIN && f != FAIL_LATER) || !objstore_read_borrowed(s->store, id, type, out))
		return f;
	s->n_missing = n_missing;
	return FAIL_NONE;
}

static enum fail read_source(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	if (!take_octets(s, id, out))
		return read_or_borrow(s, id, type, out, why);
	if (type)
		*type = OBJECT_BLOB;
	return FAIL_NONE;
}

/* Not the owner: before it waits, it looks. */
static void wake(void *ctx)
{
	struct worker *w = ctx;

	if (w != own)
		ev_async_send(w->loop, &w->wake);
}

/* Only wakes: what was posted is run before the loop waits again. */
static void on_wake(struct ev_loop *loop, ev_async *a, int revents)
{
	(void)loop;
	(void)a;
	(void)revents;
}

struct forgetting_task {
	struct task task; /* first: it is cast back */
	struct worker *worker;
};

static void forget_sealed_orders(struct task *t)
{
	orders_forget_sealed(((struct forgetting_task *)t)->worker->orders);
	mem_free(t);
}

/* An order does not name its user; those of other sealed users are made again. */
void workers_forget_sealed(void *node, struct view user)
{
	struct node *n = node;

	for (struct worker *w = n->workers; w < n->workers + n->n_workers; w++) {
		struct forgetting_task *t = mem_alloc(sizeof(*t));

		*t = (struct forgetting_task){ .task.run = forget_sealed_orders, .worker = w };
		runq_post(&w->q, &t->task);
	}
	(void)user;
}

void worker_init(struct worker *w, struct node *node, unsigned index,
		 void (*changed)(struct keeper_env *env, struct keeper *k))
{
	w->node = node;
	w->index = index;
	w->loop = ev_loop_new(EVFLAG_AUTO);
	w->orders = orders_create();
	assert(w->loop);
	runq_init(&w->q, wake, w);
	w->env = (struct keeper_env){ node->store, node->jobs, &w->q, clock_trust_for_stamps(node->host->trust),
				      node->rng, view_str(node->name), changed };
	w->env.clock_trust = node->host->trust;
	worker_peers_init(w);
	w->source = (struct source){ .read = read_source, .keep = keep_octets, .take = take_octets, .store = node->store };
	buf_init(&w->kept.octets, OBJECT_LEN_MAX);
	ev_timer_init(&w->kept.forget, on_forget, 0, KEPT_S);
	ev_timer_init(&w->tidying, on_tidying, 0, TIDY_S);
	ev_async_init(&w->wake, on_wake);
	ev_async_start(w->loop, &w->wake);
}

static void *worker_thread(void *arg)
{
	struct worker *w = arg;
	struct parse_scope scope;

	own = w;
	parse_scope_enter_deferred(&scope, NULL); /* a loop never waits for a helper */
	ev_run(w->loop, 0);
	parse_scope_leave(&scope);
	return NULL;
}

void worker_start(struct worker *w)
{
	int error = pthread_create(&w->thread, NULL, worker_thread, w);

	assert(error == 0);
	pthread_setname_np(w->thread, "worker");
}

void worker_join(struct worker *w)
{
	pthread_join(w->thread, NULL);
}

void worker_finish(struct worker *w)
{
	struct worker_user *u, *next;

	assert(!w->conns);
	runq_run(&w->q); /* what the links told at last */
	HASH_ITER(hh, w->users, u, next)
		forget_user(w, u);
	while (w->claims)
		forget_claims(w, w->claims);
	orders_destroy(&w->orders);
	worker_peers_finish(w);
	buf_finish(&w->kept.octets);
	runq_finish(&w->q);
	ev_loop_destroy(w->loop);
}
