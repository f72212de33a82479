/* tests/sim/scenarios_placed.c - accounts that move between servers (replicate/mover.h). */
#include "../../replicate/mover_state.h"
#include "bodies.h"
#include "mailbox/users/released.h"
#include "placed.h"
#include "play.h"
#include "replicate/peers_state.h"
#include "within.h"

#include "lib/base/banned.h"

enum { EAST = SOUTH + 1, WEST };

#define WAIT_MS     120000
#define MOVE_MS     15000 /* ample for a move and its hand-over */
#define CHANGES_MAX 500u  /* in that time, of an account without clients */
#define LOAD_MS     60u   /* at most, between two messages */
#define MANY        70u   /* messages, whose trees are stored ahead of their bodies (FETCH_HELD_HERE) */

static void move(struct sim *sim, unsigned by, struct node_set to)
{
	if (!placed_move(sim, by, A, to))
		sim_broken(sim, "%s refuses the move", sim->nodes[by].name);
}

/* The account begins with one message. */
static void begin_on(struct sim *sim, struct node_set holders)
{
	sim_settle(sim);
	play_append(sim, NORTH, A, "INBOX", "first");
	move(sim, NORTH, holders);
	sim_settle(sim);
}

static bool serves(const struct sim_node *n)
{
	return placed_serves(n, A);
}

static bool has_account(const struct sim_node *n)
{
	return placed_has_ref(n, A);
}

static bool has_erased(const struct sim_node *n)
{
	return !placed_has_ref(n, A);
}

static bool is_handing_over(const struct sim_node *n)
{
	return released_exists(n->store, view_str(sim_users[A]));
}

static bool shows_many(const struct sim_node *n)
{
	return sim_home(n->sim, n->index, A) &&
	       mailbox_info(play_mailbox(n->sim, n->index, A, "INBOX"))->messages > MANY;
}

static void run_until(struct sim *sim, unsigned node, bool (*is_so)(const struct sim_node *n))
{
	for (const int64_t end = sim->now + WAIT_MS; !is_so(&sim->nodes[node]); sim_run(sim, 1))
		if (sim->now > end)
			sim_broken(sim, "%s is waited for in vain", sim->nodes[node].name);
}

/* Delivers `n` messages without waiting for answers, each on some node that serves the user.  Returns how many. */
static unsigned load(struct sim *sim, unsigned user, unsigned n)
{
	for (unsigned left = n; left > 0; sim_run(sim, 1 + sim_below(sim, LOAD_MS))) {
		const unsigned node = sim_below(sim, sim_nodes(sim));
		struct op *op;

		if (!sim_is_up(sim, node) || !placed_serves(&sim->nodes[node], user))
			continue;
		op = play_op(OP_DELIVER, "INBOX", "");
		op_add_message(op, blob_create(VIEW("Subject: load\r\n\r\n")), 1732287159, 0, NULL, 0);
		sim_submit(sim, node, user, op);
		left--;
	}
	return n;
}

static void expect_messages(struct sim *sim, unsigned node, unsigned expected)
{
	const unsigned n = mailbox_info(play_mailbox(sim, node, A, "INBOX"))->messages;

	if (n != expected)
		sim_broken(sim, "%s has %u messages, not %u", sim->nodes[node].name, n, expected);
}

static void expect_none_renumbered(struct sim *sim)
{
	if (sim->counts.renumbered > 0)
		sim_broken(sim, "messages were renumbered");
}

/* UIDs. ------------------------------------------------------------------------------------------------------------ */

static void a_move_under_load_renumbers_nothing(struct sim *sim)
{
	unsigned n = 1;

	begin_on(sim, NODES(NORTH, SOUTH));
	n += load(sim, A, 5);
	move(sim, SOUTH, NODES(EAST, WEST));
	while (!has_erased(&sim->nodes[NORTH]) || !has_erased(&sim->nodes[SOUTH]))
		n += load(sim, A, 5);
	sim_settle(sim);
	expect_messages(sim, EAST, n);
	expect_none_renumbered(sim);
}

