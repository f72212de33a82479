/* services/system/node_report.h - what a running node tells its peers about itself (docs/internals/replication.md, "In
 * passing"):
 *
 *     { "version": "0.2.0+20261226.1430", "commit": "1f074091", "mails": true, "webhooks": true, "https": 443,
 *       "limits": [ "50M", … in the order of node_policy ], "health": [ its own errors and warnings ] }
 *
 * Every new link carries it, so it is kept short.  The JSON text travels as facts of the kind FACT_REPORT.  A fact
 * holds FACT_TEXT_MAX bytes, so the text is cut into numbered pieces that share one rank; the first piece that is not
 * full ends it.  Nobody takes facts from a laptop.  "webhooks" is constant: release 1.1 creates no webhook without
 * it.  Nothing here blocks. */
#ifndef SERVICES_SYSTEM_NODE_REPORT_H
#define SERVICES_SYSTEM_NODE_REPORT_H

#include <jansson.h>

#include "replicate/cluster/host.h"

#define NODE_REPORT_PIECES_MAX 256u                                         /* the number of a piece is one byte */
#define NODE_REPORT_MAX        (NODE_REPORT_PIECES_MAX * FACT_TEXT_MAX - 1) /* bytes */

/* Publishes this node's report, unless the peers have it already. */
void node_report_publish(struct node_host *host, struct view text, int64_t now_s);
/* Returns the node's report, or NULL if none is known. */
json_t *node_report_read(struct node_host *host, const struct node_id *node);

#endif
