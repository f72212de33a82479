/* replicate/exchange_backlog.c - defers the HEADs of accounts that are not loaded, and loads a few of those at a time:
 * (X1) to (X3) of exchange.h. */
#include "mailbox/account_ref.h"
#include "mailbox/system_account.h"
#include "replicate/exchange_state.h"

#include "lib/base/banned.h"

#define CATCH_UP_BATCH 16u  /* actors that one task loads */
#define FETCHING_MAX   256u /* actors of a worker that fetch; beyond that, STEPS that need a fetch are deferred too */

size_t exchange_announced(const struct exchange *x, unsigned slot)
{
	return atomic_load(&x->announced[slot]);
}

static bool has_backlog(const struct exchange_worker *w)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (backlog_count(&w->backlogs[slot]))
			return true;
	return false;
}

/* Returns the next backlog that has entries, in turn.  There must be one. */
static const struct backlog *next_backlog(struct exchange_worker *w)
{
	do
		w->backlog_slot = (w->backlog_slot + 1) % PEERS_MAX;
	while (backlog_count(&w->backlogs[w->backlog_slot]) == 0);
	return &w->backlogs[w->backlog_slot];
}

static bool may_load_more(const struct exchange_worker *w)
{
	const struct exchange *x = w->exchange;
	unsigned max = x->background_max ? x->background_max : EXCHANGE_BACKGROUND_MAX;

	return w->n_background == 0 || w->n_background < max / x->n_workers;
}

static void post_catch_up(struct exchange_worker *w)
{
	if (w->catch_up_posted)
		return;
	w->catch_up_posted = true;
	runq_post(w->q, &w->catch_up);
}

/* The new actor empties its entries through `created`. */
static void load_in_background(struct exchange_worker *w, struct view user)
{
	char name[USER_NAME_MAX]; /* `user` may be part of an entry */

	memcpy(name, user.at, user.len);
	w->loading_background = true;
	w->release(w, w->use(w, view_of(name, user.len)));
}

/* (X1) */
static void catch_up(struct task *t)
{
	struct exchange_worker *w =
		(struct exchange_worker *)((uint8_t *)t - offsetof(struct exchange_worker, catch_up));

	w->catch_up_posted = false;
	for (unsigned i = 0; i < CATCH_UP_BATCH; i++) {
		if (!may_load_more(w) || !has_backlog(w))
			return;
		load_in_background(w, backlog_oldest(next_backlog(w)));
	}
	post_catch_up(w);
}

static void background_ended(struct keeper_env *env)
{
	env->exchange->n_background--;
	if (has_backlog(env->exchange))
		post_catch_up(env->exchange);
}

/* (X2) */
static void created(struct keeper_env *env, struct keeper *k)
{
	struct exchange_worker *w = env->exchange;

	if (w->loading_background) {
		w->loading_background = false;
		w->n_background++;
		keeper_begin_background(k);
	}
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		struct replica_message *m = backlog_take(&w->backlogs[slot], keeper_user(k));

		if (!m)
			continue;
		keeper_message(k, slot, m);
		atomic_fetch_sub(&w->exchange->announced[slot], 1);
	}
}

void exchange_clear_backlog(struct exchange_worker *w, unsigned slot)
{
	atomic_fetch_sub(&w->exchange->announced[slot], backlog_count(&w->backlogs[slot]));
	backlog_clear(&w->backlogs[slot]);
}

/* True if `commit` is the account's durable state, and all its messages are here (R4). */
static bool is_our_head(const struct exchange_worker *w, struct view user, const struct oid *commit)
{
	struct oid ours;

	return account_head(w->env->store, user, &ours) && oid_equal(&ours, commit) &&
	       !peers_is_partial(w->env->store, user);
}

void exchange_defer_head(struct exchange_worker *w, unsigned slot, struct view user, const struct replica_message *m)
{
	const bool may_offer = w->env->has_placement && w->env->trusts(w->env, slot);

	if (!(w->env->links >> slot & 1) || !(may_offer || w->env->holds(w->env, slot, user)))
		return;
	if (m->want && !backlog_has(&w->backlogs[slot], user) && is_our_head(w, user, &m->commit)) { /* (X3) */
		exchange_send(w->exchange, slot, user, replica_message_create(WIRE_ACK, &m->commit));
		return;
	}
	if (backlog_put(&w->backlogs[slot], user, m))
		atomic_fetch_add(&w->exchange->announced[slot], 1);
	if (may_load_more(w))
		post_catch_up(w);
}

/* The system account is never deferred: routes and keys are needed for everybody's mail. */
bool exchange_needs_actor(struct exchange_worker *w, struct view user, const struct replica_message *m)
{
	if (w->is_loaded(w, user) || view_equal(user, CLUSTER_HOME))
		return true;
	return m->type == WIRE_STEPS && (w->env->n_fetching < FETCHING_MAX || is_our_head(w, user, &m->base));
}

void exchange_backlog_init(struct exchange_worker *w)
{
	w->env->created = created;
	w->env->background_ended = background_ended;
	w->catch_up.run = catch_up;
}