/* The first state names the founder as the writer. */
static void a_new_account_does_not_wait_for_a_writer_that_is_no_holder(struct sim *sim)
{
	int64_t began;

	begin_on(sim, NODES(NORTH));
	placed_add_user(sim, 2);
	sim_settle(sim);
	began = sim->now;
	play_append(sim, EAST, B, "INBOX", "one");
	play_append(sim, SOUTH, B, "Sent", "two");
	if (sim->now - began >= sim->nodes[EAST].env.writer_patience_ms)
		sim_broken(sim, "the holders have waited for north");
	sim_settle(sim);
	expect_none_renumbered(sim);
}

/* Faults. ---------------------------------------------------------------------------------------------------------- */

static void an_account_moves_away_and_back_through_cuts_and_crashes(struct sim *sim)
{
	begin_on(sim, NODES(NORTH));
	move(sim, NORTH, NODES(SOUTH, EAST));
	(void)load(sim, A, 2);
	sim_crash(sim, SOUTH);
	(void)load(sim, A, 4);
	sim_start(sim, SOUTH);
	run_until(sim, NORTH, is_handing_over);
	sim_crash(sim, NORTH);
	sim_start(sim, NORTH);
	(void)load(sim, A, 4);
	run_until(sim, NORTH, has_erased);
	sim_cut(sim, NODES(EAST), NODES(NORTH, SOUTH));
	move(sim, SOUTH, NODES(NORTH));
	(void)load(sim, A, 4);
	run_until(sim, NORTH, serves);
	(void)load(sim, A, 4);
	sim_heal(sim);
	sim_settle(sim);
	expect_messages(sim, NORTH, 19);
}

static void both_sides_of_a_cut_move_an_account_and_take_mail(struct sim *sim)
{
	begin_on(sim, NODES(NORTH, SOUTH));
	sim_cut(sim, NODES(NORTH, EAST), NODES(SOUTH, WEST));
	move(sim, NORTH, NODES(EAST));
	move(sim, SOUTH, NODES(WEST));
	run_until(sim, NORTH, has_erased);
	run_until(sim, SOUTH, has_erased);
	play_append(sim, EAST, A, "INBOX", "east");
	play_append(sim, WEST, A, "INBOX", "west");
	sim_heal(sim);
	sim_settle(sim);
	if (serves(&sim->nodes[EAST]) == serves(&sim->nodes[WEST]))
		sim_broken(sim, "neither move has won");
	expect_messages(sim, serves(&sim->nodes[EAST]) ? EAST : WEST, 3);
}

/* (M2) */
static void two_nodes_that_give_an_account_to_each_other_keep_it(struct sim *sim)
{
	begin_on(sim, NODES(NORTH, SOUTH));
	sim->nodes[NORTH].merges_directory_at = sim->nodes[SOUTH].merges_directory_at = INT64_MAX;
	placed_swap(sim, NORTH, SOUTH, A);
	sim_run(sim, MOVE_MS);
	if (has_erased(&sim->nodes[NORTH]) || has_erased(&sim->nodes[SOUTH]))
		sim_broken(sim, "a node has relied on one that is handing over too");
	if (home_clock(sim_home(sim, NORTH, A)) > CHANGES_MAX)
		sim_broken(sim, "the nodes pass the writer's role back and forth without a pause");
	sim_heal(sim);
	sim_settle(sim);
}

/* (M3) */
static void an_account_that_returns_from_an_old_copy_is_not_changed(struct sim *sim)
{
	begin_on(sim, NODES(NORTH, SOUTH));
	sim_stop(sim, SOUTH);
	play_append(sim, NORTH, A, "INBOX", "unknown to south");
	move(sim, NORTH, NODES(EAST));
	run_until(sim, NORTH, has_erased);
	sim_stop(sim, EAST);
	move(sim, NORTH, NODES(NORTH));
	sim_start(sim, SOUTH);
	run_until(sim, NORTH, has_account);
	sim_run(sim, MOVE_MS);
	if (play_try(sim, NORTH, A, play_op(OP_CREATE, "Early", "")) != FAIL_LATER)
		sim_broken(sim, "north has given a stamp again");
	sim_heal(sim);
	sim_settle(sim);
	expect_messages(sim, NORTH, 2);
}

