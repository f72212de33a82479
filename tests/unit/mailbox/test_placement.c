/* Placement in the directory: who holds a user before, during and after a move, and when servers go. */
#include "tests/unit/unit.h"

#include "mailbox/system_account.h"
#include "mailbox/users/placement.h"
#include "merge/merge.h"

#include "lib/base/banned.h"

#define SERVERS 4u
#define ADA     VIEW("ada@example.org")
#define BOB     VIEW("bob@example.org")

static struct node_key key_of(unsigned i)
{
	return (struct node_key){ { (uint8_t)i, 1 } };
}

static struct node_id id_of(unsigned i)
{
	const struct node_key key = key_of(i);

	return node_id_of_key(&key);
}

/* Applies the op as node `by`. */
static enum fail attempt(struct directory **d, unsigned by, struct directory_op op)
{
	const struct node_id id = id_of(by);
	struct change *c = change_create();
	struct directory *next;
	struct failure why;
	enum fail f;

	op.time = 1795359399;
	op.node = VIEW("mail.example.org");
	op.lane = directory_lane(*d, &id);
	f = directory_apply(*d, &op, &next, c, &why);
	change_destroy(&c);
	if (f == FAIL_NONE) {
		directory_unref(d);
		*d = next;
	}
	return f;
}

static void change(struct directory **d, struct directory_op op)
{
	assert_int_equal(attempt(d, 0, op), FAIL_NONE);
}

static void add_server(struct directory **d, unsigned i)
{
	change(d, (struct directory_op){ i ? DIRECTORY_NODE_ADD : DIRECTORY_NODE_FOUND, VIEW("node.example.org"),
					 .id = id_of(i), .other = id_of(0), .key = key_of(i) });
}

static struct directory *cluster_of(unsigned servers)
{
	struct directory *d = directory_empty();

	for (unsigned i = 0; i < servers; i++)
		add_server(&d, i);
	change(&d, (struct directory_op){ DIRECTORY_DOMAIN_ADD, VIEW("example.org") });
	change(&d, (struct directory_op){ DIRECTORY_USER_ADD, ADA });
	return d;
}

/* `nodes` has a digit for each. */
static void edit(struct directory **d, unsigned by, enum placement_action action, struct view user, const char *nodes)
{
	struct placement_edit e = { action, user };

	for (; *nodes; nodes++)
		e.list.at[e.list.n++] = id_of((unsigned)(*nodes - '0'));
	assert_int_equal(attempt(d, by, (struct directory_op){ DIRECTORY_PLACE, .edits = &e, .n_edits = 1 }),
			 FAIL_NONE);
}

static void place(struct directory **d, struct view user, const char *nodes)
{
	edit(d, 0, PLACE_MOVE, user, nodes);
	edit(d, 0, PLACE_COMPLETE, user, nodes);
}

/* Returns a letter for each node: none, guest copy, incoming, holder. */
static const char *roles(const struct directory *d, struct view user)
{
	static char letters[SERVERS + 1];
	unsigned i = 0;

	for (; i < directory_count(d, DIRECTORY_NODES); i++) {
		const struct node_id id = id_of(i);

		letters[i] = "-giH"[placement_role(d, &id, user)];
	}
	letters[i] = '\0';
	return letters;
}

static void the_old_holders_serve_until_a_move_is_complete(void **state)
{
	struct directory *d = cluster_of(SERVERS);
	const struct node_id target = id_of(2);

	(void)state;
	assert_false(placement_is_used(d));
	assert_string_equal(roles(d, ADA), "HHHH");
	place(&d, ADA, "01");
	edit(&d, 0, PLACE_MOVE, ADA, "12");
	assert_string_equal(roles(d, ADA), "HHi-");
	edit(&d, 0, PLACE_COMPLETE, ADA, "13"); /* of an earlier move */
	assert_string_equal(roles(d, ADA), "HHi-");
	edit(&d, 0, PLACE_COMPLETE, ADA, "21");
	assert_string_equal(roles(d, ADA), "-HH-");
	assert_false(placement_begins_at(d, &target, ADA));
	assert_string_equal(roles(d, CLUSTER_HOME), "HHHH");
	directory_unref(&d);
}

static void a_cancellation_wins_over_a_concurrent_completion(void **state)
{
	struct directory *d = cluster_of(2), *other, *merged;
	struct change *c = change_create();
	struct join_report report;

	(void)state;
	place(&d, ADA, "0");
	edit(&d, 0, PLACE_MOVE, ADA, "1");
	other = directory_ref(d);
	edit(&d, 0, PLACE_COMPLETE, ADA, "1");
	edit(&other, 1, PLACE_MOVE, ADA, "0");
	assert_int_equal(directory_join(d, other, &merged, c, &report, NULL), FAIL_NONE);
	assert_string_equal(roles(merged, ADA), "iH");
	change_destroy(&c);
	directory_unref(&merged);
	directory_unref(&other);
	directory_unref(&d);
}

