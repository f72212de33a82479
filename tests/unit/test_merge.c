/* The join of two states: what stays, what goes, what waits for a UID, and that neither order nor route matters. */
#include "merge_help.h"

#include "../merge/old_states.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

/* Messages. -------------------------------------------------------------------------------------------------------- */

static void a_state_that_knows_the_other_is_the_answer(void **state)
{
	struct merge_test *t = *state;
	struct home *older = home_ref(t->nodes[0]), *joined;

	deliver(t, 0, "INBOX", "one");
	joined = join_of(t, older, t->nodes[0]);
	assert_false(t->report.joined);
	assert_ptr_equal(joined, t->nodes[0]);
	home_unref(&joined);
	home_unref(&older);
}

static void a_join_is_known_to_what_comes_after_it(void **state)
{
	struct merge_test *t = *state;
	struct home *joined;

	deliver(t, 0, "INBOX", "one");
	deliver(t, 1, "INBOX", "two");
	hear(t, 0, 1);
	joined = home_ref(t->nodes[0]);
	assert_true(t->report.joined);
	deliver(t, 0, "INBOX", "three");
	assert_true(home_is_ancestor(joined, t->nodes[0]));
	assert_false(home_is_ancestor(t->nodes[0], joined));
	hear(t, 1, 0);
	assert_ptr_equal(t->nodes[0], t->nodes[1]);
	home_unref(&joined);
}

static void two_joins_of_one_name_do_not_know_each_other(void **state)
{
	struct merge_test *t = *state;
	struct home *other;

	deliver(t, 0, "INBOX", "one");
	deliver(t, 1, "INBOX", "two");
	hear(t, 0, 1);
	assert_true(t->report.joined);
	other = home_copy(t->nodes[0]);
	other->commit.at[0] ^= 1;
	assert_false(home_is_ancestor(other, t->nodes[0]));
	assert_false(home_is_ancestor(t->nodes[0], other));
	home_unref(&other);
}

static void messages_of_both_sides_stay(void **state) /* J1, J3 */
{
	struct merge_test *t = *state;

	deliver(t, 0, "INBOX", "here");
	deliver(t, 1, "INBOX", "there");
	assert_box(t, 0, "INBOX", "1:");
	assert_box(t, 1, "INBOX", "32:");
	hear(t, 0, 1);
	assert_box(t, 0, "INBOX", "32: 1w"); /* UID 1 would come below the 33 that node 1 has shown */
	assert_int_equal(t->report.renumbered, 1);
	assert_int_equal(apply(t, 0, op_of(OP_SETTLE, "INBOX")), FAIL_NONE);
	assert_box(t, 0, "INBOX", "32: 512:");
}

static void an_expunged_message_does_not_come_back(void **state) /* J1 */
{
	struct merge_test *t = *state;

	deliver(t, 0, "INBOX", "one");
	hear(t, 1, 0);
	hear(t, 2, 0);
	expunge(t, 0, 1);
	flag(t, 1, 1, FLAG_FLAGGED, "", true);
	flag(t, 2, 1, 0, "work", true);
	heal(t);
	assert_box(t, 0, "INBOX", "");
}

static void each_flag_merges_by_itself(void **state) /* J2 */
{
	struct merge_test *t = *state;

	deliver(t, 0, "INBOX", "one");
	flag(t, 0, 1, FLAG_ANSWERED | FLAG_DRAFT, "$Junk", true);
	hear(t, 1, 0);
	hear(t, 2, 0);
	flag(t, 0, 1, FLAG_SEEN, "", true);
	flag(t, 0, 1, FLAG_ANSWERED, "", false);
	flag(t, 1, 1, FLAG_DRAFT, "", false);
	flag(t, 1, 1, FLAG_FLAGGED, "Work", true);
	flag(t, 2, 1, 0, "$junk", false);
	heal(t);
	assert_box(t, 0, "INBOX", "1:FS+Work");
}

static void a_keyword_is_one_in_any_case(void **state)
{
	struct merge_test *t = *state;

	deliver(t, 0, "INBOX", "one");
	hear(t, 1, 0);
	flag(t, 0, 1, 0, "work", true);
	flag(t, 1, 1, FLAG_SEEN, "", true);
	flag(t, 1, 1, 0, "WORK", true);
	hear(t, 0, 1);
	assert_box(t, 0, "INBOX", "1:S+WORK"); /* the newer stamp's */
	assert_true(view_equal_nocase(mailbox_info(box(t, 0, "INBOX"))->keywords, VIEW("work")));
}