static void an_account_that_returns_is_not_shown_older_than_it_was(struct sim *sim)
{
	begin_on(sim, NODES(NORTH, SOUTH, EAST));
	sim_stop(sim, SOUTH);
	play_append(sim, EAST, A, "INBOX", "unknown to south");
	sim_run(sim, MOVE_MS);
	expect_messages(sim, NORTH, 2);
	move(sim, NORTH, NODES(EAST));
	run_until(sim, NORTH, has_erased);
	sim_stop(sim, EAST);
	move(sim, NORTH, NODES(NORTH));
	sim_start(sim, SOUTH);
	run_until(sim, NORTH, has_account);
	sim_run(sim, MOVE_MS);
	if (serves(&sim->nodes[NORTH]))
		sim_broken(sim, "north shows less than it has shown");
	sim_heal(sim);
	sim_settle(sim);
	expect_messages(sim, NORTH, 2);
}

/* (M4) */
static void a_damaged_holder_is_repaired_before_the_other_erases(struct sim *sim)
{
	begin_on(sim, NODES(NORTH, SOUTH));
	if (!placed_damage_and_move(sim, NORTH, A) || !has_erased(&sim->nodes[SOUTH]))
		sim_broken(sim, "south has not given the account up");
}

static void a_node_that_is_leaving_confirms_nothing(struct sim *sim)
{
	begin_on(sim, NODES(NORTH, SOUTH));
	exchange_hold_leaving(&sim->nodes[SOUTH].worker, true);
	move(sim, NORTH, NODES(SOUTH));
	sim_run(sim, MOVE_MS);
	if (has_erased(&sim->nodes[NORTH]))
		sim_broken(sim, "north has relied on south");
	exchange_hold_leaving(&sim->nodes[SOUTH].worker, false);
	sim_settle(sim);
}

/* North does not know that it was restored, and its comparison with south leaves the account out. */
static void a_former_holder_that_is_restored_as_a_disk_gives_no_uid_again(struct sim *sim)
{
	begin_on(sim, NODES(NORTH));
	sim_image(sim, NORTH);
	play_append(sim, NORTH, A, "INBOX", "after the image");
	move(sim, NORTH, NODES(SOUTH));
	if (!sim_restore_unseen(sim, NORTH))
		sim_broken(sim, "north is not restored");
	sim_settle(sim);
}

static void a_node_with_a_full_disk_gives_an_account_up(struct sim *sim)
{
	begin_on(sim, NODES(NORTH));
	sim_disk_fills(sim, NORTH, 0);
	sim_collect(sim, NORTH);
	move(sim, SOUTH, NODES(SOUTH));
	run_until(sim, NORTH, has_erased);
	sim_heal(sim);
	sim_settle(sim);
	expect_messages(sim, SOUTH, 1);
}

static void a_former_holder_is_restored_and_takes_mail(struct sim *sim)
{
	begin_on(sim, NODES(NORTH));
	sim_image(sim, NORTH);
	play_append(sim, NORTH, A, "INBOX", "after the image");
	move(sim, NORTH, NODES(SOUTH));
	sim_settle(sim);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH));
	if (!sim_restore(sim, NORTH))
		sim_broken(sim, "north is not restored");
	play_append(sim, NORTH, A, "INBOX", "after the restore");
	sim_heal(sim);
	sim_settle(sim);
	expect_messages(sim, SOUTH, 3);
}

static bool has_fetched_from_north(const struct sim_node *n)
{
	const struct link *l = peers_link(n->peers, &n->sim->nodes[NORTH].id);

	return l && l->fills;
}

static bool may_make_changes(const struct sim_node *n)
{
	return standing_check(&n->env.standing, NULL) == FAIL_NONE;
}

