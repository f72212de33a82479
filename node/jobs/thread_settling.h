/* node/jobs/thread_settling.h - decides the thread ids of sealed accounts while their keys are open
 * (mime/threader.h, T5).  Whoever reports thread ids settles them first, so that no client sees an id change.
 *
 * An account's index is kept in memory until its keys close.  Safe from any thread. */
#ifndef NODE_JOBS_THREAD_SETTLING_H
#define NODE_JOBS_THREAD_SETTLING_H

#include "mime/thread_table.h"
#include "node/node_state.h"

struct thread_settling;

struct thread_settling *thread_settling_create(struct node *n);
void thread_settling_destroy(struct thread_settling **s);

/* Adds to `out` what the account's thread table lacks; nothing if its keys are closed.  Blocks, and logs a failure. */
void thread_settling_plan(struct thread_settling *s, struct view user, struct thread_edits *out);
/* Plans, and applies the edits by node_host.change_home. */
void thread_settling_run(struct thread_settling *s, struct view user);
/* The same for an account that is being sealed, also if its keys are closed: no id stays readable. */
void thread_settling_conceal(struct thread_settling *s, struct view user);
/* Drops the account's index.  Does not block. */
void thread_settling_forget(struct thread_settling *s, struct view user);

#endif
