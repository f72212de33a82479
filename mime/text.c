#include "mime/text.h"

#include <glib.h>

#include "lib/base/banned.h"
#include "lib/base/limits.h"
#include "mime/charset.h"
#include "mime/charset_decoder.h"
#include "mime/field.h"
#include "mime/isolated.h"
#include "mime/words.h"

/* ---- case ---- */

#define EACH_OCTET(x) (0x0101010101010101u * (x))

/* Eight octets with A-Z made small; others, also those past 0x7f, as they are. */
static uint64_t lower_eight(uint64_t octets)
{
	uint64_t low = octets & EACH_OCTET(0x7fu);
	uint64_t from_a = low + EACH_OCTET(0x80u - 'A'), past_z = low + EACH_OCTET(0x7fu - 'Z');

	return octets | ((from_a ^ past_z) & ~octets & EACH_OCTET(0x80u)) >> 2;
}

/* Copies ASCII in small letters up to the first octet that is not ASCII, and says how much. */
static size_t lower_ascii(const uint8_t *from, size_t len, uint8_t *to)
{
	size_t i = 0;

	for (; i + 8 <= len; i += 8) {
		uint64_t octets;

		memcpy(&octets, from + i, 8);
		if (octets & EACH_OCTET(0x80u))
			break;
		octets = lower_eight(octets);
		memcpy(to + i, &octets, 8);
	}
	for (; i < len && from[i] < 0x80; i++)
		to[i] = ascii_lower(from[i]);
	return i;
}

/* A character's full compatibility decomposition, case-folded; characters by themselves, so that where a text is cut
 * into pieces makes no difference.  Most of what people write is below U+3400 and looked up; the ideographs above it
 * stand for themselves. */
#define FOLDED_FIRST   0x80u
#define FOLDED_END     0x3400u
#define FOLDED_LEN_MAX 11u

static struct {
	uint8_t len; /* 0: too long for this table */
	uint8_t at[FOLDED_LEN_MAX];
} folded_chars[FOLDED_END - FOLDED_FIRST];

/* Into octets that GLib owns. */
static char *fold_char(gunichar c)
{
	gunichar parts[G_UNICHAR_MAX_DECOMPOSITION_LENGTH];
	char utf8[6 * G_UNICHAR_MAX_DECOMPOSITION_LENGTH];
	gsize n = g_unichar_fully_decompose(c, TRUE, parts, G_UNICHAR_MAX_DECOMPOSITION_LENGTH);
	int len = 0;

	for (gsize i = 0; i < n && i < G_UNICHAR_MAX_DECOMPOSITION_LENGTH; i++)
		len += g_unichar_to_utf8(parts[i], utf8 + len);
	return g_utf8_casefold(utf8, len);
}

static void fill_folded_chars(void)
{
	for (gunichar c = FOLDED_FIRST; c < FOLDED_END; c++) {
		char *folded = fold_char(c);
		size_t len = strlen(folded);

		if (len <= FOLDED_LEN_MAX) {
			folded_chars[c - FOLDED_FIRST].len = (uint8_t)len;
			memcpy(folded_chars[c - FOLDED_FIRST].at, folded, len);
		}
		g_free(folded);
	}
}

static bool is_ideograph(gunichar c)
{
	return (c >= 0x3400 && c <= 0x9fff) || (c >= 0x20000 && c < 0x2f800);
}

/* Folds the character at the begin of `v`, which is not ASCII, and says its octets. */
static size_t put_folded_char(struct view v, struct buf *out)
{
	gunichar c = g_utf8_get_char_validated((const char *)v.at, (gssize)v.len);
	size_t len;
	char *folded;

	if (c >= 0x110000) { /* two values mean that there is none */
		buf_putc(out, '?');
		return 1;
	}
	len = c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
	if (c < FOLDED_END && folded_chars[c - FOLDED_FIRST].len) {
		buf_put(out, view_of(folded_chars[c - FOLDED_FIRST].at, folded_chars[c - FOLDED_FIRST].len));
	} else if (is_ideograph(c)) {
		buf_put(out, view_sub(v, 0, len));
	} else {
		folded = fold_char(c);
		buf_put(out, view_str(folded));
		g_free(folded);
	}
	return len;
}

