#include "ical/owners.h"

#include <xxhash.h>

#include "ical/fields.h"

#include "lib/base/banned.h"

static const struct {
	enum field_class class;
	const char *names;
} known[] = {
	{ FIELDS_PEOPLE, "ATTENDEE ORGANIZER" },
	{ FIELDS_TIME, ICAL_TIME_NAMES " RDATE EXDATE RECURRENCE-ID" },
	{ FIELDS_BOOKKEEPING, "UID DTSTAMP SEQUENCE CREATED LAST-MODIFIED " TIME_SEQUENCE_NAME },
	{ FIELDS_TOLD, "SUMMARY LOCATION DESCRIPTION STATUS URL ATTACH CONFERENCE X-GOOGLE-CONFERENCE "
		       "X-MICROSOFT-SKYPETEAMSMEETINGURL" },
	{ FIELDS_PERSONAL, "VALARM TRANSP CLASS CATEGORIES COLOR ACKNOWLEDGED" },
	{ FIELDS_UNTOLD, "X-ALT-DESC X-APPLE-STRUCTURED-LOCATION X-MICROSOFT-LOCATIONS X-MICROSOFT-CDO-ALLDAYEVENT "
			 "X-MICROSOFT-ONLINEMEETINGCONFLINK X-MICROSOFT-ONLINEMEETINGEXTERNALLINK" },
};

enum field_class field_class_of(struct view name)
{
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (ical_is_any(name, known[i].names))
			return known[i].class;
	return view_starts_nocase(name, VIEW("X-")) ? FIELDS_PERSONAL : FIELDS_UNTOLD;
}

uint64_t field_hash_told(const struct ical_line *l)
{
	struct arena arena;
	struct view text;
	uint64_t hash = 0;

	arena_init(&arena);
	text = view_trim(ical_text(l->value, &arena));
	while (text.len > 0 && text.at[text.len - 1] == '\n')
		text.len--;
	if (text.len > 0 && !(ical_is(l->name, "STATUS") && ical_is(text, "CONFIRMED")))
		hash = XXH3_64bits_withSeed(text.at, text.len, ical_hash_nocase(l->name, 0));
	arena_finish(&arena);
	return hash;
}

void fields_replace(struct ical_component *instance, unsigned classes, const struct ical_component *from,
		    struct arena *arena)
{
	ICAL_EACH_LINE(l, instance)
		if (field_class_of(l->name) & classes)
			l->name = VIEW_NONE;
	ical_remove_unnamed(instance);
	ICAL_EACH_CHILD(child, instance)
		if (field_class_of(child->name) & classes)
			ical_remove_child(instance, child);
	if (!from)
		return;
	ICAL_EACH_LINE(l, from)
		if (field_class_of(l->name) & classes)
			(void)ical_add_line(instance, l, arena);
	ICAL_EACH_CHILD(child, from)
		if (field_class_of(child->name) & classes)
			ical_add_child(instance, ical_copy(child, arena));
}
