/* Reads words and numbers from left to right until it has a day, a month and a year.  Everything else (weekday, time,
 * zone, comments) is skipped, so it may be malformed.  The month may be a number: 2001-12-13, 13.12.2001. */
#include "mime/date.h"

#include <time.h>

#include "lib/base/calendar.h"

#include "lib/base/banned.h"
#include "mime/field.h"

#define DATE_LEN_MAX 256u /* bytes examined; ours */
#define NUMBERS      3u
#define YEAR_1900_S  INT64_C(-2208988800)

struct number {
	uint64_t value;
	size_t digits;
};

struct reader {
	struct view v;
	struct number numbers[NUMBERS];
	unsigned n;
	unsigned month; /* from 1, if given by name */
};

static size_t count_digits(struct view v)
{
	size_t n = 0;

	while (n < v.len && ascii_is_digit(v.at[n]))
		n++;
	return n;
}

static bool is_letter(uint8_t c)
{
	return ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z';
}

/* "Dec", "december"; or "GMT-0700", as JavaScript writes a zone */
static void read_word(struct reader *r)
{
	size_t len = 0;

	if (view_starts(r->v, VIEW("GMT-"))) {
		r->v = view_from(r->v, strlen("GMT-"));
		r->v = view_from(r->v, count_digits(r->v));
		return;
	}
	if (!r->month)
		r->month = (unsigned)(calendar_find_month(r->v) + 1);
	while (len < r->v.len && is_letter(r->v.at[len]))
		len++;
	r->v = view_from(r->v, len);
}

/* A number, or a time: "10:00:00.5" */
static void read_number(struct reader *r)
{
	size_t digits = count_digits(r->v), len = digits;
	struct number number = { .digits = digits };

	while (len < r->v.len &&
	       (ascii_is_digit(r->v.at[len]) || (len > digits && r->v.at[len] == '.') || r->v.at[len] == ':'))
		len++;
	if (len == digits && view_decimal(view_sub(r->v, 0, digits), UINT32_MAX, &number.value))
		r->numbers[r->n++] = number;
	r->v = view_from(r->v, len);
}

/* The character before decides whether a '-' joins ("13-Dec-01") or begins a zone (" -0700"). */
static void read_sign(struct reader *r, bool joins)
{
	bool zone = r->v.at[0] == '+' || (r->v.at[0] == '-' && !joins);

	r->v = view_from(r->v, 1);
	if (zone)
		r->v = view_from(r->v, count_digits(r->v));
}

static void read_all(struct reader *r)
{
	while (r->n < NUMBERS - (r->month > 0)) {
		size_t before = r->v.len;

		lex_skip(&r->v, NULL);
		if (r->v.len == 0)
			return;
		if (ascii_is_digit(r->v.at[0]))
			read_number(r);
		else if (is_letter(r->v.at[0]))
			read_word(r);
		else
			read_sign(r, r->n > 0 && r->v.len == before);
	}
}

/* Two-digit years mean 1950 to 2049, and three-digit years count from 1900 (RFC 5322 4.3).  19101 is 2001, from
 * programs that put "19" before the years since 1900. */
static int64_t full_year(struct number year)
{
	int64_t value = (int64_t)year.value;

	if (year.digits <= 2)
		return value + (value < 50 ? 2000 : 1900);
	if (year.digits == 3)
		return value + 1900;
	if (year.digits == 5 && value / 1000 == 19)
		return value % 1000 + 1900;
	return value;
}

static void swap(struct number *a, struct number *b)
{
	struct number kept = *a;

	*a = *b;
	*b = kept;
}

int64_t date_written(struct view value)
{
	struct reader r = { .v = view_sub(value, 0, DATE_LEN_MAX) };
	struct number *day = &r.numbers[0], *month = &r.numbers[1], *year = &r.numbers[2];
	struct tm tm = { 0 };
	int64_t full;

	read_all(&r);
	if (r.month) {
		*year = *month;
		*month = (struct number){ r.month, 2 };
	}
	if (r.n + (r.month > 0) < NUMBERS)
		return INT64_MIN;
	if (day->value > 31) /* the year comes first */
		swap(day, year);
	if (month->value > 12) /* 12/31/2001 */
		swap(day, month);
	full = full_year(*year);
	if (day->value < 1 || day->value > 31 || month->value < 1 || month->value > 12 || full > 9999)
		return INT64_MIN;
	tm.tm_mday = (int)day->value;
	tm.tm_mon = (int)month->value - 1;
	tm.tm_year = (int)(full - 1900);
	return timegm(&tm);
}

