/* node/jobs/queue_erasure.h - erases transient messages (queue/transient.h) from this node's files once they have left
 * the queue.
 *
 * An erasure collects the whole journal and rewrites packs, so one run at startup and one per hour serve all accounts.
 * A failure is retried, and reported by the store's health check. */
#ifndef NODE_JOBS_QUEUE_ERASURE_H
#define NODE_JOBS_QUEUE_ERASURE_H

#include "node/node_state.h"

/* Adds the job, once the workers run.  It ends with the scheduler. */
void queue_erasure_start(struct node *n);
/* Erases them now, for a purge or a sealing; the job records that later.  Blocks, and fails as objstore_erase. */
enum fail queue_erasure_run(struct node *n, struct failure *why);

#endif
