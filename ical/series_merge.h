/* ical/series_merge.h - merges concurrent versions of an event date by date (docs/internals/merge.md, "Calendars and
 * contacts").  Calls may block (meeting.h).  FAIL_LATER: no helper is available. */
#ifndef ICAL_SERIES_MERGE_H
#define ICAL_SERIES_MERGE_H

#include "ical/merge.h"

/* Notes in `next`, which version_edit has made, which of its times and dates have really changed. */
enum fail series_note_edit(const struct version *before, struct version *next, struct arena *arena,
			   struct failure *why);
/* As version_merge.  Plain overrides (meeting.h) are left out. */
enum fail series_merge(struct version *versions, size_t n, struct arena *arena, struct version_merge *out,
		       struct failure *why);

#endif
