/* lib/base/resumable.c - runs jobs on stacks of their own (resumable.h).
 *
 * A job runs in steps, each of which is a plain job.  A step switches to the job's stack, and gets control back when
 * the job waits or returns.  Only then does it start the fiber, so the next step cannot find the stack still in use. */
#include "lib/base/resumable.h"

#include <assert.h>

#include "lib/base/fiber_stack.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define IDLE_MAX 16u /* stacks that a pool keeps for reuse */

struct coroutine {
	struct fiber_stack stack;
	struct fiber_stack *thread;  /* of the current step */
	struct resumable_pool *pool; /* of the next wait and step */
	struct job *job;             /* NULL: idle; if it is resumed in that state, it ends */
	void (*wait)(void *arg);     /* set while the job is suspended */
	void *arg;
	struct coroutine *next_idle;
};

struct resumable_pool {
	struct jobs *jobs;
	struct fiber_loop *loop;
	pthread_mutex_t lock; /* of the idle list */
	struct coroutine *idle;
	unsigned n_idle;
};

struct resumable {
	struct job step; /* first: it is cast back */
	struct resumable_pool *pool;
	struct job *job;
	struct coroutine *coroutine; /* NULL before the first step: a queued job has no stack */
};

static _Thread_local struct coroutine *current;

/* Stacks. ---------------------------------------------------------------------------------------------------------- */

static void suspend(struct coroutine *c)
{
	fiber_stack_switch(&c->stack, c->thread);
}

static void resume(struct coroutine *c)
{
	struct fiber_stack thread;

	fiber_stack_init_thread(&thread);
	c->thread = &thread;
	current = c;
	fiber_stack_switch(&thread, &c->stack);
	current = NULL;
	c->thread = NULL;
}

static void coroutine_main(void)
{
	struct coroutine *c = current;

	while (c->job) {
		c->job->work(c->job);
		c->job = NULL;
		suspend(c);
	}
	fiber_stack_leave(&c->stack, c->thread);
}

static void destroy_coroutine(struct coroutine *c)
{
	resume(c);
	fiber_stack_finish(&c->stack);
	mem_free(c);
}

static struct coroutine *take_idle(struct resumable_pool *pool)
{
	struct coroutine *c;

	pthread_mutex_lock(&pool->lock);
	c = pool->idle;
	if (c) {
		pool->idle = c->next_idle;
		pool->n_idle--;
	}
	pthread_mutex_unlock(&pool->lock);
	return c;
}

static struct coroutine *acquire_coroutine(struct resumable_pool *pool, struct job *j)
{
	struct coroutine *c = take_idle(pool);

	if (!c) {
		c = mem_zalloc(sizeof(*c));
		fiber_stack_init(&c->stack, coroutine_main);
	}
	c->job = j;
	c->pool = pool;
	return c;
}

static void release_coroutine(struct resumable_pool *pool, struct coroutine *c)
{
	bool is_kept;

	pthread_mutex_lock(&pool->lock);
	is_kept = pool->n_idle < IDLE_MAX;
	if (is_kept) {
		c->next_idle = pool->idle;
		pool->idle = c;
		pool->n_idle++;
	}
	pthread_mutex_unlock(&pool->lock);
	if (!is_kept)
		destroy_coroutine(c);
}

/* Steps. ----------------------------------------------------------------------------------------------------------- */

static void wait_and_requeue(void *arg)
{
	struct resumable *r = arg;
	struct coroutine *c = r->coroutine;

	c->wait(c->arg);
	c->wait = NULL;
	jobs_submit(c->pool->jobs, &r->step);
}

static void run_step(struct job *step)
{
	struct resumable *r = (struct resumable *)step;

	if (!r->coroutine)
		r->coroutine = acquire_coroutine(r->pool, r->job);
	resume(r->coroutine);
	if (r->coroutine->wait) {
		fiber_start(r->coroutine->pool->loop, wait_and_requeue, r);
		return;
	}
	release_coroutine(r->pool, r->coroutine);
	jobs_post_done(r->job);
	mem_free(r);
}

void resumable_submit(struct resumable_pool *pool, struct job *j)
{
	struct resumable *r = mem_alloc(sizeof(*r));

	*r = (struct resumable){ .step = { .work = run_step, .group = j->group, .number = j->number },
				 .pool = pool,
				 .job = j };
	jobs_submit(pool->jobs, &r->step);
}

/* Not inlined: a caller that waits twice could reuse the address of the first thread's `current`. */
__attribute__((noinline)) void resumable_wait(void (*wait)(void *arg), void *arg)
{
	struct coroutine *c = current;

	if (!c) {
		wait(arg);
		return;
	}
	c->wait = wait;
	c->arg = arg;
	suspend(c);
}

static void wait_for_nothing(void *unused)
{
	(void)unused;
}

void resumable_run_in(struct resumable_pool *pool, void (*work)(void *arg), void *arg)
{
	struct coroutine *c = current;
	struct resumable_pool *home;

	assert(c);
	home = c->pool;
	c->pool = pool;
	resumable_wait(wait_for_nothing, NULL);
	work(arg);
	c->pool = home;
	resumable_wait(wait_for_nothing, NULL);
}

static void sleep_ms(void *ms)
{
	(void)fiber_poll(NULL, 0, *(int *)ms);
}

void resumable_sleep(int ms)
{
	resumable_wait(sleep_ms, &ms);
}

/* Pools. ----------------------------------------------------------------------------------------------------------- */

struct resumable_pool *resumable_pool_create(unsigned threads, struct fiber_loop *loop)
{
	struct resumable_pool *pool = mem_zalloc(sizeof(*pool));

	assert(threads > 0);
	pool->jobs = jobs_create(threads);
	pool->loop = loop;
	pthread_mutex_init(&pool->lock, NULL);
	return pool;
}

void resumable_pool_destroy(struct resumable_pool **at)
{
	struct resumable_pool *pool = *at;
	struct coroutine *c;

	*at = NULL;
	if (!pool)
		return;
	jobs_destroy(&pool->jobs);
	while ((c = take_idle(pool)))
		destroy_coroutine(c);
	pthread_mutex_destroy(&pool->lock);
	mem_free(pool);
}
