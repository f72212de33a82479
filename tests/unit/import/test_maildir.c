/* Importing a Maildir: mailbox layouts, UID and keyword lists, and message files. */
#include "tests/unit/unit.h"

#include "tests/unit/moving_help.h"

#include <archive.h>
#include <archive_entry.h>
#include <sys/stat.h>
#include <unistd.h>

#include "import/sources/folders.h"
#include "import/sources/maildir_name.h"

#include "lib/base/banned.h"

static struct import_source *open_below(struct moving_test *t, const char *name)
{
	struct import_source *source = NULL;
	struct failure why;
	char path[4096];

	snprintf(path, sizeof(path), "%s/%s", t->path, name);
	if (import_source_open_maildir(path, &source, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	return source;
}

static enum fail refused_below(struct moving_test *t, const char *name, struct failure *why)
{
	struct import_source *source;
	char path[4096];

	snprintf(path, sizeof(path), "%s/%s", t->path, name);
	return import_source_open_maildir(path, &source, why);
}

static void flags_stand_in_names(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "cur/1.a:2,", "x");
	moving_puts(t, "cur/2.b:2,DFRST", "x");
	moving_puts(t, "cur/3.c,S=1,W=1:2,PS", "x");
	moving_puts(t, "cur/4.d", "x");
	moving_puts(t, "new/5.e", "x");
	moving_puts(t, "tmp/6.f", "half");
	moving_expect(t, open_below(t, ""),
		      "INBOX 0 0 subscribed\n"
		      " 0 1.a - 0\n"
		      " 0 2.b DFRST 0\n"
		      " 0 3.c,S=1,W=1 S 1 $Forwarded\n"
		      " 0 4.d - 0\n"
		      " 0 5.e - 0\n");
}

/* rsync without --delete leaves a message under the name that it had at the first run. */
static void of_two_names_the_one_with_flags_counts(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "cur/1.a:2,", "x");
	moving_puts(t, "cur/1.a:2,S", "x");
	moving_puts(t, "cur/2.b:2,FS", "x");
	moving_puts(t, "cur/2.b:2,", "x");
	moving_puts(t, "cur/2.b:2,S", "x");
	moving_puts(t, "cur/3.c:2,S", "x");
	moving_puts(t, "new/3.c", "x");
	moving_expect(t, open_below(t, ""), "INBOX 0 0 subscribed\n 0 1.a S 0\n 0 2.b FS 0\n 0 3.c S 0\n");
}

/* Thunderbird's file-per-message store. */
static void thunderbird_has_folders_and_flags_of_its_own(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "Inbox/cur/1.eml", "X-Mozilla-Status: 0005\r\nX-Mozilla-Keys: $label1\r\nA: 1\r\n\r\n");
	moving_puts(t, "Inbox.sbd/Work/cur/2.eml", "X-Mozilla-Status: 0000\nA: 2\n\nX-Mozilla-Status: 0001\n");
	moving_puts(t, "Work.sbd/2024.sbd/May/cur/3.eml", "X-Mozilla-Status: 0009\nA: 3\n\n");
	moving_put(t, "notes.sbd/cur/", VIEW_NONE);
	moving_expect(t, open_below(t, ""),
		      "INBOX 0 0 subscribed\n 0 1.eml FS 0 $label1\n"
		      "INBOX/Work 0 0 subscribed\n 0 2.eml - 0\n"
		      "Work/2024/May 0 0 subscribed\n 0 3.eml ST 0\n"
		      "notes.sbd 0 0 subscribed\n");
}

