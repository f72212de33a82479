/* tests/sim/scenarios_sealed.c - stored forms that a peer names but lacks (docs/internals/replication.md, "Sealed
 * accounts").  North, east and west are servers, and south is a thin full member that holds no bodies. */
#include "bodies.h"
#include "play.h"

#include "mailbox/seal/seal_progress.h"

#include "lib/base/banned.h"

#define EAST     2u
#define WEST     3u    /* stays with east; the simulator loses a server only if two are left */
#define LINK_MS  30000 /* ample for nodes to notice a cut, or to link again */
#define RELAY_MS 3000  /* ample for linked nodes to exchange states */

static void add_server(struct sim *sim, unsigned node)
{
	if (!sim_invite(sim, NORTH))
		sim_broken(sim, "a server cannot be invited");
	thin_choose_policy(&sim->nodes[node], false);
	sim->nodes[node].was_thin = false;
	while (sim->inviting)
		sim_run(sim, 20);
	sim_settle(sim);
}

/* All have one plain message. */
static void begin(struct sim *sim)
{
	struct hold_policy *hold = &sim->nodes[SOUTH].hold;

	hold_policy_init(hold);
	hold->is_thin = true;
	hold->smaller = 0;
	add_server(sim, EAST);
	add_server(sim, WEST);
	sim_stop(sim, SOUTH); /* or the body would reach it with the step */
	play_append(sim, NORTH, A, "INBOX", "old");
	sim_start(sim, SOUTH);
	sim_open(sim, SOUTH, A);
	sim_run(sim, LINK_MS);
}

static void set_key(struct sim *sim, unsigned node, uint8_t key)
{
	sealed_set_key(&sim->nodes[node], A, key);
	sim_run(sim, RELAY_MS);
}

static void work(struct sim *sim, unsigned node)
{
	(void)sealed_work(&sim->nodes[node], A);
	sim_run(sim, RELAY_MS);
}

static void check_stored(void *node, const struct message *m)
{
	struct sim_node *n = node;

	if (!seal_form_is_stored(&n->source, m))
		sim_broken(n->sim, "%s has given up its form of UID %u", n->name, m->uid);
}

static void check_nowhere(void *node, const struct message *m)
{
	struct sim_node *n = node;

	if (!bodies_missing(n, m).nowhere)
		sim_broken(n->sim, "some node still has the form that %s names", n->name);
}

/* Only south has heard what north has done since the cut, and tells east.  Then north is lost. */
static void relay_and_lose_north(struct sim *sim)
{
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
	sim_join(sim, NODES(SOUTH), NODES(EAST));
	sim_break(sim, NODES(SOUTH), NODES(EAST));
	for (int64_t end = sim->now + LINK_MS; sim->now < end; sim_run(sim, 100))
		bodies_each(&sim->nodes[EAST], A, check_stored, &sim->nodes[EAST]);
	if (!sim_lose(sim, NORTH))
		sim_broken(sim, "north cannot be lost");
	sim_heal(sim);
	sim_settle(sim); /* S1 */
	sealed_finish(sim);
}

static void mail_outlives_the_server_that_has_sealed_it(struct sim *sim)
{
	begin(sim);
	sim_cut(sim, NODES(EAST, WEST), NODES(NORTH, SOUTH));
	set_key(sim, NORTH, 1);
	work(sim, NORTH);
	relay_and_lose_north(sim);
}

/* North's form wins, because it is sealed to the newer key. */
static void a_second_sealed_form_that_is_missing_replaces_nothing(struct sim *sim)
{
	begin(sim);
	set_key(sim, NORTH, 1);
	sim_cut(sim, NODES(EAST, WEST), NODES(NORTH, SOUTH));
	work(sim, EAST);
	set_key(sim, NORTH, 2);
	work(sim, NORTH);
	relay_and_lose_north(sim);
}

static void a_sealed_form_that_is_missing_replaces_nothing_after_seal_off(struct sim *sim)
{
	begin(sim);
	sim_cut(sim, NODES(EAST, WEST), NODES(NORTH, SOUTH));
	set_key(sim, NORTH, 1);
	work(sim, NORTH);
	set_key(sim, NORTH, 0);
	relay_and_lose_north(sim);
}

/* The servers cannot write until south has merged their state and changed it.  So their history ends at south's state.
 */
