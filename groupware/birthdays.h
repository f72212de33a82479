/* groupware/birthdays.h - the calendar of the birthdays in an account's own address books.
 *
 * It is generated from their indexes, alike on all nodes, and nothing but its properties is stored.  So it is in no
 * list of collections, and the calls of resource.h do not apply to it.  A stored calendar of that name hides it. */
#ifndef GROUPWARE_BIRTHDAYS_H
#define GROUPWARE_BIRTHDAYS_H

#include "groupware/resource.h"

#define BIRTHDAYS_NAME CALENDARS_PREFIX "birthdays"

struct birthday {
	struct resource resource;
	struct view text;
};

struct birthdays {
	struct birthday *at; /* sorted by name */
	size_t n;
};

/* Returns the calendar, which is read-only. */
struct collection *birthdays_calendar(struct groupware_account *a);
/* Generates its events.  They have the calendar's default reminder for all-day events. */
enum fail birthdays_list(struct collection *c, struct birthdays *out, struct failure *why);
/* NULL: there is none of that name. */
const struct birthday *birthdays_find(struct birthdays all, struct view name);
/* Gets a URI that changes whenever an event does, and tells whether there is any.  While the address books stay the
 * same, that reads no contact. */
enum fail birthdays_state(struct collection *c, struct view *token, bool *has_any, struct failure *why);
/* As resource_overlaps. */
enum fail birthday_overlaps(const struct birthday *b, const struct ical_window *window, bool *out, struct failure *why);

/* For the index: appends a contact's birthday and name, if it has a birthday. */
void birthday_note(const struct ical_component *card, struct buf *out);

#endif