static void other_separators_are_known_where_no_colon_can_be(void **state)
{
	static const struct {
		const char *file, *key, *letters;
	} names[] = {
		{ "1.a:2,S", "1.a", "S" },
		{ "1.a:2,Sab", "1.a", "Sab" },
		{ "1.a:2,S,more", "1.a", "S" },
		{ "1.a:1,x", "1.a", "" },
		{ "1.a;2,FS", "1.a", "FS" },
		{ "1.a!2,S", "1.a", "S" },
		{ "1.a-2,S", "1.a", "S" },
		{ "1.a-2,", "1.a", "" },
		{ "1.a\xef\x80\xba"
		  "2,S",
		  "1.a", "S" },
		{ "1.host-2,S=5", "1.host-2,S=5", "" },
		{ "1.host-2,S=5-2,R", "1.host-2,S=5", "R" },
		{ "1.host-2,S=5:2,R", "1.host-2,S=5", "R" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct maildir_name name = maildir_name_read(view_str(names[i].file));

		if (!view_equal(name.key, view_str(names[i].key)) ||
		    !view_equal(name.letters, view_str(names[i].letters)))
			fail_msg("%s: key %.*s, letters %.*s", names[i].file, VIEW_FMT(name.key),
				 VIEW_FMT(name.letters));
	}
}

static void without_uids_messages_stand_as_they_came(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "cur/1000000000.M5P9.host:2,", "x");
	moving_puts(t, "cur/999999999.M7P1.host:2,", "x");
	moving_puts(t, "cur/1000000000.M40P1.host:2,", "x");
	moving_puts(t, "new/1000000000.M6P1.host", "x");
	moving_expect(t, open_below(t, ""),
		      "INBOX 0 0 subscribed\n"
		      " 0 999999999.M7P1.host - 0\n"
		      " 0 1000000000.M5P9.host - 0\n"
		      " 0 1000000000.M6P1.host - 0\n"
		      " 0 1000000000.M40P1.host - 0\n");
}

/* Lists of UIDs and keywords. */

static void dovecot_keeps_uids_sizes_and_keywords(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "dovecot-uidlist",
		    "3 V1275660208 N25022 G3085f01b7f11094c501100008c4a11c1\n"
		    "7 :2.b\n"
		    "9 W11 P0 :1.a:2,S\n"
		    "12 :gone\n"
		    "13 :half-writ");
	moving_puts(t, "dovecot-keywords", "0 $Forwarded\n2 work\n26 none\nx y\n");
	moving_puts(t, "cur/1.a:2,Sac", "x");
	moving_puts(t, "cur/2.b:2,b", "x");
	moving_puts(t, "new/0.late", "x");
	moving_expect(t, open_below(t, ""),
		      "INBOX 1275660208 25022 subscribed\n"
		      " 7 2.b - 0\n"
		      " 9 1.a S 11 $Forwarded work\n"
		      " 0 0.late - 0\n");
}

static void courier_keeps_uids_keywords_and_subscriptions(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "courierimapuiddb", "1 735660208 12\n3 2.b\n4 1.a,S=4\n");
	moving_puts(t, "courierimapkeywords/:list", "work\n$Label1\n\n2.b:0 1\n1.a,S=4:1\n3.c:0\n");
	moving_puts(t, "courierimapkeywords/.5700000.2.b", "old\n");
	moving_puts(t, "courierimapkeywords/2.b", "new\n");
	moving_puts(t, "courierimapkeywords/.5700000.3.c", "later\n");
	moving_puts(t, "courierimapkeywords/.tmp.77.x", "half");
	moving_puts(t, "courierimapsubscribed", "INBOX.Sent\nINBOX.gone\n");
	moving_puts(t, "cur/1.a,S=4:2,S", "x");
	moving_puts(t, "cur/2.b:2,", "x");
	moving_puts(t, "cur/3.c:2,", "x");
	moving_put(t, ".Sent/cur/", VIEW_NONE);
	moving_put(t, ".Work.2024/cur/", VIEW_NONE);
	moving_expect(t, open_below(t, ""),
		      "INBOX 735660208 12 subscribed\n"
		      " 3 2.b - 0 new\n"
		      " 4 1.a,S=4 S 0 $Label1\n"
		      " 0 3.c - 0 later\n"
		      "Sent 0 0 \\Sent subscribed\n"
		      "Work/2024 0 0\n");
}

