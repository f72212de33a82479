/* replicate/mover_rules.c - decides what a node does about each account of a round: (M1) to (M6) of mover.h. */
#include "replicate/mover_state.h"
#include "replicate/partial.h"

#include "lib/base/banned.h"

#define DEFERENCE_MS 10000 /* for which a holder leaves an account to one with a lower id */
#define GOAL_MS      60000 /* after which a goal is set anew, since the node that had it may be lost */
#define STAMP_MS     10000 /* for which no server must have had a stamp before it costs a lane */

static bool is_me(const struct mover_round *r, const struct node_id *id)
{
	return node_id_equal(id, &r->me.id);
}

static bool is_linked(const struct mover_round *r, const struct node_id *id)
{
	for (unsigned i = 0; i < r->n_linked; i++)
		if (node_id_equal(&r->linked[i], id))
			return true;
	return false;
}

static const struct record *record_of(const struct mover_round *r, const struct mover_item *item)
{
	struct directory_user user;

	return directory_user(r->directory, item->user, &user) ? user.record : NULL;
}

static struct stamp origin_of(const struct mover_round *r, const struct mover_item *item)
{
	const struct record *user = record_of(r, item);

	return user ? record_origin(user) : (struct stamp){ 0 };
}

/* Sets refs/left/USER, or removes it.  False: the disk has failed. */
static bool write_released(struct mover_round *r, struct mover_item *item, const struct released *released)
{
	struct change *c = change_create();
	enum fail f;

	released_put(r->store, item->user, released, c);
	f = objstore_commit(r->store, c, &item->obstacle);
	change_destroy(&c);
	if (f != FAIL_NONE)
		return false;
	item->is_released = released != NULL;
	item->released = released ? *released : (struct released){ 0 };
	return true;
}

/* Examining. ------------------------------------------------------------------------------------------------------- */

/* False: the ref is damaged, and could not be replaced. */
static bool read_released(struct mover_round *r, struct mover_item *item)
{
	const struct released unknown = { { CLOCK_MAX, r->me.lane }, origin_of(r, item) };
	struct source source;
	enum fail f;

	source_blocking(&source, r->store);
	f = released_read(r->store, &source, item->user, &item->released, NULL);
	item->is_released = f != FAIL_NOTFOUND;
	return f == FAIL_CORRUPT ? write_released(r, item, &unknown) : f == FAIL_NONE || f == FAIL_NOTFOUND;
}

static enum mover_duty begin_hand_over(struct mover_round *r, struct mover_item *item)
{
	const struct stamp last = { lanes_get(&item->own.seen, r->me.lane), r->me.lane };
	struct released now = item->released;
	bool is_newer = released_raise_seen(&now, &item->own.seen);

	if (!item->is_released || last.clock > released_clock(&now, r->me.lane)) {
		now.last = last;
		now.origin = origin_of(r, item);
		is_newer = true;
	}
	return !is_newer || write_released(r, item, &now) ? DUTY_HAND_OVER : DUTY_LATER;
}

/* A copy that was never completed leaves its ref behind. */
static enum mover_duty clean_up(struct mover_round *r, struct mover_item *item)
{
	return item->is_being_fetched || partial_discard(r->store, item->user, &item->obstacle) != FAIL_NONE
		       ? DUTY_LATER
		       : DUTY_NONE;
}

/* One holder acts, so that the directory is changed once.  Nothing is lost if several do. */
static bool is_responsible(const struct mover_round *r, const struct mover_item *item)
{
	struct directory_node holder;

	for (size_t at = 0; placement_next_holder(r->directory, item->user, &at, &holder);)
		if (is_me(r, &holder.id) || is_linked(r, &holder.id))
			return is_me(r, &holder.id) || r->now_ms - item->entry->since_ms >= DEFERENCE_MS;
	return false;
}

static bool has_last_stamp(const struct mover_round *r, const struct mover_item *item, const struct account_copy *c)
{
	return c->condition != COPY_ABSENT &&
	       lanes_get(&c->seen, r->me.lane) >= released_clock(&item->released, r->me.lane);
}

static enum mover_duty duty_of_holder(struct mover_round *r, struct mover_item *item)
{
	const bool is_absent = item->own.condition == COPY_ABSENT;