static void a_uid_stays_where_it_surprises_nobody(void **state) /* J3 */
{
	struct merge_test *t = *state;

	deliver(t, 0, "INBOX", "common");
	hear(t, 1, 0);
	flag(t, 0, 1, FLAG_SEEN, "", true);
	deliver(t, 1, "INBOX", "past what node 0 has shown");
	hear(t, 0, 1);
	assert_box(t, 0, "INBOX", "1:S 32:");
	assert_int_equal(t->report.renumbered, 0);
}

static void what_differs_takes_the_name_of_the_join(void **state) /* J4 */
{
	struct merge_test *t = *state;
	struct message m;

	deliver(t, 0, "INBOX", "one");
	deliver(t, 0, "INBOX", "two");
	hear(t, 1, 0);
	flag(t, 0, 1, FLAG_SEEN, "", true);
	flag(t, 1, 1, FLAG_SEEN, "", true);
	deliver(t, 1, "INBOX", "three");
	hear(t, 0, 1);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->highestmodseq, home_modseq(t->nodes[0]));
	assert_int_equal(mailbox_message(box(t, 0, "INBOX"), &t->memory.source, 1, &m, &t->why), FAIL_NONE);
	assert_true(m.modseq < home_modseq(t->nodes[0])); /* both show the same */
	assert_int_equal(mailbox_message(box(t, 0, "INBOX"), &t->memory.source, 32, &m, &t->why), FAIL_NONE);
	assert_int_equal(m.modseq, home_modseq(t->nodes[0]));
	assert_int_equal(mailbox_info(box(t, 0, "Sent"))->highestmodseq, modseq_of((struct stamp){ 1, 0 }));
}

static void the_same_move_on_both_sides_arrives_once(void **state)
{
	struct merge_test *t = *state;

	deliver(t, 0, "INBOX", "one");
	hear(t, 1, 0);
	select_uid(t, 0, OP_MOVE, 1, "Trash");
	select_uid(t, 1, OP_MOVE, 1, "Trash");
	hear(t, 0, 1);
	assert_box(t, 0, "INBOX", "");
	assert_box(t, 0, "Trash", "32:"); /* past node 0's UIDNEXT of 2 */
}

/* Node 0 and node 1 each get a message, and then lose the marks above `format`. */
static void diverge_in(struct merge_test *t, unsigned format)
{
	for (unsigned node = 0; node < 2; node++) {
		struct change *c = change_create();

		deliver(t, node, "INBOX", node ? "two" : "one");
		old_state_make(&t->nodes[node], &t->memory.source, format, c);
		keep_change(t, c);
		assert_false(home_is_marked(t->nodes[node]));
	}
}

static void the_merge_of_unmarked_states_has_the_marks(void **state)
{
	struct merge_test *t = *state;
	struct mailbox_cursor c;
	struct message m;

	diverge_in(t, 1);
	hear(t, 0, 1);
	assert_true(home_is_marked(t->nodes[0]));
	assert_true(home_knows(t->nodes[0], home_modseq(t->nodes[1])));
	assert_true(modseq_tag(home_modseq(t->nodes[0])) >= JOIN_TAG_FIRST_2);
	mailbox_seek_uid(box(t, 0, "INBOX"), 1, &c);
	assert_int_equal(mailbox_next(&c, &t->memory.source, &m, NULL, &t->why), FAIL_NONE);
	m.saved = 0; /* as format 1 has stored it */
	assert_int_equal(home_time_saved(t->nodes[0], &m), 0);
}

/* RFC 8514 3: the time belongs to the origin. */
static void a_message_came_with_the_move_that_counts(void **state)
{
	struct merge_test *t = *state;
	struct mailbox_cursor c;
	struct message m;
	int64_t last;

	deliver(t, 0, "INBOX", "one");
	hear(t, 1, 0);
	select_uid(t, 0, OP_MOVE, 1, "Trash");
	select_uid(t, 1, OP_MOVE, 1, "Trash");
	last = 1732287160 + (int64_t)t->ops - 1;
	hear(t, 0, 1);
	mailbox_seek_uid(box(t, 0, "Trash"), 1, &c);
	assert_int_equal(mailbox_next(&c, &t->memory.source, &m, NULL, &t->why), FAIL_NONE);
	assert_int_equal(m.origin.lane, 1);
	assert_int_equal(m.saved, last);
}

