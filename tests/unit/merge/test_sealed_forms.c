/* Sealed messages in an account: their entries, their conversion, how forms merge, and the record of erasures. */
#include "tests/unit/merge_help.h"
#include "tests/unit/seal_help.h"

#include "mailbox/seal/seal_progress.h"

#include "lib/base/banned.h"

#define ID_HEX "359cde0000000000000000000000000000000001"

static void run(struct merge_test *t, unsigned node, struct op *op)
{
	assert_int_equal(apply(t, node, op), FAIL_NONE);
}

/* All nodes have the message "one" as UID 1. */
static int setup_mail(void **state)
{
	struct merge_test *t;

	setup(state);
	t = *state;
	deliver(t, 0, "INBOX", "one");
	heal(t);
	return 0;
}

static struct message first(struct merge_test *t, unsigned node)
{
	struct message m;

	assert_int_equal(mailbox_message(box(t, node, "INBOX"), &t->memory.source, 1, &m, NULL), FAIL_NONE);
	return m;
}

static void assert_key(struct merge_test *t, unsigned node, unsigned n)
{
	const struct message m = first(t, node);

	assert_int_equal(key_number(&m), n);
}

static void convert(struct merge_test *t, unsigned node, uint8_t key)
{
	run(t, node, op_convert(box(t, node, "INBOX"), "one", key));
}

static void assert_census(struct merge_test *t, unsigned node, uint64_t plain, uint64_t sealed)
{
	struct seal_census c;

	assert_int_equal(seal_census_take(t->nodes[node], &t->memory.source, &c, NULL), FAIL_NONE);
	assert_int_equal(c.plain, plain);
	assert_int_equal(c.sealed, sealed);
}

/* Entries. --------------------------------------------------------------------------------------------------------- */

static void an_entry_has_a_key_only_after_an_id_and_in_one_spelling(void **state)
{
	static const struct {
		const char *fields;
		bool is_valid;
	} cases[] = { { ",B=" ID_HEX ",K=5f0c2a9e41d7b386", true },  { ",K=5f0c2a9e41d7b386", false },
		      { ",B=" ID_HEX ",K=5F0c2a9e41d7b386", false }, { ",B=" ID_HEX ",K=5f0c2a9e41d7b3", false },
		      { ",B=" ID_HEX ",K=0000000000000000", false }, { ",B=" ID_HEX ",K=5f0c2a9e41d7b38600", false } };
	struct buf name, again;
	struct message m;

	(void)state;
	buf_init(&name, SIZE_MAX);
	buf_init(&again, SIZE_MAX);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		buf_clear(&name);
		buf_printf(&name, "0000002a.%032x,S=3%s,D=1,O=1.0,M=1:2,", 1, cases[i].fields);
		assert_int_equal(message_parse(buf_view(&name), &(struct oid){ { 1 } }, &m), cases[i].is_valid);
		if (!cases[i].is_valid)
			continue;
		message_put_again(&again, &m);
		assert_true(message_is_sealed(&m) && view_equal(buf_view(&again), buf_view(&name)));
	}
	buf_finish(&again);
	buf_finish(&name);
}

/* Conversion. ------------------------------------------------------------------------------------------------------ */

static void conversion_changes_only_the_stored_form(void **state)
{
	struct merge_test *t = *state;
	const struct oid plain_tree = *mailbox_tree(box(t, 0, "INBOX"));
	const struct age_key secret = test_secret(1);
	struct source *s = &t->memory.source;
	struct message m;
	struct buf text;

	run(t, 0, op_set_key(1));
	convert(t, 0, 1);
	m = first(t, 0);
	buf_init(&text, SIZE_MAX);
	assert_int_equal(content_read(s, message_stored(&m), &text, NULL), FAIL_LOCKED);
	s->keys = seal_keys_create();
	seal_keys_add(s->keys, &secret);
	assert_int_equal(content_read(s, message_stored(&m), &text, NULL), FAIL_NONE);
	assert_true(view_equal(buf_view(&text), VIEW("one")));
	seal_keys_unref(&s->keys);
	buf_finish(&text);

	run(t, 0, op_set_key(0));
	convert(t, 0, 0);
	assert_true(oid_equal(mailbox_tree(box(t, 0, "INBOX")), &plain_tree));
}

static void a_form_that_no_longer_suits_the_account_is_not_taken(void **state) /* S4 */
{
	struct merge_test *t = *state;

	convert(t, 0, 1);
	run(t, 0, op_set_key(2));
	convert(t, 0, 1);
	assert_key(t, 0, 0);
	convert(t, 0, 2);
	convert(t, 0, 0);
	run(t, 0, op_set_key(3));
	convert(t, 0, 3);
	assert_key(t, 0, 2);
}

static void copies_deleted_mail_and_deleted_mailboxes_are_counted_and_converted(void **state)
{
	struct merge_test *t = *state;
	struct op *of_old, *op;

	assert_int_equal(named(t, 0, OP_CREATE, "Old", ""), FAIL_NONE);
	select_uid(t, 0, OP_COPY, 1, "Old");
	of_old = op_convert(box(t, 0, "Old"), "one", 1);
	op = op_of(OP_DELETE, "Old");
	op->on = true;
	run(t, 0, op);
	run(t, 0, op_set_key(1));
	assert_census(t, 0, 2, 0);
	convert(t, 0, 1);
	run(t, 0, of_old);
	assert_census(t, 0, 0, 2);
	select_uid(t, 0, OP_COPY, 1, "Archive");
	assert_census(t, 0, 0, 3);
}

