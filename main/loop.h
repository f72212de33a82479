/* main/loop.h - what happens on a worker's loop (node/worker.h): clients are accepted, news are told, sessions end. */
#ifndef MAIN_LOOP_H
#define MAIN_LOOP_H

#include "node/worker.h"

#define LOOP_DRAIN_S 10.0

/* Makes the worker, which listens from worker_start on. */
void loop_init(struct worker *w, struct node *node, unsigned index);
/* Any thread.  Sessions end where they can do so without loss; those that have not after LOOP_DRAIN_S are cut.  The
 * loop ends when no connection of the node is left and nothing is on its way, also not between nodes. */
void loop_drain(struct worker *w);
/* Any thread.  Ends the sessions of users that the directory does not have any more. */
void loop_check_users(struct worker *w);
/* Frees the worker, after worker_join, once nobody posts any more. */
void loop_finish(struct worker *w);

#endif
