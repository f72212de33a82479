#include "merge_help.h"

#include "mailbox/state.h"

#include "lanes_help.h"

#include "lib/base/banned.h"

void keep_change(struct merge_test *t, struct change *c)
{
	memory_take(&t->memory, c);
	change_destroy(&c);
}

static int setup_shared(void **state, bool twice)
{
	struct merge_test *t = mem_zalloc(sizeof(*t));

	memory_init(&t->memory);
	for (unsigned i = 0; i < NODES; i++) {
		struct change *c = change_create();

		home_first(VIEW("a@example.org"),
			   &(struct home_beginning){ { 1, (uint8_t)(twice ? i : 0) }, 1732287159, true, 1 },
			   &t->nodes[i], c);
		keep_change(t, c);
	}
	*state = t;
	return 0;
}

int setup(void **state)
{
	return setup_shared(state, false);
}

int setup_twice(void **state)
{
	return setup_shared(state, true);
}

int teardown(void **state)
{
	struct merge_test *t = *state;

	for (unsigned i = 0; i < NODES; i++)
		home_unref(&t->nodes[i]);
	memory_finish(&t->memory);
	mem_free(t);
	return 0;
}

struct op *op_of(enum op_kind kind, const char *name)
{
	struct op *op = op_create(kind);

	op->name = view_str(name);
	return op;
}

/* Other nodes receive the op with only the lane from which it requested UIDs. */
static void assert_repeated(struct merge_test *t, struct home *before, struct op *op, const struct op_result *was,
			    struct home *after)
{
	struct change *c = change_create();
	struct op_result result;
	struct home *next;

	op_keep_asked(op, was);
	assert_int_equal(home_apply(before, &t->memory.source, op, &next, c, &result, NULL), FAIL_NONE);
	assert_true(oid_equal(home_commit(next), home_commit(after)));
	arena_finish(&result.arena);
	home_unref(&next);
	change_destroy(&c);
}

enum fail apply(struct merge_test *t, unsigned node, struct op *op)
{
	struct change *c = change_create();
	struct op_result result;
	struct home *next = NULL;
	enum fail f;

	op->time = 1732287160 + (int64_t)t->ops++;
	op->author = VIEW("a@example.org");
	op->node = VIEW("north");
	op->lane = op->writer = (uint8_t)node;
	op->reachable = lane_set_of_bits(t->reachable);
	memcpy(op->seed.at, &t->ops, sizeof(t->ops));
	f = home_apply(t->nodes[node], &t->memory.source, op, &next, c, &result, &t->why);
	if (f == FAIL_NONE) {
		assert_repeated(t, t->nodes[node], op, &result, next);
		arena_finish(&result.arena);
		home_unref(&t->nodes[node]);
		t->nodes[node] = next;
	}
	keep_change(t, c);
	op_unref(&op);
	return f;
}

void deliver(struct merge_test *t, unsigned node, const char *name, const char *text)
{
	struct op *op = op_of(OP_APPEND, name);

	op_add_message(op, blob_create(view_str(text)), 1000, 0, NULL, 0);
	assert_int_equal(apply(t, node, op), FAIL_NONE);
}

enum fail named(struct merge_test *t, unsigned node, enum op_kind kind, const char *name, const char *target)
{
	struct op *op = op_of(kind, name);

	op->target = view_str(target);
	op->value = op->target;
	op->on = target[0] != '\0';
	return apply(t, node, op);
}

void flag(struct merge_test *t, unsigned node, uint32_t uid, unsigned flags, const char *keyword, bool on)
{
	struct op *op = op_of(OP_FLAGS, "INBOX");
	struct uid_range range = { uid, uid };
	struct view word = view_str(keyword);

	op->uids = &range;
	op->n_uids = 1;
	op->flags = flags;
	op->flag_mode = on ? FLAGS_ADD : FLAGS_REMOVE;
	op->keywords = &word;
	op->n_keywords = word.len > 0;
	assert_int_equal(apply(t, node, op), FAIL_NONE);
}

void select_uid(struct merge_test *t, unsigned node, enum op_kind kind, uint32_t uid, const char *target)
{
	struct op *op = op_of(kind, "INBOX");
	struct uid_range range = { uid, uid };

	op->uids = &range;
	op->n_uids = 1;
	op->target = view_str(target);
	assert_int_equal(apply(t, node, op), FAIL_NONE);
}

void expunge(struct merge_test *t, unsigned node, uint32_t uid)
{
	flag(t, node, uid, FLAG_DELETED, "", true);
	select_uid(t, node, OP_EXPUNGE, uid, "");
}

struct home *join_of(struct merge_test *t, struct home *x, struct home *y)
{
	struct change *c = change_create(), *c2 = change_create();
	struct home *one = NULL, *two = NULL, *read = NULL;

	if (home_join(x, y, &t->memory.source, &one, c, &t->report, &t->why) != FAIL_NONE ||
	    home_join(y, x, &t->memory.source, &two, c2, &t->report, &t->why) != FAIL_NONE)
		fail_msg("%s", t->why.text);
	assert_true(oid_equal(home_commit(one), home_commit(two)));
	assert_int_equal(c->n_objects, c2->n_objects);
	keep_change(t, c);
	keep_change(t, c2);
	assert_int_equal(home_load(&t->memory.source, home_commit(one), &read, &t->why), FAIL_NONE);
	assert_int_equal(home_modseq(read), home_modseq(one));
	home_unref(&two);
	home_unref(&read);
	return one;
}

void hear(struct merge_test *t, unsigned node, unsigned from)
{
	struct home *joined = join_of(t, t->nodes[node], t->nodes[from]);

	home_unref(&t->nodes[node]);
	t->nodes[node] = joined;
}

void heal(struct merge_test *t)
{
	for (unsigned i = 1; i < NODES; i++)
		hear(t, 0, i);
	for (unsigned i = 1; i < NODES; i++)
		hear(t, i, 0);
	for (unsigned i = 1; i < NODES; i++)
		assert_true(oid_equal(home_commit(t->nodes[0]), home_commit(t->nodes[i])));
}

struct mailbox *box(struct merge_test *t, unsigned node, const char *name)
{
	struct mailbox *m = NULL;

	return home_find(t->nodes[node], &t->memory.source, view_str(name), &m, &t->why) == FAIL_NONE ? m : NULL;
}

void assert_box(struct merge_test *t, unsigned node, const char *name, const char *expected)
{
	static const char letters[] = "RFTSD";
	struct mailbox *m = box(t, node, name);
	const struct pending *p = NULL;
	struct mailbox_cursor c;
	struct message msg;
	struct buf b;
	unsigned n = 0;

	buf_init(&b, 65536);
	if (!m) {
		buf_puts(&b, "none");
	} else {
		mailbox_seek_uid(m, 1, &c);
		while (mailbox_next(&c, &t->memory.source, &msg, NULL, &t->why) == FAIL_NONE) {
			buf_printf(&b, "%s%u:", n++ ? " " : "", msg.uid);
			for (unsigned i = 0; i < 5; i++)
				if (msg.flags >> i & 1)
					buf_putc(&b, (uint8_t)letters[i]);
			buf_put(&b, msg.keywords);
		}
		assert_int_equal(n, mailbox_info(m)->messages);
		assert_int_equal(mailbox_pending(m, &t->memory.source, &p, &t->why), FAIL_NONE);
		if (p->n)
			buf_printf(&b, "%s%zuw", n ? " " : "", p->n);
	}
	buf_putc(&b, '\0');
	assert_string_equal(b.at, expected);
	buf_finish(&b);
}
