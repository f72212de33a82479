/* tests/sim/members.c - members that leave, are removed, lose their disk, or are set back to an image of it (docs/cluster.md).
 *
 * What is promised then: who leaves has told all to another before.  What a node had that is gone, removed or set back, and no
 * other, is gone with it; all else is there (shown_disk_lost). */
#include <assert.h>
#include <stdio.h>

#include "bodies.h"
#include "placed.h"
#include "within.h"

#include "lib/base/banned.h"

#define PART_MS    10000 /* to tell another that this node leaves: cluster/links.c */
#define LOOK_MS    20    /* between looks whether another has all */
#define LOOKS_MAX  500u
#define LINGERS_MS 100   /* it goes on so long after that */
#define DAY_MS     86400000

bool sim_is_gone(const struct sim *sim, unsigned node)
{
	return sim->nodes[node].gone;
}

bool sim_holds(const struct sim *sim, unsigned node, unsigned user)
{
	return !sim->nodes[node].grants || sim->nodes[node].grants >> user & 1;
}

static bool holds_all(const struct sim_node *n)
{
	return n->exists && !n->gone && !n->grants;
}

/* That stay: two that removed each other are both ended. */
static unsigned whole_nodes(const struct sim *sim)
{
	unsigned n = 0;

	for (unsigned i = 0; i < sim->n_nodes; i++)
		n += holds_all(&sim->nodes[i]) && sim_is_server(&sim->nodes[i]) && !sim->nodes[i].removed_at;
	return n;
}

const struct roll *sim_roll(struct sim *sim, const struct directory *d)
{
	const struct oid *commit = directory_commit(d);
	struct directory_node record;
	struct roll *r;

	HASH_FIND(hh, sim->rolls, commit, sizeof(*commit), r);
	if (r)
		return r;
	r = mem_zalloc(sizeof(*r));
	r->commit = *commit;
	for (unsigned i = 0; i < sim->o.nodes_max && sim->nodes[i].exists; i++)
		if (directory_node(d, &sim->nodes[i].id, &record))
			node_set_add(record.left ? &r->left : &r->members, i);
	HASH_ADD(hh, sim->rolls, commit, sizeof(r->commit), r);
	return r;
}

void sim_forget_rolls(struct sim *sim)
{
	struct roll *r, *next;

	HASH_ITER(hh, sim->rolls, r, next)
	{
		HASH_DEL(sim->rolls, r);
		mem_free(r);
	}
}

/* By what is on the other's disk. */
static bool is_member(const struct sim_node *n, const struct sim_node *of)
{
	return of->known && node_set_has(&sim_roll(of->sim, of->known)->members, n->index);
}

/* The steps of replicate/membership.h, as node/leaving.c takes them. */
static bool ask_heir(struct sim_node *n, const struct sim_node *heir, int64_t *since)
{
	struct link *l = n->up && placed_may_leave(n, heir) ? peers_link(n->peers, &heir->id) : NULL;
	struct link_stats stats;
	uint64_t users = 0;
	bool known = false;

	if (l)
		link_ask_lacking(l);
	for (unsigned looks = 0; l && !known && looks < LOOKS_MAX; looks++) {
		sim_run(n->sim, LOOK_MS);
		l = n->up ? peers_link(n->peers, &heir->id) : NULL;
		known = l && link_lacking(l, &users);
	}
	if (!known)
		return false;
	link_stats(l, &stats);
	return parting_check(since, users, stats.opened_ms, NULL) == FAIL_NONE;
}

static bool has_states(struct sim_node *n, const struct sim_node *heir)
{
	struct sim *sim = n->sim;
	unsigned told[SIM_USERS_MAX] = { 0 };
	bool there = false;

	for (unsigned looks = 0; !there && looks < LOOKS_MAX; looks++) {
		unsigned slot = n->up ? exchange_slot(&n->worker, &heir->id) : PEERS_MAX;

		if (slot == PEERS_MAX)
			break;
		there = true;
		for (unsigned user = 0; user < sim->o.users; user++)
			if (!sim->o.placed || placed_has_ref(n, user))
				there &= parting_look(node_keeper(n, user), slot, &told[user]);
		if (!there)
			sim_run(sim, LOOK_MS);
	}
	return there;
}

