/* replicate/exchange_placement.c - a worker's part in moving accounts (mover.h). */
#include "mailbox/account_ref.h"
#include "replicate/exchange_state.h"
#include "replicate/mover_state.h"

#include "lib/base/banned.h"

/* Zeros: the node has no state of the account. */
static struct oid head_of(const struct exchange_worker *w, struct view user)
{
	struct oid commit = { 0 };

	(void)account_head(w->env->store, user, &commit);
	return commit;
}

static bool is_held_by(const struct exchange_worker *w, unsigned slot, struct view user)
{
	return w->env->links >> slot & 1 && w->env->holds(w->env, slot, user);
}

/* `k` is the account's actor, or NULL if that is not loaded. */
static void send_head(struct exchange_worker *w, struct keeper *k, unsigned slot, struct view user, bool want)
{
	struct replica_message *m;
	struct oid head;

	if (k && keeper_home(k)) {
		keeper_tell(k, slot, want);
		return;
	}
	head = head_of(w, user);
	m = replica_message_create(WIRE_HEAD, &head);
	m->want = want;
	exchange_send(w->exchange, slot, user, m);
}

static void answer_empty_head(struct exchange_worker *w, unsigned slot, struct view user)
{
	struct keeper *k = is_held_by(w, slot, user) && w->is_loaded(w, user) ? w->use(w, user) : NULL;

	send_head(w, k, slot, user, false);
	if (k)
		w->release(w, k);
}

/* A user whom the directory lacks may be new, or newer than the copy from which this node was restored. */
bool exchange_screen(struct exchange_worker *w, unsigned slot, struct view user, const struct replica_message *m)
{
	struct directory_user known;
	struct oid head;

	if (m->type == WIRE_HEAD && oid_is_none(&m->commit)) {
		if (m->want && (w->env->trusts(w->env, slot) || is_held_by(w, slot, user)))
			answer_empty_head(w, slot, user);
		return m->want || !w->is_loaded(w, user);
	}
	if (w->env->has_placement && m->want && w->env->trusts(w->env, slot) && !is_held_by(w, slot, user))
		send_head(w, NULL, slot, user, false); /* the actor tells such a node nothing */
	if (!w->env->has_placement || directory_holds(w->directory, &w->exchange->me, user))
		return false;
	head = head_of(w, user);
	return oid_is_none(&head) && directory_user(w->directory, user, &known);
}

/* Visits. ---------------------------------------------------------------------------------------------------------- */

struct worker_visit {
	struct task task; /* first: it is cast back.  Runs on the worker, then on the links' thread */
	struct exchange_worker *worker;
	const struct mover_item *item;
};

static void end_visit(struct task *t)
{
	struct mover *m = ((struct worker_visit *)t)->worker->exchange->mover;

	mem_free(t);
	mover_visited(m);
}

static void return_from_visit(void *visit)
{
	struct worker_visit *v = visit;

	v->task.run = end_visit;
	runq_post(v->worker->exchange->links, &v->task);
}

static void run_visit(struct task *t)
{
	struct worker_visit *v = (struct worker_visit *)t;
	struct exchange_worker *w = v->worker;
	const struct mover_item *item = v->item;
	struct keeper *k = item->loads || w->is_loaded(w, item->user) ? w->use(w, item->user) : NULL;
	const struct oid head = head_of(w, item->user);
	const bool asks = item->announcement == ANNOUNCE_AND_ASK;
	const bool announces = asks || (item->announcement == ANNOUNCE_HEAD && !oid_is_none(&head));

	if (k)
		keeper_directory_moved(k); /* its roles also depend on the records of its domain and guests */
	for (unsigned slot = 0; announces && slot < PEERS_MAX; slot++)
		if (is_held_by(w, slot, item->user))
			send_head(w, k, slot, item->user, asks);
	if (!item->erases || w->has_other_users(w, k) || !keeper_erase(k, &item->commit, return_from_visit, v))
		return_from_visit(v);
	if (k)
		w->release(w, k);
}

void exchange_visit(struct exchange *x, const struct mover_item *item)
{
	struct worker_visit *v = mem_alloc(sizeof(*v));

	*v = (struct worker_visit){ { .run = run_visit },
				    x->workers[exchange_worker_of(item->user, x->n_workers)],
				    item };
	runq_post(v->worker->q, &v->task);
}
