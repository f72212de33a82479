/* davd/outbox.c - POST to the scheduling outbox: asks when attendees are busy (RFC 6638 5). */
#include "davd/target.h"
#include "groupware/free_busy.h"
#include "mailbox/users/senders.h"

#include "lib/base/banned.h"

#define INVALID "<c:valid-scheduling-message/>"

static struct view address_of(struct view uri)
{
	return view_starts_nocase(uri, VIEW("mailto:")) ? view_from(uri, strlen("mailto:")) : uri;
}

/* Returns the request's VFREEBUSY; or NULL. */
static const struct ical_component *find_question(const struct ical_component *calendar)
{
	if (!ical_is(ical_value(calendar, "METHOD"), "REQUEST"))
		return NULL;
	ICAL_EACH_CHILD(c, calendar)
		if (ical_is(c->name, "VFREEBUSY"))
			return c;
	return NULL;
}

static enum fail check_question(struct dav_call *call, const struct ical_component *question, struct ical_span *range)
{
	const struct view organizer = address_of(ical_value(question, "ORGANIZER"));
	struct ical_time start, end;
	size_t n = 0;

	ICAL_EACH_NAMED(attendee, question, "ATTENDEE")
		n++;
	if (!ical_time_of(question, "DTSTART", &start) || !ical_time_of(question, "DTEND", &end) ||
	    start.wall >= end.wall || start.zone.len > 0 || end.zone.len > 0 || n == 0)
		return dav_refuse(call, 400, INVALID, "the request needs an ATTENDEE, and DTSTART and DTEND in UTC");
	if (n > DAV_ATTENDEES_MAX)
		return dav_refuse(call, 403, "<c:max-attendees-per-instance/>",
				  "the request has more than %u attendees", DAV_ATTENDEES_MAX);
	if (organizer.len == 0 || directory_may_send(call->directory, call->host->user, organizer, NULL) != FAIL_NONE)
		return dav_refuse(call, 403, "<c:valid-organizer/>", "the ORGANIZER is not one of your addresses");
	*range = (struct ical_span){ start.wall, end.wall };
	return FAIL_NONE;
}

static enum fail put_answer(struct dav_call *call, const struct ical_component *question,
			    const struct ical_line *attendee, struct ical_span range)
{
	const struct davd_host *h = call->host;
	const struct free_busy_question q = { h->user, address_of(attendee->value), range,
					      view_trim(ical_value(question, "X-CALENDARSERVER-MASK-UID")) };
	struct busy_periods busy;
	struct failure why;
	const enum fail f = free_busy_of_address(h->node, &q, &call->scratch, &busy, &why);

	buf_puts(call->out, "<c:response><c:recipient>");
	xml_put(call->out, "d:href", attendee->value);
	buf_puts(call->out, "</c:recipient>");
	xml_put(call->out, "c:request-status", view_str(free_busy_status(f)));
	if (f == FAIL_NONE)
		xml_put(call->out, "c:calendar-data",
			free_busy_write(busy, range, clock_unix_s(h->node->clock), question, attendee, &call->scratch));
	else
		xml_put(call->out, "d:responsedescription", view_str(why.text));
	buf_puts(call->out, "</c:response>\n");
	arena_reset(&call->scratch);
	return dav_check_memory(call);
}

enum fail dav_run_outbox(struct dav_call *call)
{
	const struct ical_component *question;
	struct ical_component *calendar;
	struct ical_span range = { 0 };
	enum fail f;

	if (ical_parse(call->request->body, &call->arena, &calendar, &call->why) != FAIL_NONE)
		return dav_refuse(call, 400, "<c:valid-calendar-data/>", "%s", call->why.text);
	question = find_question(calendar);
	if (!question)
		return dav_refuse(call, 400, INVALID,
				  "the outbox takes only free-busy requests; to invite, store the event in a calendar");
	f = check_question(call, question, &range);
	if (f != FAIL_NONE)
		return f;
	call->response->status = 200;
	call->response->type = TYPE_XML;
	buf_puts(call->out, DAV_XML_START("c:schedule-response"));
	ICAL_EACH_NAMED(attendee, question, "ATTENDEE")
		if (f == FAIL_NONE)
			f = put_answer(call, question, attendee, range);
	buf_puts(call->out, "</c:schedule-response>\n");
	return f;
}