static bool hand_over(struct sim_node *n, const struct sim_node *heir)
{
	int64_t since = 0;
	bool done = true;

	for (enum parting step = PARTING_ASK; done && step < PARTING_LEAVE; step++) {
		if (step == PARTING_HOLD)
			exchange_hold_leaving(&n->worker, true);
		else
			done = step == PARTING_STATES ? has_states(n, heir) : ask_heir(n, heir, &since);
	}
	return done;
}

static void take_back(struct sim_node *n)
{
	if (n->up)
		exchange_hold_leaving(&n->worker, false);
}

static struct sim_node *find_heir(struct sim_node *n)
{
	for (unsigned i = 0; i < n->sim->n_nodes; i++) {
		struct sim_node *other = &n->sim->nodes[i];

		if (other != n && holds_all(other) && sim_is_server(other) && peers_link(n->peers, &other->id) && is_member(other, n))
			return other;
	}
	return NULL;
}

/* Going. ----------------------------------------------------------------------------------------------------------- */

static void gone(struct sim_node *n, bool crash)
{
	if (n->up)
		node_stop(n, crash);
	n->gone = true;
	disk_sim_destroy(&n->disk);
	disk_image_destroy(&n->image);
	directory_unref(&n->image_known);
}

/* What one of them has heard of another counts for nobody. */
static void all_gone(struct sim *sim, const struct node_set *nodes)
{
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (node_set_has(nodes, i))
			gone(&sim->nodes[i], false);
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (node_set_has(nodes, i))
			shown_disk_lost(sim, &sim->nodes[i], LOST_FOR_EVER);
}

/* Until another knows; then all links are closed, and what clients still wait for is answered. */
static void part(struct sim_node *n)
{
	struct sim *sim = n->sim;
	int64_t end = sim->now + PART_MS;

	while (n->up && sim->now < end && !membership_has_told(&n->membership, directory_commit(n->directory)))
		sim_run(sim, 50);
	if (!n->up)
		return;
	n->parted = n->membership.parted = true;
	network_node_gone(n);
	sim_run(sim, LINGERS_MS);
}

bool sim_leave(struct sim *sim, unsigned node)
{
	struct sim_node *n = &sim->nodes[node], *heir;
	struct directory_op op = { .kind = DIRECTORY_NODE_LEAVE, .id = n->id };
	struct failure why;

	if (!n->up || n->grants || whole_nodes(sim) < 2 || !is_member(n, n) ||
	    !membership_has_told(&n->membership, directory_commit(n->directory)))
		return false;
	heir = find_heir(n);
	if (!heir)
		return false;
	sim_say(sim, "%s hands over to %s", n->name, heir->name);
	if (!hand_over(n, heir) || !n->up) {
		take_back(n);
		return false;
	}
	shown_leaves(sim, n);
	if (node_change(n, &op, &why) != FAIL_NONE) {
		take_back(n);
		return false;
	}
	sim_say(sim, "%s leaves", n->name);
	sim->counts.left++;
	part(n);
	gone(n, false);
	shown_disk_lost(sim, n, LOST_FOR_EVER);
	return true;
}

/* All whom the node knows, and whom it will hear of: from those that hold all users, until they are removed, if the two know each
 * other.  Their disks say it, whether they are up or not.  *from: how many tell it. */
static struct node_set heard_of(struct sim *sim, unsigned node, unsigned *from)
{
	struct node_set heard = NODES(node), asked = heard;
	unsigned queue[SIM_NODES_MAX] = { node }, n = 1;

	for (unsigned at = 0; at < n; at++) {
		const struct sim_node *by = &sim->nodes[queue[at]];
		const struct roll *r = sim_roll(sim, by->known);

		node_set_join(&heard, &r->members);
		for (unsigned i = 0; i < sim->n_nodes; i++) {
			const struct sim_node *next = &sim->nodes[i];

			if (node_set_has(&asked, i) || !node_set_has(&r->members, i) || !holds_all(next) || next->removed_at ||
			    !is_member(by, next))
				continue;
			node_set_add(&asked, i);
			queue[n++] = i;
		}
	}
	*from = n;
	return heard;
}

