/* mime/isolated_summary.c - has helpers build summaries and outlines (isolated.h). */
#include "lib/base/limits.h"
#include "mime/field.h"
#include "mime/isolated.h"
#include "mime/outline.h"
#include "mime/summary_check.h"

#include "lib/base/banned.h"

#define MODE_OPAQUE (SCAN_FLAT + 1) /* the input is only the header */

/* An answer is a summary and its texts.  The first argument is the size of the message. ---------------------------- */

struct built_summary {
	struct buf summary, texts;
};

static void built_init(struct built_summary *b)
{
	buf_init(&b->summary, MIME_SUMMARY_MAX);
	buf_init(&b->texts, MIME_SUMMARY_MAX);
}

static void built_finish_into(struct built_summary *b, struct buf *answer)
{
	if (b->summary.len > 0) {
		packet_put_bytes(answer, buf_view(&b->summary));
		packet_put_bytes(answer, buf_view(&b->texts));
	}
	buf_finish(&b->summary);
	buf_finish(&b->texts);
}

static void check_summary(struct packet_reader *arguments, struct view input, struct packet_reader *answer)
{
	const struct view summary = packet_bytes(answer, MIME_SUMMARY_MAX);
	struct summary_texts texts;

	(void)input;
	packet_require(answer, summary_is_well_formed(summary, packet_u32(arguments, UINT32_MAX)));
	packet_require(answer, summary_texts_open(packet_bytes(answer, MIME_SUMMARY_MAX), &texts) == FAIL_NONE);
}

/* Runs and finishes the call. */
static enum fail take_summary(struct parse_call *c, struct buf *summary, struct buf *texts)
{
	const enum fail f = parse_call_run(c);

	buf_put(summary, packet_bytes(&c->reader, MIME_SUMMARY_MAX));
	buf_put(texts, packet_bytes(&c->reader, MIME_SUMMARY_MAX));
	parse_call_finish(c);
	return f;
}

/* Summaries of messages. ------------------------------------------------------------------------------------------- */

/* In the node, the envelope stays empty: its addresses may be what the helpers failed on. */
static void summarize_opaque(struct view header, size_t size, struct buf *summary, struct buf *texts)
{
	struct scan s;

	scan_init_opaque(&s, header);
	s.at[0].omitted = (uint32_t)(size - header.len);
	if (parsers_are_isolated())
		memset(s.at[0].kept, 0, sizeof(s.at[0].kept));
	(void)summary_of_scan(&s, summary, texts); /* one header always fits */
	scan_finish(&s);
}

static void serve_summary(struct packet_reader *arguments, struct view input, struct buf *answer)
{
	const uint32_t size = packet_u32(arguments, UINT32_MAX), mode = packet_u32(arguments, MODE_OPAQUE);
	struct built_summary b;

	built_init(&b);
	if (mode == MODE_OPAQUE)
		summarize_opaque(input, size, &b.summary, &b.texts);
	else
		summary_build_from(input, (enum scan_mode)mode, &b.summary, &b.texts);
	built_finish_into(&b, answer);
}

const struct parse_handler parse_handler_summary = { serve_summary, check_summary };

static enum fail ask_summary(struct view input, size_t size, unsigned mode, struct buf *summary, struct buf *texts)
{
	struct parse_call c;

	parse_call_init(&c, PARSE_SUMMARY, input);
	packet_put_u32(&c.arguments, size);
	packet_put_u32(&c.arguments, mode);
	return take_summary(&c, summary, texts);
}

/* An opaque message keeps its envelope, if a helper survives its header. */
void isolated_summary_build(struct view message, enum scan_mode mode, struct buf *summary, struct buf *texts)
{
	enum fail f = ask_summary(message, message.len, mode, summary, texts);

	if (f == FAIL_CORRUPT)
		f = ask_summary(header_of_message(message), message.len, MODE_OPAQUE, summary, texts);
	if (f != FAIL_NONE)
		summarize_opaque(header_of_message(message), message.len, summary, texts);
}

/* Summaries of outlines.  An empty answer means that the outline contradicts itself. ------------------------------- */

static void serve_outline_summary(struct packet_reader *arguments, struct view skeleton, struct buf *answer)
{
	struct outline o = { .skeleton = skeleton, .size = packet_u32(arguments, UINT32_MAX) };
	struct built_summary b;

	o.gaps = packet_bytes(arguments, OUTLINE_LEN_MAX);
	built_init(&b);
	(void)outline_summarize(&o, &b.summary, &b.texts);
	built_finish_into(&b, answer);
}

static void check_outline_summary(struct packet_reader *arguments, struct view skeleton, struct packet_reader *answer)
{
	if (answer->rest.len > 0)
		check_summary(arguments, skeleton, answer);
}

const struct parse_handler parse_handler_outline_summary = { serve_outline_summary, check_outline_summary };

bool isolated_outline_summarize(const struct outline *o, struct buf *summary, struct buf *texts)
{
	const size_t start = summary->len;
	struct parse_call c;

	parse_call_init(&c, PARSE_OUTLINE_SUMMARY, o->skeleton);
	packet_put_u32(&c.arguments, o->size);
	packet_put_bytes(&c.arguments, o->gaps);
	return take_summary(&c, summary, texts) == FAIL_NONE && summary->len > start;
}

/* Outlines.  An empty answer means that the message has none. ------------------------------------------------------ */

static void serve_outline(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	(void)arguments;
	(void)outline_build(message, answer);
}

static void check_outline(struct packet_reader *arguments, struct view message, struct packet_reader *answer)
{
	const struct view bytes = packet_take(answer, answer->rest.len);

	(void)arguments;
	packet_require(answer, bytes.len == 0 || outline_is_of(bytes, message));
}

const struct parse_handler parse_handler_outline = { serve_outline, check_outline };

bool isolated_outline_build(struct view message, struct buf *out)
{
	struct parse_call c;
	bool is_built;

	parse_call_init(&c, PARSE_OUTLINE, message);
	is_built = parse_call_run(&c) == FAIL_NONE && c.answer.len > 0;
	buf_put(out, buf_view(&c.answer));
	parse_call_finish(&c);
	return is_built;
}