/* North is lost when south has the state of its mail, but not yet the bodies. */
static void lose_bodies(struct sim *sim)
{
	begin_on(sim, NODES(NORTH, SOUTH));
	sim_stop(sim, SOUTH);
	for (unsigned i = 0; i < MANY; i++) {
		char subject[32];

		(void)snprintf(subject, sizeof(subject), "lost %u", i);
		play_deliver(sim, NORTH, A, "INBOX", subject);
	}
	sim_stop(sim, NORTH); /* its trail is gone, so south must fetch */
	sim_heal(sim);
	sim_open(sim, SOUTH, A);
	run_until(sim, SOUTH, has_fetched_from_north);
	sim_cut(sim, NODES(NORTH), NODES(SOUTH)); /* south asks for the bodies as soon as it shows the state */
	run_until(sim, SOUTH, shows_many);
	if (!sim_lose(sim, NORTH))
		sim_broken(sim, "north is not lost");
	sim_heal(sim);
	run_until(sim, SOUTH, may_make_changes);
}

static void expect_handed_over(struct sim *sim, unsigned from, unsigned to)
{
	sim_settle(sim);
	if (!has_erased(&sim->nodes[from]) || !peers_is_partial(sim->nodes[to].store, view_str(sim_users[A])))
		sim_broken(sim, "an account that lacks bodies has not moved");
	expect_messages(sim, to, 1 + MANY);
}

/* (M6) */
static void bodies_that_no_node_has_hold_up_no_move(struct sim *sim)
{
	lose_bodies(sim);
	move(sim, SOUTH, NODES(EAST));
	expect_handed_over(sim, SOUTH, EAST);
}

static void bodies_that_no_node_has_hold_up_no_drain(struct sim *sim)
{
	lose_bodies(sim);
	move(sim, SOUTH, (struct node_set){ { 0 } });
	if (!placed_toggle_drain(sim, SOUTH, SOUTH))
		sim_broken(sim, "south is not drained");
	expect_handed_over(sim, SOUTH, EAST);
}

/* The laptop gets the state of south's changes, but not the bodies.  South has handed the account back to north, and
 * north's image is older.  Returns the laptop. */
static unsigned leave_bodies_on_north(struct sim *sim)
{
	const unsigned laptop = EAST;

	begin_on(sim, NODES(NORTH));
	if (!sim_invite_for(sim, NORTH, 1u << A))
		sim_broken(sim, "the laptop cannot be invited");
	while (sim->inviting)
		sim_run(sim, 20);
	sim_settle(sim);
	sim_stop(sim, laptop);
	sim_image(sim, NORTH);
	move(sim, NORTH, NODES(SOUTH));
	run_until(sim, NORTH, has_erased);
	for (unsigned i = 0; i < MANY; i++) {
		char subject[32];

		(void)snprintf(subject, sizeof(subject), "from south %u", i);
		play_append(sim, SOUTH, A, "INBOX", subject);
	}
	move(sim, SOUTH, NODES(NORTH));
	run_until(sim, SOUTH, has_erased);
	sim_start(sim, laptop);
	sim_open(sim, laptop, A);
	run_until(sim, laptop, shows_many);
	sim_stop(sim, laptop);
	return laptop;
}

static void roll_back_north(struct sim *sim, unsigned laptop)
{
	if (!sim_restore(sim, NORTH))
		sim_broken(sim, "north is not rolled back");
	sim_heal(sim);
	play_deliver(sim, laptop, A, "Sent", "from the laptop");
	sim_settle(sim);
	if (mailbox_info(play_mailbox(sim, NORTH, A, "Sent"))->messages != 1)
		sim_broken(sim, "north lacks the laptop's message");
}

/* South cannot send its changes again. */
static void a_laptop_is_heard_after_the_changes_of_a_former_holder_are_lost(struct sim *sim)
{
	const unsigned laptop = leave_bodies_on_north(sim);

	if (play_try(sim, NORTH, A, play_op(OP_RENAME, "INBOX", "Old")) != FAIL_NONE)
		sim_broken(sim, "INBOX is not renamed");
	play_delete(sim, NORTH, A, "Old");
	roll_back_north(sim, laptop);
}

