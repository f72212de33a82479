/* replicate/keeper_thin.c - an account actor's rules for thin nodes (docs/internals/replication.md, "Thin nodes"). */
#include "replicate/keeper_state.h"

#include "mailbox/thin/receipts.h"
#include "mailbox/users/other_servers.h"
#include "objstore/promise.h"
#include "objstore/shortage.h"

#include "lib/base/banned.h"

#define THIN_DUTY_MS    2000  /* delay that batches deletions into one receipt */
#define CONFIRMATION_MS 10000 /* how long a complete ACK counts: the server may find damage after it */

static bool is_noted_thin(const struct keeper_env *env)
{
	return env->directory && directory_is_thin(env->directory, &env->me);
}

/* The record follows the store with a delay, both when the node becomes thin and when it no longer is. */
bool keeper_is_thin(const struct keeper_env *env)
{
	return objstore_is_promisor(env->store) || is_noted_thin(env);
}

/* Confirmation (H1). ----------------------------------------------------------------------------------------------- */

uint64_t keeper_position(const struct keeper *k)
{
	uint64_t position;

	return k->durable && !k->stale && replica_find(k->replica, home_commit(k->durable), &position) ? position : 0;
}

uint64_t keeper_confirmers(const struct keeper *k, uint64_t position)
{
	int64_t since_ms = keeper_now_ms(k) - CONFIRMATION_MS;

	return is_noted_thin(k->env) && !k->stale ? replica_confirmers(k->replica, position, since_ms) : 0;
}

static bool is_server(const struct keeper *k, unsigned slot)
{
	return replica_is_up(k->replica, slot) && !(k->env->thin_links >> slot & 1) && k->env->trusts(k->env, slot);
}

bool keeper_ask_confirmation(struct keeper *k)
{
	bool any = false;

	if (!is_noted_thin(k->env))
		return false;
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		if (!is_server(k, slot))
			continue;
		any = true;
		if (k->durable) /* as a request, so that the server need not load the account (X3) */
			replica_tell(k->replica, slot, true);
	}
	return any;
}

/* Deleted mail. ---------------------------------------------------------------------------------------------------- */

/* Only servers do.  Another node's full disk or short retention must not cost them their deleted mail. */
static bool may_forget(const struct keeper_env *env)
{
	return !keeper_is_thin(env) && !env->limited;
}

/* True if the node keeps deleted mail only until the thin nodes have seen the deletion. */
static bool forgets_on_receipt(const struct keeper_env *env)
{
	return may_forget(env) && !env->keeps_deleted;
}

bool keeper_retains_deleted(const struct keeper *k)
{
	const struct keeper_env *env = k->env;

	if (!env->keeps_deleted)
		return false;
	if (!objstore_shortage(env->store).has_much_mail)
		return true;
	return env->directory && other_servers_exist(env->directory, &env->me, view_str(k->user));
}

bool keeper_must_keep_deleted(const struct keeper *k)
{
	struct directory_node holder;
	size_t at = 0;

	return keeper_is_thin(k->env) ||
	       (k->env->directory && directory_next_thin(k->env->directory, view_str(k->user), &at, &holder));
}

struct op *keeper_thin_prelude(struct keeper *k, struct flight *p)
{
	struct directory_node holder;
	size_t at = 0;

	if (p->op->kind != OP_EXPUNGE || p->has_prelude || !k->env->directory ||
	    !directory_next_thin(k->env->directory, view_str(k->user), &at, &holder) || home_has_receipts(k->tip))
		return NULL;
	p->has_prelude = true;
	return receipt_make_empty(&holder.id);
}

struct sparing {
	struct home *home; /* a reference to the state that is searched */
	struct unseen_search search;
};

void sparing_destroy(struct sparing **at)
{
	struct sparing *s = *at;

	*at = NULL;
	if (!s)
		return;
	unseen_search_finish(&s->search);
	home_unref(&s->home);
	mem_free(s);
}

/* NULL: no thin node holds the account. */
static struct sparing *sparing_create(struct keeper *k, const struct op *forget)
{
	struct unseen_search search;
	struct sparing *s;

	if (!k->env->directory || !unseen_search_init(&search, k->tip, k->env->directory, view_str(k->user), forget))
		return NULL;
	s = mem_alloc(sizeof(*s));
	*s = (struct sparing){ .home = home_ref(k->tip), .search = search };
	return s;
}

static enum fail search_on(struct keeper *k, struct sparing *s)
{
	struct fetched_source room;
	struct source *source = keeper_source(k, &room);
	struct failure why;
	enum fail f;

	source->clock = k->env->clock;
	source->end_ms = k->turn_began + KEEPER_TURN_MS;
	f = unseen_search_run(&s->search, s->home, source, &why);
	source->clock = NULL;
	return f;
}

bool keeper_spare_unseen(struct keeper *k, struct flight *p)
{
	enum fail f;

	if (p->op->kind != OP_FORGET)
		return false;
	if (!may_forget(k->env))
		p->op->before = 0;
	if (p->sparing && p->sparing->home != k->tip)
		sparing_destroy(&p->sparing);
	if (!p->sparing && p->op->before > 0)
		p->sparing = sparing_create(k, p->op);
	if (!p->sparing)
		return false;
	f = search_on(k, p->sparing);
	if (f == FAIL_AGAIN) {
		keeper_warm_source(k);
		return true;
	}
	if (f != FAIL_NONE) /* the source has reported the damage */
		p->op->before = 0;
	else if (p->sparing->search.before < p->op->before)
		p->op->before = p->sparing->search.before;
	sparing_destroy(&p->sparing);
	return false;
}

/* Receipts. -------------------------------------------------------------------------------------------------------- */

void keeper_plan_thin_duty(struct keeper *k, unsigned slot)
{
	bool may_be_receipt = slot < PEERS_MAX && k->env->thin_links >> slot & 1;

	if (k->thin_duty_at || !(keeper_is_thin(k->env) || (may_be_receipt && forgets_on_receipt(k->env))))
		return;
	k->thin_duty_at = keeper_now_ms(k) + THIN_DUTY_MS;
	keeper_wants_tick(k);
}

/* A failure is not retried: the next change, or the next load of the account, schedules another receipt. */
void keeper_do_thin_duty(struct keeper *k)
{
	struct failure why;
	struct op *op = NULL;

	if (keeper_now_ms(k) < k->thin_duty_at || !k->durable)
		return;
	if (forgets_on_receipt(k->env)) {
		op = op_create(OP_FORGET);
		op->before = FORGET_ALL;
	} else if (keeper_is_thin(k->env) &&
		   receipt_make(k->durable, &k->source, &k->env->me, &op, &why) == FAIL_AGAIN) {
		keeper_warm_source(k);
		return;
	}
	k->thin_duty_at = 0;
	if (op)
		keeper_submit(k, op, NULL);
}
