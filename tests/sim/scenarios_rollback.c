/* tests/sim/scenarios_rollback.c - rollbacks that no start of the node shows. */
#include "mailbox/table.h"
#include "objstore/store.h"
#include "play.h"
#include "within.h"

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

static void enqueue(struct sim *sim, const char *id, const char *edits)
{
	struct op *op = op_create_record(VIEW(".queue-0"), view_str(id), view_str(edits));

	op->attaches_mail = true;
	op_add_message(op, blob_create(view_str(id)), 1732287159, 0, NULL, 0);
	if (play_try(sim, NORTH, A, op) != FAIL_NONE)
		sim_broken(sim, "%s is not queued", id);
}

static bool is_queued_on_south(struct sim *sim, const char *id)
{
	struct record *r = NULL;
	const enum fail f = home_read_record(sim_home(sim, SOUTH, A), &sim->nodes[SOUTH].source, VIEW(".queue-0"),
					     view_str(id), &r, NULL);

	record_unref(&r);
	return f == FAIL_NONE;
}

/* All three changes after the snapshot have stamps of the lost branch. */
static void a_snapshot_with_memory_keeps_what_it_has_queued_and_not_sent(struct sim *sim)
{
	struct sim_node *north = &sim->nodes[NORTH];
	struct store_run run;

	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	sim_image(sim, NORTH);
	run = objstore_run(north->store);
	play_append(sim, NORTH, A, "INBOX", "since");
	play_flag(sim, NORTH, A, "INBOX", "old", "+\\Seen");
	play_flag(sim, NORTH, A, "INBOX", "since", "+\\Seen");
	play_create(sim, NORTH, A, "Plans");
	sim_settle(sim);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
	if (!sim_restore_unseen(sim, NORTH))
		sim_broken(sim, "north is not rolled back");
	north->store->run.current = run;
	enqueue(sim, "waiting", "+from <>\n");
	enqueue(sim, "sent", "+from <>\n");
	if (play_try(sim, NORTH, A, op_create_record(VIEW(".queue-0"), VIEW("sent"), VIEW_NONE)) != FAIL_NONE)
		sim_broken(sim, "the entry is not removed");
	play_heal(sim);
	sim_settle(sim);
	if (!is_queued_on_south(sim, "waiting") || is_queued_on_south(sim, "sent"))
		sim_broken(sim, "the queue is not as north has left it");
}

/* Without that record, no node would erase the plaintext of a sealed user's message. */
static void a_snapshot_with_memory_keeps_queued_mail_transient(struct sim *sim)
{
	const struct oid id = object_id(OBJECT_BLOB, VIEW("sealed"));
	const struct oid_hex name = oid_hex(&id);
	struct sim_node *north = &sim->nodes[NORTH];
	struct record *listed = NULL;
	struct store_run run;

	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	sim_image(sim, NORTH);
	run = objstore_run(north->store);
	play_append(sim, NORTH, A, "INBOX", "since");
	play_flag(sim, NORTH, A, "INBOX", "old", "+\\Seen");
	play_create(sim, NORTH, A, "Plans");
	sim_settle(sim);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
	if (!sim_restore_unseen(sim, NORTH))
		sim_broken(sim, "north is not rolled back");
	north->store->run.current = run;
	if (play_try(sim, NORTH, A, op_create_record(VIEW(".transient"), view_str(name.s), VIEW("+queued 1\n"))) !=
	    FAIL_NONE)
		sim_broken(sim, "the message is not listed");
	enqueue(sim, "sealed", "+from <>\n");
	play_heal(sim);
	sim_settle(sim);
	if (!is_queued_on_south(sim, "sealed"))
		sim_broken(sim, "queued mail is lost");
	if (home_read_record(sim_home(sim, SOUTH, A), &sim->nodes[SOUTH].source, VIEW(".transient"), view_str(name.s),
			     &listed, NULL) != FAIL_NONE)
		sim_broken(sim, "the message is no longer transient");
	record_unref(&listed);
}

