/* Retry schedule, expiry, and which node sends a message. */
#include "queue/route.h"
#include "queue/schedule.h"
#include "tests/unit/unit.h"

#include "lib/base/banned.h"

#define NOW  1795359399
#define HOUR 3600
#define DAY  (24 * HOUR)

/* Retries. --------------------------------------------------------------------------------------------------------- */

static void pauses_grow_and_differ_a_little(void **state)
{
	static const struct {
		unsigned tries;
		int64_t pause;
	} cases[] = { { 1, 300 },  { 2, 600 },   { 3, 1200 },      { 4, 2400 },       { 5, HOUR },
		      { 6, HOUR }, { 28, HOUR }, { 29, 3 * HOUR }, { 9999, 3 * HOUR } };
	struct rng_seeded rng;

	(void)state;
	rng_seed(&rng, 1);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		int64_t least = INT64_MAX, most = 0;

		for (unsigned k = 0; k < 1000; k++) {
			int64_t pause = queue_next_try(NOW, cases[i].tries, NOW, &rng.rng) - NOW;

			least = pause < least ? pause : least;
			most = pause > most ? pause : most;
		}
		assert_true(least >= cases[i].pause * 9 / 10 && least < cases[i].pause * 95 / 100);
		assert_true(most <= cases[i].pause * 11 / 10 && most > cases[i].pause * 105 / 100);
	}
	assert_int_equal(queue_next_try(NOW, 0, NOW, &rng.rng), NOW);
}

/* From the first attempt to the last, which is made when the five days are over. */
static void mail_is_tried_for_five_days(void **state)
{
	struct rng_seeded rng;
	int64_t now = NOW;
	unsigned tries = 0;

	(void)state;
	rng_seed(&rng, 2);
	while (!queue_has_expired(NOW, tries, now)) {
		int64_t next = queue_next_try(NOW, ++tries, now, &rng.rng);

		assert_true(next > now && next <= NOW + QUEUE_LIFETIME_S);
		now = next;
	}
	assert_int_equal(now, NOW + 5 * DAY);
	assert_in_range(tries, 4 + 24 + 28, 4 + 24 + 36);
}

/* The node was off for weeks, or accepted the message while its clock was a year behind. */
static void few_attempts_do_not_end_a_message(void **state)
{
	(void)state;
	assert_false(queue_has_expired(NOW - 365 * DAY, 1, NOW));
	assert_false(queue_has_expired(NOW - 365 * DAY, QUEUE_TRIES_MIN - 1, NOW));
	assert_true(queue_has_expired(NOW - 365 * DAY, QUEUE_TRIES_MIN, NOW));
}

static void mail_from_the_future_ends_by_its_attempts(void **state)
{
	(void)state;
	assert_false(queue_has_expired(NOW + 365 * DAY, QUEUE_TRIES_ALL - 1, NOW));
	assert_true(queue_has_expired(NOW + 365 * DAY, QUEUE_TRIES_ALL, NOW));
}

static void scheduled_mail_goes_by_the_trusted_time(void **state)
{
	const int64_t ahead = NOW + 365 * DAY;
	struct queue_recipient to = { .state = QUEUE_PENDING, .at = NOW + HOUR, .later = NOW + HOUR };
	struct queue_entry e = { .created = NOW, .release = NOW + HOUR, .to = &to, .n = 1 };

	(void)state;
	assert_int_equal(queue_entry_now(&e, ahead, NOW), NOW);
	assert_int_equal(queue_entry_now(&e, ahead, NOW + HOUR), ahead);
	to.at = ahead; /* queue retry */
	assert_int_equal(queue_entry_now(&e, ahead, NOW), ahead);
	e.created = ahead; /* scheduled after the jump, which may have been a long power-off */
	e.release = to.at = to.later = ahead + HOUR;
	assert_int_equal(queue_entry_now(&e, ahead, NOW), ahead);
}

