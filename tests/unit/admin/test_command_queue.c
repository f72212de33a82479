/* The queue commands: listing and changing queued mail.  The test changes the node's accounts directly, with the same
 * ops that a running node applies. */
#include "tests/unit/unit.h"

#include <ftw.h>
#include <jansson.h>
#include <stdlib.h>

#include "admin/command.h"
#include "lib/base/log.h"
#include "mailbox/op.h"
#include "mailbox/state.h"
#include "mailbox/table.h"
#include "main/offline/init.h"
#include "main/offline/stopped.h"
#include "queue/entry.h"

#include "lib/base/banned.h"

#define OUTPUT_MAX (64u << 20)
#define WORDS_MAX  8
#define ID_BOB     "6b0a12cd340000000000000000000001"
#define ID_EVE     "6b0f000000000000000000000000000e"
#define HOUR       3600

struct queue_test {
	struct command_ctx ctx; /* must be first: cast to struct queue_test */
	char folder[64];
	struct conf *conf;
	struct buf out, err;
	struct failure why;
	/* Simulates a race: the server sends this message's final dot just before the command's next change. */
	const char *dot_meanwhile;
};

/* Global, so that the host's callbacks can reach it. */
static struct queue_test *test;

static void put_out(struct command_ctx *ctx, struct view octets)
{
	buf_put(&((struct queue_test *)ctx)->out, octets);
}

static void put_err(struct command_ctx *ctx, struct view octets)
{
	buf_put(&((struct queue_test *)ctx)->err, octets);
}

/* Accounts. -------------------------------------------------------------------------------------------------------- */

static struct home *load(struct queue_test *t, struct view user, struct source *s, char *ref)
{
	struct home *h = NULL;
	struct change *c;
	struct oid head;

	home_ref_name(user, ref);
	source_blocking(s, t->ctx.host->store);
	if (objstore_ref(t->ctx.host->store, ref, &head)) {
		assert_int_equal(home_load(s, &head, &h, &t->why), FAIL_NONE);
		return h;
	}
	c = change_create();
	home_first(user, &(struct home_beginning){ { 1, 0 }, 1795359399, true, 2 }, &h, c);
	change_move_ref(c, ref, &(struct oid){ 0 }, home_commit(h));
	assert_int_equal(objstore_commit(t->ctx.host->store, c, &t->why), FAIL_NONE);
	change_destroy(&c);
	return h;
}

/* Applies the op and commits, like node_change_home. */
static enum fail apply(struct queue_test *t, struct view user, struct op *op, struct failure *why)
{
	struct change *c = change_create();
	struct op_result result = { 0 };
	char ref[REF_NAME_MAX + 1];
	struct source source;
	struct home *h = load(t, user, &source, ref), *next = NULL;
	enum fail f;

	op->author = user;
	op->node = VIEW("north");
	op->time = clock_unix_s(t->ctx.host->clock);
	f = home_apply(h, &source, op, &next, c, &result, why);
	if (f == FAIL_NONE && result.changed) {
		change_move_ref(c, ref, home_commit(h), home_commit(next));
		f = objstore_commit(t->ctx.host->store, c, why);
	}
	arena_finish(&result.arena);
	home_unref(&next);
	home_unref(&h);
	change_destroy(&c);
	op_unref(&op);
	return f;
}

static struct op *record_op(const char *id, const struct buf *edits)
{
	struct op *op = op_create(OP_RECORD);

	op->name = view_str(id);
	op->target = view_str(arena_str(&op->arena, view_str(queue_table_of(view_str(id)).s)));
	op->edits = arena_copy(&op->arena, buf_view(edits));
	return op;
}

static void wait_to_send(struct queue_test *t, const char *user, const char *id, struct queue_recipient *to, unsigned n)
{
	struct queue_entry e = { .from = view_str(user), .to = to, .n = n };
	struct buf edits;
	struct op *op;

	buf_init(&edits, 10000);
	queue_entry_put(&e, &edits);
	op = record_op(id, &edits);
	op_add_message(op, blob_create(VIEW("Subject: Plans\r\nMessage-ID: <1@example.org>\r\n\r\nhi\r\n")), 0, 0, NULL,
		       0);
	if (apply(t, view_str(user), op, &t->why) != FAIL_NONE)
		fail_msg("%s", t->why.text);
	buf_finish(&edits);
}

