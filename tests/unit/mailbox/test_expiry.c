/* Automatic expiry of mail (mailbox/expiry.h): in which mailboxes, and when. */
#include "tests/unit/box_help.h"

#include "mailbox/expiry.h"
#include "mailbox/nodes.h"

#include "lib/base/banned.h"

#define SAVED 1732287159 /* box_help gives all ops this time */
#define AFTER 100

static struct expired look(struct box_test *t, struct view name, int64_t now, struct arena *arena)
{
	struct expired found;

	assert_int_equal(expiry_find(t->home, box(t, name), &t->source, AFTER, now, arena, &found, &t->why), FAIL_NONE);
	return found;
}

static void begin(struct box_test *t, struct view mailbox, const char *since)
{
	char name[EXPIRY_NAME_MAX];
	struct op *op = op_create(OP_SETTING);

	expiry_setting(&mailbox_info(box(t, mailbox))->id, name);
	op->name = view_str(name);
	op->value = view_str(since);
	assert_int_equal(apply(t, op), FAIL_NONE);
}

static void a_rule_may_have_decomposed_accents(void **state)
{
	struct expiry_rule rule = { .name = VIEW("Bu\u0308ro"), .after_s = AFTER };
	const struct expiry e = { &rule, 1 };

	(void)state;
	assert_int_equal(expiry_of(&e, &(struct mailbox_info){ .name = VIEW("B\u00fcro") }), AFTER);
	assert_int_equal(expiry_of(&e, &(struct mailbox_info){ .name = VIEW("Buro") }), 0);
}

static void a_message_goes_so_long_after_it_came(void **state)
{
	struct box_test *t = *state;
	struct expired found;
	struct arena arena;

	arena_init(&arena);
	assert_int_equal(named(t, OP_CREATE, VIEW("Trash"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("Trash"), 0, NULL, "one"), FAIL_NONE); /* its old date does not matter */
	assert_int_equal(append(t, VIEW("Trash"), 0, NULL, "two"), FAIL_NONE);
	begin(t, VIEW("Trash"), "1");
	assert_int_equal(look(t, VIEW("Trash"), SAVED + AFTER - 1, &arena).n, 0);
	found = look(t, VIEW("Trash"), SAVED + AFTER, &arena);
	assert_int_equal(found.n, 1);
	assert_int_equal(found.messages, 2);
	assert_int_equal(found.uids[0].first, 1);
	assert_int_equal(found.uids[0].last, 2);
	arena_finish(&arena);
}

/* Time spent in Trash before expiry was enabled does not count. */
static void what_was_there_before_has_the_whole_time(void **state)
{
	struct box_test *t = *state;
	struct expired found;
	struct arena arena;

	arena_init(&arena);
	assert_int_equal(named(t, OP_CREATE, VIEW("Trash"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("Trash"), 0, NULL, "one"), FAIL_NONE);
	found = look(t, VIEW("Trash"), SAVED + 1000000, &arena);
	assert_int_equal(found.since, 0);
	assert_int_equal(found.n, 0);
	begin(t, VIEW("Trash"), "1733287159");
	found = look(t, VIEW("Trash"), SAVED + 1000000 + AFTER - 1, &arena);
	assert_int_equal(found.since, SAVED + 1000000);
	assert_int_equal(found.n, 0);
	assert_int_equal(look(t, VIEW("Trash"), SAVED + 1000000 + AFTER, &arena).messages, 1);
	arena_finish(&arena);
}

static void the_last_rule_for_a_mailbox_counts(void **state)
{
	struct expiry_rule rules[] = { { VIEW_NONE, SPECIAL_TRASH, 10 },
				       { VIEW("News"), SPECIAL_NONE, 20 },
				       { VIEW_NONE, SPECIAL_JUNK, 30 },
				       { VIEW_NONE, SPECIAL_JUNK, 0 } };
	const struct expiry e = { rules, 4 };

	(void)state;
	assert_int_equal(expiry_of(&e, &(struct mailbox_info){ .name = VIEW("Bin"), .special_use = SPECIAL_TRASH }),
			 10);
	assert_int_equal(expiry_of(&e, &(struct mailbox_info){ .name = VIEW("Trash") }), 0);
	assert_int_equal(expiry_of(&e, &(struct mailbox_info){ .name = VIEW("Trash/News") }), 0);
	assert_int_equal(expiry_of(&e, &(struct mailbox_info){ .name = VIEW("News") }), 20);
	assert_int_equal(expiry_of(&e, &(struct mailbox_info){ .name = VIEW("Junk"), .special_use = SPECIAL_JUNK }), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_rule_may_have_decomposed_accents),
		cmocka_unit_test_setup_teardown(a_message_goes_so_long_after_it_came, setup, teardown),
		cmocka_unit_test_setup_teardown(what_was_there_before_has_the_whole_time, setup, teardown),
		cmocka_unit_test(the_last_rule_for_a_mailbox_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