/* Whom the others hear of.  If there are several groups of them that do not know each other, those of the largest; `n`, which does
 * not stay, only if there is no other. */
static struct node_set heard_beside(struct sim *sim, const struct sim_node *n)
{
	unsigned most = 0, from;
	struct node_set heard = { { 0 } };

	for (unsigned i = 0; i < sim->n_nodes; i++) {
		struct node_set by_this;

		if (i == n->index || !holds_all(&sim->nodes[i]) || sim->nodes[i].removed_at)
			continue;
		by_this = heard_of(sim, i, &from);
		if (from > most) {
			most = from;
			heard = by_this;
		}
	}
	return most ? heard : heard_of(sim, n->index, &from);
}

/* Others join again by these, which they do not know (meeting.c). */
static void add_who_know_others(struct sim *sim, const struct sim_node *but, struct node_set *heard)
{
	const struct node_set others = *heard;
	unsigned from;

	for (unsigned i = 0; i < sim->n_nodes; i++) {
		const struct sim_node *n = &sim->nodes[i];
		struct node_set by_this;

		if (n == but || !holds_all(n) || n->removed_at || node_set_has(heard, i) ||
		    !node_set_meets(&sim_roll(sim, n->known)->members, &others))
			continue;
		by_this = heard_of(sim, i, &from);
		node_set_join(heard, &by_this);
	}
}

/* True if every full node that stays would readmit `n`. */
static bool may_return(const struct sim *sim, const struct sim_node *n)
{
	for (const struct sim_node *by = sim->nodes; by < sim->nodes + sim->n_nodes; by++)
		if (holds_all(by) && !by->removed_at && !sim_is_vouched_for(n, by))
			return false;
	return true;
}

/* Whom the node let in, and which only it knew that was removed, or set back, now: nobody else has heard of them.  Those without
 * a valid voucher begin anew before their lanes are given again. */
static void end_orphans(struct sim *sim, const struct sim_node *of)
{
	struct node_set heard = heard_beside(sim, of), orphans = { { 0 } };

	add_who_know_others(sim, of, &heard);
	for (unsigned i = 0; i < sim->n_nodes; i++) {
		struct sim_node *n = &sim->nodes[i];

		if (n == of || node_set_has(&heard, i) || n->gone || n->removed_at || may_return(sim, n))
			continue;
		sim_say(sim, "nobody has heard of %s", n->name);
		node_set_add(&orphans, i);
	}
	all_gone(sim, &orphans);
}

bool sim_may_invite(const struct sim *sim, unsigned inviter)
{
	const struct sim_node *by = &sim->nodes[inviter];
	const struct roll *r = sim_roll(by->sim, by->known);
	bool any_removed = false, all_known = true;

	for (unsigned i = 0; i < sim->n_nodes; i++) {
		const struct sim_node *n = &sim->nodes[i];

		any_removed |= n->removed_at != 0;
		all_known &= n->gone || n->removed_at || node_set_has(&r->members, i);
	}
	return all_known || !any_removed;
}

/* A crash in the middle of it leaves open whether it has come to be: those say it who are up. */
static void note_removed(struct sim *sim, struct sim_node *n)
{
	for (unsigned i = 0; i < sim->n_nodes && !n->removed_at; i++)
		if (sim->nodes[i].up && node_set_has(&sim_roll(sim, sim->nodes[i].known)->left, n->index)) {
			n->removed_at = sim->now;
			end_orphans(sim, n);
			shown_forget_unheard(sim);
		}
}

bool sim_remove(struct sim *sim, unsigned by, unsigned node)
{
	struct sim_node *n = &sim->nodes[by], *other = &sim->nodes[node];
	struct directory_op op = { .kind = DIRECTORY_NODE_LEAVE, .id = other->id };
	struct failure why;

	if (!n->up || n->grants || by == node || !is_member(n, n) || !is_member(other, n) ||
	    (!other->gone && whole_nodes(sim) < 2u + sim_is_server(other)))
		return false;
	for (unsigned user = 0; user < sim->o.users && n->up; user++)
		if (placed_serves(n, user))
			(void)sim_do(sim, by, user, op_create(OP_SHARE));
	if (!n->up)
		return false;
	if (node_change(n, &op, &why) != FAIL_NONE) {
		sim_say(sim, "%s does not remove %s: %s", n->name, other->name, why.text);
		return false;
	}
	note_removed(sim, other);
	sim_say(sim, "%s removes %s", n->name, other->name);
	return true;
}

