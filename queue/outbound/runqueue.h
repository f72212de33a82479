/* queue/outbound/runqueue.h - pending tasks for queued messages, each of which runs in a fiber.  Internal to
 * queue/outbound/.
 *
 * A task with a destination is an attempt, and may wait for minutes.  Each destination has its own queue, and the
 * queues are served round-robin.  So that silent destinations leave room for the others:
 *
 * (A1) A destination has at most RUNQUEUE_PER_DOMAIN_MAX attempts in progress.
 * (A2) Once half of `attempts_max` are in progress, only destinations without an attempt start one.
 * (A3) One account has at most three quarters of `attempts_max`.
 * (A4) Messages take turns at starting an attempt: the oldest that has started none, the newest of those, and the next
 *      of the others.  So a new message waits neither behind one with a thousand domains nor behind a thousand
 *      messages, and none of those starves.
 * (A5) Attempts start only as fast as the loops and the resolver serve them.  A burst thus waits here, where (A4) lets
 *      new mail pass, and not in their queues. */
#ifndef QUEUE_OUTBOUND_RUNQUEUE_H
#define QUEUE_OUTBOUND_RUNQUEUE_H

#include <uthash.h>

#include "lib/base/fiber.h"
#include "replicate/cluster/host.h"

#define RUNQUEUE_PER_DOMAIN_MAX 8u  /* concurrent tasks per destination */
#define RUNQUEUE_NO_DOMAIN_MAX  16u /* without a destination; they do not count as attempts */

/* A task: one message of one user, and one destination, which is a domain or empty. */
struct queue_task {
	struct view user, id, domain;
	void *ctx;                 /* the owner's */
	struct home_change change; /* for the owner's use */
	struct buf outcome;        /* the edits that `change` writes to the account; freed with the task */
	struct account_hold *hold; /* from the final dot on, so that the outcome can be recorded; or NULL */

	/* Private. */
	struct queue_task *prev, *next;
	struct runqueue *queue;
	struct message_share *message;
	struct destination *to;      /* while it runs */
	struct account_share *share; /* while it runs, if it is an attempt */
	bool has_begun;
	UT_hash_handle hh;
	uint8_t text[];
};

struct runqueue_owner {
	/* Runs a task in a fiber.  The owner calls runqueue_end for it then or later, on any thread. */
	void (*run)(void *ctx, struct queue_task *e);
	/* (A5) Waits briefly in an attempt's fiber, before the attempt counts as started.  May be NULL. */
	void (*pace)(void *ctx);
	/* Ends the `hold` of a task that ends. */
	void (*end_hold)(struct account_hold **hold);
	void *ctx;
	struct fiber_loop *const *attempts; /* run the tasks with a destination, in turn */
	unsigned n_loops;                   /* in `attempts` */
	struct fiber_loop *others;
	unsigned attempts_max; /* in progress at once; at least 4 */
};

struct runqueue;
struct runqueue *runqueue_create(const struct runqueue_owner *owner);
/* Waits for started tasks to end, and discards the others. */
void runqueue_stop(struct runqueue *l);
/* Frees the run queue, after runqueue_stop. */
void runqueue_destroy(struct runqueue **l);

/* Adds a task, unless the same task is pending.  Returns false if that task has already started, and so may miss the
 * latest state.  Does not block. */
bool runqueue_add(struct runqueue *l, struct view user, struct view id, struct view domain);
/* True if the task has started and not ended.  Does not block. */
bool runqueue_is_running(struct runqueue *l, struct view user, struct view id, struct view domain);
/* True if the message has any task.  Does not block. */
bool runqueue_has_message(struct runqueue *l, struct view user, struct view id);
void runqueue_end(struct runqueue *l, struct queue_task *e);
/* Requeues the task unchanged, unless the run queue is stopping.  Call it instead of runqueue_end. */
void runqueue_again(struct runqueue *l, struct queue_task *e);

#endif
