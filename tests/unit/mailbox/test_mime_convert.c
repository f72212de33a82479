/* tests/unit/mailbox/test_mime_convert.c - the exact output of conversions, and their limits. */
#include "tests/unit/mime_help.h"

#include "lib/base/limits.h"
#include "mime/convert.h"

#include "lib/base/banned.h"

#define VERSION  "MIME-Version: 1.0\r\n"
#define QUOTED   "Content-Transfer-Encoding: quoted-printable\r\n"
#define BASE64   "Content-Transfer-Encoding: base64\r\n"
#define BINARY   "Content-Transfer-Encoding: binary\r\n"
#define EIGHT    "Content-Transfer-Encoding: 8bit\r\n"
#define SEVEN    "Content-Transfer-Encoding: 7bit\r\n"
#define TEXT     "Content-Type: text/plain; charset=utf-8\r\n"
#define MULTI(t) "Content-Type: multipart/" t "; boundary=" t "\r\n"

static void assert_converts(enum mime_transport transport, struct view message, const char *expected)
{
	struct failure why;
	struct buf out;

	buf_init(&out, SIZE_MAX);
	assert_int_equal(mime_convert(message, transport, &out, &why), FAIL_NONE);
	assert_view(buf_view(&out), expected);
	buf_finish(&out);
}

static void assert_refused(struct view message, size_t max, const char *reason)
{
	struct failure why;
	struct buf out;

	buf_init(&out, max);
	assert_int_equal(mime_convert(message, MIME_7BIT, &out, &why), FAIL_REFUSED);
	assert_non_null(strstr(why.text, reason));
	buf_finish(&out);
}

static void a_line_may_have_998_bytes(void **state)
{
	struct buf message;

	(void)state;
	buf_init(&message, SIZE_MAX);
	buf_printf(&message, "\r\n%0998d\r\n%0998d", 0, 0);
	assert_false(mime_needs_conversion(buf_view(&message), MIME_7BIT));
	buf_putc(&message, '0');
	assert_true(mime_needs_conversion(buf_view(&message), MIME_8BIT));
	buf_finish(&message);
}

static void line_ends_of_text_become_crlf(void **state)
{
	(void)state;
	assert_converts(MIME_8BIT, VIEW("A: 1\rB: 2\r\r\n\nü\n\rb\r"), "A: 1\r\nB: 2\r\n\r\nü\r\n\r\nb\r\n");
	assert_converts(MIME_8BIT, VIEW("Content-Type: application/json\n\n{\n}\n"),
			"Content-Type: application/json\r\n\r\n{\r\n}\r\n");
	assert_converts(MIME_8BIT, VIEW("Content-Transfer-Encoding: binary\n\na\n"), EIGHT "\r\na\r\n");
}

static void line_ends_in_binary_content_are_data(void **state)
{
	(void)state;
	assert_converts(MIME_8BIT, VIEW(BINARY "\r\na\n"), VERSION BASE64 "\r\nYQo=\r\n");
	assert_converts(MIME_8BIT, VIEW("Content-Type: image/png\n\n\0\r\n\n"),
			"Content-Type: image/png\r\n" VERSION BASE64 "\r\nAA0KCg==\r\n");
	assert_converts(MIME_8BIT, VIEW("Content-Type: text/plain; charset=UTF-16LE\n\n\n\0"),
			"Content-Type: text/plain; charset=UTF-16LE\r\n" VERSION BASE64 "\r\nCgA=\r\n");
}

static void text_without_mime_gets_a_charset(void **state)
{
	(void)state;
	assert_converts(MIME_7BIT, VIEW("A: 1\r\n\r\nso müde \r\n-- \r\nx=y"),
			"A: 1\r\n" VERSION QUOTED TEXT "\r\nso m=C3=BCde=20\r\n=2D-=20\r\nx=3Dy=\r\n");
	assert_converts(MIME_7BIT, VIEW("\r\n\xfc\r\n"),
			VERSION QUOTED "Content-Type: text/plain; charset=unknown-8bit\r\n\r\n=FC\r\n");
	assert_converts(MIME_7BIT, VIEW("Subject: no empty line\r\nso müde\r\n"),
			"Subject: no empty line\r\n" VERSION QUOTED TEXT "\r\nso m=C3=BCde\r\n");
	assert_converts(MIME_7BIT, VIEW(MULTI("mixed") "\r\n--mixed\r\nso müde\r\n--mixed--\r\n"),
			MULTI("mixed") VERSION "\r\n--mixed\r\n" QUOTED TEXT "\r\nso m=C3=BCde\r\n--mixed--\r\n");
}

