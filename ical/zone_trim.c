/* ical/zone_trim.c - writes the zones of an outgoing message for the weakest reader (zones.h).
 *
 * Outlook reads only the STANDARD and the DAYLIGHT that begin last, and takes them for yearly rules (MS-OXCICAL
 * 2.1.3.1.1.19).  So a zone becomes the first of these that gives the same offsets throughout the calendar's times:
 *
 *     two rules without an end, such as "the last Sunday of March";
 *     one offset;
 *     those of its observances that are in effect at some point.
 *
 * The zone may be a client's, and libical must not parse that in a node.  So its rules are evaluated here; a zone with
 * a rule of an unusual form stays as it is. */
#include <stdlib.h>
#include <time.h>

#include "ical/resource.h"
#include "ical/zones.h"
#include "lib/base/array.h"

#include "lib/base/banned.h"

#define YEAR_S    (INT64_C(366) * ICAL_DAY_S)
#define LAST_YEAR 2200  /* up to which rules are compared, as they are evaluated (recurrence.c) */
#define CYCLE     28    /* years in which a yearly rule matches at least once */
#define STEPS_MAX 8192u /* years of all rules of a zone, and its single dates; ours */
#define LAST_WEEK (-1)
#define ANY_DAY   (-1)

static const char *const weekdays[] = { "SU", "MO", "TU", "WE", "TH", "FR", "SA" };

/* A day in each year. */
struct yearly_rule {
	int month;          /* from 0 */
	int weekday, week;  /* ANY_DAY, or from Sunday; 0 for any week, negative from the month's end */
	uint64_t monthdays; /* a bit for each day; 0: any */
	int64_t time_s;     /* since midnight, before the change */
};

struct zone_change {
	int64_t utc;
	int32_t from_s, to_s; /* the offsets */
	const struct ical_component *observance;
};

struct zone_changes {
	struct zone_change *at;
	size_t n, capacity;
	unsigned n_steps;
};

static struct tm split_time(int64_t wall)
{
	struct tm tm = { 0 };

	(void)gmtime_r(&(time_t){ wall }, &tm);
	return tm;
}

static int year_of(int64_t wall)
{
	const int year = split_time(wall).tm_year + 1900;

	return year < LAST_YEAR ? year : LAST_YEAR;
}

static int64_t first_of(int year, int month)
{
	return timegm(&(struct tm){ .tm_year = year - 1900, .tm_mon = month, .tm_mday = 1 });
}

/* Rules. ----------------------------------------------------------------------------------------------------------- */

/* Finds the wall time at which the rule first matches in that year.  False: it does not. */
static bool find_onset(const struct yearly_rule *r, int year, int64_t *out)
{
	const int64_t first = first_of(year, r->month);
	const int n_days = (int)((first_of(year, r->month + 1) - first) / ICAL_DAY_S);
	const int first_weekday = split_time(first).tm_wday;

	for (int day = 0; day < n_days; day++) {
		const bool has_weekday = r->weekday == ANY_DAY || (first_weekday + day) % 7 == r->weekday;
		const bool has_week =
			r->week == 0 || r->week == day / 7 + 1 || r->week == -((n_days - 1 - day) / 7 + 1);

		if (has_weekday && has_week && (r->monthdays == 0 || (r->monthdays >> (day + 1) & 1))) {
			*out = first + (int64_t)day * ICAL_DAY_S + r->time_s;
			return true;
		}
	}
	return false;
}

/* Reads "SU", "2SU" or "-1SU". */
static bool read_weekday(struct view text, struct yearly_rule *r)
{
	const bool is_from_end = view_starts(text, VIEW("-"));
	uint64_t week = 0;

	text = view_from(text, is_from_end || view_starts(text, VIEW("+")));
	if (text.len == 3 && !view_decimal(view_sub(text, 0, 1), 5, &week))
		return false;
	r->week = is_from_end ? -(int)week : (int)week;
	for (r->weekday = 0; r->weekday < 7; r->weekday++)
		if (ical_is(view_from(text, text.len == 3), weekdays[r->weekday]))
			return true;
	return false;
}

static bool read_monthdays(struct view text, struct yearly_rule *r)
{
	uint64_t day;

	while (text.len > 0) {
		if (!view_decimal(view_cut(&text, ','), 31, &day))
			return false;
		r->monthdays |= UINT64_C(1) << day;
	}
	return true;
}

static bool matches_once_a_year(const struct yearly_rule *r)
{
	const uint64_t days = r->monthdays;

	if (r->weekday == ANY_DAY)
		return (days & (days - 1)) == 0;
	return r->week != 0 || (days != 0 && (days & (days >> 7 | days >> 14 | days >> 21 | days >> 28)) == 0);
}

