/* Versions and their merge: ical/version.h and merge.h.  Every merge is made in all orders. */
#include "tests/unit/ical_help.h"

#include "ical/itip.h"
#include "ical/series_merge.h"

#include "lib/base/banned.h"

#define NINE          "DTSTART:20270104T090000Z\nDTEND:20270104T100000Z\n"
#define NOON          "DTSTART:20270104T120000Z\nDTEND:20270104T130000Z\n"
#define SERIES        NINE "RRULE:FREQ=DAILY\n"
#define BY_ADA        "ORGANIZER:mailto:ada@example.org\n"
#define GUEST(who, a) "ATTENDEE;PARTSTAT=" a ":mailto:" who "@example.org\n"

static int64_t now = 1800000000; /* each edit is newer than the one before */

static struct view stored(const struct version *v)
{
	struct view message;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	version_put(v, &b);
	message = arena_copy(&arena, buf_view(&b));
	buf_finish(&b);
	return message;
}

static struct version *read_back(const struct version *v)
{
	struct version *back = arena_alloc(&arena, sizeof(*back));

	assert_int_equal(version_read(stored(v), &arena, back, NULL), FAIL_NONE);
	assert_true(view_equal(stored(back), stored(v)));
	return back;
}

static struct version *edit(const struct version *before, const char *text)
{
	const struct ical_resource r = resource_of(text);
	struct version v = version_edit(before, VIEW("u.ics"), &r, version_next_stamp(before, ++now, 7), &arena);

	if (before && r.kind != ICAL_CONTACT)
		assert_int_equal(series_note_edit(before, &v, &arena, NULL), FAIL_NONE);
	return read_back(&v);
}

struct merged {
	struct version *version;
	struct view text, losses; /* the newest version's first, with '|' after each */
	bool is_mixed;
};

static bool is_adas(void *ctx, struct view address)
{
	(void)ctx;
	return view_equal(address, VIEW("ada@example.org"));
}

/* The meetings are over, so nobody is told of a merge. */
static struct merged merge_in_order(struct version *versions, size_t n)
{
	struct itip_merging events = { versions, n, .party = { is_adas }, .now = ICAL_TIME_MAX };
	struct version_merge m;
	struct view losses;
	struct buf b;

	if (versions->resource.kind == ICAL_CONTACT)
		version_merge(versions, n, &arena, &events.merge);
	else
		assert_int_equal(itip_merge(&events, &arena, NULL), FAIL_NONE);
	m = events.merge;
	buf_init(&b, SIZE_MAX);
	for (size_t i = 0; i < n; i++)
		buf_printf(&b, "%.*s|", VIEW_FMT(m.losses[i]));
	losses = arena_copy(&arena, buf_view(&b));
	buf_finish(&b);
	return (struct merged){ read_back(&m.result), m.result.resource.text, losses, m.is_mixed };
}

/* `c` may be NULL. */
static struct merged merge(const struct version *a, const struct version *b, const struct version *c)
{
	const struct version *all[] = { a, b, c };
	const size_t n = c ? 3 : 2;
	struct merged first = { 0 };

	for (size_t order = 0; order < 2 * n; order++) {
		struct version versions[3];
		struct merged m;

		for (size_t i = 0; i < n; i++)
			versions[i] = *all[(order + (order < n ? i : n - i)) % n];
		m = merge_in_order(versions, n);
		first = order == 0 ? m : first;
		assert_text(stored(m.version), arena_str(&arena, stored(first.version)));
		assert_true(view_equal(m.losses, first.losses) && m.is_mixed == first.is_mixed);
	}
	return first;
}

static struct merged merge_edits(const char *base, const char *older, const char *newer)
{
	const struct version *common = edit(NULL, base), *a = edit(common, older);

	return merge(a, edit(common, newer), NULL);
}

/* Versions. -------------------------------------------------------------------------------------------------------- */

