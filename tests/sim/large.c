/* tests/sim/large.c - the lifetime of a cluster with continuous membership churn (histories.h).
 *
 * Some nodes hold all users.  The others are laptops: each holds one to three users, is powered off or offline most of
 * the time, is used offline, and reconnects.  Nodes leave, are removed without notice, are lost, are restored from an
 * old image, and are moved to another directory; others replace them until `life` nodes have existed.
 *
 * Replication traffic dominates the cost of a history, so in a large cluster only a few nodes are online at a time, in
 * turns, and all are at the end.  Nodes with local changes then reconnect one at a time: otherwise each would merge the
 * states of all others in a different order. */
#include "histories.h"
#include "state.h"

#include "lib/base/banned.h"

#define GRANTS_MAX    3u   /* users per laptop */
#define REMOVED_MS    5000 /* delay until a removed node is stopped */
#define INVITERS      2u   /* candidates considered for inviting a node */
#define PACE_MS       40
#define UNSEEN_A_LIFE 16u  /* restore_unseen always runs up to this many nodes, less often above */
#define BURST_MAX     6u   /* client actions per burst */
#define LATER_MS      8000 /* maximum length of an occasional idle period */
#define BACK_ONE_IN   3u   /* an offline laptop returns on one check in this many */
#define LAPTOPS_MAX   3u   /* online at a time */
#define FULL_MAX      4u   /* full replicas that are up at a time */
#define MEET_MS       1000
#define VISIT_MS      5000 /* maximum per reconnecting node */
#define STEPS_MAX     50u  /* times the requested steps, until all nodes have joined */
#define CROWD         24u  /* this many members do not all reconnect at once */

/* Choosing. -------------------------------------------------------------------------------------------------------- */

static bool is_member(const struct sim_node *n)
{
	return n->exists && !n->gone && !n->removed_at;
}

static bool is_full(const struct sim_node *n)
{
	return is_member(n) && !n->grants;
}

static bool is_laptop(const struct sim_node *n)
{
	return is_member(n) && n->grants;
}

static bool is_used(const struct sim_node *n)
{
	return n->exists && n->up;
}

static bool has_image(const struct sim_node *n)
{
	return is_member(n) && n->image;
}

static unsigned count(const struct sim *sim, bool (*is)(const struct sim_node *n))
{
	unsigned n = 0;

	for (unsigned i = 0; i < sim->n_nodes; i++)
		n += is(&sim->nodes[i]);
	return n;
}

/* Returns a random matching node; if none matches, the first node, whatever its state. */
static unsigned some(struct sim *sim, bool (*is)(const struct sim_node *n))
{
	unsigned n = count(sim, is), skip = n > 0 ? sim_below(sim, n) : 0;

	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (is(&sim->nodes[i]) && skip-- == 0)
			return i;
	return 0;
}

static struct node_set all_full(const struct sim *sim)
{
	struct node_set s = { { 0 } };

	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (is_full(&sim->nodes[i]))
			node_set_add(&s, i);
	return s;
}

/* Joining. --------------------------------------------------------------------------------------------------------- */

static unsigned spare_lanes(const struct sim_node *n)
{
	struct directory_node record;
	uint32_t spare[NODE_LANES_MAX];

	return directory_node(n->directory, &n->id, &record) ? directory_spare_lanes(n->directory, &record, spare) : 0;
}

static bool may_invite(const struct sim_node *n)
{
	return is_full(n) && n->up && !n->membership.standing.held && sim_may_invite(n->sim, n->index);
}

/* Returns the sampled node with the most spare lanes, as administrators are advised to choose (docs/cluster.md); the
 * first node if none is up. */
static unsigned good_inviter(struct sim *sim)
{
	unsigned best = 0, most = 0;

	for (unsigned k = 0; k < INVITERS; k++) {
		unsigned i = some(sim, may_invite),
			 spare = may_invite(&sim->nodes[i]) ? spare_lanes(&sim->nodes[i]) : 0;

		if (spare > most) {
			best = i;
			most = spare;
		}
	}
	return best;
}

static unsigned some_users(struct sim *sim)
{
	unsigned users = 0;

	for (unsigned n = 1 + sim_below(sim, GRANTS_MAX); n > 0; n--)
		users |= 1u << sim_below(sim, sim->o.users);
	return users;
}

static bool has_room(const struct sim *sim, const struct large *o)
{
	return count(sim, is_member) < o->nodes;
}

/* Admits a node if the cluster has capacity for one. */
static bool grow(struct sim *sim, const struct large *o)
{
	return has_room(sim, o) &&
	       sim_invite_for(sim, good_inviter(sim), count(sim, is_full) < o->full ? 0 : some_users(sim));
}

/* Laptops. --------------------------------------------------------------------------------------------------------- */

static bool is_online(const struct sim *sim, unsigned node)
{
	return sim->nodes[node].up && !sim->nodes[node].offline;
}

