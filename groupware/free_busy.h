/* groupware/free_busy.h - when a calendar, or a user, is busy (RFC 4791 7.10, RFC 6638 5).
 *
 * An event takes up time unless it is transparent or cancelled, or the calendar's owner has declined it.  Calls block.
 */
#ifndef GROUPWARE_FREE_BUSY_H
#define GROUPWARE_FREE_BUSY_H

#include "groupware/resource.h"

/* These limits are ours. */
#define FREE_BUSY_DAYS_MAX    3660u  /* of a range */
#define FREE_BUSY_PERIODS_MAX 50000u /* of an answer, before they are joined */

struct busy_period {
	struct ical_span span;
	bool is_tentative;
};

/* Sorted by start, cut to the range, and joined where periods of one kind meet. */
struct busy_periods {
	struct busy_period *at;
	size_t n;
};

/* Finds the busy time of one calendar.  FAIL_REFUSED: a limit above. */
enum fail free_busy_of_calendar(struct collection *c, struct ical_span range, struct arena *arena,
				struct busy_periods *out, struct failure *why);

struct free_busy_question {
	struct view user;    /* who asks, by key */
	struct view address; /* about whom, without "mailto:" */
	struct ical_span range;
	struct view masked_uid; /* of a meeting that does not count, because it is being planned; may be empty */
};

/* Finds the busy time in all calendars of a user, or of a group's members, except transparent ones, on this node or at
 * a holder.  The caller must have no account open for writing.  Any failure means "unknown", never "free":
 * FAIL_NOTFOUND: the address is not that of users in the domain of the user who asks.  FAIL_LOCKED: the account is
 * sealed.  FAIL_LATER: no holder answers.  FAIL_REFUSED: a limit above. */
enum fail free_busy_of_address(struct node_host *host, const struct free_busy_question *q, struct arena *arena,
			       struct busy_periods *out, struct failure *why);
/* Returns the request status for its result (RFC 5546 3.6): "2.0;Success". */
const char *free_busy_status(enum fail result);

/* Returns a VCALENDAR with one VFREEBUSY.  `request`, a VFREEBUSY, and one of its ATTENDEE lines make it a REPLY to
 * that request (RFC 5546 3.3.3); both are NULL for a free-busy-query. */
struct view free_busy_write(struct busy_periods busy, struct ical_span range, int64_t now,
			    const struct ical_component *request, const struct ical_line *attendee,
			    struct arena *arena);

/* Begins to answer other nodes' questions.  Does not block. */
void free_busy_serve(struct node_host *host);

#endif
