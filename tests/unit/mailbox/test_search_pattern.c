/* The allowance of work that the patterns of a search share. */
#include "tests/unit/unit.h"

#include "search/pattern.h"

/* Runs the pattern with nothing but what the text earns. */
static enum fail run_without_free_steps(const char *pattern)
{
	struct pattern_work work = { .steps = PATTERN_STEPS_FREE };
	const struct pattern *re = NULL;
	struct arena arena;
	uint8_t text[4096];

	memset(text, 'a', sizeof(text));
	arena_init(&arena);
	assert_int_equal(pattern_compile(&work, view_str(pattern), &arena, &re, NULL), FAIL_NONE);
	assert_false(pattern_matches(&work, re, view_of(text, sizeof(text))));
	arena_finish(&arena);
	return pattern_check_work(&work, NULL);
}

static void patterns_that_would_backtrack_fit_the_allowance(void **state)
{
	(void)state;
	assert_int_equal(run_without_free_steps("(a|aa)*(a*)*b"), FAIL_NONE);
}

static void large_repetitions_are_refused_even_if_they_consume_nothing(void **state)
{
	(void)state;
	assert_int_equal(run_without_free_steps(".{0,200}b"), FAIL_REFUSED);
	assert_int_equal(run_without_free_steps("(){200}\\b\\B"), FAIL_REFUSED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(patterns_that_would_backtrack_fit_the_allowance),
		cmocka_unit_test(large_repetitions_are_refused_even_if_they_consume_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