static void a_move_on_a_thin_node_that_has_merged_first_loses_nothing(struct sim *sim)
{
	struct op *move = play_op(OP_MOVE, "INBOX", "Archive");

	begin(sim);
	sim_cut(sim, NODES(SOUTH), NODES(NORTH, EAST, WEST));
	move->uids = arena_alloc(&move->arena, sizeof(move->uids[0]));
	move->uids[move->n_uids++] = (struct uid_range){ 1, UID_LAST };
	if (play_try(sim, SOUTH, A, move) != FAIL_NONE)
		sim_broken(sim, "south does not move the message");
	set_key(sim, NORTH, 1);
	work(sim, NORTH);
	for (unsigned node = 0; node < sim_nodes(sim); node++)
		work(sim, node);
	for (unsigned node = 0; node < sim_nodes(sim); node++)
		sim_disk_fails(sim, node, node != SOUTH);
	bodies_each(&sim->nodes[SOUTH], A, check_nowhere, &sim->nodes[SOUTH]);
	sim_join(sim, NODES(SOUTH), NODES(NORTH));
	sim_run(sim, LINK_MS);
	play_create(sim, SOUTH, A, "Later");
	sim_heal(sim);
	sim_settle(sim);
	sealed_finish(sim);
}

static void a_server_becomes_thin_only_once_another_has_its_sealed_mail(struct sim *sim)
{
	struct sim_node *east = &sim->nodes[EAST];

	begin(sim);
	sim_cut(sim, NODES(EAST), NODES(NORTH, WEST));
	sim_cut(sim, NODES(SOUTH), NODES(NORTH, WEST));
	play_append(sim, EAST, A, "INBOX", "only here");
	set_key(sim, EAST, 1);
	work(sim, EAST);
	sim_stop(sim, EAST);
	thin_choose_policy(east, true);
	sim_start(sim, EAST);
	sim_run(sim, LINK_MS);
	if (peers_is_thin(east->peers))
		sim_broken(sim, "east is thin, though it has the only copy of a sealed message");
	sim_heal(sim);
	sim_run(sim, LINK_MS);
	sim_settle(sim);
	if (!peers_is_thin(east->peers))
		sim_broken(sim, "east does not become thin");
	sealed_finish(sim);
}

/* North stops when it has added a server to the directory.  That server never runs. */
static void abandon_join(struct sim *sim)
{
	const unsigned members = directory_members(sim->nodes[NORTH].directory);

	if (!sim_invite(sim, NORTH))
		sim_broken(sim, "a server cannot be invited");
	while (directory_members(sim->nodes[NORTH].directory) == members)
		sim_run(sim, 1);
	sim_stop(sim, NORTH);
	if (sim->inviting || sim_nodes(sim) != members)
		sim_broken(sim, "the join has not failed");
}

/* Only the laptop has the key that west has set before it was lost.  The servers decline that change, once no other
 * server can have it. */
static void a_member_that_has_never_linked_holds_up_no_laptop(struct sim *sim)
{
	const unsigned laptop = WEST + 1;

	begin(sim);
	if (!sim_invite_for(sim, NORTH, 1u << A))
		sim_broken(sim, "the laptop cannot be invited");
	while (sim->inviting)
		sim_run(sim, 20);
	sim_settle(sim);
	sim_cut(sim, NODES(WEST, laptop), NODES(NORTH, SOUTH, EAST));
	set_key(sim, WEST, 1);
	play_create(sim, laptop, A, "Plans");
	if (!sim_lose(sim, WEST))
		sim_broken(sim, "west cannot be lost");
	abandon_join(sim);
	sim_heal(sim);
	sim_settle(sim);
	(void)play_mailbox(sim, NORTH, A, "Plans");
	sealed_finish(sim);
}

#define SCENARIO(f) { #f, f, 2, 1, .thin = true, .sealed = true }

const struct scenario sealed_scenarios[] = {
	SCENARIO(mail_outlives_the_server_that_has_sealed_it),
	SCENARIO(a_second_sealed_form_that_is_missing_replaces_nothing),
	SCENARIO(a_sealed_form_that_is_missing_replaces_nothing_after_seal_off),
	SCENARIO(a_move_on_a_thin_node_that_has_merged_first_loses_nothing),
	SCENARIO(a_server_becomes_thin_only_once_another_has_its_sealed_mail),
	SCENARIO(a_member_that_has_never_linked_holds_up_no_laptop),
	{ 0 },
};
