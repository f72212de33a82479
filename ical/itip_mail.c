/* ical/itip_mail.c - scheduling messages in mail (itip.h; RFC 6047). */
#include "ical/itip_words.h"
#include "mime/encode.h"
#include "mime/parse_task.h"
#include "mime/scan.h"
#include "mime/text.h"
#include "mime/transfer.h"

#include "lib/base/banned.h"

/* Writing. --------------------------------------------------------------------------------------------------------- */

struct view itip_put_mail(const struct itip_message *m, struct arena *arena, struct buf *out)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	itip_put_text(m, arena, &text);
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
	return itip_subject(m, arena);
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
	struct ical_component *calendar;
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
	if (ical_parse(buf_view(&text), &arena, &calendar, NULL) == FAIL_NONE)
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

enum fail itip_extract(struct view mail, struct arena *arena, struct view *out, struct failure *why)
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
	else if (f != FAIL_NONE || c.answer.len == 0)
		f = fail_with(why, FAIL_NOTFOUND, "it has no well-formed scheduling message");
	else
		*out = arena_copy(arena, buf_view(&c.answer));
	parse_call_finish(&c);
	return f;
}