static void new_users_spread_evenly_and_removed_ones_stay_on_as_many_servers(void **state)
{
	struct directory *d = cluster_of(SERVERS);
	unsigned keepers = 0;

	(void)state;
	change(&d, (struct directory_op){ DIRECTORY_DOMAIN_SET, VIEW("example.org"), .holders = VIEW("2") });
	for (char name[] = "a"; name[0] < 'a' + 10; name[0]++)
		change(&d, (struct directory_op){ DIRECTORY_USER_ADD, view_str(name) });
	assert_string_equal(roles(d, ADA), "HHHH");
	change(&d, (struct directory_op){ DIRECTORY_USER_REMOVE, ADA });
	for (unsigned i = 0; i < SERVERS; i++) {
		const struct node_id id = id_of(i);

		assert_int_equal(placement_load(d, &id), 5);
		keepers += directory_holds(d, &id, ADA);
	}
	assert_int_equal(keepers, 2);
	directory_unref(&d);
}

static void a_removed_holder_is_replaced_by_the_next_server_to_join(void **state)
{
	struct directory *d = cluster_of(2);

	(void)state;
	place(&d, ADA, "01");
	change(&d, (struct directory_op){ DIRECTORY_NODE_LEAVE, .id = id_of(1) });
	assert_false(placement_needs_replacement(d, directory_record(d, DIRECTORY_USERS, 0)));
	add_server(&d, 2);
	assert_true(placement_needs_replacement(d, directory_record(d, DIRECTORY_USERS, 0)));
	edit(&d, 0, PLACE_REPLACE, ADA, "");
	assert_string_equal(roles(d, ADA), "H-i");
	directory_unref(&d);
}

static void a_drained_server_holds_users_again_only_if_it_is_the_last(void **state)
{
	struct directory *d = cluster_of(2);
	struct directory_op drain = { DIRECTORY_NODE_DRAIN, .id = id_of(0), .drain = DRAIN_STARTED };

	(void)state;
	change(&d, drain);
	assert_string_equal(roles(d, ADA), "HH");
	change(&d, (struct directory_op){ DIRECTORY_NODE_DRAIN, .id = id_of(0), .drain = DRAIN_DONE });
	assert_string_equal(roles(d, ADA), "-H");
	drain.id = id_of(1);
	assert_int_equal(attempt(&d, 0, drain), FAIL_REFUSED);
	change(&d, (struct directory_op){ DIRECTORY_NODE_LEAVE, .id = id_of(1) });
	assert_string_equal(roles(d, ADA), "H-");
	directory_unref(&d);
}

static void spooling_is_off_only_while_that_drain_lasts(void **state)
{
	const struct directory_line no_spool = { SPOOL_KEY, VIEW("no") };
	const struct directory_op plain = { DIRECTORY_NODE_DRAIN, .id = id_of(0), .drain = DRAIN_STARTED };
	struct directory *d = cluster_of(2);
	struct directory_op drain = plain;

	(void)state;
	drain.lines = &no_spool;
	drain.n_lines = 1;
	change(&d, drain);
	change(&d, (struct directory_op){ DIRECTORY_NODE_DRAIN, .id = id_of(0), .drain = DRAIN_DONE });
	assert_false(placement_may_spool(d));
	change(&d, (struct directory_op){ DIRECTORY_NODE_DRAIN, .id = id_of(0), .drain = DRAIN_NONE });
	assert_true(placement_may_spool(d));

	change(&d, plain);
	change(&d, (struct directory_op){ DIRECTORY_NODE_DRAIN, .id = id_of(0), .drain = DRAIN_DONE });
	assert_true(placement_may_spool(d));
	change(&d, drain);
	assert_false(placement_may_spool(d));
	assert_string_equal(roles(d, ADA), "-H");

	change(&d, (struct directory_op){ DIRECTORY_NODE_LEAVE, .id = id_of(0) });
	assert_true(placement_may_spool(d));
	directory_unref(&d);
}

static void note_name(void *names, struct view user)
{
	buf_printf(names, "%.*s ", VIEW_FMT(user));
}

static void the_owners_account_follows_its_delegate(void **state)
{
	struct directory *d = cluster_of(SERVERS), *was;
	struct buf changed;

	(void)state;
	change(&d, (struct directory_op){ DIRECTORY_USER_ADD, BOB });
	change(&d, (struct directory_op){ DIRECTORY_DELEGATE_ADD, ADA, .from = BOB });
	place(&d, ADA, "0");
	place(&d, BOB, "1");
	assert_string_equal(roles(d, ADA), "Hg--");
	was = directory_ref(d);
	place(&d, BOB, "3");
	assert_string_equal(roles(d, ADA), "H--g");
	place(&d, BOB, "1");
	buf_init(&changed, SIZE_MAX);
	assert_true(placement_each_change(was, d, note_name, &changed));
	assert_true(view_equal(buf_view(&changed), VIEW("bob@example.org ada@example.org ")));
	buf_finish(&changed);
	directory_unref(&was);
	directory_unref(&d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_old_holders_serve_until_a_move_is_complete),
		cmocka_unit_test(a_cancellation_wins_over_a_concurrent_completion),
		cmocka_unit_test(new_users_spread_evenly_and_removed_ones_stay_on_as_many_servers),
		cmocka_unit_test(a_removed_holder_is_replaced_by_the_next_server_to_join),
		cmocka_unit_test(a_drained_server_holds_users_again_only_if_it_is_the_last),
		cmocka_unit_test(spooling_is_off_only_while_that_drain_lasts),
		cmocka_unit_test(the_owners_account_follows_its_delegate),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
