/* lib/xml/write.c - writes text and trees as XML (xml.h). */
#include "lib/xml/xml.h"

#include "lib/base/banned.h"

static const char *const references[128] = {
	['&'] = "&amp;",  ['<'] = "&lt;", ['>'] = "&gt;", ['"'] = "&quot;", ['\''] = "&apos;", /* XML 1.0 4.6 */
	['\r'] = "&#13;", /* a reader would drop it (XML 1.0 2.11) */
};

static bool is_plain(uint8_t c)
{
	return c < 0x80 && (c >= ' ' || c == '\t' || c == '\n') && !references[c];
}

/* Appends a character that is not plain, and returns its length.  XML 1.0 2.2 excludes control characters, U+FFFE and
 * U+FFFF. */
static size_t put_special(struct buf *b, struct view text)
{
	const struct view c = view_sub(text, 0, view_char(text));

	if (c.len == 1 && references[c.at[0]])
		buf_puts(b, references[c.at[0]]);
	else if (c.len <= 1 || view_equal(c, VIEW("\xef\xbf\xbe")) || view_equal(c, VIEW("\xef\xbf\xbf")))
		buf_putc(b, '?');
	else
		buf_put(b, c);
	return c.len > 0 ? c.len : 1;
}

void xml_put_text(struct buf *b, struct view text)
{
	while (text.len > 0) {
		size_t len = 0;

		while (len < text.len && is_plain(text.at[len]))
			len++;
		buf_put(b, view_sub(text, 0, len));
		if (len < text.len)
			len += put_special(b, view_from(text, len));
		text = view_from(text, len);
	}
}

void xml_put(struct buf *b, const char *name, struct view text)
{
	buf_printf(b, "<%s>", name);
	xml_put_text(b, text);
	buf_printf(b, "</%s>\n", name);
}

static void put_attribute(struct buf *b, struct view name, struct view value)
{
	buf_printf(b, " %.*s=\"", VIEW_FMT(name));
	xml_put_text(b, value);
	buf_putc(b, '"');
}

void xml_put_content(struct buf *b, const struct xml_element *e)
{
	xml_put_text(b, e->text);
	XML_EACH(child, e) {
		const struct view name = xml_local_name(child->name);

		buf_printf(b, "<%.*s", VIEW_FMT(name));
		put_attribute(b, VIEW("xmlns"), xml_namespace(child->name));
		for (const struct xml_attribute *a = child->attributes; a; a = a->next)
			put_attribute(b, a->name, a->value);
		buf_putc(b, '>');
		xml_put_content(b, child);
		buf_printf(b, "</%.*s>", VIEW_FMT(name));
	}
}
