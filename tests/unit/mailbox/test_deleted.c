/* Deleted mail: what expunge, move and delete retain, what can be undeleted, what is forgotten, and how it merges. */
#include "mailbox/op.h"
#include "mailbox/purges.h"
#include "mailbox/state.h"
#include "merge/merge.h"
#include "tests/merge/memory.h"
#include "tests/unit/unit.h"

#include "lib/base/banned.h"

#define NODES 3u
#define BEGAN 1795359399 /* the time of the first op; ops are one second apart */

struct deleted_test {
	struct memory memory;
	struct home *nodes[NODES]; /* node i uses lane i */
	struct failure why;
	uint64_t ops;
};

static void keep_change(struct deleted_test *t, struct change *c)
{
	memory_take(&t->memory, c);
	change_destroy(&c);
}

static int setup_of(void **state, unsigned format)
{
	struct deleted_test *t = mem_zalloc(sizeof(*t));

	memory_init(&t->memory);
	for (unsigned i = 0; i < NODES; i++) {
		struct change *c = change_create();

		home_first(VIEW("a@example.org"), &(struct home_beginning){ { 1, 0 }, BEGAN, true, format },
			   &t->nodes[i], c);
		keep_change(t, c);
	}
	*state = t;
	return 0;
}

static int setup(void **state)
{
	return setup_of(state, FORMAT_MAX);
}

/* Cold cache: each object is available only on the second request. */
static int setup_cold(void **state)
{
	int failed = setup(state);

	((struct deleted_test *)*state)->memory.cold = true;
	return failed;
}

static int setup_format_1(void **state)
{
	return setup_of(state, 1);
}

static int setup_parts(void **state)
{
	int failed = setup_of(state, FORMAT_MAX);

	((struct deleted_test *)*state)->memory.cold = true;
	return failed;
}

static int teardown(void **state)
{
	struct deleted_test *t = *state;

	for (unsigned i = 0; i < NODES; i++)
		home_unref(&t->nodes[i]);
	memory_finish(&t->memory);
	mem_free(t);
	return 0;
}

/* Applies the op and takes ownership of it.  Asserts that the same state is read back from the store. */
static enum fail apply(struct deleted_test *t, unsigned node, struct op *op, unsigned *n)
{
	struct change *c = change_create();
	struct home *next = NULL, *read = NULL;
	struct op_result result;
	enum fail f;

	op->time = BEGAN + (int64_t)t->ops++;
	op->author = VIEW("a@example.org");
	op->node = VIEW("north");
	op->lane = op->writer = node;
	memcpy(op->seed.at, &t->ops, sizeof(t->ops));
	do
		f = home_apply(t->nodes[node], &t->memory.source, op, &next, c, &result, &t->why);
	while (f == FAIL_AGAIN);
	if (f == FAIL_NONE) {
		if (n)
			*n = result.changed ? result.n : 0;
		arena_finish(&result.arena);
		home_unref(&t->nodes[node]);
		t->nodes[node] = next;
	}
	keep_change(t, c);
	op_unref(&op);
	while (home_load(&t->memory.source, home_commit(t->nodes[node]), &read, &t->why) == FAIL_AGAIN)
		;
	assert_non_null(read);
	home_unref(&t->nodes[node]);
	t->nodes[node] = read;
	return f;
}

static void deliver(struct deleted_test *t, unsigned node, const char *name, const char *text, unsigned flags)
{
	struct view keyword = VIEW("work");
	struct op *op = op_create(OP_APPEND);

	op->name = view_str(name);
	op_add_message(op, blob_create(view_str(text)), 1000, flags, &keyword, 1);
	assert_int_equal(apply(t, node, op, NULL), FAIL_NONE);
}

static struct mailbox *box(struct deleted_test *t, unsigned node, const char *name)
{
	struct mailbox *m = NULL;

	while (home_find(t->nodes[node], &t->memory.source, view_str(name), &m, &t->why) == FAIL_AGAIN)
		;
	return m;
}

