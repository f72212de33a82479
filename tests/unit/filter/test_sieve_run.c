/* Sieve commands of RFC 5228 and its extensions, and their effect on a message. */
#include "tests/unit/sieve_help.h"

#include "tests/unit/unit.h"

#include "lib/base/limits.h"
#include "mime/mime.h"

#include "lib/base/banned.h"

static void without_a_reason_the_message_is_kept(void **state)
{
	(void)state;
	assert_outcome("", "keep");
	assert_outcome("# nothing\n/* at all */", "keep");
	assert_outcome("if header \"subject\" \"other\" { discard; }", "keep");
	assert_outcome("discard;", "");
	assert_outcome("keep; discard;", "keep");
	assert_outcome("redirect \"a@example.net\";", "redirect a@example.net");
	assert_outcome("redirect \"Ada <a@example.net>\"; redirect \"A@example.net\";", "redirect a@example.net");
	assert_outcome("require \"copy\"; redirect :copy \"a@example.net\";", "redirect a@example.net, keep");
}

static void the_first_branch_that_holds_is_run(void **state)
{
	static const char rest[] =
		"if false { discard; } elsif true { keep; } elsif true { discard; } else { discard; }";

	(void)state;
	assert_outcome(rest, "keep");
	assert_outcome("if false { keep; } else { discard; }", "");
	assert_outcome("if true { stop; } discard;", "keep");
	assert_outcome("if anyof (false, not false) { if allof (true, false) { keep; } else { discard; } }", "");
}

static void mail_is_filed_once_in_each_mailbox(void **state)
{
	(void)state;
	assert_outcome("require \"fileinto\"; fileinto \"Work\"; fileinto \"Work\";", "file Work");
	assert_outcome("require [\"fileinto\", \"copy\"]; fileinto :copy \"Work\";", "file Work, keep");
	assert_outcome("require [\"fileinto\", \"copy\"]; fileinto :copy \"inbox\"; keep;", "file inbox");
	assert_outcome("require [\"fileinto\", \"copy\"]; fileinto :copy \"INBOX\";", "file INBOX");
	assert_outcome("require [\"fileinto\", \"mailbox\"]; fileinto :create \"New/M\u00fcll\";",
		       "file New/M\u00fcll create");
	assert_outcome("require [\"fileinto\", \"special-use\"]; fileinto :specialuse \"\\\\Junk\" \"Spam\";",
		       "file Spam as \\Junk");
	assert_outcome(
		"require [\"mailbox\", \"fileinto\"]; if mailboxexists [\"Work\", \"Spam\"] { fileinto \"Work\"; }",
		"file Work");
	assert_outcome("require \"mailbox\"; if mailboxexists [\"Work\", \"Other\"] { discard; }", "keep");
	assert_outcome("require \"special-use\"; if specialuse_exists \"\\\\Junk\" { discard; }", "");
	assert_outcome("require \"special-use\"; if specialuse_exists \"Work\" \"\\\\Junk\" { discard; }", "keep");
}

static void flags_are_those_that_imap_can_store(void **state)
{
	(void)state;
	assert_outcome(
		"require \"imap4flags\"; setflag \"\\\\seen $Label1 \\\\recent b\u00e4d\"; addflag [\"\\\\SEEN\", \"x\"];",
		"keep \\Seen $Label1 x");
	assert_outcome("require \"imapflags\"; addflag \"a\"; keep;", "keep a");
	assert_outcome("require \"imap4flags\"; addflag \"a b c\"; removeflag \"B\"; keep;", "keep a c");
	assert_outcome("require [\"imap4flags\", \"fileinto\"]; addflag \"a\"; fileinto :flags \"b\" \"Work\"; keep;",
		       "file Work b, keep a");
	assert_outcome(
		"require [\"imap4flags\", \"fileinto\"]; fileinto :flags \"b\" \"Work\"; fileinto :flags \"c\" \"Work\";",
		"file Work c");
	assert_outcome(
		"require [\"imap4flags\", \"variables\"]; addflag \"mine\" \"a b\"; if hasflag \"mine\" \"b x\" { discard; }",
		"");
	assert_outcome("require \"imap4flags\"; addflag \"a\"; if hasflag \"b\" { discard; }", "keep a");
}