void text_fold_utf8(struct view v, struct buf *out)
{
	while (v.len && buf_fits(out)) {
		uint8_t *to = buf_reserve(out, v.len);
		size_t n;

		if (!to)
			return;
		n = lower_ascii(v.at, v.len, to);
		out->len += n;
		v = view_from(v, n);
		while (v.len && v.at[0] >= 0x80)
			v = view_from(v, put_folded_char(v, out));
	}
}

/* Puts the character that `v` begins with in title case, and returns how many octets it has. */
static size_t put_title_char(struct view v, struct buf *out)
{
	gunichar c = g_utf8_get_char_validated((const char *)v.at, (gssize)v.len), parts[G_UNICHAR_MAX_DECOMPOSITION_LENGTH];
	gsize n;

	if (c >= 0x110000 || c == 0) {
		buf_putc(out, '?');
		return 1;
	}
	n = g_unichar_fully_decompose(g_unichar_totitle(c), TRUE, parts, G_UNICHAR_MAX_DECOMPOSITION_LENGTH);
	for (gsize i = 0; i < n && i < G_UNICHAR_MAX_DECOMPOSITION_LENGTH; i++) {
		char utf8[6];

		buf_put(out, view_of(utf8, (size_t)g_unichar_to_utf8(parts[i], utf8)));
	}
	return (size_t)g_unichar_to_utf8(c, NULL);
}

void text_title_utf8(struct view v, struct buf *out)
{
	while (v.len && buf_fits(out)) {
		size_t n = 0;

		for (; n < v.len && v.at[n] < 0x80 && v.at[n]; n++)
			buf_putc(out, ascii_upper(v.at[n]));
		v = view_from(v, n);
		if (v.len)
			v = view_from(v, put_title_char(v, out));
	}
}

void text_init(void)
{
	fill_folded_chars();
}

#define WINDOW_LEN 4096u

bool text_ascii_contains(struct view text, struct view folded)
{
	uint8_t window[WINDOW_LEN];

	if (folded.len > WINDOW_LEN / 2) {
		struct buf all;
		bool found;

		buf_init(&all, text.len);
		text_fold_utf8(text, &all);
		found = view_search(buf_view(&all), 0, folded) != SIZE_MAX;
		buf_finish(&all);
		return found;
	}
	while (text.len >= folded.len) {
		size_t n = lower_ascii(text.at, text.len < WINDOW_LEN ? text.len : WINDOW_LEN, window);

		if (view_search(view_of(window, n), 0, folded) != SIZE_MAX)
			return true;
		if (n < WINDOW_LEN)
			return false;
		text = view_from(text, n - (folded.len ? folded.len - 1 : 0));
	}
	return false;
}

/* ---- charsets ---- */

typedef void put_text(struct view utf8, struct buf *out);

/* Converts what it can, puts it out and returns how much was read: all but a begun character at the end. */
static size_t convert(struct charset_decoder *conversion, struct view octets, put_text *put, struct buf *out)
{
	size_t at = 0;
	struct buf utf8;

	buf_init(&utf8, SIZE_MAX);
	for (size_t len = 1; len > 0 && at < octets.len && buf_fits(out); at += len) {
		buf_clear(&utf8);
		len = charset_decoder_feed(conversion, view_sub(octets, at, WINDOW_LEN), &utf8);
		put(buf_view(&utf8), out);
	}
	buf_finish(&utf8);
	return at;
}

static void end_conversion(struct charset_decoder *conversion, put_text *put, struct buf *out)
{
	struct buf utf8;

	buf_init(&utf8, SIZE_MAX);
	charset_decoder_flush(conversion, &utf8);
	put(buf_view(&utf8), out);
	buf_finish(&utf8);
}

/* Cuts off a byte order mark, and sets `charset` to what it names (WHATWG Encoding 6).  False: there is none.  Text that
 * should be ASCII or UTF-8 is taken for UTF-16 only if it also has a NUL. */
