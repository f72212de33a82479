#include "queue/outbound/sized_job.h"

#include <xxhash.h>

#include "lib/base/fiber.h"
#include "lib/base/limits.h"
#include "mailbox/parts.h"
#include "queue/outbound/account_io.h"
#include "queue/outbound/scheduled_form.h"

#include "lib/base/banned.h"

#define ON_LOOP_MAX (64u << 10) /* bytes */
#define SMALL_MAX   (1u << 20)  /* bytes */

struct sized_try {
	const struct sized_job *job;
	const struct attempt_env *env;
	size_t len_max;
	bool is_done; /* else the message is too large, or not cached */
	enum fail result;
	struct failure *why;
};

static enum fail read_cached(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	return objstore_read_nowait(s->store, id, type, out, why);
}

static void try_here(void *arg)
{
	struct sized_try *t = arg;
	struct node_host *host = t->env->node.host;
	struct source cached = { .read = read_cached, .store = host->store };
	struct buf message;

	buf_init(&message, t->len_max);
	if (fiber_is_current())
		t->result = content_read(&cached, &t->job->stored, &message, t->why);
	else if (attempt_is_ending(t->env))
		t->result = fail_with(t->why, FAIL_LATER, "this node is shutting down");
	else
		t->result = account_io_read_message(host, &t->job->stored, &message, t->why);
	t->is_done = t->result != FAIL_AGAIN && t->result != FAIL_REFUSED;
	message.max = SIZE_MAX;
	if (t->result == FAIL_NONE) {
		scheduled_form_set_date(&message, t->job->date_s);
		t->result = t->job->work(t->job->ctx, &message, t->why);
	}
	buf_finish(&message);
}

enum fail sized_job_run(const struct sized_job *job, const struct attempt_env *env, struct failure *why)
{
	const uint64_t group = XXH3_64bits(job->user.at, job->user.len);
	struct sized_try t = { .job = job, .env = env, .len_max = ON_LOOP_MAX, .why = why };

	if (!job->is_costly)
		try_here(&t);
	t.len_max = SMALL_MAX;
	if (!t.is_done)
		fiber_offload(env->jobs, group, try_here, &t);
	t.len_max = OBJECT_LEN_MAX;
	if (!t.is_done)
		fiber_offload(env->large_jobs, group, try_here, &t);
	return t.result;
}