static bool read_rule(struct view text, int64_t start, struct yearly_rule *r)
{
	const struct tm tm = split_time(start);
	uint64_t month = (uint64_t)tm.tm_mon + 1;
	bool is_usual = ical_is(ical_rule_part(text, "FREQ"), "YEARLY");

	*r = (struct yearly_rule){ .weekday = ANY_DAY, .time_s = (tm.tm_hour * 60 + tm.tm_min) * 60 + tm.tm_sec };
	for (struct view rest = text; rest.len > 0 && is_usual;) {
		struct view value = view_cut(&rest, ';');
		const struct view name = view_cut(&value, '=');

		if (ical_is(name, "BYMONTH"))
			is_usual = view_decimal(value, 12, &month) && month > 0;
		else if (ical_is(name, "BYDAY"))
			is_usual = read_weekday(value, r) && ical_rule_part(text, "BYMONTH").at;
		else if (ical_is(name, "BYMONTHDAY"))
			is_usual = read_monthdays(value, r) && ical_rule_part(text, "BYMONTH").at;
		else
			is_usual = ical_is_any(name, "FREQ UNTIL WKST") ||
				   (ical_is(name, "INTERVAL") && ical_is(value, "1"));
	}
	r->month = (int)month - 1;
	if (r->weekday == ANY_DAY && r->monthdays == 0)
		r->monthdays = UINT64_C(1) << tm.tm_mday;
	return is_usual && matches_once_a_year(r);
}

/* Changes of the clocks. ------------------------------------------------------------------------------------------- */

/* Reads "+0100" or "-032656". */
static bool read_offset(struct view text, int32_t *out)
{
	uint64_t n;

	text = view_trim(text);
	if ((text.len != 5 && text.len != 7) || (text.at[0] != '+' && text.at[0] != '-') ||
	    !view_decimal(view_from(text, 1), 999999, &n))
		return false;
	n *= text.len == 5 ? 100 : 1;
	*out = (int32_t)(n / 10000 * 3600 + n / 100 % 100 * 60 + n % 100) * (text.at[0] == '-' ? -1 : 1);
	return true;
}

static void add_change(struct zone_changes *l, struct zone_change change, int64_t wall)
{
	change.utc = wall - change.from_s;
	ARRAY_RESERVE(l->at, l->n, l->capacity, 64);
	l->at[l->n++] = change;
}

/* Adds the rule's changes in the span, and the last ones before it. */
static bool add_rule(struct zone_changes *l, struct zone_change change, int64_t start, struct view text,
		     struct ical_span span)
{
	const struct view end = ical_rule_part(text, "UNTIL");
	struct ical_time until = { .wall = ICAL_TIME_MAX };
	struct yearly_rule rule;
	int64_t last, wall;
	int year;

	if (!read_rule(text, start, &rule) || (end.at && (!ical_time_parse(end, &until) || until.is_date)))
		return false;
	last = until.wall + (until.is_utc ? change.from_s : 0);
	year = year_of(last < span.from ? last : span.from) - CYCLE;
	year = year > year_of(start) ? year : year_of(start);
	for (const int last_year = year_of(last < span.to ? last : span.to); year <= last_year; year++) {
		if (++l->n_steps > STEPS_MAX)
			return false;
		if (find_onset(&rule, year, &wall) && wall > start && wall <= last)
			add_change(l, change, wall);
	}
	return true;
}

static bool add_observance(struct zone_changes *l, const struct ical_component *c, struct ical_span span)
{
	struct zone_change change = { .observance = c };
	struct ical_time start, date;

	if (!read_offset(ical_value(c, "TZOFFSETFROM"), &change.from_s) ||
	    !read_offset(ical_value(c, "TZOFFSETTO"), &change.to_s) || !ical_time_of(c, "DTSTART", &start) ||
	    start.is_utc)
		return false;
	add_change(l, change, start.wall);
	ICAL_EACH_NAMED(line, c, "RDATE")
		for (struct view rest = line->value; rest.len > 0;) {
			if (++l->n_steps > STEPS_MAX || !ical_time_parse(view_cut(&rest, ','), &date) || date.is_utc ||
			    date.is_date)
				return false;
			add_change(l, change, date.wall);
		}
	ICAL_EACH_NAMED(line, c, "RRULE")
		if (!add_rule(l, change, start.wall, line->value, span))
			return false;
	return true;
}

static int by_onset(const void *a, const void *b)
{
	const int64_t x = ((const struct zone_change *)a)->utc, y = ((const struct zone_change *)b)->utc;

	return (x > y) - (x < y);
}

