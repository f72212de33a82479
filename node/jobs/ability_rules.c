#include "node/jobs/ability_rules.h"

#include "lib/base/banned.h"

/* What one round says about one ability. */
enum finding { FINDING_NONE, FINDING_YES, FINDING_DOUBT, FINDING_NO };

/* NOLINTNEXTLINE(bugprone-macro-parentheses): the second argument is declared */
#define ABILITY_EACH_PEER(r, p) for (const struct ability_peer *p = (r)->peers; p < (r)->peers + (r)->n_peers; p++)

/* Combines two results: a success outweighs a failure (A1). */
static enum probe_result best_of(enum probe_result a, enum probe_result b)
{
	return a > b ? a : b;
}

static void note_probes(struct ability_history *h, enum probe_result result, int64_t now_s)
{
	if (result == PROBE_PASSED) {
		h->passed_s = now_s;
		h->failing_s = 0;
	} else if (result == PROBE_FAILED && (h->failing_s == 0 || h->failing_s > now_s)) {
		h->failing_s = now_s;
	}
}

/* Returns the time of the evidence; 0 if it is too old, from before a move (A4), or from a clock that was far ahead. */
static int64_t evidence_s(const struct ability_state *s, const struct ability_round *r, enum ability_evidence kind)
{
	const int64_t at_s = r->evidence_s[kind];
	const bool is_recent = at_s > r->now_s - ABILITY_YES_KEPT_S && at_s < r->now_s + ABILITY_LOSS_S;

	return is_recent && at_s >= s->moved_s ? at_s : 0;
}

/* True if the other end of a failing connection to port 25 is known to work (A2).  If this end worked too, one of the
 * two records is out of date, so only what the other end has done since the first failure tells which. */
static bool is_other_end_proven(enum ability own, const struct ability_history *h, enum ability other, int64_t worked_s)
{
	return worked_s > h->failing_s || (own != ABILITY_YES && other == ABILITY_YES);
}

/* The peers' links show that their network works, so this server is behind a router or a firewall. */
static bool finds_all_closed(const struct ability_report *report)
{
	return report->smtp != PROBE_PASSED && report->imap == PROBE_FAILED && report->peers == PROBE_FAILED;
}

/* The three abilities. --------------------------------------------------------------------------------------------- */

/* An office's firewall may let out nothing but the link, so its failure alone is a doubt (A2). */
static enum finding find_serves(struct ability_state *s, const struct ability_round *r)
{
	enum probe_result result = PROBE_UNTRIED;
	bool is_own_fault = false;

	ABILITY_EACH_PEER(r, p) {
		const bool is_on_internet = !p->report.is_behind_nat || p->abilities.serves == ABILITY_YES;

		result = best_of(result, p->report.imap);
		is_own_fault |= p->report.imap == PROBE_FAILED && (is_on_internet || finds_all_closed(&p->report));
	}
	note_probes(&s->serves, result, r->now_s);
	if (result != PROBE_FAILED)
		return result == PROBE_PASSED ? FINDING_YES : FINDING_NONE;
	return is_own_fault ? FINDING_NO : FINDING_DOUBT;
}

/* A sender's connection outweighs the probes, unless they have passed before and begun to fail after it. */
static enum finding find_accepts(struct ability_state *s, const struct ability_round *r)
{
	const int64_t connected_s = evidence_s(s, r, EVIDENCE_CONNECTED);
	enum probe_result result = PROBE_UNTRIED;
	bool is_own_fault = false;

	ABILITY_EACH_PEER(r, p)
		result = best_of(result, p->report.smtp);
	note_probes(&s->accepts, result, r->now_s);
	if (result == PROBE_PASSED || connected_s > (s->accepts.passed_s ? s->accepts.failing_s : 0))
		return FINDING_YES;
	ABILITY_EACH_PEER(r, p)
		is_own_fault |=
			p->report.smtp == PROBE_FAILED &&
			(finds_all_closed(&p->report) || is_other_end_proven(s->verdicts.accepts, &s->accepts,
									     p->abilities.sends, p->report.greeted_s));
	return is_own_fault ? FINDING_NO : result == PROBE_FAILED ? FINDING_DOUBT : FINDING_NONE;
}

static enum ability own_reverse_dns(const struct ability_round *r)
{
	enum ability has = ABILITY_UNKNOWN;

	ABILITY_EACH_PEER(r, p) {
		if (has != ABILITY_YES && p->report.has_reverse_dns != ABILITY_UNKNOWN)
			has = p->report.has_reverse_dns;
	}
	return has;
}

/* Returns whether receivers would rather take mail from the peer than from this server, which lacks reverse DNS. */
static enum ability is_better_placed(const struct ability_state *s, const struct ability_peer *p)
{
	const bool is_reachable =
		p->is_dialled || p->abilities.serves == ABILITY_YES || p->abilities.accepts == ABILITY_YES;

	/* A server that is known to send does not give way to one that may be blocked. */
	if (p->abilities.sends == ABILITY_NO ||
	    (p->abilities.sends == ABILITY_UNKNOWN && s->verdicts.sends == ABILITY_YES))
		return ABILITY_NO;
	return abilities_are_hidden(s->verdicts) && is_reachable ? ABILITY_YES : p->has_reverse_dns;
}

/* Returns whether this server should leave sending to another (A5); unknown if a DNS lookup has failed.  If its mail
 * has had to leave directly, no other server was of use. */
static enum ability gives_way(const struct ability_state *s, const struct ability_round *r)
{
	const enum ability own = own_reverse_dns(r);
	const bool has_sent = evidence_s(s, r, EVIDENCE_GREETED) > 0;
	enum ability answer = ABILITY_NO;

