/* Scheduling messages: ical/itip.h.  Ada organizes, and what she sends is applied to Bob's copy. */
#include "tests/unit/ical_help.h"

#include "ical/itip.h"

#include "lib/base/banned.h"

#define NINE        "DTSTART:20300107T090000Z\nDTEND:20300107T100000Z\n"
#define BY_ADA      "ORGANIZER:mailto:ada@example.org\n"
#define GUEST(who)  "ATTENDEE:mailto:" who "@example.org\n"
#define SERIES      NINE "RRULE:FREQ=DAILY\n" BY_ADA
#define ON(day)     "RECURRENCE-ID:203001" day "T090000Z\nDTSTART:203001" day "T090000Z\n"
#define REQUEST(of) CALENDAR("METHOD:REQUEST\n" of)

static int64_t now = 1800000000; /* each change is newer than the one before */

static bool is_named(void *name, struct view address)
{
	return view_equal(view_cut(&address, '@'), view_str(name));
}

static struct itip_change plan(const char *who, const char *before, const char *after)
{
	const int64_t time = ++now;
	struct itip_change c = { before ? resource_of(before).root : NULL,
				 after ? resource_of(after).root : NULL,
				 { is_named, (void *)who },
				 .time = time,
				 .now = time };

	assert_int_equal(itip_plan(&c, &arena, NULL), FAIL_NONE);
	return c;
}

/* Returns the one message to the user, as it is read from its mail; NULL if there is none. */
static struct ical_component *message_to(struct itip_change c, const char *who)
{
	struct ical_resource read = { 0 };
	struct buf mail;

	buf_init(&mail, SIZE_MAX);
	for (const struct itip_message *m = c.messages; m; m = m->next)
		for (size_t i = 0; i < m->n_to; i++)
			if (is_named((void *)who, m->to[i])) {
				assert_null(read.root);
				buf_puts(&mail, "Content-Type: " ITIP_MAIL_TYPE "\r\n\r\n");
				(void)itip_put_mail(m, &arena, &mail);
				assert_true(itip_may_be_in(buf_view(&mail)));
				assert_int_equal(itip_extract(buf_view(&mail), &arena, &read, NULL), FAIL_NONE);
			}
	buf_finish(&mail);
	return read.root;
}

/* Updates Bob's copy, which starts as zeros. */
static enum fail apply(struct version *copy, struct ical_component *message)
{
	struct itip_arrival a = {
		message, VIEW("ada@example.org"), copy->resource.root ? copy : NULL, { is_named, (void *)"bob" }
	};
	const enum fail f = itip_apply(&a, &arena, NULL);

	if (f == FAIL_NONE)
		*copy = (struct version){ .resource = resource_of(arena_str(&arena, ical_write(a.result, &arena))),
					  .heard = a.heard };
	return f;
}

static void tell_bob(struct version *copy, const char *before, const char *after)
{
	assert_int_equal(apply(copy, message_to(plan("ada", before, after), "bob")), FAIL_NONE);
}

static void a_removed_attendee_can_be_invited_again(void **state)
{
	const char *with = EVENT(NINE BY_ADA GUEST("bob") GUEST("cy")), *without = EVENT(NINE BY_ADA GUEST("cy"));
	struct version copy = { 0 };

	(void)state;
	tell_bob(&copy, NULL, with);
	tell_bob(&copy, with, without);
	assert_has(copy.resource.text, "STATUS:CANCELLED");
	assert_has(ical_write(message_to(plan("ada", with, without), "bob"), &arena), "SEQUENCE:0");
	assert_null(message_to(plan("ada", with, without), "cy"));
	tell_bob(&copy, without, with);
	assert_lacks(copy.resource.text, "CANCELLED");
}

static void an_undone_deletion_counts_and_a_late_update_does_not(void **state)
{
	const char *first = EVENT(NINE BY_ADA GUEST("bob")),
		   *second = EVENT(NINE BY_ADA GUEST("bob") "LOCATION:Roof\n");
	struct ical_component *late;
	struct version copy = { 0 };

	(void)state;
	tell_bob(&copy, NULL, first);
	late = message_to(plan("ada", first, second), "bob");
	tell_bob(&copy, second, NULL);
	assert_int_equal(apply(&copy, late), FAIL_REFUSED);
	tell_bob(&copy, NULL, second);
	assert_lacks(copy.resource.text, "CANCELLED");
	assert_has(copy.resource.text, "Roof");
}

