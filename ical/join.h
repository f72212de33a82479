/* ical/join.h - joins resources into one .ics or .vcf file.  Calls may block (zones.h).
 *
 * Most programs read only the first VCALENDAR of a file, so events are joined into one.  It defines each time zone
 * once, before the events. */
#ifndef ICAL_JOIN_H
#define ICAL_JOIN_H

#include "ical/resource.h"

struct ical_join;

struct ical_join *ical_join_create(bool is_calendar);
void ical_join_destroy(struct ical_join **file);

void ical_join_add(struct ical_join *file, const struct ical_component *root);
/* Appends the beginning of the file to `head`, and lends the rest.  `title` and `color` may be empty. */
struct view ical_join_end(struct ical_join *file, struct view title, struct view color, struct buf *head);

#endif