static void variables_keep_what_was_matched(void **state)
{
	static const char filed[] = "require [\"variables\", \"fileinto\"];\n"
				    "if header :matches \"subject\" \"* *\" { set :lower \"kind\" \"${1}\"; }\n"
				    "fileinto \"Work/${KIND}/${2}${3}${nothing}\";";

	(void)state;
	assert_outcome(filed, "file Work/invoice/42");
	assert_outcome(
		"require [\"variables\", \"fileinto\"]; set :upperfirst :lower \"a\" \"gRR\"; fileinto \"${a}\";",
		"file Grr");
	assert_outcome("require [\"variables\", \"fileinto\"]; set :length \"a\" \"\u00fc\u00fc\"; fileinto \"${a}\";",
		       "file 2");
	assert_outcome("require [\"variables\", \"fileinto\"]; set :quotewildcard \"a\" \"*?x\"; fileinto \"${a}\";",
		       "file \\*\\?x");
	assert_outcome(
		"require [\"variables\", \"enotify\", \"fileinto\"]; set :encodeurl \"a\" \"a b/\u00fc\"; fileinto \"${a}\";",
		"file a%20b%2F%C3%BC");
	assert_outcome("require \"fileinto\"; fileinto \"${a}\";", "file ${a}");
	assert_outcome(
		"require [\"fileinto\", \"encoded-character\"]; fileinto \"${hex:41 42}${unicode: fc}${hex:zz}\";",
		"file AB\u00fc${hex:zz}");
}

static void a_refusal_goes_with_nothing_else(void **state)
{
	(void)state;
	assert_outcome("require \"reject\"; reject \"no\";", "reject no");
	assert_outcome("require \"ereject\"; ereject \"no\"; stop;", "reject no");
	assert_outcome("require \"reject\"; keep;\nreject \"no\";",
		       "line 2: \"reject\" conflicts with an earlier action, keep");
	assert_outcome("require \"reject\"; reject \"no\";\nkeep;",
		       "line 2: \"keep\" conflicts with the earlier \"reject\", keep");
}

static void a_script_that_fails_leaves_the_message_as_it_was(void **state)
{
	(void)state;
	assert_outcome(
		"require [\"fileinto\", \"variables\", \"editheader\"]; addheader \"X\" \"y\"; fileinto \"Work\";\n"
		"redirect \"${none}\";",
		"line 2: invalid address: \"\", keep");
}

static void a_header_changes_for_what_comes_later(void **state)
{
	struct sieve_trial t;
	const struct sieve_action *a;

	(void)state;
	assert_outcome(
		"require [\"editheader\", \"fileinto\", \"copy\"]; fileinto :copy \"Work\"; addheader \"X-New\" \"1\";\n"
		"if header \"x-new\" \"1\" { fileinto \"Spam\"; }",
		"file Work, file Spam changed");
	sieve_trial_init(&t);
	(void)sieve_try(
		&t,
		"require [\"editheader\", \"index\"]; addheader \"Top\" \"a\nb\"; addheader :last \"End\" \"\u00fc\";\n"
		"deleteheader :index 2 \"x-twice\"; deleteheader \"subject\" \"other\"; deleteheader \"received\";\n"
		"deleteheader :contains \"cc\" \"example\"; deleteheader \"to\"; deleteheader \"from\";\n"
		"deleteheader \"date\"; deleteheader \"message-id\";");
	a = t.outcome.actions;
	assert_string_equal((const char *)t.text.at, "keep changed");
	assert_true(view_equal(a->header, VIEW("Top: a b\r\nSubject: Invoice 42\r\nX-Twice: first\r\n"
					       "End: =?utf-8?B?w7w=?=\r\n\r\n")));
	assert_true(view_equal(view_from(t.in.message, t.outcome.header_len), VIEW("Please pay by Friday.\r\n")));
	sieve_trial_finish(&t);
}

