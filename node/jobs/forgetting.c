#include "node/jobs/forgetting.h"

#include <ev.h>

#include "lib/base/clock_trust.h"
#include "mailbox/thin/receipts.h"
#include "mailbox/users/released.h"
#include "node/node_accounts.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

#define DAY_S      86400
#define KEPT_PARTS 30    /* steps per retention period in which deleted mail is discarded */
#define SOON_S     3600  /* the first step is within this time after startup */
#define LOOK_MS    10000 /* maximum pause of the timer */
#define TICK_MS    100
#define OPEN_MAX   64u /* ops in progress */

struct forgetting {
	ev_timer timer;
	ev_async wake;
	struct ev_loop *loop;
	struct node *node;
	bool may_forget; /* as node_may_remove_by */
	int64_t keep_s, step_s;
	int64_t due_ms;   /* monotonic: when the next user is due */
	size_t next;      /* index of the next user; wraps around */
	atomic_uint open; /* ops in progress */
};

static void note_forgotten(void *ctx, struct view user, enum fail class, const struct op_result *result,
			   const struct failure *why)
{
	struct forgetting *f = ctx;

	(void)user;
	(void)class;
	(void)result;
	(void)why;
	atomic_fetch_sub(&f->open, 1);
}

/* The cutoff is rounded to a step, so nodes that run in the same step discard the same mail: the second changes
 * nothing. */
static int64_t forget_before(const struct forgetting *f)
{
	const int64_t kept = f->keep_s;

	return kept ? (clock_trust_for_age(f->node->host->trust, kept) - kept) / f->step_s * f->step_s : FORGET_ALL;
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
	op->unseen_before = clock_trust_for_age(f->node->host->trust, RECEIPT_PATIENCE_S) - RECEIPT_PATIENCE_S;
	atomic_fetch_add(&f->open, 1);
	node_post_op(f->node, user, op, note_forgotten, f);
}

static void forget_due(struct forgetting *f, int64_t now)
{
	struct directory *d = node_directory(f->node);
	size_t n = directory_count(d, DIRECTORY_USERS);

	if (directory_is_limited(d, &f->node->id))
		n = 0; /* the servers would put the mail back (mailbox/safeguard/safeguard.h) */
	if (n > 0 && f->may_forget && atomic_load(&f->open) < OPEN_MAX)
		forget_next(f, d);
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
	f->due_ms = now + (int64_t)rng_below(f->node->rng, (uint64_t)(f->step_s < SOON_S ? f->step_s : SOON_S) * 1000);
}

static void on_forgetting(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct forgetting *f = (struct forgetting *)((uint8_t *)t - offsetof(struct forgetting, timer));
	int64_t now = f->node->clock->steady_ms(f->node->clock), wait;

	(void)revents;
	follow_conf(f, now);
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
