/* mbox files: message boundaries in each dialect, and the metadata that mail clients add. */
#include "mime/date.h"
#include "tests/unit/unit.h"

#include "tests/unit/moving_help.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "import/sources/mbox_separator.h"

#include "lib/base/banned.h"

#define FROM "From ada@example.org Thu Nov 29 22:33:52 2001 +0000\n"

static struct import_source *open_below(struct moving_test *t, const char *name)
{
	struct import_source *source = NULL;
	const char *paths[1];
	struct failure why;
	char path[4096];

	snprintf(path, sizeof(path), "%s/%s", t->path, name);
	paths[0] = path;
	if (import_source_open_mbox(paths, 1, &source, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	return source;
}

static void expect_octets(struct moving_test *t, const char *mbox, const char *wanted)
{
	moving_puts(t, "Sent", mbox);
	moving_expect_octets(t, open_below(t, "Sent"), wanted);
}

/* Keys in these tests are digests, which are irrelevant here and omitted from the output. */
static void expect(struct moving_test *t, const char *name, const char *wanted)
{
	struct import_source *source = open_below(t, name);
	struct import_source_mailbox mailbox;
	struct import_source_message message;

	while (import_source_next_mailbox(source, &mailbox, NULL) == FAIL_NONE) {
		buf_printf(&t->text, "%.*s %u %u%s%.*s\n", VIEW_FMT(mailbox.name), mailbox.uidvalidity, mailbox.uidnext,
			   mailbox.subscribed ? " subscribed " : " ", VIEW_FMT(mailbox.special_use));
		while (import_source_next_message(source, &message, NULL) == FAIL_NONE)
			buf_printf(&t->text, " %u %u %.*s\n", message.uid, message.flags, VIEW_FMT(message.keywords));
	}
	import_source_close(&source);
	buf_putc(&t->text, '\0');
	assert_string_equal((const char *)t->text.at, wanted);
	buf_clear(&t->text);
}

/* Returns the date that is read from a separator with this text after the sender. */
static int64_t separator_date(const char *text)
{
	struct mbox_splitter s = { 0 };
	char line[100];
	int64_t date;

	(void)snprintf(line, sizeof(line), "From a@example.org %s", text);
	(void)mbox_splitter_take(&s, &(struct line){ .text = view_str(line), .begins = true }, &date);
	return date;
}

static void dates_are_read_as_programs_write_them(void **state)
{
	static const struct {
		const char *text;
		int64_t date;
	} good[] = {
		{ "Thu Nov 29 22:33:52 2001 +0000", 1007073232 },
		{ "Thu Nov 29 22:33:52 GMT 2001", 1007073232 },
		{ "Thu, 29 Nov 2001 23:33:52 +0100", 1007073232 },
		{ "29 Nov 2001 17:33:52 EST (New York)", 1007073232 },
		{ "Thu, 29 Nov 01 22:33:52 -0000", 1007073232 },
		{ "Fri Nov 30 2001 09:33:52 GMT+1100", 1007073232 },
		{ "Thu Nov 29 17:33:52 GMT-0500 2001", 1007073232 },
		{ "Thu Nov 29 23:33:52 CET 2001 +0100", 1007073232 },
		{ "Fri Mar  1 00:00 +0000 2024", 1709251200 },
	};
	static const char *const bad[] = {
		"",
		"Thu",
		"Thu Nov 29 2001",
		"Thu Nov 22:33:52 2001",
		"Thu Nov 32 22:33:52 2001",
		"Thu Nov 29 25:33:52 2001",
		"Thu Nov 29 22:33:52 2001 and more",
		"Thu Nov 29 22:33:52 2001 +0000 +0000",
		"Thu on Nov 29 22:33:52 2001",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		if (date_instant_local(view_str(good[i].text)) != good[i].date)
			fail_msg("%s", good[i].text);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		if (separator_date(bad[i]) != INT64_MIN)
			fail_msg("%s is no date", bad[i]);
	assert_int_equal(separator_date(good[0].text), good[0].date);
}

/* Classifies a line in the middle of a file, between `before` and `next`. */
static enum mbox_line judge(const char *before, const char *line, const char *next)
{
	struct mbox_splitter s = { 0 };
	int64_t date;

	assert_int_equal(
		mbox_splitter_take(
			&s, &(struct line){ .text = VIEW("From -"), .begins = true, .next = VIEW("To: b\n") }, &date),
		MBOX_LINE_SEPARATOR);
	for (struct view rest = view_str(before); rest.len > 0;)
		(void)mbox_splitter_take(&s, &(struct line){ .text = view_cut(&rest, '\n'), .begins = true }, &date);
	return mbox_splitter_take(&s, &(struct line){ .text = view_str(line), .begins = true, .next = view_str(next) },
				  &date);
}

static void lines_of_text_are_no_from_lines(void **state)
{
	static const char *const good[] = {
		"From ada@example.org Thu Nov 29 22:33:52 2001",
		"From \"a b\"@example.org  Thu Nov 29 22:33:52 CET 2001",
		"From - Thu Nov 29 22:33:52 2001",
		"From ???@??? Thu Nov 29 22:33:52 2001",
		"From MAILER-DAEMON Thu, 29 Nov 2001 22:33:52 +0100",
		"From ada Thu Nov 29 22:33:52 2001 remote from north",
		"From ",
	};
	static const char *const bad[] = {
		"From now on we meet on Thu Nov 29 2001",
		"From Mon on",
		"From",
		"from - Thu Nov 29 22:33:52 2001",
		">From - Thu Nov 29 22:33:52 2001",
		"From Thu Nov 29 22:33:52 2001 on",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		if (judge("text\n\n", good[i], "To: 1\n") != MBOX_LINE_SEPARATOR)
			fail_msg("%s", good[i]);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		if (judge("text\n\n", bad[i], "To: 1\n") != MBOX_LINE_TEXT)
			fail_msg("%s is text", bad[i]);
}

#define HEADER "From: ada@example.org\nSubject: hello\n\n"

static void separators_need_no_usual_date(void **state)
{
	static const char *const lines[] = {
		"From -",
		"From <>",
		"From ???@???",
		"From MAILER-DAEMON",
		"From ada@example.org",
		"From -4711",
		"From 4711@xxx",
		"From ada@example.org 2001-11-29T22:33:52Z",
		"From Ada Lovelace Do Nov 29 22:33:52 MEZ 2001",
		"From - ada@example.org  Thu Nov 29 2001 22:33:52 GMT+1100",
		"\ufeffFrom - Thu Nov 29 22:33:52 2001",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		if (judge("text\n\n", lines[i], "Subject: hello\n\n") != MBOX_LINE_SEPARATOR ||
		    judge("text\n", lines[i], HEADER) != MBOX_LINE_SEPARATOR)
			fail_msg("%s is a separator", lines[i]);
		if (judge("text\n\n", lines[i], "and more text\n") != MBOX_LINE_TEXT ||
		    judge("text\n\n", lines[i], "Note: this is\nmore text\n") != MBOX_LINE_TEXT ||
		    judge("text\n", lines[i], "Note: hello\n\n") != MBOX_LINE_TEXT)
			fail_msg("%s is text", lines[i]);
	}
	assert_int_equal(judge("text\n\n", "From ada", HEADER), MBOX_LINE_SEPARATOR);
}

static void a_header_behind_text_splits_nothing(void **state)
{
	static const char dated[] = "From ada@example.org Thu Nov 29 22:33:52 2001";
	static const char patch[] = "From 0123456789012345678901234567890123456789 Mon Sep 17 00:00:00 2001";

	(void)state;
	assert_int_equal(judge("text\n\n", "From Paris by train", "Price: 80\n\n"), MBOX_LINE_TEXT);
	assert_int_equal(judge("text\n\n", dated, "Note: text\n\n"), MBOX_LINE_TEXT);
	assert_int_equal(judge("text\n\n", "From 10:00", "To: 12:00\n\n"), MBOX_LINE_TEXT);
	assert_int_equal(judge("text\n\n", "From Monday", "Subject: plans\n\n"), MBOX_LINE_TEXT);
	assert_int_equal(judge("text\n\n", "From the archive", HEADER), MBOX_LINE_DOUBTFUL);
	assert_int_equal(judge("text\n\n", "From ada@example.org:", HEADER), MBOX_LINE_DOUBTFUL);
	assert_int_equal(judge("I got this:\n", dated, HEADER), MBOX_LINE_DOUBTFUL);
	assert_int_equal(judge("text\n\n", patch, HEADER), MBOX_LINE_DOUBTFUL);
	assert_int_equal(judge("--b\nContent-Type: message/rfc822\n\n", dated, HEADER), MBOX_LINE_TEXT);
	assert_int_equal(judge("Content-Type: message/rfc822\n\nTo: b\n\n", dated, HEADER), MBOX_LINE_SEPARATOR);
}

static void an_empty_message_is_none(void **state)
{
	expect_octets(*state, FROM "To: 1\n\none\n\n" FROM FROM "To: 2\n\ntwo\n\n",
		      "To: 1\r\n\r\none\r\nTo: 2\r\n\r\ntwo\r\n");
}

static void the_last_line_of_a_message_may_look_like_a_separator(void **state)
{
	expect_octets(*state, FROM "To: 1\n\none\n\n" FROM "\n" FROM "To: 2\n\n" FROM,
		      "To: 1\r\n\r\none\r\n\r\nFrom ada@example.org Thu Nov 29 22:33:52 2001 +0000\r\n"
		      "To: 2\r\n\r\nFrom ada@example.org Thu Nov 29 22:33:52 2001 +0000\r\n");
}

static void quoted_lines_lose_a_sign(void **state)
{
	struct moving_test *t = *state;

	expect_octets(t, FROM "To: 1\n\n>From me\n>>From you\n> From\nx >From\n\n" FROM "To: 2\n\ntwo\n\n",
		      "To: 1\r\n\r\nFrom me\r\n>From you\r\n> From\r\nx >From\r\nTo: 2\r\n\r\ntwo\r\n");
}

/* mboxcl2, and what Dovecot writes. */
static void a_file_with_plain_lines_is_not_unquoted(void **state)
{
	struct moving_test *t = *state;

	expect_octets(t, FROM "To: 1\n\nFrom now on\n>From then\n\n" FROM "To: 2\n\n>From me\n",
		      "To: 1\r\n\r\nFrom now on\r\n>From then\r\nTo: 2\r\n\r\n>From me\r\n");
}

static void a_length_that_fits_hides_from_lines(void **state)
{
	struct moving_test *t = *state;

	/* 55 bytes: "x\n", a From_ line of 52, "\n" */
	expect_octets(
		t, FROM "Content-Length: 55\nTo: 1\n\nx\n" FROM "\n\n" FROM "To: 2\n\ntwo\n",
		"To: 1\r\n\r\nx\r\nFrom ada@example.org Thu Nov 29 22:33:52 2001 +0000\r\n\r\nTo: 2\r\n\r\ntwo\r\n");
	/* A Content-Length that ends within a line is invalid. */
	expect_octets(t, FROM "Content-Length: 2\nTo: 1\n\n> " FROM "more\n",
		      "To: 1\r\n\r\n> From ada@example.org Thu Nov 29 22:33:52 2001 +0000\r\nmore\r\n");
	expect_octets(t, FROM "Content-Length: 2\nTo: 1\n\nx\r\n" FROM "To: 2\n\n", "To: 1\r\n\r\nx\r\nTo: 2\r\n\r\n");
	/* So is one that ends before a line that begins no message. */
	expect_octets(t, "From \nContent-Length: 2\nTo: 1\n\nx\n\nFrom \nhere\n",
		      "To: 1\r\n\r\nx\r\n\r\nFrom \r\nhere\r\n");
	/* So is one that ends anywhere else. */
	expect_octets(t, FROM "Content-Length: 3\nTo: 1\n\nlonger\n\n" FROM "Content-Length: 3000\nTo: 2\n\ntwo\n",
		      "To: 1\r\n\r\nlonger\r\nTo: 2\r\n\r\ntwo\r\n");
}

static void empty_lines_belong_to_the_message_but_the_last(void **state)
{
	struct moving_test *t = *state;

	expect_octets(t, FROM "To: 1\n\none\n\n\n\n" FROM "To: 2\n\n" FROM "To: 3\n\nthree",
		      "To: 1\r\n\r\none\r\n\r\n\r\nTo: 2\r\n\r\nTo: 3\r\n\r\nthree");
}

static void lines_may_end_with_crlf(void **state)
{
	struct moving_test *t = *state;

	expect_octets(
		t,
		"From - Thu Nov 29 22:33:52 2001\r\nTo: 1\r\nStatus: R\r\n\r\n>From me\r\n\r\nFrom \r\nTo: 2\r\n\r\ntwo\r\n\r\n",
		"To: 1\r\n\r\nFrom me\r\nTo: 2\r\n\r\ntwo\r\n");
}

/* Thunderbird's newer files have no dates. */
static void bare_from_lines_need_a_header_behind_and_an_empty_line_before(void **state)
{
	struct moving_test *t = *state;

	expect_octets(t, "From \nTo: 1\n\nof\nFrom \nTo: text\n\nFrom \nno field\n\nFrom \nTo: 2\n\ntwo\n",
		      "To: 1\r\n\r\nof\r\nFrom \r\nTo: text\r\n\r\nFrom \r\nno field\r\nTo: 2\r\n\r\ntwo\r\n");
}

static void servers_note_flags_keywords_and_uids(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "Work",
		    FROM "X-IMAPbase: 1005683454 0000000012 work $Label1\nX-UID: 3\nStatus: RO\nX-Status: AF\n"
			 "X-Keywords: work  $Label1    \nTo: 1\n\none\n\n" FROM
			 "X-UID: 12\nStatus: O\nX-Status: TD\nTo: 2\n\ntwo\n\n" FROM "To: new\n\nthree\n");
	expect(t, "Work",
	       "Work 1005683454 13 subscribed \n"
	       " 3 11 work $Label1\n"
	       " 12 20 \n"
	       " 0 0 \n");
	moving_expect_octets(t, open_below(t, "Work"),
			     "To: 1\r\n\r\none\r\nTo: 2\r\n\r\ntwo\r\nTo: new\r\n\r\nthree\r\n");
}

/* A message from another server brought its own UID. */
static void uids_that_do_not_fit_are_not_taken(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "Work",
		    FROM "X-IMAPbase: 7 5\nX-UID: 4\nTo: 1\n\none\n\n" FROM "X-UID: 900\nTo: 2\n\ntwo\n\n" FROM
			 "X-UID: 5\nTo: 3\n\nthree\n");
	expect(t, "Work", "Work 7 6 subscribed \n 4 0 \n 0 0 \n 0 0 \n");
	moving_puts(t, "Work", FROM "X-UID: 4\nTo: 1\n\none\n");
	expect(t, "Work", "Work 0 0 subscribed \n 0 0 \n");
}

static void an_internal_message_is_none(void **state)
{
	struct moving_test *t = *state;

	moving_puts(
		t, "Work",
		"From MAILER-DAEMON Thu Nov 29 22:33:52 2001\nSubject: DON'T DELETE THIS MESSAGE -- FOLDER INTERNAL DATA\n"
		"X-IMAP: 1005683454 0000000009\nStatus: RO\n\nThis text is part of the internal format.\n\n" FROM
		"X-UID: 9\nTo: 1\n\none\n");
	expect(t, "Work", "Work 1005683454 10 subscribed \n 9 0 \n");
}

static void thunderbird_notes_flags_and_keeps_what_was_deleted(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "Local Folders/Inbox",
		    "From - Thu Nov 29 22:33:52 2001\nX-Mozilla-Status: 1007\nX-Mozilla-Status2: 00000000\n"
		    "X-Mozilla-Keys: $label1 work     \nTo: 1\n\none\n\n"
		    "From - Thu Nov 29 22:33:52 2001\nX-Mozilla-Status: 0009\nTo: 2\n\ngone\n\n");
	moving_puts(t, "Local Folders/Inbox.msf", "// <!-- <mdb:mork:z v=\"1.4\"/> -->\n");
	moving_puts(t, "Local Folders/Sent", "");
	moving_puts(t, "Local Folders/Sent.msf", "");
	moving_puts(t, "Local Folders/Sent.sbd/2024", "");
	moving_puts(t, "Local Folders/popstate.dat", "");
	expect(t, "Local Folders",
	       "INBOX 0 0 subscribed \n"
	       " 0 11 $Forwarded $label1 work\n"
	       "Sent 0 0 subscribed \\Sent\n"
	       "Sent/2024 0 0 subscribed \n");
	moving_expect_octets(t, open_below(t, "Local Folders"), "To: 1\r\n\r\none\r\n");
}

static void apple_mail_has_a_folder_for_each(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "Export/Work.mbox/mbox", FROM "To: 1\n\none\n");
	moving_puts(t, "Export/Work.mbox/table_of_contents", "x");
	moving_puts(t, "Export/Work/2024.mbox/mbox", "");
	expect(t, "Export", "Work 0 0 subscribed \n 0 0 \nWork/2024 0 0 subscribed \n");
	expect(t, "Export/Work.mbox", "Work 0 0 subscribed \n 0 0 \n");
	expect(t, "Export/Work.mbox/mbox", "Work 0 0 subscribed \n 0 0 \n");
}

