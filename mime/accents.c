#include "mime/accents.h"

#include <glib.h>

#include "lib/base/banned.h"

/* Ascending; no replacement is longer than its character.  The marks of kana, Thai and Indic scripts stay, because
 * nobody omits them.  A change requires a new version of the search index. */
static const struct {
	gunichar first, last;
	const char *plain;
} replacements[] = {
	{ 0x00ad, 0x00ad, "" },   /* soft hyphen */
	{ 0x00e6, 0x00e6, "ae" }, /* æ */
	{ 0x00f8, 0x00f8, "o" },  /* ø */
	{ 0x0111, 0x0111, "d" },  /* đ */
	{ 0x0127, 0x0127, "h" },  /* ħ */
	{ 0x0131, 0x0131, "i" },  /* ı */
	{ 0x0142, 0x0142, "l" },  /* ł */
	{ 0x0153, 0x0153, "oe" }, /* œ */
	{ 0x0300, 0x036f, "" },   /* combining accents */
	{ 0x0591, 0x05bd, "" },   /* Hebrew points */
	{ 0x05c1, 0x05c2, "" },   /* shin and sin dots */
	{ 0x064b, 0x0655, "" },   /* Arabic vowels and hamza */
	{ 0x200b, 0x200f, "" },   /* zero-width characters */
	{ 0x2018, 0x2019, "'" },  /* typographic apostrophes */
	{ 0x2060, 0x2060, "" },   /* word joiner */
	{ 0xfeff, 0xfeff, "" },   /* zero-width no-break space */
};

/* NULL: the character stays. */
static const char *replacement_of(gunichar c)
{
	for (size_t i = 0; i < sizeof(replacements) / sizeof(*replacements) && c >= replacements[i].first; i++)
		if (c <= replacements[i].last)
			return replacements[i].plain;
	return NULL;
}

bool accents_strip(struct buf *folded)
{
	const struct view text = buf_view(folded);
	bool has_changed = false;
	size_t to = 0;

	if (view_is_ascii(text))
		return false;
	for (size_t at = 0; at < text.len;) {
		const size_t len = text.at[at] >= 0xc0 ? view_char(view_from(text, at)) : 0;
		const char *plain = len > 0 ? replacement_of(g_utf8_get_char((const char *)text.at + at)) : NULL;

		if (!plain) {
			folded->at[to++] = text.at[at++];
			continue;
		}
		while (*plain)
			folded->at[to++] = (uint8_t)*plain++;
		at += len;
		has_changed = true;
	}
	folded->len = to;
	return has_changed;
}

bool accents_ignored_contains(struct view folded, struct view stripped)
{
	bool is_found = view_search(folded, 0, stripped) != SIZE_MAX;
	struct buf copy;

	if (is_found || view_is_ascii(folded))
		return is_found;
	buf_init(&copy, folded.len);
	buf_put(&copy, folded);
	is_found = accents_strip(&copy) && view_search(buf_view(&copy), 0, stripped) != SIZE_MAX;
	buf_finish(&copy);
	return is_found;
}
