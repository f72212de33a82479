#include "smtpd/authors.h"

#include "mime/field.h"
#include "smtpd/address.h"

#include "lib/base/banned.h"

/* The parser's state for one address of the list. */
struct author {
	struct buf words, address; /* outside and inside <>; without whitespace and comments */
	bool in_address, has_address;
	bool spaced; /* whitespace separates two words: valid in a display name, not in an address */
};

static void clear(struct author *a)
{
	buf_clear(&a->words);
	buf_clear(&a->address);
	a->in_address = a->has_address = a->spaced = false;
}

/* Completes the current address.  A list element may be empty (RFC 5322 4.4). */
static bool take(struct author *a, struct arena *arena, struct smtp_authors *out)
{
	struct buf *address = a->has_address ? &a->address : &a->words;
	struct view text = buf_view(address);
	struct smtp_path path;
	bool good = !a->in_address && buf_fits(address);

	if (good && !a->has_address && text.len == 0)
		return true;
	good = good && (a->has_address || !a->spaced) && out->n < AUTHORS_MAX &&
	       smtp_path_parse(&text, &path) == SMTP_PATH_GOOD && text.len == 0 && path.len > 0;
	if (good)
		out->at[out->n++] = arena_copy(arena, smtp_path_view(&path));
	clear(a);
	return good;
}

static bool joins(uint8_t c)
{
	return c == '.' || c == '@';
}

/* `gap`: whitespace or a comment preceded the word. */
static bool add_word(struct author *a, struct view word, bool gap)
{
	struct buf *to = a->in_address ? &a->address : &a->words;

	if (a->has_address)
		return false;
	if (gap && to->len && !joins(to->at[to->len - 1]) && !joins(word.at[0])) {
		if (a->in_address)
			return false;
		a->spaced = true;
	}
	buf_put(to, word);
	return true;
}

/* Consumes a quoted string, or one byte, which may end the address.  False on a syntax error. */
static bool read_next(struct view *rest, struct author *a, bool gap, struct arena *arena, struct smtp_authors *out)
{
	struct view before = *rest;
	uint8_t c = rest->at[0];

	if (c == '"') {
		lex_quoted(rest, NULL);
		return add_word(a, view_sub(before, 0, before.len - rest->len), gap);
	}
	*rest = view_from(*rest, 1);
	if (a->in_address && c != '<' && c != '>')
		return add_word(a, view_sub(before, 0, 1), gap);
	switch (c) {
	case ',':
	case ';': /* ends a group */
		return take(a, arena, out);
	case ':': /* the preceding words were a group name */
		if (a->has_address)
			return false;
		clear(a);
		return true;
	case '<':
		if (a->in_address || a->has_address)
			return false;
		a->in_address = true;
		buf_putc(&a->address, c);
		return true;
	case '>':
		if (!a->in_address)
			return false;
		a->in_address = false;
		a->has_address = true;
		buf_putc(&a->address, c);
		return true;
	default:
		return add_word(a, view_sub(before, 0, 1), gap);
	}
}

static bool read_list(struct view value, struct arena *arena, struct smtp_authors *out)
{
	size_t before = out->n;
	struct author a = { 0 };
	bool good = true;

	buf_init(&a.words, 2 * SMTP_PATH_MAX);
	buf_init(&a.address, 2 * SMTP_PATH_MAX);
	while (good) {
		size_t len = value.len;

		lex_skip(&value, NULL);
		if (value.len == 0)
			break;
		good = read_next(&value, &a, value.len < len, arena, out);
	}
	good = good && take(&a, arena, out) && out->n > before;
	buf_finish(&a.words);
	buf_finish(&a.address);
	return good;
}

bool smtp_authors_read(struct view message, struct arena *arena, struct smtp_authors *out)
{
	struct field f;
	size_t at = 0;

	out->n = 0;
	while (field_next(message, &at, &f))
		if (view_equal_nocase(f.name, VIEW("From")) && !read_list(f.value, arena, out))
			return false;
	return true;
}

struct view smtp_authors_read_one(struct view value, struct arena *arena)
{
	struct smtp_authors authors = { 0 };