static void a_guid_that_is_there_twice_is_never_lost(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	deliver(t, 0, "INBOX", "one");
	hear(t, 1, 0);
	select_uid(t, 0, OP_MOVE, 1, "A");
	select_uid(t, 1, OP_MOVE, 1, "Trash");
	hear(t, 0, 1);
	assert_box(t, 0, "A", "1:");
	assert_box(t, 0, "Trash", "32:");
}

/* Two nodes that are apart may each write the same notice, or take the same message in: one guid, other octets. */
static void a_uid_keeps_its_octets(void **state) /* J3 */
{
	struct merge_test *t = *state;

	for (unsigned round = 0; round < 8; round++) { /* either state is the first of the join in some */
		struct message shown[2], kept;

		for (unsigned node = 0; node < 2; node++) {
			t->ops -= node; /* the same seed */
			deliver(t, node, "INBOX", node ? "written at node 1, and longer" : "written at node 0");
			assert_int_equal(mailbox_message(box(t, node, "INBOX"), &t->memory.source,
							 mailbox_info(box(t, node, "INBOX"))->uidnext - 1, &shown[node],
							 NULL),
					 FAIL_NONE);
		}
		const struct message *last = &shown[shown[1].uid > shown[0].uid];

		hear(t, 0, 1);
		hear(t, 1, 0);
		assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->messages, round + 1);
		assert_int_equal(mailbox_message(box(t, 0, "INBOX"), &t->memory.source, last->uid, &kept, NULL),
				 FAIL_NONE);
		assert_true(oid_equal(&kept.blob, &last->blob));
		assert_int_equal(kept.size, last->size);
	}
}

static void a_lane_used_twice_retires_the_uid(void **state)
{
	struct merge_test *t = *state;

	home_unref(&t->nodes[1]);
	t->nodes[1] = home_ref(t->nodes[0]); /* an old image of node 0 */
	deliver(t, 0, "INBOX", "one");
	t->ops = 100;
	{
		struct op *op = op_of(OP_APPEND, "INBOX");
		struct home *mine = t->nodes[0];

		op_add_message(op, blob_create(VIEW("another")), 1000, 0, NULL, 0);
		t->nodes[0] = t->nodes[1];
		assert_int_equal(apply(t, 0, op), FAIL_NONE);
		t->nodes[1] = t->nodes[0];
		t->nodes[0] = mine;
	}
	hear(t, 0, 1);
	assert_int_equal(t->report.retired, 1);
	assert_box(t, 0, "INBOX", "2w");
	assert_int_equal(apply(t, 0, op_of(OP_SETTLE, "INBOX")), FAIL_NONE);
	assert_box(t, 0, "INBOX", "2: 3:");
}

static void the_same_messages_and_counters_after_all_are_gone(void **state)
{
	struct merge_test *t = *state;

	deliver(t, 0, "INBOX", "one");
	expunge(t, 0, 1);
	deliver(t, 1, "INBOX", "two");
	expunge(t, 1, 32);
	heal(t);
	assert_box(t, 0, "INBOX", "");
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->uidnext, 33);
}

/* Mailboxes. ------------------------------------------------------------------------------------------------------- */

static void a_mailbox_made_on_one_side_is_kept_as_it_is(void **state)
{
	struct merge_test *t = *state;
	struct oid tree;

	assert_int_equal(named(t, 1, OP_CREATE, "New", ""), FAIL_NONE);
	deliver(t, 1, "New", "one");
	tree = *mailbox_tree(box(t, 1, "New"));
	deliver(t, 0, "INBOX", "two");
	hear(t, 0, 1);
	assert_true(oid_equal(mailbox_tree(box(t, 0, "New")), &tree));
}

static void a_deleted_mailbox_lives_on_with_what_was_new(void **state)
{
	struct merge_test *t = *state;
	struct guid id;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	deliver(t, 0, "A", "old");
	id = mailbox_info(box(t, 0, "A"))->id;
	hear(t, 1, 0);
	deliver(t, 0, "A", "seen by nobody else");
	assert_int_equal(named(t, 0, OP_DELETE, "A", ""), FAIL_NONE);
	deliver(t, 1, "A", "new");
	assert_box(t, 1, "A", "1: 32:");
	hear(t, 0, 1);
	assert_box(t, 0, "A", "32:"); /* past UIDNEXT 3, which node 0 has shown */
	assert_true(guid_equal(&mailbox_info(box(t, 0, "A"))->id, &id));
}