static unsigned select_uids(struct deleted_test *t, unsigned node, enum op_kind kind, const char *name, uint32_t first,
			    uint32_t last, const char *target)
{
	struct op *op = op_create(kind);
	struct uid_range range = { first, last };
	unsigned n = 0;

	op->name = view_str(name);
	op->target = view_str(target);
	op->uids = &range;
	op->n_uids = 1;
	op->flags = FLAG_DELETED;
	op->on = true;
	assert_int_equal(apply(t, node, op, &n), FAIL_NONE);
	return n;
}

static void expunge(struct deleted_test *t, unsigned node, const char *name, uint32_t first, uint32_t last)
{
	(void)select_uids(t, node, OP_FLAGS, name, first, last, "");
	(void)select_uids(t, node, OP_EXPUNGE, name, first, last, "");
}

static void delete_mailbox(struct deleted_test *t, unsigned node, const char *name)
{
	struct op *op = op_create(OP_DELETE);

	op->name = view_str(name);
	op->on = true;
	assert_int_equal(apply(t, node, op, NULL), FAIL_NONE);
}

/* Returns the number of messages undeleted. */
static unsigned undelete(struct deleted_test *t, unsigned node, const struct guid *mailbox, uint32_t first,
			 uint32_t last)
{
	struct op *op = op_create(OP_UNDELETE);
	struct uid_range range = { first, last };
	unsigned n = 0;

	op->mailbox = *mailbox;
	op->uids = &range;
	op->n_uids = 1;
	return apply(t, node, op, &n) == FAIL_NONE ? n : UINT32_MAX;
}

static bool forget(struct deleted_test *t, unsigned node, int64_t before)
{
	struct oid was = *home_commit(t->nodes[node]);
	struct op *op = op_create(OP_FORGET);

	op->before = before;
	assert_int_equal(apply(t, node, op, NULL), FAIL_NONE);
	return !oid_equal(&was, home_commit(t->nodes[node]));
}

static void put_messages(struct deleted_test *t, struct mailbox *m, struct buf *out)
{
	static const char letters[] = "RFTSD";
	struct mailbox_cursor c;
	enum object_type type;
	struct message msg;
	struct buf octets;
	unsigned n = 0;

	while (mailbox_load(m, &t->memory.source, &t->why) == FAIL_AGAIN)
		;
	mailbox_seek_uid(m, 1, &c);
	while (mailbox_next(&c, &t->memory.source, &msg, NULL, &t->why) == FAIL_NONE) {
		buf_printf(out, "%s%u:", n++ ? " " : "", msg.uid);
		for (unsigned i = 0; i < 5; i++)
			if (msg.flags >> i & 1)
				buf_putc(out, (uint8_t)letters[i]);
		buf_put(out, msg.keywords);
		buf_init(&octets, 4096);
		while (t->memory.source.read(&t->memory.source, &msg.blob, &type, &octets, &t->why) == FAIL_AGAIN)
			;
		assert_int_equal(octets.len, msg.size);
		buf_printf(out, "=%.*s", VIEW_FMT(buf_view(&octets)));
		buf_finish(&octets);
	}
}

/* Checks the live and deleted messages, written as "1:S+work=text 2:=".  A message whose blob is gone has no text. */
static void assert_box(struct deleted_test *t, unsigned node, const char *name, const char *there, const char *deleted)
{
	struct mailbox *m = box(t, node, name), *gone = NULL;
	struct buf b;

	assert_non_null(m);
	buf_init(&b, 65536);
	put_messages(t, m, &b);
	buf_putc(&b, '\0');
	assert_string_equal(b.at, there);
	buf_clear(&b);
	while (mailbox_deleted(m, &t->memory.source, &gone, &t->why) == FAIL_AGAIN)
		;
	put_messages(t, gone, &b);
	buf_putc(&b, '\0');
	assert_string_equal(b.at, deleted);
	buf_finish(&b);
}

static struct guid id_of(struct deleted_test *t, unsigned node, const char *name)
{
	return mailbox_info(box(t, node, name))->id;
}

