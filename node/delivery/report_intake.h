/* node/delivery/report_intake.h - takes DMARC and TLS reports out of inbound mail (node/domain_reports/receive.h). */
#ifndef NODE_DELIVERY_REPORT_INTAKE_H
#define NODE_DELIVERY_REPORT_INTAKE_H

#include "node/worker.h"

/* As deliver (node/delivery/deliver.h), except that postmaster does not get a message whose report could be stored.
 * `is_trusted`: the client is exempt from sender authentication. */
void deliver_unless_report(struct worker *w, bool is_trusted, struct smtp_delivery *d, void (*done)(void *ctx),
			   void *ctx);

/* As deliver_and_wait, for mail from the queue or the node: our own reports about a local domain are stored too. */
void deliver_unless_own_report(struct node *n, struct smtp_delivery *d);

#endif
