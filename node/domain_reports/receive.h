/* node/domain_reports/receive.h - stores the DMARC or TLS report that a message carries (docs/reports.md, "Incoming
 * reports").
 *
 * (I1) A message is consumed only once its report is durable.  In every other case it is ordinary mail.
 * (I2) Nothing of a stranger's is unpacked or parsed before the sender is authenticated. */
#ifndef NODE_DOMAIN_REPORTS_RECEIVE_H
#define NODE_DOMAIN_REPORTS_RECEIVE_H

#include "node/node_state.h"

#define REPORT_DNS_TIMEOUT_MS 10000 /* for all queries about one message; ours */

/* True if our DNS advice names this recipient for reports: postmaster at a local domain.  Does not block. */
bool report_is_our_address(struct node *n, struct view address);

struct report_arrival {
	const struct smtp_delivery *delivery;
	struct view client; /* its IP address */
	bool is_trusted;    /* the client is exempt from sender authentication */
};

/* Stores the message's report; run it in a resumable job.  Not FAIL_NONE or FAIL_EXISTS: (I1) the message is to be
 * delivered, and the log says why if it seems to be a report.  Otherwise `outcome` describes the report. */
enum fail report_receive(struct node *n, const struct report_arrival *a, struct failure *outcome);

#endif
