#include "helper/pool.h"

#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include "helper/channel.h"
#include "helper/failures.h"
#include "helper/process.h"
#include "lib/base/clock_steady.h"
#include "lib/base/fiber.h"
#include "lib/base/mem.h"
#include "lib/base/packet.h"
#include "mime/charset.h"

#include "lib/base/banned.h"

#define RETIRE_INTERVAL_S 10u
#define US_PER_S          INT64_C(1000000)

/* The slots of a role end where those of the next begin. */
static const unsigned first_slot[HELPER_ROLES + 1] = {
	[HELPER_CHECK] = 0,
	[HELPER_TRAIN] = 16,
	[HELPER_INDEX] = 17,
	[HELPER_READ] = 20,
	[HELPER_ROLES] = SPAWNER_SLOTS,
};

struct helper {
	bool is_busy;
	struct buf party;
	uint64_t serial;
	int64_t used_ms;
	/* While it is busy, only its caller touches the rest. */
	int fd;    /* -1: the slot is empty */
	pid_t pid; /* as it said before it saw any mail */
	int64_t started_ms;
	unsigned calls;
	int exit_status; /* of the last one that was discarded; 0: unknown */
};

struct helper_pool {
	struct spawner *spawner;
	struct periodic *job;
	pthread_mutex_t lock;
	struct fiber_cond released[HELPER_ROLES];
	struct helper slots[SPAWNER_SLOTS];
	uint64_t starts[HELPER_ROLES];
	struct helper_failures failures;
};

static unsigned slot_of(const struct helper_pool *pool, const struct helper *h)
{
	return (unsigned)(h - pool->slots);
}

/* Ending helpers. -------------------------------------------------------------------------------------------------- */

static void forget(struct helper *h)
{
	(void)close(h->fd);
	h->fd = -1;
}

static void retire(struct helper_pool *pool, struct helper *h)
{
	spawner_kill_helper(pool->spawner, slot_of(pool, h));
	forget(h);
}

/* (H3) */
static bool is_spent(const struct helper *h)
{
	return h->fd >= 0 && (h->calls >= HELPER_CALLS_MAX ||
			      clock_system_steady_ms() - h->started_ms >= (int64_t)HELPER_AGE_MAX_S * 1000);
}

static void retire_idle(void *ctx)
{
	struct helper_pool *pool = ctx;

	pthread_mutex_lock(&pool->lock);
	for (struct helper *h = pool->slots; h < pool->slots + SPAWNER_SLOTS; h++)
		if (!h->is_busy && is_spent(h))
			retire(pool, h);
	pthread_mutex_unlock(&pool->lock);
}

/* Kills the helper, and describes its fault. */
static void discard(struct helper_pool *pool, struct helper *h, enum channel_result result, struct failure *why)
{
	int status;
	const bool has_status = spawner_reap_helper(pool->spawner, slot_of(pool, h), &status);

	forget(h);
	h->exit_status = has_status ? status : 0;
	if (result == CHANNEL_CPU_SPENT)
		(void)fail_with(why, FAIL_CORRUPT, "it has used up its CPU time");
	else if (result == CHANNEL_TIMEOUT) /* (H5) */
		(void)fail_with(why, FAIL_LATER, "it did not answer in time");
	else if (result != CHANNEL_CLOSED)
		(void)fail_with(why, FAIL_CORRUPT, "its answer is malformed");
	else if (has_status && WIFSIGNALED(status))
		(void)fail_with(why, FAIL_CORRUPT, "it was killed by signal %d", WTERMSIG(status));
	else if (has_status)
		(void)fail_with(why, FAIL_CORRUPT, "it exited with code %d", WEXITSTATUS(status));
	else
		(void)fail_with(why, FAIL_CORRUPT, "its process is gone");
}

/* Choosing a helper. ----------------------------------------------------------------------------------------------- */

static bool is_for(const struct helper *h, const struct helper_call *call)
{
	return h->serial == call->serial && view_equal(buf_view(&h->party), call->party);
}

/* Higher is better.  Background work goes from user to user, so its helper is replaced rather than left to age, as is
 * that of PARSE_ALONE by the next such one.  Of the others, the least recently used goes first. */
static int64_t rank(const struct helper *h, const struct helper_call *call)
{
	if (h->fd < 0)
		return 1;
	if (is_for(h, call))
		return 3;
	return helper_role_is_background(call->role) || (h->serial && call->serial) ? 2 : -h->used_ms;
}

/* NULL: the call must wait.  The caller has the lock. */
static struct helper *choose(struct helper_pool *pool, const struct helper_call *call)
{
	struct helper *best = NULL;
	unsigned n_own = 0;

