#include "node/node_accounts.h"

#include <ev.h>

#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "lib/base/resumable.h"
#include "mailbox/expiry.h"
#include "mailbox/receipts.h"
#include "mailbox/released.h"
#include "node/worker_call.h"
#include "objstore/promise.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

#define DAY_S       86400
#define KEPT_PARTS  30    /* steps per retention period in which deleted mail is discarded */
#define SOON_S      3600  /* the first step is within this time after startup */
#define SHORT_PARTS 8     /* on low disk space, retention shrinks by an eighth per round */
#define SHORT_MS    2000  /* pause between those rounds, for space to be freed */
#define LOOK_MS     10000 /* between two checks for low disk space */
#define TICK_MS     100
#define OPEN_MAX    64u /* ops in progress, of a pass through all accounts */

struct asking_one;

/* Called on the worker's thread, before `one` is freed. */
typedef void op_done_fn(struct asking_one *one, enum fail class, const struct op_result *result,
			const struct failure *why);

/* One op on one account, submitted on its worker. */
struct asking_one {
	struct task task;
	struct keeper_wait wait;
	op_done_fn *done;
	void *ctx;
	struct worker *worker;
	struct worker_user *user_at;
	struct op *op;
	size_t len;
	uint8_t user[];
};

static void one_done(struct keeper_wait *w, enum fail class, const struct op_result *result, const struct failure *why)
{
	struct asking_one *one = (struct asking_one *)((uint8_t *)w - offsetof(struct asking_one, wait));

	one->done(one, class, result, why);
	worker_release(one->worker, &one->user_at);
	mem_free(one);
}

static void submit_one(struct task *t)
{
	struct asking_one *one = (struct asking_one *)((uint8_t *)t - offsetof(struct asking_one, task));

	one->wait.done = one_done;
	one->user_at = worker_use(one->worker, view_of(one->user, one->len));
	keeper_submit(worker_user_keeper(one->user_at), one->op, &one->wait);
}

/* Takes ownership of `op`. */
static struct asking_one *prepare_one(struct node *n, struct view user, struct op *op, op_done_fn *done, void *ctx)
{
	struct asking_one *one = mem_zalloc(sizeof(*one) + user.len);

	one->done = done;
	one->ctx = ctx;
	one->op = op;
	one->len = user.len;
	memcpy(one->user, user.at, user.len);
	one->worker = worker_of_user(n, user);
	one->task.run = submit_one;
	return one;
}

static void ask_one(struct node *n, struct view user, struct op *op, op_done_fn *done, void *ctx)
{
	struct asking_one *one = prepare_one(n, user, op, done, ctx);

	runq_post(&one->worker->q, &one->task);
}

/* Waiting for ops. ------------------------------------------------------------------------------------------------- */

struct asking {
	struct view user; /* and `op`: for node_change_home */
	struct op *op;
	struct directory *directory; /* and `next`, an index into its users: for node_share_homes */
	atomic_size_t next;
	struct worker_call *call;
	pthread_mutex_t lock; /* protects the results, which come from several workers */
	unsigned came;
	enum fail class; /* and `why`: of the last op that failed */
	struct failure *why;
};

static void note_answer(struct asking_one *one, enum fail class, const struct op_result *result,
			const struct failure *why)
{
	struct asking *a = one->ctx;

	pthread_mutex_lock(&a->lock);
	if (class != FAIL_NONE) {
		a->class = why->class;
		*a->why = *why;
	} else if (result) {
		a->came += result->n;
	}
	pthread_mutex_unlock(&a->lock);
	worker_call_done(a->call);
}

static op_done_fn note_shared;

static void share_next(struct node *n, struct asking *a)
{
	for (size_t i; (i = atomic_fetch_add(&a->next, 1)) < directory_count(a->directory, DIRECTORY_USERS);) {
		const struct view user = directory_record(a->directory, DIRECTORY_USERS, i)->name;

		if (account_is_elsewhere(n->store, a->directory, &n->id, user))
			continue;
		worker_call_extend(a->call);
		ask_one(n, user, op_create(OP_SHARE), note_shared, a);
		return;
	}
}

static void note_shared(struct asking_one *one, enum fail class, const struct op_result *result,
			const struct failure *why)
{
	struct node *n = one->worker->node;
	struct directory *d = node_directory(n);
	const bool has_moved =
		class == FAIL_LATER && account_is_elsewhere(n->store, d, &n->id, view_of(one->user, one->len));

	directory_unref(&d);
	share_next(n, one->ctx);
	note_answer(one, has_moved ? FAIL_NONE : class, result, why);
}

