/* Quotas (mailbox/quota.h): which limit applies, the usage, and whether a message fits. */
#include "tests/unit/box_help.h"

#include "mailbox/directory_state.h"
#include "mailbox/quota.h"

#include "lib/base/banned.h"

#define NOW 1795359399

struct limits {
	const char *storage, *messages;
};

static enum fail change(struct box_test *t, struct directory **d, enum directory_op_kind kind, const char *name,
			struct limits limits)
{
	const struct directory_op op = { .kind = kind,
					 .name = view_str(name),
					 .quota_storage = limits.storage ? view_str(limits.storage) : VIEW_NONE,
					 .quota_messages = limits.messages ? view_str(limits.messages) : VIEW_NONE,
					 .time = NOW,
					 .node = VIEW("mail.example.org") };
	struct directory *next;
	enum fail f = directory_change(*d, t->store->store, &op, &next, &t->why);

	if (f != FAIL_NONE)
		return f;
	directory_unref(d);
	*d = next;
	return FAIL_NONE;
}

static void assert_quota(const struct directory *d, const char *user, uint64_t octets, uint64_t messages)
{
	struct quota limit = directory_quota(d, view_str(user));

	assert_int_equal(limit.octets, octets);
	assert_int_equal(limit.messages, messages);
}

static void a_user_has_a_limit_of_their_own_or_the_domains(void **state)
{
	struct box_test *t = *state;
	struct directory *d = directory_empty(), *again;

	assert_int_equal(change(t, &d, DIRECTORY_DOMAIN_ADD, "example.org", (struct limits){ 0 }), FAIL_NONE);
	assert_int_equal(change(t, &d, DIRECTORY_USER_ADD, "ada@example.org", (struct limits){ 0 }), FAIL_NONE);
	assert_int_equal(change(t, &d, DIRECTORY_USER_ADD, "bob@example.org", (struct limits){ 0 }), FAIL_NONE);
	assert_quota(d, "ada@example.org", QUOTA_NONE, QUOTA_NONE);

	assert_int_equal(change(t, &d, DIRECTORY_DOMAIN_SET, "Example.ORG", (struct limits){ "5000", NULL }),
			 FAIL_NONE);
	assert_int_equal(change(t, &d, DIRECTORY_USER_SET, "Ada", (struct limits){ "7000", "10" }), FAIL_NONE);
	assert_quota(d, "ada@example.org", 7000, 10);
	assert_quota(d, "bob@example.org", 5000, QUOTA_NONE);
	assert_int_equal(change(t, &d, DIRECTORY_USER_SET, "ada", (struct limits){ "none", NULL }), FAIL_NONE);
	assert_quota(d, "ada@example.org", QUOTA_NONE, 10);
	assert_int_equal(directory_load(t->store->store, &again, &t->why), FAIL_NONE);
	assert_quota(again, "ada@example.org", QUOTA_NONE, 10);
	directory_unref(&again);
	assert_int_equal(change(t, &d, DIRECTORY_USER_SET, "ada", (struct limits){ "default", "default" }), FAIL_NONE);
	assert_quota(d, "ada@example.org", 5000, QUOTA_NONE);

	assert_int_equal(change(t, &d, DIRECTORY_USER_SET, "eve", (struct limits){ "1", NULL }), FAIL_NOTFOUND);
	assert_int_equal(change(t, &d, DIRECTORY_DOMAIN_SET, "example.net", (struct limits){ "1", NULL }),
			 FAIL_NOTFOUND);
	assert_int_equal(change(t, &d, DIRECTORY_USER_SET, "ada", (struct limits){ "0", NULL }), FAIL_REFUSED);
	assert_int_equal(change(t, &d, DIRECTORY_USER_SET, "ada", (struct limits){ NULL, "many" }), FAIL_REFUSED);
	directory_unref(&d);
}

static void a_limit_that_does_not_fit_into_the_record_is_refused(void **state)
{
	struct box_test *t = *state;
	struct directory *d = directory_empty();
	struct record *user;
	struct buf padding;

	assert_int_equal(change(t, &d, DIRECTORY_DOMAIN_ADD, "example.org", (struct limits){ 0 }), FAIL_NONE);
	assert_int_equal(change(t, &d, DIRECTORY_USER_ADD, "ada@example.org", (struct limits){ 0 }), FAIL_NONE);
	user = directory_find(d, DIRECTORY_USERS, VIEW("ada@example.org"));
	buf_init(&padding, SIZE_MAX);
	while (user->text.len + sizeof("padding  1.0\n") + padding.len < RECORD_LEN_MAX)
		buf_putc(&padding, 'x');
	user = record_with(user, "padding", buf_view(&padding), (struct stamp){ 1, 0 });
	assert_non_null(user);
	directory_put(d, DIRECTORY_USERS, user);

	assert_int_equal(change(t, &d, DIRECTORY_USER_SET, "ada", (struct limits){ "7000", "10" }), FAIL_REFUSED);
	assert_string_equal(t->why.text, "the record of ada@example.org is full");
	buf_finish(&padding);
	directory_unref(&d);
}