static void a_damaged_list_of_uids_is_said(void **state)
{
	static const struct {
		const char *list, *words;
	} lists[] = {
		{ "2 V1 N5\n", "line 1 is not a UID list header" },
		{ "3 V0 N5\n", "line 1 is not a UID list header" },
		{ "3 V1\n", "line 1 is not a UID list header" },
		{ "3 V1 N5", "line 1 is not a UID list header" },
		{ "3 V1 N5\n2 :1.a\n2 :2.b\n", "line 3 is damaged" },
		{ "3 V1 N5\n2 1.a\n", "line 2 is damaged" },
		{ "3 V1 N5\n0 :1.a\n", "line 2 is damaged" },
		{ "3 V1 N5\n1 :../1.a\n", "line 2 is damaged" },
		{ "1 5 7\n4294967296 1.a\n", "line 2 is damaged" },
	};
	struct moving_test *t = *state;

	moving_puts(t, "cur/1.a:2,", "x");
	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		char wanted[200];

		moving_puts(t, "dovecot-uidlist", lists[i].list);
		snprintf(wanted, sizeof(wanted),
			 "INBOX 0 0 subscribed: UIDs are not kept: dovecot-uidlist: %s\n 0 1.a - 0\n", lists[i].words);
		moving_expect(t, open_below(t, ""), wanted);
	}
}

/* A message that was removed and put back has two lines; uidnext is never below an assigned UID. */
static void of_two_uids_the_later_counts(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "cur/1.a:2,", "x");
	moving_puts(t, "dovecot-uidlist", "3 V1 N3\n2 :1.a\n8 :1.a:2,S\n");
	moving_expect(t, open_below(t, ""), "INBOX 1 9 subscribed\n 8 1.a - 0\n");
}

/* Layouts. */

static void maildir_plus_plus_has_folders_with_dots(void **state)
{
	struct moving_test *t = *state;

	moving_put(t, "cur/", VIEW_NONE);
	moving_put(t, ".Work.Old.2023/cur/", VIEW_NONE);
	moving_put(t, ".Deleted Items/cur/", VIEW_NONE);
	moving_put(t, ".no-mailbox/", VIEW_NONE);
	moving_put(t, "example.org/ada/cur/", VIEW_NONE); /* where cPanel has others */
	moving_puts(t, "subscriptions", "Work.Old.2023\n");
	moving_expect(t, open_below(t, ""),
		      "INBOX 0 0\n"
		      "Deleted Items 0 0 \\Trash\n"
		      "Work/Old/2023 0 0 subscribed\n");
}

static void inbox_may_be_a_folder_with_a_dot(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, ".INBOX/cur/1.a:2,", "x");
	moving_put(t, ".Work.2024/cur/", VIEW_NONE);
	moving_puts(t, "subscriptions", "Work.2024\n");
	moving_expect(t, open_below(t, ""), "INBOX 0 0\n 0 1.a - 0\nWork/2024 0 0 subscribed\n");
}

static void nested_folders_need_no_parents(void **state)
{
	struct moving_test *t = *state;

	moving_put(t, "cur/", VIEW_NONE);
	moving_put(t, "Work/Old.1/2023/cur/", VIEW_NONE);
	moving_put(t, "Sent/cur/", VIEW_NONE);
	moving_puts(t, "subscriptions", "V\t2\n\nWork\tOld.1\t2023\nINBOX\n");
	moving_expect(t, open_below(t, ""),
		      "INBOX 0 0 subscribed\n"
		      "Sent 0 0 \\Sent\n"
		      "Work/Old.1/2023 0 0 subscribed\n");
}

static void folders_may_lie_side_by_side(void **state)
{
	struct moving_test *t = *state;

	moving_put(t, "a/Inbox/cur/", VIEW_NONE);
	moving_put(t, "a/Work/cur/", VIEW_NONE);
	moving_put(t, "a/Work/.2024/cur/", VIEW_NONE);
	moving_put(t, "a/v1.2/cur/", VIEW_NONE);
	moving_expect(t, open_below(t, "a"),
		      "INBOX 0 0 subscribed\n"
		      "Work 0 0 subscribed\n"
		      "Work/2024 0 0 subscribed\n"
		      "v1.2 0 0 subscribed\n");
	moving_put(t, "b/INBOX/cur/", VIEW_NONE);
	moving_put(t, "b/INBOX.Work.2024/cur/", VIEW_NONE);
	moving_expect(t, open_below(t, "b"),
		      "INBOX 0 0 subscribed\n"
		      "INBOX/Work/2024 0 0 subscribed\n");
}

