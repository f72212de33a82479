/* conf/conf_text.c - the tokenizer and parser of the configuration file (conf_text.h). */
#include "conf/conf_text.h"

#include "filter/score/dnsbl.h"
#include "lib/base/array.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

/* Tokens. ---------------------------------------------------------------------------------------------------------- */

enum token_kind {
	TOKEN_END,
	TOKEN_WORD,
	TOKEN_QUOTED,
	TOKEN_PLAIN,
	TOKEN_IS,
	TOKEN_ADDS,
	TOKEN_OPEN,
	TOKEN_CLOSE,
	TOKEN_COMMA
};

struct token {
	enum token_kind kind;
	unsigned line;
	struct view text; /* as in the file, without enclosing quotes */
};

struct scanner {
	struct view rest;
	unsigned line;
	struct token *tokens;
	size_t n, room;
};

static void add_token(struct scanner *s, enum token_kind kind, struct view text)
{
	ARRAY_RESERVE(s->tokens, s->n, s->room, 64);
	s->tokens[s->n++] = (struct token){ kind, s->line, text };
}

/* Returns the length in bytes of a leading whitespace character, Unicode spaces included; 0 if there is none.  A ';',
 * which ends lines in other programs' files, counts as whitespace. */
static size_t blank_len(struct view text)
{
	if (text.len > 0 && (text.at[0] == ' ' || text.at[0] == ';' || (text.at[0] >= '\t' && text.at[0] <= '\f')))
		return 1;
	return text.len > 0 && text.at[0] >= 0x80 ? user_input_blank(text) : 0;
}

/* Skips `len` bytes, counting lines. */
static void pass(struct scanner *s, size_t len)
{
	for (size_t i = 0; i < len && i < s->rest.len; i++)
		s->line += s->rest.at[i] == '\n';
	s->rest = view_from(s->rest, len);
}

static size_t comment_len(struct view text)
{
	size_t end;

	if (view_starts(text, VIEW("#")) || view_starts(text, VIEW("//")))
		return view_find(text, 0, '\n');
	if (!view_starts(text, VIEW("/*")))
		return 0;
	end = view_search(text, 2, VIEW("*/"));
	return end == SIZE_MAX ? text.len : end + 2;
}

/* Returns the kind and length of a leading punctuation token; TOKEN_WORD if there is none. */
static enum token_kind sign_of(struct view text, size_t *len)
{
	*len = view_starts(text, VIEW("+=")) ? 2 : 1;
	if (*len == 2)
		return TOKEN_ADDS;
	switch (text.at[0]) {
	case '=':
		return TOKEN_IS;
	case '{':
		return TOKEN_OPEN;
	case '}':
		return TOKEN_CLOSE;
	case ',':
		return TOKEN_COMMA;
	default:
		return TOKEN_WORD;
	}
}

/* Scans to the closing quote, which must be on the same line. */
static enum fail scan_quoted(struct scanner *s, struct failure *why)
{
	uint8_t quote = s->rest.at[0];
	size_t end = 1;

	while (end < s->rest.len && s->rest.at[end] != quote && s->rest.at[end] != '\n')
		end += quote == '"' && s->rest.at[end] == '\\' ? 2 : 1;
	if (end >= s->rest.len || s->rest.at[end] != quote)
		return fail_with(why, FAIL_REFUSED, "%u: a second %c is missing on this line", s->line, quote);
	add_token(s, quote == '"' ? TOKEN_QUOTED : TOKEN_PLAIN, view_sub(s->rest, 1, end - 1));
	pass(s, end + 1);
	return FAIL_NONE;
}

/* Returns the length in bytes of a leading ${…}, whose braces are not tokens; 0 if there is none. */
static size_t variable_len(struct view text)
{
	size_t end = view_starts(text, VIEW("${")) ? view_find(text, 0, '}') : text.len;

	return end < text.len ? end + 1 : 0;
}

static bool ends_word(struct view text)
{
	size_t len;

	return text.len == 0 || blank_len(text) > 0 || sign_of(text, &len) != TOKEN_WORD || text.at[0] == '#' ||
	       text.at[0] == '"' || text.at[0] == '\'';
}

/* U+2018 to U+201F: a word processor's replacements for ' and ". */
static bool is_curly_quote(struct view text)
{
	return view_starts(text, VIEW("\xe2\x80")) && text.len > 2 && text.at[2] >= 0x98 && text.at[2] <= 0x9f;
}

static enum fail scan_word(struct scanner *s, struct failure *why)
{
	size_t len = 0;

	if (is_curly_quote(s->rest))
		return fail_with(why, FAIL_REFUSED, "%u: %.3s is not a plain quote: write \"", s->line,
				 (const char *)s->rest.at);
	while (!ends_word(view_from(s->rest, len))) {
		size_t variable = variable_len(view_from(s->rest, len));

		len += variable ? variable : 1;
	}
	add_token(s, TOKEN_WORD, view_sub(s->rest, 0, len));
	pass(s, len);
	return FAIL_NONE;
}

