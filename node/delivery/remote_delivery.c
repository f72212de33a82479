/* node/delivery/remote_delivery.c - distributes a delivery's targets over their holders (remote_delivery.h).
 *
 * A few jobs share the targets.  Each opens a call for one user, and then claims all targets that the answering node
 * holds.  When the last job has ended, the worker spools what is left. */
#include "node/delivery/remote_delivery.h"

#include "lib/base/log.h"
#include "lib/base/resumable.h"
#include "mailbox/users/placement.h"
#include "node/delivery/deliver.h"
#include "node/delivery/holder_call.h"
#include "queue/outbound/forward.h"
#include "replicate/cluster/spooling.h"

#include "lib/base/banned.h"

#define CALLERS_MAX  8u   /* jobs for one message; ours, like the rest */
#define MOVE_WAIT_MS 2000 /* (D3) for the nodes to agree on a move */
#define RETRY_MS     250

struct remote_target {
	struct guid holders; /* as holder_call_key */
	enum { TARGET_NEW, TARGET_CALLED, TARGET_CLAIMED } state;
	bool is_spooled;
};

struct remote_caller {
	struct job job; /* first: it is cast back */
	struct remote_delivery *whole;
};

struct remote_delivery {
	struct worker *worker;
	struct delivery_envelope *envelope;
	struct task *done;
	struct directory *directory; /* as of the start of the round */
	int64_t started_ms;          /* steady */
	unsigned rounds;
	unsigned open;        /* jobs, or spool entries, that have not ended */
	pthread_mutex_t lock; /* of `targets` and `envelope`, while jobs run */
	struct remote_target *targets;
	struct remote_caller callers[CALLERS_MAX];
	struct arena arena;
};

/* The targets that one node gets. */
struct remote_batch {
	struct delivery_envelope envelope;
	size_t *which; /* their indexes in the whole delivery */
	struct arena arena;
};

struct spool_request {
	struct forwarding forwarding;
	struct delivery_envelope envelope;
	struct remote_delivery *whole;
};

static bool is_pending(const struct remote_delivery *r, size_t i)
{
	const enum fail result = r->envelope->delivery.recipients[i].result;

	return result != FAIL_NONE && result != FAIL_REFUSED;
}

static bool is_pending_for(const struct remote_delivery *r, size_t i, struct view user)
{
	return is_pending(r, i) && view_equal(r->envelope->targets[i].user, user);
}

static bool may_spool(const struct remote_delivery *r, size_t i)
{
	return spooling_is_allowed(r->worker->node->host, r->envelope->targets[i].user);
}

/* In the jobs. ----------------------------------------------------------------------------------------------------- */

/* Finds a target whose holders have not been called, and marks all targets with the same holders. */
static bool next_uncalled(struct remote_delivery *r, size_t *out)
{
	const size_t n = r->envelope->delivery.n;
	size_t first = 0;

	pthread_mutex_lock(&r->lock);
	while (first < n && r->targets[first].state != TARGET_NEW)
		first++;
	for (size_t i = first; i < n; i++)
		if (r->targets[i].state == TARGET_NEW && guid_equal(&r->targets[i].holders, &r->targets[first].holders))
			r->targets[i].state = TARGET_CALLED;
	pthread_mutex_unlock(&r->lock);
	*out = first;
	return first < n;
}

static void note_unreachable(struct remote_delivery *r, const struct guid *holders, const struct failure *why)
{
	pthread_mutex_lock(&r->lock);
	for (size_t i = 0; i < r->envelope->delivery.n; i++)
		if (r->targets[i].state == TARGET_CALLED && guid_equal(&r->targets[i].holders, holders))
			(void)fail_with(&r->envelope->delivery.recipients[i].why, FAIL_LATER, "%s", why->text);
	pthread_mutex_unlock(&r->lock);
}

