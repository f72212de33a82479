/* groupware/receive.h - applies scheduling messages to their recipient's calendars (RFC 6638 4).  Calls block. */
#ifndef GROUPWARE_RECEIVE_H
#define GROUPWARE_RECEIVE_H

#include "groupware/collection.h"
#include "ical/itip.h"

struct received_itip {
	struct view text; /* from itip_extract */
	uint64_t from;    /* ical_who of the address in From, which the caller has proved */
	enum itip_source source;
};

/* Returns the source of mail to a user.  `sender` is the key of the local user who sent it, or empty.  Only users of
 * its own domain can book a room. */
enum itip_source receive_source_of(const struct directory *d, struct view user, struct view sender);

/* Updates each event of the message in each calendar of the user that has it.  A new one enters the default calendar.
 * Repeating the call changes nothing.  FAIL_REFUSED: the message does not apply.  FAIL_NOTFOUND: it refreshes an
 * event that has not arrived.  FAIL_LOCKED: the account is sealed, and its keys are closed.  FAIL_FULL.  FAIL_LATER. */
enum fail receive_itip(struct node_host *host, struct view user, const struct received_itip *m, struct failure *why);
/* The same because the user says so, which stands in for the proof of the sender.  A new event enters `c`.  Sends
 * nothing.  Fails as edit_resource does; also with FAIL_REFUSED if the message is outdated, or does not apply. */
enum fail receive_confirmed(struct collection *c, struct view text, struct failure *why);

/* How one event of a message stands to the account's calendars. */
struct event_standing {
	struct view uid;
	enum itip_standing standing;
	const char *refusal;        /* why it can never apply; or NULL */
	struct view calendar, name; /* of the stored event; empty: there is none */
};
/* Calls each() for the events of a message, and changes nothing.  FAIL_REFUSED: it is malformed. */
enum fail receive_inspect(struct groupware_account *a, struct view text,
			  void (*each)(void *ctx, const struct event_standing *e), void *ctx, struct failure *why);

#endif
