/* ical/itip.h - scheduling messages (RFC 5546), as a CalDAV server sends and applies them (RFC 6638).
 *
 * (T1) A message counts only from the party that it speaks for: a REPLY from its attendee, a REQUEST or a CANCEL from
 *      the organizer of the stored event.  The caller has proved the sender.
 * (T2) A message counts only if it is newer, by SEQUENCE and DTSTAMP, than the last one from that party.
 * (T3) Nothing is sent about an event that is over: clients upload old calendars like any other change.
 *
 * Calls may block (occurrences.h, zones.h). */
#ifndef ICAL_ITIP_H
#define ICAL_ITIP_H

#include "ical/version.h"

/* These limits are ours. */
#define ITIP_ATTENDEES_MAX 500u
#define ITIP_MESSAGES_MAX  64u  /* for one change; attendees of the same occurrences share one */
#define ITIP_INSTANCES_MAX 200u /* of a message that is applied one instance at a time */

/* The owner of the calendar. */
struct itip_party {
	bool (*is_own)(void *ctx, struct view address);
	void *ctx;
	bool is_room; /* its answer is never taken from the organizer, and every meeting takes up its time */
};

/* These return an instance's ATTENDEE line for an address, or for the party; or NULL. */
struct ical_line *itip_find_attendee(const struct ical_component *instance, struct view address);
struct ical_line *itip_find_own(const struct ical_component *instance, const struct itip_party *party);
bool itip_is_organizer(const struct ical_component *instance, const struct itip_party *party);
/* Returns an ATTENDEE's PARTSTAT, or its default. */
struct view itip_answer(const struct ical_line *attendee);
bool itip_is_cancelled(const struct ical_component *instance);

/* Sending. --------------------------------------------------------------------------------------------------------- */

enum itip_kind { ITIP_INVITATION, ITIP_UPDATE, ITIP_CANCELLATION, ITIP_REPLY };

struct itip_message {
	enum itip_kind kind;
	struct view from;
	struct view *to;
	size_t n_to;
	struct view answer;              /* of a reply: the PARTSTAT */
	struct ical_component *calendar; /* with its METHOD */
	struct itip_message *next;
};

struct itip_change {
	struct ical_component *before, *after; /* either may be NULL; `after` may be edited */
	struct itip_party party;
	int64_t time;      /* of the change, which becomes DTSTAMP; it never goes back, so it may be after `now` */
	int64_t now;       /* decides whether the meeting is over */
	bool is_merged;    /* `after` combines concurrent changes, so all attendees need it, with a higher SEQUENCE */
	bool only_cancels; /* only those are told whom `after` does not invite at all */

	struct itip_message *messages; /* the results */
	bool is_edited;                /* SEQUENCE was raised, or answers were reset */
};

/* True if two versions of a meeting have the same attendees, and do not differ in what those are told. */
bool itip_tells_the_same(struct ical_component *a, struct ical_component *b, struct arena *arena);
/* Finds the messages that a change calls for.  FAIL_REFUSED: it exceeds a limit above. */
enum fail itip_plan(struct itip_change *c, struct arena *arena, struct failure *why);
/* Appends the body of a mail for the message (RFC 6047), whose type is ITIP_MAIL_TYPE; and returns its subject. */
struct view itip_put_mail(const struct itip_message *m, struct arena *arena, struct buf *out);
#define ITIP_BOUNDARY  "=_itip"
#define ITIP_MAIL_TYPE "multipart/alternative; boundary=\"" ITIP_BOUNDARY "\""

/* Receiving. ------------------------------------------------------------------------------------------------------- */

/* False if the mail certainly has no scheduling message.  Takes about a millisecond per megabyte. */
bool itip_may_be_in(struct view mail);
/* Finds a mail's scheduling message.  A node has a helper do that.  FAIL_NOTFOUND: there is none, or it is malformed.
 * FAIL_LATER: no helper is available. */
enum fail itip_extract(struct view mail, struct arena *arena, struct ical_resource *out, struct failure *why);

struct itip_arrival {
	struct ical_component *message;
	struct view from;
	const struct version *stored; /* NULL: the party has no such event */
	struct itip_party party;

	struct ical_component *result; /* what is to be stored */
	struct version_map heard;      /* … with it */
};

/* Applies a message.  FAIL_REFUSED: it changes nothing, for the reason in `why`.  FAIL_LATER: no helper is available.
 */
enum fail itip_apply(struct itip_arrival *a, struct arena *arena, struct failure *why);

#endif