static void an_edited_message_is_no_second_message(void **state)
{
	(void)state;
	assert_outcome("require \"editheader\"; keep; addheader \"X\" \"1\"; keep;", "keep changed");
	assert_outcome(
		"require [\"editheader\", \"fileinto\", \"copy\"]; fileinto :copy \"INBOX\"; addheader \"X\" \"1\";",
		"file INBOX changed");
}

static void another_script_runs_in_its_place(void **state)
{
	static const char both[] =
		"require [\"include\", \"variables\", \"fileinto\"]; global \"to\"; set \"mine\" \"x\";\n"
		"include \"other\"; fileinto \"${to}${mine}\";";
	struct sieve_trial t;

	(void)state;
	sieve_trial_init(&t);
	assert_string_equal(sieve_try(&t, both), "line 2: there is no script \"other\", keep");
	assert_string_equal(sieve_try(&t, "require \"include\"; include :optional \"other\";"), "keep");
	t.included =
		"require [\"include\", \"variables\"]; set \"global.to\" \"Work\"; set \"mine\" \"y\"; return; discard;";
	assert_string_equal(sieve_try(&t, both), "file Workx");
	t.included = "stop;";
	assert_string_equal(sieve_try(&t, both), "keep");
	t.included = "require \"include\";\ninclude \"other\";";
	assert_string_equal(sieve_try(&t, both),
			    "in the script \"other\": line 2: the script \"other\" includes itself, keep");
	t.included = "discard";
	assert_string_equal(sieve_try(&t, both),
			    "line 2: the script \"other\" has an error: line 1: expected ; after \"discard\" "
			    "and its arguments, keep");
	sieve_trial_finish(&t);
}

static void what_came_before_is_remembered_once_delivered(void **state)
{
	struct sieve_trial t;

	(void)state;
	sieve_trial_init(&t);
	assert_string_equal(sieve_try(&t, "require \"duplicate\"; if duplicate { discard; }"), "keep");
	assert_int_equal(t.outcome.n_remember, 1);
	assert_int_equal(t.outcome.remember->seconds, 7 * 86400);
	assert_true(view_equal(t.outcome.remember->id, VIEW("\0<one@example.com>")));
	t.in.message = VIEW("Message-ID: <seen@example.com>\n\n");
	assert_string_equal(sieve_try(&t, "require \"duplicate\"; if duplicate { discard; }"), "");
	assert_int_equal(t.outcome.n_remember, 0);
	assert_string_equal(
		sieve_try(&t, "require \"duplicate\"; if duplicate :handle \"h\" :seconds 60 :last { discard; }"), "");
	assert_int_equal(t.outcome.remember->seconds, 60);
	sieve_trial_finish(&t);
}

static void no_script_runs_for_long(void **state)
{
	struct buf script, message;
	struct sieve_trial t;

	(void)state;
	sieve_trial_init(&t);
	buf_init(&script, SIEVE_SCRIPT_MAX);
	buf_init(&message, 1 << 21);
	buf_puts(&message, "Subject: x\r\n\r\n");
	while (message.len < 1 << 17)
		buf_puts(&message, "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa");
	t.in.message = buf_view(&message);
	buf_puts(&script, "require [\"body\", \"regex\"];\n");
	for (unsigned i = 0; i < 300; i++)
		buf_puts(&script, "if body :matches \"*a*aaaaaaaaaaaaaaaaaaaaaaaaaaaaaab*\" { stop; }\n"
				  "if body :regex \"(a|aa|aaa)*(a*)*b\" { stop; }\n");
	buf_putc(&script, '\0');
	assert_non_null(
		strstr(sieve_try(&t, (const char *)script.at), ": the script takes too long for this message, keep"));
	assert_string_equal(sieve_try(&t, "require [\"body\", \"regex\"]; if body :regex \"(a*)*\\\\1b\" { }"),
			    "line 1: the script takes too long for this message, keep");
	buf_finish(&message);
	buf_finish(&script);
	sieve_trial_finish(&t);
}