/* (D1) `node` serves `user`, even if the round's directory is too old to say so. */
static void batch_init(struct remote_batch *b, struct remote_delivery *r, const struct node_id *node, struct view user)
{
	const struct delivery_envelope *all = r->envelope;

	arena_init(&b->arena);
	pthread_mutex_lock(&r->lock);
	envelope_init_empty(&b->envelope, all, all->delivery.n, &b->arena);
	b->which = arena_alloc(&b->arena, all->delivery.n * sizeof(b->which[0]));
	for (size_t i = 0; i < all->delivery.n; i++) {
		const struct view name = all->targets[i].user;

		if (r->targets[i].state == TARGET_CLAIMED ||
		    (!view_equal(name, user) && placement_role(r->directory, node, name) != PLACEMENT_HOLDER))
			continue;
		r->targets[i].state = TARGET_CLAIMED;
		b->which[b->envelope.delivery.n] = i;
		envelope_add(&b->envelope, all->delivery.recipients[i].address, all->targets[i]);
	}
	b->envelope.may_refuse &= b->envelope.delivery.n == all->delivery.n;
	pthread_mutex_unlock(&r->lock);
}

static void batch_finish(struct remote_batch *b, struct remote_delivery *r)
{
	const struct smtp_delivery *part = &b->envelope.delivery;

	pthread_mutex_lock(&r->lock);
	for (size_t i = 0; i < part->n; i++)
		r->envelope->delivery.recipients[b->which[i]] = part->recipients[i];
	if (b->envelope.may_refuse)
		r->envelope->delivery.refusal_kind = part->refusal_kind;
	pthread_mutex_unlock(&r->lock);
	arena_finish(&b->arena);
}

/* For a user who has moved to this node meanwhile. */
static void deliver_here(struct remote_delivery *r, struct view user)
{
	struct node *n = r->worker->node;
	struct remote_batch batch;

	batch_init(&batch, r, &n->id, user);
	if (batch.envelope.delivery.n > 0)
		deliver_envelope(n, &batch.envelope);
	batch_finish(&batch, r);
}

static void deliver_at_holder(struct remote_delivery *r, struct view user, const struct guid *holders)
{
	struct remote_batch batch;
	struct holder_call call;
	struct failure why;

	if (holder_call_open(&call, r->worker->node, user, &why) != FAIL_NONE) {
		note_unreachable(r, holders, &why);
		return;
	}
	batch_init(&batch, r, pass_peer(call.conn), user);
	holder_call_deliver(&call, &batch.envelope);
	batch_finish(&batch, r);
}

static void call_holders(struct job *j)
{
	struct remote_delivery *r = ((struct remote_caller *)j)->whole;

	if (r->rounds > 1)
		resumable_sleep(RETRY_MS);
	for (size_t i; next_uncalled(r, &i);) {
		const struct view user = r->envelope->targets[i].user;

		if (sender_leaves_account(r->worker->node->host, user))
			deliver_at_holder(r, user, &r->targets[i].holders);
		else
			deliver_here(r, user);
	}
}

/* Spooling, on the worker. ----------------------------------------------------------------------------------------- */

static void end_one(struct remote_delivery *r)
{
	if (--r->open > 0)
		return;
	runq_post(&r->worker->q, r->done);
	pthread_mutex_destroy(&r->lock);
	arena_finish(&r->arena);
	mem_free(r);
}

static void log_spooled(const struct delivery_envelope *e, size_t i)
{
	struct log_line l;

	log_begin(&l, LOG_INFO, "mail-spooled");
	log_view(&l, "id", e->delivery.id);
	log_view(&l, "user", e->targets[i].user);
	log_text(&l, "error", e->delivery.recipients[i].why.text);
	log_text(&l, "meaning", "the message waits in the queue for a holder of the user");
	log_view(&l, "trace", e->delivery.trace_id);
	log_end(&l);
}

static void spooled(struct task *t)
{
	const struct spool_request *s =
		(struct spool_request *)((uint8_t *)t - offsetof(struct spool_request, forwarding.done));
	struct remote_delivery *r = s->whole;
	struct smtp_delivery *d = &r->envelope->delivery;

	for (size_t i = 0; i < d->n; i++) {
		if (!is_pending_for(r, i, s->envelope.targets->user))
			continue;
		if (s->forwarding.result == FAIL_NONE)
			log_spooled(r->envelope, i);
		d->recipients[i].result = s->forwarding.result;
		d->recipients[i].why = s->forwarding.why;
	}
	end_one(r);
}