	if (is_absent && !placement_begins_at(r->directory, &r->me.id, item->user))
		return DUTY_AWAIT;
	if (placement_is_moving(r->directory, item->user))
		return is_responsible(r, item) ? DUTY_MOVE : DUTY_LATER;
	if (!is_absent && placement_drain(&r->me) == DRAIN_STARTED && record_of(r, item) &&
	    !placement_is_listed(r->directory, item->user))
		return DUTY_DRAIN;
	return DUTY_NONE;
}

static enum mover_duty find_duty(struct mover_round *r, struct mover_item *item)
{
	const struct record *user = record_of(r, item);
	const bool is_holder = item->own.role == PLACEMENT_HOLDER && directory_node_is_server(&r->me);

	if (!r->may_change || !read_released(r, item))
		return DUTY_LATER;
	if (item->own.condition != COPY_ABSENT && oid_is_none(&item->commit)) {
		(void)fail_with(&item->obstacle, FAIL_CORRUPT, "it cannot be read on this node");
		item->loads = true; /* the actor asks the peers for what is damaged */
		return DUTY_LATER;
	}
	if (item->own.role == PLACEMENT_NONE)
		return item->own.condition == COPY_ABSENT ? clean_up(r, item) : begin_hand_over(r, item);
	if (item->is_released && item->own.condition != COPY_ABSENT &&
	    released_is_back(&item->released, r->me.lane, &item->own.seen) && !write_released(r, item, NULL))
		return DUTY_LATER;
	if (is_holder && user && placement_needs_replacement(r->directory, user)) { /* (M5) */
		if (is_responsible(r, item))
			r->edits[r->n_edits++] = (struct placement_edit){ PLACE_REPLACE, item->user };
		return DUTY_LATER;
	}
	if (item->is_released)
		return DUTY_AWAIT;
	return is_holder ? duty_of_holder(r, item) : DUTY_NONE;
}

static bool needs_answers(const struct mover_item *item)
{
	return item->duty != DUTY_NONE && item->duty != DUTY_LATER;
}

static bool must_ask(const struct mover_round *r, const struct node_id *id)
{
	for (const struct mover_item *item = r->items; item < r->items + r->n; item++)
		if (needs_answers(item) && (item->duty == DUTY_AWAIT || directory_holds(r->directory, id, item->user)))
			return !directory_is_limited(r->directory, id);
	return false;
}

void mover_examine(struct mover_round *r)
{
	for (struct mover_item *item = r->items; item < r->items + r->n && r->me.n_grants == 0; item++) {
		account_copy_read(r->store, r->directory, &r->me.id, item->user, &item->own, &item->commit);
		item->duty = find_duty(r, item);
		if (needs_answers(item))
			account_copy_put_name(&r->request, item->user);
	}
	for (unsigned i = 0; i < r->n_linked; i++)
		if (must_ask(r, &r->linked[i]))
			r->answers[r->query.n++].id = r->linked[i];
}

/* Concluding. ------------------------------------------------------------------------------------------------------ */

static void read_answer(struct mover_round *r, unsigned i)
{
	struct peer_answer *a = &r->answers[i];
	struct view rest = buf_view(&a->body);

	for (struct mover_item *item = r->items; item < r->items + r->n && a->why.class == FAIL_NONE; item++)
		if (item->copies && !account_copy_take(&rest, &item->copies[i]))
			(void)fail_with(&a->why, FAIL_REFUSED, "its answer is malformed");
}

/* Returns a node's copy of the account.  NULL: it has not answered, which becomes the item's obstacle. */
static const struct account_copy *copy_on(const struct mover_round *r, struct mover_item *item,
					  const struct directory_node *n)
{
	const char *reason = "it is not connected";

	if (is_me(r, &n->id))
		return &item->own;
	for (unsigned i = 0; i < r->query.n; i++) {
		if (!node_id_equal(&r->answers[i].id, &n->id))
			continue;
		if (r->answers[i].why.class == FAIL_NONE)
			return &item->copies[i];
		reason = r->answers[i].why.text;
	}
	(void)fail_with(&item->obstacle, FAIL_LATER, "%.*s is needed, but %s", VIEW_FMT(n->name), reason);
	return NULL;
}

