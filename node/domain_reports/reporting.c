#include "node/domain_reports/reporting.h"

#include "lib/base/clock_trust.h"
#include "lib/base/domain.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "node/domain_reports/schedule.h"
#include "node/domain_reports/system_table.h"
#include "replicate/cluster/host.h"
#include "reports/mail.h"
#include "reports/stored.h"

#include "lib/base/banned.h"

#define TICK_S        5u
#define SCHEDULE_MS   INT64_C(10000)     /* between two looks for reports that are due */
#define EXPIRY_MS     INT64_C(21600000)  /* between two expiry runs */
#define FIRST_MS      INT64_C(600000)    /* before the first, in which other nodes' removals arrive */
#define COUNTS_KEEP_S (7 * REPORT_DAY_S) /* of counts that were not sent, and of the records `sent` */
#define UNSAVED_DAYS  2u

struct reporting {
	struct node *node;
	struct periodic *job;

	pthread_mutex_t lock; /* of these: */
	struct unsaved_day {
		struct report_counts counts;
		size_t day_bytes; /* saved or not */
		uint64_t dropped; /* messages or sessions that found no room since the last save */
	} unsaved[REPORT_KINDS][UNSAVED_DAYS];
	struct failure failure;

	/* Of the job alone.  Times are steady. */
	struct report_schedule schedule;
	struct failure save_failure;
	int64_t save_ms, schedule_ms, expiry_ms;
};

static bool is_on(struct node *n, enum report_kind kind)
{
	struct conf *conf = node_conf(n);
	const bool on = kind == REPORT_DMARC ? conf->send_dmarc_reports : conf->send_tls_reports;

	conf_unref(&conf);
	return on && system_table_is_usable(n);
}

/* Counting. -------------------------------------------------------------------------------------------------------- */

/* Under the lock.  Yesterday's counts have a slot of their own until they are saved. */
static struct unsaved_day *find_slot(struct reporting *r, struct report_period p)
{
	struct unsaved_day *slot = &r->unsaved[p.kind][p.day % UNSAVED_DAYS];

	if (slot->counts.period.day != p.day) {
		counts_finish(&slot->counts);
		*slot = (struct unsaved_day){ .counts = { .period = p } };
	}
	return slot;
}

static void count(struct reporting *r, enum report_kind kind, struct view domain, const struct report_row *row)
{
	const struct report_period today = { clock_trust_for_deadline(r->node->host->trust) / REPORT_DAY_S, kind };
	struct unsaved_day *slot;

	if (!view_is_ascii(domain) || !domain_is_valid(domain))
		return;
	pthread_mutex_lock(&r->lock);
	slot = find_slot(r, today);
	if (slot->counts.bytes < REPORTING_UNSAVED_MAX && slot->day_bytes < REPORTING_DAY_MAX)
		slot->day_bytes += counts_add(&slot->counts, domain, row);
	else
		slot->dropped += row->count;
	pthread_mutex_unlock(&r->lock);
}

void reporting_count_tls(struct reporting *r, const struct report_row *row)
{
	if (is_on(r->node, REPORT_TLS))
		count(r, REPORT_TLS, row->field[REPORT_DOMAIN], row);
}

static void put_signatures(const struct auth_results *results, struct buf *out)
{
	for (const struct dkim_result *s = results->dkim; s < results->dkim + results->n_dkim; s++)
		if (s->domain.len > 0)
			report_put_signature(&(struct report_signature){ s->domain, s->selector,
									 view_str(verdict_name(s->verdict)) },
					     out);
}

static struct view override_reason(const struct auth_results *results, const struct dmarc_detail *detail)
{
	if (results->policy == detail->requested)
		return VIEW_NONE;
	if (auth_results_is_overridden(results))
		return VIEW("local_policy");
	return detail->found.record.testing || detail->found.record.percent < 100 ? VIEW("sampled_out")
										  : VIEW("local_policy");
}

/* RFC 8617 7.2.2 */
static void put_arc_comment(const struct arc_result *arc, struct buf *out)
{
	buf_printf(out, "arc=pass as[%u].d=%.*s as[%u].s=%.*s", arc->instance, VIEW_FMT(arc->sealer), arc->instance,
		   VIEW_FMT(arc->selector));
}

