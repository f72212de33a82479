/* replicate/membership.c - the rules of cluster membership (membership.h). */
#include "replicate/membership.h"

#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "mailbox/directory_index.h"
#include "mailbox/thin/leaver.h"
#include "mailbox/voucher.h"
#include "objstore/run.h"
#include "replicate/keeper.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

#define DUTIES_MS  60000 /* interval between checks for duties while nothing happens */
#define JOINED_MS  10000 /* age of a link from which a new member records its own first link; ours */
#define TELL_LOOKS 100u  /* polls of a user before the head is sent again */

enum fail standing_check(const struct standing *s, struct failure *why)
{
	if (s->left)
		return fail_with(why, FAIL_LATER, "this node has left its cluster: use another node");
	if (s->laneless)
		return fail_with(
			why, FAIL_LATER,
			"this node was restored from an old copy and has no unused UID range: use another node");
	if (s->behind)
		return fail_with(why, FAIL_LATER,
				 "this node was restored from an old copy and does not know its UID ranges yet: use "
				 "another node until the two are connected");
	if (s->leaving)
		return fail_with(why, FAIL_AGAIN, "this node is about to leave its cluster");
	if (s->held)
		return fail_with(why, FAIL_AGAIN, "this node is still checking its state with the other nodes");
	if (s->removed) /* after `held`: a link may be about to come up */
		return fail_with(why, FAIL_LATER, "this node is no longer in its cluster: use another node");
	return FAIL_NONE;
}

/* Startup. --------------------------------------------------------------------------------------------------------- */

/* True if there is a full member other than this node and `newcomer`. */
static bool there_is_another(const struct directory *d, const struct node_id *me, const struct node_id *newcomer)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && !n.left && n.n_grants == 0 && !node_id_equal(&n.id, newcomer) &&
		    !node_id_equal(&n.id, me))
			return true;
	return false;
}

static uint32_t own_lane(struct membership *m)
{
	struct directory *d = m->host->directory(m->host);
	uint32_t lane = directory_lane(d, &m->me);

	directory_unref(&d);
	return lane;
}

static bool holds_all(const struct membership *m, const struct link *l)
{
	struct directory *d = m->host->directory(m->host);
	struct directory_node n;
	bool all = directory_node(d, link_id(l), &n) && !n.left && n.n_grants == 0;

	directory_unref(&d);
	return all;
}

static bool has_left(const struct membership *m)
{
	struct directory *d = m->host->directory(m->host);
	struct directory_node me;
	bool left = directory_node(d, &m->me, &me) && me.left;

	directory_unref(&d);
	return left;
}

/* True if the directories of all linked full members have been merged (B1, B4). */
static bool has_joined_all(const struct membership *m)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		struct link *l = peers_slot(m->peers, slot);

		if (l && holds_all(m, l) && !link_directory_is_joined(l))
			return false;
	}
	return true;
}

/* True if a peer has sent all that it knows. */
static bool is_told(const struct membership *m)
{
	return (m->told_lost ? peers_any_whole(m->peers) : peers_any_compared(m->peers)) && has_joined_all(m);
}

static void hold(struct membership *m)
{
	m->standing.held = true;
	m->standing.behind = false;
	m->held_until = clock_steady_ms(m->clock) + m->patience_ms;
	m->host->stands(m->host, &m->standing);
}

static void take_lane(struct membership *m)
{
	m->taking = true;
	hold(m);
	m->host->take_lane(m->host);
}

static void let_go(struct membership *m)
{
	if (!m->standing.held || m->taking || m->standing.laneless)
		return;
	if (m->copy) { /* (B2) */
		take_lane(m);
		return;
	}
	m->standing.held = false;
	if (!m->young_until)
		m->young_until = clock_steady_ms(m->clock) + YOUNG_MS;
	m->host->stands(m->host, &m->standing);
}

/* (B1) */
static void hold_for_others(struct membership *m)
{
	struct directory *d = m->host->directory(m->host);

	if (directory_members(d) > 1 && !is_told(m))
		hold(m);
	else
		let_go(m);
	directory_unref(&d);
}

/* Duties.
 *
 * A full member makes these directory changes on its own, one at a time.  It records the lane that a linked laptop now
 * uses, because no node accepts a laptop's directory.  It also records which members are thin or have linked for the
 * first time, gives lanes to members that have few, signs vouchers, and removes the laptops of users who have left. */

