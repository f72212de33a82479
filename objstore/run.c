/* objstore/run.c - the current run, and the file `rolled-back`, which has the times of struct other_runs (run.h). */
#include "objstore/store.h"

#include "lib/base/log.h"
#include "lib/base/periodic.h"

#include "lib/base/banned.h"

#define NOTE_FILE "rolled-back"
#define NOTE_MAX  64u /* bytes */
#define SKEW_S    5   /* ours: between the clocks of two clones */
#define WATCH_S   1   /* ours: short against the 11 minutes in which the kernel overwrites the RTC */

/* A snapshot that is resumed twice may draw the same random number, but its lag differs. */
static void begin_run(struct objstore *s)
{
	struct run_state *r = &s->run;
	const int64_t now_ms = run_clock_now_ms(&r->time);
	const uint64_t time = now_ms > 0 ? (uint64_t)now_ms : 1, drawn = rng_u64(s->rng) >> (64 - RUN_RANDOM_BITS);
	const uint64_t random = (drawn + (uint64_t)r->time.lag_ms) % (UINT64_C(1) << RUN_RANDOM_BITS);

	r->is_rolled_back = false;
	r->current = (struct store_run){ .id = time << RUN_RANDOM_BITS | random, .began_ms = now_ms };
}

/* The caller has the lock. */
static void follow_clock(struct objstore *s)
{
	if (run_clock_poll(&s->run.time))
		begin_run(s);
}

static void watch_rtc(void *store)
{
	(void)objstore_run(store);
}

/* An idle node must see a jump of the RTC too, before the kernel overwrites it with the stale wall clock. */
static void start_watching_rtc(struct objstore *s)
{
	const struct periodic_job job = { .name = "rtc", .interval_s = WATCH_S, .run = watch_rtc, .is_resident = true };

	s->run.time.is_watched = true;
	s->run.watcher = scheduler_create();
	scheduler_add(s->run.watcher, job, s, NULL);
	scheduler_start(s->run.watcher);
}

void run_state_init(struct objstore *s, struct clock *clock)
{
	uint64_t seconds;
	struct view text;
	struct buf note;

	pthread_mutex_init(&s->run.lock, NULL);
	s->run.clock = clock;
	run_clock_init(&s->run.time, clock, clock == clock_system() ? RUN_CLOCK_RTC : NULL);
	begin_run(s);
	buf_init(&note, NOTE_MAX);
	text = file_read(s->disk, NOTE_FILE, &note, NULL) == FAIL_NONE ? buf_view(&note) : VIEW_NONE;
	if (view_decimal(view_cut(&text, '\n'), INT64_MAX, &seconds))
		s->run.rolled_back_s = (int64_t)seconds;
	if (view_decimal(view_cut(&text, '\n'), INT64_MAX, &seconds))
		s->run.retained_s = (int64_t)seconds;
	if (view_decimal(view_cut(&text, '\n'), INT64_MAX, &seconds))
		s->run.declined_s = (int64_t)seconds;
	buf_finish(&note);
	if (s->run.time.rtc && s->serves && !s->manual)
		start_watching_rtc(s);
}

void run_state_finish(struct objstore *s)
{
	if (s->run.watcher)
		scheduler_stop(s->run.watcher);
	scheduler_destroy(&s->run.watcher);
}

void run_state_begin_anew(struct objstore *s)
{
	pthread_mutex_lock(&s->run.lock);
	(void)run_clock_poll(&s->run.time);
	begin_run(s);
	pthread_mutex_unlock(&s->run.lock);
}

void run_state_save(struct objstore *s)
{
	char text[NOTE_MAX];
	struct failure why;
	bool is_due;

	pthread_mutex_lock(&s->run.lock);
	is_due = s->run.is_unsaved;
	s->run.is_unsaved = false;
	if (is_due)
		(void)snprintf(text, sizeof(text), "%lld\n%lld\n%lld\n", (long long)s->run.rolled_back_s,
			       (long long)s->run.retained_s, (long long)s->run.declined_s);
	pthread_mutex_unlock(&s->run.lock);
	if (is_due && file_write(s->disk, ".", NOTE_FILE, view_str(text), &why) != FAIL_NONE)
		log_say(LOG_WARN, "place-not-noted", "error", why.text, "meaning",
			"after a restart, the health checks no longer report the rollback", NULL);
}

struct store_run objstore_run(struct objstore *s)
{
	struct store_run run;