static void dovecot_has_folders_of_files(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "mail/inbox", "");
	moving_puts(t, "mail/Work/Entw&APw-rfe", "");
	moving_puts(t, "mail/.imap/inbox/dovecot.index.log", "x");
	moving_puts(t, "mail/.subscriptions", "V\t2\n\nWork\tEntw&APw-rfe\n");
	expect(t, "mail", "INBOX 0 0 \nWork/Entw\xc3\xbcrfe 0 0 subscribed \n");
}

static void what_is_no_mbox_is_said(void **state)
{
	struct moving_test *t = *state;
	struct import_source *source;
	struct import_source_mailbox mailbox;
	struct failure why;

	moving_puts(t, "letter.txt", "Dear all,\n");
	source = open_below(t, "letter.txt");
	assert_int_equal(import_source_next_mailbox(source, &mailbox, &why), FAIL_REFUSED);
	assert_non_null(strstr(why.text, "/letter.txt is not an mbox"));
	assert_int_equal(import_source_next_mailbox(source, &mailbox, &why), FAIL_NOTFOUND);
	import_source_close(&source);
}

/* Keys are stable when earlier messages are deleted and flags change; identical messages have distinct keys. */
static void keys_stay_while_the_file_changes(void **state)
{
	struct moving_test *t = *state;
	char keys[4][40];

	for (unsigned i = 0; i < 2; i++) {
		struct import_source *source;
		struct import_source_mailbox mailbox;
		struct import_source_message message;

		moving_puts(t, "Work",
			    i ? FROM "Status: RO\nTo: 2\n\ntwo\n\n" FROM "To: 2\n\ntwo\n"
			      : FROM "To: 1\n\none\n\n" FROM "To: 2\n\ntwo\n\n" FROM "To: 2\n\ntwo\n");
		source = open_below(t, "Work");
		assert_int_equal(import_source_next_mailbox(source, &mailbox, NULL), FAIL_NONE);
		if (i == 0)
			assert_int_equal(import_source_next_message(source, &message, NULL), FAIL_NONE);
		for (unsigned j = 0; j < 2; j++) {
			assert_int_equal(import_source_next_message(source, &message, NULL), FAIL_NONE);
			snprintf(keys[2 * i + j], sizeof(keys[0]), "%.*s", VIEW_FMT(message.key));
		}
		import_source_close(&source);
	}
	assert_string_equal(keys[0], keys[2]);
	assert_string_equal(keys[1], keys[3]);
	assert_string_not_equal(keys[0], keys[1]);
}

