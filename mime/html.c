#include "mime/html.h"

#include <assert.h>

#include "lib/base/limits.h"
#include "mime/field.h"
#include "mime/isolated.h"
#include "mime/scan.h"

#include "lib/base/banned.h"

#define STRIKE_MARK "~~"
#define PRESCAN_MAX 1024u /* bytes searched for a charset; HTML 13.2.3.2 */

void html_init(struct html_reader *h)
{
	assert(!parsers_are_isolated());
	*h = (struct html_reader){ .state = HTML_TEXT };
}

bool html_is_type(struct view header)
{
	struct field f;
	size_t at = 0;

	header = view_sub(header, 0, MIME_HEADER_MAX);
	while (field_next(header, &at, &f))
		if (kept_of(f.name) == KEPT_TYPE)
			return view_starts_nocase(view_trim(f.value), VIEW("text/html"));
	return false;
}

/* Returns the value of "charset=" in the text of a tag; empty: there is none. */
static struct view charset_in(struct view tag)
{
	size_t len = 0;

	while (tag.len > 0 && !view_starts_nocase(tag, VIEW("charset")))
		tag = view_from(tag, 1);
	tag = view_from(tag, strlen("charset"));
	while (tag.len > 0 && is_one_of(tag.at[0], VIEW("= \t\r\n\"'")))
		tag = view_from(tag, 1);
	while (len < tag.len && !is_one_of(tag.at[len], VIEW(" \t\r\n\"';/")))
		len++;
	return view_sub(tag, 0, len);
}

struct view html_meta_charset(struct view octets)
{
	struct view rest = view_sub(octets, 0, PRESCAN_MAX);

	assert(!parsers_are_isolated());
	while (rest.len > 0) {
		struct view tag = view_cut(&rest, '>');

		(void)view_cut(&tag, '<');
		if (view_starts_nocase(tag, VIEW("meta")) && charset_in(tag).len > 0)
			return charset_in(tag);
	}
	return VIEW_NONE;
}

/* Has a helper find the label, and returns it as a view into `head`. */
static struct view ask_meta_charset(struct view head)
{
	struct view found = VIEW_NONE;
	struct buf label;

	buf_init(&label, head.len);
	if (isolated_text(AS_HTML_META_CHARSET, VIEW_NONE, head, &label) && label.len > 0)
		found = view_sub(head, view_search(head, 0, buf_view(&label)), label.len);
	buf_finish(&label);
	return found;
}

struct view html_charset(struct view declared, struct view octets)
{
	if (declared.len > 0 ||
	    (view_is_utf8(octets) && view_find(octets, 0, '\033') == octets.len)) /* ESC: ISO 2022 */
		return declared;
	return parsers_are_isolated() ? ask_meta_charset(view_sub(octets, 0, PRESCAN_MAX)) : html_meta_charset(octets);
}

/* Characters. ------------------------------------------------------------------------------------------------------ */

static bool is_space(uint8_t c)
{
	return c <= ' ';
}

static bool is_letter(uint8_t c)
{
	c = ascii_lower(c);
	return c >= 'a' && c <= 'z';
}

/* Appends text that does not begin with whitespace. */
static void put_seen(struct html_reader *h, struct view v, struct buf *text)
{
	if (h->blank && h->begun)
		buf_putc(text, ' ');
	else if (h->raised && h->after_digit && (ascii_is_digit(v.at[0]) || v.at[0] == '-'))
		buf_putc(text, '^');
	if (h->strike == HTML_STRIKE_DUE) {
		buf_puts(text, STRIKE_MARK);
		h->strike = HTML_STRUCK;
	}
	h->blank = h->raised = false;
	h->begun = true;
	h->after_digit = ascii_is_digit(v.at[v.len - 1]);
	buf_put(text, v);
}

/* Appends one UTF-8 character, or a run of letters, as displayed: whitespace collapses, and invisible break hints are
 * dropped. */
static void put_char(struct html_reader *h, struct view c, struct buf *text)
{
	static const char *const unseen[] = { "\u00ad", "\u200b", "\ufeff" };

	for (size_t i = 0; i < sizeof(unseen) / sizeof(*unseen); i++)
		if (view_equal(c, view_str(unseen[i])))
			return;
	if (view_equal(c, VIEW("\u00a0")) || (c.len == 1 && is_space(c.at[0])))
		h->blank = true;
	else
		put_seen(h, c, text);
}

/* Character references. -------------------------------------------------------------------------------------------- */

