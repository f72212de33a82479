/* Gossip between nodes: the result is independent of order, and the exchange terminates. */
#include "tests/unit/unit.h"

#include "lib/base/mem.h"
#include "replicate/gossip.h"

#include "lib/base/banned.h"

#define NOW 1766570000

static const struct node_id north = { "north.." }, south = { "south.." }, west = { "west..." };

static struct facts_peer full(const struct node_id *id)
{
	return (struct facts_peer){ .id = *id };
}

static struct fact fact_of(const char *subject, uint64_t rank, const char *text, int64_t until_s)
{
	return (struct fact){ .kind = FACT_BAN,
			      .subject = view_str(subject),
			      .text = view_str(text),
			      .rank = rank,
			      .until_s = NOW + until_s };
}

static void assert_fact(struct facts *f, const char *subject, uint64_t rank, const char *text, int64_t until_s)
{
	struct known_fact known;

	assert_true(facts_find(f, FACT_BAN, view_str(subject), NOW, &known));
	assert_int_equal(known.rank, rank);
	assert_int_equal(known.until_s, NOW + until_s);
	assert_true(view_equal(view_of(known.text, known.text_len), view_str(text)));
}

static void the_order_makes_no_difference(void **state)
{
	const struct fact facts[] = { fact_of("a", 1, "x", 100), fact_of("a", 3, "b", 50), fact_of("a", 3, "c", 10),
				      fact_of("a", 2, "z", 70) };
	static const unsigned orders[][4] = { { 0, 1, 2, 3 }, { 3, 2, 1, 0 }, { 2, 0, 3, 1 }, { 1, 3, 0, 2 } };

	(void)state;
	for (unsigned i = 0; i < 4; i++) {
		struct facts *f = facts_create();

		for (unsigned k = 0; k < 4; k++)
			(void)facts_note(f, &facts[orders[i][k]], NOW);
		for (unsigned k = 0; k < 4; k++)
			assert_false(facts_note(f, &facts[k], NOW));
		assert_fact(f, "a", 3, "c", 100);
		facts_destroy(&f);
	}
}

static void facts_end_by_themselves(void **state)
{
	const struct fact short_one = fact_of("a", 1, "", 10), over = fact_of("b", 1, "", 0),
			  endless = fact_of("c", 1, "", FACT_LIFE_MAX_S + 1);
	struct facts *f = facts_create();
	struct known_fact *all;

	(void)state;
	assert_true(facts_note(f, &short_one, NOW));
	assert_false(facts_note(f, &over, NOW));
	assert_false(facts_note(f, &endless, NOW));
	assert_true(facts_find(f, FACT_BAN, VIEW("a"), NOW + 9, NULL));
	assert_int_equal(facts_list(f, FACT_BAN, NOW + 9, &all), 1);
	mem_free(all);
	assert_false(facts_find(f, FACT_BAN, VIEW("a"), NOW + 10, NULL));
	assert_int_equal(facts_list(f, FACT_BAN, NOW + 10, &all), 0);
	mem_free(all);
	facts_destroy(&f);
}

static void a_kind_has_its_bound(void **state)
{
	const struct fact other = { .kind = FACT_SEEN, .subject = VIEW("a"), .until_s = NOW + 1 };
	struct facts *f = facts_create();
	struct known_fact *all;
	char subject[16];

	(void)state;
	assert_true(facts_note(f, &other, NOW));
	for (unsigned i = 0; i < FACTS_MAX + 10; i++) {
		struct fact fact;

		(void)snprintf(subject, sizeof(subject), "%u", i);
		fact = fact_of(subject, 1, "", 100);
		assert_true(facts_note(f, &fact, NOW));
	}
	assert_int_equal(facts_list(f, FACT_BAN, NOW, &all), FACTS_MAX);
	assert_true(view_equal(view_of(all[0].subject, all[0].subject_len), view_str(subject)));
	mem_free(all);
	assert_false(facts_find(f, FACT_BAN, VIEW("9"), NOW, NULL));
	assert_true(facts_find(f, FACT_BAN, VIEW("10"), NOW, NULL));
	assert_true(facts_find(f, FACT_SEEN, VIEW("a"), NOW, NULL));
	facts_destroy(&f);
}

