/* node/jobs/outlining.h - on a node with a bucket, makes the missing outlines (mime/outline.h), so that clients
 * can list older mail without it.
 *
 * The indexer makes those of new mail.  This job covers mail that was indexed before the bucket was set up, and a
 * summary cache that was lost.  It has no keys, and so skips sealed mail. */
#ifndef NODE_JOBS_OUTLINING_H
#define NODE_JOBS_OUTLINING_H

#include "node/node_state.h"

/* Adds the job, which frees itself when the scheduler stops.  Does not block. */
void outlining_start(struct node *n);

#endif