static void count_evaluation(struct reporting *r, struct view address, const struct auth_results *results,
			     const struct dmarc_detail *detail)
{
	struct report_row row = { .field = { [REPORT_SOURCE] = address,
					     [REPORT_RESULT] = view_str(dmarc_policy_name(results->policy)),
					     [REPORT_DOMAIN] = detail->author,
					     [REPORT_REASON] = override_reason(results, detail),
					     [REPORT_DKIM] = detail->dkim_aligned ? VIEW("pass") : VIEW("fail"),
					     [REPORT_SPF] = detail->spf_aligned ? VIEW("pass") : VIEW("fail"),
					     [REPORT_SPF_DOMAIN] = results->sender,
					     [REPORT_SPF_SCOPE] = results->by_helo ? VIEW("helo") : VIEW("mfrom"),
					     [REPORT_SPF_RESULT] = view_str(verdict_name(results->spf)) },
				  .count = 1 };
	struct buf signatures, comment;

	buf_init(&comment, SIZE_MAX);
	if (auth_results_is_overridden(results))
		put_arc_comment(&results->arc, &comment);
	row.field[REPORT_COMMENT] = buf_view(&comment);
	buf_init(&signatures, SIZE_MAX);
	put_signatures(results, &signatures);
	row.field[REPORT_SIGNATURES] = buf_view(&signatures);
	count(r, REPORT_DMARC, detail->found.domain, &row);
	buf_finish(&signatures);
	buf_finish(&comment);
}

/* Reports are not counted, or two sites would report each other's reports for ever.  A forger gains nothing by that. */
static bool is_counted(const struct auth_results *results, struct view message)
{
	return results->dmarc == VERDICT_FAIL || (results->dmarc == VERDICT_PASS && !report_mail_is_announced(message));
}

bool reporting_counts_dmarc(struct reporting *r)
{
	return is_on(r->node, REPORT_DMARC);
}

void reporting_count_dmarc(struct reporting *r, struct view address, struct view message,
			   const struct auth_results *results, const struct dmarc_detail *detail)
{
	if (detail->found.record.wants_reports && is_counted(results, message))
		count_evaluation(r, address, results, detail);
}

/* Saving. ---------------------------------------------------------------------------------------------------------- */

/* What could not be saved joins what was counted meanwhile, if there is room. */
static void put_back(struct reporting *r, struct unsaved_day *slot, const struct report_counts *taken)
{
	pthread_mutex_lock(&r->lock);
	for (struct report *d = counts_next(taken, NULL); d; d = counts_next(taken, d)) {
		const struct report_row *rows = report_rows(d, &d->arena);

		for (size_t i = 0; i < report_count_rows(d); i++)
			if (slot->counts.period.day == taken->period.day && slot->counts.bytes < REPORTING_UNSAVED_MAX)
				(void)counts_add(&slot->counts, d->domain, &rows[i]);
	}
	pthread_mutex_unlock(&r->lock);
}

static void log_dropped(enum report_kind kind, uint64_t dropped)
{
	struct log_line l;

	log_begin(&l, LOG_WARN, "report-counts-dropped");
	log_text(&l, "kind", report_kind_name(kind));
	log_number(&l, "count", dropped);
	log_text(&l, "meaning", "there are too many different results; the reports will be incomplete");
	log_end(&l);
}

static void save_slot(struct reporting *r, struct unsaved_day *slot, bool is_time)
{
	struct report_counts taken = { 0 };
	uint64_t dropped = 0;

	pthread_mutex_lock(&r->lock);
	if (is_time || (slot->counts.bytes >= REPORTING_UNSAVED_MAX / 2 && r->save_failure.class == FAIL_NONE)) {
		taken = slot->counts;
		dropped = slot->dropped;
		slot->counts = (struct report_counts){ .period = taken.period };
		slot->dropped = 0;
	}
	pthread_mutex_unlock(&r->lock);
	if (dropped > 0)
		log_dropped(taken.period.kind, dropped);
	if (taken.domains && counts_save(r->node, &taken, &r->save_failure) != FAIL_NONE) {
		log_say(LOG_WARN, "report-counts-not-saved", "error", r->save_failure.text, NULL);
		put_back(r, slot, &taken);
	}
	counts_finish(&taken);
}

