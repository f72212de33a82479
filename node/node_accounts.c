#include "node/node_accounts.h"

#include "mailbox/expiry.h"
#include "mailbox/users/released.h"
#include "node/worker_call.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

#define OPEN_MAX 64u /* ops in progress, of node_share_homes */

/* One op on one account, submitted on its worker. */
struct posted_op {
	struct task task;
	struct keeper_wait wait;
	node_op_done *done;
	void *ctx;
	struct worker *worker;
	struct worker_user *user_at;
	struct op *op;
	size_t len;
	uint8_t user[] COUNTED_BY(len);
};

static void one_done(struct keeper_wait *w, enum fail class, const struct op_result *result, const struct failure *why)
{
	struct posted_op *one = (struct posted_op *)((uint8_t *)w - offsetof(struct posted_op, wait));

	one->done(one->ctx, view_of(one->user, one->len), class, result, why);
	worker_release(one->worker, &one->user_at);
	mem_free(one);
}

static void submit_one(struct task *t)
{
	struct posted_op *one = (struct posted_op *)((uint8_t *)t - offsetof(struct posted_op, task));

	one->wait.done = one_done;
	one->user_at = worker_use(one->worker, view_of(one->user, one->len));
	keeper_submit(worker_user_keeper(one->user_at), one->op, &one->wait);
}

/* Takes ownership of `op`. */
static struct posted_op *prepare_one(struct node *n, struct view user, struct op *op, node_op_done *done, void *ctx)
{
	struct posted_op *one = mem_zalloc(sizeof(*one) + user.len);

	one->done = done;
	one->ctx = ctx;
	one->op = op;
	one->len = user.len;
	memcpy(one->user, user.at, user.len);
	one->worker = worker_of_user(n, user);
	one->task.run = submit_one;
	return one;
}

void node_post_op(struct node *n, struct view user, struct op *op, node_op_done *done, void *ctx)
{
	struct posted_op *one = prepare_one(n, user, op, done, ctx);

	runq_post(&one->worker->q, &one->task);
}

/* Waiting for ops. ------------------------------------------------------------------------------------------------- */

struct asking {
	struct view user; /* and `op`: for node_change_home */
	struct op *op;
	struct node *node; /* with `directory` and `next`, an index into its users: for node_share_homes */
	struct directory *directory;
	atomic_size_t next;
	struct worker_call *call;
	pthread_mutex_t lock; /* protects the results, which come from several workers */
	unsigned came;
	enum fail class; /* and `why`: of the last op that failed */
	struct failure *why;
};

static void note_answer(void *ctx, struct view user, enum fail class, const struct op_result *result,
			const struct failure *why)
{
	struct asking *a = ctx;

	(void)user;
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

static node_op_done note_shared;

static void share_next(struct node *n, struct asking *a)
{
	for (size_t i; (i = atomic_fetch_add(&a->next, 1)) < directory_count(a->directory, DIRECTORY_USERS);) {
		const struct view user = directory_record(a->directory, DIRECTORY_USERS, i)->name;

		if (account_is_elsewhere(n->store, a->directory, &n->id, user))
			continue;
		worker_call_extend(a->call);
		node_post_op(n, user, op_create(OP_SHARE), note_shared, a);
		return;
	}
}

static void note_shared(void *ctx, struct view user, enum fail class, const struct op_result *result,
			const struct failure *why)
{
	struct asking *a = ctx;
	struct node *n = a->node;
	struct directory *d = node_directory(n);
	const bool has_moved = class == FAIL_LATER && account_is_elsewhere(n->store, d, &n->id, user);

	directory_unref(&d);
	share_next(n, a);
	note_answer(a, user, has_moved ? FAIL_NONE : class, result, why);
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
	struct asking a = { .node = n, .directory = node_directory(n), .lock = PTHREAD_MUTEX_INITIALIZER, .why = why };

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

static void tell_change(void *ctx, struct view user, enum fail class, const struct op_result *result,
			const struct failure *why)
{
	struct home_change *c = ctx;

	(void)user;
	(void)result;
	c->done(c, class, why);
}

void node_begin_change(struct node *n, struct view user, struct op *op, struct home_change *c)
{
	node_post_op(n, user, op, tell_change, c);
}

static void answer_one(void *ctx, struct view user, enum fail class, const struct op_result *result,
		       const struct failure *why)
{
	struct node_change_result *a = ctx;

	(void)user;
	(void)result;
	a->class = class;
	if (class != FAIL_NONE)
		a->why = *why;
	runq_post(a->home, &a->task);
}

void node_post_change(struct node *n, struct view user, struct op *op, struct node_change_result *a)
{
	node_post_op(n, user, op, answer_one, a);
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
