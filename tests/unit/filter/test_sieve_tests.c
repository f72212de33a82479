/* Sieve tests, each run on a message: what is compared, and how. */
#include "tests/unit/sieve_help.h"

#include "tests/unit/unit.h"

#include "mime/mime.h"

#include "lib/base/banned.h"

struct expected {
	const char *test;
	bool outcome;
};

static void assert_all(const char *message, const struct expected *e, size_t n)
{
	for (size_t i = 0; i < n; i++)
		assert_test(message, e[i].test, e[i].outcome);
}
#define ASSERT_ALL(message, expected) assert_all(message, expected, sizeof(expected) / sizeof(*(expected)))

static void fields_are_compared_as_people_read_them(void **state)
{
	static const char message[] = "Subject: =?utf-8?B?UmVjaG51bmcgZsO8cg==?=\r\n =?utf-8?Q?_M=C3=A4rz?=\r\n"
				      "List:   a\r\n\tb  \r\nEmpty:\r\nA: 1\r\nA: 2\r\nB: 3\r\n\r\n";
	static const struct expected tests[] = {
		{ "header \"subject\" \"rechnung f\u00fcr M\u00e4rz\"", true },
		{ "header \"SUBJECT\" \"rechnung F\u00dcR M\u00e4rz\"", false }, /* i;ascii-casemap knows ASCII only */
		{ "header :comparator \"i;unicode-casemap\" \"subject\" \"rechnung F\u00dcR M\u00c4RZ\"", true },
		{ "header :comparator \"i;octet\" \"subject\" \"rechnung f\u00fcr M\u00e4rz\"", false },
		{ "header \"list\" \"a b\"", true },
		{ "header \"empty\" \"\"", true },
		{ "header :contains \"none\" \"\"", false },
		{ "header :contains \"empty\" \"\"", true },
		{ "header :contains [\"none\", \"subject\"] [\"x\", \"RECH\"]", true },
		{ "header :index 2 \"a\" \"2\"", true },
		{ "header :index 1 :last \"a\" \"2\"", true },
		{ "header :index 3 [\"a\", \"b\"] \"3\"", true },
		{ "header :index 4 [\"a\", \"b\"] \"3\"", false },
		{ "header :count \"eq\" [\"a\", \"b\"] \"3\"", true },
		{ "header :value \"gt\" :comparator \"i;ascii-numeric\" \"b\" \"2\"", true },
		{ "header :value \"lt\" :comparator \"i;ascii-numeric\" \"b\" \"x\"",
		  true }, /* a non-number is greater than any number */
		{ "header :is :comparator \"i;ascii-numeric\" \"b\" \"03 or so\"", true },
		{ "exists [\"a\", \"list\"]", true },
		{ "exists [\"a\", \"none\"]", false },
		{ "header :contains \"subject:\" \"\"", false },
		{ "size :over 1K", false },
		{ "size :under 1K", true },
	};

	(void)state;
	ASSERT_ALL(message, tests);
}

static void wildcards_take_as_little_as_they_can(void **state)
{
	static const struct expected tests[] = {
		{ "string :matches \"frop\" \"f*p\"", true },
		{ "string :matches \"frop\" \"f?p\"", false },
		{ "string :matches \"f\u00fcp\" \"f?p\"", true },
		{ "string :matches :comparator \"i;octet\" \"f\u00fcp\" \"f?p\"", false },
		{ "string :matches \"a*b\" \"a\\\\*b\"", true },
		{ "string :matches \"axb\" \"a\\\\*b\"", false },
		{ "string :matches \"\" \"*\"", true },
		{ "string :matches \"\" \"?\"", false },
		{ "string :matches \"abab\" \"*ab\"", true },
		{ "string :matches \"ababc\" \"*ab\"", false },
		{ "allof (string :matches \"a-b-c\" \"*-*\", string \"${1}|${2}|${0}\" \"a|b-c|a-b-c\")", true },
		{ "allof (string :matches \"one two\" \"??? *\", string \"${4}${3}\" \"twoe\")", true },
		{ "allof (string :matches :comparator \"i;unicode-casemap\" \"x\u00e4Yz\" \"X\u00c4*Z\", string \"${1}\" \"Y\")",
		  true },
		{ "anyof (allof (string :matches \"a\" \"*\", string :matches \"b\" \"x*\"), string \"${1}\" \"a\")",
		  true },
	};

	(void)state;
	ASSERT_ALL(ordinary_message, tests);
}