static bool laptop_has_new_lane(struct membership *m, const struct directory *d, struct directory_op *op)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		const struct link *l = peers_slot(m->peers, slot);
		struct directory_node n;

		if (!l || !directory_node(d, link_id(l), &n) || n.left || n.n_grants == 0)
			continue;
		*op = (struct directory_op){ .kind = DIRECTORY_NODE_LANE, .id = n.id, .to = link_lane(l) };
		if (n.lane != op->to && directory_may_work_with(d, &n, op->to))
			return true;
	}
	return false;
}

/* True if the record of this node or of a linked member is wrong about whether it is thin.  Only a node that has all
 * mail records a thin one, so two servers that become thin at once do not both count as such. */
static bool thinness_has_changed(struct membership *m, const struct directory *d, struct directory_op *op)
{
	if (peers_is_thin(m->peers))
		return false;
	*op = (struct directory_op){ .kind = DIRECTORY_NODE_THIN, .id = m->me };
	if (directory_is_thin(d, &m->me))
		return true;
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		const struct link *l = peers_slot(m->peers, slot);
		struct directory_node n;

		if (!l || !directory_node(d, link_id(l), &n) || n.left || n.thin == link_is_thin(l))
			continue;
		op->id = n.id;
		op->thin = link_is_thin(l);
		return true;
	}
	return false;
}

/* (J5) True if one end of a link between full members is still recorded as joining.  The other end corrects that,
 * unless it runs release 1.1.  A node that has removed all others has nobody to link with. */
static bool join_has_ended(struct membership *m, const struct directory *d, const struct directory_node *me,
			   struct directory_op *op)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		struct link *l = peers_slot(m->peers, slot);
		struct directory_node n;
		struct link_stats stats;

		if (!l || !directory_node(d, link_id(l), &n) || n.left || n.n_grants > 0)
			continue;
		link_stats(l, &stats);
		*op = (struct directory_op){ .kind = DIRECTORY_NODE_JOINED, .id = n.joining ? n.id : me->id };
		if (n.joining || (me->joining && clock_steady_ms(m->clock) - stats.opened_ms >= JOINED_MS))
			return true;
	}
	*op = (struct directory_op){ .kind = DIRECTORY_NODE_JOINED, .id = me->id };
	return me->joining && !there_is_another(d, &me->id, &me->id);
}

/* (J4) */
static bool may_give_lanes(struct membership *m, const struct directory *d)
{
	bool may = !there_is_another(d, &m->me, &m->me) || membership_has_told(m, directory_commit(d));

	m->has_duties = !may && peers_any_whole(m->peers); /* the peer will soon have our directory */
	return may;
}

static bool peer_needs_voucher(struct membership *m, const struct directory *d, const struct directory_node *me,
			       struct directory_op *op)
{
	for (unsigned slot = 0; m->signer && slot < PEERS_MAX; slot++) {
		const struct link *l = peers_slot(m->peers, slot);
		struct directory_node n;

		if (!l || !directory_node(d, link_id(l), &n) || n.left || !voucher_is_due(d, me, &n))
			continue;
		*op = (struct directory_op){ .kind = DIRECTORY_NODE_VOUCH, .id = n.id, .signer = m->signer };
		return true;
	}
	return false;
}

static bool has_duty(struct membership *m, const struct directory *d, struct directory_op *op)
{
	struct directory_node me;
	uint32_t lane;

	if (!directory_node(d, &m->me, &me) || me.left || me.n_grants > 0)
		return false;
	if (join_has_ended(m, d, &me, op) || thinness_has_changed(m, d, op) || laptop_has_new_lane(m, d, op))
		return true;
	*op = (struct directory_op){ .kind = DIRECTORY_NODE_LANE, .id = m->me };
	if (directory_lane_is_contested(d, &m->me, me.lane) && directory_lane_next(d, &m->me, &lane)) /* (B6) */
		return true;
	*op = (struct directory_op){ .kind = DIRECTORY_NODE_GIVE, .other = m->me };
	return may_give_lanes(m, d) && (directory_has_poor(d, &m->me, &op->id) || peer_needs_voucher(m, d, &me, op));
}

/* True if all users of the laptop have left, and this node is a server that holds them. */
static bool may_remove(struct membership *m, const struct node_id *laptop)
{
	struct directory *d = m->host->directory(m->host);
	struct directory_node n;
	const bool is_server = !directory_is_limited(d, &m->me) && !peers_is_thin(m->peers);
	const bool may = is_server && directory_node(d, laptop, &n) && !n.left && leaver_node_is_unused(d, &n) &&
			 leaver_node_is_held_by(d, &n, &m->me);

	directory_unref(&d);
	return may;
}

