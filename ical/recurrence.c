/* ical/recurrence.c - RFC 5545 3.8.5 (recurrence.h).
 *
 * A rule runs on the wall clock, so libical iterates over floating times, and zones are applied afterwards.  COUNT and
 * UNTIL are applied here too: libical's UNTIL is the end of the window, which bounds a rule that never matches. */
#include "ical/recurrence.h"

#include <assert.h>
#include <libical/ical.h>
#include <stdlib.h>
#include <time.h>
#include <xxhash.h>

#include "ical/zones.h"
#include "lib/base/array.h"
#include "mime/isolation.h"

#include "lib/base/banned.h"

/* These limits are ours. */
#define STEPS_MAX      100000u              /* of all rules of a resource */
#define RULES_MAX      4u                   /* of a resource */
#define ZONE_RULES_MAX 200u                 /* of a zone; the IANA database needs about 50 */
#define HORIZON        INT64_C(7258118400)  /* the year 2200, up to which rules are evaluated */
#define ZONES_KEPT     (2 * ICAL_ZONES_MAX) /* more than one resource needs */

/* The start and the length of an instance. */
struct timing {
	uint32_t instance;
	struct ical_time start;
	struct ical_duration length;
};

struct override {
	struct timing timing;
	struct ical_occurrence at;
	const struct override *range; /* the last one up to here that has RANGE=THISANDFUTURE; or NULL */
	bool is_range, is_in_series;
};

struct expansion {
	const struct ical_component *calendar;
	const struct ical_window *window;
	struct ical_span reach; /* of the rule: the window, and the ids of what was moved into it */
	struct arena *arena;
	struct ical_occurrences *out;
	icaltimezone *floating; /* NULL: UTC */
	struct named_zone {
		struct view id;
		icaltimezone *zone;
	} zones[ICAL_ZONES_MAX];
	unsigned n_zones, n_rules, n_steps;
	struct time_set {
		int64_t *at;
		size_t n, capacity;
	} excluded, excluded_days;  /* sorted: ids in UTC; wall times of midnight */
	struct override *overrides; /* sorted by id */
	size_t n_overrides, overrides_capacity;
	int64_t latest_id; /* of the master's occurrences so far */
};

/* Zones. ----------------------------------------------------------------------------------------------------------- */

static icaltimetype to_libical(int64_t wall)
{
	const time_t t = wall;
	struct tm tm = { 0 };

	(void)gmtime_r(&t, &tm);
	return (icaltimetype){ tm.tm_year + 1900, tm.tm_mon + 1, tm.tm_mday, tm.tm_hour, tm.tm_min, tm.tm_sec };
}

static int64_t from_libical(icaltimetype t)
{
	return timegm(&(struct tm){ t.second, t.minute, t.hour, t.day, t.month - 1, t.year - 1900 });
}

/* A change of the clocks is one day of a year.  libical lists all changes before it answers. */
static bool is_plausible_zone(const struct ical_component *zone)
{
	unsigned n = 0;

	ICAL_EACH_CHILD(c, zone)
		ICAL_EACH_NAMED(l, c, "RRULE")
			if (++n > ZONE_RULES_MAX || !ical_is(ical_rule_part(l->value, "FREQ"), "YEARLY") ||
			    ical_rule_part(l->value, "BYMONTH").len > 2 || ical_rule_part(l->value, "BYDAY").len > 4 ||
			    ical_rule_part(l->value, "BYHOUR").len > 2 ||
			    ical_rule_part(l->value, "BYMINUTE").len > 2 ||
			    ical_rule_part(l->value, "BYSECOND").len > 2)
				return false;
	return true;
}

static icaltimezone *create_zone(const char *text)
{
	icalcomponent *definition = icalparser_parse_string(text);
	icaltimezone *zone = definition ? icaltimezone_new() : NULL;

	if (zone && icaltimezone_set_component(zone, definition))
		return zone;
	if (definition)
		icalcomponent_free(definition);
	if (zone)
		icaltimezone_free(zone, 1);
	return NULL;
}

/* Listing a zone's changes takes milliseconds, and most events share a few zones.  So the process keeps them. */
static struct kept_zone {
	XXH128_hash_t hash;
	icaltimezone *zone;
} kept[ZONES_KEPT];
static unsigned n_kept;

static void make_room_for_zones(void)
{
	if (n_kept + ICAL_ZONES_MAX + 1 <= ZONES_KEPT)
		return;
	while (n_kept > 0)
		if (kept[--n_kept].zone)
			icaltimezone_free(kept[n_kept].zone, 1);
}