static unsigned count_deleted_mailboxes(struct deleted_test *t, unsigned node)
{
	struct deleted_mailboxes *d = NULL;
	unsigned n;

	while (home_deleted(t->nodes[node], &t->memory.source, &d, &t->why) == FAIL_AGAIN)
		;
	n = deleted_mailboxes_count(d);
	deleted_mailboxes_destroy(&d);
	return n;
}

/* One node. -------------------------------------------------------------------------------------------------------- */

static void what_was_expunged_comes_back_as_new_mail(void **state)
{
	struct deleted_test *t = *state;
	struct guid inbox = id_of(t, 0, "INBOX");

	deliver(t, 0, "INBOX", "one", FLAG_SEEN);
	deliver(t, 0, "INBOX", "two", 0);
	deliver(t, 0, "INBOX", "three", FLAG_FLAGGED);
	expunge(t, 0, "INBOX", 1, 2);
	assert_box(t, 0, "INBOX", "3:F+work=three", "1:TS+work=one 2:T+work=two");
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.octets, 6);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->octets, 5);
	assert_int_equal(undelete(t, 0, &inbox, 1, 1), 1);
	assert_box(t, 0, "INBOX", "3:F+work=three 4:S+work=one", "1:= 2:T+work=two");
	assert_int_equal(undelete(t, 0, &inbox, 1, 1), 0); /* already undeleted */
	assert_int_equal(undelete(t, 0, &inbox, 1, UID_LAST), 1);
	assert_box(t, 0, "INBOX", "3:F+work=three 4:S+work=one 5:+work=two", "1:= 2:=");
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.octets, 0);
}

static void moves_and_drafts_leave_a_name(void **state)
{
	struct deleted_test *t = *state;

	deliver(t, 0, "INBOX", "moved", 0);
	deliver(t, 0, "INBOX", "begun", FLAG_DRAFT);
	deliver(t, 0, "Drafts", "saved", 0);
	assert_int_equal(select_uids(t, 0, OP_MOVE, "INBOX", 1, 1, "Archive"), 1);
	expunge(t, 0, "INBOX", 2, 2);
	expunge(t, 0, "Drafts", 1, 1);
	assert_box(t, 0, "INBOX", "", "1:= 2:=");
	assert_box(t, 0, "Drafts", "", "1:=");
	assert_box(t, 0, "Archive", "1:+work=moved", "");
}

static void an_account_of_format_1_keeps_deleted_mail_from_its_next_change(void **state)
{
	struct deleted_test *t = *state;

	deliver(t, 0, "INBOX", "one", 0);
	deliver(t, 0, "Sent", "two", 0);
	expunge(t, 0, "INBOX", 1, 1);
	delete_mailbox(t, 0, "Sent");
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.octets, strlen("one"));
	assert_int_equal(count_deleted_mailboxes(t, 0), 1);
}

static void a_deleted_mailbox_is_made_again(void **state)
{
	struct deleted_test *t = *state;
	struct guid sent = id_of(t, 0, "Sent");

	deliver(t, 0, "Sent", "one", FLAG_SEEN);
	deliver(t, 0, "Sent", "two", 0);
	deliver(t, 0, "Sent", "three", 0);
	expunge(t, 0, "Sent", 1, 1);
	delete_mailbox(t, 0, "Sent");
	assert_null(box(t, 0, "Sent"));
	assert_int_equal(count_deleted_mailboxes(t, 0), 1);
	assert_int_equal(undelete(t, 0, &sent, 2, 2), 1);
	assert_box(t, 0, "Sent", "1:+work=two", "");
	assert_int_equal(mailbox_info(box(t, 0, "Sent"))->special_use, SPECIAL_SENT);
	assert_int_equal(undelete(t, 0, &sent, 1, UID_LAST), 2); /* into the mailbox that now has the name */
	assert_box(t, 0, "Sent", "1:+work=two 2:+work=three 3:S+work=one", "");
	assert_int_equal(count_deleted_mailboxes(t, 0), 0);
	assert_int_equal(undelete(t, 0, &sent, 1, UID_LAST), UINT32_MAX);
	assert_int_equal(t->why.class, FAIL_NOTFOUND);
}

