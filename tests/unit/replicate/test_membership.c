/* Which lane a node takes after a restore (replicate/membership.h, B4).
 *
 * South is the restored node.  It has the directory from its image, and north knows that south has used other lanes
 * since. */
#include "replicate/membership.h"
#include "tests/unit/peers_help.h"

#include "lib/base/banned.h"

#define PATIENCE_MS 2000

struct back_test {
	struct world *world;
	struct peers_host peers_host; /* south's, as the world has it */
	struct membership_host host;
	struct membership membership;
	struct directory *theirs, *ours;
	struct fetched *came; /* a fetched directory, not merged yet */
	bool slow;            /* delay the merge until the test does it */
	unsigned noted, taken;
	struct standing standing; /* as reported to account actors */
};

static struct back_test *test; /* state of the running test */

/* The host. -------------------------------------------------------------------------------------------------------- */

static struct directory *directory(struct membership_host *h)
{
	(void)h;
	return directory_ref(test->ours);
}

static void stands(struct membership_host *h, const struct standing *s)
{
	(void)h;
	test->standing = *s;
}

static void lane_lost(struct membership_host *h)
{
	(void)h;
	test->noted++;
	membership_lane_noted(&test->membership);
}

static void change(struct side *s, struct directory **d, struct directory_op *op)
{
	struct directory *next;
	struct failure why;

	if (membership_change(*d, s->files->store, &s->clock, VIEW("test"), &s->id, op, &next, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	directory_unref(d);
	*d = next;
}

static void take_lane(struct membership_host *h)
{
	struct directory_op op = { .kind = DIRECTORY_NODE_LANE, .id = south(test->world)->id };

	(void)h;
	test->taken++;
	if (membership_has_lost_lane(&test->membership, test->ours))
		change(south(test->world), &test->ours, &op);
	peers_directory_moved(south(test->world)->peers);
	membership_lane_taken(&test->membership, true);
}

static void do_duty(struct membership_host *h, const struct directory_op *op)
{
	(void)h;
	(void)op;
	membership_changed(&test->membership);
}

/* Links. ----------------------------------------------------------------------------------------------------------- */

static void join(void)
{
	struct side *s = south(test->world);
	struct directory *next;
	struct failure why;

	if (membership_join_directory(s->files->store, &s->clock, VIEW("test"), &s->id, test->ours, test->came, &next,
				      &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	fetched_destroy(&test->came);
	directory_unref(&test->ours);
	test->ours = next;
	peers_directory_moved(s->peers);
	membership_directory_moved(&test->membership);
}

static void directory_came(struct peers_host *h, struct fetched *f)
{
	(void)h;
	assert_null(test->came);
	test->came = f;
	if (!test->slow)
		join();
}

static void compared(struct peers_host *h, unsigned slot)
{
	(void)h;
	(void)slot;
	membership_compared(&test->membership);
}

static void link_down(struct peers_host *h, unsigned slot)
{
	(void)h;
	(void)slot;
	membership_link_down(&test->membership);
}

static void begin_membership(void)
{
	struct side *s = south(test->world);

	s->host.directory = directory_came;
	s->host.compared = compared;
	s->host.link_down = link_down;
	test->host = (struct membership_host){ directory, stands, lane_lost, take_lane, do_duty };
	test->membership = (struct membership){ .host = &test->host,
						.peers = s->peers,
						.store = s->files->store,
						.clock = &s->clock,
						.me = s->id,
						.patience_ms = PATIENCE_MS };
	membership_begin(&test->membership);
}

/* Lets `s` seconds pass without traffic. */
static void wait_s(unsigned s)
{
	while (s-- > 0) {
		test->world->now_ms += 1000;
		membership_tick(&test->membership);
	}
}

/* Prior history. --------------------------------------------------------------------------------------------------- */

static void add_nodes(void)
{
	struct directory_op found = { .kind = DIRECTORY_NODE_FOUND, .name = VIEW("north.example.org") };
	struct directory_op add = { .kind = DIRECTORY_NODE_ADD, .name = VIEW("south.example.org") };

	for (unsigned i = 0; i < 2; i++) {
		struct directory_op *op = i ? &add : &found;

		memset(op->key.at, (int)i + 1, NODE_KEY_LEN);
		op->id = test->world->sides[i].id = node_id_of_key(&op->key);
		side_reopen(&test->world->sides[i]);
	}
	add.other = found.id;
	change(north(test->world), &test->theirs, &found);
	change(north(test->world), &test->theirs, &add);
}

/* North records that south has moved to another lane. */
static uint32_t south_moves_on(void)
{
	struct directory_op op = { .kind = DIRECTORY_NODE_LANE, .id = south(test->world)->id };

	change(north(test->world), &test->theirs, &op);
	return directory_lane(test->theirs, &south(test->world)->id);
}

static int setup(void **state)
{
	void *world;

	world_setup(&world);
	test = mem_zalloc(sizeof(*test));
	test->world = world;
	test->theirs = directory_empty();
	test->ours = directory_empty();
	add_nodes();
	begin_membership();
	world_link(test->world);
	world_settle(test->world);
	world_cut(test->world);
	assert_int_equal(directory_count(test->ours, DIRECTORY_NODES), 2);
	begin_membership(); /* from the image just made */
	*state = test;
	return 0;
}

static int teardown(void **state)
{
	void *world = test->world;

	(void)state;
	fetched_destroy(&test->came);
	link_close(&south(test->world)->link);
	directory_unref(&test->theirs);
	directory_unref(&test->ours);
	world_teardown(&world);
	mem_free(test);
	return 0;
}

static uint32_t own_lane(void)
{
	return directory_lane(test->ours, &south(test->world)->id);
}

static void assert_new_lane(uint32_t image, const uint32_t had[2])
{
	assert_false(lanes_overlap(own_lane(), image));
	assert_false(lanes_overlap(own_lane(), had[0]));
	assert_false(lanes_overlap(own_lane(), had[1]));
}

/* Tests. ----------------------------------------------------------------------------------------------------------- */

static void it_takes_no_lane_before_it_has_the_directory_of_who_told(void **state)
{
	uint32_t image = own_lane(), had[2] = { south_moves_on(), south_moves_on() };

	(void)state;
	side_reopen(north(test->world));
	test->slow = true;
	world_link(test->world);
	world_settle(test->world);
	membership_lane_lost(&test->membership, image);
	assert_int_equal(test->noted, 1);
	wait_s(5);
	assert_true(test->standing.held);
	assert_int_equal(test->taken, 0);
	join();
	assert_false(test->standing.held);
	assert_int_equal(test->taken, 1);
	assert_new_lane(image, had);
}

static void it_does_not_wait_for_what_the_peer_changes_afterwards(void **state)
{
	uint32_t image = own_lane(), had[2] = { south_moves_on(), south_moves_on() };
	struct directory_op op = { .kind = DIRECTORY_DOMAIN_ADD, .name = VIEW("example.org") };

	(void)state;
	test->slow = true;
	world_link(test->world);
	world_settle(test->world);
	membership_lane_lost(&test->membership, image);
	change(north(test->world), &test->theirs, &op);
	peers_directory_moved(north(test->world)->peers);
	(void)link_take(south(test->world)->link, link_out(north(test->world)->link));
	assert_false(oid_equal(link_directory(south(test->world)->link), &test->came->commit));
	join();
	assert_false(test->standing.held);
	assert_new_lane(image, had);
}

static void it_goes_on_while_who_told_is_away(void **state)
{
	uint32_t image = own_lane();

	(void)state;
	(void)south_moves_on();
	test->slow = true;
	world_link(test->world);
	world_settle(test->world);
	membership_lane_lost(&test->membership, image);
	world_cut(test->world);
	wait_s(100);
	assert_int_equal(standing_check(&test->standing, NULL), FAIL_NONE);
	assert_false(lanes_overlap(own_lane(), image));
}

static void it_refuses_changes_while_it_is_said_to_be_removed(void **state)
{
	struct failure why;

	(void)state;
	wait_s(100);
	membership_note_removed(&test->membership, true);
	assert_int_equal(standing_check(&test->standing, &why), FAIL_LATER);
	membership_note_removed(&test->membership, false);
	assert_int_equal(standing_check(&test->standing, &why), FAIL_NONE);
}

/* The node's own line about the lane may be the newer one. */
static void it_leaves_a_lane_of_which_it_hears_that_it_had_it(void **state)
{
	uint32_t image = own_lane(), had[2] = { south_moves_on(), south_moves_on() };
	struct view address = VIEW("south.example.org:2525");
	struct directory_op move = { .kind = DIRECTORY_NODE_LANE, .id = south(test->world)->id };

	(void)state;
	for (unsigned i = 0; i < 5; i++) {
		struct directory_op op = { .kind = DIRECTORY_NODE_ADDRESS,
					   .id = south(test->world)->id,
					   .targets = &address,
					   .n_targets = i % 2 };

		change(south(test->world), &test->ours, &op);
	}
	change(south(test->world), &test->ours, &move);
	assert_int_equal(own_lane(), had[0]);
	world_link(test->world);
	world_settle(test->world);
	assert_new_lane(image, had);
}

/* A node that has left cannot fetch the directory version that its last peer produced. */
static void who_hears_that_it_is_no_member_has_told(void **state)
{
	struct directory_op leave = { .kind = DIRECTORY_NODE_LEAVE, .id = south(test->world)->id };
	struct directory_op other = { .kind = DIRECTORY_DOMAIN_ADD, .name = VIEW("example.org") };

	(void)state;
	world_link(test->world);
	world_settle(test->world);
	change(south(test->world), &test->ours, &leave);
	assert_false(membership_has_told(&test->membership, directory_commit(test->ours)));
	change(north(test->world), &test->theirs, &other);
	change(north(test->world), &test->theirs, &leave);
	north(test->world)->no_member = true;
	peers_directory_moved(north(test->world)->peers);
	(void)link_take(south(test->world)->link, link_out(north(test->world)->link));
	membership_link_ends(&test->membership, south(test->world)->link);
	assert_true(membership_has_told(&test->membership, directory_commit(test->ours)));
	world_cut(test->world);
}

#define CLAIM(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CLAIM(it_takes_no_lane_before_it_has_the_directory_of_who_told),
		CLAIM(it_does_not_wait_for_what_the_peer_changes_afterwards),
		CLAIM(it_goes_on_while_who_told_is_away),
		CLAIM(it_refuses_changes_while_it_is_said_to_be_removed),
		CLAIM(it_leaves_a_lane_of_which_it_hears_that_it_had_it),
		CLAIM(who_hears_that_it_is_no_member_has_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