/* The clock was ahead at the last attempt, and has been corrected. */
static void what_waits_longer_than_any_pause_is_due(void **state)
{
	struct queue_recipient to = { .state = QUEUE_PENDING, .at = NOW + DAY };

	(void)state;
	assert_int_equal(queue_due(&to, NOW), NOW);
	to.at = NOW + 3 * HOUR + 3 * HOUR / 10; /* the longest retry interval */
	assert_int_equal(queue_due(&to, NOW), to.at);
}

static void only_what_can_go_on_is_due(void **state)
{
	struct queue_recipient to[] = {
		{ .state = QUEUE_PENDING, .at = NOW + 300 },
		{ .state = QUEUE_HELD, .at = NOW },
		{ .state = QUEUE_DROPPED, .at = NOW },
		{ .state = QUEUE_DOT, .at = NOW },
		{ .state = QUEUE_FAILED, .at = NOW },
		{ .state = QUEUE_SENT, .at = NOW },
		{ .state = QUEUE_FAILED, .at = NOW, .told_end = true },
		{ .state = QUEUE_SENT, .at = NOW, .notify = NOTIFY_SUCCESS },
		{ .state = QUEUE_SENT, .at = NOW, .notify = NOTIFY_SUCCESS, .told_end = true },
		{ .state = QUEUE_DOT, .at = NOW, .route = ROUTE_LOCAL },
	};
	struct queue_entry e = { .to = to };

	(void)state;
	assert_int_equal(queue_entry_due(&e, NOW), QUEUE_NEVER);
	assert_int_equal(queue_due(&to[0], NOW), NOW + 300);
	assert_int_equal(queue_due(&to[1], NOW), QUEUE_NEVER);
	assert_int_equal(queue_due(&to[2], NOW), QUEUE_NEVER);
	assert_int_equal(queue_due(&to[3], NOW), NOW + 1800);
	/* The clock was ahead at the final dot. */
	assert_int_equal(queue_due(&to[3], NOW - 86400), NOW - 86400);
	assert_int_equal(queue_due(&to[4], NOW), NOW); /* its sender must be notified */
	assert_int_equal(queue_due(&to[5], NOW), QUEUE_NEVER);
	assert_int_equal(queue_due(&to[6], NOW), QUEUE_NEVER);
	assert_int_equal(queue_due(&to[7], NOW), NOW); /* … also of success, if that was asked for */
	assert_int_equal(queue_due(&to[8], NOW), QUEUE_NEVER);
	assert_int_equal(queue_due(&to[9], NOW), NOW); /* mailboxes suppress duplicates */
	e.n = 4;
	assert_int_equal(queue_entry_due(&e, NOW), NOW + 300);
}

/* Which node sends. ------------------------------------------------------------------------------------------------ */

#define ME    VIEW("0f3a000000000001")
#define OTHER VIEW("0f3a000000000002")

/* A node that has run for an hour, is linked to the others and may send. */
static struct queue_cluster_view healthy(void)
{
	return (struct queue_cluster_view){ .me = ME,
					    .sends = true,
					    .is_first = true,
					    .has_sender = true,
					    .started_s = NOW - HOUR,
					    .running_s = HOUR,
					    .has_compared = true,
					    .takeover_s = QUEUE_TAKEOVER_S };
}

static void a_message_belongs_to_its_owner(void **state)
{
	struct queue_entry ours = { .created = NOW, .owner = ME }, theirs = { .created = NOW, .owner = OTHER };
	struct queue_cluster_view s = healthy();

	(void)state;
	assert_int_equal(queue_turn(&theirs, &s), TURN_OTHERS);
	assert_int_equal(queue_turn(&ours, &s), TURN_OURS);
	s.is_first = false; /* retries stay on the original node */
	assert_int_equal(queue_turn(&ours, &s), TURN_OURS);
	s.sends = false;
	assert_int_equal(queue_turn(&ours, &s), TURN_OTHERS);
}

