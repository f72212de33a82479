/* mime/preview.c - the first words of a message, for lists (RFC 8970 3).
 *
 * They come from the first text that has any: of HTML, what people see (html.h); of plain text, what is not quoted. */
#include "mime/preview.h"

#include "base/limits.h"
#include "mime/html.h"
#include "mime/summary.h"
#include "mime/text.h"
#include "mime/transfer.h"

#include "base/banned.h"

#define READ_MAX 65536u /* octets of a part that are looked at; ours: much HTML begins with a long style */

static void put_unquoted(struct view v, struct buf *out)
{
	while (v.len > 0) {
		size_t end = view_find(v, 0, '\n') + 1;

		if (v.at[0] != '>')
			buf_put(out, view_sub(v, 0, end));
		v = view_from(v, end);
	}
}

/* Blanks that people see as one, and characters that they do not see. */
static size_t blank_len(struct view v)
{
	static const char *const blanks[] = { "\u00a0", "\u00ad", "\u034f", "\u200b",
					      "\u200c", "\u200d", "\u2007", "\ufeff" };

	if (v.at[0] <= ' ' || v.at[0] == 0x7f)
		return 1;
	for (size_t i = 0; i < sizeof(blanks) / sizeof(*blanks); i++)
		if (view_starts(v, view_str(blanks[i])))
			return strlen(blanks[i]);
	return 0;
}

/* Up to `max` characters, on one line. */
static void put_words(struct view v, size_t max, struct buf *out)
{
	size_t start = out->len, n = 0;
	bool blank = false;

	while (v.len > 0 && n < max) {
		size_t hidden = blank_len(v), len = hidden ? hidden : view_char(v);

		if (hidden > 0) {
			blank = out->len > start;
		} else if (blank) {
			buf_putc(out, ' ');
			blank = false;
			n++;
			continue;
		} else if (len > 0) {
			buf_put(out, view_sub(v, 0, len));
			n++;
		}
		v = view_from(v, len ? len : 1);
	}
}

static void put_part(struct view message, const struct summary_entity *e, bool quoted, size_t max, struct buf *out)
{
	struct view body = view_sub(view_sub(message, e->part.body_at, e->part.body_len), 0, READ_MAX);
	struct transfer_decoder decoder;
	struct buf octets, utf8, text;
	struct html_reader html;

	buf_init(&octets, READ_MAX + TRANSFER_KEPT_MAX);
	buf_init(&utf8, (size_t)4 * READ_MAX);
	buf_init(&text, (size_t)4 * READ_MAX);
	transfer_init(&decoder, e->part.encoding == PART_UNKNOWN ? PART_IDENTITY : e->part.encoding);
	transfer_feed(&decoder, body, &octets);
	text_to_utf8(e->charset, buf_view(&octets), &utf8);
	if (html_is_type(view_sub(message, e->part.mime_at, e->part.mime_len))) {
		html_init(&html);
		html_feed(&html, buf_view(&utf8), &text, NULL);
		html_finish(&html, &text, NULL);
	} else if (quoted) {
		buf_put(&text, buf_view(&utf8));
	} else {
		put_unquoted(buf_view(&utf8), &text);
	}
	put_words(buf_view(&text), max, out);
	buf_finish(&text);
	buf_finish(&utf8);
	buf_finish(&octets);
}

void mime_preview(struct view message, const struct summary *s, size_t max, struct buf *out)
{
	uint32_t n = summary_entities(s);
	size_t start = out->len;
	struct summary_entity e;

	for (uint32_t i = 0; message.len == s->message_len && out->len == start && i < n && summary_entity(s, i, &e);
	     i++)
		if (e.kind == SUMMARY_TEXT)
			put_part(message, &e, false, max, out);
}

void mime_words(struct view message, const struct summary *s, size_t max, struct buf *out)
{
	const uint32_t n = message.len == s->message_len ? summary_entities(s) : 0;
	const size_t start = out->len;
	struct summary_entity e;

	for (uint32_t i = 0; i < n && out->len - start < max && summary_entity(s, i, &e); i++) {
		if (e.kind != SUMMARY_TEXT)
			continue;
		if (out->len > start)
			buf_putc(out, ' ');
		put_part(message, &e, true, max - (out->len - start), out);
	}
}
