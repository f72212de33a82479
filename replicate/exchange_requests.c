/* replicate/exchange_requests.c - what account actors ask of the links: the callbacks of keeper_env, and the tasks that
 * carry their requests to the links' thread (exchange.h). */
#include "replicate/exchange_state.h"
#include "replicate/mover_state.h"

#include "lib/base/banned.h"

enum asked_kind {
	ASKED_SEND,
	ASKED_FETCH,
	ASKED_HURRY,
	ASKED_FILL,
	ASKED_LANE,
	ASKED_JOINED,
	ASKED_STRAY,
	ASKED_DIRECTORY
};

struct asked {
	struct task task;
	struct exchange *exchange;
	enum asked_kind kind;
	unsigned slot;
	struct replica_message *message;
	struct fetched *fetched;
	struct oid commit;
	bool ours;
	uint32_t lane;
	struct join_report report;
	struct directory *directory; /* a reference */
	size_t len;
	uint8_t user[] COUNTED_BY(len);
};

static void take_asked(struct task *task)
{
	struct asked *a = (struct asked *)task;
	struct exchange *x = a->exchange;
	struct view user = view_of(a->user, a->len);

	switch (a->kind) {
	case ASKED_SEND:
		peers_send(x->peers, a->slot, user, a->message);
		break;
	case ASKED_FETCH:
		peers_fetch(x->peers, a->slot, user, a->fetched);
		break;
	case ASKED_HURRY:
		peers_hurry(x->peers, a->slot, user);
		break;
	case ASKED_FILL:
		peers_fill(x->peers, a->slot, user, &a->commit, a->ours);
		break;
	case ASKED_LANE:
		membership_lane_lost(x->membership, a->lane);
		break;
	case ASKED_JOINED:
		x->joined(x, a->slot, user, &a->report);
		break;
	case ASKED_STRAY:
		mover_note_stray(x->mover, user);
		break;
	case ASKED_DIRECTORY:
		peers_directory_moved(x->peers);
		membership_directory_moved(x->membership);
		if (x->directory_moved)
			x->directory_moved(x);
		mover_note_directory(x->mover, a->directory); /* never newer than the workers' */
		directory_unref(&a->directory);
		break;
	}
	mem_free(a);
}

static struct asked *ask(struct exchange *x, enum asked_kind kind, unsigned slot, struct view user)
{
	struct asked *a = mem_zalloc(sizeof(*a) + user.len);

	a->task.run = take_asked;
	a->exchange = x;
	a->kind = kind;
	a->slot = slot;
	a->len = user.len;
	if (user.len)
		memcpy(a->user, user.at, user.len);
	return a;
}

static void post_asked(struct asked *a)
{
	runq_post(a->exchange->links, &a->task);
}

void exchange_send(struct exchange *x, unsigned slot, struct view user, struct replica_message *m)
{
	struct asked *a = ask(x, ASKED_SEND, slot, user);

	a->message = m;
	post_asked(a);
}

void exchange_send_directory(struct exchange *x, struct directory *d)
{
	struct asked *a = ask(x, ASKED_DIRECTORY, 0, VIEW_NONE);

	a->directory = directory_ref(d);
	post_asked(a);
}

/* Callbacks for account actors (keeper.h). ------------------------------------------------------------------------- */

static bool holds(struct keeper_env *env, unsigned slot, struct view user)
{
	struct exchange_worker *w = env->exchange;

	if (env->has_placement && !w->peers[slot].member.limited) /* a former holder still sends its changes */
		return directory_holds(w->directory, &w->peers[slot].id, user) &&
		       directory_may_have(w->directory, &w->exchange->me, user);
	return directory_shares(w->directory, &w->exchange->me, &w->peers[slot].id, user);
}

static bool trusts(struct keeper_env *env, unsigned slot)
{
	return !env->exchange->peers[slot].member.limited;
}

static bool misses_member(struct keeper_env *env, enum member_stage stage)
{
	const struct exchange_worker *w = env->exchange;
	struct directory_node n;

	for (size_t i = 0; i < directory_count(w->directory, DIRECTORY_NODES); i++)
		if (directory_node_at(w->directory, i, &n) && !n.left && n.n_grants == 0 &&
		    n.joining == (stage == MEMBER_JOINING) && !node_id_equal(&n.id, &w->exchange->me) &&
		    exchange_slot(w, &n.id) == PEERS_MAX)
			return true;
	return false;
}