static void names_are_read_in_any_coding(void **state)
{
	struct moving_test *t = *state;

	moving_put(t, "cur/", VIEW_NONE);
	moving_put(t, ".Entw&APw-rfe/cur/", VIEW_NONE);
	moving_put(t,
		   ".Gesch\xc3\xa4"
		   "ft/cur/",
		   VIEW_NONE);
	moving_put(t, ".Gesch&AOQ-ft/cur/", VIEW_NONE); /* left over from the previous server software */
	moving_put(t,
		   ".M\xfc"
		   "ll/cur/",
		   VIEW_NONE);
	moving_put(t, ".R & D/cur/", VIEW_NONE);
	moving_put(t, ".a\\2eb/cur/", VIEW_NONE);
	moving_puts(t, "subscriptions", "V\t2\n\nEntw&APw-rfe\na\\2eb\n");
	moving_expect(t, open_below(t, ""),
		      "INBOX 0 0\n"
		      "Entw\xc3\xbcrfe 0 0 \\Drafts subscribed\n"
		      "Gesch\xc3\xa4"
		      "ft 0 0\n"
		      "Gesch\xc3\xa4"
		      "ft (2) 0 0\n"
		      "M\xc3\xbcll 0 0\n"
		      "R & D 0 0\n"
		      "a.b 0 0 subscribed\n");
}

static void a_home_leads_to_its_mail(void **state)
{
	struct moving_test *t = *state;

	moving_put(t, "example.org/homes/ada/Maildir/cur/", VIEW_NONE);
	moving_put(t, "example.org/homes/ada/Maildir/.Sent/cur/", VIEW_NONE);
	moving_expect(t, open_below(t, "example.org/homes/ada"), "INBOX 0 0 subscribed\nSent 0 0 \\Sent subscribed\n");
	moving_put(t, "account/mail/cur/", VIEW_NONE);
	moving_puts(t, "account/mail/example.org/bob/subscriptions", "");
	moving_puts(t, "account/mail/example.org/bob/cur/1.a:2,", "x");
	moving_put(t, "account/mail/example.org/eve/cur/", VIEW_NONE);
	moving_puts(t, "account/mail/example.org/eve/subscriptions", "");
	moving_expect(t, open_below(t, "account"), "INBOX 0 0 subscribed\n");
	moving_expect(t, open_below(t, "account/mail/example.org/bob"), "INBOX 0 0\n 0 1.a - 0\n");
}

static void the_mail_of_several_people_is_not_mixed(void **state)
{
	struct moving_test *t = *state;
	struct failure why;

	moving_put(t, "vmail/ada/Maildir/cur/", VIEW_NONE);
	moving_put(t, "vmail/bob/Maildir/cur/", VIEW_NONE);
	assert_int_equal(refused_below(t, "vmail", &why), FAIL_REFUSED);
	assert_non_null(
		strstr(why.text, "/vmail contains the mail of several users; name one user's Maildir, such as "));
}

static void what_is_no_maildir_is_said(void **state)
{
	struct moving_test *t = *state;
	struct failure why;

	assert_int_equal(refused_below(t, "nowhere", &why), FAIL_NOTFOUND);
	assert_non_null(strstr(why.text, "/nowhere: No such file or directory"));
	moving_put(t, "empty/", VIEW_NONE);
	assert_int_equal(refused_below(t, "empty", &why), FAIL_NOTFOUND);
	assert_non_null(strstr(why.text, "/empty: no Maildir"));
}

static void links_that_lead_back_end(void **state)
{
	struct moving_test *t = *state;
	char link[4096];

	moving_put(t, "cur/", VIEW_NONE);
	moving_put(t, "Work/cur/", VIEW_NONE);
	snprintf(link, sizeof(link), "%s/Work/back", t->path);
	assert_int_equal(symlink("..", link), 0);
	moving_expect(t, open_below(t, ""), "INBOX 0 0 subscribed\nWork 0 0 subscribed\n");
}

/* Message content. */

static void lines_end_with_crlf(void **state)
{
	struct moving_test *t = *state;

	moving_puts(t, "cur/1.a,W=16:2,", "A: b\n\nc\r\nd\re\n");
	moving_expect_octets(t, open_below(t, ""), "A: b\r\n\r\nc\r\nd\re\r\n");
}

