/* groupware/refresh.h - gives colleagues' copies of a meeting its current guests and answers, without mail (M6).
 *
 * A change of the organizer's copy leaves a line of due.h.  A server that holds the organizer's account then writes to
 * each colleague's, here or at a holder.  So many answers in a row cost one refresh.  Calls block. */
#ifndef GROUPWARE_REFRESH_H
#define GROUPWARE_REFRESH_H

#include "groupware/collection.h"
#include "ical/itip.h"

/* Has `op`, an OP_REPLACE that stores the organizer's copy, note if a refresh is due. */
void refresh_note_due(struct groupware_account *a, const struct ical_component *meeting,
		      const struct itip_outcome *outcome, uint64_t stamp, struct op *op);
/* Does the refreshes that are due, and adds to *n_copies.  Colleagues who cannot be reached now stay due.  Not for a
 * limited node. */
enum fail refresh_run(struct node_host *host, struct view user, size_t *n_copies, struct failure *why);
/* Begins to answer other nodes' calls.  Does not block. */
void refresh_serve(struct node_host *host);

#endif
