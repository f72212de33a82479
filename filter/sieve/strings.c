/* Script strings: expands `${hex:…}` of encoded-character (RFC 5228 2.4.2.4) first, then `${name}` of variables
 * (RFC 5229 3).  A malformed sequence is literal text. */
#include "filter/sieve/parse.h"
#include "lib/base/banned.h"
#include "lib/base/limits.h"

/* Consumes the next hexadecimal number of "24 7b".  Returns false if there is none, or it is malformed. */
static bool cut_hex(struct view *v, size_t digits, uint64_t *out)
{
	size_t len = 0;

	while (v->len && view_find(VIEW(" \t\r\n"), 0, v->at[0]) < 4)
		*v = view_from(*v, 1);
	while (len < v->len && view_find(VIEW(" \t\r\n"), 0, v->at[len]) == 4)
		len++;
	if (len > digits || !view_hex(view_sub(*v, 0, len), UINT32_MAX, out))
		return false;
	*v = view_from(*v, len);
	return true;
}

static void put_char(struct buf *out, uint32_t c)
{
	if (c < 0x80) {
		buf_putc(out, (uint8_t)c);
	} else if (c < 0x800) {
		buf_putc(out, (uint8_t)(0xc0 | c >> 6));
		buf_putc(out, (uint8_t)(0x80 | (c & 0x3f)));
	} else {
		if (c < 0x10000) {
			buf_putc(out, (uint8_t)(0xe0 | c >> 12));
		} else {
			buf_putc(out, (uint8_t)(0xf0 | c >> 18));
			buf_putc(out, (uint8_t)(0x80 | (c >> 12 & 0x3f)));
		}
		buf_putc(out, (uint8_t)(0x80 | (c >> 6 & 0x3f)));
		buf_putc(out, (uint8_t)(0x80 | (c & 0x3f)));
	}
}

enum encoded { ENCODED_NOT, ENCODED_READ, ENCODED_WRONG };

/* Decodes the text between "${" and "}". */
static enum encoded put_encoded(struct view inside, struct buf *out)
{
	bool hex = view_starts_nocase(inside, VIEW("hex:"));
	size_t start = out->len;
	uint64_t c;

	if (!hex && !view_starts_nocase(inside, VIEW("unicode:")))
		return ENCODED_NOT;
	inside = view_from(inside, hex ? 4 : 8);
	do {
		if (!cut_hex(&inside, hex ? 2 : SIZE_MAX, &c)) {
			out->len = start;
			return ENCODED_NOT;
		}
		if (!hex && (c > 0x10ffff || (c >= 0xd800 && c < 0xe000)))
			return ENCODED_WRONG;
		if (hex)
			buf_putc(out, (uint8_t)c);
		else
			put_char(out, (uint32_t)c);
		while (inside.len && view_find(VIEW(" \t\r\n"), 0, inside.at[0]) < 4)
			inside = view_from(inside, 1);
	} while (inside.len);
	return ENCODED_READ;
}

static bool decode(struct parser *p, unsigned line, struct view *text)
{
	struct view rest = *text;
	struct buf out;
	bool good = true;

	if (view_search(rest, 0, VIEW("${")) == SIZE_MAX)
		return true;
	buf_init(&out, rest.len);
	while (rest.len && good) {
		size_t at = view_search(rest, 0, VIEW("${")), end;
		enum encoded e;

		at = at == SIZE_MAX ? rest.len : at;
		buf_put(&out, view_sub(rest, 0, at));
		rest = view_from(rest, at);
		end = view_find(rest, 0, '}');
		if (rest.len == 0)
			break;
		e = end < rest.len ? put_encoded(view_sub(rest, 2, end - 2), &out) : ENCODED_NOT;
		good = e != ENCODED_WRONG ||
		       parse_refuse(p, line, "invalid Unicode character: %.*s", VIEW_FMT(view_sub(rest, 0, end + 1)));
		if (e == ENCODED_NOT)
			buf_puts(&out, "${");
		rest = view_from(rest, e == ENCODED_READ ? end + 1 : 2);
	}
	*text = arena_copy(p->script->arena, buf_view(&out));
	buf_finish(&out);
	return good;
}

/* Variables. ------------------------------------------------------------------------------------------------------- */

static bool is_letter(uint8_t c)
{
	return c == '_' || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z');
}

static bool is_identifier(struct view v)
{
	for (size_t i = 0; i < v.len; i++)
		if (!is_letter(v.at[i]) && (i == 0 || !ascii_is_digit(v.at[i])))
			return false;
	return v.len > 0;
}

static bool is_number(struct view v)
{
	for (size_t i = 0; i < v.len; i++)
		if (!ascii_is_digit(v.at[i]))
			return false;
	return v.len > 0;
}

