/* node/jobs/missing_watch.h - finds the bodies that no node has, and records them (replicate/cluster/missing.h).
 *
 * An incomplete account (refs/partial/) only says that bodies are promised.  The watch finds out whether any node can
 * keep that promise, and stores what a peer turns out to have:
 *
 * (W1) Peers are asked only while no transfer runs, and about an account that has lacked as much for two rounds.
 * (W2) A body is missing once every other server, and every linked member that may have the user, has denied having it
 *      in two consecutive inquiries.  While a server is not linked, there is no new verdict; a member that has
 *      never linked does not count.  The verdict says whether the laptops were asked too.
 * (W3) A message that came in through a member that is not linked stays promised by that member.
 * (W4) A verdict stands until the body arrives, or the account no longer names it.
 *
 * The watch also tends the list of accounts whose state never arrived (replicate/cluster/unreceived.h).
 *
 * Nothing is removed.  One thread uses a watch. */
#ifndef NODE_JOBS_MISSING_WATCH_H
#define NODE_JOBS_MISSING_WATCH_H

#include "lib/base/periodic.h"
#include "node/node_state.h"

struct missing_watch;

struct missing_watch *missing_watch_create(struct node *n);
void missing_watch_destroy(struct missing_watch **w);

/* Examines the incomplete accounts, whose names each end in a NUL.  Blocks on disk and on the peers, until `job`
 * stops. */
void missing_watch_run(struct missing_watch *w, struct periodic *job, struct view users, bool is_receiving);

#endif