static void what_cannot_be_read_is_said(void **state)
{
	struct moving_test *t = *state;
	struct import_source *source;
	struct import_source_mailbox mailbox;
	struct import_source_message message;
	struct failure why;
	struct buf small;

	buf_init(&small, 10);
	moving_puts(t, "cur/1.a:2,", "Dovecot-LZ4\x0d\x2a\x9b\xc5...");
	moving_puts(t, "cur/2.b:2,", "more than ten octets");
	source = open_below(t, "");
	assert_int_equal(import_source_next_mailbox(source, &mailbox, &why), FAIL_NONE);
	assert_int_equal(import_source_next_message(source, &message, &why), FAIL_NONE);
	assert_int_equal(import_source_read(source, &message, &small, &why), FAIL_REFUSED);
	assert_non_null(strstr(why.text, "/cur/1.a:2,: compressed with lz4; import it by IMAP"));
	assert_int_equal(import_source_next_message(source, &message, &why), FAIL_NONE);
	assert_int_equal(import_source_read(source, &message, &small, &why), FAIL_REFUSED);
	assert_non_null(strstr(why.text, "/cur/2.b:2,: larger than 10 B"));
	assert_int_equal(small.len, 0);
	import_source_close(&source);
	buf_finish(&small);
}

/* Mail clients access the Maildir while it is being read. */
static void renamed_messages_are_found_again(void **state)
{
	struct moving_test *t = *state;
	struct import_source *source;
	struct import_source_mailbox mailbox;
	struct import_source_message message;

	moving_put(t, "cur/", VIEW_NONE);
	moving_puts(t, "new/1.a", "one");
	moving_puts(t, "new/2.b", "two");
	moving_puts(t, "new/3.c", "three");
	source = open_below(t, "");
	assert_int_equal(import_source_next_mailbox(source, &mailbox, NULL), FAIL_NONE);
	moving_rename(t, "new/1.a", "cur/1.a:2,S");
	moving_rename(t, "new/2.b", "tmp");
	assert_int_equal(import_source_next_message(source, &message, NULL), FAIL_NONE);
	assert_int_equal(message.flags, FLAG_SEEN);
	moving_rename(t, "cur/1.a:2,S", "cur/1.a:2,FS");
	assert_int_equal(import_source_read(source, &message, &t->text, NULL), FAIL_NONE);
	assert_true(view_equal(buf_view(&t->text), VIEW("one")));
	assert_int_equal(import_source_next_message(source, &message, NULL), FAIL_NONE);
	assert_true(view_equal(message.key, VIEW("3.c"))); /* 2.b is gone */
	moving_rename(t, "new/3.c", "gone");
	assert_int_equal(import_source_read(source, &message, &t->text, NULL), FAIL_NOTFOUND);
	assert_int_equal(import_source_next_message(source, &message, NULL), FAIL_NOTFOUND);
	import_source_close(&source);
}

static void a_folder_that_is_removed_meanwhile_ends_nothing(void **state)
{
	struct moving_test *t = *state;
	struct import_source *source;

	moving_put(t, "cur/", VIEW_NONE);
	moving_put(t, ".Old/cur/", VIEW_NONE);
	moving_put(t, ".Work/cur/", VIEW_NONE);
	source = open_below(t, "");
	moving_rename(t, ".Old", "gone");
	moving_expect(t, source, "INBOX 0 0 subscribed\nWork 0 0 subscribed\n");
}

static void date_is_that_of_the_file(void **state)
{
	struct moving_test *t = *state;
	struct import_source *source;
	struct import_source_mailbox mailbox;
	struct import_source_message message;

	moving_puts(t, "cur/1.a:2,", "x");
	source = open_below(t, "");
	assert_int_equal(import_source_next_mailbox(source, &mailbox, NULL), FAIL_NONE);
	assert_int_equal(import_source_next_message(source, &message, NULL), FAIL_NONE);
	assert_int_equal(message.date, MOVING_TEST_DATE);
	import_source_close(&source);
}

/* Generates 220,000 compressible bytes, and the same text with CRLF. */
static void make_long_text(struct buf *plain, struct buf *wanted)
{
	for (unsigned i = 0; i < 20000; i++) {
		buf_printf(plain, "line %05u\n", i % 100);
		buf_printf(wanted, "line %05u\r\n", i % 100);
	}
	buf_putc(wanted, '\0');
}

