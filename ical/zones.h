/* ical/zones.h - supplies the VTIMEZONEs that a calendar names but does not define.  May block: they come from the
 * system's time zone database. */
#ifndef ICAL_ZONES_H
#define ICAL_ZONES_H

#include "ical/lines.h"

#define ICAL_ZONES_MAX 32u /* that are looked up for one calendar; ours */

/* Returns the calendar's definition of the zone; or NULL. */
struct ical_component *ical_find_zone(const struct ical_component *calendar, struct view id, struct arena *arena);

/* True if the system has a definition for that name. */
bool ical_zone_is_known(struct view id, struct arena *arena);

/* Adds to `calendar` the definition of each zone that its instances name: that of `from`, which may be NULL, or else
 * the system's.  The names may be those of the IANA database, also behind a vendor's prefix, or Windows' names and
 * labels. */
void ical_add_zones(struct ical_component *calendar, const struct ical_component *from, struct arena *arena);

/* Returns the definition of this process's zone: that of TZ, or else the system's.  NULL: it is UTC. */
struct ical_component *ical_local_zone(struct arena *arena);

/* Replaces each VTIMEZONE of an outgoing message by one that has only the observances that its instances need.  No
 * instant changes, and the replaced components are not modified. */
void ical_trim_zones(struct ical_component *calendar, struct arena *arena);

#endif
