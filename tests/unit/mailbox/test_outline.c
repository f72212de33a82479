/* Outlines and excerpts: they stand in for a message, and need none of its attachments. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <unistd.h>

#include "lib/base/limits.h"
#include "mime/cache_address.h"
#include "mime/excerpt.h"
#include "mime/mime.h"
#include "mime/outline.h"
#include "mime/pieces.h"

#include "lib/base/banned.h"

#define MIXED "Subject: report\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n"

static const char *const shapes[] = {
	"",
	"Subject: no body\r\n",
	"\nno header\n",
	"Subject: plain\r\n\r\nHello.\r\n",
	MIXED "no boundary comes\r\n",
	MIXED "--b--\r\n",
	MIXED "preamble\r\n--b\r\n\r\none\r\n--b\r\n\r\n\r\n--b\r\n--b\r\n\r\ntwo\r\n\r\n--b--\r\nepilogue\r\n",
	MIXED
	"--b\nContent-Type: message/rfc822\n\nContent-Type: multipart/digest; boundary=c\n\n--c\n\nTo: a@b\n\nx\ny\n--b\n\nz",
	MIXED
	"--b\r\nContent-Type: message/rfc822\r\nContent-Transfer-Encoding: base64\r\n\r\nVG86IGFAYgoKeAo=\r\n--b--\r\n",
};

static void assert_same_summary(struct view message, const struct outline *o)
{
	struct buf summary[2], texts[2];

	for (unsigned i = 0; i < 2; i++) {
		buf_init(&summary[i], MIME_SUMMARY_MAX);
		buf_init(&texts[i], MIME_SUMMARY_MAX);
	}
	summary_build(message, &summary[0], &texts[0]);
	assert_true(outline_summarize(o, &summary[1], &texts[1]));
	assert_true(view_equal(buf_view(&summary[0]), buf_view(&summary[1])));
	assert_true(view_equal(buf_view(&texts[0]), buf_view(&texts[1])));
	for (unsigned i = 0; i < 2; i++) {
		buf_finish(&summary[i]);
		buf_finish(&texts[i]);
	}
}

static void every_shape_of_message_has_an_outline(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(shapes) / sizeof(*shapes); i++) {
		struct outline o;
		struct buf bytes;

		buf_init(&bytes, OUTLINE_LEN_MAX);
		if (!outline_build(view_str(shapes[i]), &bytes))
			fail_msg("shape %zu has no outline", i);
		assert_int_equal(outline_open(buf_view(&bytes), &o), FAIL_NONE);
		assert_same_summary(view_str(shapes[i]), &o);
		buf_finish(&bytes);
	}
}

/* Serves the objects of one message, except for the piece of `withheld` bytes. */
struct shelf {
	struct source source;
	struct parts *parts;
	size_t withheld;
};

static enum fail read_shelf(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			    struct failure *why)
{
	const struct shelf *shelf = (struct shelf *)s;

	*type = oid_equal(id, &shelf->parts->id) ? OBJECT_TREE : OBJECT_BLOB;
	if (*type == OBJECT_TREE) {
		buf_put(out, buf_view(&shelf->parts->tree));
		return FAIL_NONE;
	}
	for (size_t i = 0; i < shelf->parts->n; i++) {
		const struct blob *piece = shelf->parts->pieces[i];

		if (oid_equal(id, &piece->id) && piece->len != shelf->withheld) {
			buf_put(out, view_of(piece->at, piece->len));
			return FAIL_NONE;
		}
	}
	return fail_with(why, FAIL_LATER, "withheld");
}

static void put_base64_part(struct buf *message, const char *type, size_t size)
{
	char line[57];

	memset(line, 'x', sizeof(line));
	buf_printf(message, "--b\r\nContent-Type: %s\r\nContent-Transfer-Encoding: base64\r\n\r\n", type);
	for (size_t done = 0; done < size; done += sizeof(line)) {
		buf_base64(message, view_sub(view_of((const uint8_t *)line, sizeof(line)), 0, size - done));
		buf_puts(message, "\r\n");
	}
}

static void an_outline_needs_the_text_but_not_the_attachment(void **state)
{
	const size_t text_size = 70000, file_size = 100000;
	struct shelf shelf = { .source.read = read_shelf, .withheld = file_size };
	struct buf message, expected, produced;

	(void)state;
	buf_init(&message, OBJECT_LEN_MAX);
	buf_init(&expected, OUTLINE_LEN_MAX);
	buf_init(&produced, OBJECT_LEN_MAX);
	buf_puts(&message, MIXED);
	put_base64_part(&message, "text/plain", text_size);
	put_base64_part(&message, "application/pdf", file_size);
	buf_puts(&message, "--b--\r\n");
	shelf.parts = pieces_cut(buf_view(&message));
	assert_true(outline_build(buf_view(&message), &expected));
	assert_in_range(expected.len, 1, 600);

	assert_int_equal(outline_produce(&shelf.source, &shelf.parts->id, &produced, NULL), FAIL_NONE);
	assert_true(view_equal(buf_view(&produced), buf_view(&expected)));

	shelf.withheld = text_size;
	buf_clear(&produced);
	assert_int_equal(excerpt_read(&shelf.source, &shelf.parts->id, &produced, NULL), FAIL_LATER);
	assert_int_equal(produced.len, 0);
	parts_unref(&shelf.parts);
	buf_finish(&produced);
	buf_finish(&expected);
	buf_finish(&message);
}