/* Maps 0x80 to 0x9f as Windows-1252 does, and invalid code points to U+FFFD. */
static uint32_t number_meant(uint64_t c)
{
	static const uint16_t windows[] = { 0x20ac, 0x81,   0x201a, 0x192,  0x201e, 0x2026, 0x2020, 0x2021,
					    0x2c6,  0x2030, 0x160,  0x2039, 0x152,  0x8d,   0x17d,  0x8f,
					    0x90,   0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014,
					    0x2dc,  0x2122, 0x161,  0x203a, 0x153,  0x9d,   0x17e,  0x178 };

	if (c >= 0x80 && c < 0xa0)
		return windows[c - 0x80];
	return c == 0 || c > 0x10ffff || (c >= 0xd800 && c < 0xe000) ? 0xfffd : (uint32_t)c;
}

/* Decodes the pending reference.  Returns the number of code points; *left is the rest of the name, which is text. */
static unsigned find_named(const struct html_reader *h, uint8_t next, uint32_t chars[2], struct view *left)
{
	struct view name = view_of(h->name, h->name_len);
	unsigned n;
	uint64_t c;
	size_t len;

	*left = VIEW_NONE;
	if (view_starts_nocase(name, VIEW("#x"))
		    ? view_hex(view_from(name, 2), UINT32_MAX, &c)
		    : view_starts(name, VIEW("#")) && view_decimal(view_from(name, 1), UINT32_MAX, &c)) {
		chars[0] = number_meant(c);
		return 1;
	}
	if (next == ';' && (n = html_name_find(name, chars)) > 0)
		return n;
	len = html_name_find_prefix(name, &chars[0]);
	if (h->before == HTML_VALUE && (len < name.len || next == '=')) /* "?a=1&copy=2" */
		return 0;
	*left = view_from(name, len);
	return len > 0;
}

static size_t make_utf8(uint32_t c, uint8_t out[4])
{
	size_t len = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
	static const uint8_t first[] = { 0, 0, 0xc0, 0xe0, 0xf0 };

	for (size_t i = len; i-- > 1; c >>= 6)
		out[i] = (uint8_t)(0x80 | (c & 0x3f));
	out[0] = (uint8_t)(first[len] | c);
	return len;
}

static void put_where(struct html_reader *h, struct view v, struct buf *text, struct buf *aside)
{
	if (h->before == HTML_TEXT)
		put_char(h, v, text);
	else if (aside)
		buf_put(aside, v);
}

/* Appends the decoded reference, or else its literal text.  True: `next` is its closing ";". */
static bool put_named(struct html_reader *h, uint8_t next, struct buf *text, struct buf *aside)
{
	uint32_t chars[2];
	struct view left;
	unsigned n = find_named(h, next, chars, &left);

	for (unsigned i = 0; i < n; i++) {
		uint8_t utf8[4];

		put_where(h, view_of(utf8, make_utf8(chars[i], utf8)), text, aside);
	}
	if (n == 0) {
		put_where(h, VIEW("&"), text, aside);
		left = view_of(h->name, h->name_len);
	}
	if (left.len > 0)
		put_where(h, left, text, aside);
	h->state = h->before;
	return next == ';' && n > 0 && left.len == 0;
}

/* Tags. ------------------------------------------------------------------------------------------------------------ */

static void add_letter(struct html_word *w, uint8_t c)
{
	if (w->len < HTML_TAG_MAX)
		w->at[w->len++] = ascii_lower(c);
}

static bool is_any(const struct html_word *w, const char *const *words)
{
	for (; *words; words++)
		if (view_equal(view_of(w->at, w->len), view_str(*words)))
			return true;
	return false;
}

/* True for elements whose content is neither text nor markup. */
static bool hides(const struct html_word *tag)
{
	static const char *const tags[] = { "script", "style", "title", NULL };

	return is_any(tag, tags);
}

/* True for tags that separate words in a browser.  Browsers ignore unknown tags. */
static bool stands_apart(const struct html_word *tag)
{
	static const char *const tags[] = {
		"address",    "article", "aside",   "blockquote", "body",  "br",    "button", "caption",
		"center",     "dd",      "details", "dir",        "div",   "dl",    "dt",     "fieldset",
		"figcaption", "figure",  "footer",  "form",       "h1",    "h2",    "h3",     "h4",
		"h5",         "h6",      "head",    "header",     "hr",    "html",  "img",    "input",
		"legend",     "li",      "main",    "menu",       "nav",   "ol",    "option", "p",
		"pre",        "section", "select",  "summary",    "table", "tbody", "td",     "textarea",
		"tfoot",      "th",      "thead",   "title",      "tr",    "ul",    NULL,
	};

	return is_any(tag, tags);
}

/* Notes what the tag does to text for display. */
static void note_formatting(struct html_reader *h, struct buf *text)
{
	static const char *const raising[] = { "sup", NULL }, *const striking[] = { "del", "s", "strike", NULL };

	if (h->closing && view_equal(view_of(h->tag.at, h->tag.len), view_of(h->block.at, h->block.len))) {
		h->blank = true;
		h->block.len = 0;
	}
	if (is_any(&h->tag, raising))
		h->raised = !h->closing;
	if (!is_any(&h->tag, striking))
		return;
	if (h->closing && h->strike == HTML_STRUCK)
		buf_puts(text, STRIKE_MARK);
	if (h->closing)
		h->strike = HTML_UNSTRUCK;
	else if (h->strike == HTML_UNSTRUCK)
		h->strike = HTML_STRIKE_DUE;
}

