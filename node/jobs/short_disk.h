/* node/jobs/short_disk.h - discards deleted mail before its time, oldest first, to free space on a server's disk.
 *
 * The mail is then gone from every node, so all of these must hold:
 *
 * (D1) No other server can accept the account's mail: there is none, or each has a full disk or has been away for a
 * day. (D2) The shortage will not pass by itself: mail has filled the disk, or other files have for ten minutes. (D3)
 * There is enough deleted mail to make a difference.
 *
 * Mail whose deletion a thin node has not seen goes last (mailbox/thin/receipts.h). */
#ifndef NODE_JOBS_SHORT_DISK_H
#define NODE_JOBS_SHORT_DISK_H

#include "node/node_state.h"

void short_disk_start(struct node *n);

#endif
