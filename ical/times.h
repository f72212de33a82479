/* ical/times.h - dates, times and durations as iCalendar writes them (RFC 5545 3.3), without regard to time zones.
 * Times are in seconds since 1970.  Nothing here blocks. */
#ifndef ICAL_TIMES_H
#define ICAL_TIMES_H

#include "ical/lines.h"

#define ICAL_DAY_S    86400
#define ICAL_SLACK_S  (2 * ICAL_DAY_S)      /* more than any two zones differ */
#define ICAL_TIME_MIN (-(INT64_C(1) << 38)) /* before the year 0 */
#define ICAL_TIME_MAX (INT64_C(1) << 38)    /* after the year 9999 */

struct ical_time {
	int64_t wall; /* what the clock shows, as if that were UTC */
	bool is_date, is_utc;
	struct view zone; /* the TZID; if there is none and it is not in UTC, the time is floating */
};

static inline int64_t ical_midnight(int64_t wall)
{
	return wall - ((wall % ICAL_DAY_S) + ICAL_DAY_S) % ICAL_DAY_S;
}

/* Parses "20270104", "20270104T090000" or "20270104T090000Z". */
bool ical_time_parse(struct view value, struct ical_time *out);
/* The same for one of a line's values, with the line's zone. */
bool ical_time_of_line(const struct ical_line *l, struct view value, struct ical_time *out);
/* The same for a component's first line with that name.  False also if there is none. */
bool ical_time_of(const struct ical_component *c, const char *name, struct ical_time *out);
/* The same for its DTSTART, or else its DUE. */
bool ical_start_of(const struct ical_component *c, struct ical_time *out);
/* Returns a RECURRENCE-ID or an EXDATE as the series with that start means it.  Outlook, for one, names a day of an
 * all-day series by its midnight. */
struct ical_time ical_id_like(struct ical_time id, const struct ical_time *start);
/* Returns such a value.  The zone is not part of it. */
struct view ical_time_write(struct ical_time t, struct arena *arena);

static inline struct view ical_utc_write(int64_t time, struct arena *arena)
{
	return ical_time_write((struct ical_time){ .wall = time, .is_utc = true }, arena);
}

/* A day is not always 24 hours, so days are counted apart. */
struct ical_duration {
	int64_t days, seconds;
};
/* Parses "P1DT2H". */
bool ical_duration_parse(struct view value, struct ical_duration *out);

/* Returns a part of a recurrence rule: "WEEKLY" for "FREQ".  VIEW_NONE if it has none. */
struct view ical_rule_part(struct view rule, const char *name);

struct ical_span {
	int64_t from, to;
};

/* True if something that lasts for `s`, possibly no time at all, is in the range (RFC 4791 9.9). */
static inline bool ical_overlaps(struct ical_span s, struct ical_span range)
{
	return s.from < range.to && (s.to > s.from ? s.to > range.from : s.from >= range.from);
}

#endif
