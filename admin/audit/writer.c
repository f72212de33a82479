#include "admin/audit/writer.h"

#include <pthread.h>
#include <time.h>

#include "admin/audit/file.h"
#include "admin/audit/table.h"
#include "lib/base/clock_steady.h"
#include "lib/base/clock_trust.h"
#include "lib/base/json_get.h"
#include "lib/base/json_make.h"
#include "lib/base/log.h"
#include "lib/base/periodic.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define INTERVAL_S   600
#define RETRY_MS     2000
#define FAILING_MS   60000 /* until a failure of the system account is reported */
#define EXPIRY_MS    86400000
#define FLUSH_NS     200000000L
#define SECOND_NS    1000000000L
#define PEER_WAIT_MS 30000 /* for the first synchronization */
#define PEER_POLL_MS 50
#define WAITING_MAX  10000u /* lines that cannot be stored */
/* Each write stores a whole record again, so after a burst, the commands of a script share a write. */
#define BURST_WRITES 100
#define PACE_MS      INT64_C(1000)

/* Times are of the steady clock. */
struct audit_writer {
	struct node_host *host;
	struct webhook_events *webhooks;
	struct periodic *job;
	/* Only for the job: */
	int64_t expiry_due_ms, peer_wait_end_ms;
	int64_t paced_ms; /* when the writes so far would have ended, at one in PACE_MS */

	pthread_mutex_t lock; /* protects the file and the fields below */
	pthread_cond_t has_run;
	uint64_t flushes_asked, flushes_done;
	json_t *waiting;
	bool has_read_file, is_file_stale;
	struct failure file_failure, table_failure;
	int64_t table_failed_ms;
};

/* The waiting lines, under the lock. ------------------------------------------------------------------------------- */

static void note_result(struct failure *last, enum fail f, const struct failure *why)
{
	if (f != FAIL_NONE && last->class == FAIL_NONE)
		log_say(LOG_WARN, "audit-not-written", "error", why->text, NULL);
	*last = f == FAIL_NONE ? (struct failure){ 0 } : *why;
}

/* A file that could not be read is never replaced. */
static void update_file(struct audit_writer *w)
{
	enum fail f = FAIL_NONE;
	struct failure why;

	if (!w->has_read_file)
		f = audit_file_read(w->host->data, w->waiting, &why);
	w->has_read_file = f == FAIL_NONE;
	if (f == FAIL_NONE && w->is_file_stale)
		f = audit_file_replace(w->host->data, w->waiting, &why);
	w->is_file_stale &= f != FAIL_NONE;
	note_result(&w->file_failure, f, &why);
}

static void drop_oldest(struct audit_writer *w)
{
	const int64_t before_s = clock_trust_for_age(w->host->trust, AUDIT_KEPT_S) - AUDIT_KEPT_S;

	for (void *at; (at = json_object_iter(w->waiting));) {
		const struct view line = json_text_of(json_object_iter_value(at));

		if (json_object_size(w->waiting) <= WAITING_MAX && audit_entry_time_s(line) >= before_s)
			return;
		log_say(LOG_INFO, "audit-dropped", "entry", (const char *)line.at, NULL);
		(void)json_object_del(w->waiting, json_object_iter_key(at));
		w->is_file_stale = true;
	}
}

/* The job. --------------------------------------------------------------------------------------------------------- */

/* Returns in how many milliseconds the system account may be written; -1 if not for the time being.  A node without a
 * domain may yet join a cluster, for which its store must be empty.  A member hears from a peer first: it may be new,
 * or rolled back. */
static int64_t write_delay_ms(struct audit_writer *w, int64_t now_ms)
{
	struct directory *d = w->host->directory(w->host);
	const bool is_shared = cluster_table_is_shared(d, identity_id(w->host->identity));
	const bool may_join = !is_shared && directory_count(d, DIRECTORY_DOMAINS) == 0;
	struct failure why;

	directory_unref(&d);
	if (may_join || cluster_table_check(w->host, &why) != FAIL_NONE)
		return -1;
	if (is_shared && w->peer_wait_end_ms == 0)
		w->peer_wait_end_ms = now_ms + PEER_WAIT_MS;
	if (is_shared && now_ms < w->peer_wait_end_ms) {
		if (!cluster_table_is_current(w->host))
			return PEER_POLL_MS;
		w->peer_wait_end_ms = now_ms;
	}
	return w->paced_ms > now_ms + BURST_WRITES * PACE_MS ? PACE_MS : 0;
}

static void note_stored(struct audit_writer *w, const char *id, const json_t *line)
{
	const struct view text = json_text_of(line);

	if (webhook_events_are_wanted(w->webhooks, WEBHOOK_AUDIT))
		webhook_events_add(w->webhooks, WEBHOOK_AUDIT, text, audit_entry_read(text));
	pthread_mutex_lock(&w->lock);
	if (json_equal(json_object_get(w->waiting, id), line)) /* else the command has ended meanwhile */
		(void)json_object_del(w->waiting, id);
	w->is_file_stale = true;
	pthread_mutex_unlock(&w->lock);
}

static enum fail update_table(struct audit_writer *w, int64_t now_ms, struct failure *why)
{
	json_t *lines = audit_writer_waiting(w);
	enum fail f = FAIL_NONE;

