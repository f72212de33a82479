/* A keeper: order of answers, what is shown when, and what a failing disk takes with it (replicate/keeper.h K1 to K3).
 *
 * The store commits when the test says so, and the loop turns when the test says so: nothing happens by itself. */
#include "replicate/keeper.h"

#include "mime/threader.h"
#include "seal_help.h"
#include "store_help.h"
#include "unit.h"

#include "lib/base/banned.h"

#define ANSWERS_MAX 64

struct keep_test {
	struct store_test *files;
	struct disk *disk;
	struct objstore *store;
	struct runq loop;
	struct jobs *jobs;
	struct keeper_env env;
	struct keeper *keeper;
	unsigned news;
	unsigned n_answers;
	struct answer {
		struct keeper_wait wait;
		struct keep_test *test;
		unsigned order;      /* 1, 2, …; 0: not yet */
		enum fail class;
		bool changed;
		uint32_t uid;
	} answers[ANSWERS_MAX];
	unsigned n_asked;
};

static enum fail (*real_sync)(struct disk *d, struct disk_file *f, struct failure *why);
static bool sync_fails;

static enum fail failing_sync(struct disk *d, struct disk_file *f, struct failure *why)
{
	return sync_fails ? fail_with(why, FAIL_LATER, "sync: made to fail") : real_sync(d, f, why);
}

static void note_news(struct keeper_env *env, struct keeper *k)
{
	struct keep_test *t = (struct keep_test *)((uint8_t *)env - offsetof(struct keep_test, env));

	(void)k;
	t->news++;
}

static bool user(struct keeper_env *env, struct view name, struct home_beginning *out)
{
	(void)env;
	(void)name;
	*out = (struct home_beginning){ .origin = { 1, 0 }, .created = 4102444800 }; /* in 2100: no floor, so UIDs begin at 1 */
	return true;
}

static void wants_tick(struct keeper_env *env, struct keeper *k)
{
	(void)env;
	(void)k; /* there is nobody to wait for */
}

static int setup(void **state)
{
	struct keep_test *t = mem_zalloc(sizeof(*t));
	struct objstore_options o;
	void *files;

	store_setup(&files);
	t->files = files;
	objstore_close(&t->files->store);
	o = t->files->options;
	o.rng = rng_system();
	o.piece_len = 64u << 10;
	assert_int_equal(disk_open_folder(t->files->path, &o.disk, NULL), FAIL_NONE);
	t->disk = o.disk;
	real_sync = o.disk->sync;
	o.disk->sync = failing_sync;
	sync_fails = false;
	assert_int_equal(objstore_open(&o, &t->store, NULL), FAIL_NONE);
	runq_init(&t->loop, NULL, NULL);
	t->jobs = jobs_create(1);
	t->env = (struct keeper_env){ t->store, t->jobs, &t->loop, clock_system(), rng_system(), VIEW("north"), note_news };
	t->env.user = user;
	t->env.wants_tick = wants_tick;
	t->env.alone = true;
	*state = t;
	return 0;
}

/* Until nothing is left to be done. */
static void settle(struct keep_test *t)
{
	do
		while (runq_run(&t->loop) || objstore_step(t->store))
			;
	while (t->keeper && !keeper_is_idle(t->keeper) && runq_wait(&t->loop)); /* for a job */
}

static int teardown(void **state)
{
	struct keep_test *t = *state;
	void *files = t->files;

	sync_fails = false;
	settle(t);
	keeper_destroy(&t->keeper);
	keeper_forget_refused(&t->env);
	jobs_destroy(&t->jobs);
	runq_finish(&t->loop);
	objstore_close(&t->store);
	store_teardown(&files);
	mem_free(t);
	return 0;
}

