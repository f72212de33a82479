/* node/domain_reports/origin.h - tells the rows of a received report that are about our own mail from forwards and
 * forgeries (docs/reference/reports.md, "Whose mail it is").  Internal to this module. */
#ifndef NODE_DOMAIN_REPORTS_ORIGIN_H
#define NODE_DOMAIN_REPORTS_ORIGIN_H

#include "lib/net/dns.h"
#include "node/node_state.h"
#include "reports/report.h"

/* Sets REPORT_ORIGIN in all rows of a report about our domain `domain`.  Blocks on the disk, and waits for the DNS. */
enum fail origin_judge_rows(struct node *n, const struct dns_source *dns, struct view domain, struct report *r,
			    struct failure *why);

#endif