static struct record *read_one(struct queue_test *t, const char *user, const char *id)
{
	char ref[REF_NAME_MAX + 1];
	struct source source;
	struct home *h = load(t, view_str(user), &source, ref);
	struct record *r = NULL;

	assert_int_equal(
		home_read_record(h, &source, view_str(queue_table_of(view_str(id)).s), view_str(id), &r, &t->why),
		FAIL_NONE);
	home_unref(&h);
	return r;
}

/* Sets the state of the first recipient. */
static void set_state(struct queue_test *t, const char *user, const char *id, enum queue_state state)
{
	struct record *r = read_one(t, user, id);
	struct queue_entry e;
	struct arena arena;
	struct buf edits;

	arena_init(&arena);
	buf_init(&edits, 10000);
	assert_true(queue_entry_read(r, &arena, &e));
	e.to[0].state = state;
	queue_put_state(r, 0, &e.to[0], &edits);
	assert_int_equal(apply(t, view_str(user), record_op(id, &edits), &t->why), FAIL_NONE);
	buf_finish(&edits);
	arena_finish(&arena);
	record_unref(&r);
}

static void assert_state(struct queue_test *t, const char *user, const char *id, enum queue_state state)
{
	struct record *r = read_one(t, user, id);
	struct queue_entry e;
	struct arena arena;

	arena_init(&arena);
	assert_true(queue_entry_read(r, &arena, &e));
	assert_string_equal(queue_state_name(e.to[0].state), queue_state_name(state));
	arena_finish(&arena);
	record_unref(&r);
}

static enum fail change_home(struct node_host *h, struct view user, struct op *op, unsigned *n, struct failure *why)
{
	(void)h;
	*n = 0;
	if (test->dot_meanwhile) {
		set_state(test, "ada@example.org", test->dot_meanwhile, QUEUE_DOT);
		test->dot_meanwhile = NULL;
	}
	return apply(test, user, op, why);
}

static int setup(void **state)
{
	struct queue_test *t = mem_zalloc(sizeof(*t));
	char path[80];
	FILE *file;

	log_set_level(LOG_ERROR);
	(void)snprintf(t->folder, sizeof(t->folder), "/tmp/posthorn-queue-XXXXXX");
	assert_non_null(mkdtemp(t->folder));
	(void)snprintf(path, sizeof(path), "%s/posthorn.conf", t->folder);
	file = fopen(path, "w");
	assert_non_null(file);
	(void)fputs("name = mail.example.org\ndata = data\nuser = root\n", file);
	(void)fclose(file);
	assert_int_equal(conf_load(path, &t->conf, &t->why), FAIL_NONE);
	assert_int_equal(init_data(t->conf, &t->why), FAIL_NONE);
	assert_int_equal(stopped_open(t->conf, &t->ctx.host, &t->why), FAIL_NONE);
	buf_init(&t->out, OUTPUT_MAX);
	buf_init(&t->err, OUTPUT_MAX);
	t->ctx.out = put_out;
	t->ctx.err = put_err;
	t->ctx.host->change_home = change_home;
	*state = test = t;
	return 0;
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	(void)st;
	(void)kind;
	(void)ftw;
	return remove(path);
}

static int teardown(void **state)
{
	struct queue_test *t = *state;

	stopped_close(&t->ctx.host);
	conf_unref(&t->conf);
	buf_finish(&t->out);
	buf_finish(&t->err);
	assert_int_equal(nftw(t->folder, remove_one, 16, FTW_DEPTH | FTW_PHYS), 0);
	mem_free(t);
	return 0;
}

