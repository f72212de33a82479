#include "node/domain_reports/schedule.h"

#include "lib/base/clock_trust.h"
#include "lib/base/log.h"
#include "mailbox/system_account.h"
#include "node/domain_reports/send.h"
#include "node/domain_reports/system_table.h"
#include "replicate/cluster/election.h"

#include "lib/base/banned.h"

#define SENT     VIEW("sent")
#define RETRY_MS INT64_C(3600000)
#define RETRY_S  (23 * 3600) /* from the end of the day */

/* This node among the full nodes. */
struct report_turn {
	int64_t delay_s; /* (S1) */
	unsigned rank;   /* (S2) */
};

static bool can_send(const struct election *e, const struct election_candidate *c, const void *ctx)
{
	(void)ctx;
	return c->is_current && directory_holds(e->directory, &c->node.id, CLUSTER_HOME);
}

static struct report_turn find_turn(struct node *n)
{
	struct report_turn turn = { .delay_s = REPORTS_DELAY_S };
	struct cluster_quorum q;
	struct election e;

	election_init(&e, n->host);
	turn.rank = cluster_rank(&e, can_send, NULL);
	q = cluster_count_quorum(&e);
	if (q.current < q.members)
		turn.delay_s = 2 * q.current + q.has_lowest > q.members ? REPORTS_MAJORITY_S : REPORTS_MINORITY_S;
	election_finish(&e);
	return turn;
}

/* Finding a day. --------------------------------------------------------------------------------------------------- */

struct day_search {
	enum report_kind kind;
	int64_t first;       /* earlier days are ignored */
	int64_t day, oldest; /* of the last name; the oldest day without `sent`; -1: none */
	bool is_sent;        /* `day` is */
};

static void end_day(struct day_search *s)
{
	if (s->day >= 0 && !s->is_sent && (s->oldest < 0 || s->day < s->oldest))
		s->oldest = s->day;
}

/* The names of a period are adjacent. */
static bool visit_name(void *ctx, struct view name)
{
	struct day_search *s = ctx;
	struct report_period p;
	struct view rest;

	if (!counts_read_name(name, &p, &rest) || p.kind != s->kind || p.day < s->first)
		return false;
	if (p.day != s->day) {
		end_day(s);
		s->day = p.day;
		s->is_sent = false;
	}
	s->is_sent |= view_equal(rest, SENT);
	return false;
}

/* Sets *day to the oldest with unsent counts, or to -1. */
static enum fail find_day(struct node *n, enum report_kind kind, int64_t *day, struct failure *why)
{
	struct day_search search = { .kind = kind,
				     .first =
					     clock_trust_for_deadline(n->host->trust) / REPORT_DAY_S - REPORTS_DAYS_MAX,
				     .day = -1,
				     .oldest = -1 };
	struct table_records none = { 0 };
	const enum fail f = system_table_find(n, COUNTS_TABLE, visit_name, &search, &none, why);

	end_day(&search);
	*day = search.oldest;
	table_records_finish(&none);
	return f;
}

/* A round. --------------------------------------------------------------------------------------------------------- */

/* (S3) */
static enum fail end_period(const struct report_schedule *s, struct report_period p, const struct table_records *all,
			    struct failure *why)
{
	struct buf name;
	enum fail f;

	buf_init(&name, SIZE_MAX);
	counts_put_prefix(p, &name);
	buf_put(&name, SENT);
	f = system_table_change(s->node, COUNTS_TABLE, buf_view(&name), VIEW("+sent yes\n"), why);
	for (size_t i = 0; i < all->n && f == FAIL_NONE && !atomic_load(s->stop); i++)
		if (!view_equal(all->at[i]->name, buf_view(&name)))
			f = system_table_change(s->node, COUNTS_TABLE, all->at[i]->name, VIEW_NONE, why);
	buf_finish(&name);
	return f;
}

static enum fail send_counts(const struct report_schedule *s, struct report_period p, const struct table_records *all,
			     bool *is_complete, struct failure *why)
{
	struct report_counts counts = { .period = p };
	struct view submitter;
	struct arena arena;
	enum fail f;

	arena_init(&arena);
	f = reports_find_submitter(s->node, &arena, &submitter, why);
	if (f == FAIL_NONE) {
		for (size_t i = 0; i < all->n; i++)
			counts_load(&counts, all->at[i]);
		f = reports_send(s->node, &counts, submitter, s->stop, why);
		*is_complete = f == FAIL_NONE;
		f = f == FAIL_LATER ? FAIL_NONE : f;
	}
	counts_finish(&counts);
	arena_finish(&arena);
	return f;
}

static enum fail run_round(const struct report_schedule *s, struct report_period p, bool is_last, struct failure *why)
{
	struct table_records all = { 0 };
	bool is_complete = false;
	struct buf prefix;
	enum fail f;

	buf_init(&prefix, SIZE_MAX);
	counts_put_prefix(p, &prefix);
	f = system_table_read(s->node, COUNTS_TABLE, buf_view(&prefix), &all, why);
	if (f == FAIL_NONE)
		f = send_counts(s, p, &all, &is_complete, why);
	if (f == FAIL_NONE && (is_complete || is_last) && !atomic_load(s->stop))
		f = end_period(s, p, &all, why);
	table_records_finish(&all);
	buf_finish(&prefix);
	return f;
}

void schedule_send_due(struct report_schedule *s, enum report_kind kind)
{
	struct node *n = s->node;
	struct report_round *round = &s->rounds[kind];
	const int64_t now_ms = n->clock->steady_ms(n->clock);
	struct report_period p = { .kind = kind };
	struct report_turn turn;
	struct failure why;
	int64_t age_s;

	if (find_day(n, kind, &p.day, &round->failure) != FAIL_NONE)
		return;
	age_s = clock_trust_for_deadline(n->host->trust) - (p.day + 1) * REPORT_DAY_S;
	if (p.day < 0 || age_s < REPORTS_DELAY_S || age_s < (turn = find_turn(n)).delay_s) {
		*round = (struct report_round){ 0 };
		return;
	}
	if (!round->is_due || round->day != p.day)
		*round = (struct report_round){ .is_due = true, .day = p.day, .since_ms = now_ms, .retry_ms = now_ms };
	if (now_ms < round->retry_ms || now_ms - round->since_ms < INT64_C(1000) * REPORTS_TURN_S * turn.rank)
		return;
	round->retry_ms = now_ms + RETRY_MS;
	round->failure.class = FAIL_NONE;
	if (run_round(s, p, age_s >= RETRY_S, &why) == FAIL_NONE)
		return;
	round->failure = why;
	log_say(LOG_WARN, "reports-not-sent", "kind", report_kind_name(kind), "error", why.text, NULL);
}