static void answered(struct keeper_wait *w, enum fail class, const struct op_result *result, const struct failure *why)
{
	struct answer *a = (struct answer *)((uint8_t *)w - offsetof(struct answer, wait));

	(void)why;
	assert_int_equal(a->order, 0);
	a->order = ++a->test->n_answers;
	a->class = class;
	assert_int_equal(result != NULL, class == FAIL_NONE);
	a->changed = result && result->changed;
	a->uid = result && result->n ? result->to[0] : 0;
}

static struct answer *ask(struct keep_test *t, struct op *op)
{
	struct answer *a = &t->answers[t->n_asked++];

	assert_true(t->n_asked <= ANSWERS_MAX);
	*a = (struct answer){ .wait.done = answered, .test = t };
	keeper_submit(t->keeper, op, &a->wait);
	assert_int_equal(a->order, 0); /* later than it returns */
	return a;
}

static struct answer *deliver_text(struct keep_test *t, struct view text)
{
	struct op *op = op_create(OP_DELIVER);

	op->name = VIEW("INBOX");
	op_add_message(op, blob_create(text), 0, 0, NULL, 0);
	return ask(t, op);
}

static struct answer *deliver(struct keep_test *t)
{
	return deliver_text(t, VIEW("hello"));
}

static struct answer *create(struct keep_test *t, const char *name)
{
	struct op *op = op_create(OP_CREATE);

	op->name = view_str(name);
	return ask(t, op);
}

static unsigned messages(struct keep_test *t)
{
	struct source s;
	struct mailbox *m;

	source_blocking(&s, t->store);
	assert_int_equal(home_find(keeper_home(t->keeper), &s, VIEW("INBOX"), &m, NULL), FAIL_NONE);
	return mailbox_info(m)->messages;
}

static void open_keeper(struct keep_test *t)
{
	t->keeper = keeper_create(&t->env, VIEW("a@example.org"));
	settle(t);
	assert_non_null(keeper_home(t->keeper));
}

static void a_new_user_gets_mailboxes_before_anybody_sees_the_state(void **state)
{
	struct keep_test *t = *state;
	struct answer *a;

	t->keeper = keeper_create(&t->env, VIEW("a@example.org"));
	a = deliver(t);
	assert_null(keeper_home(t->keeper));
	settle(t);
	assert_int_equal(a->uid, 1);
	assert_int_equal(home_mailboxes(keeper_home(t->keeper), ONLY_MAIL), 6);
	assert_true(home_is_subscribed(keeper_home(t->keeper), VIEW("Trash")));
	assert_true(t->news > 0);
}

static void an_answer_waits_for_the_disk_and_so_does_what_is_shown(void **state)
{
	struct keep_test *t = *state;
	struct answer *a, *b;

	open_keeper(t);
	a = deliver(t);
	b = deliver(t);
	while (runq_run(&t->loop))
		;
	assert_int_equal(a->order + b->order, 0);
	assert_int_equal(messages(t), 0);
	settle(t);
	assert_int_equal(a->order, 1);
	assert_int_equal(b->order, 2);
	assert_int_equal(b->uid, 2);
	assert_int_equal(messages(t), 2);
}

static void refusals_and_ops_without_effect_wait_for_those_before_them(void **state)
{
	struct keep_test *t = *state;
	struct answer *a, *b, *c;

	open_keeper(t);
	a = create(t, "Work");
	b = create(t, "Work");
	while (runq_run(&t->loop))
		;
	assert_int_equal(b->order, 0); /* "is there already" is not true before it is durable */
	settle(t);
	assert_int_equal(a->class, FAIL_NONE);
	assert_int_equal(b->class, FAIL_EXISTS);
	assert_int_equal(b->order, 2);
	c = create(t, "Work");
	settle(t);
	assert_int_equal(c->class, FAIL_EXISTS);
}

