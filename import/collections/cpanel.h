/* import/collections/cpanel.h - reads a user's calendars and contacts as cPanel 120 and later store them (sink.h).
 *
 *     .caldav/ada@example.org/.metadata          "[NAME]" for each collection, then lines of "KEY VALUE"
 *     .caldav/ada@example.org/calendar/X.ics     a file for each resource; an invitation is a link to the organizer's
 *     .caldav/ada@example.org/addressbook/X.vcf */
#ifndef IMPORT_COLLECTIONS_CPANEL_H
#define IMPORT_COLLECTIONS_CPANEL_H

#include "import/collections/sink.h"

/* Reads the user's directory, within the fence (sources/fence.h). */
enum fail cpanel_collections_read(struct collection_sink *s, const char *path, struct failure *why);
/* Returns the first line of a collection's value in the text of .metadata; empty if there is none. */
struct view cpanel_collection_property(struct view metadata, struct view collection, const char *key);

#endif