static void a_version_keeps_its_bytes_and_its_header_stays_a_header(void **state)
{
	const struct ical_resource r = resource_of(CARD("UID:a b>\nFN:Ada\\nResource-Name: x\r\n\r\n"));
	const struct version v = version_edit(NULL, VIEW("a\r\n%41.vcf"), &r, 5, &arena);
	struct version unread;

	(void)state;
	assert_text(read_back(&v)->name, "a\r\n%41.vcf");
	assert_true(view_equal(read_back(&v)->resource.text, r.text));
	assert_has(stored(&v), "Message-ID: <a%20b%3E>\r\nSubject: Ada Resource-Name: x\r\n");
	assert_int_equal(version_read(VIEW("Subject: mail\r\n\r\n" CARD("")), &arena, &unread, NULL), FAIL_CORRUPT);
}

static void only_fields_that_differ_get_a_stamp(void **state)
{
	const struct version *v = edit(NULL, EVENT("SUMMARY:a\nLOCATION;A=1;B=\"2\":here\n"));

	(void)state;
	assert_int_equal(edit(v, EVENT("location;B=2;a=1:he\n re\nSUMMARY:a\n"))->stamps.n, 0);
	assert_int_equal(edit(v, EVENT("SUMMARY:b\nLOCATION;A=1;B=2:here\n"))->stamps.n, 1);
}

static void stamps_rise_although_the_clock_goes_back(void **state)
{
	const struct version *v = edit(NULL, EVENT(""));

	(void)state;
	assert_true(version_next_stamp(v, now - 31536000, 0) > version_newest_stamp(v));
}

static void the_header_stays_small_after_many_edits(void **state)
{
	const struct version *early = edit(edit(NULL, EVENT("SUMMARY:a\n")), EVENT("SUMMARY:kept\n")), *v = early;

	(void)state;
	for (unsigned i = 0; i < 2 * VERSION_SEEN_MAX; i++)
		v = edit(v, i % 2 ? EVENT("SUMMARY:kept\nURL:1\n") : EVENT("SUMMARY:kept\nURL:2\n"));
	assert_true(v->seen.n <= VERSION_SEEN_MAX + 4);
	assert_text(merge(edit(v, EVENT("SUMMARY:new\n")), early, NULL).losses, "||");
}

/* Merging. --------------------------------------------------------------------------------------------------------- */

static void a_move_and_a_new_room_both_hold(void **state)
{
	const struct merged m =
		merge_edits(EVENT(NINE "LOCATION:A\n"), EVENT(NOON "LOCATION:A\n"), EVENT(NINE "LOCATION:B\n"));

	(void)state;
	assert_text(m.text, "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nBEGIN:VEVENT\r\nUID:u\r\nDTSTART:20270104T120000Z\r\n"
			    "DTEND:20270104T130000Z\r\nLOCATION:B\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n");
	assert_text(m.losses, "||");
	assert_true(m.is_mixed);
}

static void of_two_values_the_newer_holds_and_the_other_is_named(void **state)
{
	const struct merged m = merge_edits(EVENT("LOCATION:A\n"), EVENT("LOCATION:B\n"), EVENT("LOCATION:C\n"));

	(void)state;
	assert_text(m.text, EVENT("LOCATION:C\n"));
	assert_text(m.losses, "|LOCATION|");
}

static void an_ancestor_and_an_equal_edit_are_no_conflict(void **state)
{
	const struct version *base = edit(NULL, EVENT("LOCATION:A\nURL:x\n"));
	const struct merged later = merge(base, edit(base, EVENT("LOCATION:B\n")), NULL);
	const struct merged equal = merge_edits(EVENT("LOCATION:A\n"), EVENT("LOCATION:B\n"), EVENT("LOCATION:B\n"));

	(void)state;
	assert_text(later.text, EVENT("LOCATION:B\n"));
	assert_text(equal.text, EVENT("LOCATION:B\n"));
	assert_false(later.is_mixed || equal.is_mixed);
}

static void a_removal_holds_unless_the_field_was_edited(void **state)
{
	const struct merged m = merge_edits(EVENT("LOCATION:A\nURL:x\n"), EVENT("LOCATION:B\nURL:x\n"), EVENT(""));

	(void)state;
	assert_has(m.text, "LOCATION:B");
	assert_lacks(m.text, "URL");
}