/* Neither state shows the rollback: north has more changes of its lane than south, and south has one of its own. */
static void a_snapshot_with_memory_loses_no_queued_mail_of_either_branch(struct sim *sim)
{
	struct sim_node *north = &sim->nodes[NORTH];
	struct store_run run;

	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	sim_image(sim, NORTH);
	run = objstore_run(north->store);
	enqueue(sim, "since", "+until 4000000000\n");
	sim_settle(sim);
	play_create(sim, SOUTH, A, "Plans");
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
	if (!sim_restore_unseen(sim, NORTH))
		sim_broken(sim, "north is not rolled back");
	north->store->run.current = run;
	enqueue(sim, "first", "+until 4000000000\n");
	enqueue(sim, "second", "+until 4000000000\n");
	play_heal(sim);
	sim_settle(sim);
	if (!is_queued_on_south(sim, "since") || !is_queued_on_south(sim, "first") ||
	    !is_queued_on_south(sim, "second"))
		sim_broken(sim, "queued mail is lost");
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

static void have_append_refused(struct sim *sim)
{
	struct op *op;

	sim_disk_fails(sim, NORTH, 2);
	do {
		op = play_op(OP_APPEND, "INBOX", "");
		op_add_message(op, blob_create(VIEW("refused")), 1732287159, 0, NULL, 0);
	} while (play_try(sim, NORTH, A, op) == FAIL_NONE);
	sim_disk_fails(sim, NORTH, 0);
}

/* The floor does not rise between the refusal and the next message.  The checks of P1 decide. */
static void a_refused_message_in_the_image_shares_no_uid(struct sim *sim)
{
	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	for (unsigned i = 0; i < 20; i++) {
		have_append_refused(sim);
		sim_image(sim, NORTH);
		play_append(sim, NORTH, A, "INBOX", "since");
		sim_settle(sim);
		if (!sim_restore_unseen(sim, NORTH))
			sim_broken(sim, "north is not rolled back");
		sim_settle(sim);
	}
}

/* A power cut makes north forget what it has refused, and its clock is hours behind, so the floor does not help.  Not
 * every refused message reaches the image.  sim_settle checks that the UID is retired. */
static void a_uid_that_a_wrong_clock_leaves_unprotected_is_retired(struct sim *sim)
{
	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	for (unsigned i = 0; !limits_apply(sim, LIMIT_FORMER_SELF); i++) {
		if (i == 20)
			sim_broken(sim, "no UID is assigned again");
		sim_clock_jumps(sim, NORTH, -5 * INT64_C(3600000) - sim->nodes[NORTH].clock.wall);
		have_append_refused(sim);
		sim_image(sim, NORTH);
		sim_crash(sim, NORTH);
		play_heal(sim);
		play_append(sim, NORTH, A, "INBOX", "since");
		sim_settle(sim);
		if (!sim_restore_unseen(sim, NORTH))
			sim_broken(sim, "north is not rolled back");
		sim_settle(sim);
	}
}

static void change_in_new_run(struct sim *sim, unsigned i)
{
	objstore_continue_run(sim->nodes[NORTH].store);
	play_flag(sim, NORTH, A, "INBOX", "old", i % 2 ? "-\\Flagged" : "+\\Flagged");
}

/* A flag has no second line of defence, so only the ranges can keep it. */
static void a_lost_branch_is_recognised_after_many_runs_apart(struct sim *sim)
{
	play_append(sim, NORTH, A, "INBOX", "old");
	sim_settle(sim);
	sim_image(sim, NORTH);
	play_flag(sim, NORTH, A, "INBOX", "old", "+\\Seen");
	sim_settle(sim);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
	if (!sim_restore_unseen(sim, NORTH))
		sim_broken(sim, "north is not rolled back");
	play_create(sim, NORTH, A, "Plans");
	for (unsigned i = 0; i < 2 * RUNS_MAX; i++)
		change_in_new_run(sim, i);
	play_heal(sim);
	sim_settle(sim);
	play_expect(sim, A, "INBOX", "1 old \\Seen");
	play_append(sim, NORTH, A, "INBOX", "one");
	play_append(sim, NORTH, A, "INBOX", "two");
	sim_settle(sim);
	if (runs_are_long(home_past(sim_home(sim, SOUTH, A)).runs))
		sim_broken(sim, "the list of ranges stays long although the nodes are in step");
}

const struct scenario rollback_scenarios[] = {
	{ "a_lost_branch_is_recognised_after_many_runs_apart", a_lost_branch_is_recognised_after_many_runs_apart, 2,
	  1 },
	{ "a_refused_change_in_the_image_hides_no_mail", a_refused_change_in_the_image_hides_no_mail, 2, 1 },
	{ "a_refused_message_in_the_image_shares_no_uid", a_refused_message_in_the_image_shares_no_uid, 2, 1 },
	{ "a_uid_that_a_wrong_clock_leaves_unprotected_is_retired",
	  a_uid_that_a_wrong_clock_leaves_unprotected_is_retired, 2, 1 },
	{ "a_snapshot_with_memory_loses_no_mail_once_its_link_has_broken",
	  a_snapshot_with_memory_loses_no_mail_once_its_link_has_broken, 2, 1 },
	{ "a_snapshot_with_memory_keeps_what_it_has_queued_and_not_sent",
	  a_snapshot_with_memory_keeps_what_it_has_queued_and_not_sent, 2, 1 },
	{ "a_snapshot_with_memory_keeps_queued_mail_transient", a_snapshot_with_memory_keeps_queued_mail_transient, 2,
	  1 },
	{ "a_snapshot_with_memory_loses_no_queued_mail_of_either_branch",
	  a_snapshot_with_memory_loses_no_queued_mail_of_either_branch, 2, 1 },
	{ 0 },
};
