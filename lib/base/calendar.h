/* lib/base/calendar.h - the English abbreviations of months and weekdays that mail and HTTP use, in any locale. */
#ifndef LIB_BASE_CALENDAR_H
#define LIB_BASE_CALENDAR_H

#include "lib/base/view.h"

/* Return "Jan" for month 0 and "Sun" for weekday 0, as struct tm counts. */
const char *calendar_month_name(int month);
const char *calendar_weekday_name(int weekday);

/* Return the number of the month or weekday whose abbreviation begins `text`, in any case; -1 if there is none. */
int calendar_find_month(struct view text);
int calendar_find_weekday(struct view text);

/* Returns "Sun, 06 Nov 1994 08:49:37 GMT" for a Unix time (RFC 9110 5.6.7). */
struct http_date {
	char s[64];
} calendar_http_date(int64_t time);

#endif
