/* The verdicts on a server's abilities: single cases, and two servers in a simulated network. */
#include "tests/unit/unit.h"

#include "lib/base/rng.h"
#include "node/jobs/ability_rules.h"

#include "lib/base/banned.h"

#define START_S 1766570400
#define ROUND_S 300
#define DAY_S   86400
#define SEEDS   3000u

#define YES     ABILITY_YES
#define NO      ABILITY_NO
#define UNKNOWN ABILITY_UNKNOWN

#define assert_verdicts(s, want_accepts, want_serves, want_sends)                                                      \
	do {                                                                                                           \
		assert_int_equal((s)->verdicts.accepts, want_accepts);                                                 \
		assert_int_equal((s)->verdicts.serves, want_serves);                                                   \
		assert_int_equal((s)->verdicts.sends, want_sends);                                                     \
	} while (0)

/* The simulation. -------------------------------------------------------------------------------------------------- */

struct sim_server {
	/* The truth. */
	bool smtp_in, imap_in, peers_in, smtp_out;
	bool has_reverse_dns, is_behind_nat;

	struct ability_state state;
	int64_t evidence_s[EVIDENCE_KINDS];
	bool has_moved;
};

struct sim_pair {
	struct sim_server a, b;
	int64_t now_s;
};

static const struct sim_server cloud = {
	.smtp_in = true, .imap_in = true, .peers_in = true, .smtp_out = true, .has_reverse_dns = true
};
static const struct sim_server office = { .is_behind_nat = true };

static enum probe_result result_of(bool passes)
{
	return passes ? PROBE_PASSED : PROBE_FAILED;
}

static int64_t later_of(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

/* What `s` and `other` find out about each other, as ability_probe.c does. */
static struct ability_peer observe(const struct sim_server *s, const struct sim_server *other)
{
	return (struct ability_peer){
		.abilities = other->state.verdicts,
		.report = { .smtp = result_of(other->smtp_out && s->smtp_in),
			    .imap = result_of(s->imap_in),
			    .peers = result_of(s->peers_in),
			    .has_reverse_dns = s->has_reverse_dns ? YES : NO,
			    .is_behind_nat = other->is_behind_nat,
			    .greeted_s = later_of(other->evidence_s[EVIDENCE_GREETED], other->state.sends.passed_s),
			    .connected_s =
				    later_of(other->evidence_s[EVIDENCE_CONNECTED], other->state.accepts.passed_s) },
		.smtp = other->state.verdicts.accepts == NO ? PROBE_UNTRIED : result_of(s->smtp_out && other->smtp_in),
		.has_reverse_dns = other->has_reverse_dns ? YES : NO,
		.is_dialled = other->peers_in,
	};
}

static void apply(struct sim_server *s, const struct ability_peer *peers, size_t n, int64_t now_s)
{
	struct ability_round r = { .now_s = now_s, .peers = peers, .n_peers = n, .has_moved = s->has_moved };

	memcpy(r.evidence_s, s->evidence_s, sizeof(r.evidence_s));
	ability_rules_apply(&s->state, &r);
	s->has_moved = false;
}

static void run_rounds(struct sim_pair *p, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		struct ability_peer seen = observe(&p->a, &p->b);

		p->now_s += ROUND_S;
		apply(&p->a, &seen, 1, p->now_s);
		seen = observe(&p->b, &p->a);
		apply(&p->b, &seen, 1, ++p->now_s);
	}
}

static void receive_mail(struct sim_pair *p, struct sim_server *s)
{
	if (s->smtp_in)
		s->evidence_s[EVIDENCE_CONNECTED] = ++p->now_s;
}

/* A server tries directly, and then through the other. */
static void send_mail(struct sim_pair *p, struct sim_server *s, struct sim_server *other)
{
	const bool tries = s->state.verdicts.sends != NO || other->state.verdicts.sends == NO;

	p->now_s++;
	if (tries && s->smtp_out) {
		s->evidence_s[EVIDENCE_GREETED] = p->now_s;
	} else if (other->smtp_out) {
		other->evidence_s[EVIDENCE_GREETED] = p->now_s;
		if (tries)
			s->evidence_s[EVIDENCE_PEER_REACHED] = p->now_s;
	}
}

static void restart(struct sim_server *s)
{
	s->state = (struct ability_state){ .verdicts = s->state.verdicts };
	memset(s->evidence_s, 0, sizeof(s->evidence_s));
}