static void what_is_old_is_forgotten_once(void **state)
{
	struct deleted_test *t = *state;
	uint64_t since, highest;

	deliver(t, 0, "INBOX", "one", 0);
	deliver(t, 0, "INBOX", "two", 0);
	deliver(t, 0, "Sent", "three", 0);
	delete_mailbox(t, 0, "Sent"); /* + 3 s */
	expunge(t, 0, "INBOX", 1, 1); /* + 5 s */
	expunge(t, 0, "INBOX", 2, 2); /* + 7 s */
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.oldest, BEGAN + 5);
	since = mailbox_info(box(t, 0, "INBOX"))->deleted_mail.since;
	highest = mailbox_info(box(t, 0, "INBOX"))->highestmodseq;
	assert_false(forget(t, 0, BEGAN + 3));
	assert_true(forget(t, 0, BEGAN + 4));
	assert_int_equal(count_deleted_mailboxes(t, 0), 0);
	assert_box(t, 0, "INBOX", "", "1:T+work=one 2:T+work=two");
	assert_true(forget(t, 0, BEGAN + 6));
	assert_false(forget(t, 0, BEGAN + 6));
	assert_box(t, 0, "INBOX", "", "1:= 2:T+work=two"); /* a tombstone stays for 30 days */
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.octets, 3);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.since, since);
	t->ops += 31 * 86400;
	assert_true(forget(t, 0, BEGAN + 6));
	assert_box(t, 0, "INBOX", "", "2:T+work=two");
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.oldest, BEGAN + 7);
	assert_true(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.since > since);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->highestmodseq, highest);
	assert_true(forget(t, 0, INT64_MAX));
	assert_box(t, 0, "INBOX", "", "");
}

/* The tree of deleted mail grows with the message tree, whether or not it was loaded. */
static void deleted_mail_is_found_whatever_came_later(void **state)
{
	struct deleted_test *t = *state;
	struct guid inbox = id_of(t, 0, "INBOX");
	struct op *op = op_create(OP_APPEND);

	deliver(t, 0, "INBOX", "one", 0);
	expunge(t, 0, "INBOX", 1, 1);
	op->name = VIEW("INBOX");
	for (unsigned i = 0; i < 2100; i++)
		op_add_message(op, blob_create(VIEW("x")), 1000, 0, NULL, 0);
	assert_int_equal(apply(t, 0, op, NULL), FAIL_NONE);
	assert_true(mailbox_info(box(t, 0, "INBOX"))->uidnext > 32768); /* UIDs are divided among lanes */
	expunge(t, 0, "INBOX", 32768, 32768);
	assert_int_equal(undelete(t, 0, &inbox, 1, 1), 1);
	expunge(t, 0, "INBOX", 1, UID_LAST);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->messages, 0);
	assert_int_equal(undelete(t, 0, &inbox, 1, UID_LAST), 2101);
}

/* Several nodes. --------------------------------------------------------------------------------------------------- */

/* Merges the state of `from` into `node`.  Asserts that both merge orders give the same commit. */
static void hear(struct deleted_test *t, unsigned node, unsigned from)
{
	struct home *x = t->nodes[node], *y = t->nodes[from], *joined[2] = { NULL, NULL };

	for (unsigned i = 0; i < 2; i++) {
		struct change *c = change_create();
		struct join_report report;
		enum fail f;

		do
			f = home_join(i ? y : x, i ? x : y, &t->memory.source, &joined[i], c, &report, &t->why);
		while (f == FAIL_AGAIN);
		if (f != FAIL_NONE)
			fail_msg("%s", t->why.text);
		keep_change(t, c);
	}
	assert_true(oid_equal(home_commit(joined[0]), home_commit(joined[1])));
	home_unref(&joined[1]);
	home_unref(&t->nodes[node]);
	t->nodes[node] = joined[0];
}

