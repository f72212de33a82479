/* msgtrace/msgtrace.c - the backlog and its writer (msgtrace.h).
 *
 * Any thread adds entries to the backlog.  The writer lets them gather for BATCH_MS, and writes them in one
 * transaction, so a crash loses at most that much.  Entries that cannot be written stay in memory, where queries find
 * them, and are tried again.  Once the backlog is full, new entries are dropped. */
#include "msgtrace/msgtrace.h"

#include <assert.h>
#include <utlist.h>

#include "lib/base/log.h"
#include "msgtrace/state.h"

#include "lib/base/banned.h"

#define BACKLOG_MAX (16u << 20) /* bytes, shared among the kinds as the files are; ours: about 30,000 entries */
#define BATCH_MS    500
#define RETRY_MS    2000
#define FAILURES    3u   /* in a row, before a health check reports them */
#define EXPIRY_S    3600 /* between two removals of old entries, at most */

static bool is_on(struct msgtrace_limits limits)
{
	return limits.keep_s > 0 && limits.size >= MSGTRACE_SIZE_MIN;
}

/* Recording. ------------------------------------------------------------------------------------------------------- */

/* Takes over `c`. */
static void add_to_backlog(struct msgtrace *t, struct msgtrace_copy *c)
{
	const enum msgtrace_kind kind = msgtrace_kind_of(&c->entry);
	const uint64_t max = msgtrace_share(kind, BACKLOG_MAX);
	struct msgtrace_backlog *b = &t->backlogs[kind];
	bool wakes = false;

	pthread_mutex_lock(&t->lock);
	if (is_on(t->limits) && b->bytes + c->size > max) {
		t->dropped++;
	} else if (is_on(t->limits)) {
		/* The first entry begins a batch, and a backlog that is a quarter full ends it. */
		wakes = t->failures == 0 && (!b->fresh || (b->bytes < max / 4 && b->bytes + c->size >= max / 4));
		b->bytes += c->size;
		DL_APPEND(b->fresh, c);
		c = NULL;
	}
	pthread_mutex_unlock(&t->lock);
	mem_free(c);
	if (wakes)
		periodic_wake(t->writer);
}

/* The clock for stamps counts only seconds, so it is used only while the wall clock has jumped back (clock_trust.h,
 * C5). */
int64_t msgtrace_now_ms(const struct msgtrace *t)
{
	const int64_t wall_ms = t->clock->unix_ms(t->clock), stamp_s = clock_unix_s(clock_trust_for_stamps(t->trust));

	return clock_is_future(stamp_s, wall_ms / 1000) ? stamp_s * 1000 : wall_ms;
}

void msgtrace_set_privacy(struct msgtrace *t, msgtrace_is_private *is_private, void *ctx)
{
	t->is_private = is_private;
	t->privacy_ctx = ctx;
}

void msgtrace_record(struct msgtrace *t, const struct msgtrace_entry *entry)
{
	struct msgtrace_entry shown = *entry;
	struct msgtrace_copy *c;

	assert(entry->outcome < MSGTRACE_OUTCOMES);
	if (t->is_private && t->is_private(t->privacy_ctx, entry))
		shown.from = shown.from_name = shown.message_id = shown.subject = shown.undecoded = VIEW_NONE;
	c = msgtrace_copy_create(&shown);
	c->entry.time_ms = entry->time_ms ? entry->time_ms : msgtrace_now_ms(t);
	atomic_fetch_add(&t->totals[entry->outcome], 1);
	pthread_rwlock_rdlock(&t->observing);
	if (t->observer)
		t->observer(t->observer_ctx, &c->entry);
	pthread_rwlock_unlock(&t->observing);
	add_to_backlog(t, c);
}

uint64_t msgtrace_total(const struct msgtrace *t, enum msgtrace_outcome outcome)
{
	return atomic_load(&t->totals[outcome]);
}

void msgtrace_observe(struct msgtrace *t, msgtrace_observer *observer, void *ctx)
{
	pthread_rwlock_wrlock(&t->observing);
	t->observer = observer;
	t->observer_ctx = ctx;
	pthread_rwlock_unlock(&t->observing);
}

