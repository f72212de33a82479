/* tests/sim/placed_checks.c - follows accounts from disk to disk, and checks M1 to M3 of sim.h (placed.h).
 *
 * A mover confirms states that no actor has shown, and an erasure may become durable in a crash.  So this file reads
 * the refs after each step, and relies on no callback. */
#include "bodies.h"
#include "mailbox/state.h"
#include "mailbox/users/released.h"
#include "placed.h"
#include "replicate/account_copy.h"
#include "replicate/mover.h"
#include "replicate/partial.h"
#include "replicate/query.h"
#include "within.h"

#include "lib/base/banned.h"

#define CONFIRMATION_MS (QUERY_TIMEOUT_MS + 2000) /* the greatest age of a confirmation when a node acts on it */

static struct oid head_of(const struct sim_node *n, unsigned user)
{
	char ref[REF_NAME_MAX + 1];
	struct oid commit = { 0 };

	home_ref_name(view_str(sim_users[user]), ref);
	(void)objstore_ref(n->store, ref, &commit);
	return commit;
}

bool placed_has_ref(const struct sim_node *n, unsigned user)
{
	const struct oid head = head_of(n, user);

	return !oid_is_none(&head);
}

bool placed_serves(const struct sim_node *n, unsigned user)
{
	return sim_holds(n->sim, n->index, user) &&
	       (!n->sim->o.placed || account_is_served(n->store, n->directory, &n->id, view_str(sim_users[user])));
}

/* Such an account waits for a restore from a backup: no server takes it from a laptop unchecked. */
static bool is_lost(const struct sim *sim, unsigned user)
{
	for (const struct sim_node *n = sim->nodes; n < sim->nodes + sim->n_nodes; n++)
		if (n->up && !n->grants && (placed_has_ref(n, user) || placed_serves(n, user)))
			return false;
	return sim->disk_lost;
}

bool placed_keeps(const struct sim_node *n, unsigned user)
{
	return sim_holds(n->sim, n->index, user) &&
	       (!n->sim->o.placed ||
		(directory_holds(n->directory, &n->id, view_str(sim_users[user])) && !is_lost(n->sim, user)));
}

/* Disks. ----------------------------------------------------------------------------------------------------------- */

static void note_message(struct sim_node *n, unsigned user, const struct message *m)
{
	struct letter *l = shown_letter(n->sim, &m->guid, user);

	node_set_add(&l->ever, n->index);
	node_set_add(&l->once, n->index);
	bodies_note_named(n, &m->blob);
	if (!n->grants && objstore_has(n->store, message_stored(m)))
		node_set_add(&l->stored, n->index);
}

static void note_mailbox(struct sim_node *n, unsigned user, struct mailbox *m)
{
	const struct pending *pending;
	struct mailbox_cursor c;
	struct message msg;

	mailbox_seek_uid(m, 1, &c);
	while (mailbox_next(&c, &n->source, &msg, NULL, NULL) == FAIL_NONE)
		note_message(n, user, &msg);
	if (mailbox_pending(m, &n->source, &pending, NULL) != FAIL_NONE)
		return;
	for (size_t i = 0; i < pending->n; i++) {
		pending_message(&pending->at[i], &msg);
		note_message(n, user, &msg);
	}
}

static void note_state(struct sim_node *n, unsigned user, const struct oid *commit)
{
	struct home *h = NULL;
	struct mailbox *m;

	if (home_load(&n->source, commit, &h, NULL) != FAIL_NONE)
		return;
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++)
		if (home_mailbox(h, &n->source, i, &m, NULL) == FAIL_NONE)
			note_mailbox(n, user, m);
	home_unref(&h);
}

/* True if a copy that existed until then may have confirmed the account that the node has erased. */
static bool may_have_confirmed(const struct sim_node *n, int64_t until)
{
	return until != 0 && until + CONFIRMATION_MS >= n->observed_at;
}

static bool had_holder(const struct sim_node *n, unsigned user)
{
	for (const struct sim_node *other = n->sim->nodes; other < n->sim->nodes + n->sim->n_nodes; other++)
		if (other != n && !other->grants && may_have_confirmed(n, other->accounts[user].served_at))
			return true;
	return false;
}

/* (M2) */
static void note_erasure(struct sim_node *n, unsigned user)
{
	struct sim *sim = n->sim;

	sim_say(sim, "%s has erased %s", n->name, sim_users[user]);
	sim->counts.released++;
	bodies_note_handed_over(n);
	n->accounts[user].is_away = n->accounts[user].has_no_clients = true;
	if (!had_holder(n, user))
		sim_broken(sim, "M2: %s has erased %s, which no other server serves", n->name, sim_users[user]);
	for (struct letter *l = sim->letters; l; l = l->hh.next) {
		const bool was_stored = node_set_has(&l->stored, n->index);

		if (l->user != user)
			continue;
		node_set_drop(&l->ever, n->index);
		node_set_drop(&l->stored, n->index);
		if (may_have_confirmed(n, l->copy_lost_at)) {
			if (node_set_is_empty(&l->ever))
				shown_no_copy_is_left(sim, l);
			continue;
		}
		if (l->acked && !l->may_go &&
		    (node_set_is_empty(&l->ever) || (was_stored && node_set_is_empty(&l->stored))))
			sim_broken(sim, "M2: %s has erased the last copy of message %02x%02x… of %s", n->name,
				   l->guid.at[0], l->guid.at[1], sim_users[user]);
	}
	if (may_have_confirmed(n, sim->disk_lost_at))
		shown_erased(sim, n, user);
}