static bool cut_bom(struct view *octets, bool has_other_charset, struct view *charset)
{
	const bool is_little = view_starts(*octets, VIEW("\xff\xfe"));

	if (view_starts(*octets, VIEW("\xef\xbb\xbf"))) {
		*charset = VIEW("utf-8");
		*octets = view_from(*octets, 3);
		return true;
	}
	if ((!is_little && !view_starts(*octets, VIEW("\xfe\xff"))) ||
	    view_starts(*octets, VIEW("\xff\xfe\0\0")) || /* UTF-32 */
	    (!has_other_charset && view_find(*octets, 0, '\0') == octets->len))
		return false;
	*charset = is_little ? VIEW("utf-16le") : VIEW("utf-16be");
	*octets = view_from(*octets, 2);
	return true;
}

/* UTF-8 as it stands, but that what is none becomes "?". */
static void put_utf8(struct view v, struct buf *out)
{
	while (v.len) {
		const char *end;
		size_t good;

		g_utf8_validate((const char *)v.at, (gssize)v.len, &end);
		good = (size_t)(end - (const char *)v.at);
		buf_put(out, view_sub(v, 0, good));
		v = view_from(v, good);
		if (v.len) {
			buf_putc(out, '?');
			v = view_from(v, 1);
		}
	}
}

static put_text *put_of(const struct text_decoder *d)
{
	return d->as_is ? put_utf8 : text_fold_utf8;
}

static void set_charset(struct text_decoder *d, struct view charset)
{
	enum charset_kind kind = charset_kind(charset);

	charset_decoder_close(&d->conversion);
	if (kind == CHARSET_OTHER)
		d->conversion = charset_decoder_open(charset);
	d->guesses = kind != CHARSET_UTF8 && !d->conversion;
}

void text_decoder_init(struct text_decoder *d, struct view charset)
{
	*d = (struct text_decoder){ 0 };
	set_charset(d, charset);
}

/* Octets at the end that begin a UTF-8 sequence without ending it: up to three. */
static size_t begun_utf8(struct view v)
{
	for (size_t n = 1; n <= 3 && n <= v.len; n++) {
		uint8_t c = v.at[v.len - n];

		if (c >= 0xc0)
			return n < (c >= 0xf0 ? 4u : c >= 0xe0 ? 3u : 2u) ? n : 0;
		if (c < 0x80)
			return 0;
	}
	return 0;
}

#define ESCAPE 0x1bu

bool text_is_unsure(struct view octets)
{
	return !view_is_utf8(octets) || view_find(octets, 0, ESCAPE) < octets.len;
}

static size_t feed_utf8(struct text_decoder *d, struct view v, struct buf *out)
{
	struct view whole = view_sub(v, 0, v.len - begun_utf8(v));
	struct charset_decoder *western;

	d->unsure |= d->guesses && text_is_unsure(whole);
	if (!d->guesses || view_is_utf8(whole)) {
		put_of(d)(whole, out);
		return whole.len;
	}
	western = charset_decoder_open(VIEW("windows-1252"));
	if (western)
		convert(western, v, put_of(d), out);
	else
		put_of(d)(v, out);
	charset_decoder_close(&western);
	return v.len;
}

void text_decoder_feed(struct text_decoder *d, struct view octets, struct buf *out)
{
	struct view charset;
	struct buf joined;
	size_t used;

	if (!d->has_begun && cut_bom(&octets, d->conversion != NULL, &charset))
		set_charset(d, charset);
	d->has_begun = true;
	buf_init(&joined, sizeof(d->rest) + octets.len);
	if (d->rest_len) {
		buf_put(&joined, view_of(d->rest, d->rest_len));
		buf_put(&joined, octets);
		octets = buf_view(&joined);
	}
	used = d->conversion ? convert(d->conversion, octets, put_of(d), out) : feed_utf8(d, octets, out);
	octets = view_from(octets, used);
	d->rest_len = octets.len <= sizeof(d->rest) ? octets.len : 0;
	if (d->rest_len)
		memcpy(d->rest, octets.at, d->rest_len);
	buf_finish(&joined);
}

void text_decoder_finish(struct text_decoder *d, struct buf *out)
{
	if (d->conversion)
		end_conversion(d->conversion, put_of(d), out);
	charset_decoder_close(&d->conversion);
}

enum fail mime_fold(struct view charset, struct view text, struct buf *out)
{
	enum charset_kind kind = charset_kind(charset);
	size_t start = out->len;
	bool good;

