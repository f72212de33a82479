/* Mailbox ACLs: who has access besides the owner, and that no merge exposes private mail. */
#include "mailbox/acl.h"

#include "mailbox/nodes.h"
#include "mailbox/state.h"
#include "merge/merge.h"
#include "tests/merge/memory.h"
#include "tests/unit/unit.h"

#include "lib/base/banned.h"

#define NOW 1732287160

enum { NORTH, SOUTH, EAST, NODES };

struct acl_test {
	struct memory memory;
	struct home *nodes[NODES]; /* node i uses lane i */
	uint64_t ops;
};

static const struct acl_person bob = { { (const uint8_t *)"bob@example.org", 15 }, NOW - 100 };

static int setup(void **state)
{
	struct acl_test *t = mem_zalloc(sizeof(*t));

	memory_init(&t->memory);
	for (unsigned i = 0; i < NODES; i++) {
		struct change *c = change_create();

		home_first(VIEW("a@example.org"), &(struct home_beginning){ { 1, 0 }, NOW - 1000, true, FORMAT_MAX },
			   &t->nodes[i], c);
		memory_take(&t->memory, c);
		change_destroy(&c);
	}
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct acl_test *t = *state;

	for (unsigned i = 0; i < NODES; i++)
		home_unref(&t->nodes[i]);
	memory_finish(&t->memory);
	mem_free(t);
	return 0;
}