/* Begins to remove a leaver's laptop that has handed everything in.  False: there is none. */
static bool remove_done_laptop(struct membership *m)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		const struct link *l = peers_slot(m->peers, slot);
		struct log_line line;

		if (!l || !link_has_handed_in(l) || !may_remove(m, link_id(l)))
			continue;
		log_begin(&line, LOG_INFO, "laptop-removed");
		log_text(&line, "peer", node_hex(link_id(l)).s);
		log_text(&line, "meaning", "its users have left, and it has handed in all of its changes");
		log_end(&line);
		m->changing = true;
		m->host->change(m->host, &(struct directory_op){ .kind = DIRECTORY_NODE_LEAVE, .id = *link_id(l) });
		return true;
	}
	return false;
}

static void do_duties(struct membership *m)
{
	struct directory *d;
	struct directory_op op;

	if (m->changing || m->parted || standing_check(&m->standing, NULL) != FAIL_NONE || remove_done_laptop(m) ||
	    (!m->has_duties && clock_steady_ms(m->clock) < m->duties_at))
		return;
	d = m->host->directory(m->host);
	m->duties_at = clock_steady_ms(m->clock) + DUTIES_MS;
	m->has_duties = false;
	m->changing = has_duty(m, d, &op);
	if (m->changing)
		m->host->change(m->host, &op);
	directory_unref(&d);
}

void membership_changed(struct membership *m)
{
	m->changing = false;
}

void membership_begin(struct membership *m)
{
	m->has_duties = true;
	m->lost = own_lane(m);
	if (m->copy)
		hold(m);
	else
		hold_for_others(m);
}

/* Retries on a node whose switch to another lane has failed. */
static void look_for_lane(struct membership *m)
{
	if (!m->standing.laneless)
		return;
	m->standing.laneless = false;
	take_lane(m);
}

/* A copy takes a lane only once it has the directories of all linked full members (B4). */
static bool awaits_directory(const struct membership *m)
{
	return m->copy && !has_joined_all(m);
}

void membership_tick(struct membership *m)
{
	int64_t over = clock_steady_ms(m->clock) - m->held_until;

	do_duties(m);
	if (m->standing.held && !m->standing.laneless && is_told(m))
		let_go(m);
	if (!m->standing.held || over <= (peers_any_whole(m->peers) ? HELD_MORE_MS : 0))
		return;
	if (m->standing.laneless) {
		look_for_lane(m);
	} else if (!awaits_directory(m)) {
		let_go(m);
	} else if (!m->standing.behind && !m->taking) {
		m->standing.behind = true; /* too long for clients to wait */
		m->host->stands(m->host, &m->standing);
	}
}

void membership_link_up(struct membership *m)
{
	m->has_duties = true; /* the peer may be using a new lane */
}

void membership_compared(struct membership *m)
{
	m->has_duties = true;
	if (is_told(m))
		let_go(m);
}

void membership_link_ends(struct membership *m, const struct link *l)
{
	if (!holds_all(m, l))
		return;
	m->told = *link_directory(l);
	m->dismissed |= link_dismissed(l) && has_left(m);
}

/* What the peer reported about this node is lost with its link, and may be what ended the hold: so hold again. */
void membership_link_down(struct membership *m)
{
	objstore_continue_run(m->store);
	if (clock_steady_ms(m->clock) < m->young_until && !peers_any_compared(m->peers) && !m->parted)
		hold(m);
}

void membership_note_removed(struct membership *m, bool removed)
{
	m->standing.removed = removed;
	m->host->stands(m->host, &m->standing);
}

void membership_directory_moved(struct membership *m)
{
	m->has_duties = true;
	look_for_lane(m);
	if (is_told(m))
		let_go(m);
}

/* (B4) */
static void await_directories(struct membership *m)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++)
		if (peers_slot(m->peers, slot))
			link_await_directory(peers_slot(m->peers, slot));
}

void membership_lane_lost(struct membership *m, uint32_t lane)
{
	bool is_ours = own_lane(m) == lane;

	if (is_ours)
		await_directories(m);
	if (m->taking || m->standing.laneless || (m->standing.held && (!is_ours || m->told_lost)))
		return;
	if (is_ours) {
		m->copy = m->told_lost = m->taking = true;
		m->lost = lane;
		hold(m);
		m->host->lane_lost(m->host);
		return;
	}
	m->standing.held = true; /* the lane was already switched, but the caller is still holding its changes */
	let_go(m);
}

void membership_lane_noted(struct membership *m)
{
	m->taking = false;
	if (is_told(m))
		let_go(m);
}

