/* reports/stored.h - received reports as records of the system account (docs/internals/format.md, "Reports").
 *
 * A record's name follows from the report alone, so a report that arrives twice, or at two nodes, is stored once. Reads
 * block as the source does. */
#ifndef REPORTS_STORED_H
#define REPORTS_STORED_H

#include "mailbox/table.h"
#include "reports/report.h"

#define REPORTS_TABLE          VIEW(".reports")
#define REPORTS_KEEP_S         (30 * REPORT_DAY_S) /* from the arrival; ours, as are these: */
#define REPORTS_REPORTER_MAX   2000u               /* of one reporter */
#define REPORTS_DOMAIN_MAX     250u                /* of one reporter about one domain */
#define REPORT_STORED_ROWS_MAX 32768u              /* bytes of one report's rows; the rest are summed by result */

struct stored_report {
	enum report_kind kind;
	struct view domain;   /* ours; the report may be about a subdomain */
	struct view reporter; /* the authenticated domain that sent it */
	struct view organization, id;
	int64_t begin_s, end_s;
	const struct record *record; /* lent */
};

/* Appends the record's name, and the edits (mailbox/table.h) that create it.  They fail with FAIL_EXISTS if it exists.
 */
void stored_report_put(const struct report *r, struct view domain, struct view reporter, struct buf *name,
		       struct buf *edits);
/* Checks that the record `name` can be added.  FAIL_EXISTS: it is there.  FAIL_FULL: a limit is reached. */
enum fail stored_reports_admit(const struct home *h, struct source *s, struct view name, struct failure *why);

struct stored_filter {
	struct view domain; /* empty: any */
	int64_t since_s;    /* the report's period ends on that day or later */
};
/* True if the record `name` matches the filter; for home_find_records. */
bool stored_filter_admits(void *filter, struct view name);
/* Parses a record; `out` borrows from it.  False: it is not a report that this version knows. */
bool stored_report_read(const struct record *r, struct stored_report *out);
/* Returns the rows one by one; *at begins at 0.  False: there is none left. */
bool stored_report_next_row(const struct stored_report *r, size_t *at, struct report_row *out);

#endif