/* Each completion starts the next op, so only OPEN_MAX accounts are in use at a time. */
static void start_sharing(struct worker *w, void *ctx, struct worker_call *call)
{
	struct asking *a = ctx;

	a->call = call;
	for (unsigned i = 0; i < OPEN_MAX; i++)
		share_next(w->node, a);
	worker_call_done(call);
}

enum fail node_share_homes(struct node *n, struct failure *why)
{
	struct asking a = { .directory = node_directory(n), .lock = PTHREAD_MUTEX_INITIALIZER, .why = why };

	worker_call(n->workers, 1, start_sharing, &a);
	directory_unref(&a.directory);
	return a.class;
}

static void start_change(struct worker *w, void *ctx, struct worker_call *call)
{
	struct asking *a = ctx;

	a->call = call;
	submit_one(&prepare_one(w->node, a->user, a->op, note_answer, a)->task);
}

enum fail node_change_home(struct node *n, struct view user, struct op *op, unsigned *came, struct failure *why)
{
	struct asking a = { .user = user, .op = op, .lock = PTHREAD_MUTEX_INITIALIZER, .why = why };

	worker_call(worker_of_user(n, user), 1, start_change, &a);
	if (a.class == FAIL_NONE && came)
		*came = a.came;
	return a.class;
}

static struct op *op_on(enum op_kind kind, const struct guid *mailbox, const struct uid_range *uids, unsigned n)
{
	struct op *op = op_create(kind);

	op->mailbox = *mailbox;
	op->uids = memcpy(arena_alloc(&op->arena, n * sizeof(uids[0])), uids, n * sizeof(uids[0]));
	op->n_uids = n;
	return op;
}

enum fail node_expunge(struct node *n, struct view user, const struct guid *mailbox, const struct uid_range *uids,
		       unsigned n_uids, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned at = 0; at < n_uids && f == FAIL_NONE; at += EXPIRY_RANGES_MAX) {
		const unsigned batch = n_uids - at < EXPIRY_RANGES_MAX ? n_uids - at : EXPIRY_RANGES_MAX;
		struct op *op = op_on(OP_FLAGS, mailbox, uids + at, batch);

		op->flag_mode = FLAGS_ADD;
		op->flags = FLAG_DELETED;
		f = node_change_home(n, user, op, NULL, why);
		if (f == FAIL_NONE)
			f = node_change_home(n, user, op_on(OP_EXPUNGE, mailbox, uids + at, batch), NULL, why);
	}
	return f;
}

static void tell_change(struct asking_one *one, enum fail class, const struct op_result *result,
			const struct failure *why)
{
	struct home_change *c = one->ctx;

	(void)result;
	c->done(c, class, why);
}

void node_begin_change(struct node *n, struct view user, struct op *op, struct home_change *c)
{
	ask_one(n, user, op, tell_change, c);
}

static void answer_one(struct asking_one *one, enum fail class, const struct op_result *result,
		       const struct failure *why)
{
	struct node_change_result *a = one->ctx;

	(void)result;
	a->class = class;
	if (class != FAIL_NONE)
		a->why = *why;
	runq_post(a->home, &a->task);
}

void node_post_change(struct node *n, struct view user, struct op *op, struct node_change_result *a)
{
	ask_one(n, user, op, answer_one, a);
}

static void end_commit(struct task *t)
{
	const struct change *c = (struct change *)((uint8_t *)t - offsetof(struct change, task));

	worker_call_done(c->owner);
}

static void start_commit(struct worker *w, void *change, struct worker_call *call)
{
	struct change *c = change;

	c->owner = call;
	c->home = &w->q;
	c->task.run = end_commit;
	objstore_submit(w->node->store, c);
}

enum fail node_commit(struct node *n, struct view user, struct change *c, struct failure *why)
{
	worker_call(worker_of_user(n, user), 1, start_commit, c);
	if (c->result != FAIL_NONE)
		*why = c->why;
	return c->result;
}

static void forget_past(struct worker *w, void *user, struct worker_call *call)
{
	struct worker_user *u = worker_find(w, *(struct view *)user);

	if (u)
		keeper_forget_past(worker_user_keeper(u));
	worker_call_done(call);
}

void node_forget_past(struct node *n, struct view user)
{
	worker_call(worker_of_user(n, user), 1, forget_past, &user);
}

/* Confirming bodies. ----------------------------------------------------------------------------------------------- */

#define CONFIRM_POLL_MS   20
#define CONFIRM_POLLS     500u
#define CONFIRM_ASK_POLLS 100u /* between requests, in case the server was still fetching */

