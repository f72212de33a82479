/* Merging tables, UIDs after a restore, and imported mail. */
#include "tests/unit/merge_help.h"

#include "mailbox/renew.h"
#include "mailbox/state.h"
#include "tests/merge/tables.h"

#include "lib/base/banned.h"

/* Tables. ---------------------------------------------------------------------------------------------------------- */

static void edit(struct merge_test *t, unsigned node, const struct table_edit *e)
{
	struct change *c = change_create();
	struct home *next = table_edit(t->nodes[node], &t->memory.source, node, e, c);

	keep_change(t, c);
	home_unref(&t->nodes[node]);
	t->nodes[node] = next;
}

static void set_line(struct merge_test *t, unsigned node, const char *name, const char *key, const char *value)
{
	edit(t, node, &(struct table_edit){ ".queue", name, key, value, NULL });
}

static void remove_record(struct merge_test *t, unsigned node, const char *name)
{
	edit(t, node, &(struct table_edit){ ".queue", name, NULL, NULL, NULL });
}

static void assert_table(struct merge_test *t, unsigned node, const char *table, const char *expected)
{
	struct buf b;

	buf_init(&b, TREE_LEN_MAX);
	table_tell(t->nodes[node], &t->memory.source, table, &b);
	buf_putc(&b, '\0');
	assert_string_equal(b.at, expected);
	buf_finish(&b);
}

static uint32_t uidvalidity(struct merge_test *t, unsigned node, const char *name)
{
	return mailbox_info(box(t, node, name))->uidvalidity;
}

static void renew(struct merge_test *t, unsigned node, bool skips)
{
	struct change *c = change_create();
	struct renewal by = {
		.lane = node, .time = 1732287200, .user = VIEW("a@example.org"), .node = VIEW("north"), .skips = skips
	};
	struct home *next;

	assert_int_equal(home_renew(t->nodes[node], &t->memory.source, &by, &next, c, &t->why), FAIL_NONE);
	keep_change(t, c);
	home_unref(&t->nodes[node]);
	t->nodes[node] = next;
}

/* For an account in which only one node assigned UIDs. */
static void after_an_old_copy_no_uid_and_no_modseq_comes_again(void **state)
{
	struct home_beginning from = { { 1, 0 }, 1732287159, false, 2 };
	struct merge_test *t = *state;
	struct change *c = change_create();
	uint32_t was;
	uint64_t seen;

	home_unref(&t->nodes[0]);
	home_unref(&t->nodes[1]);
	home_first(VIEW("a@example.org"), &from, &t->nodes[0], c);
	keep_change(t, c);
	deliver(t, 0, "INBOX", "one");
	deliver(t, 0, "INBOX", "two");
	t->nodes[1] = home_ref(t->nodes[0]);
	was = uidvalidity(t, 0, "INBOX");
	for (unsigned i = 0; i < 600; i++) /* into blocks of each lane */
		deliver(t, 0, "INBOX", "since the copy");
	seen = home_modseq(t->nodes[0]);
	renew(t, 1, true);
	assert_box(t, 1, "INBOX", "1: 2:");
	assert_int_equal(uidvalidity(t, 1, "INBOX"), was);
	deliver(t, 1, "INBOX", "three");
	assert_box(t, 1, "INBOX", "1: 2: 1048608:");
	assert_true(home_modseq(t->nodes[1]) > seen);
	assert_false(home_covers(t->nodes[1], seen));
}

/* The account is read back from its commit after each op. */
static void every_op_keeps_tables(void **state)
{
	struct merge_test *t = *state;
	struct uid_range all = { 1, 100 };
	struct op *op;

	edit(t, 0, &(struct table_edit){ ".queue", "one", "to", "b@example.net", "Subject: waits" });
	edit(t, 0, &(struct table_edit){ ".a", "1", "x", "y", NULL });      /* before ".home" … */
	edit(t, 0, &(struct table_edit){ ".home-2", "1", "x", "y", NULL }); /* … and directly after it */
	for (int kind = OP_DELIVER; kind <= OP_SHARE; kind++) {
		struct home *read = NULL;

		if (kind == OP_FIRST) /* creates an account */
			continue;
		deliver(t, 0, "INBOX", "one");
		(void)named(t, 0, OP_CREATE, "-old", "");
		op = op_of((enum op_kind)kind, kind == OP_CREATE                        ? "new"
					       : kind == OP_DELETE || kind == OP_RENAME ? "-old"
											: "INBOX");
		if (kind == OP_DELIVER || kind == OP_APPEND)
			op_add_message(op, blob_create(VIEW("two")), 1000, 0, NULL, 0);
		op->uids = &all;
		op->n_uids = 1;
		op->flags = FLAG_DELETED;
		op->target = kind == OP_RENAME ? VIEW("%b") : VIEW("Sent");
		op->value = VIEW("on");
		op->on = true;
		assert_int_equal(apply(t, 0, op), FAIL_NONE);
		if (kind == OP_SHARE)
			renew(t, 0, false);
		assert_int_equal(home_load(&t->memory.source, home_commit(t->nodes[0]), &read, &t->why), FAIL_NONE);
		home_unref(&t->nodes[0]);
		t->nodes[0] = read;
		assert_table(t, 0, ".queue", "one to=b@example.net [Subject: waits]");
		assert_table(t, 0, ".a", "1 x=y");
		assert_table(t, 0, ".home-2", "1 x=y");
	}
}

