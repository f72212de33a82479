/* Sieve tests and loops over MIME parts (RFC 5703). */
#include "tests/unit/sieve_help.h"

#include "tests/unit/unit.h"

#include "mime/mime.h"

#include "lib/base/banned.h"

static const char nested[] = "From: a@example.com\n"
			     "To: me@example.org\n"
			     "Subject: hello hello\n"
			     "X-Obj: one/two (c); a=b\n"
			     "Content-Type: multipart/mixed; boundary=b\n\n"
			     "pre\n"
			     "--b\n\n"
			     "grüße aus Ulm\n"
			     "--b\n"
			     "Content-Type: Text/HTML; charset=utf-8\n\n"
			     "<p>hi <b>there</b></p>\n"
			     "--b\n"
			     "Content-Type: application/pdf; name=\"=?utf-8?q?=C3=BC.pdf?=\"\n"
			     "Content-Disposition: attachment; filename*=utf-8''%C3%BC.pdf\n"
			     "Content-Transfer-Encoding: base64\n\n"
			     "YWJj\n"
			     "--b\n"
			     "Content-Type: message/rfc822\n\n"
			     "Subject: inner\n"
			     "X-Owner: kim@example.net\n"
			     "Content-Type: text/x-in\n\n"
			     "in\n"
			     "--b--\n";

static void assert_on_parts(const char *commands, const char *outcome)
{
	struct sieve_trial t;
	char script[1000];

	sieve_trial_init(&t);
	t.in.message = view_str(nested);
	(void)snprintf(script, sizeof(script),
		       "require [\"mime\", \"foreverypart\", \"extracttext\", \"variables\", \"fileinto\"]; %s",
		       commands);
	assert_string_equal(sieve_try(&t, script), outcome);
	sieve_trial_finish(&t);
}

static void the_headers_of_parts_are_tested(void **state)
{
	(void)state;
	assert_test(nested, "header :mime :type \"content-type\" \"multipart\"", true);
	assert_test(nested, "header :mime :subtype \"content-type\" \"pdf\"", false);
	assert_test(nested, "header :mime :anychild :subtype \"content-type\" \"pdf\"", true);
	assert_test(nested, "header :mime :anychild :contenttype \"content-type\" \"text/html\"", true);
	assert_test(nested, "header :mime :anychild :contenttype \"content-disposition\" \"attachment\"", true);
	assert_test(nested, "header :mime :type \"x-obj\" \"\"", true);
	assert_test(nested, "header :mime :anychild :param \"filename\" \"content-disposition\" \"ü.pdf\"", true);
	assert_test(nested, "header :mime :anychild :param [\"x\", \"NAME\"] \"content-type\" \"ü.pdf\"", true);
	assert_test(nested, "header :mime :anychild :count \"eq\" \"content-type\" \"5\"", true);
	assert_test(nested, "address :mime :anychild :domain \"x-owner\" \"example.net\"", true);
	assert_test(nested, "exists :mime :anychild [\"subject\", \"x-owner\"]", true);
	assert_test(nested, "exists :mime :anychild [\"from\", \"x-owner\"]", false);
}

static void loops_visit_parts_depth_first(void **state)
{
	(void)state;
	assert_on_parts("foreverypart { extracttext :first 5 :upperfirst \"t\"; set \"a\" \"${a}|${t}\"; }"
			"fileinto \"${a}\";",
			"file ||Grüße|Hi th|Abc||In");
	assert_on_parts("foreverypart { set \"a\" \"${a}(\"; foreverypart { set \"a\" \"${a}x\"; } }"
			"fileinto \"${a}\";",
			"file (xxxxx((((x(");
	assert_on_parts("foreverypart :name \"o\" { foreverypart { set \"a\" \"${a}x\"; break :name \"o\"; } }"
			"fileinto \"${a}\";",
			"file x");
	assert_on_parts("foreverypart { foreverypart { set \"a\" \"${a}x\"; break; } } fileinto \"${a}\";", "file xx");
	assert_on_parts("foreverypart { if header \"subject\" \"inner\" { discard; } }", "keep");
	assert_on_parts("foreverypart { if header :mime \"subject\" \"inner\" { stop; } } discard;", "keep");
}

static void misplaced_words_are_refused(void **state)
{
	(void)state;
	assert_on_parts("foreverypart { } break;", "line 1: \"break\" must be inside \"foreverypart\"");
	assert_on_parts("extracttext \"a\";", "line 1: \"extracttext\" must be inside \"foreverypart\"");
	assert_on_parts("foreverypart { break :name \"o\"; }", "line 1: no enclosing loop has this :name");
	assert_on_parts("if exists :anychild \"a\" { }",
			"line 1: :anychild, :type, :subtype, :contenttype and :param require :mime");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_headers_of_parts_are_tested),
		cmocka_unit_test(loops_visit_parts_depth_first),
		cmocka_unit_test(misplaced_words_are_refused),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
