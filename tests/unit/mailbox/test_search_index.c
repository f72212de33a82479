/* The search index and its files: expunged messages are removed, and data that matches no mailbox is never trusted. */
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/unit.h"

#include "mime/mime.h"
#include "search/index_state.h"
#include "search/segment.h"
#include "tests/imap/host.h"

#include "lib/base/banned.h"

#define MESSAGES 20u
#define DAY_S    86400

struct test {
	struct node node;
	char folder[100]; /* directory of the user's segments */
	char path[400];   /* of the segment found last */
};

static int setup(void **state)
{
	struct test *t = mem_zalloc(sizeof(*t));
	struct op *create = op_create(OP_CREATE);

	node_init(&t->node);
	create->name = VIEW("INBOX");
	node_apply(&t->node, create);
	(void)snprintf(t->folder, sizeof(t->folder), "%s/search/%s%u", t->node.path, HOST_USER, t->node.users);
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct test *t = *state;

	node_finish(&t->node);
	mem_free(t);
	return 0;
}

static void deliver_octets(struct test *t, struct view octets)
{
	struct op *op = op_create(OP_APPEND);

	op->name = VIEW("INBOX");
	op_add_message(op, blob_create(octets), 1, 0, NULL, 0);
	node_apply(&t->node, op);
}

/* With a word that no other message has: "word1x" is in UID 1. */
static void deliver_one(struct test *t, unsigned i)
{
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_printf(&b, "Subject: word%ux\r\n\r\nHello.\r\n", i);
	deliver_octets(t, buf_view(&b));
	buf_finish(&b);
}

static void deliver(struct test *t)
{
	for (unsigned i = 1; i <= MESSAGES; i++)
		deliver_one(t, i);
}

static struct mailbox *inbox(struct test *t)
{
	struct source source;
	struct mailbox *m;

	source_blocking(&source, t->node.store);
	assert_int_equal(home_find(t->node.home, &source, VIEW("INBOX"), &m, NULL), FAIL_NONE);
	return m;
}

static void expunge(struct test *t, uint32_t uid)
{
	struct op *op = op_create(OP_EXPUNGE), *flag = op_create(OP_FLAGS);

	flag->mailbox = op->mailbox = mailbox_info(inbox(t))->id;
	op->uids = arena_alloc(&op->arena, sizeof(*op->uids));
	flag->uids = arena_alloc(&flag->arena, sizeof(*flag->uids));
	op->uids[0] = flag->uids[0] = (struct uid_range){ uid, uid };
	op->n_uids = flag->n_uids = 1;
	flag->flags = FLAG_DELETED;
	node_apply(&t->node, flag);
	node_apply(&t->node, op);
}

/* Returns when the index should be fed next. */
static int64_t feed_again(struct test *t)
{
	struct search_progress progress;
	struct failure why;
	char user[40];
	int64_t again_s;

	(void)snprintf(user, sizeof(user), "%s%u", HOST_USER, t->node.users);
	assert_int_equal(search_index_feed(t->node.index, t->node.store, view_str(user), NULL, &again_s, &why),
			 FAIL_NONE);
	search_index_count(t->node.index, &progress);
	assert_int_equal(progress.messages, mailbox_info(inbox(t))->messages);
	assert_int_equal(progress.indexed, progress.messages);
	return again_s;
}

static void reopen(struct test *t)
{
	char path[100];

	search_index_destroy(&t->node.index);
	(void)snprintf(path, sizeof(path), "%s/search", t->node.path);
	t->node.index = search_index_create(path, &t->node.clock);
}

/* Feeds the index as a node does after startup, without a catalog. */
static int64_t restart(struct test *t)
{
	reopen(t);
	return feed_again(t);
}

/* The same, but without a record of earlier progress. */
static int64_t feed(struct test *t)
{
	char path[120];

	(void)snprintf(path, sizeof(path), "%s/state", t->folder);
	(void)unlink(path);
	return restart(t);
}

/* Returns the number of segments; leaves the last one's path in t->path. */
static unsigned count_segments(struct test *t)
{
	DIR *d = opendir(t->folder);
	struct dirent *e;
	unsigned n = 0;

	assert_non_null(d);
	while ((e = readdir(d)))
		if (e->d_name[0] != '.' && strcmp(e->d_name, "state") != 0) {
			(void)snprintf(t->path, sizeof(t->path), "%s/%s", t->folder, e->d_name);
			n++;
		}
	closedir(d);
	return n;
}