static void a_mailbox_that_comes_back_names_no_uid_twice(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	hear(t, 1, 0);
	t->reachable = 3; /* node 1 leaves UIDs to node 0 */
	for (unsigned i = 0; i < 5; i++)
		deliver(t, 0, "A", "shown on node 0 as 1 to 5");
	assert_int_equal(named(t, 0, OP_DELETE, "A", ""), FAIL_NONE);
	deliver(t, 1, "A", "waits");
	hear(t, 0, 1);
	assert_int_equal(apply(t, 0, op_of(OP_SETTLE, "A")), FAIL_NONE);
	assert_box(t, 0, "A", "6:");
}

static void a_deleted_mailbox_without_news_stays_deleted(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	deliver(t, 0, "A", "old");
	hear(t, 1, 0);
	assert_int_equal(named(t, 0, OP_DELETE, "A", ""), FAIL_NONE);
	deliver(t, 1, "INBOX", "elsewhere");
	hear(t, 0, 1);
	assert_box(t, 0, "A", "none");
}

static void two_mailboxes_of_one_name_become_one(void **state)
{
	struct merge_test *t = *state;
	struct guid id;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	id = mailbox_info(box(t, 0, "A"))->id;
	deliver(t, 0, "A", "here");
	deliver(t, 1, "INBOX", "later");
	assert_int_equal(named(t, 1, OP_CREATE, "A", ""), FAIL_NONE);
	deliver(t, 1, "A", "there");
	hear(t, 0, 1);
	assert_true(guid_equal(&mailbox_info(box(t, 0, "A"))->id, &id)); /* the older */
	assert_box(t, 0, "A", "1: 1w");
	assert_int_equal(t->report.mailboxes, 1);
}

static void a_stale_node_neither_loses_nor_revives_messages_of_a_united_mailbox(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	deliver(t, 1, "INBOX", "later");
	assert_int_equal(named(t, 1, OP_CREATE, "A", ""), FAIL_NONE);
	deliver(t, 1, "A", "stays");
	deliver(t, 1, "A", "goes on node 1");
	deliver(t, 1, "A", "goes on node 0");
	hear(t, 0, 1);
	hear(t, 2, 1);
	assert_int_equal(apply(t, 0, op_of(OP_SETTLE, "A")), FAIL_NONE);
	assert_box(t, 0, "A", "1: 2: 3:");
	for (unsigned node = 0; node < 2; node++) { /* each expunges its own */
		struct uid_range range = { node ? 33 : 3, node ? 33 : 3 };
		struct op *op = op_of(OP_FLAGS, "A");

		op->uids = &range;
		op->n_uids = 1;
		op->flags = FLAG_DELETED;
		assert_int_equal(apply(t, node, op), FAIL_NONE);
		op = op_of(OP_EXPUNGE, "A");
		op->uids = &range;
		op->n_uids = 1;
		assert_int_equal(apply(t, node, op), FAIL_NONE);
	}
	deliver(t, 1, "A", "new");
	heal(t);
	assert_int_equal(mailbox_info(box(t, 0, "A"))->messages, 1);
	assert_int_equal(apply(t, 0, op_of(OP_SETTLE, "A")), FAIL_NONE);
	assert_int_equal(mailbox_info(box(t, 0, "A"))->messages, 2);
}

static void the_inbox_of_a_user_made_on_every_side_is_one(void **state)
{
	struct merge_test *t = *state;

	for (unsigned i = 0; i < NODES; i++)
		deliver(t, i, "INBOX", "one");
	heal(t);
	assert_int_equal(home_mailboxes(t->nodes[0], ONLY_MAIL), 6);
	assert_box(t, 0, "INBOX", "1: 3w");
	deliver(t, 1, "INBOX", "two");
	heal(t);
	assert_int_equal(home_mailboxes(t->nodes[0], ONLY_MAIL), 6);
}

