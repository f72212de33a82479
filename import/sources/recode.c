#include "import/sources/recode.h"

#include "lib/base/banned.h"

#define HEAD_MAX (256u << 10) /* bytes of UTF-16 that are decoded to find the line end; ours */

struct view without_preamble(struct view text)
{
	size_t line = 0, at = 0;

	text = text_without_bom(text);
	for (; at < text.len && view_find(VIEW(" \t\r\n"), 0, text.at[at]) < 4; at++)
		if (text.at[at] == '\n' || text.at[at] == '\r')
			line = at + 1;
	return text_without_bom(view_from(text, at == text.len ? at : line));
}

/* Returns how many bytes it has used.  A NUL becomes "?". */
static size_t read_utf16(struct recoder *r, struct view piece, struct buf *utf8)
{
	struct view rest = piece;

	(void)text_put_utf16(&rest, r->encoding, utf8); /* a damaged character costs no message */
	if (!r->has_begun)
		buf_consume(utf8, utf8->len - text_without_bom(buf_view(utf8)).len);
	r->has_begun = true;
	for (size_t i = 0; i < utf8->len; i++)
		if (utf8->at[i] == '\0')
			utf8->at[i] = '?';
	return piece.len - rest.len;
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
	*r = (struct recoder){ text_encoding_of(head) };
	if (r->encoding != TEXT_8_BIT)
		(void)read_utf16(&(struct recoder){ r->encoding }, view_sub(head, 0, HEAD_MAX), &utf8);
	r->has_cr_ends = has_cr_ends(r->encoding != TEXT_8_BIT ? buf_view(&utf8) : head);
	buf_finish(&utf8);
	return r->encoding != TEXT_8_BIT || r->has_cr_ends;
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

size_t recoder_feed(struct recoder *r, struct view piece, struct buf *out)
{
	struct buf utf8;

	buf_init(&utf8, SIZE_MAX);
	if (r->encoding != TEXT_8_BIT)
		piece.len = read_utf16(r, piece, &utf8);
	put_text(r, r->encoding != TEXT_8_BIT ? buf_view(&utf8) : piece, out);
	buf_finish(&utf8);
	return piece.len;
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
	(void)recoder_feed(&r, file, out);
	recoder_finish(&r, out);
}
