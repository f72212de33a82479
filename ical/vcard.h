/* ical/vcard.h - converts contacts between vCard 3.0 (RFC 2426) and 4.0 (RFC 6350 appendix A).
 *
 * What 3.0 lacks is written as Apple's clients write it: groups, companies, anniversaries, and dates without a year.
 * Properties without a counterpart are passed on.  Nothing here blocks. */
#ifndef ICAL_VCARD_H
#define ICAL_VCARD_H

#include "ical/lines.h"

#define VCARD_ANNIVERSARY_LABEL "_$!<Anniversary>!$_" /* the X-ABLabel of an X-ABDATE */

enum vcard_version { VCARD_3, VCARD_4 };

enum vcard_version vcard_version_of(const struct ical_component *card);
/* Returns a card in the other version. */
struct ical_component *vcard_convert(const struct ical_component *card, struct arena *arena);
/* Returns, in version 4.0, the edit that a client has made in 3.0 of a card in 4.0.  It has all that the conversion or
 * the client has dropped from `stored` for want of a counterpart. */
struct ical_component *vcard_carry_over(const struct ical_component *stored, const struct ical_component *edited,
					struct arena *arena);

/* Returns the name to show: FN, or else what N, ORG, EMAIL or TEL give. */
struct view vcard_name(const struct ical_component *card, struct arena *arena);

struct vcard_date {
	unsigned year, month, day; /* year 0: unknown */
};

/* True if there is such a day. */
bool vcard_date_exists(struct vcard_date d);
/* Reads the day of a line such as BDAY, in the forms of either version.  False: it names none. */
bool vcard_date_read(const struct ical_line *l, struct vcard_date *out);
/* Gives the line that day as its value. */
void vcard_date_write(struct ical_line *l, struct vcard_date d, enum vcard_version version, struct arena *arena);

#endif