static void what_was_built_on_a_failed_change_fails_with_it(void **state)
{
	struct keep_test *t = *state;
	struct answer *before, *a, *b, *after;

	open_keeper(t);
	before = deliver(t);
	settle(t);
	sync_fails = true;
	a = create(t, "Work");
	b = deliver(t);
	settle(t);
	assert_int_equal(before->class, FAIL_NONE);
	assert_int_equal(a->class, FAIL_LATER);
	assert_int_equal(b->class, FAIL_LATER);
	assert_int_equal(messages(t), 1);
	sync_fails = false;
	after = create(t, "Work"); /* not there: it never was */
	settle(t);
	assert_int_equal(after->class, FAIL_NONE);
	after = deliver(t);
	settle(t);
	assert_int_equal(after->uid, 3); /* the disk may have the refused message with UID 2 */
	assert_int_equal(messages(t), 2);
}

static uint32_t uidvalidity_of(struct keep_test *t, const char *name)
{
	struct source s;
	struct mailbox *m;

	source_blocking(&s, t->store);
	assert_int_equal(home_find(keeper_home(t->keeper), &s, view_str(name), &m, NULL), FAIL_NONE);
	return mailbox_info(m)->uidvalidity;
}

/* A snapshot of the disk may have the refused changes. */
static void the_numbers_of_a_failed_write_are_not_given_again(void **state)
{
	struct keep_test *t = *state;
	struct answer *first, *refused, *after;
	uint64_t clock;

	open_keeper(t);
	first = deliver(t);
	create(t, "Home");
	settle(t);
	clock = home_clock(keeper_home(t->keeper));
	sync_fails = true;
	create(t, "Work");
	refused = deliver(t);
	settle(t);
	assert_int_equal(refused->class, FAIL_LATER);
	sync_fails = false;
	keeper_destroy(&t->keeper);
	open_keeper(t);
	create(t, "Work");
	settle(t);
	assert_int_equal(home_clock(keeper_home(t->keeper)), clock + 3);
	assert_int_equal(uidvalidity_of(t, "Work"), uidvalidity_of(t, "Home") + 2 * LANES);
	after = deliver(t);
	settle(t);
	assert_int_equal(after->uid, first->uid + 2);
}

static struct answer *subscribe(struct keep_test *t, const char *name)
{
	struct op *op = op_create(OP_SUBSCRIBE);

	op->name = view_str(name);
	op->on = true;
	return ask(t, op);
}

static void an_op_without_effect_fails_with_the_change_that_it_relied_on(void **state)
{
	struct keep_test *t = *state;
	struct answer *a[4];

	open_keeper(t);
	sync_fails = true;
	a[0] = create(t, "Work");
	a[1] = create(t, "Work");
	a[2] = subscribe(t, "Work");
	a[3] = subscribe(t, "Work");
	settle(t);
	for (unsigned i = 0; i < 4; i++)
		assert_int_equal(a[i]->class, FAIL_LATER);
}

static enum fail nothing_free(struct disk *d, struct disk_room *out, struct failure *why)
{
	(void)d;
	(void)why;
	*out = (struct disk_room){ 0, 100u << 20 };
	return FAIL_NONE;
}

static struct answer *deliver_long(struct keep_test *t)
{
	static uint8_t text[300u << 10];

	text[0]++;
	return deliver_text(t, view_of(text, sizeof(text)));
}

static void fill_disk(struct keep_test *t)
{
	struct answer *last;

	t->disk->room = nothing_free;
	do {
		last = deliver_long(t);
		settle(t);
		t->n_asked = 0;
	} while (last->class == FAIL_NONE);
	assert_int_equal(last->class, FAIL_FULL);
}

static void without_room_for_mail_all_else_goes_on(void **state)
{
	struct keep_test *t = *state;
	struct answer *full[2], *made[2];
	unsigned before;

	open_keeper(t);
	fill_disk(t);
	before = messages(t);
	full[0] = deliver_long(t);
	made[0] = create(t, "Work");
	full[1] = deliver_long(t);
	made[1] = create(t, "Work/2026");
	settle(t);
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(full[i]->class, FAIL_FULL);
		assert_int_equal(made[i]->class, FAIL_NONE);
		assert_true(made[i]->changed);
	}
	assert_true(made[0]->order < made[1]->order);
	assert_int_equal(messages(t), before);
}