static const char *segment(struct test *t)
{
	assert_int_equal(count_segments(t), 1);
	return t->path;
}

static bool segment_has(struct test *t, const char *word)
{
	uint8_t verdicts[2 * MESSAGES];
	struct segment *s = NULL;
	bool found = false;

	assert_int_equal(segment_open(segment(t), NULL, &s, NULL), FAIL_NONE);
	assert_int_equal(segment_find(s, &(struct search_text){ view_str(word), .in_headers = true }, verdicts, NULL),
			 FAIL_NONE);
	for (uint32_t i = 0; i < segment_count(s); i++)
		found |= verdicts[i] != VERDICT_ABSENT;
	segment_close(&s);
	return found;
}

/* Backdates the file by `s` seconds. */
static void age(struct test *t, int64_t s)
{
	struct timespec then = { .tv_sec = clock_unix_s(&t->node.clock) - s };

	assert_int_equal(utimensat(AT_FDCWD, segment(t), (struct timespec[]){ then, then }, 0), 0);
}

static void expunged_mail_leaves_it_after_a_day(void **state)
{
	struct test *t = *state;

	deliver(t);
	assert_int_equal(feed(t), 0);
	assert_true(segment_has(t, "word7x"));
	age(t, DAY_S - 60);
	expunge(t, 7);
	assert_int_equal(feed(t), clock_unix_s(&t->node.clock) + 60);
	assert_true(segment_has(t, "word7x"));
	age(t, DAY_S);
	assert_int_equal(feed(t), 0);
	assert_false(segment_has(t, "word7x"));
	assert_true(segment_has(t, "word8x"));
}

/* A running node scans only what has changed. */
static void it_is_so_while_mail_comes_and_goes(void **state)
{
	struct test *t = *state;
	int64_t due_s = clock_unix_s(&t->node.clock) + DAY_S;

	deliver(t);
	feed(t);
	expunge(t, 7);
	assert_int_equal(feed_again(t), due_s);
	expunge(t, 8);
	t->node.now_ms += 1000;
	assert_int_equal(feed_again(t), due_s);
	assert_true(segment_has(t, "word7x"));
	t->node.now_ms += (int64_t)DAY_S * 1000;
	assert_int_equal(feed_again(t), 0);
	assert_false(segment_has(t, "word7x") || segment_has(t, "word8x"));
	assert_true(segment_has(t, "word9x"));
	deliver(t);
	assert_int_equal(feed_again(t), 0);
	expunge(t, 9);
	assert_int_equal(feed_again(t), clock_unix_s(&t->node.clock) + DAY_S);
}

static void a_restart_goes_on_where_it_was(void **state)
{
	struct test *t = *state;
	int64_t due_s = clock_unix_s(&t->node.clock) + DAY_S;

	deliver(t);
	feed(t);
	expunge(t, 7);
	assert_int_equal(feed_again(t), due_s);
	t->node.now_ms += 1000;
	assert_int_equal(restart(t), due_s);
	expunge(t, 8);
	assert_int_equal(restart(t), due_s);
	t->node.now_ms += (int64_t)DAY_S * 1000;
	assert_int_equal(restart(t), 0);
	assert_false(segment_has(t, "word7x") || segment_has(t, "word8x"));
}

static void much_expunged_mail_leaves_it_at_once(void **state)
{
	struct test *t = *state;

	deliver(t);
	assert_int_equal(feed(t), 0);
	for (uint32_t uid = 7; uid < 11; uid++)
		expunge(t, uid);
	assert_int_equal(feed(t), 0);
	assert_false(segment_has(t, "word7x"));
	assert_true(segment_has(t, "word11x"));
}

static void segments_are_merged(void **state)
{
	struct test *t = *state;
	unsigned most = 0;

	feed(t);
	for (unsigned i = 0; i < 100; i++) {
		unsigned n;

		deliver_one(t, i);
		feed_again(t);
		n = count_segments(t);
		most = n > most ? n : most;
	}
	assert_in_range(most, 3, 8);
}

static bool is_in(const struct search_uids *u, uint32_t uid)
{
	for (unsigned i = 0; i < u->n; i++)
		if (u->at[i].first <= uid && uid <= u->at[i].last)
			return true;
	return false;
}