static void start_end_and_rule_are_one_field(void **state)
{
	const struct merged m = merge_edits(EVENT(NINE), EVENT(SERIES), EVENT(NOON));

	(void)state;
	assert_text(m.text, EVENT(NOON));
	assert_text(m.losses, "|DTSTART|");
}

static void bookkeeping_never_conflicts_and_the_highest_sequence_holds(void **state)
{
	const struct merged m = merge_edits(EVENT("SEQUENCE:1\n"), EVENT("SEQUENCE:10\nDTSTAMP:1\nLAST-MODIFIED:1\n"),
					    EVENT("SEQUENCE:2\nDTSTAMP:2\nLAST-MODIFIED:2\n"));

	(void)state;
	assert_has(m.text, "SEQUENCE:10\r\nDTSTAMP:2\r\nLAST-MODIFIED:2\r\n");
	assert_false(m.is_mixed);
}

static void each_attendee_is_a_field(void **state)
{
	const struct merged m = merge_edits(EVENT(NINE BY_ADA GUEST("a", "NEEDS-ACTION") GUEST("b", "NEEDS-ACTION")),
					    EVENT(NINE BY_ADA GUEST("a", "ACCEPTED") GUEST("b", "NEEDS-ACTION")),
					    EVENT(NINE BY_ADA GUEST("a", "NEEDS-ACTION") GUEST("b", "DECLINED")));

	(void)state;
	assert_has(m.text, "ACCEPTED:mailto:a@");
	assert_has(m.text, "DECLINED:mailto:b@");
	assert_text(m.losses, "||");
}

static void a_removed_attendee_stays_removed_and_a_new_one_stays(void **state)
{
	const char *base = EVENT(NINE BY_ADA GUEST("hall", "ACCEPTED")),
		   *moved = EVENT(NOON BY_ADA GUEST("hall", "NEEDS-ACTION"));
	const char *replaced = EVENT(NINE BY_ADA GUEST("attic", "NEEDS-ACTION"));
	const struct merged both[] = { merge_edits(base, moved, replaced), merge_edits(base, replaced, moved) };

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		assert_has(both[i].text, "T120000Z");
		assert_has(both[i].text, "attic@");
		assert_lacks(both[i].text, "hall@");
		assert_text(both[i].losses, "||");
	}
}

static void an_answer_for_a_time_that_lost_is_reset_and_stays_so(void **state)
{
	const struct version *base = edit(NULL, EVENT(NINE BY_ADA GUEST("a", "NEEDS-ACTION")));
	const struct version *moved = edit(base, EVENT(NOON BY_ADA GUEST("a", "NEEDS-ACTION")));
	const struct version *answered = edit(base, EVENT(NINE BY_ADA GUEST("a", "ACCEPTED")));
	const struct merged m = merge(moved, answered, NULL);

	(void)state;
	assert_has(m.text, "T120000Z");
	assert_lacks(m.text, "ACCEPTED");
	assert_lacks(merge(m.version, answered, NULL).text, "ACCEPTED");
}

static void each_exception_is_a_field(void **state)
{
	const struct merged m = merge_edits(EVENT(SERIES "EXDATE:20270105T090000Z\n"),
					    CALENDAR(VEVENT(SERIES "EXDATE:20270105T090000Z,20270106T090000Z\n")
							     VEVENT("RECURRENCE-ID:20270110T090000Z\nSUMMARY:ten\n")),
					    CALENDAR(VEVENT(SERIES "EXDATE:20270107T090000Z\n") VEVENT(
						    "RECURRENCE-ID:20270111T090000Z\nSUMMARY:eleven\n")));

	(void)state;
	assert_lacks(m.text, "20270105");
	assert_has(m.text, "EXDATE:20270106T090000Z\r\nEXDATE:20270107T090000Z\r\n");
	assert_has(m.text, "SUMMARY:ten");
	assert_has(m.text, "SUMMARY:eleven");
	assert_text(m.losses, "||");
}

