/* Sieve error messages, and the messages that a script generates. */
#include "tests/unit/sieve_help.h"

#include "tests/unit/unit.h"

#include "lib/base/limits.h"
#include "mime/mime.h"

#include "lib/base/banned.h"

static void a_fault_has_its_line_and_a_remedy(void **state)
{
	static const char *const faults[][2] = {
		{ "keep;\nfileinto \"Work\";",
		  "line 2: fileinto needs this at the top of the script: require \"fileinto\";" },
		{ "if header :regex \"a\" \"b\" { }",
		  "line 1: :regex needs this at the top of the script: require \"regex\";" },
		{ "\n\nfoo;", "line 3: unknown command \"foo\"" },
		{ "if foo { }", "line 1: unknown test \"foo\"" },
		{ "if keep { }", "line 1: \"keep\" is not a test; example: keep;" },
		{ "keep", "line 1: expected ; after \"keep\" and its arguments" },
		{ "if true { keep;", "line 1: the { after \"if\" has no matching }" },
		{ "keep; }", "line 1: unmatched }" },
		{ "else { }", "line 1: \"else\" must directly follow the } of an \"if\"" },
		{ "keep; require \"fileinto\";", "line 1: \"require\" must precede all other commands" },
		{ "require \"magic\";", "line 1: unsupported extension \"magic\"" },
		{ "redirect;", "line 1: invalid arguments for \"redirect\"; example: redirect \"ida@example.org\";" },
		{ "redirect [\"a@example.org\", \"b@example.org\"];",
		  "line 1: expected a string, not a string list: redirect \"ida@example.org\";" },
		{ "redirect \"nobody\";", "line 1: invalid address: \"nobody\"" },
		{ "if size 10 { }", "line 1: \"size\" needs :over or :under: size :over 10M" },
		{ "if size :over 10X { }", "line 1: invalid or too large number; K, M or G may follow the digits" },
		{ "if header :is :contains \"a\" \"b\" { }", "line 1: :contains conflicts with another tag" },
		{ "redirect \"a@example.org;\n", "line 1: unterminated quoted string" },
		{ "/* ", "line 1: unterminated comment" },
		{ "require \"regex\";\nif header :regex \"a\" \"(b\" { }",
		  "line 2: invalid regular expression: a ) is missing" },
		{ "require \"variables\"; set \"1\" \"a\";",
		  "line 1: \"1\" is not a valid variable name; use letters, digits and _" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(faults) / sizeof(*faults); i++)
		assert_outcome(faults[i][0], faults[i][1]);
}

static void strings_are_read_as_they_are_meant(void **state)
{
	(void)state;
	assert_outcome("\xef\xbb\xbfREQUIRE \"fileinto\";\r\nFileInto \"a\\\"b\\\\c\\d\";", "file a\"b\\cd");
	assert_outcome("require \"reject\"; reject text: # why\n.one\n..two\n.\n;", "reject .one\r\n.two\r\n");
	assert_outcome("require \"reject\"; reject text:\r\none\r\n.\r\n;", "reject one\r\n");
	assert_outcome("require \"reject\"; reject \"one\ntwo\";", "reject one\r\ntwo");
}

static void invalid_bytes_are_windows_1252_but_nul_is_refused(void **state)
{
	struct failure why;

	(void)state;
	assert_outcome("require \"fileinto\"; /* f\xfcr \x81 */ fileinto \"Köln \x80\"; # \xe4", "file Köln €");
	assert_int_equal(sieve_check(VIEW("# \0"), &why), FAIL_REFUSED);
	assert_string_equal(why.text, "line 1: the script must be UTF-8 text");
}

static void an_action_without_a_destination_stops_no_other(void **state)
{
	(void)state;
	assert_outcome("require \"fileinto\"; fileinto \"\"; fileinto \"Work\";", "keep, file Work");
	assert_outcome("require [\"enotify\", \"fileinto\"]; notify \"mailto:\"; fileinto \"Work\";", "file Work");
	assert_test(ordinary_message, "valid_notify_method \"mailto:\"", true);
}

static void an_expression_may_list_a_thousand_words(void **state)
{
	struct buf test;

	(void)state;
	buf_init(&test, SIZE_MAX);
	buf_puts(&test, "header :regex \"subject\" \"^(first");
	for (unsigned i = 0; i < 1000; i++)
		buf_printf(&test, "|word%u", i);
	buf_puts(&test, ")!\"");
	buf_putc(&test, '\0');
	assert_test("Subject: word500!\n\n", (const char *)test.at, true);
	assert_test("Subject: word1000!\n\n", (const char *)test.at, false);
	buf_finish(&test);
}

static void lines_may_end_in_cr(void **state)
{
	(void)state;
	assert_outcome("# sorting\rrequire \"fileinto\";\r# work\rfileinto \"Work\";\r", "file Work");
	assert_outcome("require \"reject\"; reject text: # why\r..one\r\rtwo\r.\r;", "reject .one\r\n\r\ntwo\r\n");
	assert_outcome("require \"reject\"; reject text:\r\r\none\r\r\n.\r\r\n;", "reject one\r\n");
	assert_outcome("require \"reject\"; reject \"one\rtwo\";", "reject one\r\ntwo");
	assert_outcome("# one\r\r\n# two\r\n\rfoo;", "line 4: unknown command \"foo\"");
}

static void sizes_and_depths_are_bounded(void **state)
{
	struct buf script;
	struct failure why;

	(void)state;
	buf_init(&script, SIZE_MAX);
	buf_puts(&script, "if");
	for (unsigned i = 0; i < 1000; i++)
		buf_puts(&script, " not");
	assert_int_equal(sieve_check(buf_view(&script), &why), FAIL_REFUSED);
	assert_string_equal(why.text, "line 1: blocks and tests are nested more than 32 deep");
	buf_clear(&script);
	for (unsigned i = 0; i < 110000; i++)
		buf_puts(&script, "if true { ");
	assert_int_equal(sieve_check(buf_view(&script), &why), FAIL_REFUSED);
	assert_string_equal(why.text, "line 1: the script is larger than the limit of 1 MiB");
	buf_clear(&script);
	buf_puts(&script, "require \"regex\"; if header :regex \"a\" \"((((a{99}){99}){99}){99})\" { }");
	assert_int_equal(sieve_check(buf_view(&script), &why), FAIL_REFUSED);
	assert_string_equal(why.text, "line 1: the regular expression is too large");
	buf_clear(&script);
	buf_puts(&script, "require \"regex\";");
	for (unsigned i = 0; i < 1000; i++)
		buf_puts(&script, "if header :regex \"a\" \"a{16000}\" { }");
	assert_int_equal(sieve_check(buf_view(&script), &why), FAIL_REFUSED);
	assert_string_equal(why.text, "line 1: the script needs more than 48 MiB of memory");
	buf_finish(&script);
}

/* The message that the first action sends. */
static const char *composed(struct sieve_trial *t)
{
	buf_clear(&t->text);
	sieve_compose(t->outcome.actions, &t->in, VIEW("<new@example.org>"), &t->text);
	buf_putc(&t->text, '\0');
	return (const char *)t->text.at;
}

static void people_get_an_answer(void **state)
{
	struct sieve_trial t;

	(void)state;
	sieve_trial_init(&t);
	assert_string_equal(sieve_try(&t, "require \"vacation\"; vacation :days 3 \"Back on Monday.\nIda\";"),
			    "vacation, keep");
	assert_int_equal(t.outcome.actions->seconds, 3 * 86400);
	assert_string_equal(composed(&t), "Auto-Submitted: auto-replied\r\n"
					  "Precedence: bulk\r\n"
					  "Date: Thu, 24 Dec 2026 08:00:00 +0000\r\n"
					  "From: me@example.org\r\n"
					  "To: ida@example.com\r\n"
					  "Subject: Auto: Invoice 42\r\n"
					  "Message-ID: <new@example.org>\r\n"
					  "In-Reply-To: <one@example.com>\r\n"
					  "References: <one@example.com>\r\n"
					  "MIME-Version: 1.0\r\n"
					  "Content-Type: text/plain; charset=us-ascii\r\n"
					  "\r\n"
					  "Back on Monday.\r\nIda");
	(void)sieve_try(
		&t,
		"require \"vacation\"; vacation :subject \"Gr\u00fc\u00dfe\" :from \"M\u00fcller <info@example.org>\" \"\u00fc=\";");
	assert_non_null(strstr(composed(&t), "From: =?utf-8?B?TcO8bGxlcg==?=\r\n <info@example.org>\r\n"));
	assert_non_null(strstr(composed(&t), "Subject: =?utf-8?B?R3LDvMOfZQ==?=\r\n"));
	assert_non_null(strstr(composed(&t), "Content-Transfer-Encoding: quoted-printable\r\n\r\n=C3=BC=3D"));
	t.in.message = VIEW("To: me@example.org\nMessage-ID: <a\0b@example.com>\n\n"); /* which no header may repeat */
	(void)sieve_try(&t, "require \"vacation\"; vacation \"away\";");
	assert_null(strstr(composed(&t), "In-Reply-To"));
	assert_non_null(strstr(composed(&t), "\r\n\r\naway"));
	sieve_trial_finish(&t);
}

static void machines_and_lists_get_none(void **state)
{
	static const char *const headers[] = {
		"To: me@example.org\nAuto-Submitted: auto-generated\n\n",
		"To: me@example.org\nList-Id: <a.example.org>\n\n",
		"To: me@example.org\nPrecedence: bulk\n\n",
		"To: somebody@example.org\n\n",
	};
	static const struct view senders[] = { { NULL, 0 },
					       { (const uint8_t *)"MAILER-DAEMON@example.com", 25 },
					       { (const uint8_t *)"news-request@example.com", 24 },
					       { (const uint8_t *)"info@example.org", 16 } };
	static const char script[] = "require \"vacation\"; vacation \"away\";";
	struct sieve_trial t;

	(void)state;
	sieve_trial_init(&t);
	for (size_t i = 0; i < 4; i++) {
		t.in.message = view_str(headers[i]);
		assert_string_equal(sieve_try(&t, script), "keep");
	}
	t.in.message = VIEW("To: INFO@example.org\nAuto-Submitted: no\n\n");
	assert_string_equal(sieve_try(&t, script), "vacation, keep");
	t.in.message = VIEW("To: INFO@example.org\nAuto-Submitted: No (typed; by hand)\n\n");
	assert_string_equal(sieve_try(&t, script), "vacation, keep");
	for (size_t i = 0; i < 4; i++) {
		t.in.from = senders[i];
		assert_string_equal(sieve_try(&t, script), "keep");
	}
	sieve_trial_finish(&t);
}

/* RFC 5230 4.2: a different variable value does not make a new vacation response. */
static void answers_are_the_same_by_what_the_script_says(void **state)
{
	static const char script[] = "require [\"vacation\", \"variables\"]; if header :matches \"subject\" \"*\" {\n"
				     "vacation :subject \"Re: ${1}\" \"away\"; }";
	struct sieve_trial t, other;

	(void)state;
	sieve_trial_init(&t);
	sieve_trial_init(&other);
	other.in.message = VIEW("To: me@example.org\nSubject: other\n\n");
	(void)sieve_try(&t, script);
	(void)sieve_try(&other, script);
	assert_false(view_equal(t.outcome.actions->subject, other.outcome.actions->subject));
	assert_true(view_equal(t.outcome.actions->handle, other.outcome.actions->handle));
	(void)sieve_try(&other, "require \"vacation\"; vacation \"away\";");
	assert_false(view_equal(t.outcome.actions->handle, other.outcome.actions->handle));
	sieve_trial_finish(&other);
	sieve_trial_finish(&t);
}

static void others_are_told(void **state)
{
	struct sieve_trial t;

	(void)state;
	sieve_trial_init(&t);
	assert_string_equal(sieve_try(&t,
				      "require \"enotify\"; notify :message \"Mail\"\n"
				      "\"mailto:a@example.net?to=b@example.net&body=x%0Ay&x-a=1&from=c@example.net\";"),
			    "notify a@example.net, b@example.net, keep");
	assert_non_null(strstr(composed(&t), "Auto-Submitted: auto-notified; owner-email=\"me@example.org\"\r\n"));
	assert_non_null(strstr(composed(&t), "\r\nTo: a@example.net, b@example.net\r\nSubject: Mail\r\n"));
	assert_non_null(strstr(composed(&t), "\r\nx-a: 1\r\nMIME-Version"));
	assert_non_null(strstr(composed(&t), "\r\n\r\nx\r\ny"));
	assert_null(strstr(composed(&t), "c@example.net"));
	t.in.message = VIEW("Auto-Submitted: auto-notified\n\n");
	assert_string_equal(sieve_try(&t, "require \"enotify\"; notify \"mailto:a@example.net\";"), "keep");
	sieve_trial_finish(&t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_fault_has_its_line_and_a_remedy),
		cmocka_unit_test(strings_are_read_as_they_are_meant),
		cmocka_unit_test(invalid_bytes_are_windows_1252_but_nul_is_refused),
		cmocka_unit_test(an_action_without_a_destination_stops_no_other),
		cmocka_unit_test(an_expression_may_list_a_thousand_words),
		cmocka_unit_test(lines_may_end_in_cr),
		cmocka_unit_test(sizes_and_depths_are_bounded),
		cmocka_unit_test(people_get_an_answer),
		cmocka_unit_test(machines_and_lists_get_none),
		cmocka_unit_test(answers_are_the_same_by_what_the_script_says),
		cmocka_unit_test(others_are_told),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