static void ask_for(struct test *t, struct search_question *q, struct search_text *text)
{
	char user[40];

	(void)snprintf(user, sizeof(user), "%s%u", HOST_USER, t->node.users);
	*q = (struct search_question){ .user = view_str(user),
				       .mailbox = mailbox_info(inbox(t))->id,
				       .uidvalidity = mailbox_info(inbox(t))->uidvalidity,
				       .texts = text,
				       .n = 1 };
	search_index_ask(t->node.index, q);
	assert_true(q->answered);
	q->user = VIEW_NONE;
}

/* Queries the index for "word3x". */
static void ask(struct test *t, struct search_question *q, struct search_text *text)
{
	*text = (struct search_text){ .folded = VIEW("word3x"), .in_headers = true, .in_body = true };
	ask_for(t, q, text);
}

/* `expected` has a character for each message: 'y' if the index proves the text, 'n' if it rules it out, else '?'. */
static void assert_verdicts(struct test *t, bool in_body, const char *folded, const char *expected)
{
	struct search_text text = { .folded = view_str(folded), .in_headers = !in_body, .in_body = in_body };
	struct search_question q;
	char found[8] = { 0 };

	ask_for(t, &q, &text);
	for (uint32_t uid = 1; uid <= strlen(expected); uid++)
		found[uid - 1] = is_in(&text.sure, uid) ? 'y' : is_in(&text.may, uid) ? '?' : 'n';
	assert_string_equal(found, expected);
	search_question_finish(&q);
}

static void words_are_decided_without_reading(void **state)
{
	struct test *t = *state;

	deliver_octets(t, VIEW("Subject: qz\r\n\r\nq z\r\n"));
	deliver_octets(t, VIEW("Subject: a\r\n\r\nQZ"));
	deliver_octets(t, VIEW("Subject: b\r\n\r\nqzar да\r\n"));
	deliver_octets(t, VIEW("Subject: c\r\n\r\narqz 猫\r\n"));
	deliver_octets(t, VIEW("Subject: d\r\n\r\nдqzа\r\n"));
	deliver_octets(t, VIEW("Subject: e\r\n\r\nqz in an unknown charset: \xe4\xf6\r\n"));
	feed(t);
	assert_verdicts(t, true, "qz", "nyyyyy");
	assert_verdicts(t, false, "qz", "ynnnnn");
	assert_verdicts(t, true, "zq", "nnnnnn");
	assert_verdicts(t, true, "q", "yyyyyy");
	assert_verdicts(t, true, "qza", "nnynnn");
	assert_verdicts(t, true, "qzar", "nnynnn");
	assert_verdicts(t, true, "qz ", "n?n?n?");
	assert_verdicts(t, true, "nknow", "nnnnny");
	assert_verdicts(t, true, "да", "nnynnn");
	assert_verdicts(t, true, "猫", "nnnynn");
}

static void count_user(void *ctx, struct view user)
{
	(void)user;
	++*(unsigned *)ctx;
}

/* Starts as a node does, and returns the number of users who need indexing. */
static unsigned resume(struct test *t)
{
	unsigned n = 0;

	reopen(t);
	search_index_resume(t->node.index, t->node.store, count_user, &n);
	return n;
}

static void an_unchanged_account_is_searched_without_being_fed(void **state)
{
	struct test *t = *state;
	struct search_progress progress;
	struct search_question q;
	struct search_text text;

	deliver(t);
	assert_int_equal(resume(t), 1);
	feed_again(t);
	assert_int_equal(resume(t), 0);
	search_index_count(t->node.index, &progress);
	assert_int_equal(progress.indexed, MESSAGES);
	ask(t, &q, &text);
	assert_true(is_in(&text.may, 3) && is_in(&q.known, 4) && !is_in(&text.may, 4));
	search_question_finish(&q);
	deliver_one(t, 99);
	assert_int_equal(resume(t), 1);
	feed_again(t);
	assert_int_equal(resume(t), 0);
}

/* Uses the index for as many other users as stay loaded. */
static void use_other_users(struct search_index *ix)
{
	for (unsigned i = 0; i < SEARCH_LOADED_MAX; i++) {
		char name[40];

		(void)snprintf(name, sizeof(name), "other%u", i);
		search_load_user(ix, search_add_user(ix, view_str(name)));
	}
}

