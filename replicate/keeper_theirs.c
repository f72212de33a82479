/* replicate/keeper_theirs.c - merges a peer's fully fetched state with ours (docs/internals/merge.md). */
#include "replicate/keeper_state.h"
#include "replicate/step_bodies.h"

#include "lib/base/banned.h"

/* The most changes by which a peer may be ahead, so that logical clocks cannot overflow. */
#define CLOCK_LEAP_MAX (UINT64_C(1) << 32)

/* Later steps may begin at the peer's state, unless it `is_amended`. */
static void launch(struct taking *t, struct home *after, bool is_amended)
{
	struct keeper *k = t->keeper;
	struct flight *p = mem_zalloc(sizeof(*p));

	p->change = t->change;
	t->change = NULL;
	p->after = after;
	p->slot = t->slot;
	if (!is_amended) {
		p->theirs = home_ref(t->theirs);
		objstore_pin(k->env->store, home_commit(p->theirs), PIN_MERGE); /* released by keeper_note_theirs */
	}
	p->made_from = t->made_from;
	for (size_t i = 0; i < p->made_from.n; i++)
		change_rely_on(p->change, &p->made_from.at[i], PIN_MERGE);
	t->made_from = (struct step_bases){ 0 };
	p->fetched = t->fetched;
	if (t->fetched) {
		fetched_rely_on_pins(t->fetched);
		k->fetched_flying = t->fetched;
	}
	t->fetched = NULL;
	flight_launch(k, p);
}

/* Returns the index of the peer's step that starts from our state, or merges it in; the number of steps if none
 * does. */
static unsigned first_from(const struct taking *t, const struct home *ours)
{
	const struct replica_message *m = t->steps;
	unsigned i = 0;

	if (oid_equal(home_commit(t->base), home_commit(ours)))
		return 0;
	while (i < m->n && !(m->steps[i].kind == STEP_JOIN && oid_equal(&m->steps[i].other, home_commit(ours))))
		i++;
	return i;
}

/* Appends the peer's steps to our trail, each relative to the previous entry. */
static void follow_steps(struct taking *t)
{
	struct keeper *k = t->keeper;
	const struct replica_message *m = t->steps;
	unsigned first = first_from(t, k->tip);

	if (first == m->n) {
		replica_jumped(k->replica, t->theirs);
		return;
	}
	for (unsigned i = first; i < m->n; i++) {
		const struct wire_step *s = &m->steps[i];
		struct home *before = i ? t->states[i - 1] : t->base;
		bool beside = i == first && !oid_equal(home_commit(before), home_commit(k->tip));
		struct home *other = beside ? before : s->kind == STEP_JOIN ? keeper_known_state(k, &s->other) : NULL;

		if (s->kind == STEP_OP)
			replica_step(k->replica, t->states[i], s->op);
		else if (other)
			replica_joined(k->replica, t->states[i], other);
		else
			replica_jumped(k->replica, t->states[i]);
	}
}

/* Commits `after`: the peer's state, if that contains all of ours, or else the merge of both. */
static enum fail adopt(struct taking *t, struct home *after, struct failure *why)
{
	struct keeper *k = t->keeper;
	struct home *amended;
	enum fail f = keeper_check_limited(t, after, &amended, why);

	if (f != FAIL_NONE) {
		t->change->n_objects = t->n_objects;
		return f;
	}
	if (amended)
		replica_jumped(k->replica, amended);
	else if (after != t->theirs)
		replica_joined(k->replica, after, t->theirs);
	else if (t->states && k->tip)
		follow_steps(t);
	else
		replica_jumped(k->replica, after);
	launch(t, amended ? amended : home_ref(after), amended != NULL);
	return FAIL_NONE;
}

/* Sends our further changes to a peer that is behind or has diverged. */
static void tell_more(struct taking *t)
{
	struct replica *r = t->keeper->replica;

	replica_heard(r, t->slot, home_commit(t->theirs));
	replica_tell(r, t->slot, false);
}

