/* Large mailboxes: ops applied incrementally, diffs between two states, sequence numbers. */
#include "mailbox/newest.h"
#include "tests/unit/box_help.h"

#include "lib/base/banned.h"

/* Ops on many messages are applied incrementally. ------------------------------------------------------------------ */

#define MANY 3000u

struct cold_source {
	struct source source;
	struct objstore *store;
	struct rng_seeded chance;
};

static enum fail read_cold(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			   struct failure *why)
{
	struct cold_source *cold = (struct cold_source *)((uint8_t *)s - offsetof(struct cold_source, source));

	if (rng_below(&cold->chance.rng, 3) == 0)
		return FAIL_AGAIN;
	return objstore_read(cold->store, id, type, out, why);
}

static void deliver_many(struct box_test *t)
{
	struct op *op = op_create(OP_DELIVER);
	char text[16];

	for (unsigned i = 0; i < MANY; i++) {
		(void)snprintf(text, sizeof(text), "%u", i);
		op_add_message(op, blob_create(view_str(text)), 1000, i % 3 ? 0 : FLAG_DELETED, NULL, 0);
	}
	op->name = VIEW("INBOX");
	assert_int_equal(apply(t, op), FAIL_NONE);
}

/* Returns the state that the op produces, and the number of increments in *pieces. */
static struct oid made_in_pieces(struct box_test *t, const struct op *op, unsigned *pieces)
{
	struct cold_source cold = { .source = { .read = read_cold }, .store = t->store->store };
	struct change *c = change_create();
	struct home *from, *next = NULL;
	struct applying *a;
	struct op_result result;
	struct oid made;
	enum fail f;

	rng_seed(&cold.chance, op->kind);
	assert_int_equal(home_load(&t->source, home_commit(t->home), &from, NULL), FAIL_NONE);
	a = applying_create(from, op, c, &result);
	for (*pieces = 1; (f = applying_run(a, &cold.source, &next, &t->why)) == FAIL_AGAIN; ++*pieces)
		;
	applying_destroy(&a);
	assert_int_equal(f, FAIL_NONE);
	made = *home_commit(next);
	arena_finish(&result.arena);
	home_unref(&next);
	home_unref(&from);
	change_destroy(&c);
	return made;
}

static void an_op_done_in_pieces_makes_what_it_makes_at_once(void **state)
{
	static const struct {
		enum op_kind kind;
		const char *target;
	} ops[] = { { OP_FLAGS, "" },     { OP_EXPUNGE, "" }, { OP_COPY, "Old" },
		    { OP_COPY, "INBOX" }, { OP_MOVE, "Old" }, { OP_RENAME, "New" } };
	struct uid_range some[] = { { 5, 1100 }, { 1200, 1200 }, { 1300, UID_LAST } };
	struct box_test *t = *state;

	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	assert_int_equal(named(t, OP_CREATE, VIEW("Old"), VIEW_NONE), FAIL_NONE);
	deliver_many(t);
	for (unsigned i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
		struct op *op = op_create(ops[i].kind);
		struct change *c = change_create();
		struct op_result result;
		struct home *next;
		unsigned pieces;
		struct oid made;

		op->name = VIEW("INBOX");
		op->target = view_str(ops[i].target);
		op->author = VIEW("a@example.org");
		op->node = VIEW("north");
		op->uids = some;
		op->n_uids = 3;
		op->flags = FLAG_SEEN;
		op->flag_mode = FLAGS_ADD;
		op->seed.at[0] = 7;
		made = made_in_pieces(t, op, &pieces);
		assert_true(pieces > 3);
		assert_int_equal(home_apply(t->home, &t->source, op, &next, c, &result, &t->why), FAIL_NONE);
		assert_true(result.changed && oid_equal(&made, home_commit(next)));
		arena_finish(&result.arena);
		home_unref(&next);
		change_destroy(&c);
		op_unref(&op);
	}
}

/* The diff between two states of a mailbox, applied to a simple model of the first, gives the second. */

#define MODEL_MAX 3000

struct model {
	bool there[MODEL_MAX];
	unsigned flags[MODEL_MAX];
	uint64_t modseq[MODEL_MAX];
	uint32_t last;
};