static void a_table_that_one_side_has_comes_to_all(void **state)
{
	struct merge_test *t = *state;

	edit(t, 0, &(struct table_edit){ ".queue", "one", "to", "b@example.net", "Subject: waits" });
	edit(t, 2, &(struct table_edit){ ".filters", "main", "on", "yes", NULL });
	deliver(t, 1, "INBOX", "meanwhile");
	heal(t);
	assert_table(t, 3, ".queue", "one to=b@example.net [Subject: waits]");
	assert_table(t, 3, ".filters", "main on=yes");
}

static void a_record_goes_if_the_other_side_removed_it(void **state) /* D1 */
{
	struct merge_test *t = *state;

	set_line(t, 0, "old", "to", "b");
	set_line(t, 0, "changed", "to", "b");
	hear(t, 1, 0);
	remove_record(t, 0, "old");
	remove_record(t, 0, "changed");
	set_line(t, 1, "new", "to", "c");
	set_line(t, 1, "changed", "to", "c");
	heal(t);
	assert_table(t, 0, ".queue", "new to=c");
	remove_record(t, 2, "new");
	deliver(t, 0, "INBOX", "meanwhile");
	heal(t);
	assert_table(t, 0, ".queue", "");
	assert_int_equal(t->nodes[0]->n_tables, 0);
}

static void lines_of_a_record_merge_by_themselves(void **state) /* D1, D2 */
{
	struct merge_test *t = *state;

	set_line(t, 0, "one", "tries", "1");
	set_line(t, 0, "one", "each-recipient", "b");
	hear(t, 1, 0);
	set_line(t, 0, "one", "tries", "2");
	set_line(t, 0, "one", "each-recipient", "c");
	set_line(t, 1, "one", "each-recipient", "d");
	set_line(t, 1, "one", "next", "noon");
	set_line(t, 1, "one", "tries", "3");
	heal(t);
	assert_table(t, 0, ".queue", "one each-recipient=b each-recipient=c each-recipient=d next=noon tries=3");
}

static void records_of_one_name_become_one(void **state) /* D3 */
{
	struct merge_test *t = *state;

	edit(t, 0, &(struct table_edit){ ".queue", "one", "a", "1", "octets of the first" });
	deliver(t, 1, "INBOX", "so that its clock is ahead");
	edit(t, 1, &(struct table_edit){ ".queue", "one", "b", "2", "octets of the second" });
	heal(t);
	assert_table(t, 0, ".queue", "one a=1 b=2 [octets of the second]");
	remove_record(t, 0, "one");
	set_line(t, 0, "one", "c", "3");
	set_line(t, 1, "one", "a", "4");
	heal(t);
	assert_table(t, 0, ".queue", "one a=4 c=3"); /* recreated there: only what is new here is added */
}

static void too_many_records_are_refused_in_words(void **state)
{
	struct merge_test *t = *state;

	for (unsigned node = 0; node < 2; node++) {
		struct change *c = change_create();
		struct record *r = record_create(VIEW_NONE, 1, (struct stamp){ 2, node });
		struct oid blob = change_add(c, OBJECT_BLOB, r->text), tree;
		struct buf b;

		buf_init(&b, TREE_LEN_MAX);
		for (unsigned i = 0; i <= TABLE_RECORDS_MAX / 2; i++) {
			char name[16];

			snprintf(name, sizeof(name), "%u-%05u", node, i);
			tree_put(&b, &(struct tree_entry){ false, view_str(name), blob });
		}
		tree = change_add(c, OBJECT_TREE, buf_view(&b));
		buf_finish(&b);
		record_unref(&r);
		keep_change(t, c);
		deliver(t, node, "INBOX", "so that the clock is past it");
		assert_true(home_add_table(t->nodes[node], VIEW(".queue"), &tree));
		deliver(t, node, "INBOX", "writes it");
	}
	{
		struct change *c = change_create();
		struct home *out = NULL;

		assert_int_equal(home_join(t->nodes[0], t->nodes[1], &t->memory.source, &out, c, &t->report, &t->why),
				 FAIL_REFUSED);
		assert_string_equal(t->why.text, "the merge would leave more than 16384 records in .queue");
		assert_int_equal(c->n_objects, 0);
		change_destroy(&c);
	}
}

