/* lib/mailauth/spf_macro.c - macros of SPF records (RFC 7208 7). */
#include <arpa/inet.h>

#include "lib/base/buf.h"
#include "lib/base/percent.h"
#include "lib/mailauth/spf_record.h"

#include "lib/base/banned.h"

#define TEXT_MAX  4096u /* bytes of an expansion; ours */
#define PARTS_MAX 128u  /* parts after splitting: an IPv6 address has 32, a domain 127 */

static const char letters[] = "slodiphcrtv", text_letters[] = "crt", delimiters[] = ".-+,/_=";

/* "%{ir.}": the letter, then its transformers. */
struct macro {
	uint8_t letter;
	bool escaped;  /* upper-case letter: URL-escape the value */
	uint64_t keep; /* number of rightmost parts to keep; 0: all */
	bool reversed;
	struct view splits; /* the delimiters */
};

static bool is_among(const char *set, uint8_t c)
{
	return c && strchr(set, c);
}

/* Parses the text between the braces. */
static bool read_macro(struct view v, struct macro *out)
{
	size_t at = 1;

	if (v.len == 0 || !is_among(letters, ascii_lower(v.at[0])))
		return false;
	*out = (struct macro){ .letter = ascii_lower(v.at[0]), .escaped = v.at[0] != ascii_lower(v.at[0]) };
	while (at < v.len && ascii_is_digit(v.at[at]))
		at++;
	if (at > 1 && (!view_decimal(view_sub(v, 1, at - 1), UINT32_MAX, &out->keep) || out->keep == 0))
		return false;
	out->reversed = at < v.len && ascii_lower(v.at[at]) == 'r';
	out->splits = view_from(v, at + out->reversed);
	for (size_t i = 0; i < out->splits.len; i++)
		if (!is_among(delimiters, out->splits.at[i]))
			return false;
	return true;
}

/* Cuts a '%' sequence off the front of `rest`. False: invalid macro. For a literal, `out->letter` is 0. */
static bool cut_macro(struct view *rest, struct macro *out, struct view *literal)
{
	uint8_t next = rest->len > 1 ? rest->at[1] : 0;
	size_t end = view_find(*rest, 0, '}');
	struct view inside;

	*out = (struct macro){ 0 };
	*literal = next == '%' ? VIEW("%") : next == '_' ? VIEW(" ") : next == '-' ? VIEW("%20") : VIEW_NONE;
	if (literal->len > 0) {
		*rest = view_from(*rest, 2);
		return true;
	}
	if (next != '{' || end == rest->len)
		return false;
	inside = view_sub(*rest, 2, end - 2);
	*rest = view_from(*rest, end + 1);
	return read_macro(inside, out);
}

/* Letters and digits with one letter at least, or a '-' inside (RFC 7208 7.1, toplabel). */
static bool is_top_label(struct view v)
{
	bool only_digits = true;

	for (size_t i = 0; i < v.len; i++) {
		uint8_t c = ascii_lower(v.at[i]);

		if ((c < 'a' || c > 'z') && !ascii_is_digit(c) && (c != '-' || i == 0 || i == v.len - 1))
			return false;
		only_digits &= ascii_is_digit(c);
	}
	return v.len > 0 && !only_digits;
}

/* A domain ends in a macro, or in a '.' and a label, and perhaps one more '.'. */
static bool ends_as_domain(struct view v, bool in_macro)
{
	size_t dot;

	if (in_macro)
		return true;
	if (v.len > 0 && v.at[v.len - 1] == '.')
		v.len--;
	for (dot = v.len; dot > 0 && v.at[dot - 1] != '.' && v.at[dot - 1] != '}'; dot--)
		;
	return dot > 0 && v.at[dot - 1] == '.' && is_top_label(view_from(v, dot));
}

bool spf_macros_are_valid(struct view text, bool domain)
{
	struct view rest = text, literal;
	bool in_macro = false;
	struct macro m;

	while (rest.len > 0) {
		in_macro = rest.at[0] == '%';
		if (in_macro) {
			if (!cut_macro(&rest, &m, &literal) || (domain && is_among(text_letters, m.letter)))
				return false;
			continue;
		}
		if (rest.at[0] < ' ' || rest.at[0] > '~')
			return false;
		rest = view_from(rest, 1);
	}
	return !domain || (text.len > 0 && ends_as_domain(text, in_macro));
}