static void a_file_that_is_rewritten_meanwhile_is_noticed(void **state)
{
	struct moving_test *t = *state;
	struct import_source *source;
	struct import_source_mailbox mailbox;
	struct import_source_message message;
	struct failure why;

	moving_puts(t, "Work", FROM "To: 1\n\none\n\n" FROM "To: 2\n\ntwo\n");
	source = open_below(t, "Work");
	assert_int_equal(import_source_next_mailbox(source, &mailbox, NULL), FAIL_NONE);
	assert_int_equal(import_source_next_message(source, &message, NULL), FAIL_NONE);
	assert_int_equal(import_source_next_message(source, &message, NULL), FAIL_NONE);
	moving_puts(t, "Work", FROM "To: 2\n\ntwo\n");
	assert_int_equal(import_source_read(source, &message, &t->text, &why), FAIL_CONFLICT);
	assert_int_equal(t->text.len, 0);
	import_source_close(&source);
}

/* Linux marks lock waiters with an arrow, and identifies the file by its inode. */
static bool is_waited_for(int fd)
{
	char line[256], inode[32];
	FILE *locks = fopen("/proc/locks", "re");
	bool found = false;
	struct stat s;

	if (!locks || fstat(fd, &s) != 0)
		_exit(1);
	snprintf(inode, sizeof(inode), ":%ju ", (uintmax_t)s.st_ino);
	while (!found && fgets(line, sizeof(line), locks))
		found = strstr(line, "->") && strstr(line, inode);
	fclose(locks);
	return found;
}

