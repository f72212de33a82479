/* node/domain_reports/send.h - sends the reports of a period to the addresses that their domains publish.  Internal to
 * this module.  Blocks on the disk, the DNS and web servers. */
#ifndef NODE_DOMAIN_REPORTS_SEND_H
#define NODE_DOMAIN_REPORTS_SEND_H

#include "node/domain_reports/counts.h"

/* Finds the local domain that reports come from: the oldest whose DKIM key is published.  FAIL_NOTFOUND: there is none.
 */
enum fail reports_find_submitter(struct node *n, struct arena *arena, struct view *out, struct failure *why);

/* Queues or posts each report, until *stop is set.  What an earlier call has sent, on any node, is not sent again
 * within a week.  FAIL_LATER: a recipient's DNS or web server failed.  Any other failure is this node's. */
enum fail reports_send(struct node *n, const struct report_counts *c, struct view submitter, const atomic_bool *stop,
		       struct failure *why);

#endif