/* Lists the change that is in effect when the span begins, and those that follow until a year after its end.  False:
 * the zone is not understood, or says nothing about that beginning. */
static bool list_changes(const struct ical_component *zone, struct ical_span span, struct zone_changes *l)
{
	size_t first = 0, n = 0;

	span.to += YEAR_S;
	ICAL_EACH_CHILD(c, zone)
		if (!add_observance(l, c, span))
			return false;
	if (l->n == 0)
		return false;
	qsort(l->at, l->n, sizeof(l->at[0]), by_onset);
	while (first + 1 < l->n && l->at[first + 1].utc <= span.from)
		first++;
	for (size_t i = first; i < l->n && l->at[i].utc <= span.to; i++)
		if (n == 0 || l->at[i].observance != l->at[n - 1].observance)
			l->at[n++] = l->at[i];
	l->n = n;
	return n > 0 && l->at[0].utc <= span.from;
}

/* Returns the index of the next change that moves the clocks; l->n if there is none. */
static size_t next_shift(const struct zone_changes *l, size_t i)
{
	const int32_t offset_s = l->at[i].to_s;

	while (i < l->n && l->at[i].to_s == offset_s)
		i++;
	return i;
}

static bool shifts_in(const struct zone_changes *l, size_t i, struct ical_span span)
{
	return i < l->n && l->at[i].utc <= span.to;
}

static bool have_same_offsets(const struct zone_changes *a, const struct zone_changes *b, struct ical_span span)
{
	size_t i = 0, k = 0;

	while (a->at[i].to_s == b->at[k].to_s) {
		i = next_shift(a, i);
		k = next_shift(b, k);
		if (!shifts_in(a, i, span) || !shifts_in(b, k, span))
			return shifts_in(a, i, span) == shifts_in(b, k, span);
		if (a->at[i].utc != b->at[k].utc)
			return false;
	}
	return false;
}

/* The new zone. ---------------------------------------------------------------------------------------------------- */

static struct ical_component *copy_head(const struct ical_component *zone, struct arena *arena)
{
	struct ical_component *head = ical_create(zone->name, arena);

	ICAL_EACH_LINE(l, zone)
		(void)ical_add_line(head, l, arena);
	return head;
}

/* Adds an observance that leads from the offset after `before` to that after `change`. */
static struct ical_component *add_part(struct ical_component *zone, struct view name, const struct zone_change *before,
				       const struct zone_change *change, int64_t start, struct arena *arena)
{
	struct ical_component *c = ical_create(name, arena);
	const struct ical_line *abbreviation = ical_find(change->observance, "TZNAME");

	(void)ical_add(c, "DTSTART", ical_time_write((struct ical_time){ .wall = start }, arena), arena);
	(void)ical_add(c, "TZOFFSETFROM", ical_value(before->observance, "TZOFFSETTO"), arena);
	(void)ical_add(c, "TZOFFSETTO", ical_value(change->observance, "TZOFFSETTO"), arena);
	if (abbreviation)
		(void)ical_add_line(c, abbreviation, arena);
	ical_add_child(zone, c);
	return c;
}

/* Readers are used to zones that begin in 1970. */
static int first_year(const struct zone_changes *l)
{
	const int year = year_of(l->at[0].utc);

	return year < 1970 ? year : 1970;
}

/* Adds the rule that repeats a change in each year: in its week of the month, or in the last. */
static void add_yearly(struct ical_component *zone, const struct zone_change *before, const struct zone_change *change,
		       bool is_last_week, int year, struct arena *arena)
{
	const struct tm tm = split_time(change->utc + before->to_s);
	const int week = (tm.tm_mday - 1) / 7 + 1;
	const struct yearly_rule rule = { tm.tm_mon, tm.tm_wday, is_last_week || week == 5 ? LAST_WEEK : week,
					  .time_s = (tm.tm_hour * 60 + tm.tm_min) * 60 + tm.tm_sec };
	int64_t start = 0;
	char text[64];

	(void)find_onset(&rule, year, &start);
	(void)snprintf(text, sizeof(text), "FREQ=YEARLY;BYMONTH=%d;BYDAY=%d%s", rule.month + 1, rule.week,
		       weekdays[(unsigned)rule.weekday % 7]);
	(void)ical_add(add_part(zone, change->to_s > before->to_s ? VIEW("DAYLIGHT") : VIEW("STANDARD"), before, change,
				start, arena),
		       "RRULE", arena_copy(arena, view_str(text)), arena);
}

/* NULL: no two rules fit.  A change on the 25th may be in the fourth week or in the last, so both are tried. */
static struct ical_component *as_two_rules(const struct ical_component *zone, const struct zone_changes *l,
					   struct ical_span span, struct arena *arena)
{
	const size_t next = next_shift(l, 0);

