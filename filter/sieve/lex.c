#include "filter/sieve/lex.h"

#include "filter/sieve/compose.h"
#include "lib/base/banned.h"
#include "lib/base/text.h"

/* The grammar has no CR outside of a line end (RFC 5228 8.1), so the copy has LF for each line end and no CR at all.
 * CR CR LF is what Windows makes of CRLF in text mode. */
void lex_init(struct lexer *l, struct view script, struct arena *arena)
{
	uint8_t *copy = arena_room(arena, script.len + 1);
	size_t len = 0;

	script = text_without_bom(script);
	for (size_t i = 0; i < script.len; i++) {
		const struct view rest = view_from(script, i);

		if (!view_starts(rest, VIEW("\r\n")) && !view_starts(rest, VIEW("\r\r\n")))
			copy[len++] = script.at[i] == '\r' ? '\n' : script.at[i];
	}
	*l = (struct lexer){ .rest = view_of(copy, len), .line = 1, .arena = arena };
}

static void step(struct lexer *l, size_t n)
{
	for (size_t i = 0; i < n; i++)
		l->line += l->rest.at[i] == '\n';
	l->rest = view_from(l->rest, n);
}

/* Skips white space and comments.  Returns false at an unterminated comment. */
static bool skip(struct lexer *l)
{
	while (l->rest.len) {
		uint8_t c = l->rest.at[0];

		if (c == ' ' || c == '\t' || c == '\n') {
			step(l, 1);
		} else if (c == '#') {
			step(l, view_find(l->rest, 0, '\n'));
		} else if (view_starts(l->rest, VIEW("/*"))) {
			size_t end = view_search(l->rest, 2, VIEW("*/"));

			if (end == SIZE_MAX)
				return false;
			step(l, end + 2);
		} else {
			break;
		}
	}
	return true;
}

static bool is_letter(uint8_t c)
{
	return c == '_' || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z');
}

static struct view cut_word(struct lexer *l)
{
	size_t len = 0;
	struct view word;

	while (len < l->rest.len && (is_letter(l->rest.at[len]) || ascii_is_digit(l->rest.at[len])))
		len++;
	word = view_sub(l->rest, 0, len);
	step(l, len);
	return word;
}

static struct token refuse(struct token t, const char *wrong)
{
	t.kind = TOKEN_WRONG;
	t.wrong = wrong;
	return t;
}

static struct token lex_number(struct lexer *l, struct token t)
{
	struct view word = cut_word(l), digits = word;
	unsigned shift = 0;

	switch (ascii_lower(word.at[word.len - 1])) {
	case 'k':
		shift = 10;
		break;
	case 'm':
		shift = 20;
		break;
	case 'g':
		shift = 30;
		break;
	default:
		break;
	}
	digits.len -= shift > 0;
	t.kind = TOKEN_NUMBER;
	if (!view_decimal(digits, (uint64_t)INT64_MAX >> shift, &t.number))
		return refuse(t, "invalid or too large number; K, M or G may follow the digits");
	t.number <<= shift;
	return t;
}

/* Lines end in CRLF in all strings, however the script was saved (RFC 5228 2.4.2). */
static struct view with_crlf(struct view text, struct arena *arena)
{
	return view_find(text, 0, '\n') < text.len ? text_lines(text, arena) : text;
}

/* Reads a quoted string, in which a backslash escapes a quote or a backslash. */
static struct token lex_quoted(struct lexer *l, struct token t)
{
	size_t end = 1, len = 0;
	uint8_t *to;

	while (end < l->rest.len && l->rest.at[end] != '"')
		end += l->rest.at[end] == '\\' ? 2 : 1;
	if (end >= l->rest.len)
		return refuse(t, "unterminated quoted string");
	to = arena_room(l->arena, end);
	for (size_t i = 1; i < end; i++) {
		i += l->rest.at[i] == '\\';
		to[len++] = l->rest.at[i];
	}
	t.kind = TOKEN_STRING;
	t.text = with_crlf(view_of(to, len), l->arena);
	step(l, end + 1);
	return t;
}

/* Returns the lines before a line with only a dot.  *len is the offset after that line, or 0 if there is none. */
static struct view find_lines(struct view v, size_t *len)
{
	*len = 0;
	for (size_t at = 0; at < v.len;) {
		size_t end = view_find(v, at, '\n');
		struct view line = view_sub(v, at, end - at);

		if (view_equal(line, VIEW("."))) {
			*len = end < v.len ? end + 1 : end;
			return view_sub(v, 0, at);
		}
		at = end + 1;
	}
	return VIEW_NONE;
}

/* Reads a multi-line string, after "text:".  Two dots at the start of a line stand for one. */
static struct token lex_lines(struct lexer *l, struct token t)
{
	size_t at = 0, len = 0, whole;
	struct view lines;
	uint8_t *to;

	while (at < l->rest.len && (l->rest.at[at] == ' ' || l->rest.at[at] == '\t'))
		at++;
	if (at < l->rest.len && l->rest.at[at] == '#')
		at = view_find(l->rest, at, '\n');
	if (at == l->rest.len || l->rest.at[at] != '\n')
		return refuse(t, "the text must begin on the line below \"text:\"");
	step(l, at + 1);
	lines = find_lines(l->rest, &whole);
	if (whole == 0)
		return refuse(t, "unterminated multi-line string; end it with a line that has only a dot");
	to = arena_room(l->arena, lines.len + 1);
	for (size_t i = 0; i < lines.len; i++)
		if (!view_starts(view_from(lines, i), VIEW("..")) || (i > 0 && lines.at[i - 1] != '\n'))
			to[len++] = lines.at[i];
	t.kind = TOKEN_STRING;
	t.text = with_crlf(view_of(to, len), l->arena);
	step(l, whole);
	return t;
}

struct token lex_next(struct lexer *l)
{
	struct token t = { .kind = TOKEN_END, .line = l->line };
	uint8_t c;

	if (!skip(l))
		return refuse(t, "unterminated comment");
	t.line = l->line;
	if (l->rest.len == 0)
		return t;
	c = l->rest.at[0];
	if (c == '"')
		return lex_quoted(l, t);
	if (ascii_is_digit(c))
		return lex_number(l, t);
	if (is_letter(c)) {
		t.kind = TOKEN_WORD;
		t.text = cut_word(l);
		if (!view_equal_nocase(t.text, VIEW("text")) || l->rest.len == 0 || l->rest.at[0] != ':')
			return t;
		step(l, 1);
		return lex_lines(l, t);
	}
	step(l, 1);
	if (c == ':') {
		t.kind = TOKEN_TAG;
		t.text = l->rest.len && is_letter(l->rest.at[0]) ? cut_word(l) : VIEW_NONE;
		return t.text.len ? t : refuse(t, "expected a tag name after the colon");
	}
	t.kind = TOKEN_SIGN;
	t.sign = c;
	return view_find(VIEW("()[]{},;"), 0, c) < 8 ? t : refuse(t, "unexpected character");
}