static void attendees_learn_only_of_their_own_occurrences(void **state)
{
	const struct itip_change c =
		plan("ada", NULL,
		     CALENDAR(VEVENT(SERIES GUEST("bob") "SUMMARY:Usual\nBEGIN:VALARM\nTRIGGER:-PT5M\nEND:VALARM\n")
				      VEVENT(ON("09") BY_ADA GUEST("cy") "SUMMARY:About Bob\n")));
	const struct view bobs = ical_write(message_to(c, "bob"), &arena),
			  cys = ical_write(message_to(c, "cy"), &arena);

	(void)state;
	assert_has(bobs, "EXDATE:20300109T090000Z");
	assert_lacks(bobs, "About Bob");
	assert_lacks(bobs, "VALARM");
	assert_has(cys, "About Bob");
	assert_lacks(cys, "Usual");
}

static void a_forced_message_is_sent_and_its_parameter_removed(void **state)
{
	const struct itip_change c =
		plan("ada", EVENT(NINE BY_ADA GUEST("bob") GUEST("cy")),
		     EVENT(NINE BY_ADA GUEST("cy") "ATTENDEE;SCHEDULE-FORCE-SEND=REQUEST:mailto:bob@example.org\n"));

	(void)state;
	assert_non_null(message_to(c, "bob"));
	assert_null(message_to(c, "cy"));
	assert_true(c.is_edited);
	assert_lacks(ical_write(c.after, &arena), "FORCE");
}

static void a_request_cannot_make_its_recipient_an_organizer(void **state)
{
	struct version copy = { 0 };

	(void)state;
	assert_int_equal(apply(&copy, resource_of(REQUEST(VEVENT(ON("08") BY_ADA GUEST("bob")) VEVENT(
							  ON("09") "ORGANIZER:mailto:bob@example.org\n" GUEST("cy"))))
					      .root),
			 FAIL_REFUSED);
}

static void a_series_from_another_program_keeps_the_overrides_that_it_omits(void **state)
{
	struct version copy = { 0 };

	(void)state;
	tell_bob(&copy, NULL,
		 CALENDAR(VEVENT(SERIES GUEST("bob")) VEVENT(ON("09") BY_ADA GUEST("bob") "LOCATION:Roof\n")));
	assert_int_equal(
		apply(&copy, resource_of(REQUEST(VEVENT(SERIES GUEST("bob") "SEQUENCE:1\nSUMMARY:New\n"))).root),
		FAIL_NONE);
	assert_has(copy.resource.text, "SUMMARY:New");
	assert_has(copy.resource.text, "Roof");
}

static void an_update_keeps_what_the_attendee_has_set(void **state)
{
	struct version copy = { .resource = resource_of(EVENT(NINE BY_ADA GUEST(
					"crew") "ATTENDEE;PARTSTAT=DECLINED:mailto:bob@example.org\n"
						"CLASS:PRIVATE\nTRANSP:TRANSPARENT\nCATEGORIES:Mine\n")) };
	const char *update = REQUEST(VEVENT(NINE BY_ADA GUEST("crew") "LOCATION:Roof\nCLASS:PUBLIC\nTRANSP:OPAQUE\n"));

	(void)state;
	assert_int_equal(apply(&copy, resource_of(update).root), FAIL_NONE);
	assert_has(copy.resource.text, "LOCATION:Roof\r\nCLASS:PRIVATE\r\nTRANSP:TRANSPARENT\r\nCATEGORIES:Mine\r\n"
				       "ATTENDEE;PARTSTAT=DECLINED:mailto:bob@example.org\r\nEND:VEVENT");
}

static void answers_are_no_news_for_attendees(void **state)
{
	struct ical_component *plain = resource_of(EVENT(NINE BY_ADA GUEST("bob"))).root;

	(void)state;
	assert_true(itip_tells_the_same(
		plain, resource_of(EVENT(NINE BY_ADA "ATTENDEE;PARTSTAT=ACCEPTED:mailto:bob@example.org\n")).root,
		&arena));
	assert_false(itip_tells_the_same(plain, resource_of(EVENT(NINE BY_ADA GUEST("bob") GUEST("cy"))).root, &arena));
	assert_false(
		itip_tells_the_same(plain, resource_of(EVENT(NINE BY_ADA GUEST("bob") "LOCATION:x\n")).root, &arena));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_removed_attendee_can_be_invited_again),
		cmocka_unit_test(an_undone_deletion_counts_and_a_late_update_does_not),
		cmocka_unit_test(attendees_learn_only_of_their_own_occurrences),
		cmocka_unit_test(a_forced_message_is_sent_and_its_parameter_removed),
		cmocka_unit_test(a_request_cannot_make_its_recipient_an_organizer),
		cmocka_unit_test(a_series_from_another_program_keeps_the_overrides_that_it_omits),
		cmocka_unit_test(an_update_keeps_what_the_attendee_has_set),
		cmocka_unit_test(answers_are_no_news_for_attendees),
	};

	return cmocka_run_group_tests(tests, NULL, free_arena);
}