static struct sim_pair settled_pair(struct sim_server a, struct sim_server b)
{
	struct sim_pair p = { a, b, START_S };

	run_rounds(&p, 2);
	return p;
}

/* Single cases. ---------------------------------------------------------------------------------------------------- */

static void an_office_lacks_all_three_and_does_not_count_against_the_cloud(void **state)
{
	struct sim_pair p = { office, cloud, START_S };

	(void)state;
	run_rounds(&p, 1);
	assert_verdicts(&p.a.state, NO, NO, NO);
	run_rounds(&p, 30 * DAY_S / ROUND_S);
	assert_verdicts(&p.a.state, NO, NO, NO);
	assert_verdicts(&p.b.state, UNKNOWN, YES, UNKNOWN);
	receive_mail(&p, &p.b);
	send_mail(&p, &p.a, &p.b);
	run_rounds(&p, 1);
	assert_verdicts(&p.b.state, YES, YES, YES);
}

static void a_home_line_with_an_open_port_25_does_not_send(void **state)
{
	struct sim_server open = office, unnamed = cloud;
	struct sim_pair p;

	(void)state;
	open.smtp_out = true;
	p = settled_pair(open, cloud);
	assert_verdicts(&p.a.state, NO, NO, NO);
	assert_verdicts(&p.b.state, YES, YES, UNKNOWN);

	unnamed.has_reverse_dns = false;
	p = settled_pair(open, unnamed);
	assert_int_equal(p.a.state.verdicts.sends, NO);
}

static void a_home_line_sends_if_no_other_server_can(void **state)
{
	struct sim_server open = office, blocked = cloud;
	struct sim_pair p;

	(void)state;
	open.smtp_out = true;
	blocked.smtp_out = false;
	p = settled_pair(open, blocked);
	send_mail(&p, &p.b, &p.a);
	run_rounds(&p, 2);
	assert_int_equal(p.a.state.verdicts.sends, YES);
	assert_int_equal(p.b.state.verdicts.sends, NO);
}

static void yes_is_lost_only_after_three_rounds_in_ten_minutes(void **state)
{
	struct sim_pair p = settled_pair(cloud, cloud);
	struct ability_peer seen;

	(void)state;
	p.a.imap_in = false;
	run_rounds(&p, ABILITY_LOSS_ROUNDS - 1);
	p.a.imap_in = true;
	run_rounds(&p, 1);
	p.a.imap_in = false;
	seen = observe(&p.a, &p.b);
	for (int64_t s = 0; s < ABILITY_LOSS_S; s++)
		apply(&p.a, &seen, 1, p.now_s + s);
	assert_verdicts(&p.a.state, YES, YES, YES);
	apply(&p.a, &seen, 1, p.now_s + ABILITY_LOSS_S);
	assert_verdicts(&p.a.state, YES, NO, YES);
}

static void one_success_outweighs_all_failures(void **state)
{
	const struct sim_pair p = settled_pair(cloud, cloud);
	struct ability_peer peers[3] = { observe(&office, &p.b), observe(&cloud, &p.b), observe(&office, &p.b) };
	struct sim_server s = {};

	(void)state;
	apply(&s, peers, 3, START_S);
	assert_verdicts(&s.state, YES, YES, YES);
}

static void a_blocked_port_25_blames_neither_end_until_a_message_tells(void **state)
{
	struct sim_pair p = settled_pair(cloud, cloud), q = p;

	(void)state;
	p.a.smtp_out = false;
	run_rounds(&p, 100);
	assert_verdicts(&p.a.state, YES, YES, YES);
	assert_verdicts(&p.b.state, YES, YES, YES);
	receive_mail(&p, &p.b);
	run_rounds(&p, ABILITY_LOSS_ROUNDS);
	assert_verdicts(&p.a.state, YES, YES, NO);
	assert_verdicts(&p.b.state, YES, YES, YES);

	q.b.smtp_in = false;
	run_rounds(&q, 100);
	assert_verdicts(&q.b.state, YES, YES, YES);
	send_mail(&q, &q.a, &q.b);
	run_rounds(&q, ABILITY_LOSS_ROUNDS);
	assert_verdicts(&q.a.state, YES, YES, YES);
	assert_verdicts(&q.b.state, NO, YES, YES);
}

