#include "helper/pool.h"

#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include "helper/channel.h"
#include "helper/process.h"
#include "lib/base/clock_steady.h"
#include "lib/base/log.h"
#include "lib/base/mem.h"
#include "lib/base/packet.h"
#include "mailbox/mime/charset.h"

#include "lib/base/banned.h"

#define RETIRE_INTERVAL_S 10u
#define US_PER_S          INT64_C(1000000)

/* While it is busy, only its caller touches the other fields. */
struct helper {
	bool is_busy;
	int fd; /* -1: the slot is empty */
	enum helper_role role;
	struct buf party;
	int64_t started_ms;
	unsigned calls;
	int exit_status; /* of the last one that was discarded; 0: unknown */
};

struct helper_pool {
	struct spawner *spawner;
	struct periodic *job;
	pthread_mutex_t lock;
	pthread_cond_t released;
	struct helper slots[SPAWNER_SLOTS];
	struct helper_status status;
	int64_t failed_ms;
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
	if (result == CHANNEL_TIMEOUT)
		(void)fail_with(why, FAIL_CORRUPT, "it did not answer in time");
	else if (result != CHANNEL_CLOSED)
		(void)fail_with(why, FAIL_CORRUPT, "its answer is malformed");
	else if (has_status && WIFSIGNALED(status))
		(void)fail_with(why, FAIL_CORRUPT, "it was killed by signal %d", WTERMSIG(status));
	else if (has_status)
		(void)fail_with(why, FAIL_CORRUPT, "it exited with code %d", WEXITSTATUS(status));
	else
		(void)fail_with(why, FAIL_CORRUPT, "its process is gone");
}

static void note_failure(struct helper_pool *pool, const struct helper_call *call, const struct failure *why,
			 const char *meaning)
{
	struct log_line l;

	pthread_mutex_lock(&pool->lock);
	pool->status.failures[call->role]++;
	(void)fail_with(&pool->status.last, why->class, "%s helper: %s", helper_role_name(call->role), why->text);
	pool->failed_ms = clock_system_steady_ms();
	pthread_mutex_unlock(&pool->lock);
	log_begin(&l, LOG_WARN, "helper-failed");
	log_text(&l, "role", helper_role_name(call->role));
	if (call->party.len > 0)
		log_view(&l, "user", call->party);
	log_text(&l, "error", why->text);
	log_text(&l, "meaning", meaning);
	log_end(&l);
}

/* Choosing a helper. ----------------------------------------------------------------------------------------------- */

static bool suits(const struct helper *h, const struct helper_call *call)
{
	return h->fd >= 0 && h->role == call->role && view_equal(buf_view(&h->party), call->party);
}

/* Higher is better.  The helper of another party is replaced rather than left to age: there may be thousands. */
static int rank(const struct helper *h, const struct helper_call *call)
{
	if (suits(h, call))
		return 3;
	if (h->fd < 0)
		return 1;
	return h->role == call->role ? 2 : 0;
}

static struct helper *acquire(struct helper_pool *pool, const struct helper_call *call)
{
	struct helper *best = NULL;

	pthread_mutex_lock(&pool->lock);
	for (;;) {
		for (struct helper *h = pool->slots; h < pool->slots + SPAWNER_SLOTS; h++)
			if (!h->is_busy && (!best || rank(h, call) > rank(best, call)))
				best = h;
		if (best)
			break;
		pthread_cond_wait(&pool->released, &pool->lock);
	}
	best->is_busy = true;
	pthread_mutex_unlock(&pool->lock);
	if (best->fd >= 0 && !suits(best, call))
		retire(pool, best);
	return best;
}

static void release(struct helper_pool *pool, struct helper *h)
{
	if (is_spent(h))
		retire(pool, h);
	pthread_mutex_lock(&pool->lock);
	h->is_busy = false;
	pthread_cond_signal(&pool->released);
	pthread_mutex_unlock(&pool->lock);
}