bool membership_has_lost_lane(const struct membership *m, const struct directory *d)
{
	uint32_t next;

	return membership_has_lanes(d) && directory_lane(d, &m->me) == m->lost && directory_lane_next(d, &m->me, &next);
}

void membership_lane_taken(struct membership *m, bool taken)
{
	m->taking = false;
	m->copy = m->told_lost = false;
	if (taken) {
		hold_for_others(m); /* it may have used this lane too since the copy was made */
		return;
	}
	m->standing.laneless = true; /* (B3) */
	hold(m);
}

bool membership_has_told(const struct membership *m, const struct oid *commit)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		struct link *l = peers_slot(m->peers, slot);

		if (l && oid_equal(link_directory(l), commit) && holds_all(m, l))
			return true;
	}
	/* The peer adopted the directory, possibly with other changes, and closed the link because this node left. */
	return m->dismissed || oid_equal(&m->told, commit);
}

/* The directory. --------------------------------------------------------------------------------------------------- */

enum fail membership_change(const struct directory *d, struct objstore *s, struct clock *clock, struct view node,
			    const struct node_id *me, struct directory_op *op, struct directory **next,
			    struct failure *why)
{
	enum fail f = directory_check_own(d, me, why);

	if (f != FAIL_NONE)
		return f;
	op->time = clock_unix_s(clock);
	op->node = node;
	op->lane = directory_lane(d, me);
	if (op->kind == DIRECTORY_NODE_LANE && node_id_equal(&op->id, me))
		(void)directory_lane_next(d, me, &op->lane); /* the old lane is no longer ours */
	f = directory_check_heard(d, me, op, why);
	return f == FAIL_NONE ? directory_change(d, s, op, next, why) : f;
}

bool membership_has_lanes(const struct directory *d)
{
	return directory_count(d, DIRECTORY_NODES) > 1; /* including nodes that have left */
}

/* Moves DIRECTORY_JOINING_REF to `to`, whose objects `c` contains; a zero `to` deletes the ref. */
static enum fail move_fetched_ref(struct objstore *s, struct change *c, const struct oid *to, struct failure *why)
{
	struct oid at = { { 0 } };

	(void)objstore_ref(s, DIRECTORY_JOINING_REF, &at);
	if (oid_equal(&at, to))
		return FAIL_NONE;
	change_move_ref(c, DIRECTORY_JOINING_REF, &at, to);
	return objstore_commit(s, c, why);
}

static enum fail join(struct objstore *s, const struct node_id *me, struct directory *ours, struct directory *theirs,
		      unsigned servers, struct directory **next, struct failure *why)
{
	struct change *c = change_create();
	struct join_report report;
	struct directory *joined;
	enum fail f = FAIL_NONE;

	if (directory_replaces(theirs, ours, me, servers))
		joined = directory_ref(theirs);
	else
		f = directory_join(ours, theirs, &joined, c, &report, why);
	if (f == FAIL_NONE && !oid_equal(directory_commit(joined), directory_commit(ours))) {
		change_move_ref(c, DIRECTORY_REF, directory_commit(ours), directory_commit(joined));
		f = objstore_commit(s, c, why);
		if (f != FAIL_NONE)
			directory_unref(&joined);
	}
	change_destroy(&c);
	if (f == FAIL_NONE)
		*next = joined;
	return f;
}

/* True if the node has returned to a lane that it used earlier. */
static bool has_come_back_to_lane(const struct directory_node *n)
{
	uint32_t used[NODE_LANES_MAX];
	unsigned n_used = directory_used_lanes(n, used);

	while (n_used > 0 && !lanes_overlap(used[n_used - 1], n->lane))
		n_used--;
	return n_used > 0;
}

/* Reports changes that `theirs` has in the name of this node, and `ours` lacks. */
static void note_other_runs(struct objstore *s, const struct node_id *me, const struct directory *ours,
			    const struct directory *theirs)
{
	struct runs *lacking = runs_lacking(directory_past(ours), directory_past(theirs));
	struct directory_node here, there;
	uint32_t lanes[NODE_LANES_MAX + 1];
	unsigned n = 0;

	if (directory_node(ours, me, &here) && directory_node(theirs, me, &there) && here.n_grants == 0) {
		n = directory_used_lanes(&there, lanes);
		lanes[n++] = there.lane;
	}
	for (unsigned i = 0; lacking && i < lacking->n; i++)
		for (unsigned k = 0; k < n; k++)
			if (lacking->at[i].lane == lanes[k] && !directory_lane_is_contested(theirs, me, lanes[k]))
				(void)objstore_note_other_run(s, lacking->at[i].id);
	runs_unref(&lacking);
}