	pthread_mutex_lock(&s->run.lock);
	follow_clock(s);
	run = s->run.current;
	pthread_mutex_unlock(&s->run.lock);
	return run;
}

int64_t objstore_clock_lag_s(struct objstore *s)
{
	int64_t lag_ms;

	pthread_mutex_lock(&s->run.lock);
	follow_clock(s);
	lag_ms = s->run.time.lag_ms;
	pthread_mutex_unlock(&s->run.lock);
	return lag_ms / 1000;
}

void objstore_continue_run(struct objstore *s)
{
	struct run_state *r = &s->run;
	int64_t passed_ms;

	pthread_mutex_lock(&r->lock);
	follow_clock(s);
	passed_ms = run_clock_now_ms(&r->time) - (int64_t)(r->current.id >> RUN_RANDOM_BITS);
	r->current.id += (uint64_t)(passed_ms > 0 ? passed_ms : 1) << RUN_RANDOM_BITS;
	pthread_mutex_unlock(&r->lock);
}

/* A clone knows of the other by a run that began during its own.  So this one begins another, for the other to see. */
static void note_clone(struct objstore *s, int64_t now_s, int64_t steady_ms)
{
	struct run_state *r = &s->run;

	if (steady_ms >= r->clone_ends_ms)
		log_say(LOG_ERROR, "clone-running", "error", "another node runs with a copy of this data directory",
			"remedy", "stop one of the two for good", NULL);
	r->clone_s = now_s;
	r->clone_ends_ms = steady_ms + RUN_CLONE_S * INT64_C(1000);
	if (steady_ms < r->renews_from_ms)
		return;
	r->renews_from_ms = steady_ms + RUN_CLONE_S * INT64_C(1000) / 3;
	begin_run(s);
}

/* One note and one log line serve all accounts. */
static void note_rollback(struct run_state *r, int64_t now_s)
{
	if (r->is_rolled_back)
		return;
	log_say(LOG_WARN, "rolled-back", "meaning",
		"this node was started from an older disk image or copy of its data directory", NULL);
	r->rolled_back_s = now_s;
	r->is_rolled_back = r->is_unsaved = true;
}

bool objstore_note_other_run(struct objstore *s, uint64_t id)
{
	struct run_state *r = &s->run;
	const int64_t steady_ms = r->clock->steady_ms(r->clock);
	const int64_t began_ms = (int64_t)(id >> RUN_RANDOM_BITS);
	bool is_twin, is_clone;
	int64_t now_s;

	pthread_mutex_lock(&r->lock);
	follow_clock(s);
	now_s = run_clock_now_ms(&r->time) / 1000;
	is_twin = run_has_id(&r->current, id);
	is_clone = steady_ms < r->clone_ends_ms ||
		   (!is_twin && began_ms > r->current.began_ms && began_ms / 1000 <= now_s + SKEW_S);
	if (is_clone)
		note_clone(s, now_s, steady_ms);
	else
		note_rollback(r, now_s);
	if (is_twin) {
		begin_run(s);
		r->current.twin = id; /* other accounts have yet to be compared */
		r->is_rolled_back = !is_clone;
	}
	pthread_mutex_unlock(&r->lock);
	return is_clone;
}

void objstore_forget_clone(struct objstore *s)
{
	pthread_mutex_lock(&s->run.lock);
	s->run.clone_ends_ms = 0;
	pthread_mutex_unlock(&s->run.lock);
}

static void note_time(struct run_state *r, int64_t *seconds)
{
	pthread_mutex_lock(&r->lock);
	*seconds = clock_unix_s(r->clock);
	r->is_unsaved = true;
	pthread_mutex_unlock(&r->lock);
}

void objstore_note_retained(struct objstore *s)
{
	note_time(&s->run, &s->run.retained_s);
}

void objstore_note_declined_keys(struct objstore *s)
{
	note_time(&s->run, &s->run.declined_s);
}

struct other_runs objstore_other_runs(struct objstore *s)
{
	struct run_state *r = &s->run;
	struct other_runs others;

	pthread_mutex_lock(&r->lock);
	others.rolled_back_s = r->rolled_back_s;
	others.retained_s = r->retained_s;
	others.declined_s = r->declined_s;
	others.clone_s = r->clock->steady_ms(r->clock) < r->clone_ends_ms ? r->clone_s : 0;
	pthread_mutex_unlock(&r->lock);
	return others;
}
