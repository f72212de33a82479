/* mime/preview.c - the first words of a message, for message lists (RFC 8970 3).
 *
 * They come from the first text part that has any: the visible text of HTML (html.h), or the unquoted lines of plain
 * text. */
#include "mime/preview.h"

#include "lib/base/limits.h"
#include "mime/field.h"
#include "mime/html.h"
#include "mime/isolated.h"
#include "mime/param.h"
#include "mime/scan.h"
#include "mime/summary.h"
#include "mime/text.h"
#include "mime/transfer.h"

#include "lib/base/banned.h"

#define READ_MAX 65536u /* bytes of a part examined; ours: much HTML begins with a long style */

/* True if the header of a part says that the blank before a soft line break is no part of the text (RFC 3676 4.2). */
static bool deletes_space(struct view header)
{
	bool deletes = false;
	struct arena arena;
	struct typed type;
	struct field f;
	size_t at = 0;

	arena_init(&arena);
	while (field_next(view_sub(header, 0, MIME_HEADER_MAX), &at, &f)) {
		if (kept_of(f.name) != KEPT_TYPE)
			continue;
		typed_parse(f.value, true, &arena, &type);
		deletes = view_equal_nocase(param_get(&type, VIEW("format")), VIEW("flowed")) &&
			  view_equal_nocase(param_get(&type, VIEW("delsp")), VIEW("yes"));
		break;
	}
	arena_finish(&arena);
	return deletes;
}

/* Appends the lines of a plain text: quoted ones only if `quoted`.  `delsp`: see deletes_space. */
static void put_lines(struct view v, bool quoted, bool delsp, struct buf *out)
{
	while (v.len > 0) {
		struct view line = view_cut(&v, '\n');

		if (!quoted && view_starts(line, VIEW(">")))
			continue;
		if (line.len > 0 && line.at[line.len - 1] == '\r')
			line.len--;
		if (delsp && view_starts(line, VIEW(" "))) /* space-stuffing */
			line = view_from(line, 1);
		if (delsp && line.len > 0 && line.at[line.len - 1] == ' ' && !view_equal(line, VIEW("-- "))) {
			buf_put(out, view_sub(line, 0, line.len - 1));
		} else {
			buf_put(out, line);
			buf_putc(out, '\n');
		}
	}
}

/* Returns the length of the blank or invisible character that `v` begins with; 0: it is visible. */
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

/* True if `v` begins with a soft hyphen or a joiner followed by a visible character.  After another visible character,
 * it is part of a word or an emoji; elsewhere, it is the padding that newsletters fill previews with. */
static bool is_within_word(struct view v)
{
	const size_t len = blank_len(v);

	return (view_starts(v, VIEW("\u00ad")) || view_starts(v, VIEW("\u200c")) || view_starts(v, VIEW("\u200d"))) &&
	       len < v.len && blank_len(view_from(v, len)) == 0;
}

/* Up to `max` characters, on one line. */
static void put_words(struct view v, size_t max, struct buf *out)
{
	size_t start = out->len, n = 0;
	bool blank = false;

	while (v.len > 0 && n < max) {
		const size_t hidden = n > 0 && !blank && is_within_word(v) ? 0 : blank_len(v);
		const size_t len = hidden ? hidden : view_char(v);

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

/* Appends what is seen of HTML; if `all`, then also the targets of its links and the alt texts of its images. */
static void put_html(struct view utf8, bool all, struct buf *out)
{
	struct html_reader html;
	struct buf aside;

	buf_init(&aside, out->max);
	html_init(&html);
	html.for_display = true;
	html_feed(&html, utf8, out, all ? &aside : NULL);
	html_finish(&html, out, all ? &aside : NULL);
	buf_putc(out, '\n');
	buf_put(out, buf_view(&aside));
	buf_finish(&aside);
}

/* `all`: all that SEARCH looks into, and not only what a preview shows. */
static void put_part(struct view message, const struct summary_entity *e, bool all, size_t max, struct buf *out)
{
	const struct view header = view_sub(message, e->part.mime_at, e->part.mime_len);
	const bool is_html = html_is_type(header);
	struct view body = view_sub(view_sub(message, e->part.body_at, e->part.body_len), 0, READ_MAX);
	struct transfer_decoder decoder;
	struct buf octets, utf8, text;

	buf_init(&octets, READ_MAX + TRANSFER_KEPT_MAX);
	buf_init(&utf8, (size_t)4 * READ_MAX);
	buf_init(&text, (size_t)4 * READ_MAX);
	transfer_init(&decoder, e->part.encoding == PART_UNKNOWN ? PART_IDENTITY : e->part.encoding);
	transfer_feed(&decoder, body, &octets);
	text_to_utf8(is_html ? html_charset(e->charset, buf_view(&octets)) : e->charset, buf_view(&octets), &utf8);
	if (is_html)
		put_html(buf_view(&utf8), all, &text);
	else
		put_lines(buf_view(&utf8), all, deletes_space(header), &text);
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

	if (parsers_are_isolated()) {
		isolated_preview(message, s, false, max, out);
		return;
	}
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

	if (parsers_are_isolated()) {
		isolated_preview(message, s, true, max, out);
		return;
	}
	for (uint32_t i = 0; i < n && out->len - start < max && summary_entity(s, i, &e); i++) {
		if (e.kind != SUMMARY_TEXT)
			continue;
		if (out->len > start)
			buf_putc(out, ' ');
		put_part(message, &e, true, max - (out->len - start), out);
	}
}

bool preview_is_valid(struct view text, size_t max)
{
	for (size_t n = 0; text.len > 0; n++) {
		const size_t len = view_char(text);

		if (len == 0 || text.at[0] < ' ' || n == max)
			return false;
		text = view_from(text, len);
	}
	return true;
}