/* (M6) For a holder that is a target of its own move: true if the bodies that it lacks are not to be waited for. */
static bool is_best_holder(const struct mover_round *r, struct mover_item *item)
{
	bool is_best = item->own.condition == COPY_PARTIAL && !item->is_being_fetched;
	struct directory_node n;

	for (size_t at = 0; is_best && placement_next_holder(r->directory, item->user, &at, &n);) {
		const struct account_copy *c = copy_on(r, item, &n);

		is_best = c && c->condition != COPY_COMPLETE;
	}
	return is_best;
}

static bool has_bodies(const struct mover_round *r, struct mover_item *item, const struct account_copy *c)
{
	if (c->condition == COPY_COMPLETE)
		return true;
	return c == &item->own ? is_best_holder(r, item) : mover_misses_too(r, item, &c->absent);
}

/* True if the node has these changes with all messages, in `role` or a higher one.  Otherwise notes the obstacle. */
static bool confirms(const struct mover_round *r, struct mover_item *item, const struct directory_node *n,
		     enum placement_role role, const struct account_copy *changes)
{
	const struct account_copy *c = copy_on(r, item, n);

	if (!c)
		return false;
	if (c->role >= role && past_covers(account_copy_past(c), account_copy_past(changes)) && has_bodies(r, item, c))
		return true;
	if (c->condition == COPY_UNRELIABLE)
		(void)fail_with(&item->obstacle, FAIL_CORRUPT,
				"the store of %.*s is damaged or thin, or its bucket is failing", VIEW_FMT(n->name));
	else if (item->obstacle.class == FAIL_NONE)
		(void)fail_with(&item->obstacle, FAIL_AGAIN, "%.*s does not have all of it yet", VIEW_FMT(n->name));
	if (item->duty == DUTY_HAND_OVER || c->condition == COPY_ABSENT)
		item->announcement = ANNOUNCE_HEAD;
	return false;
}

static void add_to_goal(struct account_copy *goal, const struct account_copy *c)
{
	struct runs *both = runs_merge(account_copy_past(goal), account_copy_past(c));

	runs_unref(&goal->runs);
	goal->runs = both;
	lanes_raise(&goal->seen, &c->seen);
}

/* The goal includes the other nodes' changes, since this holder may itself be new. */
static const struct account_copy *goal_of(const struct mover_round *r, const struct mover_item *item)
{
	struct mover_entry *e = item->entry;

	if (e->goal_ms != 0 && r->now_ms - e->goal_ms < GOAL_MS)
		return &e->goal;
	e->goal_ms = r->now_ms;
	account_copy_finish(&e->goal);
	add_to_goal(&e->goal, &item->own);
	for (unsigned i = 0; i < r->query.n; i++)
		add_to_goal(&e->goal, &item->copies[i]);
	return &e->goal;
}

/* (M1) */
static void conclude_move(struct mover_round *r, struct mover_item *item)
{
	unsigned targets = 0, ready = 0;
	struct directory_node n;

	item->loads = item->own.condition == COPY_ABSENT; /* the targets may not create the first state */
	for (size_t at = 0; placement_next_target(r->directory, item->user, &at, &n); targets++)
		ready += confirms(r, item, &n, PLACEMENT_INCOMING, goal_of(r, item));
	if (targets == 0)
		(void)fail_with(&item->obstacle, FAIL_LATER, "no server is left to take it");
	else if (ready == targets)
		r->edits[r->n_edits++] =
			(struct placement_edit){ PLACE_COMPLETE, item->user, placement_goal(record_of(r, item)) };
}

static void conclude_drain(const struct mover_round *r, struct mover_item *item)
{
	unsigned others = 0, ready = 0;
	struct directory_node n;

	for (size_t at = 0; placement_next_holder(r->directory, item->user, &at, &n);) {
		others += placement_accepts(&n);
		ready += placement_accepts(&n) && confirms(r, item, &n, PLACEMENT_HOLDER, goal_of(r, item));
	}
	if (others == 0)
		(void)fail_with(&item->obstacle, FAIL_LATER, "no server is left to take it");
	else if (ready == others)
		item->duty = DUTY_NONE;
}

/* True if another node has changes of this node's lane that are unknown here.  Unless they were made during the query,
 * this node was restored from an old copy, and the version vectors do not show what the others lack. */
static bool may_be_restored(const struct mover_round *r, const struct mover_item *item)
{
	for (unsigned i = 0; i < r->query.n; i++)
		if (lanes_get(&item->copies[i].seen, r->me.lane) > released_clock(&item->released, r->me.lane))
			return true;
	return false;
}