#define TUESDAYS  "DTSTART:20270105T090000Z\nDURATION:PT1H\nRRULE:FREQ=WEEKLY;COUNT=4\n"
#define THURSDAYS "DTSTART:20270107T140000Z\nDURATION:PT1H\nRRULE:FREQ=WEEKLY;COUNT=4\n"
#define THIRD(title)                                                                                                   \
	VEVENT("RECURRENCE-ID:20270119T090000Z\nDTSTART:20270119T090000Z\nDURATION:PT1H\nSUMMARY:" title "\n")

static void exceptions_move_with_their_series(void **state)
{
	const char *changed = CALENDAR(VEVENT(TUESDAYS "EXDATE:20270112T090000Z\n") THIRD("own"));
	const struct merged both[] = { merge_edits(EVENT(TUESDAYS), changed, EVENT(THURSDAYS)),
				       merge_edits(EVENT(TUESDAYS), EVENT(THURSDAYS), changed) };

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		assert_has(both[i].text, "EXDATE:20270114T140000Z");
		assert_has(both[i].text, "SUMMARY:own\r\nRECURRENCE-ID:20270121T140000Z\r\nDTSTART:20270121T140000Z");
		assert_lacks(both[i].text, "T090000Z");
		assert_text(both[i].losses, "||");
	}
}

static void a_changed_date_that_the_series_has_lost_is_named(void **state)
{
	const struct merged m =
		merge_edits(EVENT(TUESDAYS), CALENDAR(VEVENT(TUESDAYS) THIRD("own")),
			    EVENT("DTSTART:20270105T090000Z\nDURATION:PT1H\nRRULE:FREQ=WEEKLY;COUNT=2\n"));

	(void)state;
	assert_lacks(m.text, "own");
	assert_text(m.losses, "|VEVENT|");
}

static void another_spelling_of_a_time_beats_no_edit(void **state)
{
	const char *rewritten = CALENDAR(
		VEVENT("DTSTART:20270105T090000Z\nDTEND:20270105T100000Z\nRRULE:FREQ=WEEKLY;COUNT=4;BYDAY=TU\n") VEVENT(
			"RECURRENCE-ID;TZID=Europe/Berlin:20270119T100000\nDTSTART:20270119T090000Z\nDURATION:PT60M\nSUMMARY:old\n"));
	const char *base = CALENDAR(VEVENT(TUESDAYS) THIRD("old"));
	const struct merged retitled = merge_edits(base, CALENDAR(VEVENT(TUESDAYS) THIRD("new")), rewritten);
	const struct merged moved = merge_edits(base, EVENT(THURSDAYS), rewritten);

	(void)state;
	assert_has(retitled.text, "SUMMARY:new");
	assert_lacks(retitled.text, "SUMMARY:old");
	assert_text(retitled.losses, "||");
	assert_has(moved.text, "DTSTART:20270107T140000Z");
	assert_text(moved.losses, "||");
}

static void a_vcard_group_is_one_field(void **state)
{
	const struct merged m = merge_edits(CARD("FN:A\nitem1.TEL:1\nitem1.X-ABLabel:home\n"),
					    CARD("FN:B\nitem1.TEL:1\nitem1.X-ABLabel:boat\n"),
					    CARD("FN:A\nitem1.TEL:2\nitem1.X-ABLabel:home\n"));

	(void)state;
	assert_text(m.text,
		    "BEGIN:VCARD\r\nVERSION:3.0\r\nFN:B\r\nitem1.TEL:2\r\nitem1.X-ABLabel:home\r\nEND:VCARD\r\n");
	assert_text(m.losses, "|TEL|");
}

static void new_groups_with_one_name_both_stay(void **state)
{
	const struct version *base = edit(NULL, CARD("FN:A\n"));
	const struct version *phone = edit(base, CARD("FN:A\nitem1.TEL:1\nitem1.X-ABLabel:boat\n"));
	const struct merged m = merge(phone, edit(base, CARD("FN:A\nitem1.EMAIL:e\nitem1.X-ABLabel:club\n")), NULL);

	(void)state;
	assert_has(m.text, "item1.EMAIL:e\r\nitem1.X-ABLabel:club\r\nitem2.TEL:1\r\nitem2.X-ABLabel:boat\r\nEND");
	assert_text(m.losses, "||");
	assert_true(view_equal(merge(m.version, phone, NULL).text, m.text));
}