/* Holds the lock, as a delivery agent would, until another process waits for it. */
static void deliver_rest(const char *path, const char *rest, int ready)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int fd = open(path, O_RDWR | O_APPEND | O_CLOEXEC);

	alarm(60); /* in case none ever does */
	if (fd < 0 || fcntl(fd, F_SETLK, &lock) != 0 || write(ready, "", 1) != 1)
		_exit(1);
	while (!is_waited_for(fd))
		sched_yield();
	_exit(write(fd, rest, strlen(rest)) == (ssize_t)strlen(rest) ? 0 : 1);
}

static void a_message_that_is_being_delivered_is_waited_for(void **state)
{
	struct moving_test *t = *state;
	char path[4096], octet;
	int ready[2], status;
	pid_t child;

	moving_puts(t, "Work", FROM "To: 1\n\nhalf");
	snprintf(path, sizeof(path), "%s/Work", t->path);
	assert_int_equal(pipe(ready), 0);
	child = fork();
	if (child == 0)
		deliver_rest(path, " and half\n", ready[1]);
	assert_int_equal(read(ready[0], &octet, 1), 1);
	moving_expect_octets(t, open_below(t, "Work"), "To: 1\r\n\r\nhalf and half\r\n");
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	close(ready[0]);
	close(ready[1]);
}

