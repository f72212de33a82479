/* replicate/keeper_placement.c - an account actor's rules for an account that is on some servers only (mover.h). */
#include "lib/base/log.h"
#include "mailbox/state.h"
#include "mailbox/users/released.h"
#include "replicate/keeper_state.h"

#include "lib/base/banned.h"

#define OFFER_MS 5000 /* for which a node that does not hold the account stays a peer after its last message */

bool keeper_is_stray(const struct keeper *k)
{
	return k->env->has_placement && !k->env->standing.left &&
	       !directory_holds(k->env->directory, &k->env->me, keeper_user(k));
}

/* Loading. --------------------------------------------------------------------------------------------------------- */

bool keeper_read_released(struct keeper *k)
{
	enum fail f;

	k->released = (struct released){ 0 };
	if (!released_exists(k->env->store, keeper_user(k)))
		return true;
	f = released_read(k->env->store, &k->source, keeper_user(k), &k->released, NULL);
	if (f == FAIL_AGAIN)
		keeper_warm_source(k);
	else if (f != FAIL_NONE && f != FAIL_NOTFOUND)
		k->released.last = (struct stamp){ CLOCK_MAX, k->env->lane };
	return f != FAIL_AGAIN;
}

bool keeper_is_returning(const struct keeper *k)
{
	return !released_is_back(&k->released, k->env->lane, k->tip ? home_seen(k->tip) : &(struct lanes){ 0 }) &&
	       released_exists(k->env->store, keeper_user(k));
}

bool keeper_may_create(const struct keeper *k)
{
	return !released_exists(k->env->store, keeper_user(k)) &&
	       (!k->env->has_placement || placement_begins_at(k->env->directory, &k->env->me, keeper_user(k)));
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

uint64_t keeper_linked_holders(const struct keeper *k)
{
	uint64_t slots = 0;

	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (replica_is_up(k->replica, slot) && !replica_is_muted(k->replica, slot) &&
		    k->env->trusts(k->env, slot))
			slots |= UINT64_C(1) << slot;
	return slots;
}

bool keeper_has_other_holder(const struct keeper *k)
{
	struct directory_node holder;

	for (size_t at = 0; placement_next_holder(k->env->directory, keeper_user(k), &at, &holder);)
		if (!node_id_equal(&holder.id, &k->env->me))
			return true;
	return false;
}

bool keeper_has_only_copy(const struct keeper *k)
{
	return k->env->has_placement && !k->env->limited && !keeper_has_other_holder(k) && !keeper_is_behind(k) &&
	       (size_t)__builtin_popcountll(k->env->links) + 1 >= directory_members(k->env->directory);
}

/* The comparison at the start of a link will not do: a restored node chose the accounts for it by its old directory. */
bool keeper_awaits_holder(const struct keeper *k)
{
	const struct keeper_env *env = k->env;
	uint64_t holders;

	if (!env->young || !env->has_placement || env->links == 0 || !k->tip || k->probe.has_head)
		return false;
	holders = keeper_linked_holders(k);
	if (holders == 0)
		return keeper_has_other_holder(k) && keeper_now_ms(k) - env->young_since_ms < env->writer_patience_ms;
	return (holders & ~k->probe.asked) || ((holders & ~k->probe.answered) && keeper_now_ms(k) < k->probe.ends);
}

void keeper_probe_holders(struct keeper *k)
{
	const uint64_t slots = keeper_awaits_holder(k) ? keeper_linked_holders(k) & ~k->probe.asked : 0;

	if (slots == 0 || k->env->standing.held)
		return;
	k->probe.asked |= slots;
	k->probe.ends = keeper_now_ms(k) + k->env->writer_patience_ms;
	keeper_request_heads(k, slots);
}

void keeper_request_heads(struct keeper *k, uint64_t slots)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		struct replica_message *m;

		if (!(slots >> slot & 1))
			continue;
		m = replica_message_create(WIRE_HEAD, &(struct oid){ 0 });
		m->want = true;
		k->env->send(k->env, k, slot, m);
	}
}

void keeper_note_head(struct keeper *k, unsigned slot, const struct oid *commit)
{
	keeper_forget_request(k, slot);
	k->readers.has_heard |= k->env->trusts(k->env, slot) && !(k->env->thin_links >> slot & 1);
	k->probe.answered |= UINT64_C(1) << slot;
	k->probe.has_head |= k->env->has_placement && !oid_is_none(commit) && k->env->trusts(k->env, slot);
}

bool keeper_find_next_writer(const struct keeper *k, uint32_t *lane)
{
	struct directory_node holder;

	for (size_t at = 0; placement_next_holder(k->env->directory, keeper_user(k), &at, &holder);) {
		*lane = holder.lane;
		if (holder.lane == k->env->lane || lane_set_has(k->env->reachable, holder.lane))
			return true;
	}
	return false;
}