static void an_unused_account_leaves_memory_and_keeps_its_index(void **state)
{
	struct test *t = *state;
	struct search_question q;
	struct search_text text;
	struct indexed_user *u;

	deliver(t);
	feed(t);
	u = t->node.index->users;
	use_other_users(t->node.index);
	assert_null(u->mailboxes);
	ask(t, &q, &text);
	assert_true(is_in(&text.may, 3) && is_in(&q.known, 4) && !is_in(&text.may, 4));
	search_question_finish(&q);

	use_other_users(t->node.index);
	assert_null(u->mailboxes);
	deliver_one(t, 99);
	feed_again(t);
	ask(t, &q, &text);
	assert_true(is_in(&text.may, 3) && is_in(&q.known, MESSAGES + 1));
	search_question_finish(&q);

	u->mailboxes->damaged = true; /* which no checkpoint records */
	use_other_users(t->node.index);
	assert_non_null(u->mailboxes);
}

static void the_deadline_of_expunged_mail_survives_a_restart(void **state)
{
	struct test *t = *state;
	int64_t due_s = clock_unix_s(&t->node.clock) + DAY_S;

	deliver(t);
	feed(t);
	expunge(t, 7);
	feed_again(t);
	assert_int_equal(resume(t), 1);
	assert_int_equal(feed_again(t), due_s);
	t->node.now_ms += (int64_t)DAY_S * 1000;
	assert_int_equal(feed_again(t), 0);
	assert_false(segment_has(t, "word7x"));
}

static void the_catalog_is_compacted(void **state)
{
	struct test *t = *state;
	char path[120];
	struct stat st;

	feed(t);
	for (unsigned i = 0; i < 1100; i++)
		feed_again(t);
	(void)snprintf(path, sizeof(path), "%s/search/.catalog", t->node.path);
	assert_int_equal(stat(path, &st), 0);
	assert_in_range(st.st_size, 1, 10000);
	assert_int_equal(resume(t), 0);
}

/* A copied data directory may have an index of mail that arrived after the copy, under UIDs that are reassigned. */
static void a_segment_of_other_messages_is_not_believed(void **state)
{
	struct test *t = *state;
	struct search_text text;
	struct search_question q;
	struct segment_draft draft = { 0 };
	atomic_bool stop = false;
	char path[420];

	deliver(t);
	feed(t);
	for (uint32_t uid = 1; uid <= MESSAGES; uid++)
		segment_draft_add(&draft, (struct segment_message){ uid, 5 }, VIEW_NONE);
	(void)snprintf(path, sizeof(path), "%s0", segment(t)); /* a later one */
	assert_int_equal(unlink(t->path), 0);
	assert_int_equal(segment_write(&draft, path, NULL, &stop, NULL), FAIL_NONE);
	segment_draft_finish(&draft);
	restart(t);
	ask(t, &q, &text);
	assert_true(is_in(&q.known, 3) && is_in(&text.may, 3));
	assert_true(is_in(&q.known, 4) && !is_in(&text.may, 4));
	search_question_finish(&q);
}

/* Overwrites the start of a file. */
static void overwrite(const char *path, struct view octets)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);

	assert_true(fd >= 0);
	assert_int_equal(write(fd, octets.at, octets.len), octets.len);
	close(fd);
}

/* An earlier version parsed messages differently: it indexed HTML tags as text. */
static void an_index_of_an_earlier_version_is_made_anew(void **state)
{
	struct test *t = *state;
	char path[120], first[400];

	deliver(t);
	feed(t);
	(void)snprintf(first, sizeof(first), "%s", segment(t));
	overwrite(first, VIEW("PHSEARC1"));
	(void)snprintf(path, sizeof(path), "%s/state", t->folder);
	overwrite(path, VIEW("commit 1"));
	restart(t);
	assert_string_not_equal(segment(t), first);
	assert_true(segment_has(t, "word3x"));
}