/* Merges until all nodes converge on one commit. */
static void heal(struct deleted_test *t)
{
	for (unsigned round = 0; round < 3; round++)
		for (unsigned i = 0; i < NODES; i++)
			hear(t, i, (i + 1) % NODES);
	for (unsigned i = 1; i < NODES; i++)
		hear(t, i, 0);
	for (unsigned i = 1; i < NODES; i++)
		assert_true(oid_equal(home_commit(t->nodes[0]), home_commit(t->nodes[i])));
}

static void what_another_node_expunged_comes_back_here(void **state)
{
	struct deleted_test *t = *state;
	struct guid inbox = id_of(t, 0, "INBOX");

	deliver(t, 0, "INBOX", "one", 0);
	deliver(t, 0, "INBOX", "two", 0);
	heal(t);
	expunge(t, 1, "INBOX", 1, 1);
	deliver(t, 2, "Sent", "else", 0);
	(void)select_uids(t, 2, OP_FLAGS, "INBOX", 1, 1, ""); /* node 2 is not up to date */
	heal(t);
	assert_box(t, 0, "INBOX", "2:+work=two", "1:T+work=one");
	assert_int_equal(undelete(t, 2, &inbox, 1, 1), 1);
	heal(t);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->messages + mailbox_has_pending(box(t, 0, "INBOX")), 2);
}

static void what_two_nodes_take_back_is_there_once(void **state)
{
	struct deleted_test *t = *state;
	struct guid inbox = id_of(t, 0, "INBOX");
	struct op *op;

	deliver(t, 0, "INBOX", "one", 0);
	expunge(t, 0, "INBOX", 1, 1);
	heal(t);
	assert_int_equal(undelete(t, 0, &inbox, 1, 1), 1);
	assert_int_equal(undelete(t, 1, &inbox, 1, 1), 1);
	heal(t);
	op = op_create(OP_SETTLE);
	op->name = VIEW("INBOX");
	assert_int_equal(apply(t, 0, op, NULL), FAIL_NONE);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->messages, 1);
}

static void what_was_forgotten_or_taken_back_stays_so(void **state)
{
	struct deleted_test *t = *state;
	struct guid inbox = id_of(t, 0, "INBOX");

	deliver(t, 0, "INBOX", "one", 0);
	deliver(t, 0, "INBOX", "two", 0);
	deliver(t, 0, "Sent", "three", 0);
	expunge(t, 0, "INBOX", 1, 2);
	delete_mailbox(t, 0, "Sent");
	heal(t);
	assert_int_equal(undelete(t, 0, &inbox, 1, 1), 1);
	deliver(t, 1, "INBOX", "news", 0); /* node 1 is not up to date */
	deliver(t, 1, "Drafts", "four", 0);
	delete_mailbox(t, 1, "Drafts");
	assert_true(forget(t, 2, INT64_MAX));
	hear(t, 1, 0);
	assert_int_equal(count_deleted_mailboxes(t, 1), 2);
	heal(t);
	assert_int_equal(count_deleted_mailboxes(t, 0), 1); /* Drafts */
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.octets, 0);
	assert_int_equal(undelete(t, 0, &inbox, 1, UID_LAST), 0);
}

/* A mailbox that one node deleted survives with the mail that another delivered to it.  The rest can be undeleted. */
static void a_mailbox_that_lives_on_gets_the_rest_back(void **state)
{
	struct deleted_test *t = *state;
	struct guid sent = id_of(t, 0, "Sent");

	deliver(t, 0, "Sent", "one", 0);
	heal(t);
	delete_mailbox(t, 0, "Sent");
	deliver(t, 1, "Sent", "news", 0);
	heal(t);
	assert_int_equal(mailbox_info(box(t, 0, "Sent"))->messages + mailbox_has_pending(box(t, 0, "Sent")), 1);
	assert_int_equal(undelete(t, 0, &sent, 1, UID_LAST), 1);
	assert_int_equal(count_deleted_mailboxes(t, 0), 0);
}

