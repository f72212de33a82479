/* mime/search.c - SEARCH's HEADER, BODY and TEXT, and the fields that FETCH picks. */
#include <stdlib.h>

#include "lib/base/banned.h"
#include "lib/base/limits.h"
#include "mime/accents.h"
#include "mime/address.h"
#include "mime/charset.h"
#include "mime/field.h"
#include "mime/html.h"
#include "mime/isolated.h"
#include "mime/noise.h"
#include "mime/param.h"
#include "mime/scan.h"
#include "mime/summary.h"
#include "mime/text.h"
#include "mime/text_reader.h"
#include "mime/transfer.h"

static int compare_names(const void *a, const void *b)
{
	return view_compare_nocase(*(const struct view *)a, *(const struct view *)b);
}

static bool is_named(struct view name, const struct view *names, size_t n)
{
	return name.len > 0 && bsearch(&name, names, n, sizeof(*names), compare_names);
}

void mime_header_fields(struct view header, const struct view *names, size_t n, bool not, struct buf *out)
{
	struct field f;
	size_t at = 0;

	while (field_next(header, &at, &f)) {
		if (is_named(f.name, names, n) == not )
			continue;
		buf_put(out, f.whole);
	}
	buf_put(out, view_from(header, at));
}

static bool is_address_field(struct view name)
{
	enum kept kept = kept_of(name);

	return kept >= KEPT_FROM && kept <= KEPT_BCC;
}

#define HEADER_FOLDED_MAX ((size_t)4 * MIME_HEADER_MAX)

static bool has_params(const struct field *f)
{
	return view_equal_nocase(f->name, VIEW("Content-Type")) || view_equal_nocase(f->name, VIEW("Content-Disposition"));
}

/* True if a parameter may read otherwise than it is written: by RFC 2231, or by a quoted pair. */
static bool has_encoded_params(const struct field *f)
{
	return has_params(f) && (is_one_of('*', f->value) || is_one_of('\\', f->value));
}

static bool is_file_name(struct view param)
{
	param = view_cut(&param, '*');
	return view_equal_nocase(param, VIEW("name")) || view_equal_nocase(param, VIEW("filename"));
}

/* Appends the values of a field's parameters, such as a file name: joined, decoded and case-folded, a line each. */
static void fold_params(const struct field *f, bool file_names_only, struct buf *out)
{
	size_t start = out->len;
	struct arena arena;
	struct typed typed;
	struct buf utf8;

	arena_init(&arena);
	buf_init(&utf8, HEADER_FOLDED_MAX);
	typed_parse(f->value, view_equal_nocase(f->name, VIEW("Content-Type")), &arena, &typed);
	for (const struct param *p = typed.params; p; p = p->next) {
		if (file_names_only && !is_file_name(p->name))
			continue;
		buf_clear(&utf8);
		param_to_utf8(p->value, p->name.at[p->name.len - 1] == '*', &arena, &utf8);
		buf_putc(out, '\n');
		text_fold_utf8(buf_view(&utf8), out);
	}
	mime_join_blanks(out, start);
	buf_finish(&utf8);
	arena_finish(&arena);
}

static void fold_values(struct view header, struct view name, struct buf *out)
{
	struct field f;
	size_t at = 0;

	header = view_sub(header, 0, MIME_HEADER_MAX);
	while (field_next(header, &at, &f)) {
		if (name.len && !view_equal_nocase(f.name, name))
			continue;
		if (name.len == 0 && f.name.len) {
			text_fold_utf8(f.name, out);
			buf_puts(out, f.value.len && is_one_of(f.value.at[0], VIEW(" \t\r\n")) ? ": " : ":");
		}
		if (is_address_field(f.name))
			address_fold(f.value, out);
		else
			text_fold_value(f.name.len ? f.value : f.whole, out);
		if (has_encoded_params(&f))
			fold_params(&f, false, out);
		buf_putc(out, '\n');
	}
}

