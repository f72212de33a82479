/* import/collections/sink.h - where the readers of calendars and contacts (files.h, cpanel.h, dav.h) put what they
 * find.
 *
 * A reader continues after anything that it cannot read, and fails only if the sink does, or if it can read nothing.
 * Readers block, and run in a command's process. */
#ifndef IMPORT_COLLECTIONS_SINK_H
#define IMPORT_COLLECTIONS_SINK_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* A calendar or an address book in the source.  Each view may be empty. */
struct source_collection {
	bool is_calendar;
	struct view
		name; /* as in its URL.  Without a name it is known by its title; without either, it is the default */
	struct view title, color;
	struct view zone;  /* a VCALENDAR with a VTIMEZONE */
	struct view kinds; /* that it takes: "VEVENT VTODO" */
	struct view owner; /* the user's address there */
};

struct collection_sink {
	/* Says where the following resources belong.  A collection may come more than once.  May be NULL. */
	enum fail (*begin)(struct collection_sink *s, const struct source_collection *c, struct failure *why);
	/* Takes a well-formed resource (ical/resource.h) with a UID. */
	enum fail (*put)(struct collection_sink *s, struct view text, struct failure *why);
	/* Names what is left out.  `is_error`: an event or a contact is missing. */
	void (*omit)(struct collection_sink *s, const char *text, bool is_error);
};

void collection_sink_omit(struct collection_sink *s, bool is_error, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Puts the resources of a file into `c`, which is begun if there are any.  `origin` names the file in messages. */
enum fail collection_sink_put_file(struct collection_sink *s, const struct source_collection *c, const char *origin,
				   struct view text, struct failure *why);
/* The same for a file that a server has stored as one resource.  If it is well-formed, it keeps its bytes. */
enum fail collection_sink_put_stored(struct collection_sink *s, const struct source_collection *c, const char *origin,
				     struct view text, struct failure *why);

#endif
