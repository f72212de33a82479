/* queue/outbound/sized_job.h - reads a queued message and processes it on a thread that suits its size.  Internal to
 * queue/outbound/.
 *
 *     size                       thread
 *     up to 64 KiB, if cached    the caller's loop, unless the work is costly
 *     up to 1 MiB                one of attempt_env.jobs
 *     larger                     the one of attempt_env.large_jobs
 *
 * So a small message never waits for a large one, and only one large message is being processed at a time. */
#ifndef QUEUE_OUTBOUND_SIZED_JOB_H
#define QUEUE_OUTBOUND_SIZED_JOB_H

#include "queue/outbound/attempt.h"

struct sized_job {
	struct view user;  /* accounts take turns */
	struct oid stored; /* the message, for content_read */
	int64_t date_s;    /* of scheduled mail (scheduled_form.h); or 0 */
	bool is_costly;    /* even for a small message, such as an RSA signature */
	/* Processes the message, and may change or take it. */
	enum fail (*work)(void *ctx, struct buf *message, struct failure *why);
	void *ctx;
};

/* Fails as content_read or `work`; FAIL_LATER if the node stops first.  Waits (lib/base/fiber.h). */
enum fail sized_job_run(const struct sized_job *job, const struct attempt_env *env, struct failure *why);

#endif
