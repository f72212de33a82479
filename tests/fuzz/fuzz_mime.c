/* Any octets have a summary, and all that is asked of it stays within the message and its bounds. */
#include <assert.h>

#include "lib/base/limits.h"
#include "lib/base/mem.h"
#include "mime/header_digest.h"
#include "mime/listing.h"
#include "mime/mime.h"
#include "mime/ordering.h"
#include "mime/text.h"
#include "tests/fuzz/indexed.h"

#include "lib/base/banned.h"

#define OUT_MAX     (8u << 20) /* octets */
#define PREVIEW_MAX 50u        /* characters */

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len);

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

static void check_within(struct view whole, uint32_t at, uint32_t len)
{
	assert(at <= whole.len && len <= whole.len - at);
}

/* What a client may send on is one line but for its literals, which say their length. */
static void check_wire(struct view v)
{
	assert(v.len >= 2 && v.at[0] == '(' && v.at[v.len - 1] == ')');
	for (size_t i = 0; i < v.len; i++) {
		uint64_t literal = 0;
		size_t digits = i + 1;

		assert(v.at[i] != 0 && v.at[i] < 0x80 && v.at[i] != '\r' && v.at[i] != '\n');
		if (v.at[i] == '"') {
			for (i++; v.at[i] != '"'; i += v.at[i] == '\\' ? 2 : 1)
				assert(i + 1 < v.len && v.at[i] < 0x80 && v.at[i] != '\r' && v.at[i] != '\n');
		} else if (v.at[i] == '{') {
			while (ascii_is_digit(v.at[digits]))
				literal = literal * 10 + v.at[digits++] - '0';
			assert(view_starts(view_from(v, digits), VIEW("}\r\n")) && literal < v.len - digits - 3);
			i = digits + 2 + literal;
		}
	}
}

static void use_part(struct view message, const struct part *p, struct buf *out)
{
	check_within(message, p->mime_at, p->mime_len);
	check_within(message, p->body_at, p->body_len);
	if (p->is_message) {
		check_within(message, p->header_at, p->header_len);
		check_within(message, p->text_at, p->text_len);
		assert(p->header_len + p->text_len == p->body_len || p->body_at == 0);
	}
	buf_clear(out);
	if (mime_decode(view_sub(message, p->body_at, p->body_len), p->encoding, out) == FAIL_NONE)
		assert(out->len <= p->body_len + 16u);
}

/* All parts down to three numbers, six of each. */
static void use_parts(struct view message, const struct summary *s, struct buf *out)
{
	struct view lies_in;
	struct buf decoded;
	struct part p;

	buf_init(&decoded, OUT_MAX);
	for (uint32_t i = 0; i < 7 * 7 * 7; i++) {
		const uint32_t path[3] = { i % 7, i / 7 % 7, i / 49 };
		unsigned n = path[2] ? 3 : path[1] ? 2 : path[0] ? 1 : 0;

		if (mime_part(message, s, path, n, i % 2, &decoded, &lies_in, &p) == FAIL_NONE)
			use_part(lies_in, &p, out);
	}
	buf_finish(&decoded);
}

static void check_texts(const struct summary_texts *t)
{
	for (unsigned i = 0; i < SUMMARY_TEXTS; i++)
		assert(view_is_utf8(t->text[i]));
}

/* What SORT and THREAD compare, and what lists show. */
static void use_ordering(struct view message, const struct summary *s, struct buf *out)
{
	size_t characters = 0;
	struct ordering o;
	struct view rest;

	buf_clear(out);
	ordering_build(message, out);
	assert(out->len <= ORDERING_LEN_MAX && ordering_open(buf_view(out), &o) == FAIL_NONE);
	for (unsigned i = 0; i < ORDERING_TEXTS; i++)
		assert(o.text[i].len <= ORDERING_TEXT_MAX && view_is_utf8(o.text[i]) &&
		       view_find(o.text[i], 0, 0) == o.text[i].len);
	(void)ordering_open(message, &o);
	buf_clear(out);
	mime_preview(message, s, PREVIEW_MAX, out);
	for (rest = buf_view(out); rest.len > 0; rest = view_from(rest, view_char(rest)), characters++)
		assert(rest.at[0] >= ' ' && view_char(rest) > 0);
	assert(characters <= PREVIEW_MAX);
	(void)listing_open(message, &(struct listing){});
}