/* A header can have tens of thousands of values in other charsets, so a helper gets all or none of them. */
void mime_header_values(struct view header, struct view name, struct buf *out)
{
	const size_t start = out->len;
	struct parse_scope scope;
	bool needs_helper;

	parse_scope_enter_deferred(&scope, NULL);
	fold_values(header, name, out);
	needs_helper = parse_check(NULL) != FAIL_NONE;
	parse_scope_leave(&scope);
	if (!needs_helper)
		return;
	out->len = start;
	if (!isolated_text(AS_HEADER_VALUES, name, header_of_message(view_sub(header, 0, MIME_HEADER_MAX)), out))
		out->len = start;
}

/* Appends what webmail shows of a header, a value on each line. */
static void fold_visible_values(struct view header, struct buf *out)
{
	struct field f;
	size_t at = 0;

	header = view_sub(header, 0, MIME_HEADER_MAX);
	while (field_next(header, &at, &f)) {
		if (is_address_field(f.name) && kept_of(f.name) != KEPT_SENDER)
			address_fold(f.value, out);
		else if (kept_of(f.name) == KEPT_SUBJECT)
			text_fold_value(f.value, out);
		else if (has_params(&f))
			fold_params(&f, true, out);
		buf_putc(out, '\n');
	}
}

static bool read_header(struct view header, struct text_reader *r)
{
	struct buf text;
	bool enough;

	buf_init(&text, HEADER_FOLDED_MAX);
	if (r->visible_only)
		fold_visible_values(header, &text);
	else
		mime_header_values(header, VIEW_NONE, &text);
	r->is_last_chunk = true;
	enough = r->take(r, &text);
	r->is_last_chunk = false;
	buf_finish(&text);
	return enough;
}

#define PIECE_LEN 16384u /* octets decoded at a time */
/* Octets of a piece's folded text, which may be elevenfold, and of what is kept before it. */
#define WINDOW_MAX (1u << 20)

/* HTML on its way from a charset to the reader. */
struct html_decoding {
	struct html_reader html;
	struct buf utf8, text, aside;
	struct buf aside_window; /* as the window of the text (text_reader.h) */
};

/* A text part on its way there. */
struct decoding {
	struct text_reader *reader;
	struct transfer_decoder transfer;
	struct text_decoder text;
	struct buf octets, window;
	struct html_decoding *html; /* NULL: it is other text */
};

static bool take_html(struct decoding *d)
{
	struct html_decoding *h = d->html;

	text_fold_utf8(buf_view(&h->text), &d->window);
	text_fold_utf8(buf_view(&h->aside), &h->aside_window);
	buf_clear(&h->utf8);
	buf_clear(&h->text);
	buf_clear(&h->aside);
	return d->reader->take(d->reader, &d->window) || d->reader->take(d->reader, &h->aside_window);
}

static bool read_piece(struct decoding *d, struct view piece)
{
	struct html_decoding *h = d->html;

	buf_clear(&d->octets);
	transfer_feed(&d->transfer, piece, &d->octets);
	text_decoder_feed(&d->text, buf_view(&d->octets), h ? &h->utf8 : &d->window);
	if (!h)
		return d->reader->take(d->reader, &d->window);
	html_feed(&h->html, buf_view(&h->utf8), &h->text, &h->aside);
	return take_html(d);
}

static bool read_end(struct decoding *d)
{
	struct html_decoding *h = d->html;

	text_decoder_finish(&d->text, h ? &h->utf8 : &d->window);
	if (!h)
		return d->reader->take(d->reader, &d->window);
	html_feed(&h->html, buf_view(&h->utf8), &h->text, &h->aside);
	html_finish(&h->html, &h->text, &h->aside);
	return take_html(d);
}

static void html_decoding_init(struct html_decoding *h, size_t keeps_max)
{
	html_init(&h->html);
	buf_init(&h->utf8, WINDOW_MAX);
	buf_init(&h->text, WINDOW_MAX);
	buf_init(&h->aside, WINDOW_MAX);
	buf_init(&h->aside_window, WINDOW_MAX + keeps_max);
}

static void html_decoding_finish(struct html_decoding *h)
{
	buf_finish(&h->aside_window);
	buf_finish(&h->aside);
	buf_finish(&h->text);
	buf_finish(&h->utf8);
}