struct confirming {
	struct view user;
	struct worker_user *user_at; /* while the outcome is open */
	unsigned polls, asks;
	uint64_t position; /* 0: the account is not loaded yet */
	struct oid commit; /* at `position`; pinned */
	bool is_confirmed;
};

/* The state is chosen once: while mail keeps coming, the newest one is never confirmed. */
static void choose_state(struct confirming *c, struct objstore *store, struct keeper *k)
{
	c->position = keeper_position(k);
	if (c->position == 0)
		return;
	c->commit = *home_commit(keeper_home(k));
	objstore_pin(store, &c->commit, PIN_REQUEST);
}

static void poll_confirmation(struct worker *w, void *ctx, struct worker_call *call)
{
	struct confirming *c = ctx;
	bool is_open = ++c->polls < CONFIRM_POLLS;
	struct keeper *k;

	if (!c->user_at)
		c->user_at = worker_use(w, c->user);
	k = worker_user_keeper(c->user_at);
	if (c->position == 0)
		choose_state(c, w->node->store, k);
	c->is_confirmed = keeper_bodies_are_confirmed(k, c->position);
	if (c->is_confirmed)
		is_open = false;
	else if (is_open && keeper_home(k) && c->asks++ % CONFIRM_ASK_POLLS == 0)
		is_open = keeper_ask_confirmation(k);
	if (!is_open || keeper_trouble(k) || atomic_load(&w->node->draining))
		worker_release(w, &c->user_at);
	worker_call_done(call);
}

enum fail node_confirm_bodies(struct node *n, struct view user, struct oid *commit, struct failure *why)
{
	struct confirming c = { .user = user };

	do {
		if (c.polls > 0)
			resumable_sleep(CONFIRM_POLL_MS);
		worker_call(worker_of_user(n, user), 1, poll_confirmation, &c);
	} while (c.user_at);
	if (c.position > 0 && !c.is_confirmed)
		objstore_unpin(n->store, &c.commit, PIN_REQUEST);
	if (!c.is_confirmed)
		return fail_with(why, FAIL_LATER, "no connected server has confirmed that it has all mail of %.*s",
				 VIEW_FMT(user));
	*commit = c.commit;
	return FAIL_NONE;
}

/* Discarding deleted mail. ----------------------------------------------------------------------------------------- */

struct forgetting {
	ev_timer timer;
	ev_async wake;
	struct ev_loop *loop;
	struct node *node;
	bool may_forget; /* as node_may_remove_by */
	int64_t keep_s, step_s;
	int64_t due_ms; /* monotonic: when the next user or the next round is due */
	size_t next;    /* index of the next user; wraps around */
	size_t left;    /* users left in the round, while disk space is low */
	bool is_short;
	bool is_last_resort; /* a round without any retention has not freed enough space */
	unsigned parts;      /* current retention, in units of keep_s / SHORT_PARTS */
	atomic_uint open;    /* ops in progress */
};

static void note_forgotten(struct asking_one *one, enum fail class, const struct op_result *result,
			   const struct failure *why)
{
	struct forgetting *f = one->ctx;

	(void)class;
	(void)result;
	(void)why;
	atomic_fetch_sub(&f->open, 1);
}

static void note_forgotten_early(struct asking_one *one, enum fail class, const struct op_result *result,
				 const struct failure *why)
{
	char user[USER_NAME_MAX + 1];

	(void)snprintf(user, sizeof(user), "%.*s", (int)one->len, (const char *)one->user);
	if (class == FAIL_NONE && result && result->changed)
		log_say(LOG_WARN, "deleted-mail-forgotten", "user", user, "meaning",
			"disk space is low, so this user's older deleted mail can no longer be restored", NULL);
	note_forgotten(one, class, result, why);
}

/* The cutoff is rounded to a step, so nodes that run in the same step discard the same mail: the second changes
 * nothing. */
static int64_t forget_before(const struct forgetting *f)
{
	int64_t kept = f->keep_s * f->parts / SHORT_PARTS;

	return kept ? (clock_trust_for_age(f->node->host->trust, kept) - kept) / f->step_s * f->step_s : FORGET_ALL;
}

/* A server that cannot store new mail does not wait for a laptop in a drawer. */
static int64_t forget_unseen_before(const struct forgetting *f)
{
	if (f->is_last_resort)
		return FORGET_ALL;
	return clock_trust_for_age(f->node->host->trust, RECEIPT_PATIENCE_S) - RECEIPT_PATIENCE_S;
}