/* A digest gives the same fields as the header. */
static void check_digest(struct view message, struct view header, const struct view *names, size_t n)
{
	struct buf digest, expected, got;
	struct parsed_message parsed;
	struct view kept;

	buf_init(&digest, HEADER_DIGEST_LEN_MAX);
	buf_init(&expected, SIZE_MAX);
	buf_init(&got, SIZE_MAX);
	parsed_message_init(&parsed, message);
	header_digest_build(message, buf_view(&parsed.summary), &digest);
	if (header_digest_covers(buf_view(&digest), names, n, &kept)) {
		mime_header_fields(header, names, n, false, &expected);
		mime_header_fields(kept, names, n, false, &got);
		assert(view_equal(buf_view(&got), buf_view(&expected)));
	}
	(void)header_digest_covers(message, names, n, &kept);
	parsed_message_finish(&parsed);
	buf_finish(&got);
	buf_finish(&expected);
	buf_finish(&digest);
}

static void use_texts(struct view message, const struct summary *s, struct buf *out)
{
	static const struct view names[] = { { (const uint8_t *)"subject", 7 }, { (const uint8_t *)"X", 1 } };
	struct view header = view_sub(message, 0, s->header_len), needle;
	struct segment *index = indexed_message(message);

	buf_clear(out);
	mime_header_fields(header, names, 2, false, out);
	mime_header_fields(header, names, 2, true, out);
	check_digest(message, header, names, 2);
	buf_clear(out);
	if (mime_fold(VIEW("utf-8"), view_from(message, message.len / 2), out) != FAIL_NONE)
		buf_puts(out, "needle");
	needle = view_sub(buf_view(out), 0, 1 + message.len % 20);
	while (!view_is_utf8(needle)) /* nobody looks for half a character */
		needle.len--;
	indexed_check(index, message, s, needle);
	segment_close(&index);
	buf_clear(out);
	mime_header_values(header, VIEW("subject"), out);
}

static void decode_as_charset(struct view bytes, struct buf *out)
{
	static const char *const labels[] = { "latin1", "cp1255", "gbk", "big5", "euc-kr", "sjis", "euc-jp", "jis", "utf-16" };

	buf_clear(out);
	text_to_utf8(view_str(labels[bytes.len % (sizeof(labels) / sizeof(*labels))]), bytes, out);
	assert(view_is_utf8(buf_view(out)));
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct view message = view_of(octets, len);
	struct summary s;
	struct summary_texts t;
	struct buf summary, texts, out;

	buf_init(&summary, MIME_SUMMARY_MAX);
	buf_init(&texts, MIME_SUMMARY_MAX);
	buf_init(&out, OUT_MAX);
	summary_build(message, &summary, &texts);
	assert(buf_fits(&summary) && summary_open(buf_view(&summary), &s) == FAIL_NONE && s.message_len == len);
	assert(buf_fits(&texts) && summary_texts_open(buf_view(&texts), &t) == FAIL_NONE);
	check_texts(&t);
	check_wire(s.envelope);
	check_wire(s.body);
	check_wire(s.bodystructure);
	use_parts(message, &s, &out);
	decode_as_charset(message, &out);
	buf_clear(&out);
	use_texts(message, &s, &out);
	use_ordering(message, &s, &out);
	if (summary_open(message, &s) == FAIL_NONE) /* a stranger's summary misleads nobody either */
		use_parts(view_of(octets, 0), &(struct summary){ .parts = s.parts }, &out);
	if (summary_texts_open(message, &t) == FAIL_NONE)
		for (unsigned i = 0; i < SUMMARY_TEXTS; i++)
			(void)view_is_utf8(t.text[i]);
	buf_finish(&out);
	buf_finish(&texts);
	buf_finish(&summary);
	return 0;
}