static void a_mailbox_that_became_part_of_two_loses_nothing(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	assert_int_equal(named(t, 0, OP_CREATE, "B", ""), FAIL_NONE);
	assert_int_equal(named(t, 0, OP_CREATE, "L", ""), FAIL_NONE);
	deliver(t, 0, "L", "one");
	for (unsigned i = 1; i < NODES; i++)
		hear(t, i, 0);
	assert_int_equal(named(t, 0, OP_RENAME, "L", "C"), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_RENAME, "A", "C"), FAIL_NONE);
	assert_int_equal(named(t, 2, OP_RENAME, "L", "D"), FAIL_NONE);
	assert_int_equal(named(t, 3, OP_RENAME, "B", "D"), FAIL_NONE);
	hear(t, 0, 1);
	assert_box(t, 0, "C", "1w");
	hear(t, 2, 3);
	assert_box(t, 2, "D", "1w");
	heal(t);
	assert_int_equal(named(t, 0, OP_SETTLE, "C", ""), FAIL_NONE);
	assert_int_equal(named(t, 0, OP_SETTLE, "D", ""), FAIL_NONE);
	assert_int_equal(mailbox_info(box(t, 0, "C"))->messages + mailbox_info(box(t, 0, "D"))->messages, 1);
}

/* Names. ----------------------------------------------------------------------------------------------------------- */

static void the_newer_name_stays(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	hear(t, 1, 0);
	hear(t, 2, 0);
	assert_int_equal(named(t, 0, OP_RENAME, "A", "B"), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_SUBSCRIBE, "x", "on"), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_RENAME, "A", "C"), FAIL_NONE);
	assert_int_equal(named(t, 2, OP_SUBSCRIBE, "y", "on"), FAIL_NONE);
	heal(t);
	assert_box(t, 0, "A", "none");
	assert_box(t, 0, "B", "none");
	assert_box(t, 0, "C", "");
}

static void renamed_twice_with_a_stale_peer(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	hear(t, 1, 0);
	assert_int_equal(named(t, 0, OP_RENAME, "A", "B"), FAIL_NONE);
	hear(t, 2, 0);
	assert_int_equal(named(t, 0, OP_RENAME, "B", "C"), FAIL_NONE);
	deliver(t, 1, "A", "to the old name");
	deliver(t, 2, "B", "to the middle one");
	heal(t);
	assert_box(t, 0, "A", "none");
	assert_box(t, 0, "B", "none");
	assert_int_equal(mailbox_info(box(t, 0, "C"))->messages + 1, 2); /* the other waits */
}

static void renamed_here_and_the_old_name_made_again_there(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	deliver(t, 0, "A", "old");
	hear(t, 1, 0);
	assert_int_equal(named(t, 0, OP_RENAME, "A", "B"), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_DELETE, "A", ""), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_CREATE, "A", ""), FAIL_NONE);
	deliver(t, 1, "A", "new");
	hear(t, 0, 1);
	assert_box(t, 0, "A", "32:");
	assert_box(t, 0, "B", "none"); /* deleted, with nothing new in it */
}

static void renames_of_two_to_one_name_unite_them(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "A", ""), FAIL_NONE);
	assert_int_equal(named(t, 0, OP_CREATE, "B", ""), FAIL_NONE);
	deliver(t, 0, "A", "a");
	deliver(t, 0, "B", "b");
	hear(t, 1, 0);
	hear(t, 2, 0);
	assert_int_equal(named(t, 0, OP_RENAME, "A", "C"), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_RENAME, "B", "C"), FAIL_NONE);
	deliver(t, 2, "B", "to what was united");
	heal(t);
	assert_box(t, 0, "A", "none");
	assert_box(t, 0, "B", "none");
	assert_int_equal(apply(t, 0, op_of(OP_SETTLE, "C")), FAIL_NONE);
	assert_int_equal(mailbox_info(box(t, 0, "C"))->messages, 3);
}

static void a_child_follows_its_renamed_parent(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_CREATE, "Old", ""), FAIL_NONE);
	hear(t, 1, 0);
	assert_int_equal(named(t, 0, OP_RENAME, "Old", "New"), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_CREATE, "Old/child/x", ""), FAIL_NONE);
	hear(t, 0, 1);
	assert_box(t, 0, "Old", "none");
	assert_box(t, 0, "Old/child", "none");
	assert_box(t, 0, "New/child/x", "");
	assert_int_equal(named(t, 1, OP_SUBSCRIBE, "z", "on"), FAIL_NONE); /* who still has the old names comes to the same */
	heal(t);
	assert_box(t, 1, "New/child/x", "");
}

