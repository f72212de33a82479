/* How a delivery attempt changes a recipient's state. */
#include "queue/steps.h"

#include "queue/schedule.h"
#include "tests/unit/unit.h"

#include "lib/base/banned.h"

#define NOW 1795359399

static struct queue_recipient after(enum queue_state was, enum queue_result result, bool was_unsure, int64_t created,
				    bool had_no_way)
{
	const struct queue_entry e = { .created = created };
	const struct queue_recipient r = { .state = was, .at = created, .tries = QUEUE_TRIES_MIN - 1 };
	const struct queue_attempt a = {
		.route = VIEW("direct"), .answer = VIEW("an answer"), .was_unsure = was_unsure, .had_no_way = had_no_way
	};
	struct rng_seeded rng;

	rng_seed(&rng, 1);
	return queue_after(&e, &r, &a, result, NOW, &rng.rng);
}

static void an_answer_decides(void **state)
{
	struct queue_recipient r = after(QUEUE_DOT, QUEUE_ACCEPTED, false, NOW - 10, false);

	(void)state;
	assert_int_equal(r.state, QUEUE_SENT);
	assert_int_equal(r.at, NOW);
	assert_int_equal(r.tries, QUEUE_TRIES_MIN);
	assert_true(view_equal(r.answer, VIEW("an answer")));
	assert_int_equal(after(QUEUE_DOT, QUEUE_REFUSED, false, NOW - 10, false).state, QUEUE_FAILED);
	assert_int_equal(after(QUEUE_DOT, QUEUE_IN_DOUBT, false, NOW - 10, false).state, QUEUE_DOT);
	r = after(QUEUE_DOT, QUEUE_DEFERRED, false, NOW - 10, false);
	assert_int_equal(r.state, QUEUE_PENDING);
	assert_true(r.at > NOW);
}

/* The server may have the message, so only that route is used until it gives a definite reply. */
static void what_a_server_may_have_stays_so(void **state)
{
	(void)state;
	assert_int_equal(after(QUEUE_DOT, QUEUE_DEFERRED, true, NOW - 10, false).state, QUEUE_DOT);
}

static void it_ends_after_five_days_if_there_was_a_way(void **state)
{
	(void)state;
	assert_int_equal(after(QUEUE_PENDING, QUEUE_DEFERRED, false, NOW - QUEUE_LIFETIME_S, false).state,
			 QUEUE_FAILED);
	assert_int_equal(after(QUEUE_PENDING, QUEUE_DEFERRED, false, NOW - QUEUE_LIFETIME_S, true).state,
			 QUEUE_PENDING);
}

/* While waiting for a reply, this node learned that another node had sent the message, or that it was cancelled. */
static void what_is_settled_elsewhere_stays(void **state)
{
	static const enum queue_state settled[] = { QUEUE_SENT, QUEUE_FAILED, QUEUE_DROPPED };

	(void)state;
	for (unsigned i = 0; i < 3; i++) {
		assert_int_equal(after(settled[i], QUEUE_DEFERRED, false, NOW - 10, false).state, settled[i]);
		assert_int_equal(after(settled[i], QUEUE_IN_DOUBT, false, NOW - 10, false).state, settled[i]);
		assert_int_equal(after(settled[i], QUEUE_ACCEPTED, false, NOW - 10, false).state, QUEUE_SENT);
	}
}

/* Another node may deliver at the same moment, but mailboxes suppress duplicates. */
static void only_what_leaves_waits_after_it_was_taken(void **state)
{
	struct record *r =
		record_read(VIEW("6b0000000000000000000000000000aa"),
			    VIEW("created 5 1.0\nblob 6f1e0c0000000000000000000000000000000000 1.0\n"
				 "each-at-0 waits 5 0 - - 1.0\neach-at-1 waits 5 0 (inside) - 1.0\n"
				 "each-to 0 eve@example.net 1.0\neach-to 1 bob@example.org 1.0\nfrom <> 1.0\n"));
	struct queue_entry e;
	struct arena arena;
	struct buf edits, expected;

	(void)state;
	arena_init(&arena);
	buf_init(&edits, 4096);
	buf_init(&expected, 100);
	assert_true(queue_entry_read(r, &arena, &e));
	queue_put_takeover(r, &e, VIEW("0f3a000000000001"), NOW + QUEUE_TAKEOVER_DELAY_S, &edits);
	buf_printf(&expected, "+each-at-0 waits %d 0 - -\n", NOW + QUEUE_TAKEOVER_DELAY_S);
	assert_int_not_equal(view_search(buf_view(&edits), 0, buf_view(&expected)), SIZE_MAX);
	assert_int_equal(view_search(buf_view(&edits), 0, VIEW("each-at-1")), SIZE_MAX);
	assert_int_not_equal(view_search(buf_view(&edits), 0, VIEW("+owner 0f3a000000000001\n")), SIZE_MAX);
	buf_finish(&edits);
	buf_finish(&expected);
	arena_finish(&arena);
	record_unref(&r);
}

/* The sender must not be told that the message was cancelled in time. */
static void what_was_dropped_apart_may_be_with_a_server(void **state)
{
	struct record *r =
		record_read(VIEW("6b0000000000000000000000000000aa"),
			    VIEW("created 5 1.0\nblob 6f1e0c0000000000000000000000000000000000 1.0\n"
				 "each-apart 0 dropped 2.0\neach-apart 1 dropped 2.0\n"
				 "each-at-0 dot 5 0 direct it broke 1.0\neach-at-1 waits 5 0 - - 1.0\n"
				 "each-recall 0 dropped 2.0\neach-recall 1 dropped 2.0\n"
				 "each-to 0 eve@example.net 1.0\neach-to 1 fay@example.com 1.0\nfrom <> 1.0\n"));
	struct queue_entry e;
	struct arena arena;
	struct buf edits;

	(void)state;
	arena_init(&arena);
	buf_init(&edits, 4096);
	assert_true(queue_entry_read(r, &arena, &e));
	assert_int_equal(e.to[0].apart, APART_DROPPED);
	queue_put_recalled(r, &e, NOW, &edits);
	assert_int_not_equal(view_search(buf_view(&edits), 0, VIEW("+each-at-1 dropped ")), SIZE_MAX);
	assert_int_not_equal(view_search(buf_view(&edits), 0, VIEW("+each-apart 0 unsure\n")), SIZE_MAX);
	assert_int_equal(view_search(buf_view(&edits), 0, VIEW("+each-apart 1")), SIZE_MAX);
	buf_finish(&edits);
	arena_finish(&arena);
	record_unref(&r);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_answer_decides),
		cmocka_unit_test(what_a_server_may_have_stays_so),
		cmocka_unit_test(it_ends_after_five_days_if_there_was_a_way),
		cmocka_unit_test(what_is_settled_elsewhere_stays),
		cmocka_unit_test(only_what_leaves_waits_after_it_was_taken),
		cmocka_unit_test(what_was_dropped_apart_may_be_with_a_server),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
