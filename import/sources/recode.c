#include "import/sources/recode.h"

#include <glib.h>

#include "lib/base/banned.h"

#define HEAD_MAX (256u << 10) /* bytes of UTF-16 that are decoded to find the line end; ours */

struct view without_bom(struct view text)
{
	static const struct view bom = VIEW("\xef\xbb\xbf");

	return view_starts(text, bom) ? view_from(text, bom.len) : text;
}

struct view without_preamble(struct view text)
{
	size_t line = 0, at = 0;

	text = without_bom(text);
	for (; at < text.len && view_find(VIEW(" \t\r\n"), 0, text.at[at]) < 4; at++)
		if (text.at[at] == '\n' || text.at[at] == '\r')
			line = at + 1;
	return without_bom(view_from(text, at == text.len ? at : line));
}

/* Without a byte order mark, every other byte of ASCII in UTF-16 is 0. */
static enum utf16_order order_of(struct view head)
{
	const uint8_t *b = head.at;

	if (view_starts(head, VIEW("\xff\xfe")) || (head.len >= 4 && b[0] && !b[1] && b[2] && !b[3]))
		return UTF16_LITTLE;
	if (view_starts(head, VIEW("\xfe\xff")) || (head.len >= 4 && !b[0] && b[1] && !b[2] && b[3]))
		return UTF16_BIG;
	return NOT_UTF16;
}

/* A NUL or a lone surrogate becomes "?". */
static void put_unit(struct recoder *r, uint16_t unit, struct buf *out)
{
	const bool is_high = (unit & 0xfc00) == 0xd800, is_low = (unit & 0xfc00) == 0xdc00;
	uint32_t c = unit ? unit : '?';
	char utf8[6];

	if (is_low)
		c = r->surrogate ? 0x10000u + ((r->surrogate & 0x3ffu) << 10 | (unit & 0x3ffu)) : '?';
	else if (r->surrogate)
		buf_putc(out, '?');
	r->surrogate = is_high ? unit : 0;
	if (!is_high && !(unit == 0xfeff && r->n_read == 2))
		buf_put(out, view_of(utf8, (size_t)g_unichar_to_utf8(c, utf8)));
}

/* UTF-16 needs no tables.  A charset converter would need a helper, whose failure would garble the imported mail. */
static void put_utf16(struct recoder *r, struct view bytes, struct buf *out)
{
	const unsigned shift = r->order == UTF16_LITTLE ? 8 : 0;

	for (size_t i = 0; i < bytes.len; r->last_byte = bytes.at[i++])
		if (++r->n_read % 2 == 0)
			put_unit(r, (uint16_t)(bytes.at[i] << shift | r->last_byte << (8 - shift)), out);
}

/* True if the first line ends in CR CR LF; or in CR alone, as most lines do. */
static bool has_cr_ends(struct view head)
{
	const struct view text = without_preamble(head);
	const size_t cr = view_find(text, 0, '\r');
	size_t n_cr = 0, n_lf = 0;

	if (cr + 1 >= view_find(text, 0, '\n'))
		return false;
	for (size_t i = 0; i < text.len; i++) {
		n_cr += text.at[i] == '\r';
		n_lf += text.at[i] == '\n';
	}
	return n_cr > 2 * n_lf || view_starts(view_from(text, cr), VIEW("\r\r\n"));
}

bool recoder_init(struct recoder *r, struct view head)
{
	struct buf utf8;

	buf_init(&utf8, SIZE_MAX);
	*r = (struct recoder){ order_of(head) };
	if (r->order != NOT_UTF16)
		put_utf16(&(struct recoder){ r->order }, view_sub(head, 0, HEAD_MAX), &utf8);
	r->has_cr_ends = has_cr_ends(r->order != NOT_UTF16 ? buf_view(&utf8) : head);
	buf_finish(&utf8);
	return r->order != NOT_UTF16 || r->has_cr_ends;
}

static void put_pending_line_ends(struct recoder *r, struct buf *out)
{
	for (; r->pending_crs > 0; r->pending_crs--)
		buf_putc(out, '\n');
}

/* Each CR ends a line, except for CRs before an LF. */
static void put_text(struct recoder *r, struct view text, struct buf *out)
{
	while (text.len > 0) {
		const size_t len = r->has_cr_ends ? view_find(text, 0, '\r') : text.len;

		if (text.at[0] == '\n')
			r->pending_crs = 0;
		if (len > 0)
			put_pending_line_ends(r, out);
		buf_put(out, view_sub(text, 0, len));
		r->pending_crs += len < text.len;
		text = view_from(text, len + 1);
	}
}

void recoder_feed(struct recoder *r, struct view piece, struct buf *out)
{
	struct buf utf8;

	buf_init(&utf8, SIZE_MAX);
	if (r->order != NOT_UTF16)
		put_utf16(r, piece, &utf8);
	put_text(r, r->order != NOT_UTF16 ? buf_view(&utf8) : piece, out);
	buf_finish(&utf8);
}

void recoder_finish(struct recoder *r, struct buf *out)
{
	put_pending_line_ends(r, out);
}

void recode(struct view file, struct buf *out)
{
	struct recoder r;

	if (!recoder_init(&r, file)) {
		buf_put(out, file);
		return;
	}
	recoder_feed(&r, file, out);
	recoder_finish(&r, out);
}