static size_t pack(int filter, struct view in, uint8_t *out, size_t max)
{
	struct archive *writer = archive_write_new();
	struct archive_entry *entry = archive_entry_new();
	size_t len = 0;

	archive_entry_set_filetype(entry, AE_IFREG);
	assert_int_equal(archive_write_add_filter(writer, filter), ARCHIVE_OK);
	assert_int_equal(archive_write_set_format_raw(writer), ARCHIVE_OK);
	assert_int_equal(archive_write_open_memory(writer, out, max, &len), ARCHIVE_OK);
	assert_int_equal(archive_write_header(writer, entry), ARCHIVE_OK);
	assert_int_equal(archive_write_data(writer, in.at, in.len), in.len);
	assert_int_equal(archive_write_free(writer), ARCHIVE_OK);
	archive_entry_free(entry);
	return len;
}

static void packed_messages_are_read(void **state)
{
	static const int filters[] = { ARCHIVE_FILTER_GZIP, ARCHIVE_FILTER_BZIP2, ARCHIVE_FILTER_XZ,
				       ARCHIVE_FILTER_ZSTD };
	struct moving_test *t = *state;
	struct buf plain, wanted;
	uint8_t *room = mem_alloc(300000);
	size_t len;

	buf_init(&plain, 1u << 20);
	buf_init(&wanted, 1u << 20);
	make_long_text(&plain, &wanted);
	for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++) {
		len = pack(filters[i], buf_view(&plain), room, 300000);
		moving_put(t, "cur/1.a,W=240000:2,S", view_of(room, len));
		moving_expect_octets(t, open_below(t, ""), (const char *)wanted.at);
		moving_put(t, "cur/1.a,W=240000:2,S", view_of(room, len - 5));
		moving_expect_octets(t, open_below(t, ""), "(corrupt)");
	}
	len = pack(ARCHIVE_FILTER_GZIP, buf_view(&plain), room, 300000);
	room[len - 8] ^= 1; /* the CRC */
	moving_put(t, "cur/1.a,W=240000:2,S", view_of(room, len));
	moving_expect_octets(t, open_below(t, ""), "(corrupt)");
	mem_free(room);
	buf_finish(&wanted);
	buf_finish(&plain);
}

int main(void)
{
#define IN_FOLDER(name) cmocka_unit_test_setup_teardown(name, moving_setup, moving_teardown)
	const struct CMUnitTest tests[] = {
		IN_FOLDER(flags_stand_in_names),
		IN_FOLDER(of_two_names_the_one_with_flags_counts),
		IN_FOLDER(thunderbird_has_folders_and_flags_of_its_own),
		cmocka_unit_test(other_separators_are_known_where_no_colon_can_be),
		IN_FOLDER(without_uids_messages_stand_as_they_came),
		IN_FOLDER(dovecot_keeps_uids_sizes_and_keywords),
		IN_FOLDER(courier_keeps_uids_keywords_and_subscriptions),
		IN_FOLDER(a_damaged_list_of_uids_is_said),
		IN_FOLDER(of_two_uids_the_later_counts),
		IN_FOLDER(maildir_plus_plus_has_folders_with_dots),
		IN_FOLDER(inbox_may_be_a_folder_with_a_dot),
		IN_FOLDER(nested_folders_need_no_parents),
		IN_FOLDER(folders_may_lie_side_by_side),
		IN_FOLDER(names_are_read_in_any_coding),
		IN_FOLDER(a_home_leads_to_its_mail),
		IN_FOLDER(the_mail_of_several_people_is_not_mixed),
		IN_FOLDER(what_is_no_maildir_is_said),
		IN_FOLDER(links_that_lead_back_end),
		IN_FOLDER(lines_end_with_crlf),
		IN_FOLDER(what_cannot_be_read_is_said),
		IN_FOLDER(renamed_messages_are_found_again),
		IN_FOLDER(a_folder_that_is_removed_meanwhile_ends_nothing),
		IN_FOLDER(date_is_that_of_the_file),
		IN_FOLDER(packed_messages_are_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
