/* queue/outbound/scanner.h - scans an account's queue, and starts the tasks that are due.  Internal to queue/outbound/.
 *
 * A scanner is used only by the thread of the sender's watch (replicate/cluster/watch.h). */
#ifndef QUEUE_OUTBOUND_SCANNER_H
#define QUEUE_OUTBOUND_SCANNER_H

#include "queue/outbound/attempt.h"
#include "queue/outbound/missed_states.h"
#include "queue/outbound/runqueue.h"
#include "queue/outbound/sent_copy.h"

struct queue_scanner;

/* The arguments must outlive the result. */
struct queue_scanner *queue_scanner_create(const struct attempt_env *env, struct runqueue *tasks,
					   struct missed_states *missed, struct copy_ids *copy_ids);
void queue_scanner_destroy(struct queue_scanner **s);

/* The `look` and `forget` of a watch_owner whose `ctx` is a scanner.  A scan blocks on disk. */
int64_t queue_scanner_scan(void *ctx, struct view user, void **own);
void queue_scanner_forget(void *ctx, void *own);

#endif
