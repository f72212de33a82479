/* node/jobs/maintenance.h - background tasks on accounts: quota warnings (quota_notice.h), making room (make_room.h)
 * and mail expiry (mailbox/expiry.h).
 *
 * A job visits each user once a day, more often if mail expires in less than 30 days, and soon after a change that
 * crosses the quota warning threshold.  The node that assigns UIDs in the user's INBOX acts; other nodes act only on
 * what it has left undone for a day.  So normally one node does the work, without coordination.  If two do, their
 * changes merge.
 *
 * The same job saves the clock record (clock_record.h) and the account index
 * (replicate/cluster/account_index.h). */
#ifndef NODE_JOBS_MAINTENANCE_H
#define NODE_JOBS_MAINTENANCE_H

#include "mailbox/mailbox.h"
#include "node/node_state.h"

struct upkeep;

/* Adds the job, and that of lost_bodies.h.  Blocks while it saves the clock record. */
struct upkeep *upkeep_start(struct node *n);
/* Reports the account's new state `h`, and schedules a visit if one is due.  On the user's worker; does not block. */
void upkeep_look(struct upkeep *u, struct view user, struct home *h, struct source *s);
/* Call when `expire` or the directory may have changed.  Any thread; does not block. */
void upkeep_wake(struct upkeep *u);
/* Call after scheduler_stop, once no thread uses `u`. */
void upkeep_destroy(struct upkeep **u);

#endif