/* Any full member may have the changes of a node that has left, or that this node made before it was restored. */
static bool awaits_lane(struct keeper_env *env, unsigned slot, uint32_t lane, bool from_full)
{
	const struct exchange_worker *w = env->exchange;
	struct directory_node n;

	if (!directory_node_of_lane(w->directory, lane, &n) || n.left || node_id_equal(&n.id, &w->exchange->me))
		return misses_member(env, MEMBER_JOINED) || misses_member(env, MEMBER_JOINING);
	return !node_id_equal(&n.id, &w->peers[slot].id) && (n.n_grants == 0 || !from_full);
}

#define PASSED_ON_FROM 4 /* links; with fewer, sending to all is cheap and avoids the delay of relaying */

static uint64_t neighbours(struct keeper_env *env, unsigned slot)
{
	const struct exchange_worker *w = env->exchange;

	if (__builtin_popcountll(env->links) < PASSED_ON_FROM || env->thin_links >> slot & 1)
		return 0; /* a thin node could not pass the bodies on */
	return exchange_slots_of(w, w->peers[slot].reach);
}

/* Sets m->lanes from m->slots.  False: the peer is linked to none of those nodes, so the message is useless to it. */
static bool name_lanes(const struct exchange_worker *w, unsigned slot, struct replica_message *m)
{
	struct lanes lanes = { 0 };

	for (unsigned i = 0; i < PEERS_MAX; i++)
		if (m->slots >> i & 1 && lane_set_has(w->peers[slot].reach, w->peers[i].member.lane))
			lanes_set(&lanes, w->peers[i].member.lane, 1);
	m->lanes = lane_set_of(&lanes);
	return m->lanes != NULL;
}

static void send_to(struct keeper_env *env, struct keeper *k, unsigned slot, struct replica_message *m)
{
	if (m->type == WIRE_OTHERS && !name_lanes(env->exchange, slot, m))
		replica_message_destroy(&m);
	else
		exchange_send(env->exchange->exchange, slot, keeper_user(k), m);
}

static void hurry(struct keeper_env *env, struct keeper *k, unsigned slot)
{
	post_asked(ask(env->exchange->exchange, ASKED_HURRY, slot, keeper_user(k)));
}

static void fetch(struct keeper_env *env, struct keeper *k, unsigned slot, struct fetched *f)
{
	struct asked *a = ask(env->exchange->exchange, ASKED_FETCH, slot, keeper_user(k));

	a->fetched = f;
	post_asked(a);
}

static void fill(struct keeper_env *env, struct keeper *k, unsigned slot, const struct oid *commit, bool ours)
{
	struct asked *a = ask(env->exchange->exchange, ASKED_FILL, slot, keeper_user(k));

	a->commit = *commit;
	a->ours = ours;
	post_asked(a);
}

static void lane_lost(struct keeper_env *env, struct keeper *k)
{
	struct asked *a = ask(env->exchange->exchange, ASKED_LANE, 0, VIEW_NONE);

	(void)k;
	env->standing.held = true; /* at once: nothing more may be assigned from that lane */
	a->lane = env->lane;
	post_asked(a);
}

static void joined(struct keeper_env *env, struct keeper *k, unsigned slot, const struct join_report *report)
{
	struct asked *a = ask(env->exchange->exchange, ASKED_JOINED, slot, keeper_user(k));

	a->report = *report;
	post_asked(a);
}

static void stray(struct keeper_env *env, struct keeper *k)
{
	post_asked(ask(env->exchange->exchange, ASKED_STRAY, 0, keeper_user(k)));
}

void exchange_requests_init(struct keeper_env *env)
{
	env->holds = holds;
	env->trusts = trusts;
	env->awaits_lane = awaits_lane;
	env->misses_member = misses_member;
	env->neighbours = neighbours;
	env->send = send_to;
	env->fetch = fetch;
	env->hurry = hurry;
	env->fill = fill;
	env->lane_lost = lane_lost;
	env->joined = joined;
	env->stray = stray;
}