static void without_room_for_mail_an_op_without_effect_is_applied_again(void **state)
{
	struct keep_test *t = *state;
	struct answer *full, *unchanged, *first, *second;

	open_keeper(t);
	fill_disk(t);
	full = deliver_long(t);
	unchanged = subscribe(t, "Trash");
	first = subscribe(t, "Work");
	second = subscribe(t, "Work");
	settle(t);
	assert_int_equal(full->class, FAIL_FULL);
	assert_int_equal(unchanged->class, FAIL_NONE);
	assert_int_equal(second->class, FAIL_NONE);
	assert_true(first->changed && first->order < second->order);
}

static void a_ref_that_somebody_else_moved_is_read_again(void **state)
{
	static const struct oid none;
	struct keep_test *t = *state;
	struct change *c = change_create();
	struct answer *lost, *after;

	open_keeper(t);
	deliver(t);
	settle(t);
	change_move_ref(c, "refs/mail/a@example.org", home_commit(keeper_home(t->keeper)), &none);
	assert_int_equal(objstore_commit(t->store, c, NULL), FAIL_NONE);
	change_destroy(&c);
	lost = deliver(t);
	settle(t);
	assert_int_equal(lost->class, FAIL_CONFLICT);
	after = deliver(t);
	settle(t);
	assert_int_equal(after->class, FAIL_NONE);
	assert_int_equal(after->uid, 1);
}

static void a_state_is_read_again_after_the_keeper_went(void **state)
{
	struct keep_test *t = *state;
	struct answer *a;

	open_keeper(t);
	deliver(t);
	settle(t);
	keeper_destroy(&t->keeper);
	t->keeper = keeper_create(&t->env, VIEW("a@example.org"));
	a = deliver(t);
	while (!a->order) {
		objstore_step(t->store);
		runq_wait(&t->loop);
	}
	assert_int_equal(a->uid, 2);
	assert_int_equal(messages(t), 2);
}

/* It may have heard of the founder's removal, and of no home before. */
static void the_last_member_gives_uids_in_the_home_of_a_founder_that_is_gone(void **state)
{
	struct keep_test *t = *state;

	t->env.lane = 8;
	t->env.others = true;
	open_keeper(t);
	deliver(t);
	settle(t);
	assert_true(home_is_shared(keeper_home(t->keeper)));
	assert_int_equal(messages(t), 1);
}

/* Each is made from the state of the one before it, of which nothing is in the store yet. */
static void changes_of_one_table_need_not_wait_for_the_disk(void **state)
{
	struct keep_test *t = *state;
	struct answer *answers[4];

	t->keeper = keeper_create(&t->env, VIEW("a@example.org"));
	settle(t);
	for (unsigned i = 0; i < 4; i++) {
		struct op *op = op_create(OP_RECORD);

		op->target = VIEW(".queue-0");
		op->name = i % 2 ? VIEW("one") : VIEW("two");
		op->edits = i < 2 ? VIEW("!colour\n+colour red\n") : VIEW("?colour red\n+colour blue\n");
		answers[i] = ask(t, op);
	}
	settle(t);
	for (unsigned i = 0; i < 4; i++) {
		assert_int_equal(answers[i]->class, FAIL_NONE);
		assert_true(answers[i]->changed);
	}
}

/* Turns are short. ------------------------------------------------------------------------------------------------- */

#define MANY 5000u /* messages: five trees of 1,024 UIDs */

static unsigned rests;

static void note_rest(struct keeper_env *env, struct task *t, int64_t ms)
{
	(void)ms;
	rests++;
	runq_post(env->home, t);
}

/* A turn is over whenever somebody looks. */
static int64_t hasty_ms(struct clock *c)
{
	static int64_t now;

	(void)c;
	return now += KEEPER_TURN_MS;
}