/* Runs a command line.  Asserts that it exits with `code` and that stdout or stderr contains `said`. */
static void assert_runs(struct queue_test *t, const char *line, int code, const char *said)
{
	char *copy = mem_str(view_str(line));
	const char *words[WORDS_MAX];
	int n = 0, got;

	for (char *save, *word = strtok_r(copy, " ", &save); word; word = strtok_r(NULL, " ", &save)) {
		assert_true(n < WORDS_MAX);
		words[n++] = word;
	}
	buf_clear(&t->out);
	buf_clear(&t->err);
	got = command_run(&t->ctx, n, words);
	mem_free(copy);
	if (got != code || (view_search(buf_view(&t->out), 0, view_str(said)) == SIZE_MAX &&
			    view_search(buf_view(&t->err), 0, view_str(said)) == SIZE_MAX))
		fail_msg("%s: exit %d, not %d: \"%.*s%.*s\", not \"%s\"", line, got, code, VIEW_FMT(buf_view(&t->out)),
			 VIEW_FMT(buf_view(&t->err)), said);
}

/* Queues two messages: one is deferred, the delivery of the other is in doubt. */
static void make_two(struct queue_test *t)
{
	int64_t now = clock_unix_s(t->ctx.host->clock);
	struct queue_recipient bob[] = { { .address = VIEW("bob@example.net"),
					   .at = now + 100000 * HOUR,
					   .tries = 1,
					   .answer = VIEW("451 4.7.1 greylisted") },
					 { .address = VIEW("joe@example.net"), .state = QUEUE_SENT, .at = now } };
	struct queue_recipient eve = {
		.address = VIEW("eve@example.com"), .state = QUEUE_DOT, .at = now - 2 * HOUR, .route = VIEW("ses")
	};

	wait_to_send(t, "ada@example.org", ID_BOB, bob, 2);
	wait_to_send(t, "eva@example.org", ID_EVE, &eve, 1);
}

/* Listing. --------------------------------------------------------------------------------------------------------- */

static void the_list_says_what_mail_waits_for(void **state)
{
	struct queue_test *t = *state;

	assert_runs(t, "queue list", COMMAND_DONE, "");
	assert_int_equal(t->out.len, 0);
	make_two(t);
	assert_runs(t, "queue list", COMMAND_DONE, "6b0a12cd34  from ada@example.org, ");
	assert_runs(t, "queue list", COMMAND_DONE, "\n  bob@example.net  deferred until ");
	assert_runs(t, "queue list", COMMAND_DONE,
		    ": the remote server reports a temporary failure (451): 4.7.1 greylisted\n");
	assert_runs(t, "queue list", COMMAND_DONE, "\n  eve@example.com  in doubt: ses received the message at ");
	assert_runs(t, "queue list", COMMAND_DONE, " and did not answer; a retry may send it twice\n");
	assert_true(view_search(buf_view(&t->out), 0, VIEW("joe@")) == SIZE_MAX);
	assert_runs(t, "queue list eva@example.org", COMMAND_DONE, "eve@example.com");
	assert_true(view_search(buf_view(&t->out), 0, VIEW("bob@")) == SIZE_MAX);
	assert_runs(t, "queue list nobody@example.org", COMMAND_FAILED, "there is no user nobody@example.org");
}

static void lists_come_as_json(void **state)
{
	struct queue_test *t = *state;
	json_t *json, *to;

	assert_runs(t, "queue list --json", COMMAND_DONE, "[]\n");
	make_two(t);
	assert_runs(t, "queue list --json", COMMAND_DONE, "");
	json = json_loadb((const char *)t->out.at, t->out.len, 0, NULL);
	assert_int_equal(json_array_size(json), 2);
	assert_string_equal(json_string_value(json_object_get(json_array_get(json, 0), "id")), ID_BOB);
	assert_string_equal(json_string_value(json_object_get(json_array_get(json, 0), "user")), "ada@example.org");
	to = json_object_get(json_array_get(json, 0), "to");
	assert_int_equal(json_array_size(to), 2);
	assert_string_equal(json_string_value(json_object_get(json_array_get(to, 0), "state")), "waits");
	assert_string_equal(json_string_value(json_object_get(json_array_get(to, 0), "answer")),
			    "451 4.7.1 greylisted");
	json_decref(json);
}