static void store_in_parts(struct deleted_test *t, unsigned node, const struct guid *mailbox, const char *text)
{
	struct uid_range all = { 1, UID_LAST };
	struct oid id = object_id(OBJECT_BLOB, view_str(text));
	struct op *op = op_create(OP_STORE);
	unsigned n = 0;

	op->mailbox = *mailbox;
	op->uids = &all;
	op->n_uids = 1;
	op_add_form(op, &id, parts_create(view_str(text), &(struct parts_range){ .len = 1 }, 1));
	assert_int_equal(apply(t, node, op, &n), FAIL_NONE);
	assert_int_equal(n, 1);
}

/* In several mailboxes, because the sides of a merge are ordered by commit id. */
static void a_deleted_mailbox_stays_converted_unless_it_was_taken_back(void **state)
{
	static const char *const names[] = { "Sent", "Junk", "Trash", "Archive", "Drafts" };
	struct deleted_test *t = *state;

	for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct guid id = id_of(t, 0, names[i]);
		struct message m;

		deliver(t, 0, names[i], "one", 0);
		delete_mailbox(t, 0, names[i]);
		heal(t);
		store_in_parts(t, 0, &id, "one");
		deliver(t, 1, "INBOX", "other", 0);
		assert_int_equal(undelete(t, 2, &id, 1, UID_LAST), 1);
		hear(t, 1, 0);
		hear(t, 2, 1);
		assert_int_equal(count_deleted_mailboxes(t, 2), 0);
		assert_int_equal(undelete(t, 1, &id, 1, UID_LAST), 1);
		while (mailbox_message(box(t, 1, names[i]), &t->memory.source,
				       mailbox_info(box(t, 1, names[i]))->uidnext - 1, &m, &t->why) == FAIL_AGAIN)
			;
		assert_false(oid_is_none(&m.parts));
	}
}

/* Purge. ----------------------------------------------------------------------------------------------------------- */

/* Purges the messages with these texts, or all mail if `n` is 0.  Returns whether anything changed. */
static bool purge(struct deleted_test *t, unsigned node, const char *const *texts, unsigned n)
{
	struct oid was = *home_commit(t->nodes[node]);
	struct op *op = op_create(OP_PURGE);

	op->name = VIEW("1");
	op->on = true;
	op->n_blobs = n;
	op->blobs = arena_alloc(&op->arena, n * sizeof(op->blobs[0]));
	for (unsigned i = 0; i < n; i++)
		op->blobs[i] = object_id(OBJECT_BLOB, view_str(texts[i]));
	assert_int_equal(apply(t, node, op, NULL), FAIL_NONE);
	return !oid_equal(&was, home_commit(t->nodes[node]));
}

static void purged_messages_are_gone_wherever_they_were(void **state)
{
	struct deleted_test *t = *state;
	struct guid archive = id_of(t, 0, "Archive");
	const char *const secrets[] = { "secret", "other" };
	uint64_t sent;

	deliver(t, 0, "INBOX", "secret", FLAG_SEEN);
	deliver(t, 0, "INBOX", "kept", 0);
	deliver(t, 0, "INBOX", "other", FLAG_DELETED);
	(void)select_uids(t, 0, OP_COPY, "INBOX", 1, 2, "Archive");
	(void)select_uids(t, 0, OP_COPY, "INBOX", 1, 1, "Trash");
	deliver(t, 0, "Sent", "kept", 0);
	expunge(t, 0, "INBOX", 1, 2);
	delete_mailbox(t, 0, "Archive");
	delete_mailbox(t, 0, "Trash");
	sent = mailbox_info(box(t, 0, "Sent"))->highestmodseq;
	assert_true(purge(t, 0, secrets, 2));
	assert_box(t, 0, "INBOX", "", "1:= 2:T+work=kept 3:=");
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->deleted_mail.octets, 4);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->messages, 0);
	assert_true(mailbox_info(box(t, 0, "Sent"))->highestmodseq == sent);
	assert_int_equal(count_deleted_mailboxes(t, 0), 1); /* nothing is left of Trash */
	assert_int_equal(undelete(t, 0, &archive, 1, UID_LAST), 1);
	assert_box(t, 0, "Archive", "1:+work=kept", "");
	assert_false(purge(t, 0, secrets, 2));
}