static void only_leaves_are_encoded(void **state)
{
	(void)state;
	/* clang-format off */
	assert_converts(MIME_7BIT,
			VIEW(MULTI("digest") EIGHT "\r\nVorw\xf6rt\r\n"
			     "--digest\r\n\r\n" TEXT EIGHT "\r\nso müde\r\n"
			     "--digest\r\n" TEXT EIGHT "\r\nawake\r\n"
			     "--digest\r\nContent-Type: message/global\r\n\r\nTo: ü@example.org\r\n"
			     "--digest--\r\n"),
			MULTI("digest") VERSION SEVEN "\r\nVorw?rt\r\n"
			"--digest\r\n\r\n" TEXT VERSION QUOTED "\r\nso m=C3=BCde\r\n"
			"--digest\r\n" TEXT SEVEN "\r\nawake\r\n"
			"--digest\r\nContent-Type: message/global\r\n" QUOTED "\r\nTo: =C3=BC@example.org\r\n"
			"--digest--\r\n");
	/* clang-format on */
}

#define SIGNED "--mixed\r\n" MULTI("signed") "\r\n--signed\r\n" EIGHT "\r\na \r\n--signed\r\n\r\nsig\r\n--signed--\r\n"

static void a_legal_signed_part_keeps_every_byte(void **state)
{
	(void)state;
	assert_converts(MIME_7BIT, VIEW(MULTI("mixed") "\r\n" SIGNED "--mixed\r\n" TEXT "\r\nü\r\n--mixed--\r\n"),
			MULTI("mixed") VERSION "\r\n" SIGNED "--mixed\r\n" TEXT BASE64 "\r\nw7w=\r\n--mixed--\r\n");
}

static void fields_are_encoded_by_their_syntax(void **state)
{
	(void)state;
	assert_converts(MIME_7BIT, VIEW("Subject: ü =?iso-8859-1?q?=FC?=\r\n"), "Subject: =?utf-8?B?w7wgw7w=?=\r\n");
	assert_converts(MIME_7BIT, VIEW("To: ü: \"ü, a\" <a@b>, c@ü.example (ü);\r\n"),
			"To:  =?utf-8?B?w7w=?= : =?utf-8?B?w7wsIGE=?= <a@b>, c@ü.example (=?utf-8?B?w7w=?=) ;\r\n");
	assert_converts(MIME_7BIT, VIEW("Content-Disposition: inline; size=1; filename=\"ü b\"\r\n"),
			"Content-Disposition: inline;\r\n size=\"1\";\r\n filename*=utf-8''%C3%BC%20b\r\n");
}

static void what_is_past_the_limits_is_refused(void **state)
{
	struct buf message;

	(void)state;
	assert_refused(VIEW("\r\nüüüü"), 64, "larger than");
	assert_refused(VIEW("\n\n\n\n\n\n"), 8, "larger than");
	assert_refused(VIEW(MULTI("ü") "\r\n--ü\r\n\r\n--ü--\r\n"), SIZE_MAX, "boundary");
	buf_init(&message, SIZE_MAX);
	buf_puts(&message, MULTI("mixed") "\r\n");
	for (unsigned i = 0; i < MIME_PARTS_MAX; i++)
		buf_puts(&message, "--mixed\r\n\r\nü\r\n");
	assert_refused(buf_view(&message), SIZE_MAX, "parts or more");
	buf_clear(&message);
	for (unsigned i = 0; i < MIME_DEPTH_MAX; i++)
		buf_puts(&message, "Content-Type: message/rfc822\r\n\r\n");
	buf_puts(&message, "\r\nü\r\n");
	assert_refused(buf_view(&message), SIZE_MAX, "nested");
	buf_finish(&message);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_may_have_998_bytes),
		cmocka_unit_test(line_ends_of_text_become_crlf),
		cmocka_unit_test(line_ends_in_binary_content_are_data),
		cmocka_unit_test(text_without_mime_gets_a_charset),
		cmocka_unit_test(only_leaves_are_encoded),
		cmocka_unit_test(a_legal_signed_part_keeps_every_byte),
		cmocka_unit_test(fields_are_encoded_by_their_syntax),
		cmocka_unit_test(what_is_past_the_limits_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
