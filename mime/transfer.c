#include "mime/transfer.h"

#include <assert.h>

#include "lib/base/banned.h"
#include "mime/field.h"

enum part_encoding transfer_encoding(struct view value)
{
	static const struct {
		const char *name;
		enum part_encoding encoding;
	} known[] = {
		{ "", PART_IDENTITY },         { "7bit", PART_IDENTITY },
		{ "8bit", PART_IDENTITY },     { "7bits", PART_IDENTITY },
		{ "8bits", PART_IDENTITY },    { "binary", PART_IDENTITY },
		{ "base64", PART_BASE64 },     { "quotedprintable", PART_QUOTED_PRINTABLE },
		{ "uuencode", PART_UUENCODE }, { "xuuencode", PART_UUENCODE },
		{ "xuue", PART_UUENCODE },
	};
	char name[20];
	size_t len = 0;

	for (lex_skip(&value, NULL); value.len && !is_one_of(value.at[0], VIEW(";,(")); value = view_from(value, 1)) {
		uint8_t c = ascii_lower(value.at[0]);

		if (c <= ' ' || is_one_of(c, VIEW("-_\"'")))
			continue;
		if (len == sizeof(name))
			return PART_UNKNOWN;
		name[len++] = (char)c;
	}
	for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++)
		if (view_equal(view_of(name, len), view_str(known[i].name)))
			return known[i].encoding;
	return PART_UNKNOWN;
}

void transfer_init(struct transfer_decoder *d, enum part_encoding encoding)
{
	*d = (struct transfer_decoder){ .encoding = encoding };
}

/* Uuencoded text begins after a line "begin MODE NAME", which must lie within one chunk. */
static bool find_begin(struct transfer_decoder *d, struct view *v)
{
	while (v->len && !d->begun) {
		struct view line = view_cut(v, '\n');

		d->begun = view_starts(line, VIEW("begin "));
	}
	return d->begun;
}

/* A line's first character gives its length in bytes.  ' ' means zero and ends the text, as does any character outside
 * the alphabet. */
static void begin_uu_line(struct transfer_decoder *d, uint8_t c)
{
	d->begun = c > ' ' && c < '`';
	d->uu = (struct uu_line){ .begun = d->begun, .left = (uint8_t)(c - ' ') };
}

/* Decodes to the end of the text or of the chunk. */
static uint8_t *decode_uu(struct transfer_decoder *d, struct view *v, uint8_t *to)
{
	struct uu_line *line = &d->uu;

	while (v->len && d->begun) {
		uint8_t c = v->at[0];

		*v = view_from(*v, 1);
		if (c == '\n') {
			line->begun = false;
		} else if (!line->begun) {
			begin_uu_line(d, c);
		} else if (line->left && c != '\r') {
			line->bits = line->bits << 6 | ((c - ' ') & 63u);
			line->n += 6;
			if (line->n < 8)
				continue;
			line->n -= 8;
			line->left--;
			*to++ = (uint8_t)(line->bits >> line->n);
		}
	}
	return to;
}

static size_t feed_uu(struct transfer_decoder *d, struct view v, uint8_t *to)
{
	uint8_t *start = to;

	while (d->begun || find_begin(d, &v)) {
		to = decode_uu(d, &v, to);
		if (v.len == 0)
			break;
	}
	return (size_t)(to - start);
}

