/* The indexer yields to a burst of deliveries, never starves, and resumes when the burst ends. */
#include "tests/unit/unit.h"

#include "search/pacer.h"

#include "lib/base/banned.h"

#define BUSY_PER_S (10 * PACER_BUSY_PER_S)

struct indexer {
	struct pacer pacer;
	int64_t now_ms;
	uint64_t changes;
	int64_t piece_ms;     /* duration of one piece of work */
	int64_t oversleep_ms; /* added to each sleep, as on a loaded machine */
};

/* Runs an indexer that always has work, and returns the percentage of the time that it worked. */
static int64_t run(struct indexer *x, int64_t duration_ms, int64_t changes_per_s)
{
	int64_t start_ms = x->now_ms, worked_ms = 0;

	while (x->now_ms < start_ms + duration_ms) {
		int64_t delay_ms = pacer_delay_ms(&x->pacer, x->now_ms, x->changes);
		int64_t step_ms = delay_ms > 0 ? delay_ms + x->oversleep_ms : x->piece_ms;

		worked_ms += delay_ms > 0 ? 0 : step_ms;
		x->now_ms += step_ms;
		x->changes += (uint64_t)(step_ms * changes_per_s / 1000);
	}
	return 100 * worked_ms / (x->now_ms - start_ms);
}

static void ordinary_traffic_causes_no_pause(void **state)
{
	(void)state;
	assert_int_equal(run(&(struct indexer){ .piece_ms = 20 }, 10000, PACER_BUSY_PER_S / 2), 100);
}

static void a_burst_gets_nearly_all_of_the_time(void **state)
{
	(void)state;
	for (int64_t piece_ms = 1; piece_ms <= 256; piece_ms *= 4)
		assert_in_range(run(&(struct indexer){ .piece_ms = piece_ms }, PACER_BURST_MS, BUSY_PER_S), 3, 6);
}

static void a_late_wake_up_does_not_miss_its_turn(void **state)
{
	(void)state;
	assert_in_range(run(&(struct indexer){ .piece_ms = 20, .oversleep_ms = 900 }, PACER_BURST_MS, BUSY_PER_S), 1,
			6);
}

static void a_lasting_load_shares_the_time(void **state)
{
	struct indexer x = { .piece_ms = 20 };

	(void)state;
	run(&x, PACER_BURST_MS + 2000, BUSY_PER_S);
	assert_in_range(run(&x, 10000, BUSY_PER_S), 30, 55);
}

static void work_resumes_right_after_a_burst(void **state)
{
	struct indexer x = { .piece_ms = 20 };

	(void)state;
	run(&x, 5000, BUSY_PER_S);
	run(&x, 200, 0);
	assert_int_equal(run(&x, 1000, 0), 100);
	assert_in_range(run(&x, PACER_BURST_MS, BUSY_PER_S), 3, 6);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ordinary_traffic_causes_no_pause),
		cmocka_unit_test(a_burst_gets_nearly_all_of_the_time),
		cmocka_unit_test(a_late_wake_up_does_not_miss_its_turn),
		cmocka_unit_test(a_lasting_load_shares_the_time),
		cmocka_unit_test(work_resumes_right_after_a_burst),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