/* A removed node does not know it, and goes on until somebody stops it. */
void sim_end_removed(struct sim *sim, int64_t after_ms)
{
	for (unsigned i = 0; i < sim->n_nodes; i++) {
		struct sim_node *n = &sim->nodes[i];

		note_removed(sim, n);
		if (n->gone || !n->removed_at || sim->now - n->removed_at < after_ms)
			continue;
		gone(n, false);
		shown_disk_lost(sim, n, LOST_FOR_EVER);
	}
}

bool sim_lose(struct sim *sim, unsigned node)
{
	struct sim_node *n = &sim->nodes[node];

	if (n->gone || whole_nodes(sim) < 2u + sim_is_server(n))
		return false;
	sim_say(sim, "%s is lost with its disk", n->name);
	gone(n, true);
	shown_disk_lost(sim, n, LOST_FOR_EVER);
	return true;
}

/* Somebody says to one of the others that they are gone for ever. */
void sim_remove_gone(struct sim *sim)
{
	for (unsigned i = 0; i < sim->n_nodes; i++)
		for (unsigned by = 0; by < sim->n_nodes && sim->nodes[i].gone; by++)
			if (sim->nodes[by].up && sim_remove(sim, by, i))
				break;
}

static bool know_each_other(const struct sim *sim, unsigned a, unsigned b)
{
	const struct sim_node *x = &sim->nodes[a], *y = &sim->nodes[b];

	return x->up && y->up && is_member(x, y) && is_member(y, x);
}

/* That node, and whom it can hear of: one that holds some users is not believed about others. */
struct node_set sim_known_from(const struct sim *sim, unsigned node)
{
	unsigned queue[SIM_NODES_MAX] = { node }, n = 1;
	struct node_set known = NODES(node);

	for (unsigned at = 0; at < n; at++)
		for (unsigned i = 0; i < sim->n_nodes && (at == 0 || holds_all(&sim->nodes[queue[at]])); i++) {
			if (node_set_has(&known, i) || !know_each_other(sim, queue[at], i))
				continue;
			node_set_add(&known, i);
			queue[n++] = i;
		}
	return known;
}

/* Those that know each other: the most, if there are several such groups.  It begins with a node that is up and holds all users;
 * with one that was set back only if there is no other. */
static struct node_set known_nodes(const struct sim *sim)
{
	struct node_set most = { { 0 } };

	for (unsigned restored = 0; restored < 2 && node_set_is_empty(&most); restored++)
		for (unsigned i = 0; i < sim->n_nodes; i++) {
			const struct sim_node *n = &sim->nodes[i];
			struct node_set known;

			if (!holds_all(n) || !n->up || n->restored != restored || node_set_has(&most, i))
				continue;
			known = sim_known_from(sim, i);
			if (node_set_count(&known) > node_set_count(&most))
				most = known;
		}
	assert(!node_set_is_empty(&most));
	return most;
}

/* Who knows, by an old image, nobody of those that are left, reaches nobody.  It begins anew. */
void sim_end_strangers(struct sim *sim)
{
	struct node_set known = known_nodes(sim), strangers = { { 0 } };

	for (unsigned i = 0; i < sim->n_nodes; i++) {
		if (node_set_has(&known, i) || sim->nodes[i].gone)
			continue;
		sim_say(sim, "nobody knows %s", sim->nodes[i].name);
		node_set_add(&strangers, i);
	}
	all_gone(sim, &strangers);
}

/* Images. ---------------------------------------------------------------------------------------------------------- */

void sim_make_image(struct sim_node *n)
{
	disk_image_destroy(&n->image);
	n->image = disk_sim_image(n->disk);
	directory_unref(&n->image_known);
	n->image_known = directory_ref(n->known);
	shown_image(n->sim, n);
	sim_say(n->sim, "an image of %s is made", n->name);
}

