#include "ical/vcard21.h"

#include "mime/text.h"

#include "lib/base/banned.h"

#define HEAD_MAX 300u /* bytes of a name with its parameters that are looked at */

static bool is_quoted_printable(struct view line)
{
	const struct view word = VIEW("QUOTED-PRINTABLE"), head = view_sub(line, 0, HEAD_MAX);

	for (size_t i = 0; i < head.len && head.at[i] != ':'; i++)
		if (view_starts_nocase(view_from(head, i), word))
			return true;
	return false;
}

/* Blanks may follow the '=' (RFC 2045 6.7). */
static bool ends_in_soft_break(struct view line)
{
	while (line.len > 0 && line.at[line.len - 1] <= ' ')
		line.len--;
	return line.len > 0 && line.at[line.len - 1] == '=';
}

struct view vcard21_cut_line(struct view *rest)
{
	const struct view text = *rest;
	struct view last = ical_cut_folded(rest);

	if (is_quoted_printable(last))
		while (ends_in_soft_break(last) && !view_starts_nocase(*rest, VIEW("END:VCARD")))
			last = ical_cut_folded(rest);
	return view_sub(text, 0, text.len - rest->len);
}

static void decode_line(struct view line, struct buf *out)
{
	for (size_t i = 0; i < line.len; i++) {
		uint64_t byte = line.at[i];

		if (byte == '=' && i + 2 < line.len && view_hex(view_sub(line, i + 1, 2), 0xff, &byte))
			i += 2;
		buf_putc(out, (uint8_t)byte);
	}
}

static void decode_quoted_printable(struct view text, struct buf *out)
{
	while (text.len > 0) {
		size_t end = 0, len;

		while (end < text.len && text.at[end] != '\r' && text.at[end] != '\n')
			end++;
		for (len = end; len > 0 && text.at[len - 1] <= ' ';)
			len--;
		decode_line(view_sub(text, 0, len - ends_in_soft_break(view_sub(text, 0, len))), out);
		text = view_from(text, end + 1);
	}
}

/* Version 2.1 escapes only a semicolon within a structured value. */
static void put_escaped(struct view name, struct view text, struct buf *out)
{
	const bool is_text = ical_is_any(name, "FN NOTE TITLE ROLE LABEL MAILER");
	const bool is_structured = ical_is_any(name, "N ADR ORG");

	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.at[i];
		const bool is_escape = c == '\\' && view_starts(view_from(text, i + 1), VIEW(";"));

		if (c == '\n' || (c == '\r' && !view_starts(view_from(text, i + 1), VIEW("\n")))) {
			buf_puts(out, "\\n");
		} else if (is_escape) {
			buf_put(out, view_sub(text, i++, 2));
		} else if (c != '\r' && c != '\0') {
			if (((is_text || is_structured) && (c == '\\' || c == ',')) || (is_text && c == ';'))
				buf_putc(out, '\\');
			buf_putc(out, c);
		}
	}
}

/* A parameter without a name is a type or an encoding. */
static void put_params(struct view params, struct buf *out, bool *is_base64)
{
	struct view name, value;

	for (struct view before = params; ical_next_param(&params, &name, &value); before = params) {
		const struct view word = value.len > 0 ? value : name;

		if (ical_is_any(word, "BASE64 B") && (value.len == 0 || ical_is(name, "ENCODING")))
			*is_base64 = true;
		else if (ical_is_any(name, "ENCODING CHARSET QUOTED-PRINTABLE 8BIT 7BIT") || name.len == 0)
			continue;
		else if (value.len == 0)
			buf_printf(out, ";TYPE=%.*s", VIEW_FMT(name));
		else
			buf_put(out, view_sub(before, 0, before.len - params.len));
	}
	buf_puts(out, *is_base64 ? ";ENCODING=b" : "");
}

static void put_without_blanks(struct view text, struct buf *out)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] > ' ')
			buf_putc(out, text.at[i]);
}

static void put_value(const struct ical_line *l, struct view raw, bool is_base64, struct buf *out)
{
	struct buf decoded, text;

	buf_init(&decoded, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	if (is_quoted_printable(raw)) {
		decode_quoted_printable(view_from(raw, view_find(raw, 0, ':') + 1), &decoded);
		text_to_utf8(ical_param(l, "CHARSET"), buf_view(&decoded), &text);
	} else {
		text_to_utf8(view_is_utf8(l->value) ? VIEW("utf-8") : ical_param(l, "CHARSET"), l->value, &text);
	}
	if (is_base64)
		put_without_blanks(buf_view(&text), out);
	else
		put_escaped(l->name, buf_view(&text), out);
	buf_finish(&text);
	buf_finish(&decoded);
}

/* Some phones do not indent the lines that continue base64. */
static void continue_base64(struct view *rest, struct buf *out)
{
	for (struct view ahead = *rest; ahead.len > 0; *rest = ahead) {
		const struct view line = ical_cut_folded(&ahead);

		if (view_find(line, 0, ':') < line.len)
			return;
		put_without_blanks(line, out);
	}
}

static void convert_line(struct view raw, struct view *rest, struct arena *arena, struct buf *out)
{
	bool is_base64 = false;
	struct buf params, value;
	struct ical_line l;

	if (!ical_line_parse(raw, arena, &l)) {
		buf_put(out, raw);
		return;
	}
	buf_init(&params, SIZE_MAX);
	buf_init(&value, SIZE_MAX);
	put_params(l.params, &params, &is_base64);
	put_value(&l, raw, is_base64, &value);
	if (is_base64)
		continue_base64(rest, &value);
	l.params = buf_view(&params);
	l.value = ical_is(l.name, "VERSION") ? VIEW("3.0") : buf_view(&value);
	ical_put_line(&l, out);
	buf_finish(&value);
	buf_finish(&params);
}

void vcard21_convert(struct view card, struct buf *out)
{
	struct arena arena;

	arena_init(&arena);
	while (card.len > 0) {
		const struct view raw = vcard21_cut_line(&card);

		if (raw.at[0] != '\r' && raw.at[0] != '\n')
			convert_line(raw, &card, &arena, out);
	}
	arena_finish(&arena);
}
