#include "reports/mail.h"

#include <jansson.h>
#include <time.h>

#include "lib/base/text.h"
#include "mime/mime.h"
#include "reports/dmarc_xml.h"
#include "reports/pack.h"
#include "reports/tls_json.h"

#include "lib/base/banned.h"

#define PARTS_MAX   16u /* ours: a report has a file, and perhaps a text in two forms */
#define DEPTH_MAX   4u
#define SUBJECT_MAX 200u

struct part_search {
	struct view message;
	struct view domain; /* that the header announces; may be empty */
	struct summary summary;
	struct clock *clock;
	size_t budget;
	unsigned parts;
	uint32_t path[DEPTH_MAX];
	struct report *report;
	bool found;
};

void report_mail_preload(void)
{
	tzset();
	json_object_seed(0);
}

/* Reporters write "Report domain:", "[Preview] Report Domain:" and more; a colon before that is of "Re:" or "Fwd:". */
static bool is_report_subject(struct view subject)
{
	const struct view words = VIEW("report domain:");
	const size_t end = view_find(subject, 0, ':') + 1;

	return end >= words.len && view_equal_nocase(view_sub(subject, end - words.len, words.len), words);
}

bool report_mail_is_announced(struct view message)
{
	struct buf value;
	bool is;

	buf_init(&value, SIZE_MAX);
	mime_subject(message, SUBJECT_MAX, &value);
	is = is_report_subject(buf_view(&value));
	buf_clear(&value);
	mime_field(message, VIEW("TLS-Report-Domain:"), SUBJECT_MAX, &value);
	is = is || value.len > 0;
	buf_finish(&value);
	return is;
}

/* Some reporters put a byte-order mark or an empty line before the XML declaration. */
static struct view skip_preamble(struct view text)
{
	text = text_without_bom(text);
	while (text.len > 0 && (text.at[0] == ' ' || text.at[0] == '\t' || text.at[0] == '\r' || text.at[0] == '\n'))
		text = view_from(text, 1);
	return text;
}

enum fail report_file_read(struct view data, struct view domain, struct clock *clock, size_t *budget,
			   struct report *out, struct failure *why)
{
	struct view text;
	struct buf file;
	enum fail f;

	buf_init(&file, *budget);
	f = report_unpack(data, &file, why);
	*budget -= file.len;
	text = skip_preamble(buf_view(&file));
	if (f == FAIL_NONE)
		f = view_starts(text, VIEW("{")) ? tls_json_read(text, domain, out, why)
						 : dmarc_xml_read(text, clock, out, why);
	buf_finish(&file);
	return f;
}

/* A part that is no report is taken for the text that accompanies one. */
static enum fail read_leaf(struct part_search *s, const struct part *part, struct failure *why)
{
	struct report second;
	struct buf data;
	enum fail f;

	report_init(&second, REPORT_DMARC);
	buf_init(&data, REPORT_MESSAGE_MAX);
	f = mime_decode(view_sub(s->message, part->body_at, part->body_len), part->encoding, &data);
	if (f == FAIL_NONE)
		f = report_file_read(buf_view(&data), s->domain, s->clock, &s->budget, s->found ? &second : s->report,
				     why);
	else
		f = fail_with(why, FAIL_REFUSED, "a part cannot be decoded");
	if (f == FAIL_NONE && s->found)
		f = fail_with(why, FAIL_REFUSED, "the message has several reports");
	s->found |= f == FAIL_NONE;
	buf_finish(&data);
	report_finish(&second);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

/* The summary gives a leaf itself as its part 1. */
static bool has_children(struct part_search *s, unsigned depth, const struct part *part)
{
	struct part first;

	s->path[depth] = 1;
	return summary_part(&s->summary, s->path, depth + 1, &first) == FAIL_NONE && first.body_at != part->body_at;
}

/* Visits the parts below the first `depth` numbers of the path.  A report in an attached message was forwarded. */
static enum fail read_parts(struct part_search *s, unsigned depth, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct part part;

	for (s->path[depth] = 1; f == FAIL_NONE; s->path[depth]++) {
		if (summary_part(&s->summary, s->path, depth + 1, &part) != FAIL_NONE)
			break;
		if (++s->parts > PARTS_MAX || part.is_message)
			f = fail_with(why, FAIL_NOTFOUND, "the message has other attachments");
		else if (depth + 1 < DEPTH_MAX && has_children(s, depth + 1, &part))
			f = read_parts(s, depth + 1, why);
		else
			f = read_leaf(s, &part, why);
	}
	return f;
}

/* RFC 8460 5.3.  The result borrows from `room`. */
static struct view announced_domain(struct view message, struct buf *room)
{
	struct view rest;

	mime_field(message, VIEW("TLS-Report-Domain:"), SUBJECT_MAX, room);
	if (room->len > 0)
		return view_trim(buf_view(room));
	mime_subject(message, SUBJECT_MAX, room);
	rest = buf_view(room);
	if (!is_report_subject(rest))
		return VIEW_NONE;
	(void)view_cut(&rest, ':');
	rest = view_trim(rest);
	return view_cut(&rest, ' ');
}

enum fail report_mail_read(struct view message, struct clock *clock, struct report *out, struct failure *why)
{
	struct part_search s = { .message = message, .clock = clock, .budget = REPORT_UNPACKED_MAX, .report = out };
	struct buf summary, texts, field;
	enum fail f = FAIL_NONE;

	if (message.len > REPORT_MESSAGE_MAX)
		return fail_with(why, FAIL_REFUSED, "the message is larger than %u MiB", REPORT_MESSAGE_MAX >> 20);
	buf_init(&summary, SIZE_MAX);
	buf_init(&texts, SIZE_MAX);
	buf_init(&field, SIZE_MAX);
	s.domain = announced_domain(message, &field);
	summary_build(message, &summary, &texts);
	if (summary_open(buf_view(&summary), &s.summary) == FAIL_NONE)
		f = read_parts(&s, 0, why);
	buf_finish(&field);
	buf_finish(&texts);
	buf_finish(&summary);
	return f == FAIL_NONE && !s.found ? fail_with(why, FAIL_NOTFOUND, "the message has no report") : f;
}
