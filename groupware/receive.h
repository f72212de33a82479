/* groupware/receive.h - applies a scheduling message that has arrived by mail to its recipient's calendars (RFC 6638
 * 4). Blocks. */
#ifndef GROUPWARE_RECEIVE_H
#define GROUPWARE_RECEIVE_H

#include "groupware/collection.h"

struct received_itip {
	struct view text;   /* from itip_extract */
	struct view from;   /* the address in From, which the caller has proved */
	struct view sender; /* the key of the local user who sent it; empty: it is from outside */
};

/* Updates the event in each calendar of the user that has it.  A new invitation enters the default calendar only if it
 * is from a local user; that of a room, only from its own domain.  Repeating the call changes nothing.
 * FAIL_REFUSED: the message does not apply.  FAIL_LOCKED: the account is sealed, and its keys are closed.  FAIL_FULL.
 * FAIL_LATER. */
enum fail receive_itip(struct node_host *host, struct view user, const struct received_itip *m, struct failure *why);
/* Applies a message to one calendar because the user says so, which stands in for the proof of its sender.  Sends
 * nothing.  Fails as edit_resource does; also with FAIL_REFUSED if the message does not apply. */
enum fail receive_confirmed(struct collection *c, const struct ical_resource *message, struct failure *why);

#endif