/* Calls. ----------------------------------------------------------------------------------------------------------- */

static struct channel open_channel(const struct helper *h, const struct helper_call *call, size_t message_len)
{
	const int64_t timeout_s = HELPER_TIMEOUT_S + HELPER_TIMEOUT_PER_MIB_S * (int64_t)(message_len >> 20);

	return (struct channel){
		.fd = h->fd, .has_timeout = true, .left_us = timeout_s * US_PER_S, .cancel = call->cancel
	};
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
	c = open_channel(h, call, 0);
	buf_init(&greeting, 0);
	result = channel_receive(&c, &greeting);
	buf_finish(&greeting);
	if (result == CHANNEL_CANCELLED)
		return cancel(pool, h, why);
	if (result != CHANNEL_OK) {
		discard(pool, h, result, why);
		return why->class = FAIL_LATER;
	}
	h->role = call->role;
	buf_clear(&h->party);
	buf_put(&h->party, call->party);
	h->started_ms = clock_system_steady_ms();
	h->calls = 0;
	pthread_mutex_lock(&pool->lock);
	pool->status.starts[call->role]++;
	pthread_mutex_unlock(&pool->lock);
	return FAIL_NONE;
}

/* FAIL_LATER: the helper had ended before it got any of the request. */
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
	return why->class = c.sent == 0 ? FAIL_LATER : FAIL_CORRUPT;
}

static enum fail run(struct helper_pool *pool, struct helper *h, const struct helper_call *call, struct failure *why)
{
	enum fail f;

	if (h->fd >= 0) {
		f = exchange(pool, h, call, why);
		if (f != FAIL_LATER)
			return f;
		note_failure(pool, call, why, "it was idle, and is replaced");
	}
	f = start(pool, h, call, why);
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
	static const char *const losses[HELPER_ROLES] = {
		[HELPER_CHECK] = "one message is delivered unchecked",
		[HELPER_TRAIN] = "the spam filter does not learn from one message",
		[HELPER_INDEX] = "one message is not indexed; searches read it instead",
	};
	struct helper *h = acquire(pool, call);
	struct failure fault;
	const enum fail f = run_with_charsets(pool, h, call, &fault);

	release(pool, h);
	if (f == FAIL_NONE)
		return f;
	if (f == FAIL_LATER)
		fail_prefix(&fault, "it cannot be started");
	if (f != FAIL_AGAIN)
		note_failure(pool, call, &fault, losses[call->role]);
	return fail_with(why, f, "%s helper: %s", helper_role_name(call->role), fault.text);
}

/* The pool. -------------------------------------------------------------------------------------------------------- */

struct helper_pool *helper_pool_create(struct spawner *spawner, struct scheduler *scheduler)
{
	const struct periodic_job job = { .name = "helpers", .interval_s = RETIRE_INTERVAL_S, .run = retire_idle };
	struct helper_pool *pool = mem_zalloc(sizeof(*pool));

	pool->spawner = spawner;
	pthread_mutex_init(&pool->lock, NULL);
	pthread_cond_init(&pool->released, NULL);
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
	pthread_cond_destroy(&pool->released);
	pthread_mutex_destroy(&pool->lock);
	mem_free(pool);
}

void helper_pool_status(struct helper_pool *pool, struct helper_status *out)
{
	pthread_mutex_lock(&pool->lock);
	*out = pool->status;
	for (const struct helper *h = pool->slots; h < pool->slots + SPAWNER_SLOTS; h++)
		out->running += h->is_busy || h->fd >= 0;
	if (clock_system_steady_ms() - pool->failed_ms > (int64_t)HELPER_WARNING_S * 1000)
		out->last = (struct failure){ FAIL_NONE };
	pthread_mutex_unlock(&pool->lock);
	out->is_lost = spawner_is_gone(pool->spawner);
	if (out->is_lost)
		(void)fail_with(&out->last, FAIL_LATER, "the process posthorn-spawn has ended");
}