	if (kind != CHARSET_OTHER) {
		good = kind == CHARSET_UTF8 ? view_is_utf8(text) : view_is_ascii(text);
		if (good)
			text_fold_utf8(text, out);
	} else if (parsers_are_isolated()) {
		good = isolated_text(AS_MIME_FOLD, charset, text, out);
	} else {
		struct charset_decoder *conversion = charset_decoder_open(charset);

		good = conversion && convert(conversion, text, text_fold_utf8, out) == text.len &&
		       !charset_decoder_has_failed(conversion);
		if (good)
			end_conversion(conversion, text_fold_utf8, out);
		charset_decoder_close(&conversion);
	}
	if (good && buf_fits(out))
		return FAIL_NONE;
	out->len = start;
	return FAIL_REFUSED;
}

static void decode_text(struct charset_decoder *(*open_decoder)(struct view), struct view charset, struct view octets,
			struct buf *out)
{
	enum charset_kind kind = charset_kind(charset);
	struct charset_decoder *conversion = kind == CHARSET_OTHER ? open_decoder(charset) : NULL;
	size_t used;

	if (kind != CHARSET_UTF8 && !conversion && !view_is_utf8(octets))
		conversion = open_decoder(VIEW("windows-1252"));
	if (!conversion) {
		put_utf8(octets, out);
		return;
	}
	used = convert(conversion, octets, put_utf8, out);
	end_conversion(conversion, put_utf8, out);
	if (used < octets.len)
		buf_putc(out, '?');
	charset_decoder_close(&conversion);
}

bool text_needs_converter(struct view charset, struct view octets)
{
	return charset_kind(charset) == CHARSET_OTHER || !view_is_utf8(octets);
}

void text_to_utf8(struct view charset, struct view octets, struct buf *out)
{
	if (parsers_are_isolated() && text_needs_converter(charset, octets)) {
		(void)isolated_text(AS_TEXT_TO_UTF8, charset, octets, out);
		return;
	}
	(void)cut_bom(&octets, charset_kind(charset) == CHARSET_OTHER, &charset);
	decode_text(charset_decoder_open, charset, octets, out);
}

void text_to_utf8_registered(struct view charset, struct view octets, struct buf *out)
{
	decode_text(charset_decoder_open_registered, charset, octets, out);
}

/* ---- header values ---- */

void mime_join_blanks(struct buf *text, size_t start)
{
	size_t to = start;

	for (size_t i = start; i < text->len; i++)
		if (text->at[i] != ' ' || to == start || text->at[to - 1] != ' ')
			text->at[to++] = text->at[i];
	text->len = to;
}

#define UTF8_PER_OCTET ((size_t)3) /* octets of UTF-8 that one octet of another charset becomes at the most */

static void put_other_readings(struct view octets, struct buf *out)
{
	struct view charset;

	for (unsigned i = 0; (charset = charset_unsaid(i)).len; i++) {
		size_t before = out->len;

		buf_putc(out, '\n');
		if (mime_fold(charset, octets, out) != FAIL_NONE)
			out->len = before;
	}
}

static void fold_value(struct view value, struct buf *out)
{
	size_t start = out->len, i;
	struct buf decoded, raw;

	field_unfold(value, out);
	for (i = start; i < out->len; i++) {
		uint8_t c = out->at[i];

		if (c >= 0x80 || c == ESCAPE || (c == '=' && i + 1 < out->len && out->at[i + 1] == '?'))
			break;
	}
	if (i == out->len) { /* plain ASCII, as nearly all are */
		for (i = start; i < out->len; i++)
			out->at[i] = ascii_lower(out->at[i]);
		return;
	}
	buf_init(&decoded, UTF8_PER_OCTET * MIME_HEADER_MAX);
	buf_init(&raw, MIME_HEADER_MAX);
	buf_put(&raw, view_from(buf_view(out), start));
	words_decode(buf_view(&raw), &decoded);
	out->len = start;
	text_fold_utf8(buf_view(&decoded), out);
	if (text_is_unsure(buf_view(&raw)))
		put_other_readings(buf_view(&raw), out);
	buf_finish(&raw);
	buf_finish(&decoded);
}

void text_fold_value(struct view value, struct buf *out)
{
	size_t start = out->len;

	fold_value(value, out);
	mime_join_blanks(out, start);
}
