/* tests/sim/scenarios_thin.c - deleted mail between a server (north), a thin full member (south) and a limited node
 * that is not thin (docs/internals/replication.md, "Rules for thin nodes" and "Amendments"). */
#include "bodies.h"
#include "objstore/run.h"
#include "play.h"

#include "lib/base/banned.h"

#define LAPTOP   2u
#define HOUR_MS  3600000
#define RELAY_MS 60000 /* ample for linked nodes to exchange states and receipts */

static void add_laptop(struct sim *sim)
{
	if (!sim_invite_for(sim, NORTH, 1u << A))
		sim_broken(sim, "the laptop cannot be invited");
	thin_choose_policy(&sim->nodes[LAPTOP], false);
	sim->nodes[LAPTOP].was_thin = false;
	while (sim->inviting)
		sim_run(sim, 20);
	for (unsigned i = 0; i < sim_nodes(sim); i++)
		sim->nodes[i].env.keeps_deleted = true;
	sim_settle(sim);
}

static void forget_all(struct sim *sim, unsigned node)
{
	struct op *op = op_create(OP_FORGET);

	op->before = FORGET_ALL;
	if (play_try(sim, node, A, op) != FAIL_NONE)
		sim_broken(sim, "%s refuses to forget", sim->nodes[node].name);
}

static void count_entry(void *count, const struct message *m)
{
	(void)m;
	++*(unsigned *)count;
}

/* Live and deleted messages count alike. */
static void expect_entries(struct sim *sim, unsigned node, unsigned expected)
{
	unsigned n = 0;

	bodies_each(&sim->nodes[node], A, count_entry, &n);
	if (n != expected)
		sim_broken(sim, "%s has %u entries, not %u", sim->nodes[node].name, n, expected);
}

/* With north away, no server could restore the mail. */
static void a_limited_node_forgets_no_deleted_mail(struct sim *sim)
{
	add_laptop(sim);
	sim->nodes[LAPTOP].env.keeps_deleted = false;
	play_append(sim, NORTH, A, "INBOX", "deleted");
	sim_settle(sim);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH, LAPTOP));
	play_expunge(sim, LAPTOP, A, "INBOX", "deleted");
	sim_run(sim, RELAY_MS);
	expect_entries(sim, LAPTOP, 1);
	forget_all(sim, LAPTOP);
	expect_entries(sim, LAPTOP, 1);
	sim_heal(sim);
	sim_settle(sim);
	expect_entries(sim, NORTH, 1);
}

/* The laptop's older mailbox absorbs north's, so their merge lacks the deleted mail. */
static void a_thin_member_restores_no_deleted_mail_that_its_receipt_covers(struct sim *sim)
{
	add_laptop(sim);
	sim_cut(sim, NODES(LAPTOP), NODES(NORTH, SOUTH));
	play_create(sim, LAPTOP, A, "Work");
	play_create(sim, NORTH, A, "Other");
	play_create(sim, NORTH, A, "Work");
	play_append(sim, NORTH, A, "Work", "deleted");
	play_expunge(sim, NORTH, A, "Work", "deleted");
	sim_run(sim, RELAY_MS);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
	forget_all(sim, NORTH);
	expect_entries(sim, NORTH, 0);
	expect_entries(sim, SOUTH, 1);
	sim_join(sim, NODES(LAPTOP), NODES(SOUTH));
	sim_run(sim, RELAY_MS);
	sim_heal(sim);
	sim_settle(sim);
	for (unsigned i = 0; i < sim_nodes(sim); i++)
		expect_entries(sim, i, 0);
}

static void a_server_forgets_no_mail_within_an_hour_of_retaining_some(struct sim *sim)
{
	add_laptop(sim);
	play_append(sim, NORTH, A, "INBOX", "deleted");
	play_expunge(sim, NORTH, A, "INBOX", "deleted");
	objstore_note_retained(sim->nodes[NORTH].store);
	sim_run(sim, RELAY_MS);
	forget_all(sim, NORTH);
	expect_entries(sim, NORTH, 1);
	sim_clock_jumps(sim, NORTH, HOUR_MS);
	forget_all(sim, NORTH);
	expect_entries(sim, NORTH, 0);
}

#define SCENARIO(f) { #f, f, 2, 1, .thin = true }

const struct scenario thin_scenarios[] = {
	SCENARIO(a_limited_node_forgets_no_deleted_mail),
	SCENARIO(a_thin_member_restores_no_deleted_mail_that_its_receipt_covers),
	SCENARIO(a_server_forgets_no_mail_within_an_hour_of_retaining_some),
	{ 0 },
};
