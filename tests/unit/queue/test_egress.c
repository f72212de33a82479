/* Which server connects to MX hosts for a node, and how the queue records that. */
#include "queue/answer.h"
#include "queue/outbound/egress.h"
#include "queue/outbound/egress_rules.h"
#include "tests/unit/unit.h"

#include "lib/base/banned.h"

#define KINDS 81u /* of servers: three abilities and reverse DNS, with three values each */

static struct egress_standing standing_of(unsigned kind)
{
	return egress_standing_of((struct abilities){ kind % 3, kind / 3 % 3, kind / 9 % 3 }, kind / 27);
}

/* Otherwise mail would cross, or each would wait for the other. */
static void no_two_servers_prefer_each_other(void **state)
{
	(void)state;
	for (unsigned i = 0; i < KINDS * KINDS; i++) {
		const struct egress_standing a = standing_of(i % KINDS), b = standing_of(i / KINDS);

		assert_false(egress_prefers(a, b, b) && egress_prefers(b, a, a));
	}
}

/* Whatever is known of it so far, and whichever of the two owns the message. */
static void a_home_line_never_sends_beside_a_named_server_that_can(void **state)
{
	const struct egress_standing cloud =
		egress_standing_of((struct abilities){ .sends = ABILITY_YES }, REVERSE_DNS_MATCHES);

	(void)state;
	for (unsigned kind = 0; kind < KINDS / 3; kind++) {
		const struct egress_standing home = standing_of(kind + 27 * REVERSE_DNS_DIFFERS);

		assert_true(egress_prefers(home, cloud, cloud) && egress_waits_for(home, cloud));
		assert_false(egress_falls_back(cloud, home, true));
		for (unsigned other = 0; other < KINDS; other++) /* nor for a third server */
			assert_false(egress_prefers(standing_of(other), home, cloud));
	}
}

static void servers_on_a_lan_send_by_themselves(void **state)
{
	const struct egress_standing fresh = egress_standing_of((struct abilities){}, REVERSE_DNS_DIFFERS);
	const struct egress_standing used =
		egress_standing_of((struct abilities){ .sends = ABILITY_YES }, REVERSE_DNS_DIFFERS);

	(void)state;
	assert_false(egress_prefers(fresh, used, used) || egress_prefers(used, fresh, fresh));
	assert_true(egress_falls_back(fresh, used, true));
}

static void a_server_that_has_sent_does_not_wait_for_one_that_never_has(void **state)
{
	const struct egress_standing newcomer = egress_standing_of((struct abilities){}, REVERSE_DNS_MATCHES);
	const struct abilities rented = { .sends = ABILITY_YES }, home = { .serves = ABILITY_NO, .sends = ABILITY_YES };

	(void)state;
	assert_false(egress_waits_for(egress_standing_of(rented, REVERSE_DNS_DIFFERS), newcomer));
	assert_true(egress_waits_for(egress_standing_of(home, REVERSE_DNS_DIFFERS), newcomer));
}

static void only_public_addresses_are_dialled_for_others(void **state)
{
	static const uint8_t public[4] = { 198, 51, 100, 25 }, private[4] = { 10, 0, 0, 1 };
	static const uint8_t by_nat64[16] = { 0, 0x64, 0xff, 0x9b, [12] = 10, 0, 0, 1 }, loopback[16] = { [15] = 1 };

	(void)state;
	assert_true(through_peer_admits(view_of(public, 4)));
	assert_false(through_peer_admits(view_of(private, 4)));
	assert_false(through_peer_admits(view_of(by_nat64, 16)));
	assert_false(through_peer_admits(view_of(loopback, 16)));
	assert_false(through_peer_admits(VIEW_NONE));
}

static void an_answer_keeps_the_server_apart_from_the_reply(void **state)
{
	static const char *const plain[] = { "", ")", "250 ok (sent through )", " (sent through a)",
					     "250 (sent to a)" };
	struct view said = VIEW("250 ok (sent through cloud.example.org)");

	(void)state;
	assert_true(view_equal(answer_cut_through(&said), VIEW("cloud.example.org")));
	assert_true(view_equal(said, VIEW("250 ok")));
	for (size_t i = 0; i < sizeof(plain) / sizeof(plain[0]); i++) {
		said = view_str(plain[i]);
		assert_int_equal(answer_cut_through(&said).len, 0);
		assert_int_equal(said.len, strlen(plain[i]));
	}
}

static void mail_resumes_once_an_awaited_server_has_told_its_changes(void **state)
{
	const struct view answer = VIEW(ANSWER_AWAITS_SERVER "a.example or b.example" ANSWER_LINK_IS_DOWN);
	struct peer_status peers[] = { { .name = "c.example", .connected = true }, { .name = "b.example" } };

	(void)state;
	assert_false(egress_has_returned(answer, peers, 2));
	peers[1].connected = peers[1].is_comparing = true;
	assert_false(egress_has_returned(answer, peers, 2));
	peers[1].is_comparing = false;
	assert_true(egress_has_returned(answer, peers, 2));
	assert_false(egress_has_returned(VIEW(ANSWER_AWAITS_SERVER "b.example: it is shutting down"), peers, 2));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_two_servers_prefer_each_other),
		cmocka_unit_test(a_home_line_never_sends_beside_a_named_server_that_can),
		cmocka_unit_test(servers_on_a_lan_send_by_themselves),
		cmocka_unit_test(a_server_that_has_sent_does_not_wait_for_one_that_never_has),
		cmocka_unit_test(only_public_addresses_are_dialled_for_others),
		cmocka_unit_test(an_answer_keeps_the_server_apart_from_the_reply),
		cmocka_unit_test(mail_resumes_once_an_awaited_server_has_told_its_changes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
