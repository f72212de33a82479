/* node/jobs/forgetting.h - discards deleted mail once it is older than `keep_deleted` (lib/base/clock_trust.h).
 *
 * A timer visits the users in turn, each about 30 times per retention period, but at least once a day.  Mail whose
 * deletion a thin node has not seen stays for up to a year (mailbox/thin/receipts.h).  On a thin node, the visits
 * discard nothing, and only renew its receipts.  short_disk.h discards mail before its time. */
#ifndef NODE_JOBS_FORGETTING_H
#define NODE_JOBS_FORGETTING_H

#include "node/node_state.h"

struct ev_loop;
struct forgetting;

struct forgetting *forgetting_start(struct node *n, struct ev_loop *loop);
/* Call when `keep_deleted` or node_may_remove_by may have changed.  Any thread; does not block. */
void forgetting_wake(struct forgetting *f);
/* Call after the workers have stopped. */
void forgetting_stop(struct forgetting **f);

#endif