/* (M2) */
static void conclude_hand_over(const struct mover_round *r, struct mover_item *item)
{
	unsigned holders = 0, ready = 0;
	struct directory_node n;

	for (size_t at = 0; placement_next_holder(r->directory, item->user, &at, &n); holders++)
		ready += confirms(r, item, &n, PLACEMENT_HOLDER, &item->own);
	if (may_be_restored(r, item))
		item->announcement = ANNOUNCE_AND_ASK; /* the actor merges their state, and recovers the mail */
	else
		item->erases = holders > 0 && ready == holders && !item->is_being_fetched;
	item->loads = item->erases || item->announcement != ANNOUNCE_NOTHING;
	if (item->erases)
		(void)fail_with(&item->obstacle, FAIL_AGAIN, "it is still in use on this node");
}

static bool is_long_blocked(const struct mover_round *r, const struct mover_item *item)
{
	return item->entry->blocked_ms != 0 && r->now_ms - item->entry->blocked_ms >= STAMP_MS;
}

/* (M3) Stops waiting for changes of other nodes that no server has: they were lost, or are another person's.
 * Every server has answered.  The pause covers an account that was moving while they did. */
static void forget_lost_changes(struct mover_round *r, struct mover_item *item)
{
	struct released kept = item->released;
	struct lanes known;

	lanes_copy(&known, &item->own.seen);
	for (unsigned i = 0; i < r->query.n; i++)
		lanes_raise(&known, &item->copies[i].seen);
	kept.n_seen = 0;
	for (unsigned i = 0; i < item->released.n_seen; i++)
		if (stamp_is_seen(&known, item->released.seen[i]))
			kept.seen[kept.n_seen++] = item->released.seen[i];
	lanes_finish(&known);
	if (kept.n_seen == item->released.n_seen)
		return;
	(void)fail_with(&item->obstacle, FAIL_LATER, "no server has all the changes that this node had");
	if (is_long_blocked(r, item) || !stamp_equal(kept.origin, origin_of(r, item)))
		(void)write_released(r, item, &kept);
}

/* (M3) An account that no server has is not begun anew: its UIDs would be given again.  A new user's may be. */
static void conclude_await(struct mover_round *r, struct mover_item *item)
{
	bool exists = false, has_stamp = false, all_answered = true;
	struct directory_node n;

	item->announcement = ANNOUNCE_AND_ASK;
	for (size_t i = 0; i < directory_count(r->directory, DIRECTORY_NODES); i++) {
		const struct account_copy *c;

		if (!directory_node_at(r->directory, i, &n) || !(directory_node_is_server(&n) || is_me(r, &n.id)))
			continue;
		c = copy_on(r, item, &n);
		all_answered &= c != NULL;
		exists |= !c || c->condition != COPY_ABSENT;
		has_stamp |= !c || has_last_stamp(r, item, c);
	}
	if (has_stamp && all_answered)
		forget_lost_changes(r, item);
	if (has_stamp)
		return;
	if (!exists && !record_of(r, item)) {
		item->duty = DUTY_NONE;
	} else if (!exists && (!item->is_released || stamp_equal(item->released.origin, origin_of(r, item)))) {
		(void)fail_with(&item->obstacle, FAIL_NOTFOUND, "no server has it");
	} else if (released_clock(&item->released, r->me.lane) > 0) {
		(void)fail_with(&item->obstacle, FAIL_LATER, "no server has this node's last changes to it");
		r->loses_lane |= is_long_blocked(r, item);
	} else {
		(void)write_released(r, item, NULL);
	}
}

void mover_conclude(struct mover_round *r)
{
	for (struct mover_item *item = r->items; item < r->items + r->n; item++)
		if (needs_answers(item))
			item->copies = mem_zalloc((r->query.n + 1) * sizeof(item->copies[0]));
	for (unsigned i = 0; i < r->query.n; i++)
		read_answer(r, i);
	for (struct mover_item *item = r->items; item < r->items + r->n; item++) {
		if (item->duty == DUTY_MOVE)
			conclude_move(r, item);
		else if (item->duty == DUTY_DRAIN)
			conclude_drain(r, item);
		else if (item->duty == DUTY_HAND_OVER)
			conclude_hand_over(r, item);
		else if (item->duty == DUTY_AWAIT)
			conclude_await(r, item);
	}
}
