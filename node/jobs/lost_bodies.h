/* node/jobs/lost_bodies.h - removes deleted mail and entries from thin nodes whose bodies no node has, and tells the
 * user.
 *
 * Servers keep deleted mail for thin nodes (mailbox/thin/receipts.h), but not forever.  After that, a thin node can
 * bring back an entry without a body, which would keep the account incomplete (refs/partial/) for good.  So can one
 * that is lost after it has sent an entry, but not yet its body.  A job on each server looks at incomplete accounts:
 *
 * (O1) A message is given up only if each of its entries is deleted mail or was made by a thin node, and lacks the same
 *      object.  Any other missing body stays, and is reported (missing_watch.h), also on a laptop.
 * (O2) Every member that holds the user must have denied having the body.  Servers must deny it in two consecutive
 *      rounds that follow all other denials, since a thin node drops what a server has just received.
 * (O3) A server that denies one stored form may have another, and substitute it.  So the state must have all changes
 *      of the other servers.  In a sealed account they must also have had an hour to find one.
 *
 * In any cluster, the job first replaces missing stored forms (replicate/erasure/seal_substitute.h),
 * and missing messages by their retries (replicate/cluster/displaced_retry.h). */
#ifndef NODE_JOBS_LOST_BODIES_H
#define NODE_JOBS_LOST_BODIES_H

#include "mailbox/thin/orphans.h"
#include "node/node_state.h"

/* Adds the job, which frees itself when the scheduler stops.  Reads a small file. */
void lost_bodies_start(struct node *n);
/* Logs that these messages of a limited node were not accepted (mailbox/safeguard/safeguard.h).  Returns the delivery
 * of a notice to the user, or NULL if none is needed.  Does not block. */
struct op *lost_bodies_report(struct node *n, struct view user, const struct orphans *lost);

#endif