static void go_offline(struct sim *sim, unsigned laptop)
{
	const struct node_set all = node_set_first(sim->o.nodes_max);

	switch (sim_below(sim, 4)) {
	case 0:
		sim_stop(sim, laptop);
		break;
	case 1:
		sim_crash(sim, laptop);
		break;
	default: /* the user keeps working on it */
		sim->nodes[laptop].offline = true;
		sim_cut(sim, NODES(laptop), all);
		sim_break(sim, NODES(laptop), all);
	}
}

static bool is_laptop_online(const struct sim_node *n)
{
	return is_laptop(n) && is_online(n->sim, n->index);
}

static bool is_full_up(const struct sim_node *n)
{
	return is_full(n) && n->up;
}

/* Takes some nodes offline, because each online node receives traffic from all others.  All are online at the end. */
static void rest_some(struct sim *sim)
{
	while (count(sim, is_laptop_online) > LAPTOPS_MAX)
		go_offline(sim, some(sim, is_laptop_online));
	while (count(sim, is_full_up) > FULL_MAX)
		sim_stop(sim, some(sim, is_full_up));
}

static void handle_laptop(struct sim *sim)
{
	unsigned laptop = some(sim, is_laptop);

	if (!is_laptop(&sim->nodes[laptop]))
		return;
	if (is_online(sim, laptop))
		go_offline(sim, laptop);
	else if (sim_below(sim, BACK_ONE_IN) == 0)
		sim_come_back(sim, laptop);
	else
		sim_start(sim, laptop); /* without a network, if it had none */
}

/* Repairs failed disks: a state that cannot be written is fetched and merged repeatedly. */
static void mend_disks(struct sim *sim)
{
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (is_member(&sim->nodes[i]))
			disk_sim_fail(sim->nodes[i].disk, 0);
}

/* True if all online nodes that hold the user show the same state. */
static bool is_settled(struct sim *sim, unsigned user)
{
	const struct home *first = NULL;

	for (unsigned i = 0; i < sim->n_nodes; i++) {
		const struct home *h;

		if (!is_member(&sim->nodes[i]) || !is_online(sim, i) || !sim_holds(sim, i, user) ||
		    !sim->nodes[i].n_conns)
			continue; /* or it is unreachable */
		sim_open(sim, i, user);
		h = sim_home(sim, i, user);
		if (!h || (first && !oid_equal(home_commit(first), home_commit(h))))
			return false;
		first = h;
	}
	return true;
}

static bool are_settled(struct sim *sim)
{
	bool settled = true;

	for (unsigned user = 0; user < sim->o.users; user++)
		settled &= is_settled(sim, user);
	return settled;
}

static void visit(struct sim *sim, bool (*is)(const struct sim_node *n))
{
	for (unsigned i = 0; i < sim->n_nodes; i++) {
		int64_t end = sim->now + VISIT_MS;

		if (!is(&sim->nodes[i]) || is_online(sim, i))
			continue;
		sim_come_back(sim, i);
		do
			sim_run(sim, 100);
		while (!are_settled(sim) && sim->now < end);
		sim_stop(sim, i);
	}
}

void large_come_home(struct sim *sim)
{
	const struct node_set full = all_full(sim);

	if (count(sim, is_member) < CROWD)
		return;
	mend_disks(sim);
	sim_join(sim, full, full);
	visit(sim, is_full);
	visit(sim, is_laptop);
}

/* Nodes that hold all users. --------------------------------------------------------------------------------------- */

static void handle_full(struct sim *sim)
{
	unsigned node = some(sim, is_full);
	struct node_set full = all_full(sim), one = { { 0 } }, rest;

	mend_disks(sim);
	switch (sim_below(sim, 4)) {
	case 0: /* partition it, perhaps with others */
		for (unsigned i = 0; i < sim->n_nodes; i++)
			if (i == node || sim_below(sim, 4) == 0)
				node_set_add(&one, i);
		one = node_set_common(&one, &full);
		rest = node_set_without(&full, &one);
		sim_cut(sim, one, rest);
		break;
	case 1:
		sim_join(sim, full, full);
		sim_start(sim, node);
		break;
	default:
		seeds_trouble_node(sim, node, sim_below(sim, TROUBLES));
	}
}

/* Nodes that leave or are restored. -------------------------------------------------------------------------------- */

static void restore(struct sim *sim)
{
	const struct node_set all = node_set_first(sim->o.nodes_max);
	unsigned node = some(sim, has_image);

	if (!has_image(&sim->nodes[node]))
		return;
	if (sim_below(sim, 2)) { /* it reconnects later */
		sim->nodes[node].offline = sim->nodes[node].grants;
		sim_cut(sim, NODES(node), sim->nodes[node].grants ? all : all_full(sim));
	}
	(void)sim_restore(sim, node);
}

/* All other nodes must settle first, which is slow in a large cluster, so it is tried less often there. */
static void restore_unseen(struct sim *sim)
{
	if (sim_below(sim, sim->o.nodes_max) >= UNSEEN_A_LIFE)
		return;
	large_come_home(sim);
	(void)sim_restore_unseen(sim, some(sim, has_image));
}

