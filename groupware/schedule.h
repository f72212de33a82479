/* groupware/schedule.h - sends the scheduling messages that a change of a calendar calls for (RFC 6638 3.2). */
#ifndef GROUPWARE_SCHEDULE_H
#define GROUPWARE_SCHEDULE_H

#include "groupware/resource.h"
#include "ical/itip.h"

/* Returns the account's owner, with all of their addresses. */
struct itip_party schedule_party(struct groupware_account *a);

struct schedule_change {
	const struct version *before; /* may be NULL */
	struct ical_component *after; /* may be NULL; it may be edited or replaced */
	uint64_t stamp;               /* of the change */
	bool is_merged, only_cancels; /* as in struct itip_change; every node writes the same mail for a merge */
	bool is_edited;               /* the result */
};

/* Adds the queue entries of the messages to `op`, an OP_REPLACE for the calendar (op_add_record).  FAIL_REFUSED or
 * FAIL_LATER: the user may not send them, or not now. */
enum fail schedule_add_messages(struct collection *c, struct schedule_change *change, struct op *op,
				struct arena *arena, struct failure *why);
/* After a client has stored a new meeting in `c`: removes the copy that was delivered to another calendar, unless the
 * user has answered there.  A failure is logged. */
void schedule_remove_delivered(struct collection *c, struct ical_component *stored, struct arena *arena);

/* A mail for node_host.prepare_mail.  FAIL_REFUSED: a limit, or a content filter.  FAIL_LATER. */
struct prepared_mail {
	struct view user, from; /* the key, and an address of that user */
	const struct view *to;
	size_t n_to;
	struct view text, id;  /* the message, and its id in the queue */
	bool is_from_any_node; /* other nodes may queue it too, so this one does not claim it */
	struct op *op;         /* the OP_REPLACE that gets the records */
};

#endif