static void first_digits_name_a_message_if_they_are_enough(void **state)
{
	struct queue_test *t = *state;

	make_two(t);
	assert_runs(t, "queue show 6B0A", COMMAND_DONE, "id: " ID_BOB "\nfrom: ada@example.org\n");
	assert_runs(t, "queue show 6b0a", COMMAND_DONE, "subject: Plans\nsize: 51 B\nMessage-ID: <1@example.org>\n");
	assert_runs(t, "queue show 6b0a", COMMAND_DONE, "\n    451 4.7.1 greylisted\n  joe@example.net  sent at ");
	assert_runs(t, "queue show " ID_EVE " --json", COMMAND_DONE, "\"route\": \"ses\"");
	assert_runs(t, "queue show 6b0a --json", COMMAND_DONE, "\"subject\": \"Plans\",\n  \"size\": 51\n");
	assert_runs(t, "queue show 6b0", COMMAND_USAGE, "2 messages begin with 6b0: give more digits");
	assert_runs(t, "queue show 7", COMMAND_FAILED, "no message 7 in the queue");
	assert_runs(t, "queue show x", COMMAND_USAGE, "'x' is not a queue ID");
	assert_runs(t, "queue show " ID_EVE "0", COMMAND_USAGE, "is not a queue ID");
}

static void several_ids_name_several_messages(void **state)
{
	struct queue_test *t = *state;
	json_t *json;

	make_two(t);
	assert_runs(t, "queue list 6b0f", COMMAND_DONE, "6b0f000000  from eva@example.org, ");
	assert_true(view_search(buf_view(&t->out), 0, VIEW("bob@")) == SIZE_MAX);
	assert_runs(t, "queue list 6b0f ada@example.org", COMMAND_DONE, "bob@example.net");
	assert_runs(t, "queue list 7 6b0f", COMMAND_FAILED, "eve@example.com");
	assert_runs(t, "queue show 6b0f 6b0a", COMMAND_DONE, "a retry may send it twice\n\nid: " ID_BOB);
	assert_runs(t, "queue show 6b0f 6b0a --json", COMMAND_DONE,
		    "\"message_id\":\"<1@example.org>\",\"subject\":\"Plans\",\"size\":51}");
	json = json_loadb((const char *)t->out.at, t->out.len, 0, NULL);
	assert_int_equal(json_array_size(json), 2);
	assert_string_equal(json_string_value(json_object_get(json_array_get(json, 1), "id")), ID_BOB);
	json_decref(json);
}

static void a_stopped_node_lists_and_changes_nothing(void **state)
{
	struct queue_test *t = *state;

	make_two(t);
	t->ctx.host->change_home = NULL;
	assert_runs(t, "queue list", COMMAND_DONE, "bob@example.net");
	assert_runs(t, "queue drop 6b0a", COMMAND_FAILED, "the node is not running; start it: posthorn serve");
	assert_runs(t, "queue retry", COMMAND_FAILED, "the node is not running");
	assert_state(t, "ada@example.org", ID_BOB, QUEUE_PENDING);
}

/* Queues `each` messages per table of an account.  The last table is missing, as on a node that is still fetching. */
static void make_many(struct queue_test *t, unsigned each)
{
	struct change *c = change_create();
	char ref[REF_NAME_MAX + 1], id[QUEUE_ID_LEN + 1];
	struct source source;
	struct home *h = load(t, VIEW("ada@example.org"), &source, ref), *next = home_copy(h);
	struct buf tree, text;
	struct oid table = { { 1 } };

	buf_init(&tree, TREE_LEN_MAX);
	buf_init(&text, 1000);
	for (unsigned i = 0; i < QUEUE_TABLES; i++) {
		buf_clear(&tree);
		for (unsigned k = 0; k < each; k++) {
			(void)snprintf(id, sizeof(id), "%x%09x%022x", i, k, 0u);
			buf_clear(&text);
			buf_printf(&text,
				   "created %u 1.0\nblob 6f1e0c0000000000000000000000000000000000 1.0\n"
				   "each-at-0 waits 4000000000 1 direct 451 later 1.0\n"
				   "each-to 0 bob%u@example.net 1.0\nfrom <ada@example.org> 1.0\n",
				   1795359399 - k, k);
			tree_put(&tree, &(struct tree_entry){ false, view_str(id),
							      change_add(c, OBJECT_BLOB, buf_view(&text)) });
		}
		if (i + 1 < QUEUE_TABLES)
			table = change_add(c, OBJECT_TREE, buf_view(&tree));
		else
			memset(table.at, 1, sizeof(table.at));
		assert_true(home_put_table(next, view_str(queue_table_at(i).s), &table));
	}
	next->clock = 2;
	next->modseq = modseq_of((struct stamp){ 2, 0 });
	lanes_set(&next->seen, 0, 2);
	assert_int_equal(home_write(next, c, &t->why), FAIL_NONE);
	home_write_commit(next, home_commit(h), 1, VIEW("ada@example.org"), VIEW("north"), 1795359399, VIEW("many"),
			  VIEW("Op: record\nStamp: 2.0\n"), c);
	change_move_ref(c, ref, home_commit(h), home_commit(next));
	assert_int_equal(objstore_commit(t->ctx.host->store, c, &t->why), FAIL_NONE);
	change_destroy(&c);
	home_unref(&h);
	home_unref(&next);
	buf_finish(&tree);
	buf_finish(&text);
}