static icaltimezone *load_zone(struct expansion *e, const struct ical_component *definition)
{
	const struct view text = ical_write(definition, e->arena);
	const XXH128_hash_t hash = XXH3_128bits(text.at, text.len);
	unsigned i = 0;

	while (i < n_kept && !XXH128_isEqual(kept[i].hash, hash))
		i++;
	if (i == n_kept)
		kept[n_kept++] =
			(struct kept_zone){ hash, is_plausible_zone(definition) ? create_zone(arena_str(e->arena, text))
										: NULL };
	return kept[i].zone;
}

static icaltimezone *zone_of(struct expansion *e, const struct ical_time *t)
{
	const struct ical_component *definition;

	if (t->zone.len == 0)
		return t->is_utc ? NULL : e->floating;
	for (unsigned i = 0; i < e->n_zones; i++)
		if (view_equal(e->zones[i].id, t->zone))
			return e->zones[i].zone;
	if (e->n_zones == ICAL_ZONES_MAX)
		return e->floating;
	definition = ical_find_zone(e->calendar, t->zone, e->arena);
	e->zones[e->n_zones] = (struct named_zone){ t->zone, definition ? load_zone(e, definition) : e->floating };
	return e->zones[e->n_zones++].zone;
}

static int32_t offset_at(icaltimezone *zone, int64_t utc)
{
	icaltimetype t = to_libical(utc < HORIZON ? utc : HORIZON);
	const int offset = zone ? icaltimezone_get_utc_offset_of_utc_time(zone, &t, NULL) : 0;

	return abs(offset) < ICAL_DAY_S ? offset : 0;
}

/* RFC 5545 3.3.5: a time that occurs twice is the first, and one that is skipped has the offset before the gap. */
static int64_t to_utc(struct expansion *e, const struct ical_time *t, int64_t wall)
{
	icaltimezone *zone = zone_of(e, t);
	const int32_t before = offset_at(zone, wall - ICAL_DAY_S), after = offset_at(zone, wall + ICAL_DAY_S);

	if (before == after || offset_at(zone, wall - before) == before || offset_at(zone, wall - after) != after)
		return wall - before;
	return wall - after;
}

/* Occurrences. ----------------------------------------------------------------------------------------------------- */

static void add_time(struct time_set *s, int64_t time)
{
	ARRAY_RESERVE(s->at, s->n, s->capacity, 16);
	s->at[s->n++] = time;
}

static int by_time(const void *a, const void *b)
{
	const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

static bool has_time(const struct time_set *s, int64_t time)
{
	return s->n > 0 && bsearch(&time, s->at, s->n, sizeof(time), by_time);
}

static struct ical_occurrence place(struct expansion *e, const struct timing *t, int64_t wall)
{
	struct ical_occurrence o = { .span.from = to_utc(e, &t->start, wall), .instance = t->instance };

	o.span.to = t->length.days ? to_utc(e, &t->start, wall + t->length.days * ICAL_DAY_S) : o.span.from;
	o.span.to += t->length.seconds;
	o.span.to = o.span.to > o.span.from ? o.span.to : o.span.from;
	o.id = o.span.from;
	o.start_shift = o.id_shift = (int32_t)(wall - o.span.from);
	o.end_shift = offset_at(zone_of(e, &t->start), o.span.to);
	return o;
}

static bool is_in_window(const struct expansion *e, const struct ical_occurrence *o)
{
	return ical_overlaps(e->window->is_by_id ? (struct ical_span){ o->id, o->id } : o->span, e->window->range);
}

static void add_occurrence(struct expansion *e, const struct ical_occurrence *o)
{
	if (!is_in_window(e, o))
		return;
	if (e->out->n == ICAL_OCCURRENCES_MAX)
		e->out->is_incomplete = true;
	else
		e->out->at[e->out->n++] = *o;
}

/* An RDATE may repeat what a rule yields. */
static bool is_repeated(struct expansion *e, int64_t id)
{
	for (size_t i = id > e->latest_id ? 0 : e->out->n; i-- > 0;)
		if (e->out->at[i].id == id)
			return true;
	e->latest_id = id > e->latest_id ? id : e->latest_id;
	return false;
}

/* Returns the last override whose id is not after `id`; of two with one id, the first.  NULL: there is none. */
static struct override *find_override(const struct expansion *e, int64_t id)
{
	size_t low = 0, high = e->n_overrides;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (e->overrides[middle].at.id > id)
			high = middle;
		else
			low = middle + 1;
	}
	while (low > 1 && e->overrides[low - 2].at.id == e->overrides[low - 1].at.id)
		low--;
	return low > 0 ? &e->overrides[low - 1] : NULL;
}

