#include "mime/encode.h"

#include "lib/base/banned.h"

#define ENCODED_LINE_MAX 76u /* characters; RFC 2045 6.7, 6.8 */

static bool is_printable(uint8_t c)
{
	return (c >= ' ' && c < 0x7f && c != '=') || c == '\t';
}

static bool is_crlf_at(struct view text, size_t at)
{
	return at + 1 < text.len && text.at[at] == '\r' && text.at[at + 1] == '\n';
}

static bool needs_escape(struct view text, size_t at, size_t column)
{
	uint8_t c = text.at[at];

	if (c == ' ' || c == '\t')
		return at + 1 == text.len || is_crlf_at(text, at + 1);
	if (c == '-')
		return column == 0 && at + 1 < text.len && text.at[at + 1] == '-';
	return !is_printable(c);
}

/* Appends one encoded line without its end.  Returns the offset of the first byte that it does not hold. */
static size_t put_quoted_line(struct view text, size_t at, struct buf *out)
{
	static const char hex[] = "0123456789ABCDEF";
	uint8_t line[ENCODED_LINE_MAX - 1]; /* a soft line break takes the last column */
	size_t len = 0;

	for (; at < text.len && !is_crlf_at(text, at); at++) {
		bool escaped = needs_escape(text, at, len);

		if (len + (escaped ? 3 : 1) > sizeof(line))
			break;
		line[len++] = escaped ? '=' : text.at[at];
		if (escaped) {
			line[len++] = (uint8_t)hex[text.at[at] >> 4];
			line[len++] = (uint8_t)hex[text.at[at] & 15];
		}
	}
	buf_put(out, view_of(line, len));
	return at;
}

void encode_quoted_printable(struct view content, bool end_line, struct buf *out)
{
	for (size_t at = 0; at < content.len;) {
		at = put_quoted_line(content, at, out);
		if (is_crlf_at(content, at)) {
			buf_put(out, VIEW("\r\n"));
			at += 2;
		} else if (at < content.len || end_line) {
			buf_put(out, VIEW("=\r\n"));
		}
	}
}

void encode_base64(struct view content, bool end_line, struct buf *out)
{
	const size_t per_line = (size_t)ENCODED_LINE_MAX / 4 * 3;

	for (; content.len > 0; content = view_from(content, per_line)) {
		buf_base64(out, view_sub(content, 0, per_line));
		if (content.len > per_line || end_line)
			buf_put(out, VIEW("\r\n"));
	}
}

bool encode_suits_quoted_printable(struct view content)
{
	size_t escaped = 0;

	for (size_t i = 0; i < content.len; i++)
		if (is_crlf_at(content, i))
			i++;
		else
			escaped += !is_printable(content.at[i]);
	return escaped <= content.len / 3;
}
