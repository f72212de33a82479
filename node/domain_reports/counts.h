/* node/domain_reports/counts.h - the counts from which outgoing reports are made: in memory, and in the table
 * `.report-counts` (docs/internals/format.md, "Reports").  Internal to this module.
 *
 * A node saves what it has counted since its last save as a new record.  Records never change and no two nodes write
 * the same one, so neither a merge nor a restore counts anything twice. */
#ifndef NODE_DOMAIN_REPORTS_COUNTS_H
#define NODE_DOMAIN_REPORTS_COUNTS_H

#include "mailbox/table.h"
#include "node/node_state.h"
#include "reports/report.h"

#define COUNTS_TABLE VIEW(".report-counts")

/* What one round of reports covers. */
struct report_period {
	int64_t day; /* since 1970, in UTC */
	enum report_kind kind;
};

/* The counts of a period, as one report for each domain.  Zero it, and set `period`. */
struct report_counts {
	struct report_period period;
	struct counted_domain *domains;
	size_t bytes; /* about those of the record that would hold them */
};

void counts_finish(struct report_counts *c);
/* Adds the row to the domain's report.  Returns by how much `bytes` has grown. */
size_t counts_add(struct report_counts *c, struct view domain, const struct report_row *row);
/* Returns the report after `r`, or the first if `r` is NULL; NULL at the end. */
struct report *counts_next(const struct report_counts *c, struct report *r);

/* Saves the counts as a new record.  Blocks. */
enum fail counts_save(struct node *n, const struct report_counts *c, struct failure *why);
/* Adds the counts of a record; a record without counts adds nothing. */
void counts_load(struct report_counts *c, const struct record *r);

/* Appends the beginning of the names of a period's records. */
void counts_put_prefix(struct report_period p, struct buf *name);
/* Parses a record's name; *rest is what follows the prefix. */
bool counts_read_name(struct view name, struct report_period *period, struct view *rest);

#endif