	ABILITY_EACH_PEER(r, p) {
		const enum ability is_better = is_better_placed(s, p);

		if (own == ABILITY_YES || is_better == ABILITY_NO || (has_sent && p->abilities.sends != ABILITY_YES))
			continue;
		if (own == ABILITY_NO && is_better == ABILITY_YES)
			return ABILITY_YES;
		answer = ABILITY_UNKNOWN;
	}
	return answer;
}

/* A server with `sends no` sends nothing that could disprove it.  So a peer's `accepts yes`, which may be a week out of
 * date, counts only while its port is being reached. */
static bool is_blocked_toward(const struct ability_state *s, const struct ability_peer *p, int64_t now_s)
{
	return p->smtp == PROBE_FAILED && p->report.connected_s > now_s - ABILITY_NO_KEPT_S &&
	       is_other_end_proven(s->verdicts.sends, &s->sends, p->abilities.accepts, p->report.connected_s);
}

/* The peers' port 25 stands in for the receivers', so a port that was opened shows without any mail leaving. */
static enum finding find_sends(struct ability_state *s, const struct ability_round *r)
{
	const int64_t greeted_s = evidence_s(s, r, EVIDENCE_GREETED);
	const int64_t bypassed_s = evidence_s(s, r, EVIDENCE_PEER_REACHED);
	const enum ability way = gives_way(s, r);
	struct ability_history *h = &s->sends;
	enum probe_result result = PROBE_UNTRIED;
	bool is_blocked = false;

	ABILITY_EACH_PEER(r, p)
		result = best_of(result, p->smtp);
	note_probes(h, result, r->now_s);
	if (way == ABILITY_YES)
		return FINDING_NO;
	if (way == ABILITY_UNKNOWN && s->verdicts.sends == ABILITY_NO)
		return FINDING_NONE;
	if (result == PROBE_PASSED) /* one MX host that refuses this server does not count against it */
		return way == ABILITY_UNKNOWN && greeted_s == 0 ? FINDING_NONE : FINDING_YES;
	if (bypassed_s > greeted_s && bypassed_s >= h->passed_s && bypassed_s > r->now_s - ABILITY_NO_KEPT_S)
		return FINDING_NO;
	ABILITY_EACH_PEER(r, p)
		is_blocked |= is_blocked_toward(s, p, r->now_s);
	if (greeted_s > bypassed_s && greeted_s > (is_blocked && h->passed_s ? h->failing_s : 0))
		return FINDING_YES;
	if (is_blocked)
		return FINDING_NO;
	/* Without a peer to test against, only a direct attempt can end a `no`.  A week without mail ends no `yes`. */
	return s->verdicts.sends == ABILITY_NO ? FINDING_DOUBT : FINDING_NONE;
}

/* Verdicts. -------------------------------------------------------------------------------------------------------- */

/* Counts a round against a `yes`.  True once it has been contradicted for long enough (A3). */
static bool is_lost(struct ability_history *h, int64_t now_s)
{
	if (h->n_losing++ == 0 || h->losing_s > now_s)
		h->losing_s = now_s;
	return h->n_losing >= ABILITY_LOSS_ROUNDS && now_s - h->losing_s >= ABILITY_LOSS_S;
}

static enum ability settle(enum ability verdict, struct ability_history *h, enum finding found, int64_t now_s)
{
	const int64_t kept_s = verdict == ABILITY_YES ? ABILITY_YES_KEPT_S : ABILITY_NO_KEPT_S;

	if (found != FINDING_DOUBT || h->confirmed_s == 0 || h->confirmed_s > now_s)
		h->confirmed_s = now_s;
	if (found == FINDING_NO && verdict == ABILITY_YES && !is_lost(h, now_s))
		return ABILITY_YES;
	h->n_losing = 0;
	if (found == FINDING_YES || found == FINDING_NO)
		return found == FINDING_YES ? ABILITY_YES : ABILITY_NO;
	return now_s - h->confirmed_s < kept_s ? verdict : ABILITY_UNKNOWN;
}

/* Each `yes` must be earned again at the new address (A4).  A `no` does no harm until it is disproved. */
static void forget_place(struct ability_state *s, int64_t now_s)
{
	const struct abilities old = s->verdicts;

	*s = (struct ability_state){ .verdicts = { .accepts = old.accepts == ABILITY_NO ? ABILITY_NO : ABILITY_UNKNOWN,
						   .serves = old.serves == ABILITY_NO ? ABILITY_NO : ABILITY_UNKNOWN,
						   .sends = old.sends == ABILITY_NO ? ABILITY_NO : ABILITY_UNKNOWN },
				     .moved_s = now_s };
}

void ability_rules_apply(struct ability_state *s, const struct ability_round *r)
{
	struct abilities *v = &s->verdicts;
	bool was_closed;

	if (r->has_moved)
		forget_place(s, r->now_s);
	if (s->moved_s > r->now_s)
		s->moved_s = r->now_s;
	was_closed = v->serves == ABILITY_NO;
	v->serves = settle(v->serves, &s->serves, find_serves(s, r), r->now_s);
	if (was_closed && v->serves == ABILITY_YES && v->accepts == ABILITY_NO)
		v->accepts = ABILITY_UNKNOWN; /* the closed ports may have been its only reason */
	v->accepts = settle(v->accepts, &s->accepts, find_accepts(s, r), r->now_s);
	v->sends = settle(v->sends, &s->sends, find_sends(s, r), r->now_s);
}
