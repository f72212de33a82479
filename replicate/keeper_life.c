/* replicate/keeper_life.c - creates and destroys an account actor, and reports its state (keeper.h). */
#include <assert.h>
#include <utlist.h>

#include "mime/threader.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

static void send_message(struct replica_host *h, unsigned slot, struct replica_message *m)
{
	struct keeper *k = (struct keeper *)((uint8_t *)h - offsetof(struct keeper, replica_host));

	if ((m->type == WIRE_STEPS || m->type == WIRE_HEAD) && replica_peers(k->replica) > 1)
		keeper_note_told(k);
	k->env->send(k->env, k, slot, m);
}

static struct objstore *store_of(struct replica_host *h)
{
	return ((struct keeper *)((uint8_t *)h - offsetof(struct keeper, replica_host)))->env->store;
}

static void pin(struct replica_host *h, const struct oid *commit, enum pin_owner owner)
{
	objstore_pin(store_of(h), commit, owner);
}

static void unpin(struct replica_host *h, const struct oid *commit, enum pin_owner owner)
{
	objstore_unpin(store_of(h), commit, owner);
}

static void pass_pin(struct replica_host *h, const struct oid *commit, enum pin_owner holder, enum pin_owner owner)
{
	objstore_pass_pin(store_of(h), commit, holder, owner);
}

void keeper_begin_replica(struct keeper *k)
{
	k->replica = replica_create(&k->replica_host);
	replica_keep(k->replica, k->env->alone ? 0 : TRAIL_OCTETS_MAX);
	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (k->env->links >> slot & 1)
			keeper_link_up(k, slot);
}

void keeper_drop_state(struct keeper *k)
{
	keeper_end_hold(k);
	keeper_forget_peers(k);
	threader_destroy(&k->threader);
	replica_destroy(&k->replica);
	k->whole_from = 0;
	home_unref(&k->settled);
	home_unref(&k->tip);
	home_unref(&k->durable);
}

struct keeper *keeper_create(struct keeper_env *env, struct view user)
{
	struct keeper *k = mem_zalloc(sizeof(*k));

	k->env = env;
	k->user = mem_str(user);
	home_ref_name(user, k->ref);
	k->lacking = keeper_is_partial(k);
	keeper_source_begin(k);
	flights_init(&k->waiting);
	flights_init(&k->flying);
	flights_init(&k->again);
	flights_init(&k->landed);
	flights_init(&k->hold.parked);
	k->incoming_last = &k->incoming;
	k->replica_host = (struct replica_host){ send_message, pin, unpin, pass_pin };
	keeper_begin_replica(k);
	keeper_go_on(k);
	if (env->created)
		env->created(env, k);
	return k;
}

/* Peers that wait for an answer of ours would wait for ever if we forgot it. */
static bool owes_peers(const struct keeper *k)
{
	bool owes = k->retry_at != 0 && replica_peers(k->replica) > 0;

	for (unsigned i = 0; i < k->n_peers && !owes; i++)
		owes = keeper_peer_is_ahead(&k->peers[i]) || !oid_is_none(&k->peers[i].filling);
	return owes;
}

bool keeper_is_idle(const struct keeper *k)
{
	return !k->waiting.first && !k->flying.first && !k->landed.first && !k->warming && !k->answering &&
	       !k->answers_posted && !k->incoming && !k->fetching && !k->readers.first && !k->hold.shown &&
	       !owes_peers(k);
}

void keeper_tell_rest(struct keeper *k)
{
	if (k->durable)
		replica_tell_rest(k->replica);
}

void keeper_destroy(struct keeper **at)
{
	struct keeper *k = *at;

	*at = NULL;
	if (!k)
		return;
	assert(keeper_is_idle(k));
	if (k->background)
		k->env->background_ended(k->env);
	if (k->ticking)
		DL_DELETE2(k->env->ticking, k, tick_prev, tick_next);
	keeper_drop_state(k);
	lane_set_unref(&k->reachable);
	mem_free(k->user);
	mem_free(k);
}

struct view keeper_user(const struct keeper *k)
{
	return view_str(k->user);
}

struct home *keeper_home(struct keeper *k)
{
	return k->durable;
}

const struct failure *keeper_trouble(const struct keeper *k)
{
	static const struct failure elsewhere = { .class = FAIL_LATER, .text = "the user's mail is on other nodes" };

	if (k->troubled)
		return &k->trouble;
	return k->is_elsewhere || (k->tip && keeper_is_returning(k)) ? &elsewhere : NULL;
}

const struct replica *keeper_replica(const struct keeper *k)
{
	return k->replica;
}

bool keeper_is_at(const struct keeper *k, unsigned slot)
{
	return k->durable && !k->stale && !k->flying.first && replica_has(k->replica, slot, replica_tip(k->replica));
}

void keeper_tell(struct keeper *k, unsigned slot, bool want)
{
	if (k->durable)
		replica_tell(k->replica, slot, want);
}
