#include "mime/field_encode.h"

#include "lib/base/limits.h"
#include "lib/base/percent.h"
#include "mime/field.h"
#include "mime/param.h"
#include "mime/words.h"

#include "lib/base/banned.h"

#define WORD_BYTES 39u  /* of text in one encoded word, which then has at most 75 characters (RFC 2047 2) */
#define TOKEN_MAX  900u /* bytes; a longer name or value might not fit on a line with its surroundings */

const char *charset_to_declare(struct view text)
{
	return view_is_utf8(text) ? "utf-8" : "unknown-8bit";
}

static bool needs_encoding(struct view token)
{
	return token.len > TOKEN_MAX || !view_is_ascii(token);
}

/* Encoded words. --------------------------------------------------------------------------------------------------- */

static void put_words(struct view text, struct buf *out)
{
	const char *charset = charset_to_declare(text);
	bool is_utf8 = view_is_utf8(text);

	while (text.len > 0) {
		struct view word = is_utf8 ? view_head(text, WORD_BYTES) : view_sub(text, 0, WORD_BYTES);

		text = view_from(text, word.len);
		buf_printf(out, "=?%s?B?", charset);
		buf_base64(out, word);
		buf_puts(out, text.len > 0 ? "?=\r\n " : "?=");
	}
}

/* Copies the encoded words, and encodes the text between them.  Blanks between two words are no text (RFC 2047 6.2). */
static void put_around_words(struct view text, struct buf *out)
{
	const size_t start = out->len;

	while (text.len > 0) {
		const size_t word_len = encoded_word_len(text);
		size_t len = word_len;

		while (word_len == 0 && len < text.len && encoded_word_len(view_from(text, len)) == 0)
			len++;
		if (view_trim(view_sub(text, 0, len)).len > 0) {
			buf_puts(out, out->len > start ? "\r\n " : "");
			if (word_len > 0)
				buf_put(out, view_sub(text, 0, len));
			else
				put_words(view_sub(text, 0, len), out);
		}
		text = view_from(text, len);
	}
}

/* Encoded words do not nest, so those that the text has already are decoded first. */
static void put_text(struct view text, struct buf *out)
{
	struct buf decoded;

	if (words_need_helper(text)) { /* an SMTP session rewrites a sender, and cannot wait */
		put_around_words(text, out);
		return;
	}
	buf_init(&decoded, SIZE_MAX);
	if (text.len <= MIME_HEADER_MAX && view_search(text, 0, VIEW("=?")) != SIZE_MAX) {
		words_decode(text, &decoded);
		text = buf_view(&decoded);
	}
	put_words(text, out);
	buf_finish(&decoded);
}

void field_encode_text(struct view value, struct buf *out)
{
	buf_putc(out, ' ');
	put_text(value, out);
}

/* Structured fields. ----------------------------------------------------------------------------------------------- */

/* Removes a quoted string, a run of comments, an address in <>, or else one byte from `rest`, and returns it. */
static struct view cut_token(struct view *rest)
{
	struct view from = *rest;

	if (from.at[0] == '"')
		lex_quoted(rest, NULL);
	else if (from.at[0] == '(')
		lex_skip(rest, NULL);
	else
		*rest = view_from(from, from.at[0] == '<' ? view_find(from, 0, '>') + 1 : 1);
	return view_sub(from, 0, from.len - rest->len);
}

static void put_name(struct view phrase, struct buf *out)
{
	struct buf name;

	buf_init(&name, SIZE_MAX);
	while (phrase.len > 0)
		if (phrase.at[0] == '"')
			lex_quoted(&phrase, &name);
		else
			buf_put(&name, cut_token(&phrase));
	buf_putc(out, ' ');
	put_text(view_trim(buf_view(&name)), out);
	buf_putc(out, ' ');
	buf_finish(&name);
}

static void put_comment(struct view comment, struct buf *out)
{
	struct view text = view_from(view_trim(comment), 1);

	if (text.len > 0 && text.at[text.len - 1] == ')')
		text.len--;
	buf_putc(out, '(');
	put_text(text, out);
	buf_puts(out, ") ");
}