static void deliver_many(struct keep_test *t)
{
	struct op *op = op_create(OP_DELIVER);

	op->name = VIEW("INBOX");
	for (unsigned uid = 1; uid <= MANY; uid++)
		op_add_message(op, blob_create(VIEW("hello")), 0, uid == 5 || uid == MANY ? FLAG_DELETED : 0, NULL, 0);
	ask(t, op);
	settle(t);
}

static void expunging_rests_while_it_looks_for_what_is_deleted(void **state)
{
	static struct clock hasty = { hasty_ms, hasty_ms, NULL };
	struct uid_range all = { 1, MANY };
	struct keep_test *t = *state;
	struct op *op = op_create(OP_EXPUNGE);
	struct answer *a;

	open_keeper(t);
	deliver_many(t);
	t->env.clock = &hasty;
	t->env.rest = note_rest;
	rests = 0;
	op->name = VIEW("INBOX");
	op->uids = &all;
	op->n_uids = 1;
	a = ask(t, op);
	settle(t);
	assert_int_equal(a->class, FAIL_NONE);
	assert_int_equal(messages(t), MANY - 2);
	assert_int_equal(rests, 3); /* after each tree between the two */
}

static int64_t piece_bytes;

static void count_pieces(struct keeper_env *env, int64_t bytes)
{
	(void)env;
	piece_bytes += bytes;
}

static void a_large_message_is_cut_by_a_job_and_keeps_its_place(void **state)
{
	struct keep_test *t = *state;
	struct answer *large, *small;
	struct buf text;

	t->env.alone = false;
	t->env.count_pieces = count_pieces;
	t->keeper = keeper_create(&t->env, VIEW("ada@example.org"));
	settle(t);
	(void)deliver(t);
	settle(t);
	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "Subject: large\r\n\r\n%*s\r\n", (int)PARTS_BODY_MIN, "");
	large = deliver_text(t, buf_view(&text));
	small = deliver(t);
	assert_false(objstore_step(t->store));
	assert_true(piece_bytes >= (int64_t)text.len);
	(void)runq_wait(&t->loop);
	settle(t);
	assert_int_equal(large->uid, 2);
	assert_int_equal(small->uid, 3);
	assert_int_equal(piece_bytes, 0);
	assert_in_range(replica_octets(keeper_replica(t->keeper)), 1, text.len / 4); /* the trail lacks its bytes */
	buf_finish(&text);
}

static void mail_is_sealed_to_the_key_that_is_current_at_its_turn(void **state)
{
	static const unsigned keys[] = { 1, 1, 2, 0 };
	struct keep_test *t = *state;
	struct source source;
	struct mailbox *inbox;
	struct message m;

	t->keeper = keeper_create(&t->env, VIEW("ada@example.org"));
	settle(t);
	(void)ask(t, op_set_key(1));
	(void)deliver(t);
	(void)deliver(t); /* this and the next are sealed ahead, to key 1 */
	(void)ask(t, op_set_key(2));
	(void)deliver(t);
	(void)ask(t, op_set_key(0));
	(void)deliver_text(t, VIEW("plain"));
	while (t->n_answers < t->n_asked)
		if (!runq_run(&t->loop) && !objstore_step(t->store))
			(void)runq_wait(&t->loop);

	source_blocking(&source, t->store);
	assert_int_equal(home_find(keeper_home(t->keeper), &source, VIEW("INBOX"), &inbox, NULL), FAIL_NONE);
	for (uint32_t i = 0; i < 4; i++) {
		assert_int_equal(mailbox_message(inbox, &source, i + 1, &m, NULL), FAIL_NONE);
		assert_int_equal(key_number(&m), keys[i]);
		assert_int_equal(objstore_has(t->store, &m.blob), keys[i] == 0);
	}
}

static void load_no_index(const struct threader_host *h, struct view name, struct buf *out)
{
	(void)h;
	(void)name;
	(void)out;
}