static void forget_next(struct forgetting *f, const struct directory *d)
{
	const struct view user =
		directory_record(d, DIRECTORY_USERS, f->next++ % directory_count(d, DIRECTORY_USERS))->name;
	struct op *op;

	if (account_is_elsewhere(f->node->store, d, &f->node->id, user))
		return;
	op = op_create(OP_FORGET);
	op->before = forget_before(f);
	op->unseen_before = forget_unseen_before(f);
	atomic_fetch_add(&f->open, 1);
	ask_one(f->node, user, op, f->is_short ? note_forgotten_early : note_forgotten, f);
}

/* Makes repeated rounds through all users, with a shorter retention each time. */
static void forget_early(struct forgetting *f, const struct directory *d, int64_t now)
{
	if (f->left == 0) {
		f->left = directory_count(d, DIRECTORY_USERS);
		f->is_last_resort = f->parts == 0;
		f->parts -= f->parts > 0;
	}
	for (; f->left > 0 && atomic_load(&f->open) < OPEN_MAX; f->left--)
		forget_next(f, d);
	if (f->left == 0)
		f->due_ms = now + (f->parts > 0 ? SHORT_MS : LOOK_MS * 6);
}

static void forget_due(struct forgetting *f, int64_t now)
{
	struct directory *d = node_directory(f->node);
	size_t n = directory_count(d, DIRECTORY_USERS);

	if (directory_is_limited(d, &f->node->id))
		n = 0; /* the servers would put the mail back (mailbox/safeguard.h) */
	if (n > 0 && f->is_short)
		forget_early(f, d, now);
	else if (n > 0 && f->may_forget && atomic_load(&f->open) < OPEN_MAX)
		forget_next(f, d);
	if (!f->is_short)
		f->due_ms = now + f->step_s * 1000 / (int64_t)(n ? n : 1);
	directory_unref(&d);
}

/* Takes up the retention in force, and schedules the first step if it has changed. */
static void follow_conf(struct forgetting *f, int64_t now)
{
	struct conf *conf = node_conf(f->node);
	const bool may_forget = node_may_remove_by(f->node, conf, "keep_deleted");
	const int64_t keep_s = conf->keep_deleted_s, step_s = keep_s / KEPT_PARTS;

	conf_unref(&conf);
	if (f->step_s > 0 && keep_s == f->keep_s && may_forget == f->may_forget)
		return;
	f->may_forget = may_forget;
	f->keep_s = keep_s;
	f->step_s = keep_s == 0 || step_s > DAY_S ? DAY_S : step_s < 1 ? 1 : step_s;
	if (!f->is_short)
		f->due_ms = now + (int64_t)rng_below(f->node->rng,
						     (uint64_t)(f->step_s < SOON_S ? f->step_s : SOON_S) * 1000);
}

static void on_forgetting(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct forgetting *f = (struct forgetting *)((uint8_t *)t - offsetof(struct forgetting, timer));
	int64_t now = f->node->clock->steady_ms(f->node->clock), wait;
	bool is_short = objstore_is_short(f->node->store) && !objstore_is_promisor(f->node->store);

	(void)revents;
	follow_conf(f, now);
	if (is_short != f->is_short) {
		f->is_short = is_short;
		f->parts = SHORT_PARTS;
		f->is_last_resort = false;
		f->left = 0;
		f->due_ms = now;
	}
	if (now >= f->due_ms && !atomic_load(&f->node->draining))
		forget_due(f, now);
	wait = f->due_ms - now;
	t->repeat = (double)(wait < TICK_MS ? TICK_MS : wait < LOOK_MS ? wait : LOOK_MS) / 1000.0;
	ev_timer_again(loop, t);
}

static void on_wake(struct ev_loop *loop, ev_async *a, int revents)
{
	struct forgetting *f = (struct forgetting *)((uint8_t *)a - offsetof(struct forgetting, wake));

	on_forgetting(loop, &f->timer, revents);
}

struct forgetting *forgetting_start(struct node *n, struct ev_loop *loop)
{
	struct forgetting *f = mem_zalloc(sizeof(*f));

	f->node = n;
	f->loop = loop;
	f->parts = SHORT_PARTS;
	f->next = (size_t)rng_below(n->rng, 1u << 20); /* a random start, in case the node is restarted daily */
	ev_timer_init(&f->timer, on_forgetting, 0, TICK_MS / 1000.0);
	ev_timer_again(loop, &f->timer);
	ev_async_init(&f->wake, on_wake);
	ev_async_start(loop, &f->wake);
	return f;
}

void forgetting_wake(struct forgetting *f)
{
	ev_async_send(f->loop, &f->wake);
}

void forgetting_stop(struct forgetting **f)
{
	mem_free(*f);
	*f = NULL;
}