/* The merged directory may give this node a lane other than its current one: the lane that it had before it was
 * restored from an old copy.  Peers have seen more of that lane than this node has, so it switches to a third.  It also
 * switches if its current lane is one that it had used even earlier (B4).  Clones would do so in turn, for ever. */
static enum fail leave_old_lane(struct objstore *s, struct clock *clock, struct view node, const struct node_id *me,
				const struct directory *ours, struct directory **joined, struct failure *why)
{
	struct directory_op op = { .kind = DIRECTORY_NODE_LANE, .id = *me };
	struct directory_node before, now;
	struct directory *next;
	uint32_t lane;
	enum fail f;

	if (!directory_node(ours, me, &before) || !directory_node(*joined, me, &now) || now.left)
		return FAIL_NONE;
	if (directory_lane_is_contested(*joined, me, now.lane)) /* (B6) */
		objstore_forget_clone(s); /* the other node's mail may have arrived before its record */
	else if (objstore_other_runs(s).clone_s || (now.lane == before.lane && !has_come_back_to_lane(&now)))
		return FAIL_NONE;
	if (!directory_lane_next(*joined, me, &lane) || directory_check_heard(*joined, me, &op, NULL) != FAIL_NONE)
		return FAIL_NONE;
	f = membership_change(*joined, s, clock, node, me, &op, &next, why);
	if (f == FAIL_NONE) {
		directory_unref(joined);
		*joined = next;
	}
	return f;
}

enum fail membership_join_directory(struct objstore *s, struct clock *clock, struct view node, const struct node_id *me,
				    struct directory *ours, struct fetched *theirs, struct directory **next,
				    struct failure *why)
{
	static const struct oid none;
	struct change *away;
	struct directory *d = NULL;
	enum fail f;

	if (oid_equal(&theirs->commit, directory_commit(ours))) { /* it has arrived from another peer meanwhile */
		*next = directory_ref(ours);
		return FAIL_NONE;
	}
	away = change_create();
	fetched_rely_on_pins(theirs);
	f = move_fetched_ref(s, theirs->objects, &theirs->commit, why);

	if (f == FAIL_NONE)
		f = directory_load_commit(s, &theirs->commit, ours, &d, why);
	if (f == FAIL_NONE) {
		/* If ours has changed during the fetch, a server has offered a newer one meanwhile. */
		const bool is_current = oid_equal(&theirs->held, directory_commit(ours));

		note_other_runs(s, me, ours, d);
		f = join(s, me, ours, d, is_current ? theirs->servers : 0, next, why);
	}
	if (f == FAIL_NONE && leave_old_lane(s, clock, node, me, ours, next, why) != FAIL_NONE)
		log_say(LOG_ERROR, "lane-not-changed", "error", why->text, NULL);
	directory_unref(&d);
	if (f == FAIL_NONE)
		(void)move_fetched_ref(s, away, &none, NULL); /* on failure, the next merge moves the ref */
	change_destroy(&away);
	return f;
}

/* Admitting a node, and leaving. ----------------------------------------------------------------------------------- */

enum admission admission_after(enum admission done, const struct directory *d, const struct node_id *me,
			       const struct node_id *newcomer)
{
	switch (done) {
	case ADMISSION_BEGIN:
		return there_is_another(d, me, newcomer) ? ADMISSION_AGREE : ADMISSION_ADD; /* (J4) */
	case ADMISSION_AGREE:
		return ADMISSION_ADD;
	case ADMISSION_ADD:
		return ADMISSION_SHARE; /* (J1) */
	case ADMISSION_SHARE:
		return there_is_another(d, me, newcomer) ? ADMISSION_TELL : ADMISSION_SEND; /* (J3) */
	case ADMISSION_TELL:
	case ADMISSION_SEND:
		break;
	}
	return ADMISSION_SEND;
}

enum fail parting_check(int64_t *since, uint64_t users, int64_t linked_ms, struct failure *why)
{
	if (*since == 0)
		*since = linked_ms;
	if (linked_ms != *since) /* (L5) */
		return fail_with(why, FAIL_LATER, "the connection to it was lost");
	if (users > 0) /* (L1, L4) */
		return fail_with(why, FAIL_LATER, "messages of %llu %s are still being replicated to it",
				 (unsigned long long)users, users == 1 ? "user" : "users");
	return FAIL_NONE;
}

bool parting_look(struct keeper *k, unsigned slot, unsigned *looks)
{
	if (keeper_is_at(k, slot))
		return true;
	if (keeper_home(k) && (*looks)++ % TELL_LOOKS == 0)
		keeper_tell(k, slot, false);
	return false;
}
