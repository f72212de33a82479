#include "mime/param.h"

#include "lib/base/banned.h"
#include "lib/base/buf.h"
#include "lib/base/limits.h"
#include "lib/base/percent.h"
#include "mime/field.h"
#include "mime/text.h"
#include "mime/words.h"

/* One parameter as it stands, with its name taken apart (RFC 2231 3, 4): base[*section][*]. */
struct piece {
	struct view name, base, value;
	uint64_t section;
	bool sectioned, encoded, used;
};

#define SECTION_MAX 999u

static void piece_name(struct piece *p)
{
	struct view rest = p->name;

	p->base = view_cut(&rest, '*');
	if (rest.len == 0 || p->base.len == 0)
		return; /* "name", "name*" and a nameless "*0" stand by themselves */
	if (rest.at[rest.len - 1] == '*') {
		p->encoded = true;
		rest.len--;
	}
	p->sectioned = view_decimal(rest, SECTION_MAX, &p->section);
}

/* Does another parameter begin at `v`, behind blanks, or nothing at all? */
static bool is_value_end(struct view v)
{
	while (v.len && is_one_of(v.at[0], VIEW(" \t\r\n")))
		v = view_from(v, 1);
	return v.len == 0 || v.at[0] == ';' || (lex_token(&v).len && v.len && v.at[0] == '=');
}

/* `v` stands at the name of a file without quotes: it goes to the next parameter, blanks and brackets and all. */
static size_t bare_name_len(struct view v)
{
	for (size_t i = 0; i < v.len; i++)
		if (v.at[i] == ';' || (i > 0 && v.at[i - 1] <= ' ' && v.at[i] > ' ' && is_value_end(view_from(v, i))))
			return i;
	return v.len;
}

/* `v` stands at the quote before the name of a file that may hold quotes itself: where does it end?  0: at the next
 * one. */
static size_t quoted_name_len(struct view v)
{
	bool holds_quote = false;

	for (size_t i = 1; i < v.len; i++) {
		uint8_t c = v.at[i];

		if (c == '\\' || (holds_quote && c == ';'))
			return 0;
		if (c == '"' && (is_value_end(view_from(v, i + 1)) || v.at[i + 1] == '('))
			return holds_quote ? i : 0;
		holds_quote |= c == '"';
	}
	return 0;
}

static bool is_file_name(struct view base)
{
	return view_equal_nocase(base, VIEW("filename")) || view_equal_nocase(base, VIEW("name"));
}

/* A value that is neither quoted nor a token is taken up to the next blank or semicolon, as people write it. */
static struct view value_of(struct view *v, struct view base, struct arena *a, struct buf *scratch)
{
	bool quoted = v->len && v->at[0] == '"', file = is_file_name(base);
	size_t len = !file ? 0 : quoted ? quoted_name_len(*v) : bare_name_len(*v);
	struct view value;

	buf_clear(scratch);
	if (len) {
		field_unfold(view_sub(*v, quoted, len - quoted), scratch);
		*v = view_from(*v, len + quoted);
		return arena_copy(a, buf_view(scratch));
	}
	if (quoted) {
		lex_quoted(v, scratch);
		return arena_copy(a, buf_view(scratch));
	}
	while (len < v->len && !is_one_of(v->at[len], VIEW("; \t\r\n(")))
		len++;
	value = view_sub(*v, 0, len);
	*v = view_from(*v, len);
	return value;
}

/* Whatever stands between them, also if it is no semicolon. */
static size_t read_pieces(struct view v, struct arena *a, struct buf *scratch, struct piece *pieces)
{
	size_t n = 0;

	for (;;) {
		struct piece p = { 0 };

		lex_skip(&v, NULL);
		if (v.len == 0 || n == MIME_PARAMS_MAX)
			return n;
		if (v.at[0] == '"') {
			lex_quoted(&v, NULL);
			continue;
		}
		p.name = lex_token(&v);
		if (p.name.len == 0)
			v = view_from(v, 1);
		lex_skip(&v, NULL);
		if (p.name.len == 0 || v.len == 0 || v.at[0] != '=')
			continue;
		v = view_from(v, 1);
		lex_skip(&v, NULL);
		piece_name(&p);
		p.value = value_of(&v, p.base, a, scratch);
		pieces[n++] = p;
	}
}