/* Indexing all words of random text would take a gigabyte for a few such messages. */
static void a_message_with_too_many_terms_is_always_read(void **state)
{
	struct test *t = *state;
	struct search_question q;
	struct search_text text;
	struct rng_seeded rng;
	struct stat st;
	struct buf b;

	rng_seed(&rng, 7);
	buf_init(&b, SIZE_MAX);
	buf_puts(&b, "Subject: noise\r\n\r\n");
	while (b.len < 3u << 20) {
		uint8_t octets[6];

		rng.rng.fill(&rng.rng, octets, sizeof(octets));
		buf_base64(&b, view_of(octets, sizeof(octets)));
		buf_puts(&b, "\r\n");
	}
	deliver(t);
	deliver_octets(t, buf_view(&b));
	buf_finish(&b);
	feed(t);
	assert_int_equal(stat(segment(t), &st), 0);
	assert_in_range(st.st_size, 1, 1u << 20);
	ask(t, &q, &text);
	assert_true(is_in(&text.may, 3) && !is_in(&text.may, 4) && is_in(&text.may, MESSAGES + 1));
	search_question_finish(&q);
}

static void change_mailbox(struct test *t, enum op_kind kind, const char *name, const char *target)
{
	struct op *op = op_create(kind);

	op->name = arena_copy(&op->arena, view_str(name));
	op->target = view_str(target);
	if (kind == OP_APPEND)
		op_add_message(op, blob_create(VIEW("Subject: elsewhere\r\n\r\nHello.\r\n")), 1, 0, NULL, 0);
	node_apply(&t->node, op);
}

/* Returns the number of indexed messages in all mailboxes. */
static uint64_t feed_indexed(struct test *t)
{
	struct search_progress progress;
	char user[40];
	int64_t again_s;

	(void)snprintf(user, sizeof(user), "%s%u", HOST_USER, t->node.users);
	assert_int_equal(search_index_feed(t->node.index, t->node.store, view_str(user), NULL, &again_s, NULL),
			 FAIL_NONE);
	search_index_count(t->node.index, &progress);
	assert_int_equal(progress.indexed, progress.messages);
	return progress.indexed;
}

/* Such an account is fed from the differences, and writes its checkpoint only at every other run. */
static void changes_among_many_mailboxes_are_followed(void **state)
{
	struct test *t = *state;
	char name[20];

	for (unsigned i = 0; i < 510; i++) {
		(void)snprintf(name, sizeof(name), "%u", i);
		change_mailbox(t, OP_CREATE, name, "");
	}
	deliver_one(t, 1);
	(void)restart(t);
	deliver_one(t, 2);
	(void)feed_again(t);
	assert_verdicts(t, false, "2x", "ny");

	assert_int_equal(resume(t), 1);
	(void)feed_again(t);
	assert_verdicts(t, false, "2x", "ny");

	change_mailbox(t, OP_APPEND, "7", "");
	change_mailbox(t, OP_RENAME, "8", "eight");
	assert_int_equal(feed_indexed(t), 3);
	change_mailbox(t, OP_RENAME, "7", "seven");
	assert_int_equal(feed_indexed(t), 3);
	change_mailbox(t, OP_DELETE, "seven", "");
	change_mailbox(t, OP_CREATE, "seven", "");
	deliver_one(t, 3);
	(void)feed_again(t);
	assert_verdicts(t, false, "3x", "nny");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(expunged_mail_leaves_it_after_a_day, setup, teardown),
		cmocka_unit_test_setup_teardown(it_is_so_while_mail_comes_and_goes, setup, teardown),
		cmocka_unit_test_setup_teardown(a_restart_goes_on_where_it_was, setup, teardown),
		cmocka_unit_test_setup_teardown(much_expunged_mail_leaves_it_at_once, setup, teardown),
		cmocka_unit_test_setup_teardown(changes_among_many_mailboxes_are_followed, setup, teardown),
		cmocka_unit_test_setup_teardown(segments_are_merged, setup, teardown),
		cmocka_unit_test_setup_teardown(words_are_decided_without_reading, setup, teardown),
		cmocka_unit_test_setup_teardown(an_unchanged_account_is_searched_without_being_fed, setup, teardown),
		cmocka_unit_test_setup_teardown(the_deadline_of_expunged_mail_survives_a_restart, setup, teardown),
		cmocka_unit_test_setup_teardown(an_unused_account_leaves_memory_and_keeps_its_index, setup, teardown),
		cmocka_unit_test_setup_teardown(the_catalog_is_compacted, setup, teardown),
		cmocka_unit_test_setup_teardown(a_segment_of_other_messages_is_not_believed, setup, teardown),
		cmocka_unit_test_setup_teardown(an_index_of_an_earlier_version_is_made_anew, setup, teardown),
		cmocka_unit_test_setup_teardown(a_message_with_too_many_terms_is_always_read, setup, teardown),
	};

	mime_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