/* Reads a byte of an attribute value, to find a style that makes its element a block. */
static void read_style(struct html_reader *h, uint8_t c)
{
	static const char *const style[] = { "style", NULL };
	/* Truncated to HTML_TAG_MAX. */
	static const char *const blocks[] = { "display:bloc", "display:flex", "display:grid",
					      "display:list", "display:tabl", NULL };

	if (!is_any(&h->attribute, style) || is_space(c))
		return;
	if (c == ';')
		h->declaration.len = 0;
	else
		add_letter(&h->declaration, c);
	if (is_any(&h->declaration, blocks)) {
		h->blank = true;
		h->block = h->tag;
	}
}

static void begin_tag(struct html_reader *h, uint8_t c, bool closing)
{
	h->tag.len = 0;
	add_letter(&h->tag, c);
	h->closing = closing;
	h->state = HTML_TAG;
}

static void end_tag(struct html_reader *h)
{
	h->state = !h->closing && hides(&h->tag) ? HTML_HIDDEN : HTML_TEXT;
	h->end = 0;
}

/* True for link targets and alt texts. */
static bool is_wanted(const struct html_reader *h)
{
	static const char *const links[] = { "a", "area", NULL }, *const leads[] = { "href", NULL };
	static const char *const says[] = { "alt", NULL };

	return (is_any(&h->tag, links) && is_any(&h->attribute, leads)) || is_any(&h->attribute, says);
}

static void begin_value(struct html_reader *h, uint8_t quote)
{
	h->state = HTML_VALUE;
	h->quote = quote;
	h->declaration.len = 0;
	h->wanted = is_wanted(h);
}

/* `c` ends the value, or is its next byte. */
static void read_value(struct html_reader *h, uint8_t c, struct buf *aside)
{
	if (h->quote ? c == h->quote : is_space(c) || c == '>') {
		if (h->wanted && aside)
			buf_putc(aside, '\n');
		h->state = HTML_BETWEEN;
		if (c == '>')
			end_tag(h);
	} else if (h->wanted && c == '&') {
		h->before = HTML_VALUE;
		h->state = HTML_NAMED;
		h->name_len = 0;
	} else if (h->wanted && aside) {
		buf_putc(aside, c);
	} else if (h->for_display) {
		read_style(h, c);
	}
}

/* Reads a byte within a tag, after its name. */
static void read_tag(struct html_reader *h, uint8_t c, struct buf *aside)
{
	if (h->state == HTML_VALUE) {
		read_value(h, c, aside);
	} else if (c == '>') {
		end_tag(h);
	} else if (h->state == HTML_BEFORE) {
		if (is_space(c))
			return;
		begin_value(h, c == '"' || c == '\'' ? c : 0);
		if (!h->quote)
			read_value(h, c, aside);
	} else if (c == '=' && h->state != HTML_BETWEEN) {
		h->state = HTML_BEFORE;
	} else if (c == '/') {
		h->state = HTML_BETWEEN;
	} else if (is_space(c)) {
		h->state = h->state == HTML_ATTRIBUTE ? HTML_EQUALS : h->state;
	} else {
		if (h->state != HTML_ATTRIBUTE)
			h->attribute.len = 0;
		add_letter(&h->attribute, c);
		h->state = HTML_ATTRIBUTE;
	}
}

/* Reads a byte of a script or similar, which ends at "</script" with no letter after it. */
static void read_hidden(struct html_reader *h, uint8_t c)
{
	size_t len = h->tag.len + 2u;

	if (h->end == len && (is_space(c) || c == '/' || c == '>')) {
		h->closing = true;
		h->state = HTML_BETWEEN;
		read_tag(h, c, NULL);
	} else if (h->end < len && ascii_lower(c) == (h->end == 0 ? '<' : h->end == 1 ? '/' : h->tag.at[h->end - 2])) {
		h->end++;
	} else {
		h->end = c == '<';
	}
}

static void read_comment(struct html_reader *h, uint8_t c)
{
	if (c == '>' && h->dashes >= 2)
		h->state = HTML_TEXT;
	else if (c == '-')
		h->dashes = h->dashes ? 2 : 1;
	else if (c != '!' || h->dashes < 2) /* "--!>" ends it, too */
		h->dashes = 0;
}

/* After "<!": two dashes begin a comment, which "<!-->" ends at once. */
static void read_declaration(struct html_reader *h, uint8_t c)
{
	if (c == '-' && ++h->dashes == 2)
		h->state = HTML_COMMENT;
	else if (c != '-')
		h->state = c == '>' ? HTML_TEXT : HTML_IGNORED;
}