	if (next == l->n || l->at[next].utc - l->at[0].utc > YEAR_S)
		return NULL;
	for (unsigned choice = 0; choice < 4; choice++) {
		const struct zone_change *a = &l->at[0], *b = &l->at[next];
		struct ical_component *guess = copy_head(zone, arena);
		struct zone_changes its = { 0 };
		bool fits;

		add_yearly(guess, b, a, !(choice & 1) && split_time(a->utc).tm_mday > 21, first_year(l), arena);
		add_yearly(guess, a, b, !(choice & 2) && split_time(b->utc).tm_mday > 21, first_year(l), arena);
		fits = list_changes(guess, span, &its) && have_same_offsets(l, &its, span);
		mem_free(its.at);
		if (fits)
			return guess;
	}
	return NULL;
}

static struct ical_component *as_one_offset(const struct ical_component *zone, const struct zone_changes *l,
					    struct arena *arena)
{
	struct ical_component *trimmed = copy_head(zone, arena);

	(void)add_part(trimmed, VIEW("STANDARD"), l->at, l->at,
		       first_of(first_year(l) - (l->at[0].utc < ICAL_DAY_S), 0), arena);
	return trimmed;
}

/* If the clocks no longer change at the end, two observances say so, lest the last change be taken for a yearly one. */
static struct ical_component *as_needed_observances(const struct ical_component *zone, const struct zone_changes *l,
						    struct ical_span span, struct arena *arena)
{
	const struct zone_change *last = &l->at[l->n - 1];
	struct ical_component *trimmed = copy_head(zone, arena);

	ICAL_EACH_CHILD(c, zone) {
		size_t i = 0;

		while (i < l->n && l->at[i].observance != c)
			i++;
		if (i < l->n)
			ical_add_child(trimmed, ical_copy(c, arena));
	}
	if (last->utc < span.to - YEAR_S) {
		(void)add_part(trimmed, VIEW("DAYLIGHT"), last, last, last->utc + 2 * ICAL_SLACK_S, arena);
		(void)add_part(trimmed, VIEW("STANDARD"), last, last, last->utc + 3 * ICAL_SLACK_S, arena);
	}
	return trimmed;
}

/* NULL: it stays as it is. */
static struct ical_component *trim_zone(const struct ical_component *zone, struct ical_span span, struct arena *arena)
{
	struct ical_component *trimmed = NULL;
	struct zone_changes l = { 0 };

	if (list_changes(zone, span, &l)) {
		trimmed = as_two_rules(zone, &l, span, arena);
		if (!trimmed)
			trimmed = shifts_in(&l, next_shift(&l, 0), span) ? as_needed_observances(zone, &l, span, arena)
									 : as_one_offset(zone, &l, arena);
	}
	mem_free(l.at);
	return trimmed;
}

/* Returns the span of all times that the instances name or imply, up to LAST_YEAR. */
static struct ical_span needed_span(const struct ical_component *calendar)
{
	const int64_t horizon = first_of(LAST_YEAR, 0);
	struct ical_span span = { horizon, ical_extent(calendar).all.to };
	struct ical_time t;

	ICAL_EACH_INSTANCE(c, calendar)
		ICAL_EACH_LINE(l, c)
			for (struct view rest = l->value;
			     rest.len > 0 && ical_is_any(l->name, "DTSTART DTEND DUE RECURRENCE-ID EXDATE RDATE");) {
				struct view period = view_cut(&rest, ',');

				if (!ical_time_parse(view_cut(&period, '/'), &t))
					continue;
				span.from = t.wall - ICAL_SLACK_S < span.from ? t.wall - ICAL_SLACK_S : span.from;
				t.wall = ical_param(l, "RANGE").at ? horizon : t.wall;
				span.to = t.wall + ICAL_SLACK_S > span.to ? t.wall + ICAL_SLACK_S : span.to;
			}
	span.to = span.to < horizon ? span.to : horizon;
	return span;
}

void ical_trim_zones(struct ical_component *calendar, struct arena *arena)
{
	const struct ical_span span = needed_span(calendar);
	unsigned n = 0;

	for (struct ical_component **at = &calendar->children; *at && span.from < span.to; at = &(*at)->next) {
		struct ical_component *trimmed =
			ical_is((*at)->name, "VTIMEZONE") && n++ < ICAL_ZONES_MAX ? trim_zone(*at, span, arena) : NULL;

		if (!trimmed)
			continue;
		trimmed->next = (*at)->next;
		calendar->last_child = calendar->last_child == *at ? trimmed : calendar->last_child;
		*at = trimmed;
	}
}