void placed_observe(struct sim_node *n)
{
	if (!n->sim->o.placed || disk_sim_is_dead(n->disk))
		return;
	for (unsigned user = 0; user < n->sim->o.users; user++) {
		const struct oid mark = partial_mark_of(n->store, view_str(sim_users[user]));
		const struct oid head = head_of(n, user);
		struct sim_account *a = &n->accounts[user];

		if (oid_is_none(&head) && !oid_is_none(&a->head))
			note_erasure(n, user);
		else if (!oid_is_none(&head) && (!oid_equal(&head, &a->head) || !oid_equal(&mark, &a->mark)))
			note_state(n, user, &head);
		if (!oid_is_none(&head) && placed_serves(n, user))
			a->served_at = n->sim->now;
		a->is_away &= released_exists(n->store, view_str(sim_users[user]));
		a->head = head;
		a->mark = mark;
	}
	n->observed_at = n->sim->now;
}

void placed_disk_lost(struct sim_node *n)
{
	for (unsigned user = 0; user < n->sim->o.users; user++)
		n->accounts[user].head = (struct oid){ 0 };
	for (struct sim_node *other = n->sim->nodes; other < n->sim->nodes + n->sim->n_nodes; other++)
		for (unsigned user = 0; other->exists && user < n->sim->o.users; user++)
			if (other->accounts[user].is_away) /* what it has shown may have been on that disk alone */
				shown_erased(n->sim, other, user);
	n->sim->disk_lost_at = n->sim->now;
	for (struct letter *l = n->sim->letters; l; l = l->hh.next) {
		if (node_set_has(&l->ever, n->index))
			l->copy_lost_at = n->sim->now;
		node_set_drop(&l->stored, n->index);
	}
}

/* In the end. ------------------------------------------------------------------------------------------------------ */

/* The two sides of a partition can drain or remove each other's servers. */
static bool any_accepts(const struct directory *d)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && placement_accepts(&n))
			return true;
	return false;
}

static const char *account_unrest(const struct sim_node *n, unsigned user)
{
	const struct view name = view_str(sim_users[user]);
	struct directory_user record;

	if (placed_has_ref(n, user) != placed_keeps(n, user))
		return placed_keeps(n, user) ? "M1: lacks an account" : "M1: has an account that it does not hold";
	if (placed_keeps(n, user) && released_exists(n->store, name))
		return "M1: still waits for an account to return";
	if (is_lost(n->sim, user) || !any_accepts(n->directory))
		return NULL;
	if (placement_is_moving(n->directory, name))
		return "M1: has an open move";
	if (directory_user(n->directory, name, &record) && placement_needs_replacement(n->directory, record.record))
		return "M1: has a holder to replace";
	return NULL;
}

const char *placed_unrest(const struct sim_node *n)
{
	struct directory_node me;
	const char *why = NULL;

	if (!n->sim->o.placed || n->grants)
		return NULL;
	for (unsigned user = 0; user < n->sim->o.users && !why; user++)
		why = account_unrest(n, user);
	if (!why && directory_node(n->directory, &n->id, &me) && placement_drain(&me) == DRAIN_STARTED &&
	    any_accepts(n->directory))
		return "M1: is still being drained";
	return why;
}

static void say_copy(struct sim_node *n, unsigned user)
{
	static const char *const roles[] = { "no role", "guest copy", "incoming", "holder" };
	static const char *const conditions[] = { "absent", "unreliable", "partial", "released", "complete" };
	struct account_copy copy;
	struct oid commit;
	struct buf seen;

	account_copy_read(n->store, n->directory, &n->id, view_str(sim_users[user]), &copy, &commit);
	buf_init(&seen, SAID_LEN);
	buf_puts(&seen, "seen");
	for (unsigned i = 0; i < copy.seen.n; i++)
		buf_printf(&seen, " %llu.%u", (unsigned long long)copy.seen.at[i].number, copy.seen.at[i].lane);
	sim_say(n->sim, "%s, lane %u, %s: %s, %s, %.8s, %.*s", n->name, n->env.lane, sim_users[user], roles[copy.role],
		conditions[copy.condition], oid_hex(&commit).s, VIEW_FMT(buf_view(&seen)));
	buf_finish(&seen);
	account_copy_finish(&copy);
}

void placed_say_all(struct sim *sim)
{
	for (struct sim_node *n = sim->nodes; n < sim->nodes + sim->n_nodes; n++) {
		struct failure stalled, missing;

		if (!n->up)
			continue;
		for (unsigned user = 0; user < sim->o.users; user++)
			say_copy(n, user);
		mover_status(n->exchange.mover, &stalled, &missing);
		if (stalled.class != FAIL_NONE)
			sim_say(sim, "%s is stalled at %s", n->name, stalled.text);
		if (missing.class != FAIL_NONE)
			sim_say(sim, "%s misses %s", n->name, missing.text);
	}
}

void placed_check_end(struct sim *sim)
{
	struct node_set laptops = { { 0 } };

	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (sim->nodes[i].up && sim->nodes[i].grants)
			node_set_add(&laptops, i);
	if (sim->counts.lanes > 0 && !sim->disk_lost)
		sim_broken(sim, "M3: a node has lost its lane, although none was restored or removed");
	for (const struct letter *l = sim->letters; l; l = l->hh.next) {
		if (!l->acked || l->may_go || !is_lost(sim, l->user))
			continue;
		if (!node_set_meets(&l->ever, &laptops))
			sim_broken(sim, "P3: no node has %s, for whom mail was acknowledged", sim_users[l->user]);
		limits_note(sim, LIMIT_NO_COPY);
	}
}
