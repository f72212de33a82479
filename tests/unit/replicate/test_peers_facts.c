/* Gossip: which peers receive a fact, and from which peers it is trusted. */
#include "tests/unit/peers_help.h"

#include "lib/base/banned.h"

#define NOW 1000 /* simulated time, in seconds */

static void note(struct side *s, const char *subject)
{
	const struct fact fact = { .kind = FACT_BAN, .subject = view_str(subject), .until_s = NOW + 100 };

	assert_true(facts_note(s->facts, &fact, NOW));
	peers_tell_facts(s->peers);
}

static bool knows(const struct side *s, const char *subject)
{
	return facts_find(s->facts, FACT_BAN, view_str(subject), NOW, NULL);
}

static int setup(void **state)
{
	struct world *w;

	assert_int_equal(world_setup(state), 0);
	w = *state;
	for (unsigned i = 0; i < 2; i++) {
		w->sides[i].facts = facts_create();
		side_reopen(&w->sides[i]);
	}
	return 0;
}

static int teardown(void **state)
{
	struct world *w = *state;
	struct facts *facts[] = { w->sides[0].facts, w->sides[1].facts };

	assert_int_equal(world_teardown(state), 0);
	for (unsigned i = 0; i < 2; i++)
		facts_destroy(&facts[i]);
	return 0;
}

static void a_peer_hears_them_at_once_or_when_it_is_linked(void **state)
{
	struct world *w = *state;
	uint64_t octets;

	note(north(w), "before");
	world_link(w);
	world_settle(w);
	assert_true(knows(south(w), "before"));
	note(south(w), "now");
	world_settle(w);
	assert_true(knows(north(w), "now"));
	octets = octets_of(w);
	peers_tell_facts(north(w)->peers);
	peers_tell_facts(south(w)->peers);
	world_settle(w);
	assert_int_equal(octets_of(w), octets); /* nothing is resent */
}

static void a_limited_node_hears_them_and_is_not_believed(void **state)
{
	struct world *w = *state;

	north(w)->peer_limited = true;
	world_link(w);
	note(north(w), "from a whole one");
	note(south(w), "from a limited one");
	world_settle(w);
	assert_true(knows(south(w), "from a whole one"));
	assert_false(knows(north(w), "from a limited one"));
	assert_false(link_is_over(north(w)->link));
}

static void note_label_key(struct side *s, unsigned number)
{
	char key[33];

	(void)snprintf(key, sizeof(key), "%032u", number);
	assert_true(facts_note(
		s->facts, &(struct fact){ .kind = FACT_LABEL_KEY, .subject = view_str(key), .until_s = FACT_NO_EXPIRY },
		NOW));
}

static size_t count_label_keys(const struct side *s)
{
	struct known_fact *all;
	const size_t n = facts_list(s->facts, FACT_LABEL_KEY, NOW, &all);

	mem_free(all);
	return n;
}

static void a_limited_node_gets_no_label_key_and_may_send_few(void **state)
{
	struct world *w = *state;

	north(w)->peer_limited = true;
	facts_share_label_keys(north(w)->facts);
	facts_share_label_keys(south(w)->facts);
	note_label_key(north(w), 0);
	for (unsigned i = 1; i <= 1000; i++)
		note_label_key(south(w), i);
	world_link(w);
	world_settle(w);
	assert_int_equal(count_label_keys(north(w)), 1 + FACTS_OF_LIMITED_MAX);
	assert_int_equal(count_label_keys(south(w)), 1000);
}

static void many_come_in_pieces(void **state)
{
	struct world *w = *state;
	struct known_fact *all;
	char subject[16];

	for (unsigned i = 0; i < FACTS_MAX; i++) {
		(void)snprintf(subject, sizeof(subject), "number %u", i);
		note(north(w), subject);
	}
	world_link(w);
	world_settle(w);
	assert_int_equal(facts_list(south(w)->facts, FACT_BAN, NOW, &all), FACTS_MAX);
	mem_free(all);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_peer_hears_them_at_once_or_when_it_is_linked, setup, teardown),
		cmocka_unit_test_setup_teardown(a_limited_node_hears_them_and_is_not_believed, setup, teardown),
		cmocka_unit_test_setup_teardown(a_limited_node_gets_no_label_key_and_may_send_few, setup, teardown),
		cmocka_unit_test_setup_teardown(many_come_in_pieces, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