static void names_that_no_table_may_have_are_refused(void **state)
{
	static const char *const names[] = {
		".", ".home", ".git", ".gitmodules", ".Queue", ".a/b", ".a_b", "queue", ""
	};
	struct merge_test *t = *state;
	struct oid tree = { { 1 } };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		assert_false(home_add_table(t->nodes[0], view_str(names[i]), &tree));
	assert_true(home_add_table(t->nodes[0], VIEW(".queue"), &tree));
	assert_false(home_add_table(t->nodes[0], VIEW(".queue"), &tree));
	assert_false(home_add_table(t->nodes[0], VIEW(".queue-2"), &tree)); /* git sorts it earlier */
}

static void a_clock_that_nobody_made_is_refused(void **state)
{
	struct merge_test *t = *state;
	struct home *out = NULL, *hostile = home_copy(t->nodes[0]);
	struct change *c = change_create();
	struct join_report report;

	hostile->clock = JOIN_CLOCK_MAX + 1;
	assert_int_equal(home_join(hostile, t->nodes[1], &t->memory.source, &out, c, &report, &t->why), FAIL_REFUSED);
	assert_int_equal(home_join(t->nodes[1], hostile, &t->memory.source, &out, c, &report, &t->why), FAIL_REFUSED);
	home_unref(&hostile);
	change_destroy(&c);
}

static void what_is_missing_is_asked_for_and_nothing_is_done(void **state)
{
	struct merge_test *t = *state;
	struct home *cold[2] = { NULL, NULL }, *out = NULL, *joined;
	struct change *c = change_create();
	struct join_report report;
	unsigned again = 0;
	enum fail f;

	deliver(t, 0, "INBOX", "here");
	deliver(t, 1, "INBOX", "there");
	assert_int_equal(named(t, 1, OP_CREATE, "A", ""), FAIL_NONE);
	set_line(t, 0, "one", "to", "b");
	set_line(t, 0, "two", "to", "c");
	set_line(t, 1, "one", "to", "d");
	joined = join_of(t, t->nodes[0], t->nodes[1]);
	for (unsigned i = 0; i < 2; i++)
		assert_int_equal(home_load(&t->memory.source, home_commit(t->nodes[i]), &cold[i], &t->why), FAIL_NONE);
	t->memory.cold = true;
	while ((f = home_join(cold[0], cold[1], &t->memory.source, &out, c, &report, &t->why)) == FAIL_AGAIN) {
		assert_int_equal(c->n_objects, 0);
		assert_true(again++ < 50);
	}
	assert_int_equal(f, FAIL_NONE);
	assert_true(again > 0);
	assert_true(oid_equal(home_commit(out), home_commit(joined)));
	home_unref(&out);
	home_unref(&joined);
	home_unref(&cold[0]);
	home_unref(&cold[1]);
	change_destroy(&c);
}

/* Imported mail. --------------------------------------------------------------------------------------------------- */

#define OLD_UIDVALIDITY 1500000000u

/* Imports messages with these source UIDs into a mailbox that has always been empty. */
static enum fail import(struct merge_test *t, unsigned node, const char *name, uint32_t one, uint32_t two)
{
	struct op *op = op_of(OP_IMPORT, name);
	const uint32_t uids[] = { one, two };

	op->on = true;
	op->old.uidvalidity = OLD_UIDVALIDITY;
	op->old.uidnext = two + 10;
	op->old.first_here = 1732287159;
	for (unsigned i = 0; i < 2; i++) {
		struct op_arrival a = { .uid = uids[i], .date = 1000, .size = 3, .flags = i ? 0 : FLAG_SEEN };

		a.blob = object_id(OBJECT_BLOB, view_of(&uids[i], sizeof(uids[i])));
		memcpy(a.guid.at, a.blob.at, GUID_LEN);
		op_add_arrival(op, &a);
	}
	return apply(t, node, op);
}

static void imported_mail_keeps_its_uids_on_all_nodes(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(import(t, 1, "INBOX", 3, 700), FAIL_NONE);
	assert_box(t, 1, "INBOX", "3:S 700:");
	heal(t);
	assert_box(t, 0, "INBOX", "3:S 700:");
	assert_int_equal(uidvalidity(t, 0, "INBOX"), OLD_UIDVALIDITY);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->uidnext, 710);
	deliver(t, 1, "INBOX", "later");
	assert_box(t, 1, "INBOX", "3:S 700: 1056:"); /* the next of its lane */
	assert_int_equal(import(t, 1, "INBOX", 3, 700), FAIL_EXISTS);
}

