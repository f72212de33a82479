/* ical/owners.h - who owns which field of a meeting (docs/internals/scheduling.md, M2).  Nothing here blocks. */
#ifndef ICAL_OWNERS_H
#define ICAL_OWNERS_H

#include "ical/lines.h"

enum field_class {
	/* The organizer's: */
	FIELDS_TIME = 1,
	FIELDS_PEOPLE = 2, /* except for each attendee's answer */
	FIELDS_TOLD = 4,   /* attendees are told when one changes */
	FIELDS_UNTOLD = 8,
	FIELDS_BOOKKEEPING = 16,
	/* Of whoever has the copy.  They are never mailed, and no update changes them. */
	FIELDS_PERSONAL = 32,
};

/* Our messages say with it since which SEQUENCE a time has held (answers.h). */
#define TIME_SEQUENCE_NAME "X-POSTHORN-TIME-SEQUENCE"

/* Returns the class of an instance's line or component. */
enum field_class field_class_of(struct view name);
/* Returns a hash of a line of FIELDS_TOLD that ignores how clients write it; 0 if it says nothing. */
uint64_t field_hash_told(const struct ical_line *l);
/* Replaces the fields of some classes by those of `from`, which may be NULL. */
void fields_replace(struct ical_component *instance, unsigned classes, const struct ical_component *from,
		    struct arena *arena);
/* Gives an override the fields of its new master where it had those of its former one, and likewise the guests. */
void fields_rebase(struct ical_component *instance, unsigned classes, const struct ical_component *former,
		   const struct ical_component *master, struct arena *arena);

#endif
