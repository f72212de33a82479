#include "search/term_match.h"

#include "mime/field.h"
#include "mime/parse_task.h"
#include "mime/summary.h"
#include "mime/text_reader.h"

#include "lib/base/banned.h"

static void serve_term(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	const struct summary summary = summary_unpack_parts(arguments);
	const bool in_headers = packet_bool(arguments);
	struct query_term term = { .is_loose = packet_bool(arguments) };

	term.folded = packet_bytes(arguments, UINT32_MAX);
	term.joined = packet_bytes(arguments, UINT32_MAX);
	packet_put_u32(answer, term_matches(&term, in_headers, message, &summary));
}

static void check_term(struct packet_reader *arguments, struct view message, struct packet_reader *answer)
{
	(void)arguments;
	(void)message;
	(void)packet_bool(answer);
}

const struct parse_handler parse_handler_term = { serve_term, check_term };

/* For a message whose body the helpers fail on. */
static bool header_has_term(const struct query_term *term, struct view header)
{
	struct buf bytes, texts;
	struct summary summary;
	bool is_found;

	buf_init(&bytes, SIZE_MAX);
	buf_init(&texts, SIZE_MAX);
	summary_build(header, &bytes, &texts);
	is_found = summary_open(buf_view(&bytes), &summary) == FAIL_NONE && term_matches(term, true, header, &summary);
	buf_finish(&texts);
	buf_finish(&bytes);
	return is_found;
}

static bool ask_term(const struct query_term *term, bool in_headers, struct view message, const struct summary *summary)
{
	struct parse_call c;
	bool is_found;

	parse_call_init(&c, PARSE_TERM, message);
	summary_pack_parts(summary, &c.arguments);
	packet_put_u32(&c.arguments, in_headers);
	packet_put_u32(&c.arguments, term->is_loose);
	packet_put_bytes(&c.arguments, term->folded);
	packet_put_bytes(&c.arguments, term->joined);
	if (parse_call_run(&c) == FAIL_CORRUPT && in_headers && header_of_message(message).len < message.len)
		is_found = header_has_term(term, header_of_message(message));
	else
		is_found = packet_bool(&c.reader);
	parse_call_finish(&c);
	return is_found;
}

bool term_matches(const struct query_term *term, bool in_headers, struct view message, const struct summary *summary)
{
	if (parsers_are_isolated())
		return ask_term(term, in_headers, message, summary);
	if (term->is_loose)
		return (in_headers && visible_headers_contain(message, summary, term->joined)) ||
		       visible_text_contains(message, summary, term->folded);
	return (in_headers && mime_headers_contain(message, summary, term->joined)) ||
	       mime_text_contains(message, summary, term->folded);
}