/* RFC 5545 3.8.4.4: a range moves the later occurrences as far as its own, on the wall clock. */
static struct ical_occurrence move_with(struct expansion *e, const struct override *range, const struct timing *master,
					const struct ical_occurrence *o)
{
	const int64_t first_wall = range->at.id + offset_at(zone_of(e, &master->start), range->at.id);
	struct ical_occurrence moved =
		place(e, &range->timing, range->timing.start.wall + o->id + o->id_shift - first_wall);

	moved.id = o->id;
	moved.id_shift = o->id_shift;
	return moved;
}

static int64_t whole_length(const struct timing *t)
{
	const int64_t length = t->length.days * ICAL_DAY_S + t->length.seconds;

	return length > 0 ? length : 0;
}

/* Adds an occurrence of the master, unless it is excluded or overridden. */
static void add_regular(struct expansion *e, const struct timing *t, int64_t wall)
{
	struct override *override;
	struct ical_occurrence o;

	if (wall - ICAL_SLACK_S > e->reach.to || wall + whole_length(t) + ICAL_SLACK_S < e->reach.from)
		return;
	o = place(e, t, wall);
	if (has_time(&e->excluded, o.id) || has_time(&e->excluded_days, ical_midnight(wall)) || is_repeated(e, o.id))
		return;
	override = find_override(e, o.id);
	if (override && override->at.id == o.id) {
		override->is_in_series = true;
		return;
	}
	if (override && override->range)
		o = move_with(e, override->range, t, &o);
	add_occurrence(e, &o);
}

/* False: the instance has no time at all. */
static bool read_timing(struct expansion *e, const struct ical_component *c, struct timing *t)
{
	struct ical_time end;
	const bool has_end = ical_time_of(c, "DTEND", &end) || ical_time_of(c, "DUE", &end);

	if (!ical_start_of(c, &t->start) && !ical_time_of(c, "RECURRENCE-ID", &t->start))
		return false;
	t->length = (struct ical_duration){ .days = t->start.is_date && !ical_is(c->name, "VTODO") };
	if (has_end && t->start.is_date && end.is_date && end.wall > t->start.wall)
		t->length.days = (end.wall - t->start.wall) / ICAL_DAY_S;
	else if (has_end && !t->start.is_date)
		t->length.seconds = to_utc(e, &end, end.wall) - to_utc(e, &t->start, t->start.wall);
	else if (!has_end)
		(void)ical_duration_parse(ical_value(c, "DURATION"), &t->length);
	return true;
}

/* Rules. ----------------------------------------------------------------------------------------------------------- */

/* A daily or weekly rule repeats after so many weeks as its interval, so the years before the window can be skipped. */
static int64_t skip_ahead(const struct expansion *e, const struct timing *t, const struct icalrecurrencetype *rule)
{
	const int64_t period = (int64_t)(rule->interval > 0 ? rule->interval : 1) * 7 * ICAL_DAY_S;
	const int64_t ahead = e->reach.from - whole_length(t) - ICAL_SLACK_S - t->start.wall - period;

	if (rule->count > 0 || ahead < period ||
	    (rule->freq != ICAL_DAILY_RECURRENCE && rule->freq != ICAL_WEEKLY_RECURRENCE))
		return t->start.wall;
	return t->start.wall + ahead / period * period;
}

static bool is_after(struct expansion *e, const struct timing *t, int64_t wall, const struct ical_time *until)
{
	if (until->is_date)
		return ical_midnight(wall) > until->wall;
	if (!until->is_utc || llabs(wall - until->wall) > ICAL_SLACK_S)
		return wall > until->wall;
	return (t->start.zone.len > 0 ? to_utc(e, &t->start, wall) : wall) > until->wall;
}