/* Reads the text in `charset`, and says in `unsure` whether that may be another one. */
static bool read_decoded(struct view body, enum part_encoding encoding, struct view charset, bool is_html,
			 struct text_reader *r, bool *unsure)
{
	struct html_decoding html;
	struct decoding d = { .reader = r, .html = is_html ? &html : NULL };
	bool enough = false;

	transfer_init(&d.transfer, encoding);
	text_decoder_init(&d.text, charset);
	d.text.as_is = is_html;
	html_decoding_init(&html, r->keeps_max);
	buf_init(&d.octets, PIECE_LEN + TRANSFER_KEPT_MAX);
	buf_init(&d.window, WINDOW_MAX + r->keeps_max);
	for (size_t at = 0; at < body.len && !enough; at += PIECE_LEN)
		enough = read_piece(&d, view_sub(body, at, PIECE_LEN));
	*unsure = d.text.unsure;
	r->is_last_chunk = true;
	enough = read_end(&d) || enough;
	r->is_last_chunk = false;
	buf_finish(&d.window);
	buf_finish(&d.octets);
	html_decoding_finish(&html);
	return enough;
}

bool text_reader_fold_ascii(struct text_reader *r, struct view text)
{
	bool enough = false;
	struct buf window;

	buf_init(&window, SIZE_MAX);
	for (; text.len > 0 && !enough; text = view_from(text, PIECE_LEN)) {
		text_fold_utf8(view_sub(text, 0, PIECE_LEN), &window);
		r->is_last_chunk = text.len <= PIECE_LEN;
		enough = r->take(r, &window);
	}
	r->is_last_chunk = false;
	buf_finish(&window);
	return enough;
}

/* Reads HTML in the charset of its <meta> element, if it has one. */
static bool read_by_meta(struct view body, enum part_encoding encoding, struct text_reader *r)
{
	struct transfer_decoder transfer;
	struct view charset;
	struct buf head;
	bool enough, unused;

	buf_init(&head, PIECE_LEN + TRANSFER_KEPT_MAX);
	transfer_init(&transfer, encoding);
	transfer_feed(&transfer, view_sub(body, 0, PIECE_LEN), &head);
	charset = html_meta_charset(buf_view(&head));
	enough = charset.len > 0 && read_decoded(body, encoding, charset, true, r, &unused);
	buf_finish(&head);
	return enough;
}

static bool read_text(struct view message, const struct summary_entity *e, struct text_reader *r)
{
	enum part_encoding encoding = e->part.encoding == PART_UNKNOWN ? PART_IDENTITY : e->part.encoding;
	struct view charset, body = view_sub(message, e->part.body_at, e->part.body_len);
	bool is_html = html_is_type(view_sub(message, e->part.mime_at, e->part.mime_len)), unsure, enough;

	body = view_sub(body, 0, MIME_TEXT_MAX);
	if (!is_html && encoding == PART_IDENTITY && charset_is_ascii_based(e->charset) && view_is_ascii(body)) {
		if (r->ascii || !text_is_unsure(body))
			return r->take_ascii(r, body);
		r->ambiguous = true;
	}
	enough = read_decoded(body, encoding, e->charset, is_html, r, &unsure);
	r->ambiguous |= unsure && !is_html;
	if (!enough && unsure && is_html)
		enough = read_by_meta(body, encoding, r);
	/* In a wrong charset, other characters look like tags, so that even ASCII is missed. */
	for (unsigned i = 0; !enough && unsure && (is_html || !r->ascii) && (charset = charset_unsaid(i)).len; i++) {
		bool unused;

		enough = read_decoded(body, encoding, charset, is_html, r, &unused);
	}
	return enough;
}

typedef bool read_message(struct view message, const struct summary *s, struct text_reader *r);

/* What is in a message that was attached in base64 or the like. */
static bool read_encoded(struct view body, enum part_encoding encoding, read_message *read, struct text_reader *r)
{
	struct buf decoded, summary, texts;
	struct summary s;
	bool enough;

	body = view_sub(body, 0, MIME_TEXT_MAX);
	buf_init(&decoded, body.len);
	buf_init(&summary, MIME_SUMMARY_MAX);
	buf_init(&texts, MIME_SUMMARY_MAX);
	enough = mime_decode(body, encoding, &decoded) == FAIL_NONE;
	summary_build_from(buf_view(&decoded), SCAN_DECODED, &summary, &texts);
	enough = enough && summary_open(buf_view(&summary), &s) == FAIL_NONE && read(buf_view(&decoded), &s, r);
	buf_finish(&texts);
	buf_finish(&summary);
	buf_finish(&decoded);
	return enough;
}