/* Each node repeats a purge when it learns of it, since concurrent changes may have brought a message back. */
static void what_comes_back_with_another_node_is_purged_there(void **state)
{
	static const char *const secret = "secret";
	struct deleted_test *t = *state;

	deliver(t, 0, "INBOX", "secret", 0);
	heal(t);
	assert_true(purge(t, 0, &secret, 1));
	(void)select_uids(t, 1, OP_FLAGS, "INBOX", 1, 1, "");
	heal(t);
	assert_box(t, 1, "INBOX", "", "1:=");
	assert_false(purge(t, 1, &secret, 1));

	deliver(t, 0, "INBOX", "secret", 0);
	heal(t);
	assert_true(purge(t, 0, &secret, 1));
	(void)select_uids(t, 1, OP_COPY, "INBOX", 1, UID_LAST, "Sent");
	expunge(t, 2, "INBOX", 1, UID_LAST); /* node 2 retains it as deleted mail */
	heal(t);
	for (unsigned i = 0; i < NODES; i++)
		(void)purge(t, i, &secret, 1);
	heal(t);
	for (unsigned i = 0; i < NODES; i++)
		assert_false(purge(t, i, &secret, 1));
}

static void all_mail_of_a_user_can_go(void **state)
{
	struct deleted_test *t = *state;
	struct guid inbox = id_of(t, 0, "INBOX");
	uint32_t uidvalidity = mailbox_info(box(t, 0, "INBOX"))->uidvalidity;

	deliver(t, 0, "INBOX", "one", 0);
	deliver(t, 0, "Sent", "two", 0);
	heal(t);
	delete_mailbox(t, 0, "Sent");
	deliver(t, 1, "Drafts", "three", 0);
	assert_true(purge(t, 0, NULL, 0));
	assert_int_equal(count_deleted_mailboxes(t, 0), 0);
	assert_box(t, 0, "INBOX", "", "");
	assert_box(t, 0, "Sent", "", "");
	assert_true(mailbox_info(box(t, 0, "INBOX"))->uidvalidity > uidvalidity);
	assert_int_equal(undelete(t, 0, &inbox, 1, UID_LAST), UINT32_MAX);
	heal(t);
	assert_true(purge(t, 1, NULL, 0)); /* the mail delivered to node 1 meanwhile */
	heal(t);
	for (unsigned i = 0; i < NODES; i++) {
		assert_box(t, i, "INBOX", "", "");
		assert_int_equal(home_mailboxes(t->nodes[i], ONLY_MAIL), 6);
		assert_false(purge(t, i, NULL, 0));
	}
}

static void mail_that_came_after_the_account_was_examined_is_not_purged(void **state)
{
	struct deleted_test *t = *state;
	struct op *op = op_create(OP_PURGE);

	op->name = VIEW("1");
	op->if_unchanged = true;
	op->unchanged_since = home_modseq(t->nodes[0]);
	deliver(t, 1, "INBOX", "late", 0);
	heal(t);
	assert_int_equal(apply(t, 0, op, NULL), FAIL_LATER);
	assert_int_equal(mailbox_info(box(t, 0, "INBOX"))->messages, 1);
}

/* Returns how many nodes have erased the purged blob, or -1 if there is no purge record. */
static int count_done(struct deleted_test *t, unsigned node, const struct oid *blob)
{
	struct table_records all = { 0 };
	struct arena arena;
	int n = -1;

	arena_init(&arena);
	while (home_read_table(t->nodes[node], &t->memory.source, PURGES_TABLE, &all, &t->why) == FAIL_AGAIN)
		;
	for (size_t i = 0; i < all.n; i++) {
		struct purge p;

		purge_read(all.at[i], &arena, &p);
		assert_int_equal(p.n_blobs, 1);
		assert_true(oid_equal(p.blobs, blob));
		n = 0;
		for (uint8_t k = 0; k < NODES; k++)
			n += purge_is_done_by(all.at[i], &(struct node_id){ { k } });
	}
	table_records_finish(&all);
	arena_finish(&arena);
	return n;
}