/* DTSTART is the first occurrence, whether or not it fits the rule. */
static void run_rule(struct expansion *e, const struct timing *t, struct icalrecurrencetype rule,
		     const struct ical_time *until)
{
	const int64_t end = e->reach.to < HORIZON ? e->reach.to + ICAL_SLACK_S : HORIZON;
	const int64_t first = skip_ahead(e, t, &rule);
	int64_t left = rule.count > 0 ? rule.count - 1 : INT64_MAX;
	icalrecur_iterator *iterator;
	bool has_ended = left == 0;

	rule.count = 0;
	rule.until = to_libical(end);
	iterator = has_ended || first > end ? NULL : icalrecur_iterator_new(rule, to_libical(first));
	while (iterator && !has_ended && !e->out->is_incomplete) {
		const icaltimetype next = icalrecur_iterator_next(iterator);
		const int64_t wall = from_libical(next);

		if (icaltime_is_null_time(next))
			break;
		e->out->is_incomplete = ++e->n_steps > STEPS_MAX;
		has_ended = is_after(e, t, wall, until);
		if (has_ended || wall <= t->start.wall)
			continue;
		add_regular(e, t, wall);
		has_ended = --left == 0;
	}
	e->out->is_incomplete |= !has_ended && end == HORIZON && until->wall > HORIZON;
	if (iterator)
		icalrecur_iterator_free(iterator);
}

/* libical refuses a rule that has both COUNT and UNTIL, as some clients write it; so it does not see UNTIL. */
static struct icalrecurrencetype parse_rule(struct view text, struct arena *arena)
{
	struct icalrecurrencetype rule;
	struct buf parts;

	buf_init(&parts, SIZE_MAX);
	while (text.len > 0) {
		const struct view part = view_trim(view_cut(&text, ';'));

		if (part.len > 0 && !view_starts_nocase(part, VIEW("UNTIL=")))
			buf_printf(&parts, "%s%.*s", parts.len > 0 ? ";" : "", VIEW_FMT(part));
	}
	rule = icalrecurrencetype_from_string(arena_str(arena, buf_view(&parts)));
	buf_finish(&parts);
	return rule;
}

static void add_rule(struct expansion *e, const struct timing *t, struct view text)
{
	struct icalrecurrencetype rule = parse_rule(text, e->arena);
	const struct view end = ical_rule_part(text, "UNTIL");
	struct ical_time until = { .wall = ICAL_TIME_MAX };

	if (++e->n_rules > RULES_MAX || rule.freq == ICAL_NO_RECURRENCE || rule.freq < ICAL_DAILY_RECURRENCE ||
	    (end.at && !ical_time_parse(end, &until)))
		e->out->is_incomplete = true;
	else
		run_rule(e, t, rule, &until);
	icalmemory_free_buffer(rule.rscale);
}

/* A value is a time, or a period: START/END or START/DURATION. */
static void add_dates(struct expansion *e, const struct timing *master, const struct ical_line *l)
{
	for (struct view rest = l->value; rest.len > 0;) {
		struct view period = view_cut(&rest, ',');
		struct timing t = *master;
		struct ical_time end;

		if (!ical_time_of_line(l, view_cut(&period, '/'), &t.start))
			continue;
		if (ical_time_parse(period, &end))
			t.length = (struct ical_duration){ .seconds = end.wall - t.start.wall };
		else
			(void)ical_duration_parse(period, &t.length);
		if (!t.start.is_date &&
		    !master->start.is_date) { /* so that its shifts are those of the master's zone */
			const int64_t utc = to_utc(e, &t.start, t.start.wall);

			t.start = master->start;
			t.start.wall = utc + offset_at(zone_of(e, &t.start), utc);
		}
		add_regular(e, &t, t.start.wall);
	}
}

/* Instances. ------------------------------------------------------------------------------------------------------- */

static void find_exclusions(struct expansion *e, const struct ical_component *c, const struct timing *master)
{
	struct ical_time t;

	ICAL_EACH_NAMED(l, c, "EXDATE")
		for (struct view rest = l->value; rest.len > 0;) {
			if (!ical_time_of_line(l, view_cut(&rest, ','), &t))
				continue;
			if (t.is_date)
				add_time(&e->excluded_days, t.wall);
			t = ical_id_like(t, &master->start);
			add_time(&e->excluded, to_utc(e, &t, t.wall));
		}
	if (e->excluded.n > 0)
		qsort(e->excluded.at, e->excluded.n, sizeof(int64_t), by_time);
	if (e->excluded_days.n > 0)
		qsort(e->excluded_days.at, e->excluded_days.n, sizeof(int64_t), by_time);
}