static void versions_without_a_common_past_are_united(void **state)
{
	const struct version *a = edit(NULL, CARD("FN:A\nTEL:1\n"));
	const struct merged m = merge(a, edit(NULL, CARD("FN:B\nEMAIL:e\n")), NULL);

	(void)state;
	assert_has(m.text, "FN:B\r\nEMAIL:e\r\nTEL:1\r\n");
	assert_text(m.losses, "|FN|");
}

static void an_event_and_a_task_with_one_uid_leave_a_valid_resource(void **state)
{
	const struct version *a = edit(NULL, CALENDAR(VEVENT(SERIES) VEVENT("RECURRENCE-ID:20270105T090000Z\n")));
	const struct merged m = merge(a, edit(NULL, CALENDAR("BEGIN:VTODO\nUID:u\nEND:VTODO\n")), NULL);

	(void)state;
	assert_int_equal(m.version->resource.kind, ICAL_TASK);
	assert_text(m.losses, "|all|");
}

static void three_sides_end_alike_whichever_two_meet_first(void **state)
{
	const struct version *base = edit(NULL, EVENT(NINE "SUMMARY:a\nLOCATION:a\n"));
	const struct version *a = edit(base, EVENT(NOON "SUMMARY:a\nLOCATION:a\n"));
	const struct version *b = edit(base, EVENT(NINE "SUMMARY:b\nLOCATION:b\n"));
	const struct version *c = edit(base, EVENT(NINE "SUMMARY:a\nLOCATION:c\n"));
	const struct merged all = merge(a, b, c);
	const struct version *ab = merge(a, b, NULL).version, *bc = merge(b, c, NULL).version;
	const char *expected = arena_str(&arena, stored(all.version));

	(void)state;
	assert_has(all.text, "T130000Z\r\nSUMMARY:b\r\nLOCATION:c\r\n");
	assert_text(all.losses, "|LOCATION||");
	assert_text(stored(merge(ab, c, NULL).version), expected);
	assert_text(stored(merge(a, bc, NULL).version), expected);
	assert_text(stored(merge(ab, bc, NULL).version), expected);
	assert_text(stored(merge(all.version, b, base).version), expected);
	assert_false(merge(all.version, b, base).is_mixed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_version_keeps_its_bytes_and_its_header_stays_a_header),
		cmocka_unit_test(only_fields_that_differ_get_a_stamp),
		cmocka_unit_test(stamps_rise_although_the_clock_goes_back),
		cmocka_unit_test(the_header_stays_small_after_many_edits),
		cmocka_unit_test(a_move_and_a_new_room_both_hold),
		cmocka_unit_test(of_two_values_the_newer_holds_and_the_other_is_named),
		cmocka_unit_test(an_ancestor_and_an_equal_edit_are_no_conflict),
		cmocka_unit_test(a_removal_holds_unless_the_field_was_edited),
		cmocka_unit_test(start_end_and_rule_are_one_field),
		cmocka_unit_test(bookkeeping_never_conflicts_and_the_highest_sequence_holds),
		cmocka_unit_test(each_attendee_is_a_field),
		cmocka_unit_test(a_removed_attendee_stays_removed_and_a_new_one_stays),
		cmocka_unit_test(an_answer_for_a_time_that_lost_is_reset_and_stays_so),
		cmocka_unit_test(each_exception_is_a_field),
		cmocka_unit_test(exceptions_move_with_their_series),
		cmocka_unit_test(a_changed_date_that_the_series_has_lost_is_named),
		cmocka_unit_test(another_spelling_of_a_time_beats_no_edit),
		cmocka_unit_test(a_vcard_group_is_one_field),
		cmocka_unit_test(new_groups_with_one_name_both_stay),
		cmocka_unit_test(versions_without_a_common_past_are_united),
		cmocka_unit_test(an_event_and_a_task_with_one_uid_leave_a_valid_resource),
		cmocka_unit_test(three_sides_end_alike_whichever_two_meet_first),
	};

	return cmocka_run_group_tests(tests, NULL, free_arena);
}