	return read_list(value, arena, &authors) && authors.n == 1 ? authors.at[0] : VIEW_NONE;
}

/* Display names. --------------------------------------------------------------------------------------------------- */

struct name_quoter {
	struct view uncopied; /* the end of the message */
	struct buf *out;
};

struct view smtp_authors_cut_until(struct view *rest, struct view signs)
{
	const struct view all = *rest;

	for (lex_skip(rest, NULL); rest->len > 0 && !is_one_of(rest->at[0], signs); lex_skip(rest, NULL)) {
		if (rest->at[0] == '"')
			lex_quoted(rest, NULL);
		else
			*rest = view_from(*rest, 1);
	}
	return view_sub(all, 0, all.len - rest->len);
}

static void quote_word(struct name_quoter *q, struct view word)
{
	const size_t before = (size_t)(word.at - q->uncopied.at);

	buf_put(q->out, view_sub(q->uncopied, 0, before));
	buf_putc(q->out, '"');
	for (size_t i = 0; i < word.len; i++) {
		if (word.at[i] == '\\')
			buf_putc(q->out, '\\');
		buf_putc(q->out, word.at[i]);
	}
	buf_putc(q->out, '"');
	q->uncopied = view_from(q->uncopied, before + word.len);
}

/* Goes word by word, because an encoded word must stay outside of quotes (RFC 2047 5). */
static void quote_name(struct name_quoter *q, struct view name)
{
	for (lex_skip(&name, NULL); name.len > 0; lex_skip(&name, NULL)) {
		struct view word = view_sub(name, 0, 1);

		if (name.at[0] == '"') {
			lex_quoted(&name, NULL);
			continue;
		}
		while (word.len < name.len && !is_one_of(name.at[word.len], VIEW(" \t\r\n(\"")))
			word.len++;
		if (is_one_of('@', word) && encoded_word_len(word) != word.len)
			quote_word(q, word);
		name = view_from(name, word.len);
	}
}

static void quote_list(struct name_quoter *q, struct view list)
{
	for (; list.len > 0; list = view_from(list, 1)) {
		const struct view name = smtp_authors_cut_until(&list, VIEW("<:,;"));
		bool is_ambiguous = view_starts(list, VIEW(":"));

		if (view_starts(list, VIEW("<")))
			is_ambiguous = !view_equal_nocase(view_trim(name),
							  view_from(smtp_authors_cut_until(&list, VIEW(">")), 1));
		if (is_ambiguous)
			quote_name(q, name);
	}
}

bool smtp_authors_quote_names(struct view message, struct buf *out)
{
	struct name_quoter q = { message, out };
	struct field f;

	for (size_t at = 0; field_next(message, &at, &f);)
		if (view_equal_nocase(f.name, VIEW("From")))
			quote_list(&q, f.value);
	if (q.uncopied.len == message.len)
		return false;
	buf_put(out, q.uncopied);
	return true;
}

/* Guessing. -------------------------------------------------------------------------------------------------------- */

static bool is_of_domain(uint8_t c)
{
	return ascii_is_digit(c) || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z') || c == '.' || c == '-' ||
	       c == '_' || c >= 0x80;
}

static void guess_list(struct view value, struct smtp_authors *out)
{
	bool has_addresses = view_find(value, 0, '<') < value.len, inside = !has_addresses;

	for (size_t i = 0; i < value.len && out->n < AUTHORS_MAX; i++) {
		size_t end = i + 1;

		if (has_addresses && (value.at[i] == '<' || value.at[i] == '>'))
			inside = value.at[i] == '<';
		if (!inside || value.at[i] != '@')
			continue;
		while (end < value.len && is_of_domain(value.at[end]))
			end++;
		while (value.at[end - 1] == '.')
			end--;
		if (end > i + 1)
			out->at[out->n++] = view_sub(value, i, end - i);
	}
}

void smtp_authors_guess(struct view message, struct smtp_authors *out)
{
	struct field f;
	size_t at = 0;

	out->n = 0;
	while (field_next(message, &at, &f))
		if (view_equal_nocase(f.name, VIEW("From")))
			guess_list(f.value, out);
}