void sim_image(struct sim *sim, unsigned node)
{
	struct sim_node *n = &sim->nodes[node];

	if (n->up && !disk_sim_is_dead(n->disk))
		sim_make_image(n);
}

/* Clients here are thousands of times busier than the floor of UIDs allows for, and clocks jump by hours.  So a rollback is a
 * day after the latest time that any clock has shown. */
static void take_a_day(struct sim_node *n)
{
	sim_clock_jumps(n->sim, n->index, n->sim->latest_wall - n->clock.wall + DAY_MS);
}

void sim_start_from_image(struct sim_node *n)
{
	sim_say(n->sim, "%s is set back to its image", n->name);
	disk_sim_set_back(n->disk, n->image);
	n->restored = true;
	directory_unref(&n->known);
	n->known = directory_ref(n->image_known);
	end_orphans(n->sim, n);
	shown_forget_unheard(n->sim);
	limits_note_rollback(n, n->clock.clock.unix_ms(&n->clock.clock));
	node_start(n);
}

static bool roll_back(struct sim_node *n, bool is_noticed)
{
	if (!n->image || n->gone || n->removed_at)
		return false;
	copies_look_before_rollback(n);
	sim_crash(n->sim, n->index);
	shown_disk_lost(n->sim, n, LOST_SINCE_IMAGE);
	n->moved = is_noticed;
	take_a_day(n);
	sim_start_from_image(n);
	return true;
}

bool sim_restore(struct sim *sim, unsigned node)
{
	return roll_back(&sim->nodes[node], true);
}

bool sim_restore_unseen(struct sim *sim, unsigned node)
{
	return roll_back(&sim->nodes[node], false);
}

bool sim_move(struct sim *sim, unsigned node)
{
	struct sim_node *n = &sim->nodes[node];

	if (n->gone || n->removed_at || n->moved)
		return false;
	sim_stop(sim, node);
	sim_say(sim, "the folder of %s is moved", n->name);
	n->moved = true;
	node_start(n);
	return true;
}

bool sim_change_hold(struct sim *sim, unsigned node)
{
	struct sim_node *n = &sim->nodes[node];

	if (n->gone || n->removed_at || n->restored || n->image || whole_nodes(sim) < 1u + sim_is_server(n) ||
	    (sim_is_server(n) && directory_check_may_be_thin(n->known, &n->id, NULL) != FAIL_NONE))
		return false;
	sim_stop(sim, node);
	thin_choose_policy(n, !n->hold.is_thin || sim_below(sim, 2));
	sim_say(sim, "%s is configured as %s", n->name, n->hold.is_thin ? "thin" : "complete");
	node_start(n);
	return true;
}

/* The others dial it, and it them. */
static void dial_now(struct sim *sim, struct sim_node *n)
{
	for (unsigned i = 0; i < sim->n_nodes; i++) {
		struct sim_node *other = &sim->nodes[i];

		other->dials[n->index].at = n->dials[i].at = sim->now;
		other->dials[n->index].tries = n->dials[i].tries = 0;
		other->links_tick_at = sim->now;
		node_wakes(other, sim->now);
	}
}

void sim_come_back(struct sim *sim, unsigned node)
{
	struct node_set online = { { 0 } };

	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (!sim->nodes[i].offline)
			node_set_add(&online, i);
	sim->nodes[node].offline = false;
	sim_join(sim, NODES(node), online);
	sim_start(sim, node);
	dial_now(sim, &sim->nodes[node]);
}

bool sim_is_shared_on(struct sim_node *n, unsigned user)
{
	struct directory_user record;
	char ref[REF_NAME_MAX + 1];
	struct failure why;
	struct home *h = NULL;
	struct oid tip;
	bool shared;

	home_ref_name(view_str(sim_users[user]), ref);
	if (!objstore_ref(n->store, ref, &tip))
		return directory_user(n->directory, view_str(sim_users[user]), &record) && record.shared;
	if (home_load(&n->source, &tip, &h, &why) != FAIL_NONE)
		sim_broken(n->sim, "%s of %s cannot be read: %s", sim_users[user], n->name, why.text);
	shared = home_is_shared(h);
	home_unref(&h);
	return shared;
}