	w->paced_ms = (w->paced_ms > now_ms ? w->paced_ms : now_ms) + PACE_MS;
	while (f == FAIL_NONE && json_object_size(lines) > 0 && !periodic_is_stopping(w->job)) {
		json_t *stored = json_object();

		f = audit_table_add(w->host, lines, stored, why);
		for (void *at = json_object_iter(stored); at; at = json_object_iter_next(stored, at)) {
			note_stored(w, json_object_iter_key(at), json_object_iter_value(at));
			(void)json_object_del(lines, json_object_iter_key(at));
		}
		json_decref(stored);
	}
	json_decref(lines);
	if (f != FAIL_NONE || now_ms < w->expiry_due_ms)
		return f;
	w->expiry_due_ms = now_ms + EXPIRY_MS;
	return audit_table_expire(w->host, why);
}

static void write_waiting(struct audit_writer *w, int64_t now_ms)
{
	const int64_t delay_ms = write_delay_ms(w, now_ms);
	struct failure why;
	const enum fail f = delay_ms == 0 ? update_table(w, now_ms, &why) : FAIL_NONE;

	pthread_mutex_lock(&w->lock);
	if (w->table_failure.class == FAIL_NONE)
		w->table_failed_ms = now_ms;
	if (delay_ms <= 0)
		note_result(&w->table_failure, f, &why);
	if (delay_ms < 0 || f != FAIL_NONE)
		drop_oldest(w);
	update_file(w);
	if (delay_ms > 0)
		periodic_next_in(w->job, delay_ms);
	else if (f != FAIL_NONE || w->file_failure.class != FAIL_NONE)
		periodic_next_in(w->job, RETRY_MS);
	pthread_mutex_unlock(&w->lock);
}

static void run_writer(void *ctx)
{
	struct audit_writer *w = ctx;
	const int64_t now_ms = clock_steady_ms(w->host->clock);
	uint64_t asked;
	bool is_due;

	pthread_mutex_lock(&w->lock);
	asked = w->flushes_asked;
	is_due = json_object_size(w->waiting) > 0 || now_ms >= w->expiry_due_ms || w->file_failure.class != FAIL_NONE ||
		 w->table_failure.class != FAIL_NONE;
	pthread_mutex_unlock(&w->lock);
	if (is_due && !node_host_is_draining(w->host))
		write_waiting(w, now_ms);
	pthread_mutex_lock(&w->lock);
	w->flushes_done = asked;
	pthread_cond_broadcast(&w->has_run);
	pthread_mutex_unlock(&w->lock);
}

/* The interface. --------------------------------------------------------------------------------------------------- */

struct audit_writer *audit_writer_create(struct node_host *host, struct webhook_events *webhooks)
{
	const struct periodic_job job = { .name = "audit", .interval_s = INTERVAL_S, .run = run_writer };
	struct audit_writer *w = mem_zalloc(sizeof(*w));
	pthread_condattr_t steady;

	w->host = host;
	w->webhooks = webhooks;
	w->waiting = json_object();
	w->expiry_due_ms = clock_steady_ms(host->clock) + INTERVAL_S * INT64_C(1000);
	pthread_mutex_init(&w->lock, NULL);
	pthread_condattr_init(&steady);
	pthread_condattr_setclock(&steady, CLOCK_MONOTONIC);
	pthread_cond_init(&w->has_run, &steady);
	pthread_condattr_destroy(&steady);
	update_file(w);
	scheduler_add(host->scheduler, job, w, &w->job);
	return w;
}

void audit_writer_destroy(struct audit_writer **at)
{
	struct audit_writer *w = *at;

	*at = NULL;
	json_decref(w->waiting);
	pthread_cond_destroy(&w->has_run);
	pthread_mutex_destroy(&w->lock);
	mem_free(w);
}

void audit_writer_add(struct audit_writer *w, const struct audit_id *id, struct view line, bool syncs)
{
	struct failure why;

	pthread_mutex_lock(&w->lock);
	(void)json_object_set_new(w->waiting, id->s, json_make_text(line));
	if (audit_file_append(w->host->data, line, syncs, &why) != FAIL_NONE) {
		note_result(&w->file_failure, why.class, &why);
		w->is_file_stale = true;
	}
	pthread_mutex_unlock(&w->lock);
}

/* Nobody waits for a job that is behind already, as it is while a peer is silent. */
void audit_writer_flush(struct audit_writer *w)
{
	struct timespec end;
	uint64_t before;

	(void)clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_sec += (end.tv_nsec + FLUSH_NS) / SECOND_NS;
	end.tv_nsec = (end.tv_nsec + FLUSH_NS) % SECOND_NS;
	pthread_mutex_lock(&w->lock);
	before = w->flushes_asked++;
	periodic_wake(w->job);
	while (w->flushes_done == before && pthread_cond_timedwait(&w->has_run, &w->lock, &end) == 0)
		;
	pthread_mutex_unlock(&w->lock);
}

json_t *audit_writer_waiting(struct audit_writer *w)
{
	json_t *lines;

	pthread_mutex_lock(&w->lock);
	lines = json_deep_copy(w->waiting);
	pthread_mutex_unlock(&w->lock);
	return lines;
}

enum fail audit_writer_check(struct audit_writer *w, struct failure *why)
{
	pthread_mutex_lock(&w->lock);
	*why = w->file_failure;
	if (why->class == FAIL_NONE && clock_steady_ms(w->host->clock) - w->table_failed_ms >= FAILING_MS)
		*why = w->table_failure;
	pthread_mutex_unlock(&w->lock);
	return why->class;
}