/* South's store may still have the bodies, but no ref reaches them, so they are no copy. */
static void mail_is_lost_with_its_only_holder(struct sim *sim)
{
	roll_back_north(sim, leave_bodies_on_north(sim));
	play_expect_on(sim, NORTH, A, "INBOX", "1 first");
	if (!limits_apply(sim, LIMIT_NO_COPY))
		sim_broken(sim, "the run does not name its limit");
}

/* (M4) */
static void a_holder_that_lacks_bodies_reads_the_others(struct sim *sim)
{
	lose_bodies(sim);
	move(sim, SOUTH, NODES(SOUTH, EAST));
	sim_settle(sim);
	if (!placed_damage_and_move(sim, EAST, A))
		sim_broken(sim, "nothing was damaged");
	expect_handed_over(sim, SOUTH, EAST);
}

static bool misses_too(struct sim *sim, struct oid id)
{
	const struct mover_item item = { .user = view_str(sim_users[A]) };
	struct mover_round *r = mem_zalloc(sizeof(*r));
	bool misses;

	r->store = sim->nodes[NORTH].store;
	misses = mover_misses_too(r, &item, &(struct oid_list){ &id, 1, 1 });
	mem_free(r);
	return misses;
}

/* (M6) */
static void a_message_in_any_stored_form_is_not_missing(struct sim *sim)
{
	struct op *op = play_op(OP_DELIVER, "INBOX", "");
	struct oid in_parts;

	begin_on(sim, NODES(NORTH));
	do
		bodies_add_message(sim, op);
	while (!op->messages[op->n_messages - 1].parts);
	in_parts = op->messages[op->n_messages - 1].blob->id;
	if (play_try(sim, NORTH, A, op) != FAIL_NONE || objstore_has(sim->nodes[NORTH].store, &in_parts))
		sim_broken(sim, "north has not stored a message in parts");
	if (misses_too(sim, in_parts) ||
	    misses_too(sim, object_id(OBJECT_BLOB, VIEW("Subject: first\r\n\r\nhello\r\n"))))
		sim_broken(sim, "north would erase a message that the holder lacks");
	if (!misses_too(sim, object_id(OBJECT_BLOB, VIEW("unknown"))))
		sim_broken(sim, "north waits for a message that it never had");
}

#define SCENARIO(f, n) { .name = #f, .run = (f), .nodes = (n), .users = 1, .placed = true }

const struct scenario placed_scenarios[] = {
	SCENARIO(a_move_under_load_renumbers_nothing, 4),
	SCENARIO(a_new_account_does_not_wait_for_a_writer_that_is_no_holder, 3),
	SCENARIO(an_account_moves_away_and_back_through_cuts_and_crashes, 3),
	SCENARIO(both_sides_of_a_cut_move_an_account_and_take_mail, 4),
	SCENARIO(two_nodes_that_give_an_account_to_each_other_keep_it, 2),
	SCENARIO(an_account_that_returns_from_an_old_copy_is_not_changed, 3),
	SCENARIO(an_account_that_returns_is_not_shown_older_than_it_was, 3),
	SCENARIO(a_damaged_holder_is_repaired_before_the_other_erases, 2),
	SCENARIO(a_node_that_is_leaving_confirms_nothing, 2),
	SCENARIO(a_former_holder_that_is_restored_as_a_disk_gives_no_uid_again, 3),
	SCENARIO(a_node_with_a_full_disk_gives_an_account_up, 2),
	SCENARIO(a_former_holder_is_restored_and_takes_mail, 2),
	SCENARIO(bodies_that_no_node_has_hold_up_no_move, 3),
	SCENARIO(bodies_that_no_node_has_hold_up_no_drain, 3),
	SCENARIO(a_laptop_is_heard_after_the_changes_of_a_former_holder_are_lost, 2),
	SCENARIO(mail_is_lost_with_its_only_holder, 2),
	SCENARIO(a_holder_that_lacks_bodies_reads_the_others, 3),
	SCENARIO(a_message_in_any_stored_form_is_not_missing, 2),
	{ 0 },
};
