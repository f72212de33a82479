/* (H1) Which bodies a thin node may drop, given what a server has confirmed. */
#include "mailbox/parts.h"
#include "node/jobs/thinning_list.h"
#include "objstore/promise.h"
#include "tests/unit/box_help.h"

#include "lib/base/banned.h"

#define INBOX    VIEW("INBOX")
#define HEAD_LEN 4u /* bytes of a message's first piece */

static int setup_thin(void **state)
{
	struct box_test *t;

	setup(state);
	t = *state;
	assert_int_equal(objstore_begin_promises(t->store->store, NULL), FAIL_NONE);
	assert_int_equal(apply(t, op_create(OP_FIRST)), FAIL_NONE);
	return 0;
}

/* Appends a message of two pieces. */
static void append_in_parts(struct box_test *t, const char *text)
{
	const struct parts_range rest = { .at = HEAD_LEN, .len = strlen(text) - HEAD_LEN };
	struct op *op = op_create(OP_APPEND);

	op->name = INBOX;
	op_add_message(op, blob_create(view_str(text)), 1000, 0, NULL, 0);
	op->messages[0].parts = parts_create(view_str(text), &rest, 1);
	assert_int_equal(apply(t, op), FAIL_NONE);
}

/* Drops all that may go.  `confirmed`: a state of a@example.org, or NULL. */
static void evict_all(struct box_test *t, const struct oid *confirmed)
{
	char ref[] = OBJSTORE_MAIL "a@example.org";
	struct confirmed_state states[] = { { ref, confirmed ? *confirmed : (struct oid){ { 0 } } } };
	struct hold_policy policy;
	struct thinning_list list = { t->store->store, &policy, 2000, states, confirmed ? 1 : 0 };
	const struct eviction_order order = { .list = thinning_list_bodies, .ctx = &list };
	struct eviction_result result;

	hold_policy_init(&policy);
	objstore_set_bound(list.store, 1);
	assert_int_equal(objstore_evict(list.store, &order, &result, NULL), FAIL_NONE);
}

static bool has(struct box_test *t, const char *text)
{
	struct oid id = object_id(OBJECT_BLOB, view_str(text));

	return objstore_has(t->store->store, &id);
}

static void nothing_goes_without_a_confirmation(void **state)
{
	struct box_test *t = *state;
	const struct oid unknown = { { 1 } };

	assert_int_equal(append(t, INBOX, 0, NULL, "whole"), FAIL_NONE);
	append_in_parts(t, "one attachment");
	evict_all(t, NULL);
	evict_all(t, &unknown);
	assert_true(has(t, "whole") && has(t, "one ") && has(t, "attachment"));
	evict_all(t, home_commit(t->home));
	assert_false(has(t, "whole") || has(t, "one ") || has(t, "attachment"));
}

static void a_body_stays_if_a_later_message_shares_it(void **state)
{
	struct box_test *t = *state;
	struct oid confirmed;

	assert_int_equal(append(t, INBOX, 0, NULL, "twice"), FAIL_NONE);
	assert_int_equal(append(t, INBOX, 0, NULL, "flagged"), FAIL_NONE);
	append_in_parts(t, "old attachment");
	confirmed = *home_commit(t->home);
	assert_int_equal(append(t, VIEW("Sent"), 0, NULL, "twice"), FAIL_NONE);
	assert_int_equal(flag(t, INBOX, 2, 2, FLAGS_ADD, FLAG_SEEN, NULL), FAIL_NONE);
	append_in_parts(t, "new attachment");
	evict_all(t, &confirmed);
	assert_true(has(t, "twice") && has(t, "new ") && has(t, "attachment"));
	assert_false(has(t, "flagged") || has(t, "old "));
}

static void a_body_stays_if_an_unconfirmed_account_shares_it(void **state)
{
	struct box_test *t = *state;
	struct oid confirmed;

	append_in_parts(t, "ada attachment");
	confirmed = *home_commit(t->home);
	home_unref(&t->home);
	t->home = home_empty();
	home_ref_name(VIEW("b@example.org"), t->ref);
	assert_int_equal(apply(t, op_create(OP_FIRST)), FAIL_NONE);
	assert_int_equal(append(t, INBOX, 0, NULL, "attachment"), FAIL_NONE);
	evict_all(t, &confirmed);
	assert_true(has(t, "attachment"));
	assert_false(has(t, "ada "));
}

static void the_bodies_of_a_deleted_mailbox_go_too(void **state)
{
	struct box_test *t = *state;
	struct op *op = op_create(OP_DELETE);

	assert_int_equal(named(t, OP_CREATE, VIEW("Old"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("Old"), 0, NULL, "deleted"), FAIL_NONE);
	op->name = VIEW("Old");
	op->on = true;
	assert_int_equal(apply(t, op), FAIL_NONE);
	evict_all(t, NULL);
	assert_true(has(t, "deleted"));
	evict_all(t, home_commit(t->home));
	assert_false(has(t, "deleted"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup_thin, teardown)
	const struct CMUnitTest tests[] = {
		TEST(nothing_goes_without_a_confirmation),
		TEST(a_body_stays_if_a_later_message_shares_it),
		TEST(a_body_stays_if_an_unconfirmed_account_shares_it),
		TEST(the_bodies_of_a_deleted_mailbox_go_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
