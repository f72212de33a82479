/* Time zones and recurrences: ical/zones.h and occurrences.h. */
#include "tests/unit/ical_help.h"

#include "ical/occurrences.h"
#include "ical/zones.h"

#include "lib/base/banned.h"

#define BERLIN ";TZID=Europe/Berlin:"
/* As Outlook writes a zone: from the year 1601 on. */
#define PARIS                                                                                                          \
	"BEGIN:VTIMEZONE\nTZID:Paris\\, Madrid\nBEGIN:STANDARD\nDTSTART:16011028T030000\n"                             \
	"RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10\nTZOFFSETFROM:+0200\nTZOFFSETTO:+0100\nEND:STANDARD\n"                \
	"BEGIN:DAYLIGHT\nDTSTART:16010325T020000\nRRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=3\n"                            \
	"TZOFFSETFROM:+0100\nTZOFFSETTO:+0200\nEND:DAYLIGHT\nEND:VTIMEZONE\n"

static int by_start(const void *a, const void *b)
{
	const int64_t x = ((const struct ical_occurrence *)a)->span.from,
		      y = ((const struct ical_occurrence *)b)->span.from;

	return (x > y) - (x < y);
}

static struct ical_window window_of(const char *from, const char *to)
{
	return (struct ical_window){ .range = { time_of(from), time_of(to) } };
}

static struct ical_occurrences find(const char *text, struct ical_window window)
{
	struct ical_occurrences found;

	assert_int_equal(ical_find_occurrences(resource_of(text).root, &window, &arena, &found, NULL), FAIL_NONE);
	qsort(found.at, found.n, sizeof(found.at[0]), by_start);
	return found;
}

/* Returns "0104T0900+60 …": each start in UTC, with the length in minutes; and "?" if there may be others. */
static struct view listed(struct ical_occurrences found)
{
	struct view text;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	for (const struct ical_occurrence *o = found.at; o < found.at + found.n; o++)
		buf_printf(&b, "%s%.*s+%d", b.len ? " " : "",
			   VIEW_FMT(view_sub(ical_utc_write(o->span.from, &arena), 4, 9)),
			   (int)((o->span.to - o->span.from) / 60));
	buf_puts(&b, found.is_incomplete ? "?" : "");
	text = arena_copy(&arena, buf_view(&b));
	buf_finish(&b);
	return text;
}

#define assert_in_2027(text, expected) assert_text(listed(find(text, window_of("20270101", "20280101"))), expected)

/* Zones. ----------------------------------------------------------------------------------------------------------- */

static void zones_are_known_by_their_iana_windows_and_vendor_names(void **state)
{
	(void)state;
	assert_in_2027(EVENT("DTSTART" BERLIN "20270701T120000\n"), "0701T1000+0");
	assert_in_2027(EVENT("DTSTART;TZID=\"W. Europe Standard Time\":20270701T120000\n"), "0701T1000+0");
	assert_in_2027(EVENT("DTSTART;TZID=India Standard Time:20270701T120000\n"), "0701T0630+0");
	assert_in_2027(EVENT("DTSTART;TZID=US/Pacific:20270701T120000\n"), "0701T1900+0");
	assert_in_2027(EVENT("DTSTART;TZID=/mozilla.org/20050126_1/Australia/Sydney:20270101T120000\n"), "0101T0100+0");
	assert_in_2027(EVENT("DTSTART;TZID=UTC:20270701T120000\n"), "0701T1200+0");
}

static void a_zone_that_the_event_defines_comes_first(void **state)
{
	(void)state;
	assert_in_2027(CALENDAR(PARIS VEVENT("DTSTART;TZID=\"Paris, Madrid\":20270701T120000\n")), "0701T1000+0");
	assert_in_2027(CALENDAR("BEGIN:VTIMEZONE\nTZID:Europe/Berlin\nBEGIN:STANDARD\nDTSTART:19700101T000000\n"
				"TZOFFSETFROM:+0500\nTZOFFSETTO:+0500\nEND:STANDARD\nEND:VTIMEZONE\n" VEVENT(
					"DTSTART" BERLIN "20270701T120000\n")),
		       "0701T0700+0");
}

static void a_missing_zone_is_added_once_and_an_unknown_one_not_at_all(void **state)
{
	struct ical_component *c =
		resource_of(
			EVENT("DTSTART;TZID=Tokyo Standard Time:20270701T120000\nDTEND;TZID=Mars/Olympus:20270701\n"))
			.root;

	(void)state;
	ical_add_zones(c, NULL, &arena);
	ical_add_zones(c, NULL, &arena);
	assert_ptr_equal(ical_find_zone(c, VIEW("Tokyo Standard Time"), &arena), c->children);
	assert_text(c->children->next->name, "VEVENT");
}

