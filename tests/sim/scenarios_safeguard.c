/* tests/sim/scenarios_safeguard.c - what a merge keeps and reports with and without a rollback, and what a rollback
 * costs.  sim_settle fails if a node reports retained mail although none was rolled back. */
#include "lib/base/log.h"
#include "objstore/store.h"
#include "play.h"
#include "state.h"

#include "lib/base/banned.h"

#define ROLLBACKS 5u

static void expect_deleted_bytes(struct sim *sim, const char *mailbox, bool has_some)
{
	for (unsigned node = NORTH; node <= SOUTH; node++)
		if ((mailbox_info(play_mailbox(sim, node, A, mailbox))->deleted_mail.octets > 0) != has_some)
			sim_broken(sim, "%s of %s has the wrong deleted mail", mailbox, sim->nodes[node].name);
}

/* No rollback. ----------------------------------------------------------------------------------------------------- */

static void a_folder_that_is_deleted_where_nothing_is_kept_raises_no_alarm(struct sim *sim)
{
	play_create(sim, NORTH, A, "Plans");
	play_append(sim, NORTH, A, "Plans", "plan");
	sim_settle(sim);
	play_cut(sim);
	sim->nodes[SOUTH].env.keeps_deleted = false;
	play_delete(sim, SOUTH, A, "Plans");
	play_append(sim, NORTH, A, "INBOX", "meanwhile");
	play_log_begin();
	play_heal(sim);
	sim_settle(sim);
	play_log_expect(sim, "message-retained user=a@example.org mailbox=Plans uid=1 rule=no-trace ");
	play_expect_mailboxes(sim, A, "");
}

static void an_expunge_in_a_folder_that_is_absorbed_raises_no_alarm(struct sim *sim)
{
	play_create(sim, NORTH, A, "Plans");
	play_create(sim, NORTH, A, "Ideas");
	play_append(sim, NORTH, A, "Ideas", "idea");
	sim_settle(sim);
	play_cut(sim);
	play_expunge(sim, SOUTH, A, "Ideas", "idea");
	play_rename(sim, SOUTH, A, "Ideas", "Projects");
	play_rename(sim, NORTH, A, "Plans", "Projects");
	play_log_begin();
	play_heal(sim);
	sim_settle(sim);
	play_log_expect(sim, " rule=deleted ");
	play_expect(sim, A, "Projects", "");
}

static void an_ordinary_drop_is_logged_for_debugging(struct sim *sim)
{
	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	play_cut(sim);
	play_expunge(sim, SOUTH, A, "INBOX", "old");
	play_create(sim, NORTH, A, "Plans");
	play_log_begin();
	log_set_level(LOG_DEBUG);
	play_heal(sim);
	sim_settle(sim);
	play_log_expect(sim, " debug message-dropped user=a@example.org mailbox=INBOX uid=1 rule=deleted ");
	expect_deleted_bytes(sim, "INBOX", true);
}

/* Lanes. ----------------------------------------------------------------------------------------------------------- */

static void lose_a_message(struct sim *sim, const char *subject)
{
	sim_image(sim, SOUTH);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH)); /* so that south assigns the UID */
	play_append(sim, SOUTH, A, "INBOX", subject);
	play_heal(sim);
	sim_settle(sim);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
}

static void rollbacks_that_the_runs_explain_cost_no_lane(struct sim *sim)
{
	const uint32_t lane = sim->nodes[SOUTH].env.lane;

	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	for (unsigned i = 0; i < ROLLBACKS; i++) {
		lose_a_message(sim, (char[]){ (char)('a' + i), 0 });
		if (!sim_restore_unseen(sim, SOUTH))
			sim_broken(sim, "south is not rolled back");
		if (i % 2)
			play_append(sim, SOUTH, A, "Archive", (char[]){ (char)('A' + i), 0 });
		play_heal(sim);
		sim_settle(sim);
	}
	if (sim->nodes[SOUTH].env.lane != lane)
		sim_broken(sim, "south has another lane");
	if (!objstore_other_runs(sim->nodes[SOUTH].store).rolled_back_s)
		sim_broken(sim, "south has not noticed the rollbacks");
	if (mailbox_info(play_mailbox(sim, SOUTH, A, "INBOX"))->messages != 1 + ROLLBACKS)
		sim_broken(sim, "mail is lost");
}

static void a_rollback_that_the_floor_does_not_cover_costs_the_lane(struct sim *sim)
{
	struct sim_node *south = &sim->nodes[SOUTH];
	const uint32_t lane = south->env.lane;

	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	sim_clock_jumps(sim, SOUTH, 3600000);
	lose_a_message(sim, "since");
	sim_crash(sim, SOUTH);
	shown_disk_lost(sim, south, LOST_SINCE_IMAGE);
	sim_clock_jumps(sim, SOUTH, -3600000);
	sim_start_from_image(south);
	play_heal(sim);
	sim_settle(sim);
	if (south->env.lane == lane)
		sim_broken(sim, "south has kept its lane");
}

#define SCENARIO(name) { #name, name, 2, 1 }

const struct scenario safeguard_scenarios[] = {
	SCENARIO(a_folder_that_is_deleted_where_nothing_is_kept_raises_no_alarm),
	SCENARIO(an_expunge_in_a_folder_that_is_absorbed_raises_no_alarm),
	SCENARIO(an_ordinary_drop_is_logged_for_debugging),
	SCENARIO(rollbacks_that_the_runs_explain_cost_no_lane),
	SCENARIO(a_rollback_that_the_floor_does_not_cover_costs_the_lane),
	{ 0 },
};