/* Sends all pending facts; returns the number of frames. */
static unsigned tell(struct facts *from, const struct node_id *by, struct facts *to, const struct node_id *peer,
		     struct facts_told *told)
{
	struct buf frame;
	unsigned n = 0;

	buf_init(&frame, FACTS_FRAME_MAX);
	for (; facts_tell(from, full(peer), told, NOW, &frame); n++) {
		assert_true(buf_fits(&frame));
		assert_true(facts_take(to, full(by), buf_view(&frame), NOW));
		buf_clear(&frame);
	}
	buf_finish(&frame);
	return n;
}

static void a_peer_is_told_each_change_once(void **state)
{
	struct facts *f = facts_create(), *g = facts_create(), *h = facts_create();
	struct facts_told to_south = { { 0 } }, to_west = { { 0 } }, back = { { 0 } };
	const struct fact first = fact_of("a", 1, "x", 100), second = fact_of("a", 2, "y", 100);

	(void)state;
	assert_int_equal(tell(f, &north, g, &south, &to_south), 0);
	assert_int_equal(tell(g, &south, f, &north, &back), 0);
	assert_true(facts_note(f, &first, NOW));
	assert_int_equal(tell(f, &north, g, &south, &to_south), 1);
	assert_int_equal(tell(f, &north, g, &south, &to_south), 0);
	assert_fact(g, "a", 1, "x", 100);
	assert_int_equal(tell(g, &south, f, &north, &back), 0); /* not echoed to its source */
	assert_int_equal(tell(g, &south, h, &west, &to_west), 1);
	assert_fact(h, "a", 1, "x", 100);
	assert_true(facts_note(g, &second, NOW));
	assert_int_equal(tell(g, &south, f, &north, &back), 1);
	assert_fact(f, "a", 2, "y", 100);
	facts_destroy(&f);
	facts_destroy(&g);
	facts_destroy(&h);
}

static void a_restarted_node_gets_its_own_facts_back(void **state)
{
	struct facts *before = facts_create(), *peer = facts_create(), *after = facts_create();
	struct facts_told old_link = { { 0 } }, new_link = { { 0 } };
	const struct fact fact = fact_of("a", 1, "x", 100);

	(void)state;
	assert_true(facts_note(before, &fact, NOW));
	assert_int_equal(tell(before, &north, peer, &south, &old_link), 1);
	assert_int_equal(tell(peer, &south, after, &north, &new_link), 1);
	assert_fact(after, "a", 1, "x", 100);
	facts_destroy(&before);
	facts_destroy(&peer);
	facts_destroy(&after);
}

static void who_comes_later_hears_all(void **state)
{
	struct facts *f = facts_create(), *g = facts_create();
	struct facts_told told = { { 0 } };
	struct known_fact *all;

	(void)state;
	for (unsigned i = 0; i < 3000; i++) {
		char subject[16];
		struct fact fact;

		(void)snprintf(subject, sizeof(subject), "%u", i);
		fact = fact_of(subject, i, "some words of a fact", 100);
		assert_true(facts_note(f, &fact, NOW));
	}
	assert_in_range(tell(f, &north, g, &south, &told), 2, 10);
	assert_int_equal(facts_list(g, FACT_BAN, NOW, &all), 3000);
	mem_free(all);
	facts_destroy(&f);
	facts_destroy(&g);
}