static void put_tokens(struct view text, struct buf *out)
{
	while (text.len > 0) {
		struct view token = cut_token(&text);

		if (token.at[0] == '(' && needs_encoding(token))
			put_comment(token, out);
		else
			buf_put(out, token);
	}
}

void field_encode_structured(struct view value, bool has_names, struct buf *out)
{
	buf_putc(out, ' ');
	while (value.len > 0) {
		struct view phrase = value;

		while (value.len > 0 && !is_one_of(value.at[0], VIEW("<:,;")))
			(void)cut_token(&value);
		phrase.len -= value.len;
		if (has_names && value.len > 0 && is_one_of(value.at[0], VIEW("<:")) && needs_encoding(phrase))
			put_name(phrase, out);
		else
			put_tokens(phrase, out);
		if (value.len > 0)
			buf_put(out, cut_token(&value));
	}
}

/* Parameters. ------------------------------------------------------------------------------------------------------ */

static void put_quoted_parameter(const struct param *p, struct buf *out)
{
	buf_puts(out, ";\r\n ");
	buf_put(out, p->name);
	buf_puts(out, "=\"");
	for (size_t i = 0; i < p->value.len; i++) {
		if (is_one_of(p->value.at[i], VIEW("\"\\")))
			buf_putc(out, '\\');
		buf_putc(out, p->value.at[i]);
	}
	buf_putc(out, '"');
}

/* Appends name*=value, or name*0*=…; name*1*=… if it is long (RFC 2231 4.1). */
static void put_sections(struct view name, struct view escaped, struct buf *out)
{
	bool is_split = escaped.len > TOKEN_MAX;
	unsigned number = 0;

	do {
		struct view section = view_sub(escaped, 0, TOKEN_MAX);

		if (section.len < escaped.len) /* do not cut a %XX in two */
			section.len = view_find(section, TOKEN_MAX - 2, '%');
		buf_puts(out, ";\r\n ");
		buf_put(out, name);
		if (is_split)
			buf_printf(out, "*%u", number++);
		buf_puts(out, "*=");
		buf_put(out, section);
		escaped = view_from(escaped, section.len);
	} while (escaped.len > 0);
}

static bool is_extended_form_of(const struct param *p, struct view name)
{
	return view_starts_nocase(p->name, name) && view_equal(view_from(p->name, name.len), VIEW("*"));
}

static bool has_extended_form(const struct typed *t, struct view name)
{
	for (const struct param *p = t->params; p; p = p->next)
		if (is_extended_form_of(p, name))
			return true;
	return false;
}

static void put_parameter(const struct typed *t, const struct param *p, struct buf *out)
{
	struct view name = view_sub(p->name, 0, view_find(p->name, 0, '*'));
	struct buf escaped;

	buf_init(&escaped, SIZE_MAX);
	if (is_extended_form_of(p, name)) {
		percent_encode(&escaped, p->value, "-._%'");
		put_sections(name, buf_view(&escaped), out);
	} else if (!needs_encoding(p->value) || name.len < p->name.len) {
		put_quoted_parameter(p, out);
	} else if (!has_extended_form(t, name)) { /* otherwise it is only the fallback for old clients */
		buf_printf(&escaped, "%s''", charset_to_declare(p->value));
		percent_encode(&escaped, p->value, "-._");
		put_sections(name, buf_view(&escaped), out);
	}
	buf_finish(&escaped);
}

void field_encode_parameters(struct view value, bool has_subtype, struct buf *out)
{
	struct arena arena;
	struct typed t;

	arena_init(&arena);
	typed_parse(value, has_subtype, &arena, &t);
	buf_putc(out, ' ');
	buf_put(out, t.type);
	if (t.subtype.len > 0)
		buf_putc(out, '/');
	buf_put(out, t.subtype);
	for (const struct param *p = t.params; p; p = p->next)
		if (param_get(&t, p->name).at == p->value.at) /* of several with one name, the first counts */
			put_parameter(&t, p, out);
	arena_finish(&arena);
}
