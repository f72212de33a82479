/* Files as editors and spreadsheets save them. */
#include "tests/unit/unit.h"

#include "lib/base/text.h"

#include "lib/base/banned.h"

/* `wanted` NULL: the file is refused. */
static void assert_decodes(struct view file, enum text_legacy legacy, const char *wanted)
{
	struct buf text;

	buf_init(&text, file.len);
	buf_put(&text, file);
	assert_int_equal(text_decode(&text, legacy, NULL), wanted ? FAIL_NONE : FAIL_REFUSED);
	if (wanted && !view_equal(buf_view(&text), view_str(wanted)))
		fail_msg("%.*s is not %s", VIEW_FMT(buf_view(&text)), wanted);
	buf_finish(&text);
}

static void a_short_file_is_read_in_each_encoding(void **)
{
	const struct view files[] = {
		VIEW("Zoë\n"),
		VIEW("\xef\xbb\xbfZoë\r\n"),
		VIEW("Zo\xeb\r"),
		VIEW("Z\0o\0\xeb\0\n\0"),
		VIEW("\0Z\0o\0\xeb\0\n"),
		VIEW("\xff\xfeZ\0o\0\xeb\0\r\0\n\0"),
		VIEW("\xfe\xff\0Z\0o\0\xeb\0\n"),
	};

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		for (enum text_legacy legacy = TEXT_BY_CHARACTER; legacy <= TEXT_AS_A_WHOLE; legacy++)
			assert_decodes(files[i], legacy, "Zoë\n");
}

static void the_caller_chooses_how_much_is_windows_1252(void **)
{
	const struct view mixed = VIEW("ö\nö \x80");

	assert_decodes(mixed, TEXT_KEEP_BYTES, "ö\nö \x80");
	assert_decodes(mixed, TEXT_BY_CHARACTER, "ö\nö €");
	assert_decodes(mixed, TEXT_BY_LINE, "ö\nÃ¶ €");
	assert_decodes(mixed, TEXT_AS_A_WHOLE, "Ã¶\nÃ¶ €");
	assert_decodes(VIEW("JOS\xc9\x92S\nZo\xeb"), TEXT_AS_A_WHOLE, "JOSÉ’S\nZoë"); /* line 1 is valid UTF-8 */
}

static void other_files_are_refused(void **)
{
	assert_decodes(VIEW("PK\3\4\0\0"), TEXT_BY_LINE, NULL);
	assert_decodes(VIEW("{\\rtf1 a}"), TEXT_BY_LINE, NULL);
	assert_decodes(VIEW("M\x81ller"), TEXT_AS_A_WHOLE, NULL); /* code page 850 */
	assert_decodes(VIEW("a\0z"), TEXT_KEEP_BYTES, NULL);
	assert_decodes(VIEW("a\0\x3d\xd8z\0"), TEXT_KEEP_BYTES, NULL);
	assert_decodes(VIEW("a\0\x3d\xd8"), TEXT_KEEP_BYTES, NULL);
}

static void utf16_can_be_cut_anywhere(void **)
{
	struct buf file, wanted, text;

	buf_init(&file, SIZE_MAX);
	buf_init(&wanted, SIZE_MAX);
	buf_init(&text, SIZE_MAX);
	for (unsigned i = 0; i < 600; i++) {
		buf_put(&file, VIEW("a\0\x3d\xd8\x00\xde"));
		buf_puts(&wanted, "a😀");
	}
	for (size_t cut = 0; cut <= file.len; cut++) {
		struct view rest = view_sub(buf_view(&file), 0, cut);

		buf_clear(&text);
		assert_true(text_put_utf16(&rest, TEXT_UTF16_LE, &text));
		rest = view_from(buf_view(&file), cut - rest.len);
		assert_true(text_put_utf16(&rest, TEXT_UTF16_LE, &text));
		assert_true(view_equal(buf_view(&text), buf_view(&wanted)));
	}
	buf_finish(&text);
	buf_finish(&wanted);
	buf_finish(&file);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_short_file_is_read_in_each_encoding),
		cmocka_unit_test(the_caller_chooses_how_much_is_windows_1252),
		cmocka_unit_test(other_files_are_refused),
		cmocka_unit_test(utf16_can_be_cut_anywhere),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