static void an_opened_port_shows_without_mail(void **state)
{
	struct sim_server blocked = cloud;
	struct sim_pair p;

	(void)state;
	blocked.smtp_out = false;
	p = settled_pair(blocked, cloud);
	send_mail(&p, &p.a, &p.b);
	run_rounds(&p, 1);
	assert_int_equal(p.a.state.verdicts.sends, NO);
	restart(&p.a);
	run_rounds(&p, 10);
	assert_int_equal(p.a.state.verdicts.sends, NO);
	p.a.smtp_out = true;
	run_rounds(&p, 1);
	assert_int_equal(p.a.state.verdicts.sends, YES);
}

static void one_receiver_that_refuses_a_server_does_not_stop_it(void **state)
{
	struct sim_pair p = settled_pair(cloud, cloud);

	(void)state;
	p.a.evidence_s[EVIDENCE_PEER_REACHED] = ++p.now_s;
	run_rounds(&p, 10);
	assert_int_equal(p.a.state.verdicts.sends, YES);
}

static void a_block_that_cannot_be_tested_lapses(void **state)
{
	struct sim_server blocked = cloud, named = office;
	struct sim_pair p;

	(void)state;
	blocked.smtp_out = false;
	named.smtp_out = named.has_reverse_dns = true;
	p = settled_pair(blocked, named);
	send_mail(&p, &p.a, &p.b);
	run_rounds(&p, DAY_S / ROUND_S);
	assert_int_equal(p.a.state.verdicts.sends, NO);
	run_rounds(&p, DAY_S / ROUND_S);
	assert_int_equal(p.a.state.verdicts.sends, UNKNOWN);
}

static void a_new_address_has_no_grace_and_no_evidence(void **state)
{
	struct sim_pair p = settled_pair(cloud, cloud);

	(void)state;
	receive_mail(&p, &p.a);
	send_mail(&p, &p.a, &p.b);
	p.a.smtp_in = p.a.imap_in = p.a.peers_in = p.a.has_reverse_dns = false;
	p.a.has_moved = true;
	run_rounds(&p, 1);
	assert_verdicts(&p.a.state, NO, NO, NO);
}

static void senders_outweigh_a_firewall_between_the_servers(void **state)
{
	const struct sim_pair p = settled_pair(cloud, cloud);
	struct ability_peer seen = observe(&cloud, &p.b);
	struct sim_server s = { .evidence_s[EVIDENCE_CONNECTED] = START_S - DAY_S };

	(void)state;
	seen.report.smtp = PROBE_FAILED;
	apply(&s, &seen, 1, START_S);
	assert_int_equal(s.state.verdicts.accepts, YES);
}

static void an_office_firewall_does_not_count_against_the_cloud(void **state)
{
	struct sim_pair p = settled_pair(cloud, office);
	struct ability_peer seen = observe(&p.a, &p.b);

	(void)state;
	seen.report.imap = PROBE_FAILED;
	for (int64_t s = 0; s < DAY_S; s += ROUND_S)
		apply(&p.a, &seen, 1, p.now_s + s);
	assert_int_equal(p.a.state.verdicts.serves, YES);
	apply(&p.a, &seen, 1, p.now_s + ABILITY_YES_KEPT_S + ROUND_S);
	assert_int_equal(p.a.state.verdicts.serves, UNKNOWN);
}

static void a_failed_lookup_does_not_let_a_home_line_send(void **state)
{
	struct sim_server open = office;
	struct ability_peer seen;
	struct sim_pair p;

	(void)state;
	open.smtp_out = true;
	p = settled_pair(open, cloud);
	seen = observe(&p.a, &p.b);
	seen.report.has_reverse_dns = seen.has_reverse_dns = UNKNOWN;
	apply(&p.a, &seen, 1, p.now_s + 2 * DAY_S);
	assert_int_equal(p.a.state.verdicts.sends, NO);
}

static void a_clock_that_was_a_year_ahead_delays_nothing(void **state)
{
	struct sim_pair p = settled_pair(cloud, cloud);

	(void)state;
	p.now_s += 365 * DAY_S;
	receive_mail(&p, &p.a);
	p.a.smtp_in = p.a.imap_in = p.a.peers_in = false;
	run_rounds(&p, 1);
	assert_verdicts(&p.a.state, YES, YES, YES);
	p.now_s -= 365 * DAY_S;
	run_rounds(&p, ABILITY_LOSS_ROUNDS);
	assert_verdicts(&p.a.state, NO, NO, YES);
}

/* Random networks. ------------------------------------------------------------------------------------------------- */

static bool toss(struct rng *r)
{
	return rng_below(r, 2) == 0;
}