static void add_master(struct expansion *e, const struct ical_component *c, const struct timing *t)
{
	find_exclusions(e, c, t);
	add_regular(e, t, t->start.wall);
	ICAL_EACH_NAMED(l, c, "RDATE")
		add_dates(e, t, l);
	ICAL_EACH_NAMED(l, c, "RRULE")
		add_rule(e, t, l->value);
}

static void extend_reach(struct expansion *e, int64_t from, int64_t to)
{
	e->reach.from = from < e->reach.from ? from : e->reach.from;
	e->reach.to = to > e->reach.to ? to : e->reach.to;
}

/* `master` may be NULL. */
static void note_override(struct expansion *e, const struct ical_line *l, const struct timing *t,
			  const struct timing *master)
{
	struct override o = { *t, place(e, t, t->start.wall),
			      .is_range = ical_is(ical_param(l, "RANGE"), "THISANDFUTURE") };
	struct ical_time id;

	if (!ical_time_of_line(l, l->value, &id))
		return;
	id = master ? ical_id_like(id, &master->start) : id;
	o.at.id = to_utc(e, &id, id.wall);
	o.at.id_shift = (int32_t)(id.wall - o.at.id);
	if (is_in_window(e, &o.at))
		extend_reach(e, o.at.id, o.at.id);
	if (o.is_range && !e->window->is_by_id)
		extend_reach(e, e->window->range.from - (o.at.span.to - o.at.id),
			     e->window->range.to - (o.at.span.from - o.at.id));
	ARRAY_RESERVE(e->overrides, e->n_overrides, e->overrides_capacity, 16);
	e->overrides[e->n_overrides++] = o;
}

static int by_id(const void *a, const void *b)
{
	const struct ical_occurrence *x = &((const struct override *)a)->at, *y = &((const struct override *)b)->at;

	return x->id != y->id ? (x->id > y->id) - (x->id < y->id)
			      : (x->instance > y->instance) - (x->instance < y->instance);
}

static void find_overrides(struct expansion *e, const struct timing *master)
{
	uint32_t number = 0;

	ICAL_EACH_INSTANCE(c, e->calendar) {
		const struct ical_line *id = ical_find(c, "RECURRENCE-ID");
		struct timing t = { .instance = number++ };

		if (id && read_timing(e, c, &t))
			note_override(e, id, &t, master);
	}
	if (e->n_overrides > 0)
		qsort(e->overrides, e->n_overrides, sizeof(e->overrides[0]), by_id);
	for (struct override *o = e->overrides; e->n_overrides > 0 && o < e->overrides + e->n_overrides; o++)
		o->range = o->is_range ? o : o > e->overrides ? o[-1].range : NULL;
}

/* An override whose date has left the series is gone.  If the rule was not fully evaluated, nobody knows. */
static void add_instances(struct expansion *e)
{
	const struct ical_component *master = ical_master(e->calendar);
	struct timing t = { 0 };
	bool has_series, is_certain;

	for (struct ical_component *c = ical_next_instance(e->calendar->children); master && c != master;
	     c = ical_next_instance(c->next))
		t.instance++;
	has_series = master && read_timing(e, master, &t);
	e->out->is_incomplete = master && !has_series; /* RFC 4791 9.9: a task without times is in every range */
	find_overrides(e, has_series ? &t : NULL);
	if (has_series)
		add_master(e, master, &t);
	is_certain = has_series && !e->out->is_incomplete;
	for (size_t i = 0; i < e->n_overrides; i++)
		if (is_certain ? e->overrides[i].is_in_series : !has_time(&e->excluded, e->overrides[i].at.id))
			add_occurrence(e, &e->overrides[i].at);
}

void recurrence_expand(const struct ical_component *calendar, const struct ical_window *window, struct arena *arena,
		       struct ical_occurrences *out)
{
	struct ical_occurrences found = { .at = mem_alloc(ICAL_OCCURRENCES_MAX * sizeof(found.at[0])) };
	struct expansion e = { calendar, window, window->range, arena, &found, .latest_id = INT64_MIN };

	assert(!parsers_are_isolated());
	make_room_for_zones();
	e.floating = window->zone ? load_zone(&e, window->zone) : NULL;
	add_instances(&e);
	*out = found;
	out->at = memcpy(arena_room(arena, found.n * sizeof(found.at[0]) + 1), found.at, found.n * sizeof(found.at[0]));
	mem_free(found.at);
	mem_free(e.overrides);
	mem_free(e.excluded.at);
	mem_free(e.excluded_days.at);
}