/* After "<" or "</".  False: the "<" was text, and what follows may be too. */
static bool read_open(struct html_reader *h, uint8_t c, struct buf *text)
{
	bool closing = h->state == HTML_CLOSE;

	h->dashes = 0;
	if (is_letter(c)) {
		begin_tag(h, c, closing);
	} else if (closing) {
		h->state = c == '>' ? HTML_TEXT : HTML_IGNORED;
	} else if (c == '/') {
		h->state = HTML_CLOSE;
	} else if (c == '!' || c == '?') {
		h->state = c == '!' ? HTML_DECLARATION : HTML_IGNORED;
	} else {
		put_seen(h, VIEW("<"), text);
		h->state = HTML_TEXT;
		return false;
	}
	return true;
}

static void read_tag_name(struct html_reader *h, uint8_t c, struct buf *text, struct buf *aside)
{
	if (!is_space(c) && c != '/' && c != '>') {
		add_letter(&h->tag, c);
		return;
	}
	h->blank |= stands_apart(&h->tag);
	if (h->for_display)
		note_formatting(h, text);
	h->state = HTML_BETWEEN;
	read_tag(h, c, aside);
}

/* Main loop. ------------------------------------------------------------------------------------------------------- */

/* Returns the length of the leading run of literal bytes, which make up most text. */
static size_t plain_len(struct view v)
{
	size_t n = 0;

	/* Those characters that put_char looks for begin with c2, e2 and ef. */
	while (n < v.len && v.at[n] > ' ' && v.at[n] != '<' && v.at[n] != '&' && v.at[n] != 0xc2 && v.at[n] != 0xe2 &&
	       v.at[n] != 0xef)
		n++;
	return n;
}

/* Reads some text; returns the number of bytes consumed. */
static size_t read_seen(struct html_reader *h, struct view v, struct buf *text)
{
	size_t n = plain_len(v);

	if (n > 0) {
		put_seen(h, view_sub(v, 0, n), text);
		return n;
	}
	if (v.at[0] == '<' || v.at[0] == '&') {
		h->state = v.at[0] == '<' ? HTML_OPEN : HTML_NAMED;
		h->before = HTML_TEXT;
		h->name_len = 0;
		return 1;
	}
	n = view_char(v);
	put_char(h, view_sub(v, 0, n ? n : 1), text);
	return n ? n : 1;
}

/* Reads a byte after "&".  False: it is not part of the reference, and must be read again. */
static bool read_named(struct html_reader *h, uint8_t c, struct buf *text, struct buf *aside)
{
	bool is_name = is_letter(c) || ascii_is_digit(c) || (c == '#' && h->name_len == 0);

	if (is_name && h->name_len < sizeof(h->name)) {
		h->name[h->name_len++] = c;
		return true;
	}
	return put_named(h, c, text, aside);
}

/* Reads a byte of markup.  False: it must be read again in the new state. */
static bool read_markup(struct html_reader *h, uint8_t c, struct buf *text, struct buf *aside)
{
	switch (h->state) {
	case HTML_NAMED:
		return read_named(h, c, text, aside);
	case HTML_OPEN:
	case HTML_CLOSE:
		return read_open(h, c, text);
	case HTML_TAG:
		read_tag_name(h, c, text, aside);
		break;
	case HTML_DECLARATION:
		read_declaration(h, c);
		break;
	case HTML_COMMENT:
		read_comment(h, c);
		break;
	case HTML_IGNORED:
		h->state = c == '>' ? HTML_TEXT : HTML_IGNORED;
		break;
	case HTML_HIDDEN:
		read_hidden(h, c);
		break;
	default:
		read_tag(h, c, aside);
	}
	return true;
}

void html_feed(struct html_reader *h, struct view v, struct buf *text, struct buf *aside)
{
	while (v.len > 0) {
		size_t n = 1;

		if (h->state == HTML_TEXT)
			n = read_seen(h, v, text);
		else
			n = read_markup(h, v.at[0], text, aside);
		v = view_from(v, n);
	}
}

void html_finish(struct html_reader *h, struct buf *text, struct buf *aside)
{
	if (h->state == HTML_NAMED)
		(void)put_named(h, '\0', text, aside);
	else if (h->state == HTML_OPEN)
		put_seen(h, VIEW("<"), text);
	h->state = HTML_TEXT;
}

void html_to_text(struct view utf8, struct buf *text)
{
	struct html_reader h;

	if (parsers_are_isolated()) {
		(void)isolated_text(AS_HTML_TO_TEXT, VIEW_NONE, utf8, text);
		return;
	}
	html_init(&h);
	html_feed(&h, utf8, text, NULL);
	html_finish(&h, text, NULL);
}
