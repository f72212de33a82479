/* The zones of outgoing messages: ical_trim_zones. */
#include "tests/unit/ical_help.h"

#include "ical/occurrences.h"
#include "ical/zones.h"

#include "lib/base/banned.h"

#define ZONE_TABLE "/usr/share/zoneinfo/zone1970.tab"

static struct ical_component *event_in(const char *zone, const char *start, const char *rule)
{
	struct ical_component *calendar;
	char text[300];

	(void)snprintf(text, sizeof(text), EVENT("DTSTART;TZID=%s:%s\nDURATION:PT1H\n%s"), zone, start, rule);
	calendar = resource_of(arena_str(&arena, view_str(text))).root;
	ical_add_zones(calendar, NULL, &arena);
	return calendar;
}

static struct view trimmed(const char *zone, const char *start, const char *rule)
{
	struct ical_component *calendar = event_in(zone, start, rule);

	ical_trim_zones(calendar, &arena);
	return ical_write(calendar->children, &arena);
}

static void a_zone_with_summer_time_becomes_two_rules(void **)
{
	const struct view once = trimmed("Europe/Berlin", "20270701T100000", "");

	assert_has(once, "BEGIN:DAYLIGHT\r\nDTSTART:19700329T020000\r\nTZOFFSETFROM:+0100\r\nTZOFFSETTO:+0200\r\n"
			 "TZNAME:CEST\r\nRRULE:FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU\r\nEND:DAYLIGHT\r\n"
			 "BEGIN:STANDARD\r\nDTSTART:19701025T030000\r\nTZOFFSETFROM:+0200\r\nTZOFFSETTO:+0100\r\n"
			 "TZNAME:CET\r\nRRULE:FREQ=YEARLY;BYMONTH=10;BYDAY=-1SU\r\nEND:STANDARD\r\nEND:VTIMEZONE");
	assert_true(view_equal(once, trimmed("Europe/Berlin", "20270701T100000", "RRULE:FREQ=WEEKLY\n")));
	assert_has(trimmed("America/New_York", "20270101T100000", "RRULE:FREQ=WEEKLY\n"), "BYMONTH=3;BYDAY=2SU\r\n");
}

static void a_zone_that_gave_up_summer_time_has_one_offset(void **)
{
	assert_lacks(trimmed("Asia/Tokyo", "20270701T100000", "RRULE:FREQ=WEEKLY\n"), "DAYLIGHT");
	assert_lacks(trimmed("America/Sao_Paulo", "20190701T100000", "RRULE:FREQ=WEEKLY\n"), "DAYLIGHT");
}

static void an_older_series_keeps_the_changes_that_it_has_seen(void **)
{
	const struct view zone = trimmed("America/Sao_Paulo", "20180701T100000", "RRULE:FREQ=WEEKLY\n");

	assert_has(zone, "TZOFFSETTO:-0200");
	assert_lacks(zone, "DTSTART:19");
	assert_has(zone, "TZOFFSETFROM:-0300\r\nTZOFFSETTO:-0300\r\nTZNAME:-03\r\nEND:DAYLIGHT");
}

static void a_zone_that_is_not_understood_stays(void **)
{
	struct ical_component *calendar =
		resource_of(
			CALENDAR("BEGIN:VTIMEZONE\nTZID:z\nBEGIN:STANDARD\nDTSTART:19700101T000000\n"
				 "RRULE:FREQ=YEARLY;BYYEARDAY=100\nTZOFFSETFROM:+0100\nTZOFFSETTO:+0200\nEND:STANDARD\n"
				 "END:VTIMEZONE\n" VEVENT("DTSTART;TZID=z:20270701T100000\n")))
			.root;
	const struct ical_component *zone = calendar->children;

	ical_trim_zones(calendar, &arena);
	assert_ptr_equal(calendar->children, zone);
}

static void assert_same_instants(const char *zone, const char *start, const char *rule)
{
	const struct ical_window window = { .range = { time_of("20150101"), time_of("20340101") } };
	struct ical_component *calendar = event_in(zone, start, rule);
	struct ical_occurrences before, after;

	assert_int_equal(ical_find_occurrences(calendar, &window, &arena, &before, NULL), FAIL_NONE);
	ical_trim_zones(calendar, &arena);
	assert_int_equal(ical_find_occurrences(calendar, &window, &arena, &after, NULL), FAIL_NONE);
	assert_true(before.n > 0 && before.n == after.n);
	for (size_t i = 0; i < before.n; i++)
		if (before.at[i].span.from != after.at[i].span.from)
			fail_msg("%s, from %s: %.*s has moved", zone, start,
				 VIEW_FMT(ical_utc_write(before.at[i].span.from, &arena)));
}

/* The clocks change at night, and mostly on a Sunday. */
static void no_instant_changes_in_any_zone_of_the_system(void **)
{
	FILE *table = fopen(ZONE_TABLE, "r");
	char line[500], zone[64];
	unsigned n = 0;

	assert_non_null(table);
	while (fgets(line, sizeof(line), table)) {
		if (line[0] == '#' || sscanf(line, "%*s %*s %63s", zone) != 1)
			continue;
		assert_same_instants(zone, "20270701T100000", "");
		assert_same_instants(zone, "20270103T023000", "RRULE:FREQ=WEEKLY\n");
		assert_same_instants(zone, "20160103T013000", "RRULE:FREQ=WEEKLY;UNTIL=20280101T000000Z\n");
		arena_reset(&arena);
		n++;
	}
	(void)fclose(table);
	assert_true(n > 300);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_zone_with_summer_time_becomes_two_rules),
		cmocka_unit_test(a_zone_that_gave_up_summer_time_has_one_offset),
		cmocka_unit_test(an_older_series_keeps_the_changes_that_it_has_seen),
		cmocka_unit_test(a_zone_that_is_not_understood_stays),
		cmocka_unit_test(no_instant_changes_in_any_zone_of_the_system),
	};

	return cmocka_run_group_tests(tests, NULL, free_arena);
}
