/* Accounts with many mailboxes: batches, and what a state inherits from the one before. */
#include "tests/unit/box_help.h"

#include "lib/base/banned.h"

#define MANY 300u

static void add(struct op **batch, enum op_kind kind, const char *name)
{
	assert_true(op_batch_add(batch, &(struct op_step){ .kind = kind, .name = view_str(name), .on = true }));
}

static void create_many(struct box_test *t)
{
	struct op *batch = NULL;
	char name[32];

	for (unsigned i = 0; i < MANY; i++) {
		(void)snprintf(name, sizeof(name), "d%u/f%u", i % 3, i * 7 % MANY);
		add(&batch, OP_SUBSCRIBE, name);
		add(&batch, OP_CREATE, name);
	}
	assert_int_equal(apply(t, batch), FAIL_NONE);
}

/* The order in memory, which was kept up to date, is that of the state as it is stored. */
static void assert_order(struct box_test *t)
{
	struct home *stored = NULL;

	assert_int_equal(home_load(&t->source, home_commit(t->home), &stored, NULL), FAIL_NONE);
	assert_int_equal(home_mailboxes(stored, ONLY_MAIL), home_mailboxes(t->home, ONLY_MAIL));
	for (unsigned i = 0; i < home_mailboxes(stored, ONLY_MAIL); i++)
		assert_true(view_equal(home_mailbox_name(stored, i), home_mailbox_name(t->home, i)));
	home_unref(&stored);
}

static void a_batch_is_one_commit_and_gives_each_mailbox_its_own_id(void **state)
{
	struct box_test *t = *state;
	struct mailbox *m, *found;

	create_many(t);
	assert_int_equal(home_clock(t->home), 1);
	reload(t);
	assert_int_equal(home_mailboxes(t->home, ONLY_MAIL), MANY + 3);
	assert_int_equal(home_subscriptions(t->home), MANY);
	for (unsigned i = 0; i < MANY + 3; i++)
		assert_int_equal(home_mailbox(t->home, &t->source, i, &m, NULL), FAIL_NONE);
	for (unsigned i = MANY + 3; i-- > 0;) {
		assert_int_equal(home_mailbox(t->home, &t->source, i, &m, NULL), FAIL_NONE);
		assert_int_equal(home_find_id(t->home, &t->source, &mailbox_info(m)->id, &found, NULL), FAIL_NONE);
		assert_ptr_equal(found, m);
	}
	assert_int_equal(sorted_count(&t->home->by_id), MANY + 3);
	assert_int_equal(home_find_id(t->home, &t->source, &(struct guid){ { 1 } }, &found, NULL), FAIL_NOTFOUND);
}

static void a_batch_in_which_all_steps_fail_makes_no_commit(void **state)
{
	struct box_test *t = *state;
	struct op *batch = NULL;

	create_many(t);
	add(&batch, OP_CREATE, "d0");
	add(&batch, OP_CREATE, "new//bad");
	add(&batch, OP_SUBSCRIBE, "d0/f0");
	assert_false(op_batch_add(&batch, &(struct op_step){ .kind = OP_DELETE, .name = VIEW("d0") }));
	assert_int_equal(apply(t, batch), FAIL_NONE);
	assert_int_equal(home_clock(t->home), 1);
}