static void remove_cache(const char *folder)
{
	static const char *const files[] = { "records", "data.mdb", "lock.mdb", "mark" };
	char path[128];

	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		(void)snprintf(path, sizeof(path), "%s/%s", folder, files[i]);
		assert_int_equal(unlink(path), 0);
	}
	assert_int_equal(rmdir(folder), 0);
}

static void only_sound_outlines_are_kept_until_they_are_erased(void **state)
{
	const struct received_outline received[] = {
		{ { { 1 } },
		  VIEW("\1\0\1\0\2"
		       "\0\0\0\2\0\0\0\4\0\0\0\1\0\0\0\4"
		       "hi"
		       "\r\n") },
		{ { { 2 } }, VIEW("\2\0\0\0\0\r\n") },     /* another version */
		{ { { 3 } }, VIEW("\1\0\1\0\0\r\n") },     /* cut short */
		{ { { 4 } }, VIEW("\1\0\0\0\2\r\n\r\n") }, /* a preview of two lines */
		{ { { 5 } },
		  VIEW("\1\0\1\0\0"
		       "\0\0\0\1\0\0\0\4\0\0\0\1\0\0\0\4"
		       "\r\n") }, /* a gap in the header */
		{ { { 6 } },
		  VIEW("\1\0\1\0\0"
		       "\0\0\0\2\377\0\0\0\0\0\0\1\0\0\0\4"
		       "\r\n") }, /* 4 GB */
	};
	const size_t n = sizeof(received) / sizeof(*received);
	char folder[] = "/tmp/posthorn-outline.XXXXXX";
	struct summary_cache *cache = summary_cache_open(mkdtemp(folder));
	struct summarizer *summarizer = summarizer_create(cache);

	(void)state;
	assert_int_equal(outline_keep(summarizer, received, n, NULL), FAIL_REFUSED);
	for (size_t i = 0; i < n; i++)
		assert_int_equal(outline_is_kept(cache, &received[i].id), i == 0);
	assert_int_equal(summary_cache_erase(cache, &received[0].id, 1, NULL), FAIL_NONE);
	assert_false(outline_is_kept(cache, &received[0].id));
	summarizer_destroy(&summarizer);
	summary_cache_close(&cache);
	remove_cache(folder);
}

static void a_sealed_message_has_entries_of_its_own(void **state)
{
	const struct age_key secret = { { 1 } }, public = age_public(&secret);
	const struct message plain = { .blob = { { 1 } } };
	const struct message sealed = { .blob = plain.blob, .parts = { { 2 } }, .key = seal_key_id_of(&public) };
	char folder[] = "/tmp/posthorn-outline.XXXXXX";
	struct summary_cache *cache = summary_cache_open(mkdtemp(folder));
	struct summary_entry e = { .outline = VIEW("seven hidden foxes") };
	const struct cache_address of_plain = cache_address_of(&plain, NULL), locked = cache_address_of(&sealed, NULL);
	struct seal_keys *keys = seal_keys_create();
	struct cache_address opened;
	struct arena boxes;
	struct buf got;

	(void)state;
	arena_init(&boxes);
	buf_init(&got, SIZE_MAX);
	seal_keys_add(keys, &secret);
	opened = cache_address_of(&sealed, keys);
	assert_false(cache_address_prepare(&locked, &e, &boxes));
	assert_true(cache_address_prepare(&opened, &e, &boxes));
	assert_null(memmem(e.outline.at, e.outline.len, "foxes", 5));
	e.texts = e.outline;
	assert_int_equal(summary_cache_put(cache, &e, 1, NULL), FAIL_NONE);
	assert_false(cache_address_copy(&of_plain, cache, CACHED_OUTLINE, &got));
	assert_false(cache_address_copy(&locked, cache, CACHED_OUTLINE, &got));
	assert_false(cache_address_copy(&opened, cache, CACHED_TEXTS, &got));
	assert_true(cache_address_copy(&opened, cache, CACHED_OUTLINE, &got));
	assert_true(view_equal(buf_view(&got), VIEW("seven hidden foxes")));
	seal_keys_unref(&keys);
	buf_finish(&got);
	arena_finish(&boxes);
	summary_cache_close(&cache);
	remove_cache(folder);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_shape_of_message_has_an_outline),
		cmocka_unit_test(an_outline_needs_the_text_but_not_the_attachment),
		cmocka_unit_test(only_sound_outlines_are_kept_until_they_are_erased),
		cmocka_unit_test(a_sealed_message_has_entries_of_its_own),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