static enum fail join(struct taking *t, struct failure *why)
{
	struct keeper *k = t->keeper;
	struct join_report report;
	struct home *joined;
	enum fail f = home_join(k->tip, t->theirs, t->source, &joined, t->change, &report, why);

	if (f != FAIL_NONE)
		return f;
	if (report.joined)
		f = adopt(t, joined, why);
	else if (oid_equal(home_commit(joined), home_commit(k->tip))) /* both states have the same content */
		tell_more(t);
	else
		f = adopt(t, t->theirs, why);
	if (f == FAIL_NONE && report.joined)
		k->env->joined(k->env, k, t->slot, &report);
	home_unref(&joined);
	return f;
}

struct looking {
	struct taking *taking;
	struct lanes used; /* our current or former lanes in which the peer has changes unknown here */
};

static void note_unheard(void *ctx, struct op *op)
{
	const struct looking *l = ctx;
	struct keeper *k = l->taking->keeper;

	if ((op->kind != OP_DELIVER && op->kind != OP_APPEND) || !lanes_get(&l->used, op->lane))
		return;
	k->unheard = mem_grow(k->unheard, k->n_unheard + 1, sizeof(k->unheard[0]));
	k->unheard[k->n_unheard++] = op_ref(op);
}

/* Gives those ops the bytes that the trail does not keep.  An op whose bytes are gone, as on a thin node, is dropped.
 */
static enum fail read_unheard(struct taking *t)
{
	struct keeper *k = t->keeper;
	unsigned n = 0;
	bool waits = false;

	for (unsigned i = 0; i < k->n_unheard; i++) {
		struct op *named = k->unheard[i];
		const enum fail f = step_read_bodies(named, t->source, &k->unheard[n], NULL);

		n += f == FAIL_NONE;
		waits |= f == FAIL_AGAIN;
		op_unref(&named);
	}
	k->n_unheard = n;
	return waits ? FAIL_AGAIN : FAIL_NONE;
}

/* Collects our current and former lanes for which `is_unheard` is true. */
static void look_at_lanes(struct looking *l, bool (*is_unheard)(const struct looking *l, uint32_t lane, void *ctx),
			  void *ctx)
{
	const struct keeper_env *env = l->taking->keeper->env;

	if (is_unheard(l, env->lane, ctx))
		lanes_set(&l->used, env->lane, 1);
	for (unsigned i = 0; env->used && i < env->used->n; i++)
		if (is_unheard(l, env->used->at[i], ctx))
			lanes_set(&l->used, env->used->at[i], 1);
}

struct pair {
	struct mailbox *theirs, *ours;
};

static bool gave_more(const struct looking *l, uint32_t lane, void *ctx)
{
	const struct pair *p = ctx;
	uint32_t top = mailbox_uidtop(p->theirs, lane);

	return top > mailbox_uidtop_most(p->ours, lane) && top >= home_gone(l->taking->keeper->tip);
}

static bool has_seen_more(const struct looking *l, uint32_t lane, void *ctx)
{
	(void)ctx;
	return lanes_get(home_seen(l->taking->theirs), lane) > lanes_get(home_seen(l->taking->keeper->tip), lane);
}

static void look_at_mailbox(void *ctx, struct mailbox *theirs)
{
	struct looking *l = ctx;
	struct pair p = { .theirs = theirs };

	if (home_find_id(l->taking->keeper->tip, l->taking->source, &mailbox_info(theirs)->id, &p.ours, NULL) ==
	    FAIL_NONE)
		look_at_lanes(l, gave_more, &p);
}

void keeper_forget_unheard(struct keeper *k)
{
	while (k->n_unheard)
		op_unref(&k->unheard[--k->n_unheard]);
	mem_free(k->unheard);
	k->unheard = NULL;
}

