/* mime/charset_decoder.c - splits text into characters, and looks each up with iconv(3).
 *
 * iconv does not say how long an invalid character is.  Left to itself, it would resume in the middle of one, and
 * garble the rest of the text.  Section numbers are those of the WHATWG Encoding Standard. */
#include "mime/charset_decoder.h"

#include <errno.h>
#include <glib.h>
#include <iconv.h>
#include <stdlib.h>

#include "lib/base/mem.h"
#include "mime/charset.h"
#include "mime/charset_exceptions.h"

#include "lib/base/banned.h"

#define ESCAPE    0x1bu
#define ASCII_END 0x80u

/* One or two code points in UTF-8; empty: invalid. */
struct decoded_char {
	char s[8];
};

enum jis_mode { JIS_ASCII, JIS_ROMAN, JIS_KATAKANA, JIS_KANJI };

struct charset_decoder {
	const struct web_encoding *encoding;
	void *table, *second_table; /* from charset_open */
	enum jis_mode mode;
	bool has_failed;
	struct decoded_char high_bytes[ASCII_END]; /* a cache, for single-byte charsets */
};

struct web_encoding {
	const char *names; /* as in struct charset_names */
	/* Decodes the start of `v`, and returns the bytes read.  0: the character is incomplete. */
	size_t (*read)(struct charset_decoder *d, struct view v, struct buf *out);
	const char *table, *second_table; /* charset labels; no table: that of the text's own label */
	const struct charset_exception *exceptions;
	size_t n_exceptions;
};

#define EXCEPT(list) .exceptions = (list), .n_exceptions = sizeof(list) / sizeof(*(list))

/* Characters. ------------------------------------------------------------------------------------------------------ */

static bool is_between(uint8_t c, uint8_t first, uint8_t last)
{
	return c >= first && c <= last;
}

static int compare_exceptions(const void *a, const void *b)
{
	const struct charset_exception *x = a, *y = b;

	return (x->bytes > y->bytes) - (x->bytes < y->bytes);
}

static const struct charset_exception *find_exception(const struct web_encoding *e, struct view bytes)
{
	struct charset_exception key = { 0 };

	for (size_t i = 0; i < bytes.len; i++)
		key.bytes = key.bytes << 8 | bytes.at[i];
	return e->exceptions ? bsearch(&key, e->exceptions, e->n_exceptions, sizeof(key), compare_exceptions) : NULL;
}

static struct decoded_char look_up_char(const struct charset_decoder *d, void *table, struct view bytes)
{
	const struct charset_exception *exception = find_exception(d->encoding, bytes);
	struct decoded_char c = { 0 };
	char *from = (char *)bytes.at, *to = c.s;
	size_t space = sizeof(c.s) - 1;

	if (exception)
		(void)g_unichar_to_utf8(exception->code_point, c.s);
	else if (table && iconv(table, &from, &bytes.len, &to, &space) != (size_t)-1 && to == c.s)
		(void)iconv(table, NULL, NULL, &to, &space); /* it was held back for a combining mark */
	return c;
}

static size_t skip_invalid(struct charset_decoder *d, size_t len, struct buf *out)
{
	d->has_failed = true;
	buf_putc(out, '?');
	return len;
}

/* False: the character is invalid. */
static bool put_char(struct charset_decoder *d, void *table, struct view bytes, struct buf *out)
{
	const struct decoded_char c = look_up_char(d, table, bytes);

	buf_puts(out, c.s[0] ? c.s : "?");
	d->has_failed |= !c.s[0];
	return c.s[0];
}

/* Reads a character of `len` bytes.  An invalid pair does not swallow an ASCII byte, which may be markup. */
static size_t read_char(struct charset_decoder *d, void *table, struct view v, size_t len, struct buf *out)
{
	if (v.len < len)
		return 0;
	return !put_char(d, table, view_sub(v, 0, len), out) && len == 2 && v.at[1] < ASCII_END ? 1 : len;
}

static size_t read_ascii(struct view v, struct buf *out)
{
	size_t len = 0;

	while (len < v.len && v.at[len] < ASCII_END)
		len++;
	buf_put(out, view_sub(v, 0, len));
	return len;
}

/* Encodings. ------------------------------------------------------------------------------------------------------- */

static size_t read_by_iconv(struct charset_decoder *d, struct view v, struct buf *out)
{
	char utf8[4096], *from = (char *)v.at, *to = utf8;
	size_t left = v.len, space = sizeof(utf8);
	const bool is_invalid = iconv(d->table, &from, &left, &to, &space) == (size_t)-1 && errno == EILSEQ;

	buf_put(out, view_of(utf8, (size_t)(to - utf8)));
	return v.len - left + (is_invalid ? skip_invalid(d, left > 0, out) : 0);
}