static void a_takeover_outlasts_a_stalled_link_with_another_sender(void **state)
{
	const struct queue_entry unowned = { .created = NOW }, owned = { .owner = VIEW("0f3a00000000000f") };
	struct queue_cluster_view s = healthy();

	(void)state;
	s.has_sender = true;
	assert_int_equal(queue_takeover_delay_s(&owned, &s), 20);
	assert_int_equal(queue_takeover_delay_s(&unowned, &s), 5);
	s.has_sender = false;
	assert_int_equal(queue_takeover_delay_s(&owned, &s), 5);
}

static void the_first_node_takes_what_nobody_has(void **state)
{
	struct queue_entry e = { .created = NOW };
	struct queue_cluster_view s = healthy();

	(void)state;
	assert_int_equal(queue_turn(&e, &s), TURN_TAKE);
	s.is_first = false;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
	s = healthy();
	s.sends = false;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
}

static void an_owner_that_is_silent_for_long_loses_it(void **state)
{
	struct queue_entry e = { .created = NOW, .owner = OTHER };
	struct queue_cluster_view s = healthy();

	(void)state;
	s.owner_silent_s = QUEUE_TAKEOVER_S - 1;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
	s.owner_silent_s = QUEUE_TAKEOVER_S;
	assert_int_equal(queue_turn(&e, &s), TURN_TAKE);
	s.is_first = false;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
	s.is_first = true;
	s.takeover_s = QUEUE_NEVER;
	s.owner_silent_s = 400 * (int64_t)DAY;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
}

static void a_node_that_cannot_send_leaves_a_silent_owner_its_mail(void **state)
{
	struct queue_recipient to[] = { { .state = QUEUE_PENDING }, { .state = QUEUE_PENDING, .route = ROUTE_LOCAL } };
	struct queue_entry e = { .created = NOW, .owner = OTHER, .to = to, .n = 1 };
	struct queue_cluster_view s = healthy();

	(void)state;
	s.is_cut_off = true;
	s.owner_silent_s = DAY;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
	e.n = 2;
	assert_int_equal(queue_turn(&e, &s), TURN_DELIVER);
	e.owner = VIEW_NONE; /* a laptop's */
	assert_int_equal(queue_turn(&e, &s), TURN_TAKE);
}

/* The node was removed, or the cluster was restored from a backup: `takeover` is for nodes that may return. */
static void mail_of_a_node_that_has_left_is_nobodys(void **state)
{
	struct queue_entry e = { .created = NOW, .owner = OTHER };
	struct queue_cluster_view s = healthy();

	(void)state;
	s.takeover_s = QUEUE_NEVER;
	s.owner_left = true;
	assert_int_equal(queue_turn(&e, &s), TURN_TAKE);
	s.is_first = false;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
	e.owner = ME; /* this node learns later that it was removed */
	s.is_first = true;
	s.sends = false;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
}

/* Mailboxes suppress duplicates, so local delivery need not wait for `takeover`. */
static void colleagues_do_not_wait_for_a_node_that_is_gone(void **state)
{
	struct queue_recipient to[] = { { .state = QUEUE_PENDING, .route = ROUTE_LOCAL }, { .state = QUEUE_PENDING } };
	struct queue_entry e = { .created = NOW, .owner = OTHER, .to = to, .n = 2 };
	struct queue_cluster_view s = healthy();

	(void)state;
	s.takeover_s = QUEUE_NEVER;
	s.owner_silent_s = QUEUE_TAKEOVER_S - 1;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
	s.owner_silent_s = QUEUE_TAKEOVER_S;
	assert_int_equal(queue_turn(&e, &s), TURN_DELIVER);
	to[1].state = QUEUE_SENT; /* nothing is left that could be sent twice */
	assert_int_equal(queue_turn(&e, &s), TURN_TAKE);
	s.is_first = false;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
	s.is_first = true;
	to[0].state = QUEUE_SENT;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
}

static void a_laptop_that_reaches_no_sender_does_what_it_can(void **state)
{
	struct queue_entry e = { .created = NOW };
	struct queue_cluster_view s = healthy();

	(void)state;
	s.sends = s.has_sender = false;
	assert_int_equal(queue_turn(&e, &s), TURN_DELIVER);
	e.owner = OTHER;
	assert_int_equal(queue_turn(&e, &s), TURN_OTHERS);
}