/* Macro letters. --------------------------------------------------------------------------------------------------- */

static void put_address(const struct spf_client *c, bool for_people, struct buf *out)
{
	char text[INET6_ADDRSTRLEN] = "";

	if (for_people || c->address.len == 4) {
		(void)inet_ntop(c->address.len == 4 ? AF_INET : AF_INET6, c->address.at, text, sizeof(text));
		buf_puts(out, text);
		return;
	}
	for (size_t i = 0; i < c->address.len; i++)
		buf_printf(out, "%s%X.%X", i ? "." : "", c->address.at[i] >> 4, c->address.at[i] & 15u);
}

static void put_letter(const struct spf_names *n, uint8_t letter, struct buf *out)
{
	size_t at = view_find(n->sender, 0, '@');

	for (size_t next = at; next < n->sender.len; next = view_find(n->sender, next + 1, '@'))
		at = next; /* the last one */
	switch (letter) {
	case 's':
		buf_put(out, n->sender);
		break;
	case 'l':
		buf_put(out, view_sub(n->sender, 0, at));
		break;
	case 'o':
		buf_put(out, view_from(n->sender, at + 1));
		break;
	case 'd':
		buf_put(out, n->domain);
		break;
	case 'i':
	case 'c':
		put_address(n->client, letter == 'c', out);
		break;
	case 'p':
		buf_put(out, n->validated(n->ctx));
		break;
	case 'v':
		buf_puts(out, n->client->address.len == 4 ? "in-addr" : "ip6");
		break;
	case 'h':
		buf_put(out, n->client->helo);
		break;
	case 'r':
		buf_put(out, n->client->here.len > 0 ? n->client->here : VIEW("unknown"));
		break;
	default:
		buf_printf(out, "%lld", (long long)n->client->unix_s);
	}
}

/* Transformers. ---------------------------------------------------------------------------------------------------- */

static void put_part(struct view part, bool escaped, struct buf *out)
{
	if (escaped)
		percent_encode(out, part, PERCENT_UNRESERVED);
	else
		buf_put(out, part);
}

static bool splits(const struct macro *m, uint8_t c)
{
	return m->splits.len > 0 ? view_find(m->splits, 0, c) < m->splits.len : c == '.';
}

static void put_macro(const struct spf_names *names, const struct macro *m, struct buf *out)
{
	struct view parts[PARTS_MAX], value;
	size_t n = 0, first, begin = 0;
	struct buf b;

	buf_init(&b, TEXT_MAX);
	put_letter(names, m->letter, &b);
	value = buf_view(&b);
	for (size_t i = 0; i <= value.len && n < PARTS_MAX; i++) {
		if (i < value.len && !splits(m, value.at[i]))
			continue;
		parts[n++] = view_sub(value, begin, i - begin);
		begin = i + 1;
	}
	for (size_t i = 0; m->reversed && i < n / 2; i++) {
		struct view other = parts[i];

		parts[i] = parts[n - 1 - i];
		parts[n - 1 - i] = other;
	}
	first = m->keep > 0 && m->keep < n ? n - (size_t)m->keep : 0;
	for (size_t i = first; i < n; i++) {
		if (i > first)
			buf_putc(out, '.');
		put_part(parts[i], m->escaped, out);
	}
	buf_finish(&b);
}

struct view spf_expand(const struct spf_names *names, struct view text, struct arena *arena)
{
	struct view result, literal;
	struct macro m;
	struct buf b;

	buf_init(&b, TEXT_MAX);
	while (text.len > 0) {
		size_t end = view_find(text, 0, '%');

		buf_put(&b, view_sub(text, 0, end));
		text = view_from(text, end);
		if (text.len == 0 || !cut_macro(&text, &m, &literal))
			break;
		if (m.letter)
			put_macro(names, &m, &b);
		else
			buf_put(&b, literal);
	}
	result = arena_copy(arena, buf_view(&b));
	buf_finish(&b);
	return result;
}