static void model_of(struct box_test *t, struct mailbox *m, struct model *out)
{
	struct mailbox_cursor c;
	struct message msg;

	memset(out, 0, sizeof(*out));
	mailbox_seek_uid(m, 0, &c);
	while (mailbox_next(&c, &t->source, &msg, NULL, NULL) == FAIL_NONE) {
		out->there[msg.uid] = true;
		out->flags[msg.uid] = msg.flags;
		out->modseq[msg.uid] = msg.modseq;
	}
}

static void take_in(void *ctx, const struct message *was, const struct message *is)
{
	struct model *m = ctx;
	uint32_t uid = was ? was->uid : is->uid;

	assert_true(uid > m->last); /* in order */
	m->last = uid;
	assert_int_equal(m->there[uid], was != NULL);
	m->there[uid] = is != NULL;
	m->flags[uid] = is ? is->flags : 0;
	m->modseq[uid] = is ? is->modseq : 0;
}

static void random_op(struct box_test *t, struct rng *r)
{
	struct view in = VIEW("INBOX");
	uint32_t uidnext = mailbox_info(box(t, in))->uidnext, first = 1 + (uint32_t)rng_below(r, uidnext);
	struct uid_range range = { first, first + (uint32_t)rng_below(r, 20) };

	switch (rng_below(r, 5)) {
	case 0:
	case 1:
		assert_int_equal(append(t, in, (unsigned)rng_below(r, 32), NULL, "x"), FAIL_NONE);
		break;
	case 2:
	case 3:
		assert_int_equal(flag(t, in, range.first, range.last, (enum flag_mode)rng_below(r, 3),
				      (unsigned)rng_below(r, 32), NULL),
				 FAIL_NONE);
		break;
	default:
		assert_int_equal(apply(t, select_op(OP_EXPUNGE, in, &range)), FAIL_NONE);
	}
}

static int64_t noon(struct clock *c)
{
	(void)c;
	return 12;
}

static unsigned compare_in_haste(struct box_test *t, struct mailbox *a, struct mailbox *b, struct model *model)
{
	struct clock clock = { noon, noon, NULL };
	uint64_t next = 0;
	unsigned pieces = 1;
	enum fail f;

	t->source.clock = &clock; /* the time slice has always expired */
	while ((f = mailbox_diff(a, b, &t->source, &next, take_in, model, &t->why)) == FAIL_AGAIN)
		pieces++;
	t->source.clock = NULL;
	assert_int_equal(f, FAIL_NONE);
	return pieces;
}

static void the_difference_of_two_states_leads_from_one_to_the_other(void **state)
{
	unsigned pieces = 0;
	struct box_test *t = *state;
	struct model *model = mem_zalloc(sizeof(*model)), *truth = mem_zalloc(sizeof(*truth));
	struct rng_seeded seeded;
	struct mailbox *before;

	rng_seed(&seeded, 4711);
	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	before = mailbox_ref(box(t, VIEW("INBOX")));
	for (int round = 0; round < 60; round++) {
		for (uint64_t n = rng_below(&seeded.rng, 40); n > 0; n--)
			random_op(t, &seeded.rng);
		if (round % 7 == 0)
			reload(t);
		model_of(t, before, model);
		pieces += compare_in_haste(t, before, box(t, VIEW("INBOX")), model);
		model->last = 0;
		model_of(t, box(t, VIEW("INBOX")), truth);
		assert_memory_equal(model, truth, sizeof(*model));
		mailbox_unref(&before);
		before = mailbox_ref(box(t, VIEW("INBOX")));
	}
	assert_true(mailbox_info(before)->uidnext > 400);
	assert_true(pieces > 100);
	mailbox_unref(&before);
	mem_free(model);
	mem_free(truth);
}

