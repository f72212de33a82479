/* The query evaluator: operators, order of evaluation, resuming, and use of the index. */
#include "search/query.h"

#include "tests/unit/unit.h"

#include "lib/base/banned.h"

/* A message of 100 bytes with the subject "hello world". */
struct fake_message {
	enum fail fail; /* of reading it */
	bool excluded;  /* by the index */
	unsigned reads;
};

static enum fail fake_texts(void *ctx, struct summary_texts *out, struct failure *why)
{
	struct fake_message *fake = ctx;

	(void)why;
	fake->reads++;
	*out = (struct summary_texts){ .text[SUMMARY_SUBJECT] = VIEW("hello world") };
	return fake->fail;
}

static enum query_hint fake_hint(void *ctx, unsigned slot)
{
	(void)slot;
	return ((struct fake_message *)ctx)->excluded ? QUERY_ABSENT : QUERY_UNKNOWN;
}

static struct query_message message_of(struct fake_message *fake)
{
	static const struct query_reader reader = { .texts = fake_texts, .hint = fake_hint };

	return (struct query_message){ .size = 100, .reader = &reader, .ctx = fake };
}

/* Operands: 'y' is a size that matches, 'n' a size that does not, 's' a subject that matches. */
static void build(struct query *q, enum query_op op, const char *operands)
{
	static struct query_term term;

	term = (struct query_term){ VIEW("hello"), VIEW("hello") };
	query_init(q, 1);
	query_add(q, &(struct query_node){ .op = op });
	for (const char *c = operands; *c; c++) {
		struct query_node size = { .op = QUERY_SIZE, .range = QUERY_ABOVE(*c == 'y' ? 99 : 100) };
		struct query_node subject = { QUERY_SUMMARY, .field = SUMMARY_SUBJECT, .terms = &term, .n_terms = 1 };

		query_add(q, *c == 's' ? &subject : &size);
	}
	query_link(q);
}

static bool matches(enum query_op op, const char *operands, struct fake_message *fake)
{
	const struct query_message m = message_of(fake);
	struct query q;
	bool match;

	build(&q, op, operands);
	match = query_matches(&q, &m);
	query_finish(&q);
	return match;
}

static void operators_take_any_number_of_operands(void **state)
{
	static const char *const cases[] = { "", "y", "n", "yy", "yn", "ny", "nn", "nny", "yyn" };
	struct fake_message fake = { 0 };

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_int_equal(matches(QUERY_AND, cases[i], &fake), !strchr(cases[i], 'n'));
		assert_int_equal(matches(QUERY_OR, cases[i], &fake), !!strchr(cases[i], 'y'));
		assert_int_equal(matches(QUERY_NOT, cases[i], &fake), !strchr(cases[i], 'y'));
	}
}

static void message_is_not_read_if_metadata_or_the_index_decides(void **state)
{
	struct fake_message fake = { 0 };

	(void)state;
	assert_false(matches(QUERY_AND, "sn", &fake));
	assert_true(matches(QUERY_OR, "sy", &fake));
	fake.excluded = true;
	assert_true(matches(QUERY_NOT, "s", &fake));
	assert_int_equal(fake.reads, 0);
}

static void failed_step_can_be_repeated(void **state)
{
	struct fake_message fake = { .fail = FAIL_AGAIN };
	const struct query_message m = message_of(&fake);
	struct failure why;
	struct query q;
	unsigned at;

	(void)state;
	build(&q, QUERY_AND, "s");
	at = query_begin(&q);
	assert_int_equal(query_step(&q, &m, &at, &why), FAIL_NONE);
	assert_int_equal(query_step(&q, &m, &at, &why), FAIL_AGAIN);
	fake.fail = FAIL_NONE;
	assert_int_equal(query_step(&q, &m, &at, &why), FAIL_NONE);
	assert_int_equal(at, QUERY_MATCH);
	query_finish(&q);
}

static void unreadable_node_is_a_mismatch(void **state)
{
	struct fake_message fake = { .fail = FAIL_CORRUPT };

	(void)state;
	assert_false(matches(QUERY_AND, "s", &fake));
	assert_true(matches(QUERY_NOT, "s", &fake));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(operators_take_any_number_of_operands),
		cmocka_unit_test(message_is_not_read_if_metadata_or_the_index_decides),
		cmocka_unit_test(failed_step_can_be_repeated),
		cmocka_unit_test(unreadable_node_is_a_mismatch),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