static void skipped_and_repeated_times_have_the_offset_before_the_change(void **state)
{
	(void)state;
	assert_in_2027(EVENT("DTSTART" BERLIN "20270328T023000\n"), "0328T0130+0");
	assert_in_2027(EVENT("DTSTART" BERLIN "20271031T023000\n"), "1031T0030+0");
}

static void dates_and_floating_times_are_in_the_zone_of_the_window(void **state)
{
	struct ical_window window = window_of("20270101", "20280101");

	(void)state;
	window.zone = resource_of(CALENDAR(PARIS VEVENT(""))).root->children;
	assert_text(listed(find(EVENT("DTSTART;VALUE=DATE:20270328\n"), window)), "0327T2300+1380");
	assert_text(listed(find(EVENT("DTSTART:20270701T120000\n"), window)), "0701T1000+0");
	assert_text(listed(find(EVENT("DTSTART:20270701T120000Z\n"), window)), "0701T1200+0");
}

/* Rules. ----------------------------------------------------------------------------------------------------------- */

static void a_rule_follows_the_wall_clock(void **state)
{
	(void)state;
	assert_in_2027(
		EVENT("DTSTART" BERLIN "20270322T090000\nDTEND" BERLIN "20270322T100000\nRRULE:FREQ=WEEKLY;COUNT=2\n"),
		"0322T0800+60 0329T0700+60");
	assert_in_2027(EVENT("DTSTART" BERLIN "20270327T120000\nDURATION:P1D\n"), "0327T1100+1380");
}

static void count_and_until_include_their_last_occurrence(void **state)
{
	(void)state;
	assert_in_2027(EVENT("DTSTART" BERLIN "20270104T090000\nRRULE:FREQ=DAILY;UNTIL=20270105T080000Z\n"),
		       "0104T0800+0 0105T0800+0");
	assert_in_2027(EVENT("DTSTART" BERLIN "20270104T090000\nRRULE:FREQ=DAILY;UNTIL=20270105T075959Z\n"),
		       "0104T0800+0");
	assert_in_2027(EVENT("DTSTART:20270104T090000\nRRULE:FREQ=DAILY;UNTIL=20270105\n"), "0104T0900+0 0105T0900+0");
	assert_in_2027(EVENT("DTSTART:20261230T090000Z\nRRULE:FREQ=DAILY;COUNT=3\n"), "0101T0900+0");
	assert_in_2027(EVENT("DTSTART:20270104T090000Z\nRRULE:FREQ=WEEKLY;BYDAY=WE;COUNT=2\n"),
		       "0104T0900+0 0106T0900+0");
}

static void monthly_and_yearly_rules_skip_days_that_do_not_exist(void **state)
{
	(void)state;
	assert_in_2027(EVENT("DTSTART:20270131T090000Z\nRRULE:FREQ=MONTHLY;COUNT=3\n"),
		       "0131T0900+0 0331T0900+0 0531T0900+0");
	assert_in_2027(EVENT("DTSTART;VALUE=DATE:20240229\nRRULE:FREQ=YEARLY\n"), "");
	assert_in_2027(EVENT("DTSTART;VALUE=DATE:16040314\nRRULE:FREQ=YEARLY\n"), "0314T0000+1440");
	assert_in_2027(EVENT("DTSTART:20270129T090000Z\nRRULE:FREQ=MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1;COUNT=2\n"),
		       "0129T0900+0 0226T0900+0");
}

static void an_old_rule_keeps_its_rhythm(void **state)
{
	const struct ical_window january = window_of("20270101", "20270120");

	(void)state;
	assert_text(
		listed(find(EVENT("DTSTART:20000103T090000Z\nRRULE:FREQ=WEEKLY;INTERVAL=2;BYDAY=MO,FR\n"), january)),
		"0101T0900+0 0111T0900+0 0115T0900+0");
	assert_text(listed(find(EVENT("DTSTART:20000101T090000Z\nRRULE:FREQ=DAILY;INTERVAL=10\n"), january)),
		    "0109T0900+0 0119T0900+0");
}