/* Sequence numbers and UIDs, both ways, across leaves with gaps and a tree that has grown to three levels. */
static void sequence_numbers_follow_the_messages(void **state)
{
	struct box_test *t = *state;
	struct op *op = op_create(OP_APPEND);
	struct mailbox *m;
	struct message msg;
	struct mailbox_cursor c;
	uint32_t seq = 0, below, uid = 0;

	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	op->name = VIEW("INBOX");
	for (unsigned i = 0; i < 2500; i++)
		op_add_message(op, blob_create(VIEW("x")), 0, i % 3 ? 0 : FLAG_DELETED, NULL, 0);
	assert_int_equal(apply(t, op), FAIL_NONE);
	assert_int_equal(apply(t, select_op(OP_EXPUNGE, VIEW("INBOX"), &(struct uid_range){ 1, 2500 })), FAIL_NONE);
	reload(t);
	m = box(t, VIEW("INBOX"));
	for (uint32_t i = 1; i <= mailbox_info(m)->messages; i++) {
		assert_int_equal(mailbox_seek_seq(m, &t->source, i, &c, NULL), FAIL_NONE);
		assert_int_equal(mailbox_next(&c, &t->source, &msg, &seq, NULL), FAIL_NONE);
		assert_int_equal(seq, i);
		assert_true(msg.uid > uid && msg.uid % 3 != 1);
		uid = msg.uid;
		assert_int_equal(mailbox_count_below(m, &t->source, uid, &below, NULL), FAIL_NONE);
		assert_int_equal(below, i - 1);
	}
	assert_int_equal(mailbox_seek_seq(m, &t->source, seq + 1, &c, NULL), FAIL_NONE);
	assert_int_equal(mailbox_next(&c, &t->source, &msg, NULL, NULL), FAIL_NOTFOUND);
}

static unsigned n_reads;

static enum fail read_counted(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			      struct failure *why)
{
	n_reads++;
	return objstore_read(s->store, id, type, out, why);
}

static void the_newest_messages_are_found_without_reading_the_others(void **state)
{
	static const uint32_t counts[] = { 1, 50, 1000, MANY * 2 / 3, MANY };
	struct box_test *t = *state;
	struct source counting = { .read = read_counted, .store = t->source.store };
	struct op *op = op_create(OP_APPEND);
	struct mailbox_cursor c;
	struct message msg;

	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	op->name = VIEW("INBOX");
	for (unsigned i = 0; i < MANY; i++)
		op_add_message(op, blob_create(VIEW("x")), 0, i % 3 ? 0 : FLAG_DELETED, NULL, 0);
	assert_int_equal(apply(t, op), FAIL_NONE);
	assert_int_equal(apply(t, select_op(OP_EXPUNGE, VIEW("INBOX"), &(struct uid_range){ 1, MANY })), FAIL_NONE);
	for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
		uint32_t n = 0;

		reload(t);
		n_reads = 0;
		assert_int_equal(mailbox_seek_newest(box(t, VIEW("INBOX")), &counting, counts[i], &c, NULL), FAIL_NONE);
		while (mailbox_next(&c, &counting, &msg, NULL, NULL) == FAIL_NONE)
			n++;
		assert_int_equal(n, counts[i] < MANY ? counts[i] : MANY * 2 / 3);
		assert_in_range(n_reads, 1, counts[i] / 20 + 4);
	}
}

static void runs_of_uids_are_those_of_the_messages(void **state)
{
	struct box_test *t = *state;
	struct op *op = op_create(OP_APPEND);
	struct mailbox_cursor c;
	uint32_t first, last, at = 3;
	enum fail f;

	assert_int_equal(named(t, OP_CREATE, VIEW("INBOX"), VIEW_NONE), FAIL_NONE);
	op->name = VIEW("INBOX");
	for (unsigned i = 1; i <= 300; i++)
		op_add_message(op, blob_create(VIEW("x")), 0, i % 10 ? 0 : FLAG_DELETED, NULL, 0);
	assert_int_equal(apply(t, op), FAIL_NONE);
	assert_int_equal(apply(t, select_op(OP_EXPUNGE, VIEW("INBOX"), &(struct uid_range){ 1, 300 })), FAIL_NONE);
	reload(t);
	mailbox_seek_uid(box(t, VIEW("INBOX")), at, &c);
	while ((f = mailbox_next_run(&c, &t->source, &first, &last, NULL)) == FAIL_NONE) {
		at += at % 10 == 0; /* expunged */
		assert_int_equal(first, at);
		for (; at <= last; at++)
			assert_true(at % 10 != 0);
	}
	assert_int_equal(f, FAIL_NOTFOUND);
	assert_int_equal(at, 300);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(an_op_done_in_pieces_makes_what_it_makes_at_once, setup, teardown),
		cmocka_unit_test_setup_teardown(the_difference_of_two_states_leads_from_one_to_the_other, setup,
						teardown),
		cmocka_unit_test_setup_teardown(sequence_numbers_follow_the_messages, setup, teardown),
		cmocka_unit_test_setup_teardown(the_newest_messages_are_found_without_reading_the_others, setup,
						teardown),
		cmocka_unit_test_setup_teardown(runs_of_uids_are_those_of_the_messages, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