/* Connects all full replicas, so that each learns which nodes the others admitted; until then it may not invite
 * (sim_may_invite). */
static void meet(struct sim *sim)
{
	const struct node_set full = all_full(sim);

	mend_disks(sim);
	sim_join(sim, full, full);
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (is_full(&sim->nodes[i]) && !sim->nodes[i].up)
			sim_come_back(sim, i);
	sim_run(sim, MEET_MS);
	if (count(sim, may_invite) > 0)
		return;
	large_come_home(sim); /* all were restored, or know no remaining member */
	sim_heal(sim);
	sim_settle(sim);
}

static void end_one(struct sim *sim)
{
	unsigned node = some(sim, is_member);

	switch (sim_below(sim, 6)) {
	case 0:
	case 1:
		(void)sim_leave(sim, some(sim, is_full));
		break;
	case 2:
		if (sim_lose(sim, node))
			sim_remove_gone(sim);
		break;
	default:
		(void)sim_remove(sim, some(sim, is_full), node);
	}
	sim_crash_dead(sim);
}

/* Admits the next node, and removes another if the cluster is full. */
static void replace(struct sim *sim, const struct large *o)
{
	while (sim->inviting)
		sim_run(sim, 20);
	if (!has_room(sim, o))
		end_one(sim);
	if (has_room(sim, o) && !grow(sim, o))
		meet(sim);
}

static void upheave(struct sim *sim)
{
	unsigned node = some(sim, is_member);

	switch (sim_below(sim, 10)) {
	case 0:
	case 1:
	case 2:
		restore(sim);
		break;
	case 3:
		restore_unseen(sim);
		break;
	case 4:
	case 5:
		(void)sim_move(sim, node);
		break;
	default:
		sim_image(sim, node);
	}
	sim_crash_dead(sim);
}

/* The cluster's lifetime. ------------------------------------------------------------------------------------------ */

/* Returns how many nodes should have joined by the end of `step`, at an even rate. */
static unsigned due(const struct large *o, unsigned step)
{
	return step < o->steps ? o->nodes + (o->life - o->nodes) * (step + 1) / o->steps : o->life;
}

void large_live(struct sim *sim, const struct large *o)
{
	for (unsigned i = 0; i < o->steps || sim->n_nodes < o->life; i++) {
		if (i > STEPS_MAX * o->steps)
			sim_broken(sim, "nobody lets a node in any more");
		sim_end_removed(sim, REMOVED_MS);
		if (sim_below(sim, 8) == 0)
			upheave(sim);
		if (sim->n_nodes + sim->inviting < due(o, i))
			replace(sim, o);
		switch (sim_below(sim, 8)) {
		case 0:
			handle_full(sim);
			break;
		case 1:
		case 2:
			handle_laptop(sim);
			break;
		default:
			for (unsigned k = sim_below(sim, BURST_MAX) + 1; k > 0; k--)
				sim_something_on(sim, some(sim, is_used));
		}
		rest_some(sim);
		sim_run(sim, sim_below(sim, 20) ? sim_below(sim, PACE_MS) + 1 : sim_below(sim, LATER_MS));
	}
}

void large_found(struct sim *sim, const struct large *o)
{
	while (grow(sim, o)) {
		while (sim->inviting)
			sim_run(sim, 20);
		rest_some(sim);
	}
	sim_run(sim, LATER_MS);
}

/* Final checks. ---------------------------------------------------------------------------------------------------- */

/* Tries the op on the node's directory; nothing is kept. */
static void must_apply(struct sim *sim, const struct sim_node *n, struct directory_op *op, const char *what)
{
	struct directory *next = NULL;
	struct change *c = change_create();
	struct failure why;
	enum fail f = directory_check_heard(n->directory, &n->id, op, &why);

	op->node = view_str(n->name);
	op->lane = directory_lane(n->directory, &n->id);
	if (f == FAIL_NONE)
		f = directory_apply(n->directory, op, &next, c, &why);
	if (f != FAIL_NONE)
		sim_broken(sim, "%s cannot %s any more: %s", n->name, what, why.text);
	directory_unref(&next);
	change_destroy(&c);
}

void large_check_lanes(struct sim *sim)
{
	struct node_key key = { { 1 } };
	struct view user = view_str(sim_users[0]);

	for (unsigned i = 0; i < sim->n_nodes; i++) {
		const struct sim_node *n = &sim->nodes[i];
		struct directory_op lane = { .kind = DIRECTORY_NODE_LANE, .id = n->id };
		struct directory_op guest = { .kind = DIRECTORY_NODE_ADD,
					      .id = node_id_of_key(&key),
					      .key = key,
					      .name = VIEW("guest.example.org"),
					      .other = n->id };

		if (!is_member(n))
			continue;
		must_apply(sim, n, &lane, "take another lane");
		if (n->grants)
			continue;
		must_apply(sim, n, &guest, "let in a node");
		guest.grants = &user;
		guest.n_grants = 1;
		must_apply(sim, n, &guest, "let in a laptop");
	}
}
