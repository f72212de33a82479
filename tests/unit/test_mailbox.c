/* Mailboxes: what home_apply makes of ops, what walking and comparing two states tell, what is read back from the store. */
#include "../merge/old_states.h"
#include "box_help.h"

#include "mailbox/delete_empty.h"
#include "mailbox/nodes.h"

#include "lib/base/banned.h"

static void a_new_mailbox_gives_dense_uids_from_one(void **state)
{
	struct box_test *t = *state;

	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	for (unsigned i = 0; i < 70; i++)
		assert_int_equal(append(t, VIEW("inbox"), 0, NULL, "x"), FAIL_NONE);
	assert_int_equal(t->to[0], 70);
	assert_int_equal(mailbox_info(box(t, VIEW("INBOX")))->uidnext, 71);
	reload(t);
	assert_int_equal(append(t, VIEW("INBOX"), 0, NULL, "x"), FAIL_NONE);
	assert_int_equal(t->to[0], 71);
}

static void flags_and_keywords_are_set_removed_and_replaced(void **state)
{
	struct box_test *t = *state;
	struct view in = VIEW("INBOX");

	assert_int_equal(named(t, OP_CREATE, in, VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, in, FLAG_SEEN, "$Junk", "one"), FAIL_NONE);
	assert_int_equal(append(t, in, 0, NULL, "two"), FAIL_NONE);
	assert_messages(t, in, "1:S+$Junk 2:");
	assert_int_equal(flag(t, in, 1, 2, FLAGS_ADD, FLAG_FLAGGED, "a/b+c"), FAIL_NONE);
	assert_messages(t, in, "1:FS+$Junk+a%2fb%2bc 2:F+a%2fb%2bc");
	reload(t);
	assert_int_equal(flag(t, in, 1, 1, FLAGS_REMOVE, FLAG_SEEN, "$jUNK"), FAIL_NONE);
	assert_messages(t, in, "1:F+a%2fb%2bc 2:F+a%2fb%2bc");
	assert_int_equal(flag(t, in, 1, 9, FLAGS_REPLACE, FLAG_DRAFT, "$junk"), FAIL_NONE);
	assert_messages(t, in, "1:D+$Junk 2:D+$Junk"); /* the first spelling stays */
	assert_int_equal(flag(t, in, 1, 2, FLAGS_REPLACE, FLAG_DRAFT, "$JUNK"), FAIL_NONE);
	assert_false(t->result.changed);
	assert_int_equal(flag(t, in, 1, 1, FLAGS_ADD, 0, "no space"), FAIL_REFUSED);
}

static void a_message_changed_since_is_left_alone(void **state)
{
	struct box_test *t = *state;
	struct uid_range range = { 1, 2 };
	struct view in = VIEW("INBOX");
	struct op *op;
	uint64_t before;

	assert_int_equal(named(t, OP_CREATE, in, VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, in, 0, NULL, "one"), FAIL_NONE);
	assert_int_equal(append(t, in, 0, NULL, "two"), FAIL_NONE);
	before = mailbox_info(box(t, in))->highestmodseq;
	assert_int_equal(flag(t, in, 2, 2, FLAGS_ADD, FLAG_SEEN, NULL), FAIL_NONE);
	op = select_op(OP_FLAGS, in, &range);
	op->if_unchanged = true;
	op->unchanged_since = before;
	op->flags = FLAG_FLAGGED;
	assert_int_equal(apply(t, op), FAIL_NONE);
	assert_int_equal(t->result.n_modified, 1);
	assert_messages(t, in, "1:F 2:S");
}

/* docs/merge.md, "UIDs": it would be in the middle of what others give once lanes count. */
static void before_lanes_count_no_other_node_gives_uids_in_what_it_made(void **state)
{
	struct box_test *t = *state;
	struct view in = VIEW("Folder");
	struct op *op = op_create(OP_CREATE);

	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	op->name = in;
	op->lane = 9;
	assert_int_equal(apply(t, op), FAIL_NONE);
	op = op_create(OP_APPEND);
	op->name = in;
	op->lane = 9;
	op_add_message(op, blob_create(VIEW("Subject: one\r\n\r\n")), 0, 0, NULL, 0);
	assert_int_equal(apply(t, op), FAIL_NONE);
	assert_int_equal(t->to[0], 0);
	op = op_create(OP_SETTLE);
	op->name = in;
	assert_int_equal(apply(t, op), FAIL_NONE); /* as the founder does */
	assert_messages(t, in, "1:");
}

