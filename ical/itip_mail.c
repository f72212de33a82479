/* ical/itip_mail.c - scheduling messages in mail (itip.h; RFC 6047). */
#include "ical/fields.h"
#include "ical/itip.h"
#include "mime/encode.h"
#include "mime/parse_task.h"
#include "mime/scan.h"
#include "mime/text.h"
#include "mime/transfer.h"

#include "lib/base/banned.h"

/* Writing. --------------------------------------------------------------------------------------------------------- */

static const char *subject_prefix(const struct itip_message *m)
{
	if (m->kind != ITIP_REPLY)
		return m->kind == ITIP_INVITATION ? "Invitation"
		       : m->kind == ITIP_UPDATE   ? "Updated invitation"
						  : "Cancelled";
	if (ical_is(m->answer, "ACCEPTED"))
		return "Accepted";
	return ical_is(m->answer, "DECLINED") ? "Declined" : ical_is(m->answer, "TENTATIVE") ? "Tentative" : "Reply";
}

/* "2027-01-04 09:00 (Europe/Berlin)" */
static void put_time(const char *label, const struct ical_component *c, const char *name, struct arena *arena,
		     struct buf *out)
{
	struct ical_time t;
	const char *digits;

	if (!ical_time_of(c, name, &t))
		return;
	t.wall -= t.is_date && strcmp(name, "DTEND") == 0 ? ICAL_DAY_S : 0; /* the last day, not the day after */
	digits = arena_str(arena, ical_time_write(t, arena));
	buf_printf(out, "%s: %.4s-%.2s-%.2s", label, digits, digits + 4, digits + 6);
	if (!t.is_date)
		buf_printf(out, " %.2s:%.2s", digits + 9, digits + 11);
	if (t.is_utc || t.zone.len > 0)
		buf_printf(out, " (%.*s)", VIEW_FMT(t.is_utc ? VIEW("UTC") : t.zone));
	buf_puts(out, "\r\n");
}

static void put_text(const char *label, struct view value, struct arena *arena, struct buf *out)
{
	struct view rest = ical_text(value, arena);

	buf_puts(out, rest.len > 0 ? label : "");
	while (rest.len > 0) {
		buf_put(out, view_cut(&rest, '\n'));
		buf_puts(out, "\r\n");
	}
}

static void put_description(const struct itip_message *m, struct view subject, struct arena *arena, struct buf *out)
{
	const struct ical_component *c = ical_main(m->calendar);

	buf_printf(out, "%.*s\r\n\r\n", VIEW_FMT(subject));
	put_time("Occurrence", c, "RECURRENCE-ID", arena, out);
	put_time("Start", c, "DTSTART", arena, out);
	put_time("End", c, "DTEND", arena, out);
	put_time("Due", c, "DUE", arena, out);
	buf_puts(out, ical_find(c, "RRULE") ? "It repeats.\r\n" : "");
	put_text("Location: ", ical_value(c, "LOCATION"), arena, out);
	put_text("Organizer: ", ical_address(ical_find(c, "ORGANIZER")), arena, out);
	put_text("\r\n", ical_value(c, "DESCRIPTION"), arena, out);
}

struct view itip_put_mail(const struct itip_message *m, struct arena *arena, struct buf *out)
{
	struct view subject;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%s: %.*s", subject_prefix(m), VIEW_FMT(ical_title(m->calendar, arena)));
	subject = arena_copy(arena, buf_view(&text));
	buf_clear(&text);
	put_description(m, subject, arena, &text);
	buf_puts(out, "--" ITIP_BOUNDARY "\r\nContent-Type: text/plain; charset=utf-8\r\n"
		      "Content-Transfer-Encoding: quoted-printable\r\n\r\n");
	encode_quoted_printable(buf_view(&text), true, out);
	buf_printf(out,
		   "\r\n--" ITIP_BOUNDARY "\r\nContent-Type: text/calendar; charset=utf-8; method=%.*s\r\n"
		   "Content-Transfer-Encoding: base64\r\n\r\n",
		   VIEW_FMT(ical_value(m->calendar, "METHOD")));
	encode_base64(ical_write(m->calendar, arena), true, out);
	buf_puts(out, "--" ITIP_BOUNDARY "--\r\n");
	buf_finish(&text);
	return subject;
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

bool itip_may_be_in(struct view mail)
{
	const size_t slash = sizeof("text") - 1;

	for (size_t at = view_find(mail, 0, '/'); at < mail.len; at = view_find(mail, at + 1, '/'))
		if (at >= slash && (mail.at[at - 1] | 0x20) == 't' &&
		    view_starts_nocase(view_from(mail, at - slash), VIEW("text/calendar")))
			return true;
	return false;
}

/* An attached message is somebody else's, so its parts do not count. */
static const struct entity *find_calendar_part(const struct scan *s)
{
	for (size_t i = 0; i < s->n; i += s->at[i].kind == ENTITY_MULTIPART ? 1 : s->at[i].size)
		if (ical_is(s->at[i].type.type, "text") && ical_is(s->at[i].type.subtype, "calendar"))
			return &s->at[i];
	return NULL;
}

/* The node gets only a text that this process has parsed and survived. */
static void serve_invitation(struct packet_reader *arguments, struct view mail, struct buf *answer)
{
	struct ical_resource resource;
	const struct entity *part;
	struct buf decoded, text;
	struct arena arena;
	struct scan scan;

	(void)arguments;
	arena_init(&arena);
	buf_init(&decoded, ICAL_LEN_MAX);
	buf_init(&text, SIZE_MAX);
	scan_parse(&scan, mail, SCAN_ALL);
	part = find_calendar_part(&scan);
	if (part && mime_decode(view_sub(mail, part->body_at, part->body_len),
				transfer_encoding(part->kept[KEPT_ENCODING]), &decoded) == FAIL_NONE)
		text_to_utf8(param_get(&part->type, VIEW("charset")), buf_view(&decoded), &text);
	if (ical_resource_parse(buf_view(&text), &arena, &resource, NULL) == FAIL_NONE)
		buf_put(answer, buf_view(&text));
	scan_finish(&scan);
	buf_finish(&text);
	buf_finish(&decoded);
	arena_finish(&arena);
}

static void check_invitation(struct packet_reader *arguments, struct view mail, struct packet_reader *answer)
{
	(void)arguments;
	(void)mail;
	packet_require(answer, packet_take(answer, answer->rest.len).len <= ICAL_LEN_MAX);
}

const struct parse_handler parse_handler_invitation = { serve_invitation, check_invitation };

enum fail itip_extract(struct view mail, struct arena *arena, struct ical_resource *out, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct parse_call c;

	parse_call_init(&c, PARSE_INVITATION, mail);
	if (parsers_are_isolated())
		f = parse_call_run(&c);
	else
		serve_invitation(NULL, mail, &c.answer);
	if (f != FAIL_NONE && f != FAIL_CORRUPT)
		f = fail_with(why, FAIL_LATER, "no helper process is available to read the invitation");
	else if (ical_resource_parse(arena_copy(arena, buf_view(&c.answer)), arena, out, NULL) != FAIL_NONE ||
		 out->kind == ICAL_CONTACT)
		f = fail_with(why, FAIL_NOTFOUND, "it has no well-formed scheduling message");
	parse_call_finish(&c);
	return f;
}