static int hex_value(uint8_t c)
{
	c = ascii_lower(c);
	return ascii_is_digit(c) ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Decodes a line without its line end.  A "=" without two hex digits after it is literal. */
static uint8_t *decode_quoted(struct view v, uint8_t *to)
{
	while (v.len) {
		size_t plain = view_find(v, 0, '=');
		int high, low;

		memcpy(to, v.at, plain);
		to += plain;
		v = view_from(v, plain);
		if (v.len == 0)
			break;
		high = v.len > 2 ? hex_value(v.at[1]) : -1;
		low = v.len > 2 ? hex_value(v.at[2]) : -1;
		*to++ = high < 0 || low < 0 ? '=' : (uint8_t)(high << 4 | low);
		v = view_from(v, high < 0 || low < 0 ? 1 : 3);
	}
	return to;
}

static size_t without_blanks(struct view v, struct view blanks)
{
	while (v.len && is_one_of(v.at[v.len - 1], blanks))
		v.len--;
	return v.len;
}

/* Decodes a whole line, given without its LF.  Trailing whitespace is dropped, and a "=" before it is a soft line break
 * (RFC 2045 6.7, rules 3 and 5). */
static uint8_t *decode_quoted_line(struct view line, uint8_t *to)
{
	bool cr = line.len && line.at[line.len - 1] == '\r';

	line.len = without_blanks(view_sub(line, 0, line.len - cr), VIEW(" \t"));
	if (line.len && line.at[line.len - 1] == '=')
		return decode_quoted(view_sub(line, 0, line.len - 1), to);
	to = decode_quoted(line, to);
	if (cr)
		*to++ = '\r';
	*to++ = '\n';
	return to;
}

/* Returns the length of a partial line's tail whose meaning depends on what follows. */
static size_t undecided(struct view v)
{
	size_t len = without_blanks(v, VIEW(" \t\r"));

	if (len && v.at[len - 1] == '=')
		len--;
	else if (len == v.len && len > 1 && v.at[len - 2] == '=')
		len -= 2;
	return v.len - len;
}

/* Trailing whitespace longer than the decoder can carry over is kept as text: RFC 2045 allows no such line. */
static size_t feed_quoted(struct transfer_decoder *d, struct view v, uint8_t *to)
{
	uint8_t *start = to;
	struct buf joined;
	size_t end;

	buf_init(&joined, d->kept_len + v.len);
	if (d->kept_len) {
		buf_put(&joined, view_of(d->kept, d->kept_len));
		buf_put(&joined, v);
		v = buf_view(&joined);
	}
	while ((end = view_find(v, 0, '\n')) < v.len) {
		to = decode_quoted_line(view_sub(v, 0, end), to);
		v = view_from(v, end + 1);
	}
	d->kept_len = undecided(v) <= TRANSFER_KEPT_MAX ? undecided(v) : 0;
	to = decode_quoted(view_sub(v, 0, v.len - d->kept_len), to);
	if (d->kept_len)
		memcpy(d->kept, v.at + v.len - d->kept_len, d->kept_len);
	buf_finish(&joined);
	return (size_t)(to - start);
}

void transfer_feed(struct transfer_decoder *d, struct view v, struct buf *out)
{
	size_t room, used = 0;
	uint8_t *to;

	if (d->encoding == PART_IDENTITY) {
		buf_put(out, v);
		return;
	}
	room = v.len + TRANSFER_KEPT_MAX; /* a decoder writes at most its input plus what it carried over */
	to = buf_reserve(out, room);
	if (!to || v.len == 0)
		return;
	if (d->encoding == PART_BASE64)
		used = base64_decode(&d->base64, v, to);
	else if (d->encoding == PART_QUOTED_PRINTABLE)
		used = feed_quoted(d, v, to);
	else if (d->encoding == PART_UUENCODE)
		used = feed_uu(d, v, to);
	assert(used <= room);
	out->len += used;
}

#define DECODE_STEP 16384u

enum fail mime_decode(struct view body, enum part_encoding encoding, struct buf *out)
{
	size_t start = out->len;
	struct transfer_decoder d;
	struct buf piece; /* a decoder reserves more capacity than it fills, and `out` may be exact */

	if (encoding == PART_UNKNOWN)
		return FAIL_REFUSED;
	transfer_init(&d, encoding);
	buf_init(&piece, DECODE_STEP + TRANSFER_KEPT_MAX);
	for (size_t at = 0; at < body.len && buf_fits(out); at += DECODE_STEP) {
		buf_clear(&piece);
		transfer_feed(&d, view_sub(body, at, DECODE_STEP), &piece);
		buf_put(out, buf_view(&piece));
	}
	buf_finish(&piece);
	if (buf_fits(out))
		return FAIL_NONE;
	out->len = start;
	return FAIL_REFUSED;
}