/* 14.2.1: a lone surrogate is skipped whole. */
static size_t read_utf16(struct charset_decoder *d, struct view v, struct buf *out)
{
	const size_t len = read_by_iconv(d, v, out);

	return len + len % 2;
}

/* 9.1: unassigned bytes below 0xa0 are control characters. */
static size_t read_single_byte(struct charset_decoder *d, struct view v, struct buf *out)
{
	struct decoded_char *c = &d->high_bytes[v.at[0] % ASCII_END];

	if (v.at[0] < ASCII_END)
		return read_ascii(v, out);
	if (!c->s[0])
		*c = look_up_char(d, d->table, view_sub(v, 0, 1));
	if (!c->s[0] && v.at[0] < 0xa0)
		*c = (struct decoded_char){ { '\xc2', (char)v.at[0] } };
	buf_puts(out, c->s);
	return c->s[0] ? 1 : skip_invalid(d, 1, out);
}

/* 13.1.1 */
static size_t read_double_byte(struct charset_decoder *d, struct view v, struct buf *out)
{
	if (v.at[0] < ASCII_END)
		return read_ascii(v, out);
	return read_char(d, d->table, v, is_between(v.at[0], 0x81, 0xfe) ? 2 : 1, out);
}

/* 10.2.1 */
static size_t read_gb18030(struct charset_decoder *d, struct view v, struct buf *out)
{
	if (v.len < 2 || !is_between(v.at[0], 0x81, 0xfe) || !ascii_is_digit(v.at[1]))
		return read_double_byte(d, v, out);
	if ((v.len > 2 && !is_between(v.at[2], 0x81, 0xfe)) || (v.len > 3 && !ascii_is_digit(v.at[3])))
		return skip_invalid(d, 1, out);
	return read_char(d, d->table, v, 4, out);
}

/* 11.1.1: Hong Kong's characters, with Microsoft's punctuation. */
static size_t read_big5(struct charset_decoder *d, struct view v, struct buf *out)
{
	return is_between(v.at[0], 0xa1, 0xa3) ? read_char(d, d->second_table, v, 2, out) : read_double_byte(d, v, out);
}

/* 12.3.1 */
static size_t read_shift_jis(struct charset_decoder *d, struct view v, struct buf *out)
{
	if (is_between(v.at[0], 0xa0, 0xdf) || v.at[0] > 0xfc)
		return read_char(d, d->table, v, 1, out);
	return read_double_byte(d, v, out);
}

/* Reads a row and a cell of JIS X 0208.  Only code page 932 has all of NEC's and IBM's additions to it. */
static size_t read_jis0208(struct charset_decoder *d, struct view v, struct buf *out)
{
	const unsigned pointer = (v.at[0] % ASCII_END - 0x21) * 94 + v.at[1] % ASCII_END - 0x21;
	const unsigned lead = pointer / 188, trail = pointer % 188;
	const uint8_t shifted[] = { (uint8_t)(lead + (lead < 0x1f ? 0x81 : 0xc1)),
				    (uint8_t)(trail + (trail < 0x3f ? 0x40 : 0x41)) };

	(void)put_char(d, d->table, view_of(shifted, 2), out);
	return 2;
}

/* 12.1.1 */
static size_t read_euc_jp(struct charset_decoder *d, struct view v, struct buf *out)
{
	const size_t len = v.at[0] == 0x8f ? 3 : 2;
	const bool is_jis0208 = is_between(v.at[0], 0xa1, 0xfe);

	if (v.at[0] < ASCII_END)
		return read_ascii(v, out);
	if (!is_jis0208 && !is_between(v.at[0], 0x8e, 0x8f))
		return skip_invalid(d, 1, out);
	for (size_t i = 1; i < len; i++) {
		if (i == v.len)
			return 0;
		if (!is_between(v.at[i], 0xa1, 0xfe))
			return skip_invalid(d, i + (v.at[i] >= ASCII_END), out);
	}
	return is_jis0208 ? read_jis0208(d, v, out) : read_char(d, d->second_table, v, len, out);
}

static size_t read_jis_escape(struct charset_decoder *d, struct view v, struct buf *out)
{
	static const struct {
		const char *bytes;
		enum jis_mode mode;
	} escapes[] = {
		{ "(B", JIS_ASCII }, { "(J", JIS_ROMAN }, { "(I", JIS_KATAKANA },
		{ "$@", JIS_KANJI }, { "$B", JIS_KANJI },
	};

	if (v.len < 3)
		return 0;
	for (size_t i = 0; i < sizeof(escapes) / sizeof(*escapes); i++)
		if (view_starts(view_from(v, 1), view_str(escapes[i].bytes))) {
			d->mode = escapes[i].mode;
			return 3;
		}
	return skip_invalid(d, 1, out);
}

