#include "search/terms.h"

#include <glib.h>

#include "lib/base/banned.h"

#define CODE_LEN_MIN    12u   /* bytes of a word with a digit; ours */
#define IDEOGRAPH_FIRST 0xe3u /* the least first byte of one */

/* Each byte of invalid UTF-8 counts as a character. */
static size_t character_len(struct view v)
{
	const size_t len = v.at[0] < 0x80 ? 1 : view_char(v);

	return len ? len : 1;
}

static bool starts_with_ideograph(struct view v)
{
	gunichar c;

	if (v.at[0] < IDEOGRAPH_FIRST || view_char(v) == 0)
		return false;
	c = g_utf8_get_char((const char *)v.at);
	return (c >= 0x3041 && c <= 0x30ff) || (c >= 0x3400 && c <= 0x9fff) || (c >= 0x20000 && c < 0x323b0);
}

static struct search_token first_token(struct view v)
{
	bool has_digit = false;
	size_t len = 0;

	if (terms_is_separator(v.at[0]))
		return (struct search_token){ v.at[0] > ' ' ? CHARACTER_TOKEN : BLANK_TOKEN, view_of(v.at, 1) };
	while (len < v.len && starts_with_ideograph(view_from(v, len)))
		len += character_len(view_from(v, len));
	if (len > 0)
		return (struct search_token){ IDEOGRAPHS_TOKEN, view_of(v.at, len) };
	for (; len < v.len && !terms_is_separator(v.at[len]); len++) {
		if (v.at[len] >= IDEOGRAPH_FIRST && starts_with_ideograph(view_from(v, len)))
			break;
		has_digit |= ascii_is_digit(v.at[len]);
	}
	if (len > WORD_LEN_MAX || (has_digit && len >= CODE_LEN_MIN))
		return (struct search_token){ CODE_TOKEN, view_of(v.at, len) };
	return (struct search_token){ len == 1 && v.at[0] < 0x80 ? CHARACTER_TOKEN : WORD_TOKEN, view_of(v.at, len) };
}

struct search_token terms_cut_token(struct view *folded)
{
	const struct search_token t = first_token(*folded);

	*folded = view_from(*folded, t.text.len);
	return t;
}

struct view terms_cut_gram(struct search_token *t, bool *is_short)
{
	unsigned wanted = t->kind == IDEOGRAPHS_TOKEN ? 2 : 3;
	struct view gram = view_of(t->text.at, 0);

	for (; wanted > 0 && gram.len < t->text.len; wanted--)
		gram.len += character_len(view_from(t->text, gram.len));
	if (is_short)
		*is_short = wanted > 0;
	t->text = view_from(t->text, gram.len == t->text.len ? gram.len : character_len(gram));
	return gram;
}

bool terms_cut(struct view *list, struct view *out)
{
	if (list->len == 0 || list->at[0] < 2 || list->at[0] >= list->len)
		return false;
	*out = view_of(list->at + 1, list->at[0]);
	*list = view_from(*list, 1 + out->len);
	return true;
}