static void save(struct reporting *r, bool is_time)
{
	if (is_time)
		r->save_failure.class = FAIL_NONE;
	for (enum report_kind kind = REPORT_DMARC; kind < REPORT_KINDS; kind++)
		for (unsigned i = 0; i < UNSAVED_DAYS; i++)
			save_slot(r, &r->unsaved[kind][i], is_time);
}

/* The job. --------------------------------------------------------------------------------------------------------- */

static void send_due(struct reporting *r)
{
	struct failure failure = r->save_failure;

	for (enum report_kind kind = REPORT_DMARC; kind < REPORT_KINDS; kind++) {
		if (!is_on(r->node, kind))
			continue;
		schedule_send_due(&r->schedule, kind);
		if (r->schedule.rounds[kind].failure.class != FAIL_NONE)
			failure = r->schedule.rounds[kind].failure;
	}
	pthread_mutex_lock(&r->lock);
	r->failure = failure;
	pthread_mutex_unlock(&r->lock);
}

static void expire(struct reporting *r)
{
	const atomic_bool *stop = periodic_stop_flag(r->job);
	struct failure why;

	if (system_table_is_usable(r->node) &&
	    (system_table_expire(r->node, REPORTS_TABLE, REPORTS_KEEP_S, stop, &why) != FAIL_NONE ||
	     system_table_expire(r->node, COUNTS_TABLE, COUNTS_KEEP_S, stop, &why) != FAIL_NONE))
		log_say(LOG_WARN, "reports-not-expired", "error", why.text, NULL);
}

/* True once *next_ms has come, which then moves on. */
static bool is_time_for(int64_t now_ms, int64_t *next_ms, int64_t interval_ms)
{
	if (now_ms < *next_ms)
		return false;
	*next_ms = now_ms + interval_ms;
	return true;
}

static void run(void *ctx)
{
	struct reporting *r = ctx;
	const int64_t now_ms = r->node->clock->steady_ms(r->node->clock);

	r->schedule.stop = periodic_stop_flag(r->job);
	save(r, is_time_for(now_ms, &r->save_ms, INT64_C(1000) * REPORTING_SAVE_S));
	if (is_time_for(now_ms, &r->schedule_ms, SCHEDULE_MS))
		send_due(r);
	if (is_time_for(now_ms, &r->expiry_ms, EXPIRY_MS))
		expire(r);
}

static void finish(void *ctx)
{
	save(ctx, true);
}

struct reporting *reporting_start(struct node *n)
{
	const struct periodic_job job = { .name = "reports", .interval_s = TICK_S, .run = run, .finish = finish };
	const int64_t now_ms = n->clock->steady_ms(n->clock);
	struct reporting *r = mem_zalloc(sizeof(*r));

	r->node = r->schedule.node = n;
	r->save_ms = now_ms + INT64_C(1000) * REPORTING_SAVE_S;
	r->schedule_ms = now_ms + 1000; /* the workers are not running yet */
	r->expiry_ms = now_ms + FIRST_MS;
	pthread_mutex_init(&r->lock, NULL);
	scheduler_add(n->host->scheduler, job, r, &r->job);
	return r;
}

void reporting_destroy(struct reporting **at)
{
	struct reporting *r = *at;

	*at = NULL;
	for (enum report_kind kind = REPORT_DMARC; kind < REPORT_KINDS; kind++)
		for (unsigned i = 0; i < UNSAVED_DAYS; i++)
			counts_finish(&r->unsaved[kind][i].counts);
	pthread_mutex_destroy(&r->lock);
	mem_free(r);
}

void reporting_status(struct reporting *r, struct failure *out)
{
	pthread_mutex_lock(&r->lock);
	*out = r->failure;
	pthread_mutex_unlock(&r->lock);
}
