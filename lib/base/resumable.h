/* lib/base/resumable.h - jobs that give up their thread while they wait.
 *
 * A fiber (fiber.h) suits code that mostly waits.  A resumable job suits code that reads the disk or computes, and
 * waits in between: a JMAP request, or the checks of a message.  It has its own stack and runs on a job thread.  At
 * resumable_wait it is suspended, a fiber does the waiting, and the job is then queued again.
 *
 * (R1) A job may continue on another thread.  Across resumable_wait it keeps no lock and nothing thread-local: no
 *      errno, no LMDB transaction.
 * (R2) A waiting job takes two stacks (fiber_start), so the caller must bound the number of jobs that can wait. */
#ifndef LIB_BASE_RESUMABLE_H
#define LIB_BASE_RESUMABLE_H

#include "lib/base/fiber.h"

struct resumable_pool;

/* Jobs run on up to `threads` threads, and wait on `loop`.  Pools may share a loop. */
struct resumable_pool *resumable_pool_create(unsigned threads, struct fiber_loop *loop);
/* Blocks until the threads have ended.  Every job's work() must have returned. */
void resumable_pool_destroy(struct resumable_pool **pool);

/* As jobs_submit. */
void resumable_submit(struct resumable_pool *pool, struct job *j);

/* Runs `wait(arg)` in a fiber while the calling job is suspended.  Any other caller runs `wait` itself. */
void resumable_wait(void (*wait)(void *arg), void *arg);
/* Runs `work(arg)` as part of the calling job, but on the threads and the loop of `pool`. */
void resumable_run_in(struct resumable_pool *pool, void (*work)(void *arg), void *arg);
/* Sleeps, by resumable_wait. */
void resumable_sleep(int ms);

#endif
