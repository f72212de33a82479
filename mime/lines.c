#include "mime/lines.h"

#include "lib/base/banned.h"

unsigned lines_find_faults(struct view text, unsigned wanted)
{
	unsigned found = 0;

	if (wanted & LINE_NUL && view_find(text, 0, '\0') < text.len)
		found |= LINE_NUL;
	if (wanted & LINE_8BIT && !view_is_ascii(text))
		found |= LINE_8BIT;
	while (text.len > 0 && wanted & ~found & (LINE_BARE_END | LINE_TOO_LONG)) {
		size_t lf = view_find(text, 0, '\n');
		bool has_crlf = lf > 0 && lf < text.len && text.at[lf - 1] == '\r';
		struct view line = view_sub(text, 0, lf - has_crlf);

		if ((lf < text.len && !has_crlf) || view_find(line, 0, '\r') < line.len)
			found |= LINE_BARE_END;
		if (line.len > LINE_LEN_MAX)
			found |= LINE_TOO_LONG;
		text = view_from(text, lf + 1);
	}
	return found & wanted;
}

struct view lines_cut(struct view *text, struct view *end)
{
	struct view line = view_sub(*text, 0, view_search(*text, 0, VIEW("\r\n")));

	*end = view_sub(*text, line.len, 2);
	*text = view_from(*text, line.len + end->len);
	return line;
}

/* Appends text that has no LF, with CRLF for each CR. */
static void put_cr_lines(struct view text, struct buf *out)
{
	size_t cr;

	while ((cr = view_find(text, 0, '\r')) < text.len) {
		buf_put(out, view_sub(text, 0, cr));
		buf_put(out, VIEW("\r\n"));
		text = view_from(text, cr + 1);
	}
	buf_put(out, text);
}

void lines_normalize(struct view text, struct buf *out)
{
	size_t lf;

	while ((lf = view_find(text, 0, '\n')) < text.len) {
		size_t len = lf;

		while (len > 0 && text.at[len - 1] == '\r')
			len--;
		put_cr_lines(view_sub(text, 0, len), out);
		buf_put(out, VIEW("\r\n"));
		text = view_from(text, lf + 1);
	}
	put_cr_lines(text, out);
}
