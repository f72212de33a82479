/* ical/repair.h - repairs what programs get wrong in the files that they export.  For files.c. */
#ifndef ICAL_REPAIR_H
#define ICAL_REPAIR_H

#include "ical/resource.h"

/* Returns the text of a component with the raw line breaks in its notes escaped; the same view if it has none. */
struct view repair_line_breaks(struct view text, struct arena *arena);
/* Of several overrides for one occurrence, keeps the one with the highest SEQUENCE, and then the latest DTSTAMP.  True
 * if it has removed any.  May block (occurrences.h). */
bool repair_repeated_dates(struct ical_component *calendar, struct arena *arena);

#endif
