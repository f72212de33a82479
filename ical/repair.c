#include "ical/repair.h"

#include <stdlib.h>

#include "ical/occurrences.h"

#include "lib/base/banned.h"

#define NOTE_NAMES "DESCRIPTION NOTE COMMENT LOCATION LABEL X-ALT-DESC"

/* Line breaks. ----------------------------------------------------------------------------------------------------- */

/* "Room: 4" and "https://example.com/" have the form of a property, but no program writes one so. */
static bool is_prose(const struct ical_line *l)
{
	bool has_lower_case = false;

	for (size_t i = 0; i < l->name.len; i++)
		has_lower_case |= ascii_upper(l->name.at[i]) != l->name.at[i];
	return has_lower_case && l->params.len == 0 && !view_starts_nocase(l->name, VIEW("X-")) &&
	       (l->value.len == 0 || l->value.at[0] == ' ' || view_starts(l->value, VIEW("//")));
}

static struct view without_line_end(struct view line)
{
	while (line.len > 0 && (line.at[line.len - 1] == '\n' || line.at[line.len - 1] == '\r'))
		line.len--;
	return line;
}

struct view repair_line_breaks(struct view text, struct arena *arena)
{
	const uint8_t *copied = text.at, *note_end = NULL; /* NULL: the last property is no note */
	struct arena scratch;
	struct buf repaired;
	size_t n_breaks = 0;

	arena_init(&scratch);
	buf_init(&repaired, SIZE_MAX);
	for (struct view rest = text; rest.len > 0; n_breaks++) {
		const struct view line = without_line_end(ical_cut_folded(&rest));
		struct ical_line l;
		const bool is_parsed = ical_line_parse(line, &scratch, &l);

		if (line.len == 0)
			continue;
		if (note_end && (!is_parsed || is_prose(&l))) {
			buf_put(&repaired, view_of(copied, (size_t)(note_end - copied)));
			while (n_breaks-- > 0)
				buf_puts(&repaired, "\\n");
			copied = line.at;
			note_end = line.at + line.len;
		} else {
			note_end = is_parsed && ical_is_any(l.name, NOTE_NAMES) ? line.at + line.len : NULL;
		}
		n_breaks = 0;
	}
	if (repaired.len > 0) {
		buf_put(&repaired, view_from(text, (size_t)(copied - text.at)));
		text = arena_copy(arena, buf_view(&repaired));
	}
	buf_finish(&repaired);
	arena_finish(&scratch);
	return text;
}

/* Repeated dates. -------------------------------------------------------------------------------------------------- */

struct dated_override {
	struct ical_component *instance;
	struct ical_time id;
	size_t position;
};

/* For one date, the newest comes first. */
static int by_date(const void *a, const void *b)
{
	const struct dated_override *x = a, *y = b;
	const uint32_t x_sequence = ical_sequence(x->instance), y_sequence = ical_sequence(y->instance);
	int order = (x->id.wall > y->id.wall) - (x->id.wall < y->id.wall);

	order = order ? order : (x_sequence < y_sequence) - (x_sequence > y_sequence);
	order = order ? order
		      : view_compare(ical_value(y->instance, "LAST-MODIFIED"),
				     ical_value(x->instance, "LAST-MODIFIED"));
	order = order ? order : view_compare(ical_value(y->instance, "DTSTAMP"), ical_value(x->instance, "DTSTAMP"));
	return order ? order : (x->position > y->position) - (x->position < y->position);
}

/* Replaces the wall times by instants.  Where that fails, only dates in the same zone can be compared. */
static void find_instants(const struct ical_component *calendar, struct dated_override *all, size_t n,
			  struct arena *arena)
{
	const struct ical_window always = { { ICAL_TIME_MIN, ICAL_TIME_MAX }, .is_by_id = true };
	struct ical_component *dates = ical_create(calendar->name, arena);
	struct ical_occurrences found;

	ICAL_EACH_CHILD(c, calendar)
		if (ical_is(c->name, "VTIMEZONE"))
			ical_add_child(dates, ical_copy(c, arena));
	for (size_t i = 0; i < n; i++) {
		struct ical_component *date = ical_create(all[i].instance->name, arena);

		ical_set_param(ical_add_line(date, ical_find(all[i].instance, "RECURRENCE-ID"), arena), "RANGE",
			       VIEW_NONE, arena);
		ical_add_child(dates, date);
	}
	if (ical_find_occurrences(dates, &always, arena, &found, NULL) != FAIL_NONE)
		return;
	for (size_t i = 0; i < found.n; i++)
		all[found.at[i].instance].id = (struct ical_time){ found.at[i].id, .is_utc = true };
}

static bool have_same_zone(const struct ical_time *a, const struct ical_time *b)
{
	return a->is_utc == b->is_utc && view_equal(a->zone, b->zone);
}

bool repair_repeated_dates(struct ical_component *calendar, struct arena *arena)
{
	struct dated_override *all;
	bool has_one_zone = true, has_repeated = false;
	size_t n = 0;

	ICAL_EACH_INSTANCE(c, calendar)
		n++;
	all = arena_alloc(arena, (n + 1) * sizeof(all[0]));
	n = 0;
	ICAL_EACH_INSTANCE(c, calendar) {
		all[n] = (struct dated_override){ c, .position = n };
		if (!ical_time_of(c, "RECURRENCE-ID", &all[n].id))
			continue;
		has_one_zone &= have_same_zone(&all[0].id, &all[n].id);
		n++;
	}
	if (!has_one_zone)
		find_instants(calendar, all, n, arena);
	qsort(all, n, sizeof(all[0]), by_date);
	for (size_t i = 1; i < n; i++)
		if (all[i].id.wall == all[i - 1].id.wall && have_same_zone(&all[i].id, &all[i - 1].id)) {
			ical_remove_child(calendar, all[i].instance);
			has_repeated = true;
		}
	return has_repeated;
}