static void ihave_guards_unknown_extensions(void **state)
{
	(void)state;
	assert_outcome("require \"ihave\"; if ihave \"fileinto\" { } fileinto \"Work\";", "file Work");
	assert_outcome("require \"ihave\"; if ihave \"magic\" { cast :on 1 [\"x\"] { a; } keep :x; }"
		       "else { discard; }",
		       "");
	assert_outcome("require \"ihave\"; if allof (ihave \"magic\", cursed (a, b), true) { discard; }", "keep");
	assert_outcome("require \"ihave\"; if ihave \"variables\" { discard; }", "keep");
	assert_outcome("require \"ihave\"; if ihave \"magic\" { }\ncast;", "line 2: unknown command \"cast\", keep");
	assert_outcome("require \"ihave\"; if ihave \"magic\" { cast }", "line 1: unknown command \"cast\"");
	assert_outcome("require \"ihave\"; if ihave \"copy\" { cast; }", "line 1: unknown command \"cast\"");
	assert_outcome("require \"ihave\"; discard; error \"no magic\";", "line 1: no magic, keep");
}

static void assert_remark(const char *script, const char *remark)
{
	struct sieve_trial t;

	sieve_trial_init(&t);
	t.in.message = VIEW("Auto-Submitted: auto-generated\n\n");
	assert_string_equal(sieve_try(&t, script), "keep");
	assert_int_equal(t.outcome.n_remarks, 1);
	assert_string_equal(t.outcome.remarks[0], remark);
	sieve_trial_finish(&t);
}

static void an_ignored_command_has_a_reason(void **state)
{
	(void)state;
	assert_remark("require \"vacation\"; vacation \"away\";",
		      "no vacation reply: the message is automated, or from a mailing list");
	assert_remark("require \"enotify\"; notify \"mailto:a@example.net\";",
		      "no notification: the message is automated");
	assert_remark("require \"imap4flags\"; addflag \"a* b*\";", "flag ignored: its name is not valid in IMAP");
	assert_remark("require \"editheader\"; deleteheader \"received\";",
		      "deleteheader ignored: Received and Auto-Submitted are protected");
	assert_remark("require \"date\"; if not currentdate :zone \"CET\" \"year\" \"2026\" { discard; }",
		      ":zone ignored: it must be an offset such as +0200");
	assert_remark("require \"date\"; if currentdate \"week\" \"52\" { discard; }",
		      "a date test is false: its date part is unknown");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(without_a_reason_the_message_is_kept),
		cmocka_unit_test(the_first_branch_that_holds_is_run),
		cmocka_unit_test(mail_is_filed_once_in_each_mailbox),
		cmocka_unit_test(flags_are_those_that_imap_can_store),
		cmocka_unit_test(variables_keep_what_was_matched),
		cmocka_unit_test(a_refusal_goes_with_nothing_else),
		cmocka_unit_test(a_script_that_fails_leaves_the_message_as_it_was),
		cmocka_unit_test(a_header_changes_for_what_comes_later),
		cmocka_unit_test(an_edited_message_is_no_second_message),
		cmocka_unit_test(another_script_runs_in_its_place),
		cmocka_unit_test(what_came_before_is_remembered_once_delivered),
		cmocka_unit_test(no_script_runs_for_long),
		cmocka_unit_test(ihave_guards_unknown_extensions),
		cmocka_unit_test(an_ignored_command_has_a_reason),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