static void exceptions_remove_move_and_add_occurrences(void **state)
{
	const char *text =
		CALENDAR(VEVENT("RECURRENCE-ID:20270106T080000Z\nDTSTART:20270201T120000Z\nDURATION:PT5M\n")
				 VEVENT("DTSTART" BERLIN "20270104T090000\nDURATION:PT1H\nRRULE:FREQ=DAILY;COUNT=5\n"
					"EXDATE" BERLIN "20270104T090000,20270105T090000\nEXDATE;VALUE=DATE:20270107\n"
					"RDATE:20270108T080000Z\nRDATE;VALUE=PERIOD:20270301T080000Z/PT2H\n"));
	struct ical_window by_id = window_of("20270106", "20270107");

	(void)state;
	assert_in_2027(text, "0108T0800+60 0201T1200+5 0301T0800+120");
	assert_text(listed(find(text, by_id)), "");
	by_id.is_by_id = true;
	assert_text(listed(find(text, by_id)), "0201T1200+5");
}

static void an_override_at_midnight_replaces_a_whole_day(void **state)
{
	(void)state;
	assert_in_2027(CALENDAR(VEVENT("DTSTART;VALUE=DATE:20270104\nRRULE:FREQ=DAILY;COUNT=2\n") VEVENT(
			       "RECURRENCE-ID" BERLIN "20270105T000000\nDTSTART;VALUE=DATE:20270110\n")),
		       "0104T0000+1440 0110T0000+1440");
}

static void what_is_not_evaluated_is_marked_incomplete(void **state)
{
	const struct ical_occurrences daily =
		find(EVENT("DTSTART:20270104T090000Z\nRRULE:FREQ=DAILY\n"), window_of("20270101", "20500101"));

	(void)state;
	assert_true(daily.is_incomplete && daily.n == ICAL_OCCURRENCES_MAX);
	assert_in_2027(EVENT("DTSTART:20270104T090000Z\nRRULE:FREQ=HOURLY;BYMONTH=2;BYMONTHDAY=30\n"), "0104T0900+0?");
	assert_in_2027(EVENT("DTSTART:20270104T090000Z\nRRULE:nonsense\n"), "0104T0900+0?");
	assert_in_2027(CALENDAR("BEGIN:VTODO\nUID:t\nEND:VTODO\n"), "?");
}

static void a_rule_that_never_matches_ends_with_the_window(void **state)
{
	(void)state;
	assert_in_2027(EVENT("DTSTART:20270104T090000Z\nRRULE:FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30\n"), "0104T0900+0");
}

static void a_single_occurrence_has_its_own_times_and_no_rule(void **state)
{
	const char *text = EVENT("DTSTART" BERLIN "20270104T090000\nDURATION:PT1H\nRRULE:FREQ=DAILY\nSUMMARY:s\n");
	const struct ical_occurrences found = find(text, window_of("20270701", "20270702"));
	struct ical_component **instances = ical_list_instances(resource_of(text).root, &arena);

	(void)state;
	assert_int_equal(found.n, 1);
	assert_text(
		ical_write(ical_single_out(instances[found.at->instance], found.at, &arena), &arena),
		"BEGIN:VEVENT\r\nUID:u\r\nDTSTART:20270701T070000Z\r\nSUMMARY:s\r\nRECURRENCE-ID:20270701T070000Z\r\n"
		"DTEND:20270701T080000Z\r\nEND:VEVENT\r\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(zones_are_known_by_their_iana_windows_and_vendor_names),
		cmocka_unit_test(a_zone_that_the_event_defines_comes_first),
		cmocka_unit_test(a_missing_zone_is_added_once_and_an_unknown_one_not_at_all),
		cmocka_unit_test(skipped_and_repeated_times_have_the_offset_before_the_change),
		cmocka_unit_test(dates_and_floating_times_are_in_the_zone_of_the_window),
		cmocka_unit_test(a_rule_follows_the_wall_clock),
		cmocka_unit_test(count_and_until_include_their_last_occurrence),
		cmocka_unit_test(monthly_and_yearly_rules_skip_days_that_do_not_exist),
		cmocka_unit_test(an_old_rule_keeps_its_rhythm),
		cmocka_unit_test(exceptions_remove_move_and_add_occurrences),
		cmocka_unit_test(an_override_at_midnight_replaces_a_whole_day),
		cmocka_unit_test(what_is_not_evaluated_is_marked_incomplete),
		cmocka_unit_test(a_rule_that_never_matches_ends_with_the_window),
		cmocka_unit_test(a_single_occurrence_has_its_own_times_and_no_rule),
	};

	return cmocka_run_group_tests(tests, NULL, free_arena);
}
