/* HTML to text: the visible text, and the text extracted separately from links and images. */
#include "mime/html.h"
#include "tests/unit/unit.h"

#include "lib/base/banned.h"

static const struct {
	const char *html, *text, *aside;
} cases[] = {
	/* Whitespace and tags. */
	{ "a <b>b</b>c\r\n\t d", "a bc d", "" },
	{ "  <p>one</p><p>two<br/>three</p>\n", "one two three", "" },
	{ "<table><tr><td>1<td>2</table>3", "1 2 3", "" },
	{ "Do<o:p></o:p>nau<wbr>dampf&shy;schiff", "Donaudampfschiff", "" },
	{ "a&nbsp;\u00a0 b\u00ad\u200bc", "a bc", "" },
	{ "1 < 2 > 0 <> <3 </> </ x>y", "1 < 2 > 0 <> <3 y", "" },
	{ "x<", "x<", "" },
	/* Named and numeric character references. */
	{ "&uuml;&Uuml;&euro;&copy;&eacute;&hellip;&CounterClockwiseContourIntegral;&zwj;", "üÜ€©é…∳\u200d", "" },
	{ "&AElig;&zwnj;&zzz;&bne;", "Æ\u200c&zzz;=\u20e5", "" },
	{ "&#252;&#xFC;&#XFC;&#128521;&#146;&#252", "üüü😉’ü", "" },
	{ "&#0;&#xd800;&#99999999999;&#;&#x;&;& &", "\ufffd\ufffd&#99999999999;&#;&#x;&;& &", "" },
	{ "AT&T &uuml &notit; &notin; &ltb&gt;&amp;lt; &euro", "AT&T ü ¬it; ∉ <b>&lt; &euro", "" },
	{ "&lt;b&gt; &amp", "<b> &", "" },
	{ "&abcdefghijklmnopqrstuvwxyzabcdefghijkl;", "&abcdefghijklmnopqrstuvwxyzabcdefghijkl;", "" },
	/* Hidden content. */
	{ "a<!-- > b --><!--><!--->c<!--x--!>d<!doctype html><?xml x?><![if !mso]>e", "acde", "" },
	{ "a<SCRIPT src=x>if (a<b) '</scriptx>' </script >b<style>p</style>c", "abc", "" },
	{ "<title>t</title>a<title>&amp;</b></title/>b<style>c", "a b", "" },
	{ "a<!-- b", "a", "" },
	{ "a<b title=\"> b", "a", "" },
	/* Attributes. */
	{ "<a title='>' href='http://x/?a=1&amp;b=2&copy=3&lt'>x</a>", "x", "http://x/?a=1&b=2&copy=3<\n" },
	{ "<a\nhref = http://x/y/>x</a\nhref=z>y", "xy", "http://x/y/\nz\n" },
	{ "<img src=a alt=\"a &quot;cat\" alt=''><link href=b><a hreflang=de HREF=\"c\"d>", "", "a \"cat\n\nc\n" },
	{ "<a / href/ =a href==b>x", "x", "=b\n" },
};

static void read_in(struct view html, bool characters, bool for_display, struct buf *text, struct buf *aside)
{
	struct html_reader h;

	html_init(&h);
	h.for_display = for_display;
	while (html.len > 0) {
		size_t n = characters ? view_char(html) : html.len;

		html_feed(&h, view_sub(html, 0, n), text, aside);
		html = view_from(html, n);
	}
	html_finish(&h, text, aside);
}

static void html_is_what_people_see(void **state)
{
	(void)state;
	for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(*cases); i++) {
		struct buf text, aside;

		buf_init(&text, 1000);
		buf_init(&aside, 1000);
		read_in(view_str(cases[i / 2].html), i % 2, false, &text, &aside);
		buf_putc(&text, '\0');
		buf_putc(&aside, '\0');
		assert_string_equal(text.at, cases[i / 2].text);
		assert_string_equal(aside.at, cases[i / 2].aside);
		buf_finish(&text);
		buf_finish(&aside);
	}
}

static void text_for_display_spells_out_formatting(void **state)
{
	static const char *const pairs[][2] = {
		{ "10<sup>2</sup> 10<SUP>-3</SUP> 1<sup>st</sup> m<sup>2</sup> 1<sup></sup>2", "10^2 10^-3 1st m2 12" },
		{ "<del>50</del><ins>40</ins> <s> <b>a</b> b </s>c<strike></strike>", "~~50~~40 ~~a b~~ c" },
		{ "1<span style='color: red; DISPLAY : block'>2</span>3<span>4</span>5", "1 2 345" },
		{ "1<a style=display:table-cell>2</a><b style='display:inline' title='display:block'>3</b>4",
		  "1 2 34" },
	};

	(void)state;
	for (size_t i = 0; i < 2 * sizeof(pairs) / sizeof(*pairs); i++) {
		struct buf text;

		buf_init(&text, 1000);
		read_in(view_str(pairs[i / 2][0]), i % 2, true, &text, NULL);
		buf_putc(&text, '\0');
		assert_string_equal(text.at, pairs[i / 2][1]);
		buf_finish(&text);
	}
}

static void a_meta_element_names_the_charset_if_the_header_does_not(void **state)
{
	static const char *const rows[][3] = {
		/* declared, HTML, charset */
		{ "", "<html><META CharSet = 'koi8-r'/>\xf3", "koi8-r" },
		{ "", "<meta name=a><meta content=\"text/html; charset=iso-2022-jp\">\033$B", "iso-2022-jp" },
		{ "latin2", "<meta charset=koi8-r>\xf3", "latin2" },
		{ "", "<meta charset=koi8-r>ü", "" },
		{ "", "<a charset=koi8-r>\xf3<meta charset", "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		assert_true(view_equal(html_charset(view_str(rows[i][0]), view_str(rows[i][1])), view_str(rows[i][2])));
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(html_is_what_people_see),
					    cmocka_unit_test(text_for_display_spells_out_formatting),
					    cmocka_unit_test(a_meta_element_names_the_charset_if_the_header_does_not) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