static void a_reply_joins_a_parent_that_is_not_durable_yet(void **state)
{
	const struct view parent = VIEW("Subject: offer\r\nMessage-ID: <a@x>\r\n\r\n");
	const struct view reply = VIEW("Subject: Re: offer\r\nReferences: <lost@x> <a@x>\r\n\r\n");
	const struct oid reply_id = object_id(OBJECT_BLOB, reply);
	struct keep_test *t = *state;
	const struct threader_host host = { .store = t->store, .clock = t->env.clock, .load = load_no_index };
	struct thread_table table = { 0 };
	uint8_t thread[THREAD_ID_LEN];
	struct answer *first, *second;
	struct ordering of_parent;
	struct source source;
	struct buf ordering;

	t->env.threading = &host;
	t->keeper = keeper_create(&t->env, VIEW("ada@example.org"));
	settle(t);
	first = deliver_text(t, parent);
	second = deliver_text(t, reply);
	(void)runq_wait(&t->loop); /* the job has decided, and the store has not committed */
	assert_int_equal(t->n_answers, 0);
	settle(t);
	assert_int_equal(first->uid, 1);
	assert_int_equal(second->uid, 2);

	buf_init(&ordering, SIZE_MAX);
	ordering_build(parent, &ordering);
	assert_int_equal(ordering_open(buf_view(&ordering), &of_parent), FAIL_NONE);
	source_blocking(&source, t->store);
	assert_int_equal(thread_table_read_all(&table, keeper_home(t->keeper), &source, NULL), FAIL_NONE);
	assert_true(thread_table_find(&table, NULL, thread_table_key(&reply_id), thread));
	assert_memory_equal(thread, of_parent.thread.at, THREAD_ID_LEN);
	thread_table_finish(&table);
	buf_finish(&ordering);
	keeper_destroy(&t->keeper); /* it borrows `host` */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(changes_of_one_table_need_not_wait_for_the_disk, setup, teardown),
		cmocka_unit_test_setup_teardown(a_large_message_is_cut_by_a_job_and_keeps_its_place, setup, teardown),
		cmocka_unit_test_setup_teardown(mail_is_sealed_to_the_key_that_is_current_at_its_turn, setup, teardown),
		cmocka_unit_test_setup_teardown(a_reply_joins_a_parent_that_is_not_durable_yet, setup, teardown),
		cmocka_unit_test_setup_teardown(a_new_user_gets_mailboxes_before_anybody_sees_the_state, setup, teardown),
		cmocka_unit_test_setup_teardown(an_answer_waits_for_the_disk_and_so_does_what_is_shown, setup, teardown),
		cmocka_unit_test_setup_teardown(refusals_and_ops_without_effect_wait_for_those_before_them, setup, teardown),
		cmocka_unit_test_setup_teardown(what_was_built_on_a_failed_change_fails_with_it, setup, teardown),
		cmocka_unit_test_setup_teardown(the_numbers_of_a_failed_write_are_not_given_again, setup, teardown),
		cmocka_unit_test_setup_teardown(an_op_without_effect_fails_with_the_change_that_it_relied_on, setup, teardown),
		cmocka_unit_test_setup_teardown(without_room_for_mail_all_else_goes_on, setup, teardown),
		cmocka_unit_test_setup_teardown(without_room_for_mail_an_op_without_effect_is_applied_again, setup, teardown),
		cmocka_unit_test_setup_teardown(a_ref_that_somebody_else_moved_is_read_again, setup, teardown),
		cmocka_unit_test_setup_teardown(a_state_is_read_again_after_the_keeper_went, setup, teardown),
		cmocka_unit_test_setup_teardown(the_last_member_gives_uids_in_the_home_of_a_founder_that_is_gone, setup, teardown),
		cmocka_unit_test_setup_teardown(expunging_rests_while_it_looks_for_what_is_deleted, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