bool texts_read(struct view message, const struct summary *s, struct text_reader *r)
{
	uint32_t n = summary_entities(s);
	struct summary_entity e;

	if (message.len != s->message_len)
		return false;
	for (uint32_t i = 0; i < n && summary_entity(s, i, &e); i++) {
		struct view body = view_sub(message, e.part.body_at, e.part.body_len);

		if (e.kind == SUMMARY_TEXT && read_text(message, &e, r))
			return true;
		if (e.kind == SUMMARY_ENCODED && read_encoded(body, e.part.encoding, texts_read, r))
			return true;
	}
	return false;
}

bool headers_read(struct view message, const struct summary *s, struct text_reader *r)
{
	uint32_t n = summary_entities(s);
	struct summary_entity e;

	if (message.len != s->message_len)
		return false;
	for (uint32_t i = 0; i < n && summary_entity(s, i, &e); i++) {
		if (read_header(view_sub(message, e.part.mime_at, e.part.mime_len), r))
			return true;
		if (e.kind == SUMMARY_ENCODED && read_encoded(view_sub(message, e.part.body_at, e.part.body_len),
							      e.part.encoding, headers_read, r))
			return true;
	}
	return false;
}

/* Looking for one text. -------------------------------------------------------------------------------------------- */

struct finder {
	struct text_reader reader;
	struct view folded;
	bool skips_noise;
};

/* The index gives up on a message with such a run, so the two cannot disagree about it. */
#define UNFINISHED_MAX (2 * NOISE_UNBROKEN_MAX)

/* Searches what was folded, and keeps as much of its end as may begin a match, or is still to be judged as noise. */
static bool find(struct text_reader *r, struct buf *window)
{
	const struct finder *f = (struct finder *)r;
	size_t len = f->skips_noise && !r->is_last_chunk ? noise_finished_len(buf_view(window)) : window->len;

	if (window->len - len > UNFINISHED_MAX)
		len = window->len;
	if (f->skips_noise)
		(void)noise_blank(window, len);
	if (view_search(view_sub(buf_view(window), 0, len), 0, f->folded) != SIZE_MAX)
		return true;
	if (len >= f->folded.len)
		buf_consume(window, len - (f->folded.len - 1));
	return false;
}

static bool find_ascii(struct text_reader *r, struct view text)
{
	const struct finder *f = (struct finder *)r;

	return text_ascii_contains(text, f->folded) && (!f->skips_noise || text_reader_fold_ascii(r, text));
}

static struct finder finder_of(struct view folded)
{
	return (struct finder){ { find, find_ascii, view_is_ascii(folded), .keeps_max = folded.len + UNFINISHED_MAX },
				folded,
				!noise_is_searched(folded) };
}

bool mime_text_contains(struct view message, const struct summary *s, struct view folded)
{
	struct finder f = finder_of(folded);

	return folded.len == 0 ? message.len == s->message_len : texts_read(message, s, &f.reader);
}

bool mime_headers_contain(struct view message, const struct summary *s, struct view folded)
{
	struct finder f = finder_of(folded);

	return headers_read(message, s, &f.reader);
}

static bool find_stripped(struct text_reader *r, struct buf *window)
{
	(void)accents_strip(window);
	return find(r, window);
}

static bool find_visible(read_message *read, struct view message, const struct summary *s, struct view stripped)
{
	struct finder f = finder_of(stripped);

	f.reader.take = find_stripped;
	f.reader.visible_only = true;
	return stripped.len == 0 || read(message, s, &f.reader);
}

bool visible_text_contains(struct view message, const struct summary *s, struct view stripped)
{
	return find_visible(texts_read, message, s, stripped);
}

bool visible_headers_contain(struct view message, const struct summary *s, struct view stripped)
{
	return find_visible(headers_read, message, s, stripped);
}
