/* A user's Sieve scripts: storage on a node, and merging after a partition. */
#include "mailbox/scripts.h"

#include "lib/base/limits.h"
#include "tests/unit/merge_help.h"

#include "lib/base/banned.h"

static void put(struct merge_test *t, unsigned node, const char *name, struct view text)
{
	assert_int_equal(apply(t, node, script_put_op(view_str(name), text, 0)), FAIL_NONE);
}

static void assert_script(struct merge_test *t, unsigned node, const char *name, struct view expected)
{
	struct buf text;

	buf_init(&text, SIEVE_SCRIPT_MAX);
	assert_int_equal(home_read_script(t->nodes[node], &t->memory.source, view_str(name), &text, &t->why),
			 FAIL_NONE);
	assert_true(view_equal(buf_view(&text), expected));
	buf_finish(&text);
}

static size_t count(struct merge_test *t, unsigned node)
{
	struct table_records all = { 0 };
	size_t n;

	assert_int_equal(home_read_scripts(t->nodes[node], &t->memory.source, &all, &t->why), FAIL_NONE);
	n = all.n;
	table_records_finish(&all);
	return n;
}

static void a_script_keeps_each_octet(void **state)
{
	struct merge_test *t = *state;
	uint8_t all[64u << 10]; /* the most that is not compressed */

	for (size_t i = 0; i < sizeof(all); i++)
		all[i] = (uint8_t)(i % 251);
	put(t, 0, "longest", view_of(all, sizeof(all)));
	assert_script(t, 0, "longest", view_of(all, sizeof(all)));
	put(t, 0, "empty", VIEW_NONE);
	assert_script(t, 0, "empty", VIEW_NONE);
	put(t, 0, "Urlaub / été", VIEW("keep;\r\n"));
	assert_script(t, 0, "Urlaub / été", VIEW("keep;\r\n"));
	assert_int_equal(count(t, 0), 3);
}

static void of_two_edits_made_apart_the_newer_counts_whole(void **state)
{
	struct merge_test *t = *state;

	put(t, 0, "main", VIEW("keep;\r\n"));
	heal(t);
	put(t, 1, "main", VIEW("discard;\r\nstop;\r\n"));
	put(t, 2, "other", VIEW("stop;\r\n"));
	put(t, 2, "main", VIEW("fileinto \"A\";\r\n")); /* the second change there: newer */
	heal(t);
	for (unsigned i = 0; i < NODES; i++) {
		assert_script(t, i, "main", VIEW("fileinto \"A\";\r\n"));
		assert_script(t, i, "other", VIEW("stop;\r\n"));
		assert_int_equal(count(t, i), 2);
	}
}

static void one_script_is_active(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(home_active_script(t->nodes[0]).len, 0);
	put(t, 0, "main", VIEW("keep;"));
	heal(t);
	assert_int_equal(apply(t, 1, script_activate_op(VIEW("main"))), FAIL_NONE);
	heal(t);
	assert_true(view_equal(home_active_script(t->nodes[3]), VIEW("main")));
	assert_int_equal(apply(t, 3, script_activate_op(VIEW_NONE)), FAIL_NONE);
	assert_int_equal(apply(t, 3, script_remove_op(VIEW("main"))), FAIL_NONE);
	heal(t);
	assert_int_equal(home_active_script(t->nodes[0]).len, 0);
	assert_int_equal(count(t, 0), 0);
}

static void names_lengths_and_numbers_have_bounds(void **state)
{
	static uint8_t letters[SIEVE_SCRIPT_MAX + 1];
	struct merge_test *t = *state;
	struct table_records all = { 0 };
	char name[8];

	memset(letters, 'a', sizeof(letters));
	for (unsigned i = 0; i < SIEVE_SCRIPTS_MAX; i++) {
		(void)snprintf(name, sizeof(name), "%u", i);
		put(t, 0, name, VIEW("keep;"));
	}
	assert_int_equal(home_read_scripts(t->nodes[0], &t->memory.source, &all, &t->why), FAIL_NONE);
	assert_int_equal(script_check_new(&all, VIEW("16"), VIEW("keep;"), &t->why), FAIL_FULL);
	assert_int_equal(script_check_new(&all, VIEW("3"), VIEW("keep;"), &t->why), FAIL_NONE);
	table_records_finish(&all);
	all = (struct table_records){ 0 };
	assert_int_equal(script_check_new(&all, VIEW(""), VIEW("keep;"), &t->why), FAIL_REFUSED);
	assert_int_equal(script_check_new(&all, VIEW("a\nb"), VIEW("keep;"), &t->why), FAIL_REFUSED);
	assert_int_equal(script_check_new(&all, VIEW("a\xff"), VIEW("keep;"), &t->why), FAIL_REFUSED);
	assert_int_equal(script_check_new(&all, view_of(letters, SIEVE_NAME_MAX), VIEW_NONE, &t->why), FAIL_NONE);
	assert_int_equal(script_check_new(&all, view_of(letters, SIEVE_NAME_MAX + 1), VIEW_NONE, &t->why),
			 FAIL_REFUSED);
	assert_int_equal(script_check_new(&all, VIEW("a"), view_of(letters, SIEVE_SCRIPT_MAX), &t->why), FAIL_NONE);
	assert_int_equal(script_check_new(&all, VIEW("a"), view_of(letters, SIEVE_SCRIPT_MAX + 1), &t->why),
			 FAIL_REFUSED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_script_keeps_each_octet, setup, teardown),
		cmocka_unit_test_setup_teardown(of_two_edits_made_apart_the_newer_counts_whole, setup, teardown),
		cmocka_unit_test_setup_teardown(one_script_is_active, setup, teardown),
		cmocka_unit_test_setup_teardown(names_lengths_and_numbers_have_bounds, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
