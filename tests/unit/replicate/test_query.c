/* Queries between two nodes (replicate/query.h). */
#include "tests/unit/peers_help.h"

#include "lib/base/banned.h"

struct asking {
	struct peer_query query;
	struct peer_answer answer;
	unsigned done;
};

/* "echo" returns the request, and "fill" as many bytes as the request says. */
static enum fail answer(void *ctx, struct view kind, struct view request, struct buf *out, struct failure *why)
{
	uint64_t len = 0;

	(void)ctx;
	if (view_equal(kind, VIEW("echo")))
		buf_put(out, request);
	else if (!view_equal(kind, VIEW("fill")) || !view_decimal(request, UINT32_MAX, &len))
		return fail_with(why, FAIL_NOTFOUND, "no such kind");
	for (uint64_t i = 0; i < len; i++)
		buf_putc(out, (uint8_t)(i % 251));
	return FAIL_NONE;
}

static void link_both(struct world *w)
{
	south(w)->answer = answer;
	side_reopen(south(w));
	world_link(w);
	world_settle(w);
}

static void note_done(struct peer_query *q)
{
	((struct asking *)q)->done++;
}

static void ask(struct world *w, struct asking *a, const char *kind, struct view request)
{
	*a = (struct asking){ .query = { view_str(kind), request, &a->answer, 1, note_done },
			      .answer.id = south(w)->id };
	peers_query(north(w)->peers, &a->query);
}

static void assert_answered(struct asking *a, struct view body)
{
	assert_int_equal(a->done, 1);
	assert_int_equal(a->answer.why.class, FAIL_NONE);
	assert_true(view_equal(buf_view(&a->answer.body), body));
	buf_finish(&a->answer.body);
}

static void assert_failed(struct asking *a, const char *why)
{
	assert_int_equal(a->done, 1);
	assert_int_not_equal(a->answer.why.class, FAIL_NONE);
	assert_string_equal(a->answer.why.text, why);
	buf_finish(&a->answer.body);
}

static void each_query_gets_its_own_answer(void **state)
{
	struct asking one, two, unknown;

	link_both(*state);
	ask(*state, &one, "echo", VIEW("one"));
	ask(*state, &unknown, "later", VIEW_NONE);
	ask(*state, &two, "echo", VIEW("two"));
	world_settle(*state);
	assert_answered(&one, VIEW("one"));
	assert_failed(&unknown, "no such kind");
	assert_answered(&two, VIEW("two"));
}

static void requests_and_answers_are_bounded(void **state)
{
	static const uint8_t request[QUERY_REQUEST_MAX + 1];
	struct asking largest, too_large;
	struct buf expected;

	link_both(*state);
	ask(*state, &largest, "echo", view_of(request, QUERY_REQUEST_MAX));
	ask(*state, &too_large, "echo", view_of(request, sizeof(request)));
	world_settle(*state);
	assert_answered(&largest, view_of(request, QUERY_REQUEST_MAX));
	assert_failed(&too_large, "the query is too large");

	ask(*state, &largest, "fill", VIEW("1048576"));
	ask(*state, &too_large, "fill", VIEW("1048577"));
	world_settle(*state);
	buf_init(&expected, SIZE_MAX);
	assert_int_equal(answer(NULL, VIEW("fill"), VIEW("1048576"), &expected, NULL), FAIL_NONE);
	assert_answered(&largest, buf_view(&expected));
	assert_failed(&too_large, "its answer is too large");
	buf_finish(&expected);
}

static void queries_beyond_the_limit_are_refused(void **state)
{
	struct asking all[QUERIES_PER_LINK_MAX + 1];

	link_both(*state);
	for (unsigned i = 0; i <= QUERIES_PER_LINK_MAX; i++)
		ask(*state, &all[i], "echo", VIEW("hello"));
	world_settle(*state);
	for (unsigned i = 0; i < QUERIES_PER_LINK_MAX; i++)
		assert_answered(&all[i], VIEW("hello"));
	assert_failed(&all[QUERIES_PER_LINK_MAX], "it is too busy");
}

static void a_limited_node_gets_no_answer(void **state)
{
	struct asking a;

	south(*state)->peer_limited = true;
	link_both(*state);
	ask(*state, &a, "echo", VIEW("hello"));
	world_settle(*state);
	assert_failed(&a, "it answers only nodes that hold all users");
}

static void a_late_answer_is_ignored(void **state)
{
	struct world *w = *state;
	struct asking late, next;

	link_both(w);
	ask(w, &late, "echo", VIEW("late"));
	w->now_ms += QUERY_TIMEOUT_MS - 1;
	peers_tick(north(w)->peers);
	assert_int_equal(late.done, 0);
	w->now_ms++;
	peers_tick(north(w)->peers);
	ask(w, &next, "echo", VIEW("next"));
	world_settle(w);
	assert_failed(&late, "it did not answer within 3 seconds");
	assert_answered(&next, VIEW("next"));
}

static void a_link_may_close_while_queries_are_answered(void **state)
{
	struct world *w = *state;
	struct asking running, waiting, afterwards;

	link_both(w);
	ask(w, &running, "echo", VIEW("one"));
	ask(w, &waiting, "echo", VIEW("two"));
	assert_true(link_take(south(w)->link, link_out(north(w)->link)));
	world_cut(w);
	ask(w, &afterwards, "echo", VIEW("three"));
	side_run(south(w));
	assert_failed(&running, "the connection was lost");
	assert_failed(&waiting, "the connection was lost");
	assert_failed(&afterwards, "it is not connected");
	assert_true(peers_is_idle(south(w)->peers));
}

#define TEST(claim) cmocka_unit_test_setup_teardown(claim, world_setup, world_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_query_gets_its_own_answer),
		TEST(requests_and_answers_are_bounded),
		TEST(queries_beyond_the_limit_are_refused),
		TEST(a_limited_node_gets_no_answer),
		TEST(a_late_answer_is_ignored),
		TEST(a_link_may_close_while_queries_are_answered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
