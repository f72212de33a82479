/* ical/occurrences.h - when an event takes place: its recurrences and time zones, evaluated.
 *
 * In a node a helper does that, in the current scope (mime/isolation.h).  Calls block. */
#ifndef ICAL_OCCURRENCES_H
#define ICAL_OCCURRENCES_H

#include "ical/resource.h"

#define ICAL_OCCURRENCES_MAX 4000u /* of one resource in one call; ours: ten years of a daily event */

struct ical_occurrence {
	struct ical_span span; /* in UTC */
	int64_t id;            /* its RECURRENCE-ID: when the rule has it begin */
	uint32_t instance;     /* the master or its override, counted from 0 */
	/* Dates and floating times are placed in the window's zone.  These add up to their values as written. */
	int32_t start_shift, end_shift, id_shift;
};

struct ical_window {
	struct ical_span range;
	bool is_by_id;                     /* `id` must be in the range, wherever the occurrence was moved */
	const struct ical_component *zone; /* a VTIMEZONE; NULL: UTC */
};

struct ical_occurrences {
	struct ical_occurrence *at; /* in no order */
	size_t n;
	bool is_incomplete; /* there may be others: too many, or by a rule that is not evaluated */
};

/* Finds the occurrences in a window.  Rules more frequent than daily are not evaluated.  FAIL_LATER: no helper is
 * available. */
enum fail ical_find_occurrences(const struct ical_component *calendar, const struct ical_window *window,
				struct arena *arena, struct ical_occurrences *out, struct failure *why);

/* Returns the instances in an array, for `instance` to index. */
struct ical_component **ical_list_instances(const struct ical_component *calendar, struct arena *arena);

/* Returns an instance for one occurrence alone, with its times in UTC (RFC 4791 9.6.5). */
struct ical_component *ical_single_out(const struct ical_component *instance, const struct ical_occurrence *o,
				       struct arena *arena);

#endif