static void regular_expressions_are_those_of_posix(void **state)
{
	static const struct expected tests[] = {
		{ "string :regex \"Frop\" \"^f.*p$\"", true },
		{ "string :regex \"a.c\" \"^a\\\\.c$\"", true },
		{ "string :regex \"abc\" \"^a\\\\.c$\"", false },
		{ "string :regex \"x42y\" \"[0-9]{2}\"", true },
		{ "string :regex \"x4y2\" \"[0-9]{2}\"", false },
		{ "string :regex \"aaaa\" \"^a{2,3}$\"", false },
		{ "string :regex \"aaaa\" \"^(a{2}){2}$\"", true },
		{ "string :regex \"b\u00fcb\" \"^b[^x]b$\"", true },
		{ "string :regex \"a]b\" \"a[]x]b\"", true },
		{ "string :regex \"one two\" \"\\\\<two\\\\>\"", true },
		{ "string :regex \"onetwo\" \"\\\\btwo\"", false },
		{ "string :regex \"\" \"^(a*)*$\"", true },
		{ "string :regex \"K\" \"[a-z]\"", true },
		{ "string :regex :comparator \"i;octet\" \"K\" \"[a-z]\"", false },
		{ "string :regex \"a-1\" \"^[[:alpha:]]-[[:digit:]]$\"", true },
		{ "allof (string :regex \"key: a b\" \"([a-z]+): *(.*)\", string \"${1}|${2}\" \"key|a b\")", true },
		{ "allof (string :regex \"xabcabcy\" \"(abc|ab)+\", string \"${0}\" \"abcabc\")",
		  true }, /* the longest */
		{ "allof (string :regex \"b\" \"(a)|(b)\", string \"${1}|${2}\" \"|b\")", true },
	};

	(void)state;
	ASSERT_ALL(ordinary_message, tests);
}

static void addresses_are_compared_by_their_parts(void **state)
{
	static const struct expected tests[] = {
		{ "address \"from\" \"ida+work@EXAMPLE.com\"", true },
		{ "address \"from\" \"Ida M.\"", false },
		{ "address :domain [\"to\", \"cc\"] \"example.net\"", true },
		{ "address :localpart \"from\" \"ida+work\"", true },
		{ "address :user \"from\" \"ida\"", true },
		{ "address :detail \"from\" \"work\"", true },
		{ "address :detail :contains \"to\" \"\"", false },
		{ "address :count \"eq\" \"to\" \"2\"", true },
		{ "envelope \"from\" \"ida@example.com\"", true },
		{ "envelope :domain \"to\" \"example.org\"", true },
		{ "envelope \"auth\" \"\"", false },
	};

	(void)state;
	ASSERT_ALL(ordinary_message, tests);
	assert_test("From: \"x\" <x@a.example>, undisclosed:;\n\n", "address :matches \"from\" \"x@*\"", true);
}

static void a_null_sender_is_empty_and_not_counted(void **state)
{
	struct sieve_trial t;

	(void)state;
	sieve_trial_init(&t);
	t.in.from = VIEW("");
	assert_string_equal(sieve_try(&t, "require [\"envelope\", \"relational\", \"fileinto\"];\n"
					  "if envelope \"from\" \"\" { fileinto \"Work\"; }\n"
					  "if envelope :count \"eq\" \"from\" \"0\" { fileinto \"Spam\"; }"),
			    "file Work, file Spam");
	sieve_trial_finish(&t);
}