static struct piece *find_section(struct piece *pieces, size_t n, struct view base, uint64_t section)
{
	for (size_t i = 0; i < n; i++)
		if (pieces[i].sectioned && !pieces[i].used && pieces[i].section == section &&
		    view_equal_nocase(pieces[i].base, base))
			return &pieces[i];
	return NULL;
}

/* In an encoded whole, a plain piece's octets that mean something there are encoded too. */
static void put_encoded(struct buf *out, struct view plain)
{
	for (size_t i = 0; i < plain.len; i++) {
		uint8_t c = plain.at[i];

		if (c > ' ' && c < 0x7f && c != '%' && c != '\'' && c != '*')
			buf_putc(out, c);
		else
			buf_printf(out, "%%%02X", c);
	}
}

/* Joins the sections from `first` on, which is number 0. */
static struct param *join(struct piece *pieces, size_t n, struct piece *first, struct arena *a, struct buf *scratch)
{
	struct param *joined = arena_alloc(a, sizeof(*joined));
	struct piece *order[MIME_PARAMS_MAX];
	size_t count = 0;
	bool encoded = false;

	for (struct piece *p = first; p; p = find_section(pieces, n, first->base, count)) {
		p->used = true;
		encoded |= p->encoded;
		order[count++] = p;
	}
	buf_clear(scratch);
	if (encoded && !first->encoded)
		buf_puts(scratch, "''"); /* only the first could say a charset and a language (RFC 2231 4.1) */
	for (size_t i = 0; i < count; i++) {
		if (encoded && !order[i]->encoded)
			put_encoded(scratch, order[i]->value);
		else
			buf_put(scratch, order[i]->value);
	}
	joined->value = arena_copy(a, buf_view(scratch));
	joined->name = encoded ? view_sub(first->name, 0, first->base.len + 1) : first->base;
	return joined;
}

static struct param *join_pieces(struct piece *pieces, size_t n, struct arena *a, struct buf *scratch)
{
	struct param *params = NULL, **last = &params;

	for (size_t i = 0; i < n; i++) {
		struct piece *p = &pieces[i];

		if (p->used)
			continue;
		if (p->sectioned && p->section == 0) {
			*last = join(pieces, n, p, a, scratch);
		} else if (p->sectioned && find_section(pieces, n, p->base, 0)) {
			continue; /* its number 0 comes later and takes it along, or it is left over */
		} else {
			*last = arena_alloc(a, sizeof(**last));
			(*last)->name = p->name;
			(*last)->value = p->value;
		}
		last = &(*last)->next;
	}
	return params;
}

void typed_parse(struct view value, bool with_subtype, struct arena *a, struct typed *out)
{
	struct piece pieces[MIME_PARAMS_MAX];
	struct buf scratch;
	struct view start;

	*out = (struct typed){ 0 };
	lex_skip(&value, NULL);
	start = value;
	out->type = lex_token(&value);
	lex_skip(&value, NULL);
	if (!with_subtype && value.len && value.at[0] == '=') { /* a parameter without a type before it */
		out->type = VIEW_NONE;
		value = start;
	}
	if (with_subtype && value.len && value.at[0] == '/') {
		value = view_from(value, 1);
		lex_skip(&value, NULL);
		out->subtype = lex_token(&value);
	}
	buf_init(&scratch, (size_t)3 * MIME_HEADER_MAX);
	out->params = join_pieces(pieces, read_pieces(value, a, &scratch, pieces), a, &scratch);
	buf_finish(&scratch);
}

struct view param_get(const struct typed *t, struct view name)
{
	for (const struct param *p = t->params; p; p = p->next)
		if (view_equal_nocase(p->name, name))
			return p->value;
	return VIEW_NONE;
}

struct view param_decode(struct view encoded, struct arena *a)
{
	view_cut(&encoded, '\'');
	view_cut(&encoded, '\'');
	return percent_decode(encoded, a);
}

void param_to_utf8(struct view value, bool is_extended, struct arena *a, struct buf *out)
{
	struct view rest = value;

	if (is_extended)
		text_to_utf8(view_cut(&rest, '\''), param_decode(value, a), out);
	else
		words_decode(value, out);
}