static void a_long_list_begins_before_all_is_read(void **state)
{
	const unsigned each = 500;
	struct queue_test *t = *state;
	struct view rest;
	unsigned n = 0;

	make_many(t, each);
	assert_runs(t, "queue list", COMMAND_FAILED, "posthorn: ada@example.org: ");
	/* The first two tables were sorted together. */
	assert_true(view_starts(buf_view(&t->out), VIEW("00000001f3  from ada@example.org, ")));
	for (rest = buf_view(&t->out); rest.len; n++)
		(void)view_cut(&rest, '\n');
	assert_int_equal(n, 2 * each * (QUEUE_TABLES - 1));
}

/* Changing. -------------------------------------------------------------------------------------------------------- */

static void a_message_is_held_tried_and_dropped(void **state)
{
	struct queue_test *t = *state;

	make_two(t);
	assert_runs(t, "queue hold 6b0a", COMMAND_FAILED,
		    "bob@example.net  held\njoe@example.net  too late: already sent");
	assert_state(t, "ada@example.org", ID_BOB, QUEUE_HELD);
	assert_runs(t, "queue list", COMMAND_DONE, "bob@example.net  held since ");
	assert_runs(t, "queue retry 6b0a", COMMAND_DONE,
		    "bob@example.net  retrying now\njoe@example.net  already sent");
	assert_runs(t, "queue list", COMMAND_DONE, "bob@example.net  due now");
	assert_runs(t, "queue drop 6b0a", COMMAND_FAILED, "bob@example.net  dropped, not sent\n");
	assert_state(t, "ada@example.org", ID_BOB, QUEUE_DROPPED);
	assert_runs(t, "queue list ada@example.org", COMMAND_DONE, "");
	assert_int_equal(t->out.len, 0);
}

/* A running attempt compares these lines, and would overwrite a retry that left them as they were. */
static void each_retry_changes_the_entry_even_within_a_second(void **state)
{
	struct queue_test *t = *state;
	struct queue_entry before, after;
	struct arena arena;

	make_two(t);
	arena_init(&arena);
	for (int i = 0; i < 4; i++) {
		struct record *old = read_one(t, "ada@example.org", ID_BOB), *next;

		assert_runs(t, "queue retry 6b0a", COMMAND_DONE, "bob@example.net  retrying now");
		next = read_one(t, "ada@example.org", ID_BOB);
		assert_true(queue_entry_read(old, &arena, &before));
		assert_true(queue_entry_read(next, &arena, &after));
		assert_true(after.to[0].at < before.to[0].at);
		assert_true(after.retried > before.retried);
		record_unref(&next);
		record_unref(&old);
	}
	assert_runs(t, "queue list", COMMAND_DONE, "bob@example.net  due now");
	arena_finish(&arena);
}