static void dates_are_told_in_a_time_zone(void **state)
{
	static const struct expected tests[] = {
		{ "date :originalzone \"date\" \"hour\" \"09\"", true },
		{ "date \"date\" \"hour\" \"07\"", true },
		{ "date :zone \"-0130\" \"date\" \"time\" \"05:45:00\"", true },
		{ "date :originalzone \"date\" \"iso8601\" \"2026-12-24T09:15:00+02:00\"", true },
		{ "date :originalzone \"date\" \"std11\" \"Thu, 24 Dec 2026 09:15:00 +0200\"", true },
		{ "date \"date\" \"zone\" \"+0000\"", true },
		{ "date \"date\" \"julian\" \"61398\"", true },
		{ "date \"date\" \"weekday\" \"4\"", true },
		{ "date \"subject\" \"year\" \"2026\"", false },
		{ "date :value \"ge\" \"date\" \"date\" \"2026-12-01\"", true },
		{ "currentdate \"date\" \"2026-12-24\"", true },
		{ "currentdate :zone \"+1000\" \"hour\" \"18\"", true },
	};

	(void)state;
	ASSERT_ALL(ordinary_message, tests);
	assert_test("Received: from a by b;\n\tMon, 1 Feb 2021 23:00:00 -0200\n\n", "date \"received\" \"day\" \"02\"",
		    true);
}

static void texts_of_parts_are_looked_into(void **state)
{
	static const char message[] =
		"Content-Type: multipart/mixed; boundary=b\r\n\r\nbefore\r\n"
		"--b\r\nContent-Type: text/plain; charset=iso-8859-1\r\n"
		"Content-Transfer-Encoding: quoted-printable\r\n\r\nGr=FC=DFe\r\n"
		"--b\r\nContent-Type: application/x-key\r\nContent-Transfer-Encoding: base64\r\n\r\nc2VjcmV0\r\n"
		"--b\r\nContent-Type: message/rfc822\r\n\r\nSubject: inner\r\n\r\ndeep\r\n--b--\r\nafter\r\n";
	static const struct expected tests[] = {
		{ "body :contains \"gr\u00fc\u00dfe\"", true },
		{ "body :contains \"secret\"", false },
		{ "body :content \"application\" :contains \"secret\"", true },
		{ "body :content \"application/x-key\" \"secret\"", true },
		{ "body :content \"application/\" :contains \"\"", false },
		{ "body :content \"message/rfc822\" \"Subject: inner\r\n\"", true },
		{ "body :contains \"deep\"", true },
		{ "body :content \"multipart\" :contains \"before\"", true },
		{ "body :content \"multipart\" :contains \"after\"", true },
		{ "body :content \"multipart\" :contains \"--b\"", false },
		{ "body :raw :contains \"Gr=FC=DFe\"", true },
		{ "body :raw :contains \"boundary\"", false },
		{ "allof (body :matches \"*deep*\", string \"${1}\" \"\")", true },
	};

	(void)state;
	ASSERT_ALL(message, tests);
	assert_test("Subject: x\r\n", "body :contains \"\"", false);
	assert_test("Content-Type: text/html\r\n\r\n<p class=x>Gr&uuml;&szlig;e</p>", "body \"Gr\u00fc\u00dfe\"", true);
	assert_test("Content-Type: text/html\r\n\r\n<p>a</p>", "body :content \"text/html\" :contains \"<p>\"", true);
}

static void filters_and_machines_are_asked(void **state)
{
	static const struct expected tests[] = {
		{ "spamtest :value \"ge\" :comparator \"i;ascii-numeric\" \"5\"", true },
		{ "spamtest :percent \"50\"", true },
		{ "virustest \"0\"", true },
		{ "virustest :count \"eq\" \"0\"", true },
		{ "environment \"host\" \"mx.example.org\"", true },
		{ "environment \"remote-ip\" \"\"", false },
		{ "environment :matches \"name\" \"Post*\"", true },
		{ "valid_notify_method \"mailto:a@example.org?subject=b%20c\"", true },
		{ "valid_notify_method \"xmpp:a@example.org\"", false },
		{ "notify_method_capability \"mailto:a@example.org\" \"online\" \"maybe\"", true },
	};

	(void)state;
	ASSERT_ALL(ordinary_message, tests);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(fields_are_compared_as_people_read_them),
		cmocka_unit_test(wildcards_take_as_little_as_they_can),
		cmocka_unit_test(regular_expressions_are_those_of_posix),
		cmocka_unit_test(addresses_are_compared_by_their_parts),
		cmocka_unit_test(a_null_sender_is_empty_and_not_counted),
		cmocka_unit_test(dates_are_told_in_a_time_zone),
		cmocka_unit_test(texts_of_parts_are_looked_into),
		cmocka_unit_test(filters_and_machines_are_asked),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