static void counts_of_all_nodes_add_up(void **state)
{
	struct facts *f = facts_create(), *g = facts_create();
	struct facts_told there = { { 0 } }, back = { { 0 } };

	(void)state;
	assert_int_equal(facts_count(f, &north, VIEW("a"), 2, NOW + 100, NOW), 2);
	assert_int_equal(facts_count(g, &south, VIEW("a"), 5, NOW + 100, NOW), 5);
	(void)tell(f, &north, g, &south, &there);
	(void)tell(g, &south, f, &north, &back);
	assert_int_equal(facts_count(f, &north, VIEW("a"), 0, NOW + 100, NOW), 7);
	assert_int_equal(facts_count(g, &south, VIEW("a"), 1, NOW + 100, NOW), 8);
	(void)tell(g, &south, f, &north, &back);
	(void)tell(g, &south, f, &north, &back);
	assert_int_equal(facts_count(f, &north, VIEW("a"), 0, NOW + 100, NOW), 8);
	assert_int_equal(facts_count(f, &north, VIEW("b"), 0, NOW + 100, NOW), 0);
	facts_destroy(&f);
	facts_destroy(&g);
}

static struct fact piece_of(uint8_t subject[NODE_ID_LEN + 1], unsigned number)
{
	memcpy(subject, south.at, NODE_ID_LEN);
	subject[NODE_ID_LEN] = (uint8_t)number;
	return (struct fact){ .kind = FACT_REPORT, .subject = view_of(subject, NODE_ID_LEN + 1), .until_s = NOW + 100 };
}

/* Notes the pieces of south's report, at most `n` of them. */
static void note_report(struct facts *f, uint64_t rank, const char *text, unsigned n)
{
	uint8_t subject[NODE_ID_LEN + 1];

	for (unsigned i = 0; i < n && i * FACT_TEXT_MAX <= strlen(text); i++) {
		struct fact piece = piece_of(subject, i);

		piece.rank = rank;
		piece.text = view_sub(view_str(text), (size_t)i * FACT_TEXT_MAX, FACT_TEXT_MAX);
		(void)facts_note(f, &piece, NOW);
	}
}

/* Asserts that a new limited node is sent these pieces of south's report, and no others. */
static void assert_sent_to_laptop(struct facts *f, struct facts_told *told, const char *expected)
{
	struct facts *laptop = facts_create();
	uint8_t subject[NODE_ID_LEN + 1];
	struct known_fact piece;
	struct buf frame, text;

	buf_init(&frame, FACTS_FRAME_MAX);
	buf_init(&text, SIZE_MAX);
	for (; facts_tell(f, (struct facts_peer){ west, true }, told, NOW, &frame); buf_clear(&frame))
		assert_true(facts_take(laptop, full(&north), buf_view(&frame), NOW));
	for (unsigned i = 0; i <= UINT8_MAX; i++)
		if (facts_find(laptop, FACT_REPORT, piece_of(subject, i).subject, NOW, &piece))
			buf_put(&text, view_of(piece.text, piece.text_len));
	buf_putc(&text, '\0');
	assert_string_equal((const char *)text.at, expected);
	buf_finish(&text);
	buf_finish(&frame);
	facts_destroy(&laptop);
}

#define REPORT(findings) "{\"version\":\"1.1.0\",\"health\":[" findings "],\"https\":443}"
#define OF_BOB           "{\"name\":\"mail-missing\",\"subject\":\"bob@example.org\"}"
#define OF_OTHER_LAPTOP  "{\"name\":\"changes-postponed\",\"subject\":\"0011223344556677\",\"problem\":\"bob\"}"
#define OF_WEST          "{\"name\":\"changes-postponed\",\"subject\":\"776573742e2e2e00\",\"problem\":\"ada\"}"

static void a_limited_node_gets_of_a_report_only_the_finding_about_its_changes(void **state)
{
	struct facts *f = facts_create();
	struct facts_told told = { { 0 } }, anew = { { 0 } };

	(void)state;
	note_report(f, 1, REPORT(OF_BOB "," OF_WEST "," OF_OTHER_LAPTOP), 2);
	assert_sent_to_laptop(f, &told, "");
	note_report(f, 1, REPORT(OF_BOB "," OF_WEST "," OF_OTHER_LAPTOP), UINT8_MAX);
	assert_sent_to_laptop(f, &told, REPORT(OF_WEST));
	assert_sent_to_laptop(f, &told, "");
	note_report(f, 2, REPORT(OF_BOB), UINT8_MAX); /* the last pieces of the longer report remain */
	assert_sent_to_laptop(f, &told, REPORT(""));
	assert_sent_to_laptop(f, &anew, REPORT(""));
	facts_destroy(&f);
}