/* Longer than the read buffer, with a CRLF at the boundary. */
static void very_long_lines_stay_whole(void **state)
{
	struct moving_test *t = *state;
	struct buf mbox, wanted;

	buf_init(&mbox, 4u << 20);
	buf_init(&wanted, 4u << 20);
	for (size_t len = (64u << 10) - 3; len < (64u << 10) + 3; len++) {
		buf_puts(&mbox, FROM "To: 1\r\n\r\n");
		buf_puts(&wanted, "To: 1\r\n\r\n");
		for (size_t i = 0; i < 2 * len; i++) {
			buf_putc(&mbox, i == len ? 'y' : 'x');
			buf_putc(&wanted, i == len ? 'y' : 'x');
		}
		buf_puts(&mbox, "\r\n\r\n");
		buf_puts(&wanted, "\r\n");
	}
	buf_putc(&wanted, '\0');
	moving_put(t, "Work", buf_view(&mbox));
	moving_expect_octets(t, open_below(t, "Work"), (const char *)wanted.at);
	buf_finish(&wanted);
	buf_finish(&mbox);
}

int main(void)
{
#define IN_FOLDER(name) cmocka_unit_test_setup_teardown(name, moving_setup, moving_teardown)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dates_are_read_as_programs_write_them),
		cmocka_unit_test(lines_of_text_are_no_from_lines),
		cmocka_unit_test(separators_need_no_usual_date),
		cmocka_unit_test(a_header_behind_text_splits_nothing),
		IN_FOLDER(an_empty_message_is_none),
		IN_FOLDER(the_last_line_of_a_message_may_look_like_a_separator),
		IN_FOLDER(quoted_lines_lose_a_sign),
		IN_FOLDER(a_file_with_plain_lines_is_not_unquoted),
		IN_FOLDER(a_length_that_fits_hides_from_lines),
		IN_FOLDER(empty_lines_belong_to_the_message_but_the_last),
		IN_FOLDER(lines_may_end_with_crlf),
		IN_FOLDER(bare_from_lines_need_a_header_behind_and_an_empty_line_before),
		IN_FOLDER(servers_note_flags_keywords_and_uids),
		IN_FOLDER(uids_that_do_not_fit_are_not_taken),
		IN_FOLDER(an_internal_message_is_none),
		IN_FOLDER(thunderbird_notes_flags_and_keeps_what_was_deleted),
		IN_FOLDER(apple_mail_has_a_folder_for_each),
		IN_FOLDER(dovecot_has_folders_of_files),
		IN_FOLDER(what_is_no_mbox_is_said),
		IN_FOLDER(keys_stay_while_the_file_changes),
		IN_FOLDER(a_file_that_is_rewritten_meanwhile_is_noticed),
		IN_FOLDER(a_message_that_is_being_delivered_is_waited_for),
		IN_FOLDER(very_long_lines_stay_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
