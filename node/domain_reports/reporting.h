/* node/domain_reports/reporting.h - counts DMARC and TLS results for outgoing reports, and runs the job that saves the
 * counts, sends the reports and expires those received (docs/reports.md).  Nothing is counted or sent unless the
 * configuration switches that kind on. */
#ifndef NODE_DOMAIN_REPORTS_REPORTING_H
#define NODE_DOMAIN_REPORTS_REPORTING_H

#include "lib/mailauth/auth_results.h"
#include "node/node_state.h"
#include "reports/report.h"

/* These limits are ours. */
#define REPORTING_SAVE_S      300          /* between two saves of the counts: what a crash can lose */
#define REPORTING_UNSAVED_MAX (256u << 10) /* bytes of one period's counts in memory; saved at half of that */
#define REPORTING_DAY_MAX     (16u << 20)  /* bytes of one kind that a node saves a day */

struct reporting;

/* Adds the job.  It saves the counts when it is stopped, for which the workers must still run. */
struct reporting *reporting_start(struct node *n);
/* Call after scheduler_stop, once no thread uses it. */
void reporting_destroy(struct reporting **r);
/* Returns why this node cannot save counts or send reports; the class is FAIL_NONE if it can. */
void reporting_status(struct reporting *r, struct failure *out);

/* True if this node counts DMARC results, for which it needs their detail. */
bool reporting_counts_dmarc(struct reporting *r);
/* Counts a message from the client at `address`, if its From domain asks for reports.  Does not block. */
void reporting_count_dmarc(struct reporting *r, struct view address, struct view message,
			   const struct auth_results *results, const struct dmarc_detail *detail);
/* Counts an outbound session with an MX host of the row's domain.  Any thread; does not block. */
void reporting_count_tls(struct reporting *r, const struct report_row *row);

#endif