	for (struct helper *h = pool->slots + first_slot[call->role]; h < pool->slots + first_slot[call->role + 1]; h++)
		if (h->is_busy)
			n_own += is_for(h, call);
		else if (!best || rank(h, call) > rank(best, call))
			best = h;
	return n_own < HELPER_USER_MAX || view_equal(call->party, PARSE_INBOUND) ? best : NULL; /* (H4) */
}

/* The checks of inbound mail have a thread for each slot.  In a burst, further threads could only wait too. */
static bool keeps_thread(const struct helper_call *call)
{
	return (call->task == HELPER_VERIFY || call->task == HELPER_REPORT) && view_equal(call->party, PARSE_INBOUND);
}

static struct helper *acquire(struct helper_pool *pool, const struct helper_call *call)
{
	int64_t patience_ms = keeps_thread(call) ? FIBER_FOREVER : clock_system_steady_ms() + CHANNEL_SLICE_MS;
	struct jobs *replaced = NULL;
	struct helper *h;

	pthread_mutex_lock(&pool->lock);
	while (!(h = choose(pool, call))) {
		if (fiber_cond_wait(&pool->released[call->role], &pool->lock, patience_ms))
			continue;
		replaced = jobs_begin_long_wait(); /* (H4) */
		patience_ms = FIBER_FOREVER;
	}
	if (h->fd >= 0 && !is_for(h, call)) /* (H3) */
		retire(pool, h);
	h->is_busy = true;
	h->serial = call->serial;
	buf_clear(&h->party);
	buf_put(&h->party, call->party);
	pthread_mutex_unlock(&pool->lock);
	jobs_end_long_wait(replaced);
	return h;
}

static void release(struct helper_pool *pool, struct helper *h, enum helper_role role)
{
	if (is_spent(h))
		retire(pool, h);
	pthread_mutex_lock(&pool->lock);
	h->is_busy = false;
	h->used_ms = clock_system_steady_ms();
	fiber_cond_broadcast(&pool->released[role]); /* the first in line may be at its user's limit */
	pthread_mutex_unlock(&pool->lock);
}

/* Calls. ----------------------------------------------------------------------------------------------------------- */

static struct channel open_channel(const struct helper *h, const struct helper_call *call, size_t message_len)
{
	const int64_t cpu_s = HELPER_CPU_S + HELPER_CPU_PER_MIB_S * (int64_t)(message_len >> 20);

	return (struct channel){ .fd = h->fd,
				 .has_timeout = true,
				 .left_us = HELPER_WAIT_FACTOR * cpu_s * US_PER_S,
				 .helper = h->pid,
				 .cpu_left_us = cpu_s * US_PER_S,
				 .cancel = call->cancel,
				 .keeps_thread = keeps_thread(call) };
}

static enum fail cancel(struct helper_pool *pool, struct helper *h, struct failure *why)
{
	retire(pool, h);
	return fail_with(why, FAIL_AGAIN, "the call of a helper was cancelled");
}

static enum fail start(struct helper_pool *pool, struct helper *h, const struct helper_call *call, struct failure *why)
{
	enum channel_result result;
	struct channel c;
	struct buf greeting;

	if (spawner_start_helper(pool->spawner, slot_of(pool, h), call->role, &h->fd, why) != FAIL_NONE)
		return FAIL_LATER;
	h->pid = 0;
	c = open_channel(h, call, 0);
	buf_init(&greeting, sizeof(h->pid));
	result = channel_receive(&c, &greeting);
	if (greeting.len == sizeof(h->pid))
		memcpy(&h->pid, greeting.at, sizeof(h->pid));
	buf_finish(&greeting);
	if (result == CHANNEL_CANCELLED)
		return cancel(pool, h, why);
	if (result != CHANNEL_OK) {
		discard(pool, h, result, why);
		return why->class = FAIL_LATER;
	}
	h->started_ms = clock_system_steady_ms();
	h->calls = 0;
	pthread_mutex_lock(&pool->lock);
	pool->starts[call->role]++;
	pthread_mutex_unlock(&pool->lock);
	return FAIL_NONE;
}

/* FAIL_LATER: the helper had ended before it got any of the request, or has stalled (H5). */
static enum fail exchange(struct helper_pool *pool, struct helper *h, const struct helper_call *call,
			  struct failure *why)
{
	struct channel c = open_channel(h, call, call->message.len);
	enum channel_result result;
	struct buf request;