static void draw_network(struct rng *r, struct sim_server *s)
{
	s->smtp_in = toss(r);
	s->imap_in = toss(r);
	s->smtp_out = toss(r);
	s->has_reverse_dns = toss(r);
}

static void exchange_mail(struct sim_pair *p)
{
	receive_mail(p, &p->a);
	receive_mail(p, &p->b);
	send_mail(p, &p->a, &p->b);
	send_mail(p, &p->b, &p->a);
}

/* A server that has only port 25 open looks closed to one that cannot reach that port, until a sender connects. */
static void check_blameless(const struct sim_server *s, const struct sim_server *other, uint64_t seed)
{
	const struct abilities v = s->state.verdicts;
	const bool looks_closed = !s->imap_in && !s->peers_in && !other->smtp_out;

	if ((v.accepts == NO && s->smtp_in && !looks_closed) || (v.serves == NO && s->imap_in) ||
	    (v.sends == NO && s->smtp_out && s->has_reverse_dns))
		fail_msg("seed %llu: a server is denied an ability that it has", (unsigned long long)seed);
}

static void check_recognized(const struct sim_server *s, const struct sim_server *other, uint64_t seed)
{
	const struct abilities v = s->state.verdicts;
	const bool should_send = s->smtp_out && s->has_reverse_dns;

	check_blameless(s, other, seed);
	if ((s->smtp_in && v.accepts != YES) || (s->imap_in && v.serves != YES) || (should_send && v.sends != YES))
		fail_msg("seed %llu: an ability is not recognized", (unsigned long long)seed);
	if (!should_send && other->smtp_out && other->has_reverse_dns && v.sends != NO)
		fail_msg("seed %llu: the worse server sends", (unsigned long long)seed);
	if (s->smtp_out && v.sends != YES && other->state.verdicts.sends != YES)
		fail_msg("seed %llu: no server sends, though one can", (unsigned long long)seed);
}

/* Mail and restarts come in any order. */
static void run_at_random(struct rng *r, struct sim_pair *p, bool checks, uint64_t seed)
{
	for (unsigned step = 0; step < 40; step++) {
		struct sim_server *s = toss(r) ? &p->a : &p->b;
		struct sim_server *other = s == &p->a ? &p->b : &p->a;
		const uint64_t event = rng_below(r, 8);

		if (event == 0)
			receive_mail(p, s);
		else if (event == 1)
			send_mail(p, s, other);
		else if (event == 2)
			restart(s);
		else
			run_rounds(p, 1);
		if (checks)
			check_blameless(s, other, seed);
	}
}

static void no_server_is_blamed_and_mail_settles_every_network(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct sim_pair p = { cloud, office, START_S };
		struct rng_seeded r;

		rng_seed(&r, seed);
		p.b.peers_in = toss(&r.rng);
		for (unsigned change = 0; change < 3; change++) {
			draw_network(&r.rng, &p.a);
			draw_network(&r.rng, &p.b);
			run_at_random(&r.rng, &p, change == 0, seed);
			for (unsigned hour = 0; hour < 3 * 24; hour++) {
				p.now_s += 3600;
				exchange_mail(&p);
				run_rounds(&p, 1);
			}
			check_recognized(&p.a, &p.b, seed);
			check_recognized(&p.b, &p.a, seed);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_office_lacks_all_three_and_does_not_count_against_the_cloud),
		cmocka_unit_test(a_home_line_with_an_open_port_25_does_not_send),
		cmocka_unit_test(a_home_line_sends_if_no_other_server_can),
		cmocka_unit_test(yes_is_lost_only_after_three_rounds_in_ten_minutes),
		cmocka_unit_test(one_success_outweighs_all_failures),
		cmocka_unit_test(a_blocked_port_25_blames_neither_end_until_a_message_tells),
		cmocka_unit_test(an_opened_port_shows_without_mail),
		cmocka_unit_test(one_receiver_that_refuses_a_server_does_not_stop_it),
		cmocka_unit_test(a_block_that_cannot_be_tested_lapses),
		cmocka_unit_test(a_new_address_has_no_grace_and_no_evidence),
		cmocka_unit_test(senders_outweigh_a_firewall_between_the_servers),
		cmocka_unit_test(an_office_firewall_does_not_count_against_the_cloud),
		cmocka_unit_test(a_failed_lookup_does_not_let_a_home_line_send),
		cmocka_unit_test(a_clock_that_was_a_year_ahead_delays_nothing),
		cmocka_unit_test(no_server_is_blamed_and_mail_settles_every_network),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
