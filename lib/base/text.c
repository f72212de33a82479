#include "lib/base/text.h"

#include <assert.h>
#include <endian.h>
#include <unicode/ucnv.h>
#include <unicode/ustring.h>
#include <unicode/utf16.h>

#include "lib/base/banned.h"

constexpr size_t PIECE_UNITS = 512; /* converted at once */
constexpr size_t UNIT_UTF8_MAX = 3; /* bytes of UTF-8 for a byte of Windows-1252 or a unit of UTF-16 */

enum text_encoding text_encoding_of(struct view head)
{
	if (head.len < 2)
		return TEXT_8_BIT;
	if (view_starts(head, VIEW("\xff\xfe")) || (head.at[0] != 0 && head.at[1] == 0))
		return TEXT_UTF16_LE;
	if (view_starts(head, VIEW("\xfe\xff")) || (head.at[0] == 0 && head.at[1] != 0))
		return TEXT_UTF16_BE;
	return TEXT_8_BIT;
}

struct view text_without_bom(struct view text)
{
	const struct view bom = VIEW("\xef\xbb\xbf");

	return view_starts(text, bom) ? view_from(text, bom.len) : text;
}

bool text_put_utf16(struct view *bytes, enum text_encoding encoding, struct buf *out)
{
	char utf8[UNIT_UTF8_MAX * PIECE_UNITS];
	UChar units[PIECE_UNITS];
	bool is_valid = true;

	while (bytes->len >= sizeof(UChar)) {
		const struct view piece = view_sub(*bytes, 0, sizeof(units));
		size_t n = piece.len / sizeof(UChar);
		UErrorCode status = U_ZERO_ERROR;
		int32_t len, replaced;

		memcpy(units, piece.at, piece.len);
		for (size_t i = 0; i < n; i++)
			units[i] = encoding == TEXT_UTF16_LE ? le16toh(units[i]) : be16toh(units[i]);
		n -= U16_IS_LEAD(units[n - 1]);
		if (n == 0)
			break;
		u_strToUTF8WithSub(utf8, sizeof(utf8), &len, units, (int32_t)n, '?', &replaced, &status);
		assert(U_SUCCESS(status));
		buf_put(out, view_of(utf8, (size_t)len));
		is_valid &= replaced == 0;
		*bytes = view_from(*bytes, n * sizeof(UChar));
	}
	explicit_bzero(units, sizeof(units)); /* it may be a password */
	explicit_bzero(utf8, sizeof(utf8));
	return is_valid;
}

static void put_windows_1252(struct view bytes, struct buf *out)
{
	for (; bytes.len > 0; bytes = view_from(bytes, PIECE_UNITS)) {
		const struct view piece = view_sub(bytes, 0, PIECE_UNITS);
		char utf8[UNIT_UTF8_MAX * PIECE_UNITS];
		UErrorCode status = U_ZERO_ERROR;
		const int32_t len = ucnv_convert("UTF-8", "windows-1252", utf8, sizeof(utf8), (const char *)piece.at,
						 (int32_t)piece.len, &status);

		assert(U_SUCCESS(status));
		buf_put(out, view_of(utf8, (size_t)len));
	}
}

/* Returns the first part of the text that has a single encoding. */
static struct view first_part(struct view text, enum text_legacy legacy)
{
	if (legacy == TEXT_BY_CHARACTER)
		return view_sub(text, 0, view_char(text) > 0 ? view_char(text) : 1);
	return legacy == TEXT_BY_LINE ? view_sub(text, 0, view_find(text, 0, '\n') + 1) : text;
}

void text_put_8_bit(struct view bytes, enum text_legacy legacy, struct buf *out)
{
	if (legacy == TEXT_KEEP_BYTES || view_is_utf8(bytes)) {
		buf_put(out, bytes);
		return;
	}
	while (bytes.len > 0) {
		const struct view part = first_part(bytes, legacy);

		if (view_is_utf8(part))
			buf_put(out, part);
		else
			put_windows_1252(part, out);
		bytes = view_from(bytes, part.len);
	}
}

/* The five unassigned bytes show that a file has another code page. */
static bool is_windows_1252(struct view bytes)
{
	const struct view unassigned = VIEW("\x81\x8d\x8f\x90\x9d");

	for (size_t i = 0; i < bytes.len; i++)
		if (view_find(unassigned, 0, bytes.at[i]) < unassigned.len)
			return false;
	return true;
}

bool text_convert(struct buf *text, enum text_legacy legacy)
{
	const enum text_encoding encoding = text_encoding_of(buf_view(text));
	struct view rest = text_without_bom(buf_view(text));
	struct buf utf8;
	bool is_valid;

	if (encoding == TEXT_8_BIT && (legacy == TEXT_KEEP_BYTES || view_is_utf8(rest))) {
		buf_consume(text, text->len - rest.len);
		return true;
	}
	buf_init(&utf8, SIZE_MAX);
	if (encoding == TEXT_8_BIT) {
		text_put_8_bit(rest, legacy, &utf8);
		is_valid = legacy != TEXT_AS_A_WHOLE || is_windows_1252(rest);
	} else {
		is_valid = text_put_utf16(&rest, encoding, &utf8) && rest.len == 0;
		buf_consume(&utf8, utf8.len - text_without_bom(buf_view(&utf8)).len);
	}
	utf8.max = text->max > utf8.len ? text->max : utf8.len;
	utf8.refused = text->refused;
	explicit_bzero(text->at, text->len);
	buf_finish(text);
	*text = utf8;
	return is_valid;
}

enum fail text_decode(struct buf *text, enum text_legacy legacy, struct failure *why)
{
	const bool is_valid = text_convert(text, legacy);
	size_t len = 0;

	if (view_starts(buf_view(text), VIEW("{\\rtf")))
		return fail_with(why, FAIL_REFUSED, "RTF is not supported; save the file as plain text");
	if (!is_valid || view_find(buf_view(text), 0, '\0') < text->len)
		return fail_with(why, FAIL_REFUSED, "not a text file");
	for (size_t i = 0; i < text->len; i++) /* CR LF and CR alone end a line as LF does */
		if (text->at[i] != '\r')
			text->at[len++] = text->at[i];
		else if (i + 1 == text->len || text->at[i + 1] != '\n')
			text->at[len++] = '\n';
	text->len = len;
	return FAIL_NONE;
}