/* Detects a restore: unknown changes in our lane can only be this node's own, from before it was restored from an old
 * copy.  A peer that holds only some users is not trusted with that claim while we have a lane to lose: it could take
 * our lanes away one by one.  After the first account reveals the restore our lane changes, so former lanes are checked
 * as well. */
static enum fail check_lane(struct taking *t, struct failure *why)
{
	struct keeper *k = t->keeper;
	struct looking l = { .taking = t };
	bool ours;
	enum fail f;

	if (!home_is_shared(t->theirs) || keeper_is_returning(k))
		return FAIL_NONE;
	f = home_changed(t->theirs, k->tip, t->source, look_at_mailbox, &l, why);
	if (f == FAIL_NONE)
		look_at_lanes(&l, has_seen_more, NULL);
	ours = lanes_get(&l.used, k->env->lane);
	if (f == FAIL_NONE && ours && !k->env->standing.laneless && !k->env->trusts(k->env, t->slot))
		f = fail_with(why, FAIL_REFUSED, "it contains changes in lane %u, which belongs to this node",
			      k->env->lane);
	if (f == FAIL_NONE && l.used.n) {
		keeper_forget_unheard(k); /* this may be a retry after a disk read */
		replica_each_unheard(k->replica, note_unheard, &l);
		f = read_unheard(t);
		if (ours)
			k->env->lane_lost(k->env, k);
	}
	lanes_finish(&l.used);
	return f;
}

/* True if the messages that `op` added are in our current state. */
static bool is_there(struct keeper *k, struct source *s, const struct op *op)
{
	struct mailbox *m;
	uint32_t uid;

	if (home_find(k->tip, s, op->name, &m, NULL) != FAIL_NONE &&
	    home_find(k->tip, s, VIEW("INBOX"), &m, NULL) != FAIL_NONE)
		return false;
	for (unsigned i = 0; i < op->n_messages; i++) {
		struct guid guid = guid_derive(&op->seed, i);

		if (mailbox_uid_of(m, s, &guid, 1, &uid, NULL) != FAIL_NONE)
			return false;
	}
	return true;
}

/* Redelivers mail that this node accepted after a restore and before it reached a peer.  The mail reused stamps that
 * the peer had seen, so the merge dropped it as if it had been deleted there (J1).  It now gets the new lane. */
static void bring_again(struct taking *t)
{
	struct keeper *k = t->keeper;

	for (unsigned i = 0; i < k->n_unheard; i++) {
		const struct op *op = k->unheard[i];
		struct op *again;

		if (is_there(k, t->source, op))
			continue;
		again = op_create(OP_DELIVER);
		again->name = arena_copy(&again->arena, op->name.len ? op->name : VIEW("INBOX"));
		again->note = arena_copy(&again->arena, op->note);
		again->seed = op->seed;
		for (unsigned n = 0; n < op->n_messages; n++)
			step_add_message(again, &op->messages[n]);
		keeper_submit(k, again, NULL);
	}
}

enum fail keeper_go_to(struct taking *t, struct failure *why)
{
	struct keeper *k = t->keeper;
	enum fail f = FAIL_NONE;

	if (home_clock(t->theirs) > (k->tip ? home_clock(k->tip) : 0) + CLOCK_LEAP_MAX)
		return fail_with(why, FAIL_REFUSED, "the peer's state claims %llu changes",
				 (unsigned long long)home_clock(t->theirs));
	t->n_objects = t->change->n_objects;
	if (!k->tip)
		return adopt(t, t->theirs, why);
	f = check_lane(t, why);
	if (f != FAIL_NONE)
		return f;
	if (home_is_ancestor(t->theirs, k->tip)) {
		tell_more(t);
	} else if (home_is_ancestor(k->tip, t->theirs)) {
		f = adopt(t, t->theirs, why);
	} else {
		f = join(t, why);
	}
	if (f == FAIL_NONE) {
		k->missed = false;
		bring_again(t);
		keeper_forget_unheard(k);
	}
	return f;
}
