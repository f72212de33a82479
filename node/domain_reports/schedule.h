/* node/domain_reports/schedule.h - decides when, and on which node, the reports of a day are sent.  Internal to this
 * module.
 *
 * (S1) A day's reports are due REPORTS_DELAY_S after its end, if all full nodes are linked and synchronized: by then
 *      each has saved its counts.  A majority waits REPORTS_MAJORITY_S for the others, and a minority
 *      REPORTS_MINORITY_S, so one side of a shorter partition sends.  Half of the nodes are a majority if the lowest id
 *      is among them.
 * (S2) Linked nodes take turns by id, REPORTS_TURN_S apart.  So the first sends, unless it has reports switched off.
 * (S3) The record `sent` ends a period on all nodes.  Counts that arrive after it are discarded.  That record expires,
 *      so a day older than REPORTS_DAYS_MAX is never sent.
 * (S4) A round that a crash or a failed DNS query cuts short is repeated; send.h sends nothing twice.  If both sides of
 *      a long partition send, their reports have the same id. */
#ifndef NODE_DOMAIN_REPORTS_SCHEDULE_H
#define NODE_DOMAIN_REPORTS_SCHEDULE_H

#include "node/domain_reports/counts.h"

#define REPORTS_DELAY_S    3600 /* RFC 8460 4.1 asks for a delay; the values are ours */
#define REPORTS_MAJORITY_S (12 * 3600)
#define REPORTS_MINORITY_S (72 * 3600)
#define REPORTS_DAYS_MAX   6
#define REPORTS_TURN_S     900

/* Zero it, and set the first two. */
struct report_schedule {
	struct node *node;
	const atomic_bool *stop;
	struct report_round {
		bool is_due;
		int64_t day;
		int64_t since_ms, retry_ms; /* steady */
		struct failure failure;     /* why this node could not send; FAIL_NONE: it could */
	} rounds[REPORT_KINDS];
};

/* Sends the reports of that kind for the oldest day that is due, if it is this node's turn.  Blocks. */
void schedule_send_due(struct report_schedule *s, enum report_kind kind);

#endif