/* RFC 7162 3.1.3, docs/merge.md: the client comes from a node of which this one has not heard. */
static void a_message_is_left_alone_for_who_knows_a_foreign_state(void **state)
{
	struct box_test *t = *state;
	struct uid_range range = { 1, 2 };
	struct view in = VIEW("INBOX");
	struct op *op;

	assert_int_equal(named(t, OP_CREATE, in, VIEW_NONE), FAIL_NONE);
	assert_int_equal(apply(t, op_create(OP_SHARE)), FAIL_NONE);
	assert_int_equal(append(t, in, 0, NULL, "one"), FAIL_NONE);
	assert_int_equal(append(t, in, 0, NULL, "two"), FAIL_NONE);
	op = select_op(OP_FLAGS, in, &range);
	op->if_unchanged = true;
	op->unchanged_since = modseq_of((struct stamp){ 100, 3 });
	op->flags = FLAG_FLAGGED;
	assert_false(home_covers(t->home, op->unchanged_since));
	assert_int_equal(apply(t, op), FAIL_NONE);
	assert_int_equal(t->result.n_modified, 1);
	assert_messages(t, in, "1: 2:");
}

static void moves_keep_the_guid_and_copies_get_their_own(void **state)
{
	struct box_test *t = *state;
	struct uid_range all = { 1, UINT32_MAX };
	struct message one, copy, moved;
	struct op *op;

	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(named(t, OP_CREATE, VIEW("Old"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("INBOX"), FLAG_SEEN, "work", "one"), FAIL_NONE);
	assert_int_equal(append(t, VIEW("INBOX"), 0, NULL, "two"), FAIL_NONE);
	assert_int_equal(mailbox_message(box(t, VIEW("INBOX")), &t->source, 1, &one, NULL), FAIL_NONE);
	op = select_op(OP_COPY, VIEW("INBOX"), &all);
	op->target = VIEW("Old");
	assert_int_equal(apply(t, op), FAIL_NONE);
	assert_int_equal(t->result.n, 2);
	op = select_op(OP_MOVE, VIEW("INBOX"), &all);
	op->target = VIEW("Old");
	assert_int_equal(apply(t, op), FAIL_NONE);
	assert_messages(t, VIEW("INBOX"), "");
	assert_messages(t, VIEW("Old"), "1:S+work 2: 3:S+work 4:");
	reload(t);
	assert_int_equal(mailbox_message(box(t, VIEW("Old")), &t->source, 1, &copy, NULL), FAIL_NONE);
	assert_int_equal(mailbox_message(box(t, VIEW("Old")), &t->source, 3, &moved, NULL), FAIL_NONE);
	assert_true(guid_equal(&one.guid, &moved.guid));
	assert_false(guid_equal(&one.guid, &copy.guid));
	op = select_op(OP_COPY, VIEW("Old"), &all);
	op->target = VIEW("Nowhere");
	assert_int_equal(apply(t, op), FAIL_NOTFOUND);
}

static void expunge_takes_only_the_deleted(void **state)
{
	struct box_test *t = *state;
	struct uid_range some = { 1, 3 };
	struct view in = VIEW("INBOX");

	assert_int_equal(named(t, OP_CREATE, in, VIEW_NONE), FAIL_NONE);
	for (int i = 0; i < 5; i++)
		assert_int_equal(append(t, in, i % 2 ? 0 : FLAG_DELETED, NULL, "x"), FAIL_NONE);
	assert_int_equal(apply(t, select_op(OP_EXPUNGE, in, &some)), FAIL_NONE);
	assert_messages(t, in, "2: 4: 5:T");
	assert_int_equal(mailbox_info(box(t, in))->deleted, 1);
	assert_int_equal(append(t, in, 0, NULL, "x"), FAIL_NONE);
	assert_messages(t, in, "2: 4: 5:T 6:");
}

static void rename_takes_children_along_and_makes_parents(void **state)
{
	struct box_test *t = *state;

	assert_int_equal(named(t, OP_CREATE, VIEW("a/b/c"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(home_mailboxes(t->home, ONLY_MAIL), 3);
	assert_int_equal(append(t, VIEW("a/b/c"), 0, NULL, "x"), FAIL_NONE);
	assert_int_equal(named(t, OP_RENAME, VIEW("a"), VIEW("x/y")), FAIL_NONE);
	reload(t);
	assert_messages(t, VIEW("x/y/b/c"), "1:");
	assert_int_equal(home_mailboxes(t->home, ONLY_MAIL), 4);
	assert_int_equal(named(t, OP_RENAME, VIEW("x"), VIEW("x/z")), FAIL_REFUSED);
	assert_int_equal(named(t, OP_RENAME, VIEW("x/y/b"), VIEW("x/y")), FAIL_EXISTS);
	assert_int_equal(named(t, OP_RENAME, VIEW("gone"), VIEW("here")), FAIL_NOTFOUND);
	assert_int_equal(named(t, OP_CREATE, VIEW("x//y"), VIEW_NONE), FAIL_REFUSED);
	assert_int_equal(named(t, OP_CREATE, VIEW("x/y"), VIEW_NONE), FAIL_EXISTS);
}

static void renaming_inbox_moves_its_messages_and_leaves_it(void **state)
{
	struct box_test *t = *state;
	uint32_t validity;

	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("INBOX"), FLAG_SEEN, "k", "x"), FAIL_NONE);
	validity = mailbox_info(box(t, VIEW("INBOX")))->uidvalidity;
	assert_int_equal(named(t, OP_RENAME, VIEW("INBOX"), VIEW("Old/mail")), FAIL_NONE);
	assert_messages(t, VIEW("INBOX"), "");
	assert_messages(t, VIEW("Old/mail"), "1:S+k");
	assert_int_equal(append(t, VIEW("INBOX"), 0, NULL, "y"), FAIL_NONE);
	assert_messages(t, VIEW("INBOX"), "2:");
	assert_int_equal(mailbox_info(box(t, VIEW("INBOX")))->uidvalidity, validity);
	assert_int_not_equal(mailbox_info(box(t, VIEW("Old/mail")))->uidvalidity, validity);
	assert_int_equal(named(t, OP_DELETE, VIEW("INBOX"), VIEW_NONE), FAIL_REFUSED);
}

static void a_mailbox_that_got_mail_is_not_deleted_as_empty(void **state)
{
	struct box_test *t = *state;

	assert_int_equal(named(t, OP_CREATE, VIEW("empty"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(named(t, OP_CREATE, VIEW("x"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("x"), 0, NULL, "late"), FAIL_NONE);
	assert_int_equal(apply(t, op_create_delete_empty(VIEW("x"))), FAIL_EXISTS);
	assert_messages(t, VIEW("x"), "1:");
	assert_int_equal(apply(t, op_create_delete_empty(VIEW("empty"))), FAIL_NONE);
	assert_int_equal(named(t, OP_DELETE, VIEW("empty"), VIEW_NONE), FAIL_NOTFOUND);
}

static void a_mailbox_made_again_has_a_new_uidvalidity(void **state)
{
	struct box_test *t = *state;
	uint32_t first;

	assert_int_equal(named(t, OP_CREATE, VIEW("x"), VIEW_NONE), FAIL_NONE);
	first = mailbox_info(box(t, VIEW("x")))->uidvalidity;
	assert_int_equal(named(t, OP_DELETE, VIEW("x"), VIEW_NONE), FAIL_NONE);
	reload(t);
	assert_int_equal(named(t, OP_CREATE, VIEW("x"), VIEW_NONE), FAIL_NONE);
	assert_true(mailbox_info(box(t, VIEW("x")))->uidvalidity > first);
}

static void subscriptions_and_settings_are_kept(void **state)
{
	struct box_test *t = *state;
	struct op *op;

	assert_int_equal(named(t, OP_SUBSCRIBE, VIEW("nowhere/ä %"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(named(t, OP_SUBSCRIBE, VIEW("-"), VIEW_NONE), FAIL_NONE);
	op = op_create(OP_SETTING);
	op->name = VIEW("greeting");
	op->value = VIEW("hello world");
	assert_int_equal(apply(t, op), FAIL_NONE);
	reload(t);
	assert_true(home_is_subscribed(t->home, VIEW("nowhere/ä %")));
	assert_true(home_is_subscribed(t->home, VIEW("-")));
	assert_int_equal(home_subscriptions(t->home), 2);
	assert_true(view_equal(home_setting(t->home, VIEW("greeting")), VIEW("hello world")));
}

/* Other nodes, and git, refuse a tree whose entries are not in git's order. */
static void the_tree_is_in_order_whatever_the_mailboxes_are_called(void **state)
{
	static const char *const names[] = { "[Gmail]", "-old", "+lists", "#1", "Work" };
	struct box_test *t = *state;

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		assert_int_equal(named(t, OP_CREATE, view_str(names[i]), VIEW_NONE), FAIL_NONE);
		assert_int_equal(named(t, OP_SUBSCRIBE, view_str(names[i]), VIEW_NONE), FAIL_NONE);
	}
	reload(t);
	assert_int_equal(home_mailboxes(t->home, ONLY_MAIL), sizeof(names) / sizeof(names[0]));
	assert_int_equal(objstore_checkpoint(t->store->store, &t->why), FAIL_NONE);
	free(store_shell(t->store, "git fsck --strict"));
}

/* A name of 1,000 octets, of which 993 are three when they are escaped. */
static struct view long_name(uint8_t at[MAILBOX_NAME_MAX], unsigned i)
{
	memset(at, ' ', MAILBOX_NAME_MAX);
	for (unsigned digit = 7; digit-- > 0; i /= 10)
		at[digit] = (uint8_t)('0' + i % 10);
	return view_of(at, MAILBOX_NAME_MAX);
}

/* They would be cut short in the store, and the user's mail could not be read again. */
static void more_subscriptions_than_the_store_holds_are_refused(void **state)
{
	struct box_test *t = *state;
	uint8_t name[MAILBOX_NAME_MAX];
	unsigned n = 0;

	for (; n < TREE_LEN_MAX / (3 * MAILBOX_NAME_MAX + 3); n++)
		home_set_line(t->home, "subscribe", long_name(name, n), VIEW(""), (struct stamp){ 1, 0 });
	assert_int_equal(named(t, OP_SUBSCRIBE, long_name(name, n), VIEW_NONE), FAIL_REFUSED);
	assert_int_equal(home_subscriptions(t->home), n);
}

static void more_mailboxes_than_the_store_holds_are_refused(void **state)
{
	struct box_test *t = *state;
	uint8_t name[MAILBOX_NAME_MAX];
	struct guid id = { { 1 } };
	unsigned n = 0;

	for (; n < TREE_LEN_MAX / (3 * MAILBOX_NAME_MAX + 13); n++) {
		struct mailbox *m = mailbox_create(long_name(name, n), &id, 1, (struct stamp){ 1, 0 });

		home_put_mailbox(t->home, m);
		mailbox_unref(&m);
	}
	assert_int_equal(named(t, OP_CREATE, long_name(name, n), VIEW_NONE), FAIL_REFUSED);
	assert_int_equal(home_mailboxes(t->home, ONLY_MAIL), n);
}

static void a_commit_says_what_was_done(void **state)
{
	struct box_test *t = *state;
	struct op *op = op_create(OP_DELIVER);
	struct commit c;
	struct buf b;

	op->name = VIEW("nowhere"); /* and so INBOX, which is made */
	op->note = VIEW("\"Hi\nthere\" from b@example.net");
	op_add_message(op, blob_create(VIEW("x")), 0, 0, NULL, 0);
	assert_int_equal(apply(t, op), FAIL_NONE);
	buf_init(&b, COMMIT_LEN_MAX);
	assert_int_equal(objstore_read(t->store->store, home_commit(t->home), NULL, &b, NULL), FAIL_NONE);
	assert_int_equal(commit_parse(buf_view(&b), &c, NULL), FAIL_NONE);
	assert_true(view_starts(c.message, VIEW("deliver INBOX 1 \"Hi there\" from b@example.net\n\n"
						"Op: deliver\nStamp: 1.0\nSeen: 0:1\n")));
	buf_finish(&b);
}

static void names_that_are_none_are_refused(void **state)
{
	static const char *const bad[] = { "", "/", "a/", "/a", "a//b", ".", "a/..", "a\nb", "\xff", "\x7f" };
	struct box_test *t = *state;

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_int_equal(named(t, OP_CREATE, view_str(bad[i]), VIEW_NONE), FAIL_REFUSED);
	assert_int_equal(home_mailboxes(t->home, ONLY_MAIL), 0);
}

static void entries_of_messages_have_one_spelling(void **state)
{
	static const struct {
		const char *name;
		int64_t saved;
	} good[] = {
		{ "0000002a.00112233445566778899aabbccddeeff,S=8192,D=-5,O=41.0,M=2686977,F=41.0;55.0:2,F+x", 0 },
		{ "0000002a.00112233445566778899aabbccddeeff,S=8192,D=-5,A=7,O=41.0,M=2686977,F=41.0;55.0:2,F+x", 7 },
	};
	static const char *const bad[] = {
		"0000002A.00112233445566778899aabbccddeeff,S=1,D=1,O=1.0,M=1:2,",
		"0000002a.00112233445566778899aabbccddeeff,S=01,D=1,O=1.0,M=1:2,",
		"0000002a.00112233445566778899aabbccddeeff,S=1,D=1,O=1.16,M=1:2,",
		"0000002a.00112233445566778899aabbccddeeff,S=1,D=1,O=1.0,M=1:2,SF",
		"0000002a.00112233445566778899aabbccddeeff,S=1,D=1,O=1.0,M=1",
		"0000002a.00112233445566778899aabbccddeef,S=1,D=1,O=1.0,M=1:2,",
		"0000002a.00112233445566778899aabbccddeeff,S=1,D=1,A=1,O=1.0,M=1:2,",
		"0000002a.00112233445566778899aabbccddeeff,S=1,D=1,A=0,O=1.0,M=1:2,",
		"0000002a.00112233445566778899aabbccddeeff,S=1,D=1,A=,O=1.0,M=1:2,",
		"ffffffff.00112233445566778899aabbccddeeff,S=1,D=1,O=1.0,M=1:2,", /* past UID_LAST: no UIDNEXT is past it */
	};
	struct flag_keyword keywords[KEYWORDS_MESSAGE_MAX];
	struct flag_set set = { .keywords = keywords, .room = KEYWORDS_MESSAGE_MAX };
	struct oid blob = { { 1 } };
	struct message m;
	struct buf b;

	(void)state;
	buf_init(&b, 4096);
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		assert_true(message_parse(view_str(good[i].name), &blob, &m));
		assert_int_equal(m.uid, 42);
		assert_int_equal(m.date, -5);
		assert_int_equal(m.saved, good[i].saved);
		assert_true(flag_set_read(&m, &set));
		buf_clear(&b);
		message_put(&b, &m, &set);
		assert_true(view_equal(buf_view(&b), view_str(good[i].name)));
	}
	buf_finish(&b);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_false(message_parse(view_str(bad[i]), &blob, &m));
}

/* Any octet in the place of any digit of a UID and a guid. */
static void digits_of_entries_are_told_from_all_else(void **state)
{
	char name[] = "0f1e2d3c.00112233445566778899aabbccddeeff,S=1,D=1,O=1.0,M=1:2,";
	struct oid blob = { { 1 } };
	struct message m;
	struct buf b;

	(void)state;
	buf_init(&b, 64);
	for (size_t at = 0; at < 8 + 1 + 2 * GUID_LEN; at++) {
		char was = name[at];

		for (unsigned octet = 1; octet < 256 && was != '.'; octet++) {
			name[at] = (char)octet;
			assert_int_equal(message_parse(view_str(name), &blob, &m),
					 !!strchr("0123456789abcdef", (int)octet));
			if (!strchr("0123456789abcdef", (int)octet))
				continue;
			buf_clear(&b);
			buf_printf(&b, "%08x.", m.uid);
			guid_put(&b, &m.guid);
			assert_memory_equal(b.at, name, b.len);
		}
		name[at] = was;
	}
	buf_finish(&b);
}

static bool deliver_once(struct box_test *t, uint8_t seed, uint32_t lane)
{
	struct op *op = op_create(OP_DELIVER);

	op->name = VIEW("INBOX");
	op->on = true;
	op->seed.at[0] = seed;
	op->lane = lane;
	op_add_message(op, blob_create(VIEW("Subject: once\r\n\r\n")), 1000, 0, NULL, 0);
	assert_int_equal(apply(t, op), FAIL_NONE);
	return t->result.changed;
}

static void what_is_delivered_again_comes_in_once(void **state)
{
	struct box_test *t = *state;
	const struct pending *waiting;

	assert_true(deliver_once(t, 1, 0));
	assert_false(deliver_once(t, 1, 0));
	assert_false(guid_is_none(&t->result.target));
	assert_true(deliver_once(t, 2, 0)); /* another message */
	assert_false(deliver_once(t, 1, 0));
	assert_int_equal(mailbox_info(box(t, VIEW("INBOX")))->messages, 2);
	assert_true(deliver_once(t, 3, 7)); /* it waits for a UID */
	assert_false(deliver_once(t, 3, 7));
	assert_int_equal(mailbox_pending(box(t, VIEW("INBOX")), &t->source, &waiting, &t->why), FAIL_NONE);
	assert_int_equal(waiting->n, 1);
}

/* When did the only message of the mailbox come there? */
static int64_t saved(struct box_test *t, struct view name)
{
	struct mailbox_cursor c;
	struct message m;

	mailbox_seek_uid(box(t, name), 1, &c);
	assert_int_equal(mailbox_next(&c, &t->source, &m, NULL, &t->why), FAIL_NONE);
	return home_time_saved(t->home, &m);
}

/* RFC 8514 3; apply() gives all ops one time. */
static void a_message_knows_when_it_came_into_its_mailbox(void **state)
{
	struct uid_range all = { 1, 9 };
	struct box_test *t = *state;
	struct change *c = change_create();
	struct oid was;
	struct op *op;

	assert_true(deliver_once(t, 2, 0));
	assert_int_equal(named(t, OP_RENAME, VIEW("INBOX"), VIEW("Before")), FAIL_NONE);
	was = *home_commit(t->home);
	old_state_make(&t->home, &t->source, 2, c);
	change_move_ref(c, t->ref, &was, home_commit(t->home));
	assert_int_equal(objstore_commit(t->store->store, c, NULL), FAIL_NONE);
	change_destroy(&c);
	assert_int_equal(saved(t, VIEW("Before")), 0); /* not noted before format 3 */
	assert_true(deliver_once(t, 1, 0));
	assert_true(home_is_marked(t->home));
	assert_int_equal(saved(t, VIEW("Before")), 0);
	assert_int_equal(saved(t, VIEW("INBOX")), 1000); /* its date, though it came with the marks */
	assert_int_equal(named(t, OP_CREATE, VIEW("Sent"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(append(t, VIEW("Sent"), 0, NULL, "two"), FAIL_NONE);
	assert_int_equal(saved(t, VIEW("Sent")), 1732287159);
	for (enum op_kind kind = OP_COPY; kind <= OP_MOVE; kind++) {
		struct view target = kind == OP_COPY ? VIEW("Copies") : VIEW("Moved");

		assert_int_equal(named(t, OP_CREATE, target, VIEW_NONE), FAIL_NONE);
		op = select_op(kind, VIEW("INBOX"), &all);
		op->target = target;
		assert_int_equal(apply(t, op), FAIL_NONE);
		assert_int_equal(saved(t, target), 1732287159);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_new_mailbox_gives_dense_uids_from_one, setup, teardown),
		cmocka_unit_test_setup_teardown(flags_and_keywords_are_set_removed_and_replaced, setup, teardown),
		cmocka_unit_test_setup_teardown(a_message_changed_since_is_left_alone, setup, teardown),
		cmocka_unit_test_setup_teardown(moves_keep_the_guid_and_copies_get_their_own, setup, teardown),
		cmocka_unit_test_setup_teardown(expunge_takes_only_the_deleted, setup, teardown),
		cmocka_unit_test_setup_teardown(what_is_delivered_again_comes_in_once, setup, teardown),
		cmocka_unit_test_setup_teardown(a_message_knows_when_it_came_into_its_mailbox, setup, teardown),
		cmocka_unit_test_setup_teardown(rename_takes_children_along_and_makes_parents, setup, teardown),
		cmocka_unit_test_setup_teardown(renaming_inbox_moves_its_messages_and_leaves_it, setup, teardown),
		cmocka_unit_test_setup_teardown(a_mailbox_that_got_mail_is_not_deleted_as_empty, setup, teardown),
		cmocka_unit_test_setup_teardown(a_mailbox_made_again_has_a_new_uidvalidity, setup, teardown),
		cmocka_unit_test_setup_teardown(subscriptions_and_settings_are_kept, setup, teardown),
		cmocka_unit_test_setup_teardown(the_tree_is_in_order_whatever_the_mailboxes_are_called, setup, teardown),
		cmocka_unit_test_setup_teardown(more_subscriptions_than_the_store_holds_are_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(more_mailboxes_than_the_store_holds_are_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(a_message_is_left_alone_for_who_knows_a_foreign_state, setup, teardown),
		cmocka_unit_test_setup_teardown(before_lanes_count_no_other_node_gives_uids_in_what_it_made, setup, teardown),
		cmocka_unit_test_setup_teardown(a_commit_says_what_was_done, setup, teardown),
		cmocka_unit_test_setup_teardown(names_that_are_none_are_refused, setup, teardown),
		cmocka_unit_test(entries_of_messages_have_one_spelling),
		cmocka_unit_test(digits_of_entries_are_told_from_all_else),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