/* Merges. ---------------------------------------------------------------------------------------------------------- */

static void a_sealed_form_beats_a_plain_one_and_new_mail_stays_to_be_sealed(void **state) /* J5 */
{
	struct merge_test *t = *state;

	run(t, 0, op_set_key(1));
	convert(t, 0, 1);
	flag(t, 1, 1, FLAG_SEEN, "", true);
	deliver(t, 1, "INBOX", "two");
	heal(t);
	assert_box(t, 2, "INBOX", "1:S 32:");
	assert_key(t, 2, 1);
	assert_census(t, 2, 1, 1);
}

static void of_two_sealed_forms_that_of_the_current_key_wins(void **state)
{
	struct merge_test *t = *state;

	for (unsigned node = 0; node < NODES; node++) {
		const uint8_t key = node < 2 ? 1 : 2; /* of equal clocks, the higher lane's is newer */

		run(t, node, op_set_key(key));
		convert(t, node, key);
	}
	heal(t);
	assert_key(t, 0, 2);
}

static void after_sealing_is_turned_off_the_plain_form_wins(void **state)
{
	struct merge_test *t = *state;

	run(t, 0, op_set_key(1));
	convert(t, 0, 1);
	heal(t);
	run(t, 0, op_set_key(0));
	convert(t, 0, 0);
	flag(t, 1, 1, FLAG_SEEN, "", true);
	heal(t);
	assert_key(t, 1, 0);
}

/* Erasures. -------------------------------------------------------------------------------------------------------- */

static enum seal_erasure_stage stage_of(struct merge_test *t, unsigned node, bool confirms)
{
	const struct seal_eraser id = { { { (uint8_t)node } }, node };
	enum seal_erasure_stage stage;
	struct seal_erasure e;

	assert_int_equal(seal_erasure_read(t->nodes[node], &t->memory.source, &e, NULL), FAIL_NONE);
	stage = seal_erasure_stage_of(&e, &id);
	if (confirms)
		run(t, node, seal_erasure_confirm(&e, &id));
	seal_erasure_finish(&e);
	return stage;
}

static struct op *op_set_period(const char *edit)
{
	return op_create_record(SEAL_TABLE, SEAL_STATE, view_str(edit));
}

static void an_erasure_counts_until_another_node_has_news(void **state)
{
	struct merge_test *t = *state;

	run(t, 0, op_set_key(1));
	run(t, 0, op_set_period("+period 1\n"));
	heal(t);
	assert_int_equal(stage_of(t, 0, true), SEAL_ERASURE_DUE);
	assert_int_equal(stage_of(t, 0, false), SEAL_ERASURE_DONE);
	assert_int_equal(stage_of(t, 1, true), SEAL_ERASURE_DUE);
	heal(t);
	assert_int_equal(stage_of(t, 0, true), SEAL_ERASURE_UNCHECKED);
	assert_int_equal(stage_of(t, 0, false), SEAL_ERASURE_DONE);
	run(t, 2, seal_erasure_begin_round(&(struct node_id){ { 2 } }, rng_system()));
	heal(t);
	assert_int_equal(stage_of(t, 0, true), SEAL_ERASURE_DUE);
	run(t, 0, op_set_key(2));
	assert_int_equal(stage_of(t, 0, false), SEAL_ERASURE_DONE);
	run(t, 0, op_set_period("+period 2\n"));
	assert_int_equal(stage_of(t, 0, false), SEAL_ERASURE_DUE);
}

static void an_account_that_was_born_sealed_is_erased_only_after_a_find(void **state)
{
	const struct seal_eraser first = { 0 };
	struct merge_test *t = *state;
	struct seal_erasure e;

	run(t, 0, op_set_key(1));
	heal(t);
	assert_int_equal(stage_of(t, 1, true), SEAL_ERASURE_UNCHECKED);
	assert_int_equal(stage_of(t, 1, false), SEAL_ERASURE_DONE);
	assert_int_equal(seal_erasure_read(t->nodes[0], &t->memory.source, &e, NULL), FAIL_NONE);
	run(t, 0, seal_erasure_reopen(&e, &first));
	seal_erasure_finish(&e);
	heal(t);
	assert_int_equal(stage_of(t, 0, true), SEAL_ERASURE_DUE);
	assert_int_equal(stage_of(t, 0, false), SEAL_ERASURE_DONE);
	assert_int_equal(stage_of(t, 1, false), SEAL_ERASURE_UNCHECKED);
}

#define CLAIM(name) cmocka_unit_test_setup_teardown(name, setup_mail, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_entry_has_a_key_only_after_an_id_and_in_one_spelling),
		CLAIM(conversion_changes_only_the_stored_form),
		CLAIM(a_form_that_no_longer_suits_the_account_is_not_taken),
		CLAIM(copies_deleted_mail_and_deleted_mailboxes_are_counted_and_converted),
		CLAIM(a_sealed_form_beats_a_plain_one_and_new_mail_stays_to_be_sealed),
		CLAIM(of_two_sealed_forms_that_of_the_current_key_wins),
		CLAIM(after_sealing_is_turned_off_the_plain_form_wins),
		CLAIM(an_erasure_counts_until_another_node_has_news),
		CLAIM(an_account_that_was_born_sealed_is_erased_only_after_a_find),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
