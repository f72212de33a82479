/* groupware/collection.h - the calendars and address books of an open account, and their properties.
 *
 * Here and in the other headers of this module, a change for which the user lacks a right is FAIL_REFUSED, and sets the
 * account's is_denied. */
#ifndef GROUPWARE_COLLECTION_H
#define GROUPWARE_COLLECTION_H

#include "groupware/groupware.h"
#include "ical/resource.h"
#include "mailbox/collection.h"

#define RIGHTS_TO_READ  (ACL_LOOKUP | ACL_READ)
#define RIGHTS_TO_WRITE (ACL_INSERT | ACL_TO_REMOVE)

struct collection {
	struct groupware_account *account;
	struct view name; /* "/calendars/work" */
	bool is_calendar;
	unsigned rights;   /* the user's; they include RIGHTS_TO_READ */
	bool is_unsettled; /* private: concurrent versions could not be merged, and that is not tried again */
	bool is_birthdays; /* it is generated (birthdays.h) */
	struct collection *next;
};

/* Lists the collections that the user may read: the calendars, then the address books, each with the default first. */
enum fail collection_list(struct groupware_account *a, struct collection **first, struct failure *why);
/* FAIL_NOTFOUND, also if the user may not read it. */
enum fail collection_find(struct groupware_account *a, struct view name, struct collection **out, struct failure *why);
/* Finds a calendar or an address book as it was typed: "/calendars/work", "work", or its title.  FAIL_NOTFOUND. */
enum fail collection_find_typed(struct groupware_account *a, bool is_calendar, struct view typed,
				struct collection **out, struct failure *why);

/* Properties are named as in XML, "{NAMESPACE}NAME".  Any name can be stored.  These have a meaning here, and plain
 * text as their value: */
#define PROPERTY_TITLE  "{DAV:}displayname"
#define PROPERTY_COLOR  "{http://apple.com/ns/ical/}calendar-color"
#define PROPERTY_ZONE   "{urn:ietf:params:xml:ns:caldav}calendar-timezone"
#define PROPERTY_KINDS  "{urn:ietf:params:xml:ns:caldav}supported-calendar-component-set" /* "VEVENT VTODO" */
#define PROPERTY_TRANSP "{urn:ietf:params:xml:ns:caldav}schedule-calendar-transp"         /* "transparent", "opaque" */

/* The node's own properties are plain text too.  Clients cannot change them, and guests do not see them. */
#define NODE_NAMESPACE      "urn:posthorn:dav"
#define NODE_PROPERTY(name) "{" NODE_NAMESPACE "}" name
bool collection_property_is_nodes(struct view name);

#define PROPERTIES_MAX     64u         /* of a collection; ours */
#define PROPERTIES_LEN_MAX (48u << 10) /* bytes of their names and values; ours */

struct collection_property {
	struct view name, value; /* in a change, VIEW_NONE removes the property */
};

struct collection_properties {
	const struct collection_property *at;
	size_t n;
};

/* Reads the properties as the user sees them.  There is always a PROPERTY_TITLE. */
enum fail collection_read_properties(struct collection *c, struct collection_properties *out, struct failure *why);
/* Returns one of them; VIEW_NONE if it is not there. */
struct view collection_property(struct collection_properties all, const char *name);
/* Changes properties.  A guest's changes are stored in the guest's account, for the guest alone.  The node's own
 * properties are common, and not changed together with others.  FAIL_REFUSED: a limit above. */
enum fail collection_set_properties(struct collection *c, struct collection_properties changes, struct failure *why);
/* Returns the parent of the owner's calendars or address books, for the two calls that read and set properties only.
 * Apple's clients keep default alarms and the user's own card there. */
struct collection *collection_home_set(struct groupware_account *a, bool is_calendar);
/* True if a collection with these properties takes resources of that kind. */
bool collection_takes(const struct collection *c, struct collection_properties all, enum ical_kind kind);
/* Returns the VTIMEZONE in a value of PROPERTY_ZONE; NULL if it has none. */
const struct ical_component *collection_parse_zone(struct view value, struct arena *arena);
/* Gets the VTIMEZONE for dates and floating times: the calendar's, or else that of the owner's default calendar, or
 * else the node's.  NULL: UTC. */
enum fail collection_zone(struct collection *c, const struct ical_component **out, struct failure *why);

/* Default reminders (draft-daboo-valarm-extensions-04 11), on a calendar or the home set.  Their values are XML
 * content, as those of unknown properties are: the text of a VALARM, or nothing. */
#define PROPERTY_ALARM_TIMED   "{urn:ietf:params:xml:ns:caldav}default-alarm-vevent-datetime"
#define PROPERTY_ALARM_ALL_DAY "{urn:ietf:params:xml:ns:caldav}default-alarm-vevent-date"

/* Gets such a value: the calendar's, or else the home set's, or else 15 minutes before a timed event. */
enum fail collection_default_alarm_value(struct collection *c, bool is_all_day, struct view *out, struct failure *why);
/* Gets that reminder as a VALARM for an event; NULL if there is none. */
enum fail collection_default_alarm(struct collection *c, bool is_all_day, struct arena *arena,
				   struct ical_component **out, struct failure *why);

/* FAIL_EXISTS.  FAIL_REFUSED: a bad name, a limit, or see subscription_check.  `out` may be NULL. */
enum fail collection_create(struct groupware_account *a, struct view name, struct collection_properties properties,
			    struct collection **out, struct failure *why);

#endif