static void apply(struct acl_test *t, unsigned node, struct op *op)
{
	struct change *c = change_create();
	struct op_result result;
	struct failure why;
	struct home *next;

	op->time = NOW + (int64_t)t->ops++;
	op->author = VIEW("a@example.org");
	op->node = VIEW("north");
	op->lane = op->writer = node;
	memcpy(op->seed.at, &t->ops, sizeof(t->ops));
	if (home_apply(t->nodes[node], &t->memory.source, op, &next, c, &result, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	arena_finish(&result.arena);
	home_unref(&t->nodes[node]);
	t->nodes[node] = next;
	memory_take(&t->memory, c);
	change_destroy(&c);
	op_unref(&op);
}

static void change(struct acl_test *t, unsigned node, enum op_kind kind, const char *name)
{
	struct op *op = op_create(kind);

	op->name = view_str(name);
	op->value = kind == OP_SETTING ? VIEW("on") : VIEW_NONE;
	apply(t, node, op);
}

static void hear(struct acl_test *t, unsigned node, unsigned from)
{
	struct change *c = change_create();
	struct join_report report;
	struct failure why;
	struct home *joined;

	if (home_join(t->nodes[node], t->nodes[from], &t->memory.source, &joined, c, &report, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	memory_take(&t->memory, c);
	change_destroy(&c);
	home_unref(&t->nodes[node]);
	t->nodes[node] = joined;
}

static struct guid id_of(struct acl_test *t, unsigned node, const char *name)
{
	struct mailbox *m = NULL;

	assert_int_equal(home_find(t->nodes[node], &t->memory.source, view_str(name), &m, NULL), FAIL_NONE);
	return mailbox_info(m)->id;
}

static void grant(struct acl_test *t, unsigned node, const char *name, unsigned rights)
{
	struct guid id = id_of(t, node, name);

	apply(t, node, acl_op_grant(t->nodes[node], &id, &bob, rights, NOW));
}

static void take_away(struct acl_test *t, unsigned node, const char *name)
{
	struct guid id = id_of(t, node, name), seed = { { 0 } };

	memcpy(seed.at, &t->ops, sizeof(t->ops));
	apply(t, node, acl_op_revoke(&id, bob.name, &seed));
}

static unsigned rights(struct acl_test *t, unsigned node, const char *name)
{
	struct guid id = id_of(t, node, name);

	return acl_rights(t->nodes[node], &id, &bob);
}

static void letters_are_rights(void **state)
{
	static const struct {
		const char *letters, *told;
	} good[] = { { "", "" },     { "lr", "lr" }, { "rl", "lr" },   { "c", "kxc" },
		     { "d", "ted" }, { "x", "xc" },  { "swp", "swp" }, { "lrswicda", "lrswikxteacd" } };
	static const char *const bad[] = { "q", "L", "l r", "0", "-l" };
	struct buf told;
	unsigned read;

	(void)state;
	buf_init(&told, 100);
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		assert_true(acl_read_rights(view_str(good[i].letters), &read));
		buf_clear(&told);
		acl_put_rights(&told, read);
		assert_true(view_equal(buf_view(&told), view_str(good[i].told)));
	}
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_false(acl_read_rights(view_str(bad[i]), &read));
	buf_finish(&told);
}

static void a_grant_holds_until_it_is_taken_away(void **state)
{
	struct acl_test *t = *state;

	assert_int_equal(rights(t, NORTH, "Sent"), 0);
	grant(t, NORTH, "Sent", ACL_LOOKUP | ACL_READ);
	assert_int_equal(rights(t, NORTH, "Sent"), ACL_LOOKUP | ACL_READ);
	assert_int_equal(rights(t, NORTH, "Trash"), 0);
	assert_true(acl_shares_any(t->nodes[NORTH], &bob));
	take_away(t, NORTH, "Sent");
	assert_int_equal(rights(t, NORTH, "Sent"), 0);
	assert_false(acl_shares_any(t->nodes[NORTH], &bob));
	grant(t, NORTH, "Sent", ACL_LOOKUP);
	assert_int_equal(rights(t, NORTH, "Sent"), ACL_LOOKUP);
}

static void another_person_of_that_name_has_no_rights(void **state)
{
	const struct acl_person newer = { bob.name, NOW + 1000 };
	struct acl_test *t = *state;
	struct guid id = id_of(t, NORTH, "Sent");

	grant(t, NORTH, "Sent", ACL_READ);
	assert_int_equal(acl_rights(t->nodes[NORTH], &id, &newer), 0);
	apply(t, NORTH, acl_op_grant(t->nodes[NORTH], &id, &newer, ACL_READ, NOW)); /* a clock that is behind */
	assert_int_equal(acl_rights(t->nodes[NORTH], &id, &newer), ACL_READ);
}

static void private_mail_that_joins_a_shared_mailbox_closes_it(void **state)
{
	struct acl_test *t = *state;

	change(t, NORTH, OP_CREATE, "work");
	grant(t, NORTH, "work", ACL_READ);
	change(t, SOUTH, OP_SETTING, "later"); /* makes the shared mailbox the older, which survives */
	change(t, SOUTH, OP_CREATE, "work");
	assert_int_equal(rights(t, NORTH, "work"), ACL_READ);
	hear(t, NORTH, SOUTH);
	assert_int_equal(rights(t, NORTH, "work"), 0);
	grant(t, NORTH, "work", ACL_READ); /* the owner can now see the merged contents */
	hear(t, SOUTH, NORTH);
	assert_int_equal(rights(t, SOUTH, "work"), ACL_READ);
}

/* The grant's stamp is newer than the merge's, but the granting node had not seen the merge. */
static void a_newer_grant_opens_no_mail_that_it_did_not_know_of(void **state)
{
	struct acl_test *t = *state;

	change(t, NORTH, OP_CREATE, "work");
	hear(t, EAST, NORTH);
	change(t, SOUTH, OP_SETTING, "later");
	change(t, SOUTH, OP_CREATE, "work");
	hear(t, NORTH, SOUTH);
	for (unsigned i = 0; i < 20; i++)
		change(t, EAST, i % 2 ? OP_DELETE : OP_CREATE, "x");
	grant(t, EAST, "work", ACL_READ);
	assert_true(home_clock(t->nodes[EAST]) > home_clock(t->nodes[NORTH]));
	hear(t, NORTH, EAST);
	assert_int_equal(rights(t, NORTH, "work"), 0);
}

static void a_removal_holds_against_grants_that_did_not_know_of_it(void **state)
{
	struct acl_test *t = *state;

	grant(t, NORTH, "Sent", ACL_READ);
	hear(t, SOUTH, NORTH);
	take_away(t, NORTH, "Sent");
	grant(t, SOUTH, "Sent", ACL_LOOKUP);
	grant(t, SOUTH, "Sent", ACL_READ | ACL_SEEN); /* newer than the removal */
	hear(t, SOUTH, NORTH);
	assert_int_equal(rights(t, SOUTH, "Sent"), 0);
}

/* One node deletes the mailbox, which survives because of mail that only another node has. */
static void a_removal_holds_when_the_mailbox_comes_back(void **state)
{
	struct acl_test *t = *state;
	struct op *op = op_create(OP_APPEND);

	change(t, NORTH, OP_CREATE, "work");
	hear(t, SOUTH, NORTH);
	take_away(t, SOUTH, "work");
	grant(t, NORTH, "work", ACL_READ);
	op->name = VIEW("work");
	op_add_message(op, blob_create(VIEW("new")), NOW, 0, NULL, 0);
	apply(t, NORTH, op);
	hear(t, NORTH, SOUTH);
	assert_int_equal(rights(t, NORTH, "work"), 0);
	change(t, SOUTH, OP_DELETE, "work");
	hear(t, NORTH, SOUTH);
	assert_int_equal(rights(t, NORTH, "work"), 0);
}

static void rights_go_with_the_mailbox(void **state)
{
	struct acl_test *t = *state;

	change(t, NORTH, OP_CREATE, "work");
	grant(t, NORTH, "work", ACL_READ);
	assert_int_equal(acl_entries(t->nodes[NORTH]), 1);
	change(t, NORTH, OP_DELETE, "work");
	assert_int_equal(acl_entries(t->nodes[NORTH]), 0);
	change(t, NORTH, OP_CREATE, "work");
	assert_int_equal(rights(t, NORTH, "work"), 0);
}

static void new_mailboxes_have_the_rights_of_the_one_above(void **state)
{
	struct acl_test *t = *state;

	change(t, NORTH, OP_CREATE, "work");
	grant(t, NORTH, "work", ACL_READ);
	change(t, NORTH, OP_CREATE, "work/a/b");
	assert_int_equal(rights(t, NORTH, "work/a"), ACL_READ);
	assert_int_equal(rights(t, NORTH, "work/a/b"), ACL_READ);
	change(t, NORTH, OP_CREATE, "workshop");
	assert_int_equal(rights(t, NORTH, "workshop"), 0);
}

static void others_see_what_is_shared_and_an_empty_inbox(void **state)
{
	const struct guid empty = { { 1 } };
	struct acl_test *t = *state;
	struct home *view = NULL;
	struct mailbox *inbox = NULL;

	change(t, NORTH, OP_SETTING, "secret");
	grant(t, NORTH, "Sent", ACL_READ);
	assert_int_equal(acl_account_view(t->nodes[NORTH], &t->memory.source, &bob, ACL_READ, &empty, &view, NULL),
			 FAIL_NONE);
	assert_int_equal(home_mailboxes(view, ONLY_MAIL), 2);
	assert_true(view_equal(home_mailbox_name(view, 0), VIEW("INBOX")));
	assert_true(view_equal(home_mailbox_name(view, 1), VIEW("Sent")));
	assert_int_equal(home_mailbox(view, &t->memory.source, 0, &inbox, NULL), FAIL_NONE);
	assert_true(guid_equal(&mailbox_info(inbox)->id, &empty));
	assert_int_equal(home_subscriptions(view), 2);
	assert_int_equal(home_settings(view), 0);
	home_unref(&view);
	grant(t, NORTH, "INBOX", ACL_READ);
	assert_int_equal(acl_account_view(t->nodes[NORTH], &t->memory.source, &bob, ACL_READ, &empty, &view, NULL),
			 FAIL_NONE);
	assert_int_equal(home_mailbox(view, &t->memory.source, 0, &inbox, NULL), FAIL_NONE);
	assert_false(guid_equal(&mailbox_info(inbox)->id, &empty));
	home_unref(&view);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(letters_are_rights),
		cmocka_unit_test_setup_teardown(a_grant_holds_until_it_is_taken_away, setup, teardown),
		cmocka_unit_test_setup_teardown(another_person_of_that_name_has_no_rights, setup, teardown),
		cmocka_unit_test_setup_teardown(private_mail_that_joins_a_shared_mailbox_closes_it, setup, teardown),
		cmocka_unit_test_setup_teardown(a_newer_grant_opens_no_mail_that_it_did_not_know_of, setup, teardown),
		cmocka_unit_test_setup_teardown(a_removal_holds_against_grants_that_did_not_know_of_it, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_removal_holds_when_the_mailbox_comes_back, setup, teardown),
		cmocka_unit_test_setup_teardown(rights_go_with_the_mailbox, setup, teardown),
		cmocka_unit_test_setup_teardown(new_mailboxes_have_the_rights_of_the_one_above, setup, teardown),
		cmocka_unit_test_setup_teardown(others_see_what_is_shared_and_an_empty_inbox, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
