/* groupware/schedule_mail.h - turns scheduling messages into queue entries.  Calls block.
 *
 * The mail about a merge follows from the message and its stamp alone, and so does its queue id.  So nodes that write
 * back the same merge write the same entry. */
#ifndef GROUPWARE_SCHEDULE_MAIL_H
#define GROUPWARE_SCHEDULE_MAIL_H

#include "groupware/schedule.h"

struct mailing {
	struct groupware_account *account;
	const struct version *before; /* may be NULL */
	struct ical_component *after; /* gets the statuses of those who are not reached; may be NULL */
	uint64_t stamp;
	bool is_from_any_node;
	struct op *op;
	struct arena *arena;

	struct view unsent; /* the result, as in struct schedule_change */
};

/* FAIL_LATER.  FAIL_REFUSED only if the node itself acts, as for a room, and so has nobody to tell. */
enum fail schedule_add_mail(struct mailing *m, const struct itip_outcome *outcome, struct failure *why);

#endif
