/* tests/unit/ical_help.h - what the tests of ical/ share.  Include it first. */
#ifndef TESTS_UNIT_ICAL_HELP_H
#define TESTS_UNIT_ICAL_HELP_H

#include "tests/unit/unit.h"

#include "ical/resource.h"

#define CALENDAR(body) "BEGIN:VCALENDAR\nVERSION:2.0\n" body "END:VCALENDAR\n"
#define VEVENT(lines)  "BEGIN:VEVENT\nUID:u\n" lines "END:VEVENT\n"
#define EVENT(lines)   CALENDAR(VEVENT(lines))
#define CARD(lines)    "BEGIN:VCARD\nVERSION:3.0\n" lines "END:VCARD\n"

static struct arena arena; /* for all that a test program reads */

static inline int free_arena(void **state)
{
	(void)state;
	arena_finish(&arena);
	return 0;
}

#define assert_text(view, expected) assert_string_equal(arena_str(&arena, view), expected)
#define assert_has(view, part)      assert_true(has_part(view, part, true))
#define assert_lacks(view, part)    assert_false(has_part(view, part, false))

static inline bool has_part(struct view text, const char *part, bool is_expected)
{
	const bool has = view_search(text, 0, view_str(part)) != SIZE_MAX;

	if (has != is_expected)
		print_error("%s \"%s\" in:\n%.*s\n", has ? "unexpected" : "no", part, VIEW_FMT(text));
	return has;
}

static inline struct ical_resource resource_of(const char *text)
{
	struct ical_resource r = { 0 };
	struct failure why;

	if (ical_resource_parse(view_str(text), &arena, &r, &why) != FAIL_NONE)
		fail_msg("%s:\n%s", why.text, text);
	return r;
}

/* Returns the time of "20270104" or "20270104T090000". */
static inline int64_t time_of(const char *text)
{
	struct ical_time t = { 0 };

	assert_true(ical_time_parse(view_str(text), &t));
	return t.wall;
}

/* Returns `head`, `n` times `middle`, and `tail`. */
static inline const char *repeated(const char *head, const char *middle, size_t n, const char *tail)
{
	const char *text;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_puts(&b, head);
	for (size_t i = 0; i < n; i++)
		buf_puts(&b, middle);
	buf_puts(&b, tail);
	text = arena_str(&arena, buf_view(&b));
	buf_finish(&b);
	return text;
}

#endif