/* 12.2.1.  Mail also has adjacent escapes, where encoded words meet, and white space in any mode. */
static size_t read_iso_2022_jp(struct charset_decoder *d, struct view v, struct buf *out)
{
	const uint8_t c = v.at[0], katakana = c | ASCII_END;
	const enum jis_mode mode = is_between(c, 0x21, 0x7e) ? d->mode : JIS_ASCII;

	if (c == ESCAPE)
		return read_jis_escape(d, v, out);
	if (c >= ASCII_END)
		return skip_invalid(d, 1, out);
	if (mode == JIS_KANJI && v.len < 2)
		return 0;
	if (mode == JIS_KANJI)
		return is_between(v.at[1], 0x21, 0x7e) ? read_jis0208(d, v, out) : skip_invalid(d, 1, out);
	if (mode == JIS_KATAKANA)
		(void)put_char(d, d->table, view_of(&katakana, 1), out);
	else if (mode == JIS_ROMAN && (c == '\\' || c == '~'))
		buf_puts(out, c == '~' ? "‾" : "¥");
	else
		buf_putc(out, c);
	return 1;
}

/* 4.2, as far as it differs from iconv. */
static const struct web_encoding web_encodings[] = {
	{ "ISO-8859-1 CP1252", read_single_byte, "cp1252" },
	{ "ISO-8859-9 CP1254", read_single_byte, "cp1254" },
	{ "ISO-8859-11 TIS-620 CP874", read_single_byte, "cp874" },
	{ "CP1250 CP1251 CP1253 CP1257 CP1258", read_single_byte },
	{ "CP1255", read_single_byte, EXCEPT(cp1255_exceptions) },
	{ "KOI8-U", read_single_byte, EXCEPT(koi8_u_exceptions) },
	{ "MACINTOSH", read_single_byte, EXCEPT(macintosh_exceptions) },
	{ "MAC-CYRILLIC", read_single_byte, EXCEPT(mac_cyrillic_exceptions) },
	{ "GBK CP936 EUC-CN GB18030", read_gb18030, "gb18030", EXCEPT(gb18030_exceptions) },
	{ "BIG5 BIG5-HKSCS CP950", read_big5, "big5-hkscs", "big5", EXCEPT(big5_exceptions) },
	{ "EUC-KR CP949", read_double_byte, "cp949" },
	{ "SJIS CP932", read_shift_jis, "cp932" },
	{ "EUC-JP cp51932", read_euc_jp, "cp932", "euc-jp" },
	{ "ISO-2022-JP iso2022jpms cp50220 cp50221 cp50222", read_iso_2022_jp, "cp932" },
	{ "UTF-16LE unicodefeff", read_utf16, "utf-16le" },
	{ "UTF-16BE unicodefffe", read_utf16, "utf-16be" },
	{ "UTF-16", read_utf16 },
};
static const struct web_encoding registered = { .read = read_by_iconv };

/* The decoder. ----------------------------------------------------------------------------------------------------- */

static const struct web_encoding *find_encoding(struct view label)
{
	const struct charset_names wanted = charset_names_of(label);

	for (size_t i = 0; i < sizeof(web_encodings) / sizeof(*web_encodings); i++)
		for (struct view names = view_str(web_encodings[i].names); names.len > 0;) {
			const struct view name = view_cut(&names, ' ');

			if (view_equal(name, view_str(wanted.iconv)) || view_equal(name, view_str(wanted.bare)))
				return &web_encodings[i];
		}
	return &registered;
}

static struct charset_decoder *open_encoding(const struct web_encoding *e, struct view label)
{
	void *table = charset_open(e->table ? view_str(e->table) : label);
	struct charset_decoder *d;

	if (!table)
		return NULL;
	d = mem_zalloc(sizeof(*d));
	d->encoding = e;
	d->table = table;
	d->second_table = e->second_table ? charset_open(view_str(e->second_table)) : NULL;
	return d;
}

struct charset_decoder *charset_decoder_open(struct view label)
{
	return open_encoding(find_encoding(label), label);
}

struct charset_decoder *charset_decoder_open_registered(struct view label)
{
	return open_encoding(&registered, label);
}

void charset_decoder_close(struct charset_decoder **d)
{
	if (!*d)
		return;
	charset_close((*d)->second_table);
	charset_close((*d)->table);
	mem_free(*d);
	*d = NULL;
}

size_t charset_decoder_feed(struct charset_decoder *d, struct view bytes, struct buf *out)
{
	struct view rest = bytes;
	size_t len;

	while (rest.len > 0 && (len = d->encoding->read(d, rest, out)) > 0)
		rest = view_from(rest, len);
	return bytes.len - rest.len;
}

void charset_decoder_flush(struct charset_decoder *d, struct buf *out)
{
	char utf8[64], *to = utf8;
	size_t space = sizeof(utf8);

	(void)iconv(d->table, NULL, NULL, &to, &space);
	buf_put(out, view_of(utf8, (size_t)(to - utf8)));
}

bool charset_decoder_has_failed(const struct charset_decoder *d)
{
	return d->has_failed;
}