static void what_is_used_is_what_the_mailboxes_hold(void **state)
{
	struct box_test *t = *state;
	struct uid_range first = { 1, 1 };
	struct quota used;

	assert_int_equal(named(t, OP_CREATE, VIEW("Work"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("Work"), 0, NULL, "12345"), FAIL_NONE);
	assert_int_equal(append(t, VIEW("Work"), FLAG_DELETED, NULL, "123"), FAIL_NONE);
	assert_int_equal(named(t, OP_CREATE, VIEW("Other"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("Other"), 0, NULL, "1"), FAIL_NONE);
	assert_int_equal(home_used(t->home, &t->source, &used, &t->why), FAIL_NONE);
	assert_int_equal(used.octets, 9);
	assert_int_equal(used.messages, 3);
	assert_int_equal(flag(t, VIEW("Work"), 1, 1, FLAGS_ADD, FLAG_DELETED, NULL), FAIL_NONE);
	assert_int_equal(apply(t, select_op(OP_EXPUNGE, VIEW("Work"), &first)), FAIL_NONE);
	assert_int_equal(home_used(t->home, &t->source, &used, &t->why), FAIL_NONE);
	assert_int_equal(used.octets, 4);
	assert_int_equal(used.messages, 2);
}

static enum fail admit(struct quota limit, struct quota used, struct quota adds, enum special_use into)
{
	return quota_admit(&(struct quota_usage){ limit, used }, &(struct quota_change){ adds, into }, NULL);
}

static void admitted_mail_counts_and_refused_mail_does_not(void **state)
{
	struct quota_usage usage = { .limit = { 102400, 10 }, .used = { 92160, 1 } };
	const struct quota_change change = { .adds = { 7680, 1 } };
	struct failure why;

	(void)state;
	assert_int_equal(quota_admit(&usage, &change, &why), FAIL_NONE);
	assert_int_equal(quota_admit(&usage, &change, &why), FAIL_FULL);
	assert_string_equal(why.text, "over quota: 98 KiB of 100 KiB used, cannot add 7.5 KiB more");
	quota_release(&usage, change.adds);
	assert_int_equal(quota_admit(&usage, &change, &why), FAIL_NONE);
	assert_int_equal(usage.used.messages, 2);
}

static void there_is_room_up_to_the_limit(void **state)
{
	struct quota limit = { 1000, 10 }, used = { 900, 9 }, over = { 2000, 1 };

	(void)state;
	assert_int_equal(admit(limit, used, (struct quota){ 100, 1 }, SPECIAL_NONE), FAIL_NONE);
	assert_int_equal(admit(limit, used, (struct quota){ 101, 1 }, SPECIAL_NONE), FAIL_FULL);
	assert_int_equal(admit(limit, used, (struct quota){ 100, 2 }, SPECIAL_TRASH), FAIL_FULL);
	assert_int_equal(admit(limit, used, (struct quota){ 200, 2 }, SPECIAL_DRAFTS), FAIL_NONE);
	assert_int_equal(admit(limit, used, (struct quota){ 201, 2 }, SPECIAL_SENT), FAIL_FULL);
	assert_int_equal(admit(limit, used, (struct quota){ 200, 3 }, SPECIAL_SENT), FAIL_FULL);
	assert_int_equal(admit(limit, used, (struct quota){ UINT64_MAX, 1 }, SPECIAL_NONE), FAIL_FULL);
	assert_int_equal(admit(limit, over, (struct quota){ 1, 1 }, SPECIAL_NONE), FAIL_FULL);
	assert_int_equal(admit(limit, over, (struct quota){ 0, 0 }, SPECIAL_NONE), FAIL_NONE);
	limit.octets = QUOTA_NONE;
	assert_int_equal(admit(limit, used, (struct quota){ UINT64_MAX, 1 }, SPECIAL_NONE), FAIL_NONE);
	limit = (struct quota){ 1000, QUOTA_NONE };
	assert_true(quota_is_used(&limit, &used, 90));
	assert_false(quota_is_used(&limit, &(struct quota){ 899, 1000000 }, 90));
	assert_false(quota_is_used(&limit, &used, 100));
	assert_true(quota_is_used(&limit, &over, 100));
	limit = (struct quota){ QUOTA_NONE, 7 };
	assert_true(quota_is_used(&limit, &(struct quota){ 0, 7 }, 90));
	assert_false(quota_is_used(&limit, &(struct quota){ 0, 6 }, 90));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_user_has_a_limit_of_their_own_or_the_domains, setup, teardown),
		cmocka_unit_test_setup_teardown(a_limit_that_does_not_fit_into_the_record_is_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(what_is_used_is_what_the_mailboxes_hold, setup, teardown),
		cmocka_unit_test(there_is_room_up_to_the_limit),
		cmocka_unit_test(admitted_mail_counts_and_refused_mail_does_not),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
