/* mime/isolated_text.c - has helpers convert charsets and read HTML (isolated.h). */
#include "mime/html.h"
#include "mime/isolated.h"
#include "mime/preview.h"
#include "mime/text.h"
#include "mime/words.h"

#include "lib/base/banned.h"

/* Appends as much as fits, as the functions themselves would. */
static void put_head(struct view utf8, struct buf *out)
{
	const struct view head = view_head(utf8, out->max - out->len);

	buf_put(out, head);
	out->refused |= head.len < utf8.len;
}

/* Text.  The answer says whether the function has succeeded, and the rest of it is UTF-8. -------------------------- */

static bool apply(enum text_function function, struct view charset, struct view bytes, struct buf *out)
{
	switch (function) {
	case AS_TEXT_TO_UTF8:
		text_to_utf8(charset, bytes, out);
		break;
	case AS_WORDS_DECODE:
		words_decode(bytes, out);
		break;
	case AS_WORDS_DECODE_REGISTERED:
		words_decode_registered(bytes, out);
		break;
	case AS_MIME_FOLD:
		return mime_fold(charset, bytes, out) == FAIL_NONE;
	case AS_HEADER_VALUES:
		mime_header_values(bytes, charset, out);
		break;
	case AS_HTML_META_CHARSET:
		text_to_utf8(VIEW("utf-8"), html_meta_charset(bytes), out);
		break;
	case AS_HTML_TO_TEXT:
		html_to_text(bytes, out);
		break;
	}
	return true;
}

static void serve_text(struct packet_reader *arguments, struct view bytes, struct buf *answer)
{
	const enum text_function function = (enum text_function)packet_u32(arguments, AS_HTML_TO_TEXT);
	struct buf text;

	buf_init(&text, SIZE_MAX);
	packet_put_u32(answer, apply(function, packet_bytes(arguments, UINT32_MAX), bytes, &text));
	buf_put(answer, buf_view(&text));
	buf_finish(&text);
}

static void check_text(struct packet_reader *arguments, struct view bytes, struct packet_reader *answer)
{
	(void)arguments;
	(void)bytes;
	(void)packet_bool(answer);
	packet_require(answer, view_is_utf8(packet_take(answer, answer->rest.len)));
}

const struct parse_handler parse_handler_text = { serve_text, check_text };

bool isolated_text(enum text_function function, struct view charset, struct view bytes, struct buf *out)
{
	struct parse_call c;
	bool is_done = false;

	parse_call_init(&c, PARSE_TEXT, bytes);
	packet_put_u32(&c.arguments, function);
	packet_put_bytes(&c.arguments, charset);
	if (parse_call_run(&c) == FAIL_NONE) {
		is_done = packet_bool(&c.reader);
		put_head(c.reader.rest, out);
	} else {
		for (size_t i = 0; i < bytes.len; i++) /* (I2) */
			buf_putc(out, bytes.at[i] > 0 && bytes.at[i] < 0x80 ? bytes.at[i] : '?');
	}
	parse_call_finish(&c);
	return is_done;
}

/* Previews. -------------------------------------------------------------------------------------------------------- */

static void serve_preview(struct packet_reader *arguments, struct view message, struct buf *answer)
{
	const size_t max = packet_u32(arguments, UINT32_MAX);
	const bool is_all = packet_bool(arguments);
	const struct summary s = summary_unpack_parts(arguments);

	(is_all ? mime_words : mime_preview)(message, &s, max, answer);
}

static void check_preview(struct packet_reader *arguments, struct view message, struct packet_reader *answer)
{
	const struct view text = packet_take(answer, answer->rest.len);

	(void)message;
	packet_require(answer, preview_is_valid(text, packet_u32(arguments, UINT32_MAX)));
}

const struct parse_handler parse_handler_preview = { serve_preview, check_preview };

void isolated_preview(struct view message, const struct summary *s, bool is_all, size_t max, struct buf *out)
{
	struct parse_call c;

	parse_call_init(&c, PARSE_PREVIEW, message);
	packet_put_u32(&c.arguments, max);
	packet_put_u32(&c.arguments, is_all);
	summary_pack_parts(s, &c.arguments);
	(void)parse_call_run(&c);
	put_head(c.reader.rest, out);
	parse_call_finish(&c);
}
