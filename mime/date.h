/* mime/date.h - parses the Date header field (RFC 5322 3.3 and 4.3) and its nonstandard variants. */
#ifndef MIME_DATE_H
#define MIME_DATE_H

#include "lib/base/view.h"

/* Returns midnight of the date in a raw field value, in seconds since 1970, ignoring the time zone (RFC 9051 6.4.4
 * SENTON).  INT64_MIN: there is no date. */
int64_t date_written(struct view value);

/* Returns the instant in a raw field value, in seconds since 1970, as SORT compares it: an invalid time is 00:00, an
 * invalid zone is UTC (RFC 5256 2.2).  INT64_MIN: there is no date. */
int64_t date_instant(struct view value);
/* Like date_instant; also returns the zone, in seconds east of UTC. */
int64_t date_instant_zone(struct view value, int64_t *zone_s);

/* Like date_instant, for a date that a mail store has written, such as "Thu Nov 29 22:33:52 CET 2001 +0100" in an mbox.
 * The zone may be any word after the time; without a known zone, the time is local.  INT64_MIN: there is no date since
 * 1900, or no time. */
int64_t date_instant_local(struct view value);

#endif
