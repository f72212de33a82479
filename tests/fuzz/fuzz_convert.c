/* tests/fuzz/fuzz_convert.c - conversion makes a message legal and keeps its decoded content.
 *
 * The input is used as a message, as the text of a part, as a binary attachment and as a subject.  It must hold that
 *
 * - the result has only CRLF line ends and no long line, and its bodies have no byte that the transport forbids;
 * - it has the same parts, and each decodes to the same bytes as before, apart from the line ends of text. */
#include <assert.h>

#include "mime/convert.h"
#include "mime/field.h"
#include "mime/scan.h"
#include "mime/transfer.h"
#include "mime/words.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define STRETCH 0x01u /* stands for a long word, which a fuzzer is slow to find */

static struct view body_of(const struct scan *s, const struct entity *e)
{
	return view_sub(s->message, e->body_at, e->body_len);
}

static void decode(const struct scan *s, const struct entity *e, struct buf *out)
{
	enum part_encoding encoding = transfer_encoding(e->kept[KEPT_ENCODING]);
	bool is_encoded = encoding == PART_BASE64 || encoding == PART_QUOTED_PRINTABLE;

	buf_init(out, SIZE_MAX);
	assert(mime_decode(body_of(s, e), is_encoded ? encoding : PART_IDENTITY, out) == FAIL_NONE);
}

static bool is_multipart_without_parts(const struct entity *e)
{
	struct view type = e->kept[KEPT_TYPE];

	lex_skip(&type, NULL);
	return e->size == 1 && view_starts_nocase(type, VIEW("multipart"));
}

/* False if conversion may change the structure: text in a header becomes a body, message/global becomes a leaf, and
 * some malformed messages can be read in two ways. */
static bool has_firm_structure(const struct scan *s)
{
	for (const struct entity *e = s->at; e < s->at + s->n; e++) {
		struct field f;
		size_t at = 0;

		while (field_next(entity_header(s, e), &at, &f))
			if (f.name.len == 0 || f.name.len >= LINE_LEN_MAX / 2 || view_starts(f.name, VIEW("--")))
				return false;
		if (view_equal_nocase(e->type.subtype, VIEW("global")) || e->type.type.len + e->type.subtype.len > 100)
			return false;
		if (is_multipart_without_parts(e))
			return false;
	}
	return true;
}

static void compare_parts(const struct scan *before, const struct scan *after, enum mime_transport transport)
{
	assert(after->n == before->n);
	for (size_t i = 0; i < before->n; i++) {
		struct buf was, is;

		assert(after->at[i].size == before->at[i].size);
		if (before->at[i].size > 1)
			continue;
		assert(!mime_needs_conversion(body_of(after, &after->at[i]), transport));
		decode(before, &before->at[i], &was);
		decode(after, &after->at[i], &is);
		assert(view_equal(buf_view(&is), buf_view(&was)));
		buf_finish(&was);
		buf_finish(&is);
	}
}

/* `meant` has the parts that the result must have; VIEW_NONE if they are unknown. */
static void check(struct view message, struct view meant, enum mime_transport transport)
{
	struct scan before, after;
	struct failure why;
	struct buf out;

	buf_init(&out, SIZE_MAX);
	if (mime_convert(message, transport, &out, &why) == FAIL_NONE) {
		assert(!lines_find_faults(buf_view(&out), LINE_BARE_END | LINE_TOO_LONG));
		scan_init(&before, meant, SCAN_ALL);
		scan_init(&after, buf_view(&out), SCAN_ALL);
		if (meant.len > 0 && has_firm_structure(&before))
			compare_parts(&before, &after, transport);
		scan_finish(&before);
		scan_finish(&after);
	}
	buf_finish(&out);
}

static void check_as_part(const char *header, struct view content, struct view meant, enum mime_transport transport)
{
	struct buf messages[2];

	if (view_search(content, 0, VIEW("--=b")) != SIZE_MAX)
		return;
	for (size_t i = 0; i < 2; i++) {
		buf_init(&messages[i], SIZE_MAX);
		buf_printf(&messages[i], "Content-Type: multipart/mixed; boundary=\"=b\"\r\n\r\n--=b\r\n%s\r\n",
			   header);
		buf_put(&messages[i], i == 0 ? content : meant);
		buf_puts(&messages[i], ".\r\n--=b--\r\n");
	}
	check(buf_view(&messages[0]), buf_view(&messages[1]), transport);
	buf_finish(&messages[0]);
	buf_finish(&messages[1]);
}

static void read_subject(struct view message, struct buf *out)
{
	struct buf value;
	struct field f;
	size_t at = 0;

	assert(field_next(message, &at, &f));
	buf_init(&value, SIZE_MAX);
	buf_init(out, SIZE_MAX);
	field_unfold(f.value, &value);
	words_decode(buf_view(&value), out);
	buf_finish(&value);
}

static void check_as_subject(struct view text, enum mime_transport transport)
{
	struct buf message, out, was, is;
	struct failure why;

	if (!view_is_utf8(text))
		return;
	buf_init(&message, SIZE_MAX);
	buf_init(&out, SIZE_MAX);
	buf_puts(&message, "Subject: ");
	field_unfold(text, &message);
	buf_puts(&message, "\r\n\r\n");
	assert(mime_convert(buf_view(&message), transport, &out, &why) == FAIL_NONE);
	assert(!lines_find_faults(buf_view(&out), transport & ~(unsigned)LINE_NUL));
	read_subject(buf_view(&message), &was);
	read_subject(buf_view(&out), &is);
	assert(view_equal(buf_view(&is), buf_view(&was)));
	buf_finish(&is);
	buf_finish(&was);
	buf_finish(&out);
	buf_finish(&message);
}

static void stretch(struct view input, struct buf *out)
{
	unsigned left = 4;

	for (size_t i = 0; i < input.len; i++) {
		if (input.at[i] != STRETCH || left == 0) {
			buf_putc(out, input.at[i]);
			continue;
		}
		buf_printf(out, "%0*d", (int)LINE_LEN_MAX - 10, 0);
		left--;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *at, size_t len)
{
	enum mime_transport transport = len % 2 ? MIME_7BIT : MIME_8BIT;
	struct buf raw, normal;

	buf_init(&raw, SIZE_MAX);
	buf_init(&normal, SIZE_MAX);
	stretch(view_of(at, len), &raw);
	lines_normalize(buf_view(&raw), &normal);
	check(buf_view(&raw), VIEW_NONE, transport);
	check(buf_view(&normal), buf_view(&normal), transport);
	check_as_part("Content-Type: text/plain\r\n", buf_view(&raw), buf_view(&normal), transport);
	check_as_part("Content-Type: image/png\r\nContent-Transfer-Encoding: binary\r\n", buf_view(&raw),
		      buf_view(&raw), transport);
	check_as_subject(buf_view(&raw), transport);
	buf_finish(&normal);
	buf_finish(&raw);
	return 0;
}