static enum fail scan(struct scanner *s, struct failure *why)
{
	enum fail f = FAIL_NONE;

	while (f == FAIL_NONE && s->rest.len > 0) {
		size_t len = blank_len(s->rest), skipped = len ? len : comment_len(s->rest);
		enum token_kind sign = sign_of(s->rest, &len);

		if (skipped) {
			pass(s, skipped);
		} else if (sign != TOKEN_WORD) {
			add_token(s, sign, view_sub(s->rest, 0, len));
			pass(s, len);
		} else if (s->rest.at[0] == '"' || s->rest.at[0] == '\'') {
			f = scan_quoted(s, why);
		} else {
			f = scan_word(s, why);
		}
	}
	add_token(s, TOKEN_END, VIEW("the end of the file"));
	add_token(s, TOKEN_END, VIEW("the end of the file")); /* for one token of lookahead */
	return f;
}

/* Settings. -------------------------------------------------------------------------------------------------------- */

struct reader {
	const struct token *at;
	struct arena *arena;
	const struct token *section; /* the open section; NULL: none */
	struct conf_setting *settings;
	unsigned n, room;
};

/* Expands ${NAME} or ${NAME:-text} from the environment. */
static void put_variable(struct buf *out, struct view name)
{
	size_t colon = view_search(name, 0, VIEW(":-"));
	char *text = mem_str(view_sub(name, 0, colon));
	const char *value = getenv(text); /* NOLINT(concurrency-mt-unsafe): nothing here changes the environment */

	if (value)
		buf_put(out, view_str(value));
	else if (colon != SIZE_MAX)
		buf_put(out, view_from(name, colon + 2));
	mem_free(text);
}

/* Returns the token's value, with variables and escapes expanded. */
static char *text_of(struct reader *r, enum token_kind kind, struct view raw)
{
	struct buf out;
	char *text;

	if (kind == TOKEN_PLAIN)
		return arena_str(r->arena, raw);
	buf_init(&out, SIZE_MAX);
	for (size_t i = 0; i < raw.len;) {
		size_t variable = variable_len(view_from(raw, i));

		if (variable > 0) {
			put_variable(&out, view_sub(raw, i + 2, variable - 3));
			i += variable;
			continue;
		}
		if (kind == TOKEN_QUOTED && raw.at[i] == '\\' && i + 1 < raw.len)
			i++;
		buf_putc(&out, raw.at[i++]);
	}
	text = arena_str(r->arena, buf_view(&out));
	buf_finish(&out);
	return text;
}

static bool is_text(const struct token *t)
{
	return t->kind == TOKEN_WORD || t->kind == TOKEN_QUOTED || t->kind == TOKEN_PLAIN;
}

/* True if a key or a section begins here, rather than a value. */
static bool begins_setting(const struct token *t)
{
	return is_text(t) && (t[1].kind == TOKEN_IS || t[1].kind == TOKEN_ADDS || t[1].kind == TOKEN_OPEN);
}

/* Reads a value.  An unquoted word extends over the following words on its line, as in 25 MB. */
static void read_text(struct reader *r, struct conf_value *out)
{
	const struct token *first = r->at++;
	struct view raw = first->text;

	while (first->kind == TOKEN_WORD && r->at->kind == TOKEN_WORD && r->at->line == first->line &&
	       !begins_setting(r->at)) {
		raw.len = (size_t)(r->at->text.at - raw.at) + r->at->text.len;
		r->at++;
		out->spaced = true;
	}
	out->text = text_of(r, first->kind, raw);
	out->line = first->line;
}

/* Returns what an error may quote of a value: the zone of a DNS list may contain an access key. */
static struct view quotable(const struct conf_setting *s, struct view text)
{
	return view_equal_nocase(view_str(s->key), VIEW("lists")) ? dnsbl_public_name(text) : text;
}

static enum fail read_list(struct reader *r, struct conf_setting *s, struct failure *why)
{
	const struct token *open = r->at++;

