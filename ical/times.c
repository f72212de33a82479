#include "ical/times.h"

#include <time.h>

#include "lib/base/banned.h"

#define DURATION_NUMBER_MAX 100000000u /* ours */

static bool read_digits(struct view text, size_t at, size_t len, unsigned min, unsigned max, int *out)
{
	uint64_t n;

	if (at + len > text.len || !view_decimal(view_sub(text, at, len), max, &n) || n < min)
		return false;
	*out = (int)n;
	return true;
}

/* Counts from March, so that the leap day is the last of its year. */
static int64_t days_since_1970(int year, int month, int day)
{
	const int64_t y = year + 400 - (month <= 2), m = (month + 9) % 12;

	return y * 365 + y / 4 - y / 100 + y / 400 + (153 * m + 2) / 5 + day - 1 - 719468 - 146097;
}

bool ical_time_parse(struct view value, struct ical_time *out)
{
	int year, month, day, hour = 0, minute = 0, second = 0;

	value = view_trim(value);
	if (!read_digits(value, 0, 4, 0, 9999, &year) || !read_digits(value, 4, 2, 1, 12, &month) ||
	    !read_digits(value, 6, 2, 1, 31, &day))
		return false;
	if (value.len > 8 &&
	    (ascii_upper(value.at[8]) != 'T' || !read_digits(value, 9, 2, 0, 24, &hour) ||
	     !read_digits(value, 11, 2, 0, 59, &minute) || !read_digits(value, 13, 2, 0, 60, &second) ||
	     (value.len > 15 && !ical_is(view_from(value, 15), "Z"))))
		return false;
	*out = (struct ical_time){
		.wall = days_since_1970(year, month, day) * ICAL_DAY_S + (hour * 60 + minute) * 60 + second,
		.is_date = value.len == 8,
		.is_utc = value.len == 16,
	};
	return true;
}

bool ical_time_of_line(const struct ical_line *l, struct view value, struct ical_time *out)
{
	if (!ical_time_parse(value, out))
		return false;
	if (!out->is_date && !out->is_utc)
		out->zone = ical_param(l, "TZID");
	return true;
}

bool ical_time_of(const struct ical_component *c, const char *name, struct ical_time *out)
{
	const struct ical_line *l = ical_find(c, name);

	return l && ical_time_of_line(l, l->value, out);
}

bool ical_start_of(const struct ical_component *c, struct ical_time *out)
{
	return ical_time_of(c, "DTSTART", out) || ical_time_of(c, "DUE", out);
}

struct ical_time ical_id_like(struct ical_time id, const struct ical_time *start)
{
	if (start->is_date)
		return (struct ical_time){ ical_midnight(id.wall + (id.is_utc ? ICAL_DAY_S / 2 - 1 : 0)),
					   .is_date = true };
	if (id.is_utc || id.zone.len > 0)
		return id;
	id.wall += id.is_date ? start->wall - ical_midnight(start->wall) : 0;
	return (struct ical_time){ id.wall, .is_utc = start->is_utc, .zone = start->zone };
}

struct view ical_time_write(struct ical_time t, struct arena *arena)
{
	const int64_t first = days_since_1970(0, 1, 1) * ICAL_DAY_S,
		      last = days_since_1970(10000, 1, 1) * ICAL_DAY_S - 1;
	const time_t wall = t.wall < first ? first : t.wall > last ? last : t.wall;
	struct tm tm = { 0 };
	char text[80];

	(void)gmtime_r(&wall, &tm);
	(void)snprintf(text, sizeof(text), "%04d%02d%02dT%02d%02d%02dZ", tm.tm_year + 1900, tm.tm_mon + 1, tm.tm_mday,
		       tm.tm_hour, tm.tm_min, tm.tm_sec);
	return arena_copy(arena, view_of(text, t.is_date ? 8 : t.is_utc ? 16 : 15));
}

bool ical_duration_parse(struct view value, struct ical_duration *out)
{
	const int sign = view_starts(value, VIEW("-")) ? -1 : 1;
	struct ical_duration d = { 0 };

	value = view_from(view_trim(value), sign < 0 || view_starts(value, VIEW("+")));
	if (!view_starts_nocase(value, VIEW("P")))
		return false;
	for (value = view_from(value, 1); value.len > 0;) {
		size_t digits = 0;
		uint64_t n = 0;
		uint8_t unit;

		while (digits < value.len && ascii_is_digit(value.at[digits]))
			digits++;
		unit = digits < value.len ? ascii_upper(value.at[digits]) : '?';
		if (!strchr("TWDHMS", unit) ||
		    (unit != 'T' && !view_decimal(view_sub(value, 0, digits), DURATION_NUMBER_MAX, &n)))
			return false;
		d.days += (int64_t)n * (unit == 'W' ? 7 : unit == 'D');
		d.seconds += (int64_t)n * (unit == 'H' ? 3600 : unit == 'M' ? 60 : unit == 'S');
		if (d.days * ICAL_DAY_S + d.seconds > ICAL_TIME_MAX)
			return false;
		value = view_from(value, digits + 1);
	}
	*out = (struct ical_duration){ sign * d.days, sign * d.seconds };
	return true;
}

struct view ical_rule_part(struct view rule, const char *name)
{
	while (rule.len > 0) {
		struct view value = view_cut(&rule, ';');

		if (ical_is(view_trim(view_cut(&value, '=')), name))
			return value;
	}
	return VIEW_NONE;
}
