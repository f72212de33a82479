#include "lib/base/calendar.h"

#include <assert.h>

#include <stdio.h>
#include <time.h>

#include "lib/base/banned.h"

#define MONTHS   12
#define WEEKDAYS 7

static const char *const months[MONTHS] = { "Jan", "Feb", "Mar", "Apr", "May", "Jun",
					    "Jul", "Aug", "Sep", "Oct", "Nov", "Dec" };
static const char *const weekdays[WEEKDAYS] = { "Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat" };

const char *calendar_month_name(int month)
{
	assert(month >= 0 && month < MONTHS);
	return months[month];
}

const char *calendar_weekday_name(int weekday)
{
	assert(weekday >= 0 && weekday < WEEKDAYS);
	return weekdays[weekday];
}

static int find(struct view text, const char *const *names, int n)
{
	for (int i = 0; i < n; i++)
		if (view_starts_nocase(text, view_str(names[i])))
			return i;
	return -1;
}

int calendar_find_month(struct view text)
{
	return find(text, months, MONTHS);
}

int calendar_find_weekday(struct view text)
{
	return find(text, weekdays, WEEKDAYS);
}

struct http_date calendar_http_date(int64_t time)
{
	struct http_date date;
	struct tm t = { 0 };

	(void)gmtime_r(&(time_t){ time }, &t);
	(void)snprintf(date.s, sizeof(date.s), "%s, %02d %s %04d %02d:%02d:%02d GMT", calendar_weekday_name(t.tm_wday),
		       t.tm_mday, calendar_month_name(t.tm_mon), t.tm_year + 1900, t.tm_hour, t.tm_min, t.tm_sec);
	return date;
}