static void a_child_that_would_get_too_long_a_name_stays(void **state)
{
	struct merge_test *t = *state;
	char long_name[900], child[400];

	memset(long_name, 'n', sizeof(long_name));
	long_name[sizeof(long_name) - 1] = '\0';
	memset(child, 'c', sizeof(child));
	memcpy(child, "Old/", 4);
	child[sizeof(child) - 1] = '\0';
	assert_int_equal(named(t, 0, OP_CREATE, "Old", ""), FAIL_NONE);
	hear(t, 1, 0);
	assert_int_equal(named(t, 0, OP_RENAME, "Old", long_name), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_CREATE, child, ""), FAIL_NONE);
	hear(t, 0, 1);
	assert_box(t, 0, child, "");
	assert_box(t, 0, long_name, "");
}

/* Lines. ----------------------------------------------------------------------------------------------------------- */

static void subscriptions_and_settings_merge_by_themselves(void **state)
{
	struct merge_test *t = *state;

	assert_int_equal(named(t, 0, OP_SUBSCRIBE, "common", "on"), FAIL_NONE);
	assert_int_equal(named(t, 0, OP_SETTING, "vacation", "on"), FAIL_NONE);
	hear(t, 1, 0);
	hear(t, 2, 0);
	assert_int_equal(named(t, 0, OP_SUBSCRIBE, "common", ""), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_SUBSCRIBE, "new", "on"), FAIL_NONE);
	assert_int_equal(named(t, 1, OP_SETTING, "vacation", ""), FAIL_NONE);
	assert_int_equal(named(t, 2, OP_SETTING, "language", "eo"), FAIL_NONE);
	heal(t);
	assert_false(home_is_subscribed(t->nodes[0], VIEW("common")));
	assert_true(home_is_subscribed(t->nodes[0], VIEW("new")));
	assert_true(home_is_subscribed(t->nodes[0], VIEW("INBOX")));
	assert_int_equal(home_setting(t->nodes[0], VIEW("vacation")).len, 0);
	assert_true(view_equal(home_setting(t->nodes[0], VIEW("language")), VIEW("eo")));
	assert_true(home_is_shared(t->nodes[0]));
}

int main(void)
{
#define CLAIM(name)       cmocka_unit_test_setup_teardown(name, setup, teardown)
#define CLAIM_TWICE(name) cmocka_unit_test_setup_teardown(name, setup_twice, teardown)
	const struct CMUnitTest tests[] = {
		CLAIM(a_state_that_knows_the_other_is_the_answer),
		CLAIM(a_join_is_known_to_what_comes_after_it),
		CLAIM(two_joins_of_one_name_do_not_know_each_other),
		CLAIM(messages_of_both_sides_stay),
		CLAIM(an_expunged_message_does_not_come_back),
		CLAIM(each_flag_merges_by_itself),
		CLAIM(a_keyword_is_one_in_any_case),
		CLAIM(a_uid_stays_where_it_surprises_nobody),
		CLAIM(what_differs_takes_the_name_of_the_join),
		CLAIM(the_same_move_on_both_sides_arrives_once),
		CLAIM(the_merge_of_unmarked_states_has_the_marks),
		CLAIM(a_message_came_with_the_move_that_counts),
		CLAIM(a_guid_that_is_there_twice_is_never_lost),
		CLAIM(a_uid_keeps_its_octets),
		CLAIM(a_lane_used_twice_retires_the_uid),
		CLAIM(the_same_messages_and_counters_after_all_are_gone),
		CLAIM(a_mailbox_made_on_one_side_is_kept_as_it_is),
		CLAIM(a_deleted_mailbox_lives_on_with_what_was_new),
		CLAIM(a_mailbox_that_comes_back_names_no_uid_twice),
		CLAIM(a_deleted_mailbox_without_news_stays_deleted),
		CLAIM(two_mailboxes_of_one_name_become_one),
		CLAIM(a_stale_node_neither_loses_nor_revives_messages_of_a_united_mailbox),
		CLAIM_TWICE(the_inbox_of_a_user_made_on_every_side_is_one),
		CLAIM(a_mailbox_that_became_part_of_two_loses_nothing),
		CLAIM(the_newer_name_stays),
		CLAIM(renamed_twice_with_a_stale_peer),
		CLAIM(renamed_here_and_the_old_name_made_again_there),
		CLAIM(renames_of_two_to_one_name_unite_them),
		CLAIM(a_child_follows_its_renamed_parent),
		CLAIM(a_child_that_would_get_too_long_a_name_stays),
		CLAIM(subscriptions_and_settings_merge_by_themselves),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
