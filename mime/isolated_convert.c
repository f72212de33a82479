/* mime/isolated_convert.c - has a helper convert a message for SMTP (isolated.h).
 *
 * The answer is the message or the text of the refusal, and then the outcome.  That comes last so that the node can use
 * the buffer as it is. */
#include "mime/isolated.h"
#include "mime/preview.h"

#include "lib/base/banned.h"

enum convert_outcome { CONVERT_DONE, CONVERT_REFUSED, CONVERT_TOO_LONG };

static void serve_convert(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	struct failure why;
	struct buf out;

	buf_init(&out, packet_u32(arguments, UINT32_MAX));
	if (mime_convert(message, (enum mime_transport)packet_u32(arguments, MIME_7BIT), &out, &why) == FAIL_NONE) {
		buf_put(answer, buf_view(&out));
		packet_put_u32(answer, CONVERT_DONE);
	} else {
		buf_puts(answer, why.text);
		packet_put_u32(answer, buf_fits(&out) ? CONVERT_REFUSED : CONVERT_TOO_LONG);
	}
	buf_finish(&out);
}

static enum convert_outcome read_outcome(struct packet_reader *r, struct view *text)
{
	*text = packet_take(r, r->rest.len < sizeof(uint32_t) ? 0 : r->rest.len - sizeof(uint32_t));
	return (enum convert_outcome)packet_u32(r, CONVERT_TOO_LONG);
}

/* A bare CR or LF could hide a header field from the checks of a submission, or end DATA at the next server. */
static void check_convert(struct packet_reader *arguments, struct view message, struct packet_reader *answer)
{
	struct view text;

	(void)message;
	if (read_outcome(answer, &text) == CONVERT_DONE)
		packet_require(answer, text.len <= packet_u32(arguments, UINT32_MAX) &&
					       !lines_find_faults(text, LINE_BARE_END));
	else
		packet_require(answer, text.len > 0 && preview_is_valid(text, FAILURE_TEXT_MAX));
}

const struct parse_handler parse_handler_convert = { serve_convert, check_convert };

static enum fail take_converted(struct parse_call *c, struct buf *out, struct failure *why)
{
	struct view text;
	const enum convert_outcome outcome = read_outcome(&c->reader, &text);
	const struct buf empty = *out;

	if (outcome != CONVERT_DONE) {
		out->refused = outcome == CONVERT_TOO_LONG;
		return fail_with(why, FAIL_REFUSED, "%.*s", VIEW_FMT(text));
	}
	*out = (struct buf){ .at = c->answer.at, .len = text.len, .room = text.len, .max = empty.max };
	c->answer = empty;
	return FAIL_NONE;
}

enum fail isolated_mime_convert(struct view message, enum mime_transport transport, struct buf *out,
				struct failure *why)
{
	struct parse_call c;
	enum fail f;

	parse_call_init(&c, PARSE_CONVERT, message);
	packet_put_u32(&c.arguments, out->max < UINT32_MAX ? out->max : UINT32_MAX);
	packet_put_u32(&c.arguments, transport);
	f = parse_call_run(&c);
	if (f == FAIL_NONE)
		f = take_converted(&c, out, why);
	else if (f == FAIL_CORRUPT)
		f = fail_with(why, FAIL_REFUSED, "the message must be converted for SMTP, but cannot be parsed");
	else
		f = fail_with(why, FAIL_LATER, "no helper process is available to convert the message");
	parse_call_finish(&c);
	return f;
}