/* (D2) */
static void spool_for(struct remote_delivery *r, struct view user)
{
	const struct smtp_delivery *d = &r->envelope->delivery;
	struct spool_request *s = arena_alloc(&r->arena, sizeof(*s));
	size_t n = 0;

	for (size_t i = 0; i < d->n; i++)
		n += is_pending_for(r, i, user);
	envelope_init_empty(&s->envelope, r->envelope, n, &r->arena);
	s->envelope.may_refuse = false;
	for (size_t i = 0; i < d->n; i++) {
		if (!is_pending_for(r, i, user))
			continue;
		r->targets[i].is_spooled = true;
		envelope_add(&s->envelope, d->recipients[i].address, r->envelope->targets[i]);
	}
	s->whole = r;
	s->forwarding = (struct forwarding){ .done.run = spooled,
					     .home = &r->worker->q,
					     .message = view_from(view_of(d->message->at, d->message->len), d->own_len),
					     .spool = &s->envelope };
	r->open++;
	sender_forward(r->worker->node->sender, &s->forwarding);
}

static void spool_pending(struct remote_delivery *r)
{
	r->open = 1;
	for (size_t i = 0; i < r->envelope->delivery.n; i++)
		if (is_pending(r, i) && !r->targets[i].is_spooled && may_spool(r, i)) /* (D3) */
			spool_for(r, r->envelope->targets[i].user);
	end_one(r);
}

/* Rounds of calls, on the worker. ---------------------------------------------------------------------------------- */

static void begin_round(struct remote_delivery *r);

/* At the end of a move, the old holders may already decline while the new ones do not accept yet. */
static bool needs_another_round(const struct remote_delivery *r)
{
	struct clock *clock = r->worker->node->clock;

	for (size_t i = 0; i < r->envelope->delivery.n; i++)
		if (is_pending(r, i) && !may_spool(r, i))
			return clock->steady_ms(clock) - r->started_ms < MOVE_WAIT_MS;
	return false;
}

static void caller_done(struct job *j)
{
	struct remote_delivery *r = ((struct remote_caller *)j)->whole;

	if (--r->open > 0)
		return;
	directory_unref(&r->directory);
	if (needs_another_round(r))
		begin_round(r);
	else
		spool_pending(r);
}

static void begin_round(struct remote_delivery *r)
{
	struct node *n = r->worker->node;

	r->rounds++;
	r->directory = node_directory(n);
	for (size_t i = 0; i < r->envelope->delivery.n; i++) {
		r->targets[i].holders = holder_call_key(r->directory, r->envelope->targets[i].user);
		r->targets[i].state = is_pending(r, i) ? TARGET_NEW : TARGET_CLAIMED;
		r->open += is_pending(r, i) && r->open < CALLERS_MAX;
	}
	for (unsigned i = 0; i < r->open; i++) {
		r->callers[i] =
			(struct remote_caller){ { .work = call_holders, .done = caller_done, .home = &r->worker->q },
						r };
		pass_submit(n->host->pass, &r->callers[i].job);
	}
}

void remote_delivery_start(struct worker *w, struct delivery_envelope *e, struct task *done)
{
	struct remote_delivery *r = mem_alloc(sizeof(*r));
	struct smtp_delivery *d = &e->delivery;
	struct buf id;

	*r = (struct remote_delivery){ .worker = w,
				       .envelope = e,
				       .done = done,
				       .started_ms = w->node->clock->steady_ms(w->node->clock),
				       .lock = PTHREAD_MUTEX_INITIALIZER };
	arena_init(&r->arena);
	r->targets = arena_alloc(&r->arena, d->n * sizeof(r->targets[0]));
	e->head = view_of(d->message->at, d->own_len);
	if (d->lasting_id.len == 0) {
		buf_init(&id, QUEUE_ID_LEN);
		queue_id_put(w->node->rng, VIEW_NONE, &id);
		d->lasting_id = arena_copy(&r->arena, buf_view(&id));
		buf_finish(&id);
	}
	for (size_t i = 0; i < d->n; i++)
		d->recipients[i].result = fail_with(&d->recipients[i].why, FAIL_LATER, "the user is being moved");
	begin_round(r);
}