static void without_an_id_all_are_tried(void **state)
{
	struct queue_test *t = *state;

	make_two(t);
	assert_runs(t, "queue retry", COMMAND_DONE,
		    "retrying 2 messages now: 1 queued, 1 in doubt (may be delivered twice)\n");
	assert_runs(t, "queue list", COMMAND_DONE, "bob@example.net  due now");
	assert_state(t, "eva@example.org", ID_EVE, QUEUE_PENDING);
	assert_runs(t, "queue hold 6b0a 6b0f", COMMAND_FAILED, "eve@example.com  held");
	assert_runs(t, "queue retry --deferred", COMMAND_DONE, "retrying 0 messages now\n2 left on hold;");
	assert_state(t, "eva@example.org", ID_EVE, QUEUE_HELD);
	assert_runs(t, "queue retry", COMMAND_DONE, "retrying 2 messages now: 2 held\n");
	assert_runs(t, "queue retry", COMMAND_DONE, "retrying 2 messages now\n");
	set_state(t, "eva@example.org", ID_EVE, QUEUE_DOT); /* it is being sent */
	assert_runs(t, "queue retry", COMMAND_DONE, "retrying 1 message now\n");
	assert_state(t, "eva@example.org", ID_EVE, QUEUE_DOT);
	assert_runs(t, "queue retry 6b0f", COMMAND_DONE, "eve@example.com  retrying now; may be delivered twice");
	assert_state(t, "eva@example.org", ID_EVE, QUEUE_PENDING);
}

/* Checks the JSON output of a command that changes one message with a single recipient. */
static void assert_outcome(struct queue_test *t, const char *line, int code, const char *state, bool done)
{
	json_t *json, *one, *to;

	assert_runs(t, line, code, "");
	json = json_loadb((const char *)t->out.at, t->out.len, 0, NULL);
	assert_int_equal(json_array_size(json), 1);
	one = json_array_get(json, 0);
	to = json_array_get(json_object_get(one, "to"), 0);
	assert_string_equal(json_string_value(json_object_get(one, "id")), ID_EVE);
	assert_string_equal(json_string_value(json_object_get(one, "user")), "eva@example.org");
	assert_string_equal(json_string_value(json_object_get(to, "address")), "eve@example.com");
	assert_string_equal(json_string_value(json_object_get(to, "state")), state);
	assert_int_equal(json_is_true(json_object_get(to, "done")), done);
	json_decref(json);
}

static void changes_come_as_json(void **state)
{
	struct queue_test *t = *state;

	make_two(t);
	assert_outcome(t, "queue hold --json 6b0f", COMMAND_FAILED, "held", false); /* it may have been sent */
	assert_outcome(t, "queue retry --json 6b0f", COMMAND_DONE, "waits", true);
	assert_outcome(t, "queue drop --json 6b0f", COMMAND_DONE, "dropped", true);
	assert_outcome(t, "queue retry --json 6b0f", COMMAND_FAILED, "dropped", false);
	assert_runs(t, "queue retry --json", COMMAND_DONE, "\"id\":\"" ID_BOB "\"");
	assert_runs(t, "queue drop --json 7", COMMAND_FAILED, "no message 7 in the queue");
	assert_true(view_equal(buf_view(&t->out), VIEW("[]\n")));
}

/* The command saw a deferred message, but the final dot is sent before its change is applied. */
static void a_drop_that_comes_too_late_says_so(void **state)
{
	struct queue_test *t = *state;

	make_two(t);
	t->dot_meanwhile = ID_BOB;
	assert_runs(t, "queue drop 6b0a", COMMAND_FAILED, "bob@example.net  dropped, but may already have been sent\n");
	assert_state(t, "ada@example.org", ID_BOB, QUEUE_DROPPED);
	t->dot_meanwhile = NULL;
	set_state(t, "ada@example.org", ID_BOB, QUEUE_SENT);
	assert_runs(t, "queue drop 6b0a", COMMAND_FAILED, "bob@example.net  too late: already sent\n");
	assert_state(t, "ada@example.org", ID_BOB, QUEUE_SENT);
}

#define CLAIM(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CLAIM(the_list_says_what_mail_waits_for),
		CLAIM(lists_come_as_json),
		CLAIM(first_digits_name_a_message_if_they_are_enough),
		CLAIM(several_ids_name_several_messages),
		CLAIM(a_long_list_begins_before_all_is_read),
		CLAIM(a_stopped_node_lists_and_changes_nothing),
		CLAIM(a_message_is_held_tried_and_dropped),
		CLAIM(each_retry_changes_the_entry_even_within_a_second),
		CLAIM(without_an_id_all_are_tried),
		CLAIM(changes_come_as_json),
		CLAIM(a_drop_that_comes_too_late_says_so),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