void msgtrace_lock_streams(struct msgtrace *t)
{
	pthread_mutex_lock(&t->disk);
	pthread_mutex_lock(&t->lock);
	for (unsigned k = 0; k < MSGTRACE_KINDS; k++) {
		DL_CONCAT(t->streams[k].pending, t->backlogs[k].fresh);
		t->backlogs[k].fresh = NULL;
	}
	pthread_mutex_unlock(&t->lock);
	for (unsigned k = 0; k < MSGTRACE_KINDS; k++)
		msgtrace_copies_decode(&t->streams[k].pending);
}

void msgtrace_unlock_streams(struct msgtrace *t)
{
	pthread_mutex_lock(&t->lock);
	for (unsigned k = 0; k < MSGTRACE_KINDS; k++) {
		t->backlogs[k].bytes -= t->streams[k].released;
		t->streams[k].released = 0;
	}
	pthread_mutex_unlock(&t->lock);
	pthread_mutex_unlock(&t->disk);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static bool any_signature(void *ctx, const struct msgtrace_signature *s)
{
	(void)ctx;
	(void)s;
	return true;
}

static bool any_entry(void *ctx, const struct msgtrace_entry *entry)
{
	(void)ctx;
	(void)entry;
	return true;
}

/* Ages count running time only (clock_trust.h, C1), so a clock that jumps ahead removes nothing. */
static enum fail expire(struct msgtrace *t, struct msgtrace_stream *s, int64_t keep_s, struct failure *why)
{
	struct msgtrace_selector old = { .until_ms = (clock_trust_for_age(t->trust, keep_s) - keep_s) * 1000,
					 .may_match = any_signature,
					 .matches = any_entry,
					 .room = SIZE_MAX };

	return old.until_ms > 0 ? msgtrace_stream_remove(s, &old, false, why) : FAIL_NONE;
}

static enum fail maintain(struct msgtrace *t, struct msgtrace_stream *s, struct msgtrace_limits limits, bool expires,
			  struct failure *why)
{
	const uint64_t bound = is_on(limits) ? msgtrace_share(s->kind, limits.size) : 0;
	enum fail f = FAIL_NONE;

	if (!is_on(limits))
		msgtrace_stream_drop_pending(s);
	if (expires) /* first: that may make room */
		f = msgtrace_stream_trim(s, bound, why);
	if (expires && f == FAIL_NONE)
		f = expire(t, s, limits.keep_s, why);
	return msgtrace_stream_write(s, bound, why) == FAIL_NONE ? f : why->class;
}

/* Logs changes only, since a failure repeats every RETRY_MS. */
static void note_result(struct msgtrace *t, const struct failure *why)
{
	const bool works = why->class == FAIL_NONE;
	struct log_line l;
	uint64_t dropped;
	unsigned before;

	pthread_mutex_lock(&t->lock);
	before = t->failures;
	t->failures = works ? 0 : before + 1;
	t->why = *why;
	dropped = works ? t->dropped : 0;
	t->dropped -= dropped;
	pthread_mutex_unlock(&t->lock);
	if (!works && before == 0)
		log_say(LOG_WARN, "trace-not-written", "error", why->text, "meaning", "mail is not affected", NULL);
	if (works && before > 0)
		log_say(LOG_INFO, "trace-written-again", NULL);
	if (dropped > 0) {
		log_begin(&l, LOG_WARN, "trace-dropped");
		log_number(&l, "entries", dropped);
		log_end(&l);
	}
}

/* Returns the milliseconds until the next run is due, if no entry comes. */
static int64_t write_all(struct msgtrace *t, bool expires)
{
	const int64_t now_ms = t->clock->steady_ms(t->clock);
	struct failure last = { FAIL_NONE }, why;
	struct msgtrace_limits limits;
	int64_t interval_ms, wait_ms;

	msgtrace_lock_streams(t);
	pthread_mutex_lock(&t->lock);
	limits = t->limits;
	expires |= t->has_new_limits || t->failures > 0; /* it may be the expiry that failed */
	t->has_new_limits = false;
	pthread_mutex_unlock(&t->lock);
	interval_ms = 1000 * (is_on(limits) && limits.keep_s / 8 < EXPIRY_S ? limits.keep_s / 8 + 1 : EXPIRY_S);
	expires |= now_ms - t->expired_ms >= interval_ms;
	if (expires)
		t->expired_ms = now_ms;
	wait_ms = t->expired_ms + interval_ms - now_ms;
	for (unsigned k = 0; k < MSGTRACE_KINDS; k++)
		if (maintain(t, &t->streams[k], limits, expires, &why) != FAIL_NONE)
			last = why;
	note_result(t, &last);
	msgtrace_unlock_streams(t);
	return last.class == FAIL_NONE ? wait_ms : RETRY_MS;
}

/* Entries that came after a failure have not woken the writer. */
static bool has_backlog(struct msgtrace *t)
{
	bool has = false;

	pthread_mutex_lock(&t->lock);
	for (unsigned k = 0; k < MSGTRACE_KINDS; k++)
		has |= t->failures == 0 && t->backlogs[k].bytes > 0;
	pthread_mutex_unlock(&t->lock);
	return has;
}

/* Runs alternate: one begins a batch, and the next writes it. */
static void run_writer(void *ctx)
{
	struct msgtrace *t = ctx;
	int64_t wait_ms;

	t->is_gathering = !t->is_gathering;
	if (t->is_gathering) {
		periodic_next_in(t->writer, BATCH_MS);
		return;
	}
	wait_ms = write_all(t, false);
	periodic_next_in(t->writer, has_backlog(t) ? 0 : wait_ms);
}

void msgtrace_flush(struct msgtrace *t)
{
	(void)write_all(t, true);
}

enum fail msgtrace_check(struct msgtrace *t, struct failure *why)
{
	enum fail f;

	pthread_mutex_lock(&t->lock);
	f = t->failures >= FAILURES ? fail_with(why, t->why.class, "%s", t->why.text) : FAIL_NONE;
	pthread_mutex_unlock(&t->lock);
	return f;
}

/* Beginning and end. ----------------------------------------------------------------------------------------------- */

void msgtrace_set_limits(struct msgtrace *t, struct msgtrace_limits limits)
{
	pthread_mutex_lock(&t->lock);
	t->has_new_limits |= limits.keep_s != t->limits.keep_s || limits.size != t->limits.size;
	t->limits = limits;
	pthread_mutex_unlock(&t->lock);
	periodic_wake(t->writer);
}

struct msgtrace *msgtrace_create(const char *data, struct clock *clock, struct clock_trust *trust,
				 struct msgtrace_limits limits)
{
	struct msgtrace *t = mem_zalloc(sizeof(*t));

	t->data = mem_str(view_str(data));
	t->clock = clock;
	t->trust = trust;
	t->limits = limits;
	t->has_new_limits = true;
	pthread_rwlock_init(&t->observing, NULL);
	pthread_mutex_init(&t->lock, NULL);
	pthread_mutex_init(&t->disk, NULL);
	msgtrace_streams_init(t->streams, t->data, false);
	t->scheduler = scheduler_create();
	scheduler_add(t->scheduler, (struct periodic_job){ .name = "trace", .run = run_writer, .is_resident = true }, t,
		      &t->writer);
	scheduler_start(t->scheduler);
	return t;
}

void msgtrace_destroy(struct msgtrace **at)
{
	struct msgtrace *t = *at;

	if (!t)
		return;
	*at = NULL;
	scheduler_stop(t->scheduler);
	(void)write_all(t, false);
	scheduler_destroy(&t->scheduler);
	for (unsigned k = 0; k < MSGTRACE_KINDS; k++)
		msgtrace_stream_drop_pending(&t->streams[k]);
	pthread_mutex_destroy(&t->disk);
	pthread_mutex_destroy(&t->lock);
	pthread_rwlock_destroy(&t->observing);
	mem_free(t->data);
	mem_free(t);
}
