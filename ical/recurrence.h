/* ical/recurrence.h - evaluates recurrence rules and time zones with libical.  For helpers and commands: a serving node
 * calls occurrences.h.  One thread at a time. */
#ifndef ICAL_RECURRENCE_H
#define ICAL_RECURRENCE_H

#include "ical/occurrences.h"

/* As ical_find_occurrences.  A time in a zone that `calendar` does not define is floating. */
void recurrence_expand(const struct ical_component *calendar, const struct ical_window *window, struct arena *arena,
		       struct ical_occurrences *out);

#endif
