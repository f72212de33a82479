#include "mime/field_convert.h"

#include "mime/field_encode.h"
#include "mime/lines.h"

#include "lib/base/banned.h"

enum syntax {
	SYNTAX_TEXT,
	SYNTAX_ADDRESSES,
	SYNTAX_TYPE,
	SYNTAX_DISPOSITION,
	SYNTAX_STRUCTURED,
	SYNTAX_EXTENSION, /* X-: may be a list, and may have encoded words (RFC 2047 5) */
	SYNTAX_UNKNOWN,
};

static const struct {
	const char *name;
	enum syntax syntax;
} syntaxes[] = {
	{ "Subject", SYNTAX_TEXT },
	{ "Comments", SYNTAX_TEXT },
	{ "Content-Description", SYNTAX_TEXT },
	{ "Thread-Topic", SYNTAX_TEXT },
	{ "From", SYNTAX_ADDRESSES },
	{ "Sender", SYNTAX_ADDRESSES },
	{ "Reply-To", SYNTAX_ADDRESSES },
	{ "To", SYNTAX_ADDRESSES },
	{ "Cc", SYNTAX_ADDRESSES },
	{ "Bcc", SYNTAX_ADDRESSES },
	{ "Disposition-Notification-To", SYNTAX_ADDRESSES },
	{ "Mail-Followup-To", SYNTAX_ADDRESSES },
	{ "List-Id", SYNTAX_ADDRESSES },
	{ "Content-Type", SYNTAX_TYPE },
	{ "Content-Disposition", SYNTAX_DISPOSITION },
	{ "Content-ID", SYNTAX_STRUCTURED },
	{ "Content-Transfer-Encoding", SYNTAX_STRUCTURED },
	{ "MIME-Version", SYNTAX_STRUCTURED },
	{ "Date", SYNTAX_STRUCTURED },
	{ "Message-ID", SYNTAX_STRUCTURED },
	{ "In-Reply-To", SYNTAX_STRUCTURED },
	{ "References", SYNTAX_STRUCTURED },
	{ "Received", SYNTAX_STRUCTURED },
	{ "Return-Path", SYNTAX_STRUCTURED },
	{ "Delivered-To", SYNTAX_STRUCTURED },
	{ "Authentication-Results", SYNTAX_STRUCTURED },
	{ "DKIM-Signature", SYNTAX_STRUCTURED },
};

static enum syntax syntax_of(struct view name)
{
	static const struct view resent = VIEW("Resent-");

	if (view_starts_nocase(name, resent))
		name = view_from(name, resent.len);
	for (size_t i = 0; i < sizeof(syntaxes) / sizeof(*syntaxes); i++)
		if (view_equal_nocase(name, view_str(syntaxes[i].name)))
			return syntaxes[i].syntax;
	return view_starts_nocase(name, VIEW("X-")) ? SYNTAX_EXTENSION : SYNTAX_UNKNOWN;
}

/* Folding. --------------------------------------------------------------------------------------------------------- */

static bool is_blank(uint8_t c)
{
	return c == ' ' || c == '\t';
}

/* Returns where to fold so that at most `max` bytes stay on the line, or 0.  Neither half consists of blanks alone. */
static size_t find_fold(struct view line, size_t max, bool is_list)
{
	size_t after_item = 0;

	for (size_t at = max; at > 0; at--) {
		if (is_blank(line.at[at - 1]))
			continue;
		if (is_blank(line.at[at]))
			return at;
		if (after_item == 0 && (line.at[at - 1] == ',' || (line.at[at - 1] == '>' && line.at[at] == '<')))
			after_item = at;
	}
	return is_list ? after_item : 0;
}

/* Appends a line, folded if it is too long.  Returns false if that split a word or shortened a run of blanks. */
static bool fold_line(struct view line, bool is_list, struct buf *out)
{
	size_t max = LINE_LEN_MAX;
	bool is_intact = true;

	if (line.len > max)
		while (line.len > 1 && is_blank(line.at[line.len - 1]))
			line.len--;
	while (line.len > max) {
		size_t at = find_fold(line, max, is_list);

		is_intact &= at > 0;
		if (at == 0 && is_blank(line.at[0]) && is_blank(line.at[1])) {
			while (is_blank(line.at[1]))
				line = view_from(line, 1);
			continue;
		}
		if (at == 0) /* not within a character, unless the bytes are no UTF-8 */
			at = view_head(line, max).len > 1 ? view_head(line, max).len : max;
		buf_put(out, view_sub(line, 0, at));
		line = view_from(line, at);
		buf_puts(out, is_blank(line.at[0]) ? "\r\n" : "\r\n ");
		max = LINE_LEN_MAX - !is_blank(line.at[0]);
	}
	buf_put(out, line);
	return is_intact;
}

static bool fold(struct view field, enum syntax syntax, struct buf *out)
{
	bool is_list = syntax != SYNTAX_TEXT && syntax != SYNTAX_TYPE && syntax != SYNTAX_DISPOSITION;
	bool is_intact = true;

	while (field.len > 0) {
		struct view end;

		is_intact &= fold_line(lines_cut(&field, &end), is_list, out);
		buf_put(out, end);
	}
	return is_intact;
}

/* Encoding. -------------------------------------------------------------------------------------------------------- */

static void encode_value(struct view value, enum syntax syntax, bool to_ascii, struct buf *out)
{
	/* In an unknown field, 8-bit bytes are most likely text, and a long word is most likely data. */
	if (syntax == SYNTAX_UNKNOWN)
		syntax = to_ascii && !view_is_ascii(value) ? SYNTAX_TEXT : SYNTAX_STRUCTURED;
	if (syntax == SYNTAX_TEXT || syntax == SYNTAX_EXTENSION)
		field_encode_text(value, out);
	else if (syntax == SYNTAX_TYPE || syntax == SYNTAX_DISPOSITION)
		field_encode_parameters(value, syntax == SYNTAX_TYPE, out);
	else
		field_encode_structured(value, syntax == SYNTAX_ADDRESSES, out);
}

static void put_encoded(const struct field *f, enum syntax syntax, bool to_ascii, struct buf *out)
{
	struct buf value, field;

	buf_init(&value, SIZE_MAX);
	buf_init(&field, SIZE_MAX);
	field_unfold(f->value, &value);
	buf_put(&field, f->name);
	buf_putc(&field, ':');
	encode_value(buf_view(&value), syntax, to_ascii, &field);
	if (f->whole.at[f->whole.len - 1] == '\n')
		buf_puts(&field, "\r\n");
	(void)fold(buf_view(&field), syntax, out);
	buf_finish(&field);
	buf_finish(&value);
}

/* RFC 5322 4.5 allows blanks before the colon.  A fold there would hide the field from whoever checks it. */
static bool has_blank_after_name(const struct field *f)
{
	return f->whole.at[f->name.len] != ':';
}

void field_convert(const struct field *f, bool to_ascii, struct buf *out)
{
	unsigned faults = lines_find_faults(f->whole, LINE_TOO_LONG | (to_ascii ? LINE_8BIT : 0));
	size_t start = out->len;

	if (!faults) {
		buf_put(out, f->whole);
	} else if (f->name.len == 0) {
		(void)fold(f->whole, SYNTAX_UNKNOWN, out);
	} else if (faults & LINE_8BIT || has_blank_after_name(f) || !fold(f->whole, syntax_of(f->name), out)) {
		out->len = start;
		put_encoded(f, syntax_of(f->name), to_ascii, out);
	}
}
