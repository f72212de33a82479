/* replicate/gossip_report.h - the part of a node's report (services/system/node_report.h) that a limited node gets. */
#ifndef REPLICATE_GOSSIP_REPORT_H
#define REPLICATE_GOSSIP_REPORT_H

#include "lib/base/buf.h"
#include "mailbox/nodes.h"

/* Appends the report without its health findings, which may name any user.  Only the finding that the changes of
 * `reader` are postponed stays.  False: the report is malformed, or `out` is too small. */
bool gossip_report_restrict(struct view report, const struct node_id *reader, struct buf *out);

#endif