/* Finds or creates the variable. */
static bool find_variable(struct parser *p, unsigned line, struct view name, bool global, unsigned *number)
{
	struct sieve_script *s = p->script;
	struct variable *v;

	for (*number = 0; *number < s->n_variables; ++*number) {
		v = &s->variables[*number];
		if (view_equal_nocase(v->name, name) && (global ? v->global : !v->global || v->declared))
			return true;
	}
	if (s->n_variables == SIEVE_VARIABLES_MAX)
		return parse_refuse(p, line, "a script may have at most %u variables", SIEVE_VARIABLES_MAX);
	if (name.len > SIEVE_VARIABLE_NAME_MAX)
		return parse_refuse(p, line, "a variable name may have at most %u characters", SIEVE_VARIABLE_NAME_MAX);
	if (!s->variables)
		s->variables = arena_alloc(s->arena, SIEVE_VARIABLES_MAX * sizeof(*s->variables));
	s->variables[s->n_variables++] = (struct variable){ name, global, false };
	return true;
}

/* `name`, or `global.name` of include (RFC 6609 3.4.2). */
static bool find_named(struct parser *p, unsigned line, struct view name, unsigned *number)
{
	bool global = false;
	size_t dot = view_find(name, 0, '.');

	if (dot < name.len) {
		if (!script_has(p->script, EXT_INCLUDE) || !view_equal_nocase(view_sub(name, 0, dot), VIEW("global")))
			return parse_refuse(
				p, line,
				"invalid variable \"%.*s\": the only namespace is \"global\", with require \"include\"",
				VIEW_FMT(view_head(name, 60)));
		name = view_from(name, dot + 1);
		global = true;
	}
	return find_variable(p, line, name, global, number);
}

/* True if "${…}" may contain the name: a number, or identifiers separated by dots. */
static bool is_reference(struct view name)
{
	if (is_number(name))
		return true;
	while (name.at) {
		struct view word = view_cut(&name, '.');

		if (!is_identifier(word))
			return false;
	}
	return true;
}

static bool read_reference(struct parser *p, unsigned line, struct view name, struct piece *out)
{
	uint64_t n;

	if (!is_number(name)) {
		out->kind = PIECE_VARIABLE;
		return find_named(p, line, name, &out->number);
	}
	if (!view_decimal(name, MATCH_VALUES - 1, &n))
		return parse_refuse(p, line, "${%.*s} is too high: ${%u} is the last", VIEW_FMT(view_head(name, 20)),
				    MATCH_VALUES - 1);
	*out = (struct piece){ .kind = PIECE_MATCH, .number = (unsigned)n };
	return true;
}

/* Splits a string into literal text and variable references. */
static bool find_pieces(struct parser *p, unsigned line, struct string *s)
{
	struct view text = s->text;
	struct piece *pieces;
	size_t room = 1, from = 0, n = 0;

	for (size_t at = 0; (at = view_search(text, at, VIEW("${"))) != SIZE_MAX; at++)
		room += 2;
	if (room == 1)
		return true;
	pieces = arena_alloc(p->script->arena, room * sizeof(*pieces));
	for (size_t at = 0; (at = view_search(text, at, VIEW("${"))) != SIZE_MAX; at++) {
		size_t end = view_find(text, at, '}');
		struct view name = view_sub(text, at + 2, end - at - 2);

		if (end == text.len || !is_reference(name))
			continue;
		if (at > from)
			pieces[n++] = (struct piece){ .text = view_sub(text, from, at - from) };
		if (!read_reference(p, line, name, &pieces[n++]))
			return false;
		from = end + 1;
		at = end;
	}
	if (n == 0)
		return true;
	if (from < text.len)
		pieces[n++] = (struct piece){ .text = view_from(text, from) };
	s->pieces = pieces;
	s->n_pieces = n;
	return true;
}

bool parse_string(struct parser *p, unsigned line, struct view text, struct string *out)
{
	*out = (struct string){ .text = text, .line = line };
	if (script_has(p->script, EXT_ENCODED) && !decode(p, line, &out->text))
		return false;
	return !script_has(p->script, EXT_VARIABLES) || find_pieces(p, line, out);
}

bool parse_constant(struct parser *p, const struct string *s)
{
	return !s->pieces ||
	       parse_refuse(p, s->line, "a variable is not allowed here: \"%.*s\"", VIEW_FMT(view_head(s->text, 60)));
}

static bool check_name(struct parser *p, const struct string *s)
{
	if (!parse_constant(p, s))
		return false;
	if (is_number(s->text) || s->text.len == 0 || !is_reference(s->text))
		return parse_refuse(p, s->line, "\"%.*s\" is not a valid variable name; use letters, digits and _",
				    VIEW_FMT(view_head(s->text, 60)));
	return true;
}

bool parse_variable(struct parser *p, const struct string *s, unsigned *number)
{
	return check_name(p, s) && find_named(p, s->line, s->text, number);
}

bool parse_global(struct parser *p, const struct string *s)
{
	unsigned number;

	if (!check_name(p, s))
		return false;
	for (size_t i = 0; i < p->script->n_variables; i++)
		if (!p->script->variables[i].global && view_equal_nocase(p->script->variables[i].name, s->text))
			return parse_refuse(p, s->line, "\"%.*s\" is used before its declaration", VIEW_FMT(s->text));
	if (!find_variable(p, s->line, s->text, true, &number))
		return false;
	p->script->variables[number].declared = true;
	return true;
}