static void the_order_of_names_follows_changes(void **state)
{
	struct box_test *t = *state;

	create_many(t);
	assert_order(t);
	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(named(t, OP_CREATE, VIEW("d1 x"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(named(t, OP_RENAME, VIEW("d2"), VIEW("A/b")), FAIL_NONE);
	assert_int_equal(named(t, OP_DELETE, VIEW("d1"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("d0"), 0, NULL, "text"), FAIL_NONE);
	assert_order(t);
	assert_true(home_has_children(t->home, VIEW("d1")));
	assert_true(home_has_children(t->home, VIEW("A")));
	assert_false(home_has_children(t->home, VIEW("d")));
	assert_false(home_has_children(t->home, VIEW("d2")));
	assert_false(home_has_children(t->home, VIEW("INBOX")));
}

static void replaced_lines_do_not_accumulate(void **state)
{
	struct box_test *t = *state;
	char value[200];

	for (unsigned i = 0; i < MANY; i++) {
		struct op *op = op_create(OP_SETTING);

		(void)snprintf(value, sizeof(value), "%0190u", i);
		op->name = VIEW("key");
		op->value = view_str(value);
		assert_int_equal(apply(t, op), FAIL_NONE);
		assert_true(view_equal(home_setting(t->home, VIEW("key")), view_str(value)));
		assert_in_range(t->home->text->arena.used, 0, 8192);
	}
}

struct counting_source {
	struct source source;
	unsigned reads;
};

static enum fail read_counted(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			      struct failure *why)
{
	((struct counting_source *)s)->reads++;
	return objstore_read(s->store, id, type, out, why);
}

static void loading_the_next_state_reads_only_what_changed(void **state)
{
	struct box_test *t = *state;
	struct counting_source counted = { .source = { .read = read_counted, .store = t->source.store } };
	struct home *was, *next = NULL;
	uint32_t messages = 0;

	create_many(t);
	was = home_ref(t->home);
	assert_int_equal(append(t, VIEW("d1"), 0, NULL, "text"), FAIL_NONE);
	assert_int_equal(named(t, OP_DELETE, VIEW("d0"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(home_load_after(&counted.source, home_commit(t->home), was, &next, NULL), FAIL_NONE);
	assert_int_equal(home_mailboxes(next, ONLY_MAIL), MANY + 2);
	for (unsigned i = 0; i < home_mailboxes(next, ONLY_MAIL); i++) {
		struct mailbox *m;

		assert_int_equal(home_mailbox(next, &counted.source, i, &m, NULL), FAIL_NONE);
		messages += mailbox_info(m)->messages;
	}
	assert_int_equal(messages, 1);
	assert_int_equal(counted.reads, 10); /* commit, root tree, .home, five shards; the tree and .mailbox of d1 */
	home_unref(&next);
	home_unref(&was);
}

static void put_record(struct box_test *t, const char *name, const char *edits)
{
	struct op *op = op_create(OP_RECORD);

	op->target = VIEW(".notes");
	op->name = view_str(name);
	op->edits = view_str(edits);
	assert_int_equal(apply(t, op), FAIL_NONE);
}

static void updating_a_table_reads_only_what_changed(void **state)
{
	struct box_test *t = *state;
	struct counting_source counted = { .source = { .read = read_counted, .store = t->source.store } };
	struct table_records records = { 0 };

	put_record(t, "a", "+key 1\n");
	put_record(t, "b", "+key 1\n");
	put_record(t, "c", "+key 1\n");
	put_record(t, "d", "+key 1\n");
	assert_int_equal(home_update_table(t->home, &t->source, VIEW(".notes"), &records, NULL), FAIL_NONE);
	put_record(t, "a", "");
	put_record(t, "c", "+key 2\n");
	assert_int_equal(home_update_table(t->home, &counted.source, VIEW(".notes"), &records, NULL), FAIL_NONE);
	assert_int_equal(counted.reads, 2); /* the tree, and c */
	assert_int_equal(records.n, 3);
	assert_true(view_equal(records.at[0]->name, VIEW("b")));
	assert_true(view_equal(record_value(records.at[1], "key"), VIEW("2")));
	table_records_finish(&records);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_batch_is_one_commit_and_gives_each_mailbox_its_own_id, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_batch_in_which_all_steps_fail_makes_no_commit, setup, teardown),
		cmocka_unit_test_setup_teardown(the_order_of_names_follows_changes, setup, teardown),
		cmocka_unit_test_setup_teardown(replaced_lines_do_not_accumulate, setup, teardown),
		cmocka_unit_test_setup_teardown(loading_the_next_state_reads_only_what_changed, setup, teardown),
		cmocka_unit_test_setup_teardown(updating_a_table_reads_only_what_changed, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