bool keeper_is_stray_lane(const struct keeper *k, uint32_t lane)
{
	struct directory_node n;

	return k->env->has_placement && directory_node_of_lane(k->env->directory, lane, &n) &&
	       !directory_holds(k->env->directory, &n.id, keeper_user(k));
}

/* One holder takes the role from a node without the account, or they would all give UIDs at the same moment.  A former
 * holder gets time to pass it on; the node that only created the user never will. */
int64_t keeper_patience_ms(const struct keeper *k, uint32_t writer)
{
	uint32_t next;

	if (!keeper_is_stray_lane(k, writer) || !keeper_find_next_writer(k, &next))
		return k->env->writer_patience_ms;
	if (next != k->env->lane)
		return 2 * k->env->writer_patience_ms;
	return lanes_get(home_seen(k->tip), writer) > KEEPER_FIRST_CLOCK ? k->env->writer_patience_ms : 0;
}

/* Offers. ---------------------------------------------------------------------------------------------------------- */

void keeper_note_offer(struct keeper *k, unsigned slot)
{
	if (!k->env->has_placement || !(k->env->links >> slot & 1) || !k->env->trusts(k->env, slot))
		return;
	if (!replica_is_up(k->replica, slot))
		replica_up(k->replica, slot);
	replica_mute(k->replica, slot);
	k->offers_end = keeper_now_ms(k) + OFFER_MS;
	keeper_wants_tick(k);
}

void keeper_expire_offers(struct keeper *k, int64_t now)
{
	if (k->offers_end == 0 || now < k->offers_end)
		return;
	k->offers_end = 0;
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		if (!replica_is_muted(k->replica, slot) || !k->env->trusts(k->env, slot))
			continue; /* a leaver's laptop stays muted */
		if (keeper_is_behind(k) || k->flying.first)
			k->offers_end = now + OFFER_MS;
		else
			keeper_link_down(k, slot);
	}
}

/* Erasing (M2). ---------------------------------------------------------------------------------------------------- */

struct erasing {
	struct keeper *keeper;
	void (*done)(void *ctx);
	void *ctx;
};

static void erased(struct task *t)
{
	struct change *c = (struct change *)((uint8_t *)t - offsetof(struct change, task));
	struct erasing *e = c->owner;
	struct keeper *k = e->keeper;

	if (c->result == FAIL_NONE)
		log_say(LOG_INFO, "user-released", "user", k->user, NULL);
	else
		log_say(LOG_ERROR, "change-failed", "user", k->user, "error", c->why.text, NULL);
	if (c->result == FAIL_NONE && k->env->released)
		k->env->released(k->env, k);
	k->warming = false;
	keeper_go_on(k);
	e->done(e->ctx);
	mem_free(e);
	change_destroy(&c);
}

/* A peer may still wait for the messages of a state that it sent; it is not told, since it no longer counts on them. */
static bool has_work(const struct keeper *k)
{
	return k->waiting.first || k->flying.first || k->landed.first || k->warming || k->answers_posted || k->stale ||
	       k->to_settle || k->hold.shown || keeper_is_behind(k);
}

/* (M3) The hand-over and the return compare stamps, and a merge has none.  So a change of this node stands for it. */
static void stamp_last_merge(struct keeper *k)
{
	struct op *op = op_create(OP_SETTING);
	struct buf name;

	buf_init(&name, SETTING_LEN_MAX);
	buf_decimal(&name, home_modseq(k->durable));
	op->name = VIEW("released");
	op->value = arena_copy(&op->arena, buf_view(&name));
	buf_finish(&name);
	keeper_submit(k, op, NULL);
}

bool keeper_erase(struct keeper *k, const struct oid *commit, void (*done)(void *ctx), void *ctx)
{
	struct erasing *e;
	struct change *c;

	k->to_settle &= !keeper_is_returning(k);
	if (!k->durable || !oid_equal(home_commit(k->durable), commit) || has_work(k) || !keeper_is_stray(k))
		return false;
	if (k->durable->joined && !keeper_is_returning(k)) {
		stamp_last_merge(k);
		return false;
	}
	keeper_drop_state(k);
	keeper_begin_replica(k);
	k->retry_at = k->waits_since = 0;
	k->warming = true; /* nothing is read or applied until the ref is gone */
	k->is_elsewhere = true;
	e = mem_alloc(sizeof(*e));
	*e = (struct erasing){ k, done, ctx };
	c = change_create();
	change_move_ref(c, k->ref, commit, &(struct oid){ 0 });
	c->frees = true;
	c->owner = e;
	c->task.run = erased;
	c->home = k->env->home;
	objstore_enqueue(k->env->store, c);
	return true;
}