static void mail_that_came_into_the_empty_mailbox_meanwhile_joins_the_imported_mail(void **state)
{
	struct merge_test *t = *state;

	heal(t);
	deliver(t, 0, "INBOX", "meanwhile");
	deliver(t, 2, "INBOX", "elsewhere");
	assert_int_equal(import(t, 1, "INBOX", 1, 2), FAIL_NONE);
	heal(t);
	assert_box(t, 0, "INBOX", "1:S 2: 2w");
	assert_int_equal(apply(t, 1, op_of(OP_SETTLE, "INBOX")), FAIL_NONE);
	heal(t);
	assert_int_equal(mailbox_info(box(t, 3, "INBOX"))->messages, 4);
	assert_int_equal(uidvalidity(t, 3, "INBOX"), OLD_UIDVALIDITY);
}

static void one_source_that_two_nodes_import_comes_once(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(import(t, 1, "Work", 3, 700), FAIL_NONE);
	assert_int_equal(import(t, 2, "Work", 3, 700), FAIL_NONE);
	heal(t);
	assert_box(t, 0, "Work", "3:S 700:");
	assert_int_equal(uidvalidity(t, 0, "Work"), OLD_UIDVALIDITY);
}

static void an_old_uidvalidity_comes_once_to_a_name(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(import(t, 0, "Work", 3, 700), FAIL_NONE);
	assert_int_equal(named(t, 0, OP_DELETE, "Work", ""), FAIL_NONE);
	assert_int_equal(import(t, 0, "Work", 3, 701), FAIL_NONE);
	assert_box(t, 0, "Work", "3:S 701:");
	assert_true(uidvalidity(t, 0, "Work") > OLD_UIDVALIDITY);
	assert_int_equal(import(t, 0, "Other", 3, 701), FAIL_NONE);
	assert_int_equal(uidvalidity(t, 0, "Other"), OLD_UIDVALIDITY);
}

static void a_uidvalidity_that_is_not_adopted_differs_from_the_old_one(void **state)
{
	struct merge_test *t = *state;
	struct op *op = op_of(OP_IMPORT, "Work");
	uint32_t next;

	assert_int_equal(named(t, 0, OP_CREATE, "Work", ""), FAIL_NONE);
	next = uidvalidity(t, 0, "Work") + LANES;
	op->on = true;
	op->old.uidvalidity = next;
	assert_int_equal(apply(t, 0, op), FAIL_NONE);
	assert_int_equal(uidvalidity(t, 0, "Work"), next + LANES);
}

static void a_later_import_makes_the_writer_avoid_the_old_uids(void **state)
{
	struct merge_test *t = *state;
	struct op *op = op_of(OP_IMPORT, "INBOX");
	struct op_arrival a = { .uid = 1060, .size = 3, .guid.at = { 1 }, .blob = object_id(OBJECT_BLOB, VIEW("new")) };

	assert_int_equal(import(t, 1, "INBOX", 3, 700), FAIL_NONE);
	heal(t);
	deliver(t, 1, "INBOX", "meanwhile");
	op->old.uidvalidity = OLD_UIDVALIDITY;
	op->old.uidnext = 2400;
	op_add_arrival(op, &a);
	t->reachable = 1u << 1;
	assert_int_equal(apply(t, 0, op), FAIL_NONE);
	heal(t);
	assert_box(t, 1, "INBOX", "3:S 700: 2w");
	assert_int_equal(apply(t, 1, op_of(OP_SETTLE, "INBOX")), FAIL_NONE);
	assert_box(t, 1, "INBOX", "3:S 700: 102432: 102433:");
}

int main(void)
{
#define CLAIM(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		CLAIM(after_an_old_copy_no_uid_and_no_modseq_comes_again),
		CLAIM(every_op_keeps_tables),
		CLAIM(a_table_that_one_side_has_comes_to_all),
		CLAIM(a_record_goes_if_the_other_side_removed_it),
		CLAIM(lines_of_a_record_merge_by_themselves),
		CLAIM(records_of_one_name_become_one),
		CLAIM(too_many_records_are_refused_in_words),
		CLAIM(names_that_no_table_may_have_are_refused),
		CLAIM(a_clock_that_nobody_made_is_refused),
		CLAIM(what_is_missing_is_asked_for_and_nothing_is_done),
		CLAIM(imported_mail_keeps_its_uids_on_all_nodes),
		CLAIM(mail_that_came_into_the_empty_mailbox_meanwhile_joins_the_imported_mail),
		CLAIM(one_source_that_two_nodes_import_comes_once),
		CLAIM(an_old_uidvalidity_comes_once_to_a_name),
		CLAIM(a_uidvalidity_that_is_not_adopted_differs_from_the_old_one),
		CLAIM(a_later_import_makes_the_writer_avoid_the_old_uids),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
