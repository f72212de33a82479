/* replicate/keeper_theirs.c - merges a peer's fully fetched state with ours (docs/internals/merge.md). */
#include "replicate/keeper_state.h"

#include "mailbox/purges.h"
#include "mailbox/safeguard/safeguard.h"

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
	p->has_missed_purge = home_predates_purge(t->theirs, after) ||
			      (k->tip ? home_predates_purge(k->tip, after) : home_purge_level(after).origin.clock > 0);
	if (!is_amended) {
		p->theirs = home_ref(t->theirs);
		objstore_pin(k->env->store, home_commit(p->theirs), PIN_MERGE); /* released by keeper_note_theirs */
	}
	p->made_from = t->made_from;
	for (size_t i = 0; i < p->made_from.n; i++)
		change_rely_on(p->change, &p->made_from.at[i], PIN_MERGE);
	t->made_from = (struct step_bases){ 0 };
	p->fetched = t->fetched;
	/* A later commit of the peer may name a state with unproven bodies as its parent.  History must end there. */
	if (t->fetched && t->fetched->unproven.n > 0)
		fetched_drop_commits(t->fetched, home_commit(after));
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

/* True if `after` was made here, by replaying ops on our own state.  All that it lacks was then really removed. */
static bool is_continuation(const struct taking *t, const struct home *after)
{
	const struct home *tip = t->keeper->tip;
	bool is_replayed = t->steps && tip && after == t->theirs && oid_equal(home_commit(t->base), home_commit(tip));

	for (unsigned i = 0; is_replayed && i < t->steps->n; i++)
		is_replayed = t->steps->steps[i].kind == STEP_OP;
	return is_replayed;
}

/* A peer would not merge two states of which one seems to include the other, and may merge two unmarked states in
 * another way. */
static bool can_replay_merge(const struct taking *t)
{
	const struct home *ours = t->keeper->tip;

	return home_is_ancestor(t->theirs, ours) == home_is_ancestor(ours, t->theirs) &&
	       (home_is_marked(ours) || home_is_marked(t->theirs));
}

/* Commits `after`: the peer's state, if that contains all of ours, or else the merge of both. */
static enum fail adopt(struct taking *t, struct home *after, struct failure *why)
{
	struct keeper *k = t->keeper;
	struct renumbering_plan plan = { 0 };
	struct home *amended = NULL;
	enum fail f = is_continuation(t, after) || keeper_plan_renumbering(t, after, &plan) ? FAIL_NONE : FAIL_AGAIN;

	if (f == FAIL_NONE)
		f = keeper_check_limited(t, after, &amended, why);
	if (f == FAIL_NONE && !amended && !is_continuation(t, after))
		f = keeper_retain_untraced(t, after, &amended, why);
	if (f == FAIL_NONE)
		keeper_begin_hold(k, &plan, amended ? amended : after, t->change);
	old_uid_ops_finish(&plan.records);
	if (f != FAIL_NONE) {
		t->change->n_objects = t->n_objects;
		return f;
	}
	/* The peer's state will then not be on the trail, so nothing else would inform the peer. */
	if (after != t->theirs && !can_replay_merge(t))
		keeper_ask_again_later(k);
	if (amended)
		replica_jumped(k->replica, amended);
	else if (after != t->theirs && can_replay_merge(t))
		replica_joined(k->replica, after, t->theirs);
	else if (after == t->theirs && t->states && k->tip)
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

static enum fail join(struct taking *t, bool are_branches, struct failure *why)
{
	struct keeper *k = t->keeper;
	struct join_report report;
	struct home *joined;
	enum fail f = (are_branches ? home_join_branches : home_join)(k->tip, t->theirs, t->source, &joined, t->change,
								      &report, why);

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

/* Our state includes the peer's.  Its ACK counts as a copy there, so no mail of that state may be missing here. */
static enum fail stay(struct taking *t, struct failure *why)
{
	struct home *amended = NULL;
	const enum fail f = keeper_retain_untraced(t, t->keeper->tip, &amended, why);

	if (f != FAIL_NONE) {
		t->change->n_objects = t->n_objects;
	} else if (amended) {
		replica_jumped(t->keeper->replica, amended);
		launch(t, amended, true);
	} else {
		tell_more(t);
	}
	return f;
}

/* If a node has used stamps twice, one state may only seem to include the other.  They are then merged after all, so
 * that no client sees a UID name another message. */
static enum fail take_newer(struct taking *t, struct home *older, struct home *newer, struct failure *why)
{
	struct keeper *k = t->keeper;
	bool are_branches = false;
	enum fail f = FAIL_NONE;

	if (!is_continuation(t, newer) && k->env->trusts(k->env, t->slot))
		f = home_contradicts(older, newer, t->source, t->change, t->n_objects, &are_branches, why);
	if (f != FAIL_NONE)
		return f;
	if (are_branches)
		return join(t, true, why);
	return newer == k->tip ? stay(t, why) : adopt(t, newer, why);
}

enum fail keeper_go_to(struct taking *t, struct failure *why)
{
	struct keeper *k = t->keeper;
	enum fail f = FAIL_NONE;
	bool is_behind;

	if (home_clock(t->theirs) > (k->tip ? home_clock(k->tip) : 0) + CLOCK_LEAP_MAX)
		return fail_with(why, FAIL_REFUSED, "the peer's state claims %llu changes",
				 (unsigned long long)home_clock(t->theirs));
	t->n_objects = t->change->n_objects;
	if (!k->tip)
		return adopt(t, t->theirs, why);
	f = keeper_check_rollback(t, why);
	if (f != FAIL_NONE)
		return f;
	is_behind = home_is_ancestor(t->theirs, k->tip);
	if (is_behind == home_is_ancestor(k->tip, t->theirs))
		f = join(t, false, why);
	else
		f = is_behind ? take_newer(t, t->theirs, k->tip, why) : take_newer(t, k->tip, t->theirs, why);
	if (f == FAIL_NONE)
		k->missed = false;
	return f;
}
