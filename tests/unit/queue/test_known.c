/* The cache of outbound queue entries: only entries that have changed or are due are read. */
#include "tests/unit/unit.h"

#include "lib/base/limits.h"
#include "mailbox/op.h"
#include "queue/outbound/entry_cache.h"
#include "tests/merge/memory.h"

#include "lib/base/banned.h"

#define BEGAN 1795359399
#define FIRST "6b0000000000000000000000000000aa"
#define LAST  "6b0000000000000000000000000000bb"

struct known_test {
	struct memory memory;
	struct home *home;
	struct entry_cache known;
	struct failure why;
};

static void change(struct known_test *t, const char *id, struct view edits)
{
	struct change *c = change_create();
	struct op *op = op_create(OP_RECORD);
	struct op_result result;
	struct home *next = NULL;

	op->time = BEGAN;
	op->author = VIEW("ada@example.org");
	op->node = VIEW("north");
	op->name = view_str(id);
	op->target = arena_copy(&op->arena, view_str(queue_table_of(op->name).s));
	op->edits = edits;
	if (home_apply(t->home, &t->memory.source, op, &next, c, &result, &t->why) != FAIL_NONE)
		fail_msg("%s", t->why.text);
	arena_finish(&result.arena);
	home_unref(&t->home);
	t->home = next;
	memory_take(&t->memory, c);
	change_destroy(&c);
	op_unref(&op);
}

static int setup(void **state)
{
	struct known_test *t = mem_zalloc(sizeof(*t));
	struct change *c = change_create();

	memory_init(&t->memory);
	home_first(VIEW("ada@example.org"), &(struct home_beginning){ { 1, 0 }, BEGAN, true, 2 }, &t->home, c);
	memory_take(&t->memory, c);
	change_destroy(&c);
	change(t, FIRST, VIEW("+from ada@example.org\n"));
	change(t, LAST, VIEW("+from ada@example.org\n"));
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct known_test *t = *state;

	entry_cache_finish(&t->known);
	home_unref(&t->home);
	memory_finish(&t->memory);
	mem_free(t);
	return 0;
}

/* Asserts that exactly the entries `ids` are read, and marks them as due at `due_s`. */
static void expect_read(struct known_test *t, int64_t now_s, int64_t kept_since_s, const char *const *ids, size_t n,
			int64_t due_s)
{
	const struct queue_table name = queue_table_of(VIEW(FIRST));
	struct view table = view_str(name.s);
	struct table_records all = { 0 };
	struct oid tree;
	size_t *which;

	assert_int_equal(entry_cache_read(&t->known, t->home, &t->memory.source, table, now_s, kept_since_s, &all,
					  &which, &t->why),
			 FAIL_NONE);
	assert_int_equal(all.n, n);
	for (size_t i = 0; i < n; i++) {
		assert_true(view_equal(all.at[i]->name, view_str(ids[i])));
		t->known.at[which[i]].due_s = due_s;
		t->known.at[which[i]].created = record_created(all.at[i]);
		t->known.at[which[i]].is_bare = true;
	}
	assert_true(home_table_id(t->home, table, &tree));
	entry_cache_end(&t->known, &tree);
	assert_true(entry_cache_is_fresh(&t->known, &tree, now_s));
	mem_free(which);
	table_records_finish(&all);
}

static void only_what_changed_or_is_due_is_read(void **state)
{
	static const char *const both[] = { FIRST, LAST };
	struct known_test *t = *state;

	expect_read(t, 10, 0, both, 2, 100);
	expect_read(t, 20, 0, NULL, 0, 0);
	change(t, LAST, VIEW("+filed yes\n"));
	expect_read(t, 30, 0, both + 1, 1, 200);
	assert_int_equal(t->known.due_s, 100);
	expect_read(t, 100, 0, both, 1, 300);
	change(t, FIRST, VIEW_NONE); /* deletes the entry */
	expect_read(t, 110, 0, NULL, 0, 0);
	assert_int_equal(t->known.n, 1);
	assert_int_equal(t->known.due_s, 200);
}

static void those_that_are_over_are_read_once_there_are_newer_ones(void **state)
{
	static const char *const both[] = { FIRST, LAST };
	struct known_test *t = *state;

	expect_read(t, 10, 0, both, 2, 100);
	assert_true(entry_cache_kept_since(&t->known, 2) == INT64_MIN);
	assert_true(entry_cache_kept_since(&t->known, 1) == BEGAN);
	expect_read(t, 10, BEGAN, NULL, 0, 0);
	expect_read(t, 10, BEGAN + 1, both, 2, 100);
}

static bool is_others(void *ctx, const struct entry_cache_item *e)
{
	return node_id_equal(&e->owner, ctx);
}

static void what_is_left_to_another_node_is_read_when_that_is_over(void **state)
{
	static const char *const both[] = { FIRST, LAST };
	struct known_test *t = *state;
	struct node_id south = { { 1 } }, nobody = { { 0 } };

	expect_read(t, 10, 0, both, 2, 15);
	for (size_t i = 0; i < 2; i++)
		t->known.at[i].is_left = true;
	t->known.at[0].owner = south;
	entry_cache_postpone(&t->known, 14, 20, is_others, &south);
	assert_int_equal(t->known.due_s, 15); /* nothing was due */
	entry_cache_postpone(&t->known, 15, 20, is_others, &south);
	expect_read(t, 15, 0, both + 1, 1, 100);
	assert_int_equal(t->known.due_s, 20);
	entry_cache_postpone(&t->known, 20, 25, is_others, &nobody);
	expect_read(t, 20, 0, both, 1, 100);
}

static void all_is_read_once_the_clock_was_set_back(void **state)
{
	static const char *const both[] = { FIRST, LAST };
	struct known_test *t = *state;

	entry_cache_begin(&t->known, 86410);
	expect_read(t, 86410, 0, both, 2, 86500);
	entry_cache_begin(&t->known, 86411);
	expect_read(t, 86411, 0, NULL, 0, 0);
	entry_cache_begin(&t->known, 10);
	expect_read(t, 10, 0, both, 2, 100);
	entry_cache_begin(&t->known, 11);
	expect_read(t, 11, 0, NULL, 0, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(only_what_changed_or_is_due_is_read, setup, teardown),
		cmocka_unit_test_setup_teardown(all_is_read_once_the_clock_was_set_back, setup, teardown),
		cmocka_unit_test_setup_teardown(what_is_left_to_another_node_is_read_when_that_is_over, setup,
						teardown),
		cmocka_unit_test_setup_teardown(those_that_are_over_are_read_once_there_are_newer_ones, setup,
						teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
