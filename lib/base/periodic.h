/* lib/base/periodic.h - the scheduler: a table of jobs that run at intervals, at a set time, or when woken.
 *
 * A job has a thread of its own while it runs, so it may block for hours without delaying another, and never overlaps
 * itself.  An idle job has none.  If no thread can be started, the run is delayed, and the log says so. */
#ifndef LIB_BASE_PERIODIC_H
#define LIB_BASE_PERIODIC_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/cancel.h"
#include "lib/base/fail.h"

struct scheduler;
struct periodic; /* a job in the table; valid until scheduler_destroy */

struct periodic_job {
	const char *name;          /* of the thread; at most 15 characters */
	unsigned interval_s;       /* from the end of a run to the next run; 0: no run unless woken or rescheduled */
	void (*run)(void *ctx);    /* may block, but returns soon once periodic_is_stopping */
	void (*finish)(void *ctx); /* optional: called once after the last run, by the thread that stops it */
	bool is_resident;          /* it keeps its thread between runs, because ordinary mail wakes it */
	bool stops_apart;          /* by periodic_stop, not by scheduler_stop */
};

/* These are for the thread that owns the scheduler. */
struct scheduler *scheduler_create(void);
/* Adds a job, whose first run begins once the scheduler has started.  *out is set before that run; `out` may be NULL.
 * Does not block. */
void scheduler_add(struct scheduler *s, struct periodic_job job, void *ctx, struct periodic **out);
void scheduler_start(struct scheduler *s);
/* Stops the jobs one at a time, the newest first.  Blocks until every `run` and `finish` has returned. */
void scheduler_stop(struct scheduler *s);
/* The same for a job that stops apart. */
void periodic_stop(struct periodic *p);
/* Frees a stopped scheduler, once no thread uses its jobs.  Accepts NULL. */
void scheduler_destroy(struct scheduler **s);

/* FAIL_LATER: a job is delayed, because no thread can be started; `why` names it.  Any thread; does not block. */
enum fail scheduler_check(struct scheduler *s, struct failure *why);

/* Runs the job now or, if it is running, once more afterwards.  Any thread, also after the stop; does not block. */
void periodic_wake(struct periodic *p);
/* True once the scheduler is stopping this job.  Any thread; does not block. */
bool periodic_is_stopping(const struct periodic *p);
/* Lends the flag behind periodic_is_stopping, for calls that poll one. */
const atomic_bool *periodic_stop_flag(const struct periodic *p);
/* Returns a cancellation that follows periodic_is_stopping. */
struct cancel periodic_cancel(struct periodic *p);

/* The remaining calls are for the job's `run`. */

/* Schedules the next run after a delay on the monotonic clock, in place of the interval.  0 or less: at once. */
void periodic_next_in(struct periodic *p, int64_t delay_ms);
/* Schedules the next run at a time of day, in place of the interval.  The wait follows changes of the system clock. */
void periodic_next_at(struct periodic *p, int64_t unix_s);
/* Blocks for `ms` of the system clock; a wake-up is kept for later.  Returns false, at once, if the job is stopping. */
bool periodic_sleep(struct periodic *p, unsigned ms);
/* Like periodic_sleep, but a new wake-up ends the wait too. */
void periodic_await_wake(struct periodic *p, unsigned ms);

#endif