/* For example, with yesterday's data directory: another node knows what was sent since. */
static void after_a_start_old_mail_waits_for_news(void **state)
{
	struct queue_entry old = { .created = NOW - DAY, .owner = ME }, new = { .created = NOW + 1, .owner = ME };
	struct queue_cluster_view s = healthy();

	(void)state;
	s.started_s = NOW;
	s.running_s = 5;
	s.has_compared = false;
	assert_int_equal(queue_turn(&old, &s), TURN_OTHERS);
	assert_int_equal(queue_turn(&new, &s), TURN_OURS);
	s.running_s = QUEUE_START_S;
	assert_int_equal(queue_turn(&old, &s), TURN_OURS);
	s.running_s = 5;
	s.has_compared = true;
	assert_int_equal(queue_turn(&old, &s), TURN_OURS);
	s.has_compared = false;
	s.is_alone = true;
	assert_int_equal(queue_turn(&old, &s), TURN_OURS);
}

/* A machine without a clock battery starts at its shutdown time, or in 1970. */
static void after_a_start_with_a_wrong_clock_old_mail_waits_too(void **state)
{
	struct queue_entry old = { .created = NOW - DAY, .owner = ME }, new = { .created = 5, .owner = ME };
	struct queue_cluster_view s = healthy();

	(void)state;
	s.started_s = 0;
	s.running_s = 5;
	s.has_compared = false;
	assert_int_equal(queue_turn(&old, &s), TURN_OTHERS);
	assert_int_equal(queue_turn(&new, &s), TURN_OURS);
	s.has_compared = true;
	assert_int_equal(queue_turn(&old, &s), TURN_OURS);
}

/* No decision is needed while the reply may still arrive. */
static void a_dot_without_an_answer_becomes_unsure(void **state)
{
	struct queue_recipient r = { .state = QUEUE_DOT, .at = 1000 };

	(void)state;
	assert_false(queue_is_in_doubt(&r, 1000 + QUEUE_DOT_S - 1));
	assert_true(queue_is_in_doubt(&r, 1000 + QUEUE_DOT_S));
	assert_true(queue_is_in_doubt(&r, 1000 - 86400));
	r.answer = VIEW("the connection broke");
	assert_true(queue_is_in_doubt(&r, 1000));
	r.state = QUEUE_PENDING;
	assert_false(queue_is_in_doubt(&r, 1000 + QUEUE_DOT_S));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pauses_grow_and_differ_a_little),
		cmocka_unit_test(mail_is_tried_for_five_days),
		cmocka_unit_test(few_attempts_do_not_end_a_message),
		cmocka_unit_test(mail_from_the_future_ends_by_its_attempts),
		cmocka_unit_test(scheduled_mail_goes_by_the_trusted_time),
		cmocka_unit_test(what_waits_longer_than_any_pause_is_due),
		cmocka_unit_test(only_what_can_go_on_is_due),
		cmocka_unit_test(a_message_belongs_to_its_owner),
		cmocka_unit_test(a_takeover_outlasts_a_stalled_link_with_another_sender),
		cmocka_unit_test(the_first_node_takes_what_nobody_has),
		cmocka_unit_test(an_owner_that_is_silent_for_long_loses_it),
		cmocka_unit_test(a_node_that_cannot_send_leaves_a_silent_owner_its_mail),
		cmocka_unit_test(mail_of_a_node_that_has_left_is_nobodys),
		cmocka_unit_test(colleagues_do_not_wait_for_a_node_that_is_gone),
		cmocka_unit_test(a_laptop_that_reaches_no_sender_does_what_it_can),
		cmocka_unit_test(after_a_start_old_mail_waits_for_news),
		cmocka_unit_test(after_a_start_with_a_wrong_clock_old_mail_waits_too),
		cmocka_unit_test(a_dot_without_an_answer_becomes_unsure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