static void done(struct deleted_test *t, unsigned node, bool all)
{
	struct op *op = op_create(OP_PURGED);
	struct node_hex hex = node_hex(&(struct node_id){ { (uint8_t)node } });

	op->name = VIEW("1");
	op->value = all ? VIEW_NONE : view_str(hex.s);
	assert_int_equal(apply(t, node, op, NULL), FAIL_NONE);
}

static void every_node_notes_that_it_has_erased_what_was_purged(void **state)
{
	static const char *const secret = "secret";
	struct deleted_test *t = *state;
	struct oid blob = object_id(OBJECT_BLOB, view_str(secret));

	assert_int_equal(count_done(t, 0, &blob), -1);
	assert_true(purge(t, 0, &secret, 1));
	heal(t);
	for (unsigned i = 0; i < NODES; i++) {
		assert_int_equal(count_done(t, i, &blob), 0);
		done(t, i, false);
	}
	heal(t);
	assert_int_equal(count_done(t, 1, &blob), NODES);
	assert_false(purge(t, 1, &secret, 1)); /* the purge record is unchanged */
	done(t, 2, true);
	heal(t);
	assert_int_equal(count_done(t, 0, &blob), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(what_was_expunged_comes_back_as_new_mail, setup, teardown),
		cmocka_unit_test_setup_teardown(what_was_expunged_comes_back_as_new_mail, setup_cold, teardown),
		cmocka_unit_test_setup_teardown(moves_and_drafts_leave_a_name, setup, teardown),
		cmocka_unit_test_setup_teardown(an_account_of_format_1_keeps_deleted_mail_from_its_next_change,
						setup_format_1, teardown),
		cmocka_unit_test_setup_teardown(a_deleted_mailbox_is_made_again, setup, teardown),
		cmocka_unit_test_setup_teardown(a_deleted_mailbox_stays_converted_unless_it_was_taken_back, setup_parts,
						teardown),
		cmocka_unit_test_setup_teardown(a_deleted_mailbox_is_made_again, setup_cold, teardown),
		cmocka_unit_test_setup_teardown(what_is_old_is_forgotten_once, setup, teardown),
		cmocka_unit_test_setup_teardown(what_is_old_is_forgotten_once, setup_cold, teardown),
		cmocka_unit_test_setup_teardown(deleted_mail_is_found_whatever_came_later, setup, teardown),
		cmocka_unit_test_setup_teardown(deleted_mail_is_found_whatever_came_later, setup_cold, teardown),
		cmocka_unit_test_setup_teardown(what_another_node_expunged_comes_back_here, setup, teardown),
		cmocka_unit_test_setup_teardown(what_another_node_expunged_comes_back_here, setup_cold, teardown),
		cmocka_unit_test_setup_teardown(what_two_nodes_take_back_is_there_once, setup, teardown),
		cmocka_unit_test_setup_teardown(what_was_forgotten_or_taken_back_stays_so, setup, teardown),
		cmocka_unit_test_setup_teardown(what_was_forgotten_or_taken_back_stays_so, setup_cold, teardown),
		cmocka_unit_test_setup_teardown(a_mailbox_that_lives_on_gets_the_rest_back, setup, teardown),
		cmocka_unit_test_setup_teardown(purged_messages_are_gone_wherever_they_were, setup, teardown),
		cmocka_unit_test_setup_teardown(purged_messages_are_gone_wherever_they_were, setup_cold, teardown),
		cmocka_unit_test_setup_teardown(what_comes_back_with_another_node_is_purged_there, setup, teardown),
		cmocka_unit_test_setup_teardown(all_mail_of_a_user_can_go, setup, teardown),
		cmocka_unit_test_setup_teardown(mail_that_came_after_the_account_was_examined_is_not_purged, setup,
						teardown),
		cmocka_unit_test_setup_teardown(every_node_notes_that_it_has_erased_what_was_purged, setup, teardown),
		cmocka_unit_test_setup_teardown(every_node_notes_that_it_has_erased_what_was_purged, setup_cold,
						teardown),
		cmocka_unit_test_setup_teardown(all_mail_of_a_user_can_go, setup_cold, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