static void a_limited_node_is_not_told_what_users_do(void **state)
{
	const struct facts_peer laptop = { .id = west, .is_limited = true };
	struct facts *f = facts_create(), *server = facts_create(), *limited = facts_create();
	struct facts_told to_server = { { 0 } }, to_laptop = { { 0 } };
	const struct view of_users[] = { VIEW("lhash-ada"), VIEW("phash-ada"), VIEW("\4hash-ada") };
	const struct view of_networks[] = { VIEW("\1network"), VIEW("\2network"), VIEW("\3network") };
	const struct fact actions[] = { { .kind = FACT_SEEN, .subject = VIEW("bob-to-ada"), .until_s = NOW + 100 },
					{ .kind = FACT_SPENT, .subject = VIEW("code-of-ada"), .until_s = NOW + 100 },
					{ .kind = FACT_PUSHED, .subject = VIEW("lane-of-ada"), .until_s = NOW + 100 } };
	struct buf frame;

	(void)state;
	for (unsigned i = 0; i < 3; i++) {
		assert_true(facts_note(f, &actions[i], NOW));
		(void)facts_count(f, &north, of_users[i], 1, NOW + 100, NOW);
		(void)facts_count(f, &north, of_networks[i], 1, NOW + 100, NOW);
	}
	buf_init(&frame, FACTS_FRAME_MAX);
	assert_true(facts_tell(f, laptop, &to_laptop, NOW, &frame));
	assert_true(facts_take(limited, full(&north), buf_view(&frame), NOW));
	(void)tell(f, &north, server, &south, &to_server);
	for (unsigned i = 0; i < 3; i++) {
		assert_false(facts_find(limited, actions[i].kind, actions[i].subject, NOW, NULL));
		assert_true(facts_find(server, actions[i].kind, actions[i].subject, NOW, NULL));
		assert_int_equal(facts_count(limited, &west, of_users[i], 0, 0, NOW), 0);
		assert_int_equal(facts_count(limited, &west, of_networks[i], 0, 0, NOW), 1);
		assert_int_equal(facts_count(server, &south, of_users[i], 0, 0, NOW), 1);
	}
	buf_finish(&frame);
	facts_destroy(&f);
	facts_destroy(&server);
	facts_destroy(&limited);
}

static void what_cannot_be_read_is_refused(void **state)
{
	struct facts *f = facts_create(), *g = facts_create();
	const struct fact fact = fact_of("a", 1, "x", 100);
	struct facts_told told = { { 0 } };
	struct buf frame;

	(void)state;
	assert_true(facts_note(f, &fact, NOW));
	buf_init(&frame, FACTS_FRAME_MAX);
	assert_true(facts_tell(f, full(&south), &told, NOW, &frame));
	for (size_t len = 1; len < frame.len; len++)
		assert_false(facts_take(g, full(&north), view_sub(buf_view(&frame), 0, len), NOW));
	assert_false(facts_find(g, FACT_BAN, VIEW("a"), NOW, NULL));
	frame.at[0] = 200; /* a kind from a future release */
	assert_true(facts_take(g, full(&north), buf_view(&frame), NOW));
	frame.at[0] = 0;
	assert_true(facts_take(g, full(&north), buf_view(&frame), NOW));
	buf_finish(&frame);
	facts_destroy(&f);
	facts_destroy(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_order_makes_no_difference),
		cmocka_unit_test(facts_end_by_themselves),
		cmocka_unit_test(a_kind_has_its_bound),
		cmocka_unit_test(a_peer_is_told_each_change_once),
		cmocka_unit_test(who_comes_later_hears_all),
		cmocka_unit_test(counts_of_all_nodes_add_up),
		cmocka_unit_test(a_limited_node_is_not_told_what_users_do),
		cmocka_unit_test(a_limited_node_gets_of_a_report_only_the_finding_about_its_changes),
		cmocka_unit_test(what_cannot_be_read_is_refused),
		cmocka_unit_test(a_restarted_node_gets_its_own_facts_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