	buf_init(&request, SIZE_MAX);
	packet_put_u32(&request, call->task);
	buf_put(&request, call->arguments);
	result = channel_send(&c, (struct view[]){ buf_view(&request), call->message }, 2);
	buf_finish(&request);
	h->calls++;
	if (result == CHANNEL_OK)
		result = channel_receive(&c, call->answer);
	if (result == CHANNEL_OK && call->decode(call->ctx, buf_view(call->answer))) /* (H1) */
		return FAIL_NONE;
	if (result == CHANNEL_CANCELLED)
		return cancel(pool, h, why);
	discard(pool, h, result, why); /* (H2) */
	if (c.sent == 0)
		why->class = FAIL_LATER;
	return why->class;
}

static enum fail run(struct helper_pool *pool, struct helper *h, const struct helper_call *call, struct failure *why)
{
	enum fail f;

	if (h->fd >= 0) {
		f = exchange(pool, h, call, why);
		if (f != FAIL_LATER)
			return f;
		helper_failures_note_replaced(&pool->failures, call, why);
	}
	f = start(pool, h, call, why);
	if (f == FAIL_LATER)
		fail_prefix(why, "it cannot be started");
	return f == FAIL_NONE ? exchange(pool, h, call, why) : f;
}

/* Each charset excuses one exit, so a helper that was taken over cannot have the call repeated for ever. */
static enum fail run_with_charsets(struct helper_pool *pool, struct helper *h, const struct helper_call *call,
				   struct failure *why)
{
	bool was_lacked[CHARSET_MODULES] = { false };

	for (;;) {
		const enum fail f = run(pool, h, call, why);
		unsigned module;

		if (f != FAIL_CORRUPT || !helper_process_lacked_charset(h->exit_status, &module) || was_lacked[module])
			return f;
		was_lacked[module] = true;
	}
}

enum fail helper_pool_call(struct helper_pool *pool, const struct helper_call *call, struct failure *why)
{
	struct helper *h = acquire(pool, call);
	struct failure fault;
	enum fail f = run_with_charsets(pool, h, call, &fault);

	if (f == FAIL_CORRUPT && call->task == HELPER_PARSE) { /* (H2) */
		helper_failures_note_replaced(&pool->failures, call, &fault);
		f = run_with_charsets(pool, h, call, &fault);
	}
	release(pool, h, call->role);
	if (f == FAIL_NONE)
		return f;
	if (f != FAIL_AGAIN)
		helper_failures_note(&pool->failures, call, &fault);
	return fail_with(why, f, "%s helper: %s", helper_role_name(call->role), fault.text);
}

/* The pool. -------------------------------------------------------------------------------------------------------- */

struct helper_pool *helper_pool_create(struct spawner *spawner, struct scheduler *scheduler, struct helper_users users)
{
	const struct periodic_job job = { .name = "helpers", .interval_s = RETIRE_INTERVAL_S, .run = retire_idle };
	struct helper_pool *pool = mem_zalloc(sizeof(*pool));

	pool->spawner = spawner;
	pthread_mutex_init(&pool->lock, NULL);
	helper_failures_init(&pool->failures, users);
	for (struct helper *h = pool->slots; h < pool->slots + SPAWNER_SLOTS; h++) {
		h->fd = -1;
		buf_init(&h->party, SIZE_MAX);
	}
	scheduler_add(scheduler, job, pool, &pool->job);
	return pool;
}

void helper_pool_destroy(struct helper_pool **at)
{
	struct helper_pool *pool = *at;

	*at = NULL;
	if (!pool)
		return;
	for (struct helper *h = pool->slots; h < pool->slots + SPAWNER_SLOTS; h++) {
		if (h->fd >= 0)
			retire(pool, h);
		buf_finish(&h->party);
	}
	helper_failures_finish(&pool->failures);
	pthread_mutex_destroy(&pool->lock);
	mem_free(pool);
}

void helper_pool_status(struct helper_pool *pool, struct helper_status *out)
{
	*out = (struct helper_status){ 0 };
	helper_failures_report(&pool->failures, out);
	pthread_mutex_lock(&pool->lock);
	memcpy(out->starts, pool->starts, sizeof(out->starts));
	for (const struct helper *h = pool->slots; h < pool->slots + SPAWNER_SLOTS; h++)
		out->running += h->is_busy || h->fd >= 0;
	pthread_mutex_unlock(&pool->lock);
	out->is_lost = spawner_is_gone(pool->spawner);
	if (out->is_lost)
		(void)fail_with(&out->last, FAIL_LATER, "the process posthorn-spawn has ended");
}
