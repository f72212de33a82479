/* What SEARCH compares, what FETCH decodes and picks; and the bounds of all of it. */
#include "mime_help.h"

#include <malloc.h>
#include <time.h>

#include "lib/base/limits.h"
#include "mime/text.h"
#include "mime/transfer.h"

#include "lib/base/banned.h"

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define HAS_ASAN
#endif
#endif
#if defined(__SANITIZE_ADDRESS__) || defined(HAS_ASAN)
#include <sanitizer/allocator_interface.h>
#endif

/* The fields of that name hold `expected`. */
static void assert_values(struct view header, const char *field, struct view expected)
{
	struct buf values;

	buf_init(&values, 1 << 20);
	mime_header_values(header, view_str(field), &values);
	assert_int_equal(values.len, expected.len);
	if (expected.len > 0)
		assert_memory_equal(values.at, expected.at, expected.len);
	buf_finish(&values);
}

/* ---- folding ---- */

static void folding_makes_what_is_alike_equal(void **state)
{
	static const struct {
		const char *charset, *text, *folded;
	} cases[] = {
		{ "us-ascii", "Hello, World [~]", "hello, world [~]" },
		{ "UTF-8",
		  "GR\xc3\x9c\xc3\x9f"
		  "E",
		  "gru\xcc\x88sse" },
		{ "utf-8",
		  "gru\xcc\x88\xc3\x9f"
		  "e",
		  "gru\xcc\x88sse" },
		{ "iso-8859-1",
		  "GR\xdc\xdf"
		  "E",
		  "gru\xcc\x88sse" },
		{ "windows-1251", "\xcf\xf0\xe8\xe2\xe5\xf2", "\xd0\xbf\xd1\x80\xd0\xb8\xd0\xb2\xd0\xb5\xd1\x82" },
		{ "iso-2022-jp", "\x1b$B$\"\x1b(B!", "\xe3\x81\x82!" },
		{ "utf-8", "\xef\xbc\xa1\xe2\x84\xaa", "ak" }, /* FULLWIDTH A, KELVIN SIGN */
		{ "utf-8", "\xe6\xbc\xa2\xf0\xa0\x80\x80\xf0\x9f\x98\x80",
		  "\xe6\xbc\xa2\xf0\xa0\x80\x80\xf0\x9f\x98\x80" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct buf out;

		buf_init(&out, 1000);
		assert_int_equal(mime_fold(view_str(cases[i].charset), view_str(cases[i].text), &out), FAIL_NONE);
		assert_view(buf_view(&out), cases[i].folded);
		buf_finish(&out);
	}
}

static void folding_refuses_what_is_not_in_the_charset(void **state)
{
	static const char *const cases[][2] = {
		{ "us-ascii", "\xc3\xa4" },    { "utf-8", "\xe4" }, { "utf-8", "\xed\xa0\x80" }, { "x-nonsense", "a" },
		{ "iso-2022-jp", "\xff\xff" }, { "../x", "a" },     { "euc-jp", "\xa4" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct buf out;

		buf_init(&out, 1000);
		buf_puts(&out, "kept");
		assert_int_equal(mime_fold(view_str(cases[i][0]), view_str(cases[i][1]), &out), FAIL_REFUSED);
		assert_view(buf_view(&out), "kept");
		buf_finish(&out);
	}
}

/* What one octet or two are in charsets whose names are spelled as programs do. */
static void charsets_are_known_however_they_are_spelled(void **state)
{
	static const char *const cases[][3] = {
		{ "utf8 utf_8 UTF-8 x-utf-8 unicode-1-1-utf-8 utf8mb4", "\xc3\xb8", "\xc3\xb8" },
		{ "latin1 latin-1 l1 iso8859-1 iso88591 ISO_8859_1 iso_8859-1:1987 x-iso-8859-1 csISOLatin1", "\xf8",
		  "\xc3\xb8" },
		{ "cp1252 cp-1252 windows_1252 windows1252 win-1252 x-cp1252 x-windows-1252", "\x80", "\xe2\x82\xac" },
		{ "iso-8859-15 iso_8859_15 iso885915 latin-9", "\xa4", "\xe2\x82\xac" },
		{ "windows-1251 win1251 cp_1251 x-cp1251", "\xe6", "\xd0\xb6" },
		{ "koi8-r koi8_r KOI8R x-koi8-r koi8_u", "\xd6", "\xd0\xb6" },
		{ "cp866 ibm866 dos-866", "\xa6", "\xd0\xb6" },
		{ "iso-8859-8 iso-8859-8-i ISO-8859-8-E iso_8859-8-i", "\xe0", "\xd7\x90" },
		{ "windows-1255 cp1255 win1255", "\xf9\xed", "\xd7\xa9\xd7\x9d" }, /* a mark may follow each letter */
		{ "ks_c_5601-1987 ks_c_5601 ksc5601 korean x-windows-949 cp949", "\xb4\xdd\x8c\x63",
		  "\xe1\x84\x83\xe1\x85\xa1\xe1\x86\xae\xe1\x84\x84\xe1\x85\xa9\xe1\x86\xb7" },
		{ "euc-kr euc_kr x-euc-kr", "\xb4\xdd", "\xe1\x84\x83\xe1\x85\xa1\xe1\x86\xae" },
		{ "gb2312 gb_2312-80 x-gbk GBK cp936 chinese", "\x81\x40", "\xe4\xb8\x82" },
		{ "euc-cn euc_cn x-euc-cn gb18030 gb-18030", "\xba\xba", "\xe6\xb1\x89" },
		{ "big5 big-5 x-x-big5 csBig5 windows-950", "\xba\x7e", "\xe6\xbc\xa2" },
		{ "shift_jis shiftjis sjis x-sjis windows-31j cp932 x-ms-cp932", "\x8a\xbf", "\xe6\xbc\xa2" },
		{ "euc-jp euc_jp x-euc-jp cp51932", "\xb4\xc1", "\xe6\xbc\xa2" },
		{ "iso-2022-jp iso_2022_jp iso-2022-jp-1 iso-2022-jp-ms cp50220", "\x1b$B4A\x1b(B", "\xe6\xbc\xa2" },
		{ "utf-7 utf7 unicode-1-1-utf-7 x-unicode-2-0-utf-7", "+APg-", "\xc3\xb8" },
		{ "macintosh x-mac-roman macroman x-macintosh", "\xbf", "\xc3\xb8" },
		{ "us-ascii us_ascii usascii ascii iso646-us", "a", "a" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct view names = view_str(cases[i][0]);

		while (names.len) {
			struct view name = view_cut(&names, ' ');
			struct buf out, word;

			buf_init(&out, 1000);
			buf_init(&word, 1000);
			assert_int_equal(mime_fold(name, view_str(cases[i][1]), &out), FAIL_NONE);
			assert_view(buf_view(&out), cases[i][2]);
			buf_printf(&word, "X: =?%.*s?b?", VIEW_FMT(name));
			buf_base64(&word, view_str(cases[i][1]));
			buf_puts(&word, "?=\n\n");
			buf_putc(&out, '\n');
			assert_values(buf_view(&word), "x", buf_view(&out));
			buf_finish(&word);
			buf_finish(&out);
		}
	}
}

static void texts_for_search_are_decoded_and_folded(void **state)
{
	struct buf octets;
	struct summary_texts t =
		texts_of(VIEW("From: =?utf-8?q?J=C3=B6rg?= M <J@X.org>\nFrom: \"The \\\"Second\\\"\" <s@x>\n"
			      "To: Plain\n\t<A@B>, L@\n M\nCc: <U (c)@ (c(d)) H.org>, g: I@J (K);\nSubject: "
			      "=?iso-8859-1?b?R3L8?= =?iso-8859-1?q?=DFe?= Re\n\n"),
			 &octets);

	(void)state;
	assert_view(t.text[SUMMARY_FROM],
		    "jo\xcc\x88rg m <j@x.org>\n\"the \\\"second\\\"\" <s@x>\nthe \"second\"\ns@x");
	assert_view(t.text[SUMMARY_TO], "plain <a@b>, l@ m\nplain\na@b\nl@m");
	assert_view(t.text[SUMMARY_CC], "<u (c)@ (c(d)) h.org>, g: i@j (k);\nc(d)\nu@h.org\nk\ni@j");
	assert_view(t.text[SUMMARY_BCC], "");
	assert_view(t.text[SUMMARY_SUBJECT], "gru\xcc\x88sse re");
	buf_finish(&octets);
}

/* What is in a Subject: field, and how it reads. */
static const char *const words[][2] = {
	{ "=?UTF-8?B?T25lIA==?= =?UTF-8?B?dHdv?= =?utf-8?b?IHRocmVl?=", "One two three" }, /* each is padded */
	{ "=?utf-8?B?T25lIHR3?=\n =?utf-8?B?byB0aHJlZQ?= !", "One two three !" },          /* none is */
	{ "=?utf-8?B?w6?= =?utf-8?B?kh?= =?utf-8?q?=C3?=\t=?utf-8?q?=A9?=", "\xc3\xa9!\xc3\xa9" },
	{ "=?iso-2022-jp?b?GyRCJCI=?= =?ISO-2022-JP?b?GyhC?= =?iso-8859-1*de?q?=fc_a?=", "\xe3\x81\x82\xc3\xbc a" },
	{ "a=?us-ascii?q?b c_d?=e =?utf-8?q?\?=f", "ab c de f" },
	{ "=?utf-8?q?=5F=zz=?=", "_=zz=" },
	{ "=?x-who-knows?q?=c3=a9?= =?utf-8?q?=e9?= =?utf-7?q?+AOk-?=", "\xc3\xa9?\xc3\xa9" },
	{ "=? =?= =?utf-8?x?a?= =?utf-8?q?never ended", "=? =?= =?utf-8?x?a?= =?utf-8?q?never ended" },
	{ "caf\xe9 =?utf-8?q?=C3=A9?= \xc3\xa9", "caf\xc3\xa9 \xc3\xa9 \xc3\xa9" },
};

static void encoded_words_are_read_however_they_are_cut(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++) {
		char header[256];
		struct buf octets, out;
		struct summary_texts t;

		snprintf(header, sizeof(header), "Subject: %s\n\n", words[i][0]);
		buf_init(&out, 1000);
		mime_subject(view_str(header), 1000, &out);
		assert_view(buf_view(&out), words[i][1]);
		t = texts_of(view_str(header), &octets);
		buf_clear(&out);
		assert_int_equal(mime_fold(VIEW("utf-8"), view_str(words[i][1]), &out), FAIL_NONE);
		assert_true(view_starts(t.text[SUMMARY_SUBJECT], buf_view(&out))); /* other readings may follow */
		buf_finish(&out);
		buf_finish(&octets);
	}
}

static void dates_are_those_written(void **state)
{
	static const struct {
		const char *date;
		int64_t sent;
	} cases[] = {
		{ "Thu, 15 Feb 2007 01:02:03 +0200", 1171497600 },
		{ "31 Dec 1999 23:59:59 -1200", 946598400 },
		{ "1 Jan 70 00:00 GMT", 0 },
		{ "13 Dec 2001 10:00:00 +0000", 1008201600 },
		{ "Thu, 13 Dec 01 10:00:00 +0000", 1008201600 },
		{ "Thu, 13 Dec 101 10:00:00 +0000", 1008201600 },
		{ "Thu, 13 Dec 19101 10:00:00 +0000", 1008201600 },
		{ "Tue, 31 Dec 49", 2524521600 },
		{ "Sun, 1 Jan 50", -631152000 },
		{ "(sent) Thu(rsday),\r\n 13 (no. 13) Dec(ember) 2001 (\\) 1) 10:00 (CET)", 1008201600 },
		{ "Thu, 13 Dec 2001 23:59:60 GMT+14 (somewhere)", 1008201600 },
		{ "Thu, 13 Dec 2001 3:7:4 \"odd\" +08:00", 1008201600 },
		{ "Thu Dec 13 10:00:00 2001 -0700", 1008201600 },
		{ "Thu Dec 13 10:00:00 +0200 2001", 1008201600 },
		{ "Thursday, December 13, 2001 9:00 AM", 1008201600 },
		{ "13-Dec-2001 10:00", 1008201600 },
		{ "2001-12-13T10:00:00Z", 1008201600 },
		{ "13.12.2001 10:00", 1008201600 },
		{ "12/13/2001 10:00", 1008201600 },
		{ "13 Dec", INT64_MIN },
		{ "Thu, 0 Dec 2001", INT64_MIN },
		{ "40 Dec 50", INT64_MIN },
		{ "99999999999 Dec 2001", INT64_MIN },
		{ "nonsense", INT64_MIN },
		{ "", INT64_MIN },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		char message[128];
		struct buf octets;

		snprintf(message, sizeof(message), "Date: %s\n\n", cases[i].date);
		assert_true(texts_of(view_str(message), &octets).sent == cases[i].sent);
		buf_finish(&octets);
	}
}

/* Octets that are allocated; none where a tool counts them itself. */
static size_t allocated(void)
{
#if defined(__SANITIZE_ADDRESS__) || defined(HAS_ASAN)
	return __sanitizer_get_current_allocated_bytes();
#else
	return mallinfo2().uordblks;
#endif
}

#define MADE_UP   100000u
#define TOGETHER  50u /* in one message */
#define NAME_KEPT 4u  /* octets for each: a library that remembers a name needs more */

/* A message with the made-up names from `from` on, in all places that have one. */
static void read_made_up_names(unsigned from)
{
	struct buf message, octets, out;
	struct summary s;

	buf_init(&message, 16384);
	buf_init(&out, 1000);
	for (unsigned i = from; i < from + TOGETHER; i++)
		buf_printf(&message, "Subject: =?x-made-up-%u?q?=e9?= =?iso-%u-1?q?=e9?=\n", i, i);
	buf_printf(&message, "Content-Type: text/plain; charset=cp-%u\n\n\xe9\n", from);
	s = summary_of(buf_view(&message), &octets);
	assert_false(mime_text_contains(buf_view(&message), &s, VIEW("needle")));
	buf_clear(&message);
	buf_printf(&message, "searched-for-%u", from);
	assert_int_equal(mime_fold(buf_view(&message), VIEW("a"), &out), FAIL_REFUSED);
	buf_finish(&out);
	buf_finish(&octets);
	buf_finish(&message);
}

/* Strangers choose the names of charsets, as many as they like. */
static void made_up_charset_names_leave_nothing_behind(void **state)
{
	size_t before;

	(void)state;
	read_made_up_names(MADE_UP); /* what libraries load once is there */
	before = allocated();
	for (unsigned i = 0; i < MADE_UP; i += TOGETHER)
		read_made_up_names(i);
	assert_in_range(allocated(), 0, before + (size_t)MADE_UP * NAME_KEPT);
}

static void damaged_texts_are_refused(void **state)
{
	struct buf octets;
	struct summary_texts t = texts_of(VIEW("From: a@b\nTo: c@d\nSubject: e\n\n"), &octets);

	(void)state;
	for (size_t len = 0; len < octets.len; len++)
		assert_int_equal(summary_texts_open(view_sub(buf_view(&octets), 0, len), &t), FAIL_CORRUPT);
	for (size_t i = 0; i < octets.len; i++) { /* whatever they then say, it is within them */
		octets.at[i] ^= 0xff;
		if (summary_texts_open(buf_view(&octets), &t) == FAIL_NONE)
			for (unsigned k = 0; k < SUMMARY_TEXTS; k++)
				assert_in_range(t.text[k].at + t.text[k].len - octets.at, t.text[k].len, octets.len);
		octets.at[i] ^= 0xff;
	}
	octets.at[3]++;
	assert_int_equal(summary_texts_open(buf_view(&octets), &t), FAIL_CORRUPT);
	octets.at[3]--;
	buf_putc(&octets, 'x');
	assert_int_equal(summary_texts_open(buf_view(&octets), &t), FAIL_CORRUPT);
	buf_finish(&octets);
}

/* ---- picking and decoding ---- */

static void picked_fields_stand_as_they_are(void **state)
{
	static const struct view names[] = { { (const uint8_t *)"SUBJECT", 7 }, { (const uint8_t *)"x", 1 } };
	struct view header = VIEW("To: a\r\nsubject:  b\r\n c\r\njunk\r\nX : 1\r\nX: 2\r\n\r\n");
	struct buf out;

	(void)state;
	buf_init(&out, 1000);
	mime_header_fields(header, names, 2, false, &out);
	assert_view(buf_view(&out), "subject:  b\r\n c\r\nX : 1\r\nX: 2\r\n\r\n");
	buf_clear(&out);
	mime_header_fields(header, names, 2, true, &out);
	assert_view(buf_view(&out), "To: a\r\njunk\r\n\r\n");
	buf_clear(&out);
	mime_header_fields(VIEW("X: no line end"), names, 2, false, &out);
	assert_view(buf_view(&out), "X: no line end");
	buf_clear(&out);
	mime_header_fields(VIEW("X: no empty line\r\nY: 1\r\n"), names, 2, true, &out);
	assert_view(buf_view(&out), "Y: 1\r\n");
	buf_finish(&out);
}

static void transfer_encodings_are_decoded(void **state)
{
	static const struct {
		enum part_encoding encoding;
		const char *text, *decoded;
	} cases[] = {
		{ PART_IDENTITY, "a=20b", "a=20b" },
		{ PART_QUOTED_PRINTABLE, "a=20b=\r\nc=C3=b6 =zz\r\n", "a bc\xc3\xb6 =zz\r\n" },
		{ PART_QUOTED_PRINTABLE, "a \t \r\nb=  \t\r\nc=20 \nd\t=\n\t e = f \r\n\r\n",
		  "a\r\nbc \nd\t\t e = f\r\n\r\n" },
		{ PART_QUOTED_PRINTABLE, "=\n=\r\n= \r\n\r=0A\r\r\n", "\r\n\r\r\n" },
		{ PART_QUOTED_PRINTABLE, "=e9=E9=4x=x4=4", "\xe9\xe9=4x=x4" },
		{ PART_QUOTED_PRINTABLE, "the end  ", "the end" },
		{ PART_QUOTED_PRINTABLE, "the end=", "the end" },
		{ PART_BASE64, "aGVs\r\nbG8=\r\n", "hello" },
		{ PART_BASE64, "aGVsbG8", "hello" },
		{ PART_BASE64, "aGVsbA", "hell" },
		{ PART_BASE64, "aGVsbA=", "hell" },
		{ PART_BASE64, "aGVsbG", "hell" },
		{ PART_BASE64, "aGVsb", "hel" },
		{ PART_BASE64, "aGVsbA==\r\nbG8=\r\n-- \r\nIQ==", "helllo!" },
		{ PART_UUENCODE, "junk\nbegin 644 f\n%:&5L;&\\`\n`\nend\n", "hello" },
		{ PART_UUENCODE, "begin 644 f\r\n%:&5L;&\\`\r\nend\r\nbegin 644 g\n#(7@A\n \nend\n", "hello!x!" },
		{ PART_UUENCODE, "nothing begins", "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct buf out;

		buf_init(&out, 1000);
		assert_int_equal(mime_decode(view_str(cases[i].text), cases[i].encoding, &out), FAIL_NONE);
		assert_view(buf_view(&out), cases[i].decoded);
		buf_finish(&out);
	}
}

static void quoted_printable_reads_the_same_in_any_pieces(void **state)
{
	static const char text[] = "a \t \r\nb=  \t\r\nc=20 \n=4=41= x\r\r\n=\r\n \t=\nend \r x=3D";
	static const char decoded[] = "a\r\nbc \n=4A= x\r\r\n \tend \r x=";

	(void)state;
	for (size_t piece = 1; piece <= strlen(text); piece++) {
		struct transfer_decoder d;
		struct buf out;

		buf_init(&out, 1000);
		transfer_init(&d, PART_QUOTED_PRINTABLE);
		for (size_t at = 0; at < strlen(text); at += piece)
			transfer_feed(&d, view_sub(view_str(text), at, piece), &out);
		assert_view(buf_view(&out), decoded);
		buf_finish(&out);
	}
}

static void base64_reads_the_same_in_any_pieces(void **state)
{
	static const char text[] = "aGVsbA==\r\nb G8g\r\nd29ybGQ";

	(void)state;
	for (size_t piece = 1; piece <= strlen(text); piece++) {
		struct transfer_decoder d;
		struct buf out;

		buf_init(&out, 1000);
		transfer_init(&d, PART_BASE64);
		for (size_t at = 0; at < strlen(text); at += piece)
			transfer_feed(&d, view_sub(view_str(text), at, piece), &out);
		assert_view(buf_view(&out), "helllo world");
		buf_finish(&out);
	}
}

static void decoding_refuses_the_unknown_and_the_too_long(void **state)
{
	struct buf out;

	(void)state;
	buf_init(&out, 40);
	assert_int_equal(mime_decode(VIEW("x"), PART_UNKNOWN, &out), FAIL_REFUSED);
	assert_int_equal(mime_decode(VIEW("0123456789012345678901234567890123456789+"), PART_IDENTITY, &out),
			 FAIL_REFUSED);
	assert_int_equal(out.len, 0);
	buf_finish(&out);
}

static void decoding_fills_its_room_to_the_last_octet(void **state)
{
	struct buf out;

	(void)state;
	buf_init(&out, 5);
	assert_int_equal(mime_decode(VIEW("aGVsbG8=\r\n"), PART_BASE64, &out), FAIL_NONE);
	assert_view(buf_view(&out), "hello");
	buf_finish(&out);
}

static void header_fields_are_decoded_and_folded(void **state)
{
	struct view header =
		VIEW("X-One: First\n \t second\nno field\nX-Two: =?utf-8?q?third?=\nX-Empty:\nX:Close\nx-one: B\n\n");

	(void)state;
	assert_values(header, "X-ONE", VIEW("first second\nb\n"));
	assert_values(header, "x-two", VIEW("third\n"));
	assert_values(header, "x-empty", VIEW("\n"));
	assert_values(header, "x-none", VIEW(""));
	assert_values(VIEW("Reply-To: \"A \\\"B\\\" C\" <a@b>\n\n"), "reply-to",
		      VIEW("\"a \\\"b\\\" c\" <a@b>\na \"b\" c\na@b\n"));
	assert_values(header, "", VIEW("x-one: first second\nno field\nx-two: third\nx-empty:\nx:close\nx-one: b\n"));
}

/* ---- bounds ---- */

#define SECONDS_MAX 8 /* of CPU time, under sanitizers: quadratic behaviour would take minutes */

static void repeat(struct buf *out, const char *text, size_t times)
{
	for (size_t i = 0; i < times; i++)
		buf_puts(out, text);
}

/* Builds and searches within the bound, and gives the summary's length. */
static size_t summarize(const struct buf *message)
{
	clock_t start = clock();
	struct buf octets;
	struct summary s = summary_of(buf_view(message), &octets);
	size_t len = octets.len;

	assert_true(len <= MIME_SUMMARY_MAX);
	assert_false(mime_text_contains(buf_view(message), &s, VIEW("not there")));
	assert_in_range(clock() - start, 0, SECONDS_MAX * CLOCKS_PER_SEC);
	buf_finish(&octets);
	return len;
}

static void hostile_messages_take_linear_time(void **state)
{
	static const struct {
		const char *begin, *again;
		size_t times;
	} cases[] = {
		{ "Content-Type: multipart/mixed; boundary=b\n\n", "--b\n", 2500000 },
		{ "Content-Type: multipart/mixed; boundary=b\n\n", "--a\n", 2500000 },
		{ "", "Content-Type: multipart/mixed; boundary=b\n\n--b\n", 100000 },
		{ "", "Content-Type: message/rfc822\n\n", 300000 },
		{ "", "Content-Type: message/rfc822\nContent-Transfer-Encoding: quoted-printable\n\n", 100000 },
		{ "From: ", "a@b,", 262144 },
		{ "From: ", "(", 1000000 },
		{ "From: ", "a:b(=?a?q?", 26000 },
		{ "From: ", "\"<\"x", 60000 },
		{ "From: ", "\\\"\"", 80000 },
		{ "From: a:", ":<(;", 65000 },
		{ "Subject: ", "=?utf-8?b?", 30000 },
		{ "Subject: ", "=?utf-8?q?a?= ", 20000 },
		{ "Subject: ", "=?", 131072 },
		{ "Subject: ", "=?a?q?", 43690 },
		{ "Subject: ", "\xe9", 262144 },
		{ "Content-Type: a/b", ";n*1=x", 40000 },
		{ "Content-Type: a/b; name=a", " (", 130000 },
		{ "Content-Type: a/b; name=\"a", "\" ", 130000 },
		{ "", "To: a@b\n", 300000 },
		{ "Content-Type: multipart/mixed; boundary=b\n\n", "--b\nContent-Type: a/b; x=\"\\\"\\\"\\\"\\\"\"\n\n",
		  10000 },
		{ "Content-Type: text/plain; charset=utf-8\n\n", "\xcd\x85\xcc\x80\xcc\x95\xcc\xa7", 500000 },
		{ "Content-Type: text/plain; charset=iso-2022-jp\n\n", "\xff", 1000000 },
		{ "Content-Type: text/html\n\n", "<", 4000000 },
		{ "Content-Type: text/html\n\n", "<a ", 1300000 },
		{ "Content-Type: text/html\n\n", "<a href=\"", 400000 },
		{ "Content-Type: text/html\n\n<a href=", "&", 4000000 },
		{ "Content-Type: text/html\n\n", "<!-- ", 800000 },
		{ "Content-Type: text/html\n\n<script>", "</scrip", 500000 },
		{ "Content-Type: text/html\n\n", "&lt", 1300000 },
		{ "Content-Type: text/html\n\n", "&notit", 600000 },
		{ "Content-Type: text/html\n\n", "&#x", 1300000 },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct buf message;

		buf_init(&message, MESSAGE_LEN_MAX);
		buf_puts(&message, cases[i].begin);
		repeat(&message, cases[i].again, cases[i].times);
		summarize(&message);
		buf_finish(&message);
	}
}

static void past_the_bounds_a_message_stays_whole(void **state)
{
	static const uint32_t last[] = { MIME_PARTS_MAX - 1 }, past[] = { MIME_PARTS_MAX };
	struct buf message, octets;
	struct summary s;
	struct part p;

	(void)state;
	buf_init(&message, MESSAGE_LEN_MAX);
	buf_puts(&message, "Content-Type: multipart/mixed; boundary=b\n\n");
	repeat(&message, "--b\n\nx\n", MIME_PARTS_MAX + 10);
	s = summary_of(buf_view(&message), &octets);
	assert_int_equal(summary_part(&s, past, 1, &p), FAIL_NOTFOUND);
	assert_int_equal(summary_part(&s, last, 1, &p), FAIL_NONE);
	assert_int_equal(p.body_at + p.body_len, message.len);
	buf_finish(&octets);
	buf_finish(&message);
}

static void too_much_structure_becomes_one_part(void **state)
{
	struct buf message, octets;
	struct summary s;

	(void)state;
	buf_init(&message, MESSAGE_LEN_MAX);
	buf_puts(&message, "Subject: kept\nContent-Type: multipart/mixed; boundary=b\n\n");
	for (size_t i = 0; i < 1000; i++) {
		buf_puts(&message, "--b\nContent-Description: ");
		repeat(&message, "long ", 1000);
		buf_puts(&message, "\n\n");
	}
	s = summary_of(buf_view(&message), &octets);
	assert_true(view_starts(s.envelope, VIEW("(NIL \"kept\"")));
	assert_true(view_starts(s.body, VIEW("(\"application\" \"octet-stream\" NIL NIL NIL \"7bit\" ")));
	buf_finish(&octets);
	buf_finish(&message);
}

static void labels_mean_what_they_do_in_browsers(void **state)
{
	static const char *const cases[][3] = {
		{ "iso-8859-1", "\x93\x80\x94\x81", "“€”\xc2\x81" },
		{ "latin5", "\x80\xf0", "€ğ" },
		{ "tis-620", "\x85\xa1\xff", "…ก?" },
		{ "koi8-u", "\xae\xa4", "ўє" },
		{ "windows-1258", "\xea\xec!", "ê\u0301!" },
		{ "gb2312", "\x80\x94\x39\xfc\x36\x81<\x81\x30<", "€😀?<?0<" },
		{ "big5", "\xa3\xe1\xc6\xa1\x9d\xef\x81\xa4\xa4\xa4", "€①嘅?中" },
		{ "big5", "\x8e\x69\xa3\xe0\xfd\xbb\xfe\xdd", "箸␡港砉" },
		{ "gb18030", "\xa3\xa0\x82\x35\x90\x37\x84\x31\x83\x35", "\u3000\u9fb4\ufe19" },
		{ "euc-kr", "\x8c\x63\xa2\xe8\xb0\xa1", "똠?가" },
		{ "shift_jis", "\x87\x40\\~\xb1\xfb\xfc\x85\x9f\x82\xa0", "①\\~ｱ髙?あ" },
		{ "euc-jp", "\xad\xa1\xfc\xe2\x8e\xb1\x8f\xb0\xa1\xa9\xa1\xa4\xa2", "①髙ｱ丂?あ" },
		{ "iso-2022-jp", "\x1b$B-!|b)!$\"\x1b(B\x1b(I1\x1b(J\\\x1b(B\\", "①髙?あｱ¥\\" },
		{ "unicodeFFFE", "\x30\x42\xd8\x01\x30\x42", "あ?あ" },
		{ "iso-8859-1", "\xef\xbb\xbfé", "é" },
		{ "utf-16le", "\xfe\xff\x30\x42", "あ" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct view bytes = view_str(cases[i][1]);
		struct text_decoder d;
		struct buf out;

		buf_init(&out, 1000);
		text_to_utf8(view_str(cases[i][0]), bytes, &out);
		assert_view(buf_view(&out), cases[i][2]);
		buf_clear(&out);
		text_decoder_init(&d, view_str(cases[i][0]));
		d.as_is = true;
		text_decoder_feed(&d, view_sub(bytes, 0, 3), &out); /* a byte order mark comes whole */
		for (size_t at = 3; at < bytes.len; at++)
			text_decoder_feed(&d, view_sub(bytes, at, 1), &out);
		text_decoder_finish(&d, &out);
		assert_view(buf_view(&out), cases[i][2]);
		buf_finish(&out);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(folding_makes_what_is_alike_equal),
		cmocka_unit_test(folding_refuses_what_is_not_in_the_charset),
		cmocka_unit_test(charsets_are_known_however_they_are_spelled),
		cmocka_unit_test(texts_for_search_are_decoded_and_folded),
		cmocka_unit_test(encoded_words_are_read_however_they_are_cut),
		cmocka_unit_test(dates_are_those_written),
		cmocka_unit_test(made_up_charset_names_leave_nothing_behind),
		cmocka_unit_test(damaged_texts_are_refused),
		cmocka_unit_test(picked_fields_stand_as_they_are),
		cmocka_unit_test(transfer_encodings_are_decoded),
		cmocka_unit_test(quoted_printable_reads_the_same_in_any_pieces),
		cmocka_unit_test(base64_reads_the_same_in_any_pieces),
		cmocka_unit_test(decoding_refuses_the_unknown_and_the_too_long),
		cmocka_unit_test(decoding_fills_its_room_to_the_last_octet),
		cmocka_unit_test(header_fields_are_decoded_and_folded),
		cmocka_unit_test(hostile_messages_take_linear_time),
		cmocka_unit_test(past_the_bounds_a_message_stays_whole),
		cmocka_unit_test(too_much_structure_becomes_one_part),
		cmocka_unit_test(labels_mean_what_they_do_in_browsers),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
