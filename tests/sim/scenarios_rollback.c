/* tests/sim/scenarios_rollback.c - rollbacks that no start of the node shows. */
#include "objstore/store.h"
#include "play.h"
#include "state.h"

#include "lib/base/banned.h"

/* North goes on in the run of the snapshot, and its clock shows no jump.  Only the link with south is dead. */
static void a_snapshot_with_memory_loses_no_mail_once_its_link_has_broken(struct sim *sim)
{
	struct sim_node *north = &sim->nodes[NORTH];
	struct store_run run;

	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	sim_image(sim, NORTH);
	run = objstore_run(north->store);
	play_append(sim, NORTH, A, "INBOX", "since");
	sim_settle(sim);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
	if (!sim_restore_unseen(sim, NORTH))
		sim_broken(sim, "north is not rolled back");
	north->store->run.current = run;
	membership_link_down(&north->membership);
	play_append(sim, NORTH, A, "Archive", "one");
	play_append(sim, NORTH, A, "Archive", "two");
	play_heal(sim);
	sim_settle(sim);
	play_expect(sim, A, "INBOX", "1 old, 2 since");
	play_expect(sim, A, "Archive", "1 one, 2 two");
	if (!objstore_other_runs(north->store).rolled_back_s)
		sim_broken(sim, "north has not noticed the rollback");
}

/* A change that was refused after a failed sync may be in the image.  The next change gets the same stamp. */
static void a_refused_change_in_the_image_hides_no_mail(struct sim *sim)
{
	char name[16];
	unsigned n = 0;

	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	sim_disk_fails(sim, NORTH, 2);
	do
		(void)snprintf(name, sizeof(name), "Box%u", n++);
	while (play_try(sim, NORTH, A, play_op(OP_CREATE, name, "")) == FAIL_NONE);
	sim_image(sim, NORTH);
	sim_disk_fails(sim, NORTH, 0);
	sim_settle(sim);
	play_append(sim, NORTH, A, "INBOX", "since");
	sim_settle(sim);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
	if (!sim_restore_unseen(sim, NORTH))
		sim_broken(sim, "north is not rolled back");
	play_append(sim, NORTH, A, "Archive", "one");
	play_heal(sim);
	sim_settle(sim);
	play_expect(sim, A, "INBOX", "1 old, ^ since");
}

const struct scenario rollback_scenarios[] = {
	{ "a_refused_change_in_the_image_hides_no_mail", a_refused_change_in_the_image_hides_no_mail, 2, 1 },
	{ "a_snapshot_with_memory_loses_no_mail_once_its_link_has_broken",
	  a_snapshot_with_memory_loses_no_mail_once_its_link_has_broken, 2, 1 },
	{ 0 },
};