static struct view skip_time(struct view v)
{
	while (v.len && (ascii_is_digit(v.at[0]) || v.at[0] == ':'))
		v = view_from(v, 1);
	return v;
}

/* Parses "10:20" or "10:20:30", and advances `v` even if the time is invalid. */
static bool read_time(struct view *v, int64_t *seconds)
{
	static const unsigned worth[] = { 3600, 60, 1 }, below[] = { 24, 60, 61 };
	int64_t sum = 0;
	unsigned parts = 0;

	for (;;) {
		size_t digits = count_digits(*v);
		uint64_t n = 0;
		bool good = digits > 0 && digits <= 2 && view_decimal(view_sub(*v, 0, digits), below[parts] - 1, &n);

		*v = good ? view_from(*v, digits) : skip_time(*v);
		if (!good)
			return false;
		sum += (int64_t)n * worth[parts];
		if (++parts == 3 || v->len == 0 || v->at[0] != ':')
			break;
		*v = view_from(*v, 1);
	}
	*seconds = sum;
	return parts > 1;
}

/* Finds the first valid time, and advances `v` beyond it. */
static bool find_time(struct view *v, int64_t *seconds)
{
	for (lex_skip(v, NULL); v->len > 0; lex_skip(v, NULL))
		if (!ascii_is_digit(v->at[0]))
			*v = view_from(*v, 1);
		else if (read_time(v, seconds))
			return true;
	return false;
}

/* Reads "+0130", "-08:00" or "EST" (RFC 5322 4.3) as seconds east of UTC. */
static bool read_zone(struct view v, int64_t *zone_s)
{
	static const struct {
		const char *name;
		int hours;
	} zones[] = { { "UT", 0 },   { "GMT", 0 },  { "Z", 0 },    { "EDT", -4 }, { "EST", -5 }, { "CDT", -5 },
		      { "CST", -6 }, { "MDT", -6 }, { "MST", -7 }, { "PDT", -7 }, { "PST", -8 } };
	uint64_t hours, minutes;

	lex_skip(&v, NULL);
	for (size_t i = 0; i < sizeof(zones) / sizeof(*zones); i++)
		if (view_starts_nocase(v, view_str(zones[i].name))) {
			*zone_s = (int64_t)3600 * zones[i].hours;
			return true;
		}
	if (v.len < 5 || (v.at[0] != '+' && v.at[0] != '-'))
		return false;
	if (!view_decimal(view_sub(v, 1, 2), 99, &hours) ||
	    !view_decimal(view_sub(v, v.at[3] == ':' ? 4 : 3, 2), 59, &minutes))
		return false;
	*zone_s = (int64_t)(hours * 3600 + minutes * 60) * (v.at[0] == '-' ? -1 : 1);
	return true;
}

int64_t date_instant_zone(struct view value, int64_t *zone_s)
{
	int64_t midnight = date_written(value), seconds;
	struct view v = view_sub(value, 0, DATE_LEN_MAX);

	*zone_s = 0;
	if (midnight == INT64_MIN || !find_time(&v, &seconds))
		return midnight;
	(void)read_zone(v, zone_s);
	return midnight + seconds - *zone_s;
}

int64_t date_instant(struct view value)
{
	int64_t zone_s;

	return date_instant_zone(value, &zone_s);
}

int64_t date_instant_local(struct view value)
{
	int64_t midnight = date_written(value), seconds, zone_s;
	struct view v = view_sub(value, 0, DATE_LEN_MAX);
	struct tm tm;

	if (midnight < YEAR_1900_S || !find_time(&v, &seconds))
		return INT64_MIN;
	for (lex_skip(&v, NULL); v.len > 0; lex_skip(&v, NULL)) {
		const struct view word = view_cut(&v, ' ');

		if ((view_starts(word, VIEW("GMT")) && read_zone(view_from(word, strlen("GMT")), &zone_s)) ||
		    read_zone(word, &zone_s))
			return midnight + seconds - zone_s;
	}
	(void)gmtime_r(&(time_t){ midnight + seconds }, &tm);
	tm.tm_isdst = -1;
	return mktime(&tm);
}