	s->listed = true;
	s->values = arena_alloc(r->arena, CONF_LIST_MAX * sizeof(s->values[0]));
	while (r->at->kind != TOKEN_CLOSE) {
		if (s->n == CONF_LIST_MAX)
			return fail_with(why, FAIL_REFUSED, "%u: `%s` has more than %u values", r->at->line, s->key,
					 CONF_LIST_MAX);
		if (begins_setting(r->at))
			return fail_with(
				why, FAIL_REFUSED,
				"%u: unexpected `%.*s` in the list of `%s`: a } is missing before it, or `%s` is a section and takes no =",
				r->at->line, VIEW_FMT(quotable(s, r->at->text)), s->key, s->key);
		if (!is_text(r->at))
			return fail_with(why, FAIL_REFUSED, "%u: the list of `%s` has no } at its end", open->line,
					 s->key);
		read_text(r, &s->values[s->n++]);
		if (r->at->kind == TOKEN_COMMA)
			r->at++;
		else if (is_text(r->at) && !begins_setting(r->at))
			return fail_with(why, FAIL_REFUSED, "%u: a comma is missing before '%.*s'", r->at->line,
					 VIEW_FMT(quotable(s, r->at->text)));
	}
	r->at++;
	return FAIL_NONE;
}

static enum fail read_values(struct reader *r, struct conf_setting *s, struct failure *why)
{
	if (r->at->kind == TOKEN_OPEN)
		return read_list(r, s, why);
	if (!is_text(r->at) || begins_setting(r->at))
		return fail_with(why, FAIL_REFUSED, "%u: `%s` has no value", s->line, s->key);
	s->values = arena_alloc(r->arena, sizeof(s->values[0]));
	s->n = 1;
	read_text(r, s->values);
	return FAIL_NONE;
}

static struct conf_setting *add_setting(struct reader *r, const char *key, unsigned line)
{
	struct conf_setting *s;

	ARRAY_RESERVE(r->settings, r->n, r->room, 32);
	s = &r->settings[r->n++];
	*s = (struct conf_setting){ .key = key, .line = line };
	s->section = r->section ? text_of(r, r->section->kind, r->section->text) : "";
	return s;
}

static enum fail read_section(struct reader *r, struct failure *why)
{
	const struct token *open = r->section;

	r->section = r->at;
	r->at += 2;
	if (open)
		return fail_with(why, FAIL_REFUSED,
				 "%u: a } is missing before `%.*s`: the section `%.*s` of line %u is still open",
				 r->section->line, VIEW_FMT(r->section->text), VIEW_FMT(open->text), open->line);
	(void)add_setting(r, "", r->section->line);
	return FAIL_NONE;
}

static enum fail read_setting(struct reader *r, struct failure *why)
{
	const struct token *key = r->at;
	struct conf_setting *s;

	if (key->kind == TOKEN_CLOSE && r->section) {
		r->section = NULL;
		r->at++;
		return FAIL_NONE;
	}
	if (!is_text(key))
		return fail_with(why, FAIL_REFUSED, "%u: unexpected %.*s", key->line, VIEW_FMT(key->text));
	if (key[1].kind == TOKEN_OPEN)
		return read_section(r, why);
	if (key[1].kind != TOKEN_IS && key[1].kind != TOKEN_ADDS && key->kind == TOKEN_QUOTED)
		return fail_with(why, FAIL_REFUSED, "%u: put quotes around the value, not around the whole line",
				 key->line);
	if (key[1].kind != TOKEN_IS && key[1].kind != TOKEN_ADDS)
		return fail_with(why, FAIL_REFUSED, "%u: = or { is missing after `%.*s`", key->line,
				 VIEW_FMT(key->text));
	s = add_setting(r, text_of(r, key->kind, key->text), key->line);
	s->adds = key[1].kind == TOKEN_ADDS;
	r->at += 2;
	return read_values(r, s, why);
}

static enum fail read_all(struct reader *r, struct failure *why)
{
	enum fail f = FAIL_NONE;

	while (f == FAIL_NONE && r->at->kind != TOKEN_END)
		f = read_setting(r, why);
	if (f == FAIL_NONE && r->section)
		f = fail_with(why, FAIL_REFUSED,
			      "%u: the file ends, but the section `%.*s` of line %u has no } at its end", r->at->line,
			      VIEW_FMT(r->section->text), r->section->line);
	return f;
}

enum fail conf_text_read(struct view text, struct arena *arena, struct conf_setting **out, unsigned *n,
			 struct failure *why)
{
	struct scanner s = { .rest = text, .line = 1 };
	struct reader r = { .arena = arena };
	enum fail f = scan(&s, why);

	r.at = s.tokens;
	if (f == FAIL_NONE)
		f = read_all(&r, why);
	if (f == FAIL_NONE) {
		*out = arena_alloc(arena, (r.n + 1) * sizeof(r.settings[0]));
		for (*n = 0; *n < r.n; ++*n)
			(*out)[*n] = r.settings[*n];
	}
	mem_free(r.settings);
	mem_free(s.tokens);
	return f;
}

bool conf_text_is_off(const struct conf_setting *s)
{
	return !s->adds && !s->listed && s->n == 1 &&
	       (view_equal_nocase(view_str(s->values[0].text), VIEW("off")) ||
		view_equal_nocase(view_str(s->values[0].text), VIEW("no")));
}
