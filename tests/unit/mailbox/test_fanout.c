/* Long lists: sorted sets against a model, and the shards of accounts and of the directory. */
#include "tests/unit/merge_help.h"

#include "lib/base/rng.h"
#include "mailbox/directory_state.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

/* Sorted sets. ----------------------------------------------------------------------------------------------------- */

#define KEYS 3000u

struct item {
	unsigned key, refs;
};

static int compare_items(const void *a, const void *b)
{
	return (int)((const struct item *)a)->key - (int)((const struct item *)b)->key;
}

static void ref_item(void *item)
{
	((struct item *)item)->refs++;
}

static void unref_item(void *item)
{
	((struct item *)item)->refs--;
}

static const struct sorted_kind item_kind = { compare_items, ref_item, unref_item };

static void assert_holds(const struct sorted_set *s, struct item *const *model)
{
	size_t n = 0;

	for (unsigned key = 0; key < KEYS; key++) {
		assert_ptr_equal(sorted_find(s, &(struct item){ key, 0 }), model[key]);
		assert_int_equal(sorted_rank(s, &(struct item){ key, 0 }), n);
		if (model[key])
			assert_ptr_equal(sorted_at(s, n++), model[key]);
	}
	assert_int_equal(sorted_count(s), n);
}

static void assert_differences(struct sorted_diff diff, struct item *const *was, struct item *const *is)
{
	void *pair[2];

	for (unsigned key = 0; key < KEYS; key++) {
		if (was[key] == is[key])
			continue;
		assert_true(sorted_diff_next(&diff, pair));
		assert_ptr_equal(pair[0], was[key]);
		assert_ptr_equal(pair[1], is[key]);
	}
	assert_false(sorted_diff_next(&diff, pair));
}

static void a_set_follows_its_model_and_leaves_its_copies_alone(void **state)
{
	static struct item items[KEYS][2], *model[KEYS], *before[KEYS];
	struct sorted_set set = { &item_kind, NULL };
	struct rng_seeded rng;

	(void)state;
	rng_seed(&rng, 1);
	for (unsigned round = 0; round < 24; round++) {
		struct sorted_set copy = sorted_copy(&set);

		memcpy(before, model, sizeof(model));
		for (unsigned i = 0; i < (round % 2 ? 5 : 2 * KEYS); i++) {
			const unsigned key = (unsigned)rng_below(&rng.rng, KEYS);

			items[key][0].key = items[key][1].key = key;
			model[key] = round % 12 < 4 ? &items[key][rng_below(&rng.rng, 2)] : NULL;
			if (model[key])
				sorted_put(&set, model[key]);
			else
				sorted_remove(&set, &items[key][0]);
		}
		assert_holds(&set, model);
		assert_holds(&copy, before);
		assert_differences((struct sorted_diff){ .of = { &copy, &set } }, before, model);
		sorted_finish(&copy);
	}
	sorted_finish(&set);
	for (unsigned key = 0; key < KEYS; key++)
		assert_int_equal(items[key][0].refs + items[key][1].refs, 0);
}

/* Accounts. -------------------------------------------------------------------------------------------------------- */

/* Creates and subscribes, or deletes and unsubscribes, the mailboxes with these numbers. */
static void set_folders(struct merge_test *t, unsigned node, unsigned first, unsigned end, bool on)
{
	for (unsigned i = first; i < end; i++) {
		char name[32];

		(void)snprintf(name, sizeof(name), i % 2 ? "[a] %u" : "a.%u", i);
		assert_int_equal(named(t, node, on ? OP_CREATE : OP_DELETE, name, ""), FAIL_NONE);
		assert_int_equal(named(t, node, OP_SUBSCRIBE, name, on ? "on" : ""), FAIL_NONE);
	}
}

/* The state reads back, alone or after `known`, and has the tree that it would have without a history. */
static void assert_canonical(struct merge_test *t, struct home *h, const struct home *known, bool divided)
{
	struct change *c = change_create();
	struct home *read = NULL;

	assert_int_equal(home_load_after(&t->memory.source, home_commit(h), known, &read, &t->why), FAIL_NONE);
	assert_int_equal(read->entry_shards.top != NULL, divided);
	assert_int_equal(read->line_shards.top != NULL, divided);
	for (unsigned i = 0; i < home_mailboxes(h, ONLY_MAIL); i++)
		assert_true(view_equal(home_mailbox_name(read, i), home_mailbox_name(h, i)));
	fanout_finish(&read->entry_shards);
	fanout_finish(&read->line_shards);
	read->settings = (struct oid){ 0 };
	assert_int_equal(home_write(read, c, &t->why), FAIL_NONE);
	assert_true(oid_equal(home_tree(read), home_tree(h)));
	home_unref(&read);
	change_destroy(&c);
}

static void the_layout_does_not_depend_on_history(void **state)
{
	static const unsigned sizes[] = { 100, 140, 500, 510, 700, 520, 300, 100 };
	struct merge_test *t = *state;

	for (unsigned i = 0, n = 0; i < sizeof(sizes) / sizeof(sizes[0]); n = sizes[i++]) {
		struct home *before = home_ref(t->nodes[0]);

		set_folders(t, 0, n, sizes[i], true);
		set_folders(t, 0, sizes[i], n, false);
		assert_canonical(t, t->nodes[0], NULL, sizes[i] > FANOUT_PLAIN_MAX);
		assert_canonical(t, t->nodes[0], before, sizes[i] > FANOUT_PLAIN_MAX);
		home_unref(&before);
	}
}

static size_t bytes_of(const struct change *c)
{
	size_t bytes = 0;

	for (size_t i = 0; i < c->n_objects; i++)
		bytes += c->objects[i].octets.len;
	return bytes;
}

static size_t cost_of(struct merge_test *t, enum op_kind kind)
{
	struct change *c = change_create();
	struct op *op = op_of(kind, "one more");
	struct op_result result;
	struct home *next = NULL;
	size_t bytes;

	op->on = true;
	assert_int_equal(home_apply(t->nodes[0], &t->memory.source, op, &next, c, &result, &t->why), FAIL_NONE);
	bytes = bytes_of(c);
	arena_finish(&result.arena);
	home_unref(&next);
	op_unref(&op);
	change_destroy(&c);
	return bytes;
}

static void a_change_among_many_mailboxes_writes_no_more_than_among_100(void **state)
{
	struct merge_test *t = *state;
	size_t create, subscribe;

	set_folders(t, 0, 0, 100, true);
	create = cost_of(t, OP_CREATE);
	subscribe = cost_of(t, OP_SUBSCRIBE);
	set_folders(t, 0, 100, 1500, true);
	assert_in_range(cost_of(t, OP_CREATE), 1, create);
	assert_in_range(cost_of(t, OP_SUBSCRIBE), 1, subscribe);
}

static void a_load_asks_for_many_missing_shards_at_once(void **state)
{
	struct merge_test *t = *state;
	struct home *read = NULL;
	unsigned rounds = 0;
	enum fail f;

	set_folders(t, 0, 0, 700, true);
	for (size_t i = 0; i < t->memory.room; i++)
		t->memory.table[i].warm = false;
	t->memory.cold = true;
	for (; (f = home_load(&t->memory.source, home_commit(t->nodes[0]), &read, &t->why)) == FAIL_AGAIN; rounds++)
		t->memory.source.n_missing = 0;
	assert_int_equal(f, FAIL_NONE);
	assert_int_equal(home_mailboxes(read, ONLY_MAIL), 706);
	assert_in_range(rounds, 1, 10);
	home_unref(&read);
}

/* Loads node 0's state with another root tree. */
static enum fail load_with_root(struct merge_test *t, struct view root, struct home **out)
{
	struct home *h = home_copy(t->nodes[0]);
	struct change *c = change_create();
	enum fail f;

	h->tree = change_add(c, OBJECT_TREE, root);
	home_write_commit(h, NULL, 0, VIEW("a"), VIEW("north"), 1, VIEW("edit"), VIEW("Stamp: 900.0\n"), c);
	keep_change(t, c);
	f = home_load(&t->memory.source, home_commit(h), out, &t->why);
	home_unref(&h);
	return f;
}

/* As formats 1 to 3 have it. */
static void a_long_list_without_shards_is_read_and_divided_by_the_next_change(void **state)
{
	struct merge_test *t = *state;
	struct home *read = NULL;
	struct buf root;

	set_folders(t, 0, 0, 200, true);
	buf_init(&root, SIZE_MAX);
	for (size_t i = 0; i < sorted_count(&t->nodes[0]->entries); i++) {
		const struct home_entry *e = sorted_at(&t->nodes[0]->entries, i);

		buf_put(&root, view_of(e->bytes, e->stored_len));
	}
	assert_int_equal(load_with_root(t, buf_view(&root), &read), FAIL_NONE);
	assert_null(read->entry_shards.top);
	home_unref(&t->nodes[0]);
	t->nodes[0] = read;
	set_folders(t, 0, 200, 340, true);
	assert_int_equal(home_mailboxes(t->nodes[0], ONLY_MAIL), 6 + 340);
	assert_canonical(t, t->nodes[0], NULL, true);
	buf_finish(&root);
}

static void a_shard_in_the_wrong_place_is_damage(void **state)
{
	struct merge_test *t = *state;
	struct home *read = NULL;
	struct buf root;

	set_folders(t, 0, 0, 150, true);
	buf_init(&root, SIZE_MAX);
	assert_int_equal(t->memory.source.read(&t->memory.source, home_tree(t->nodes[0]), &(enum object_type){ 0 },
					       &root, &t->why),
			 FAIL_NONE);
	memcpy(root.at + 10, root.at + 40, OID_LEN); /* ".%0" gets the tree of ".%1" */
	assert_int_equal(load_with_root(t, buf_view(&root), &read), FAIL_CORRUPT);
	assert_int_equal(load_with_root(t, view_from(buf_view(&root), 30), &read), FAIL_NONE); /* as salvaged */
	assert_in_range(home_mailboxes(read, ONLY_MAIL), 100, 155);
	home_unref(&read);
	buf_finish(&root);
}

/* The directory. --------------------------------------------------------------------------------------------------- */

/* Returns the bytes that the op writes. */
static size_t change_directory(struct directory **d, enum directory_op_kind kind, const char *name, uint32_t lane)
{
	const struct directory_op op = { .kind = kind, .name = view_str(name), .node = VIEW("north"), .lane = lane };
	struct change *c = change_create();
	struct directory *next = NULL;
	size_t bytes;

	assert_int_equal(directory_apply(*d, &op, &next, c, NULL), FAIL_NONE);
	bytes = bytes_of(c);
	directory_unref(d);
	*d = next;
	change_destroy(&c);
	return bytes;
}

/* Returns the most bytes that adding one of the users writes, among the last 50. */
static size_t add_users(struct directory **d, unsigned first, unsigned end)
{
	size_t most = 0;

	for (unsigned i = first; i < end; i++) {
		char name[32];
		size_t bytes;

		(void)snprintf(name, sizeof(name), "u%u@example.org", i);
		bytes = change_directory(d, DIRECTORY_USER_ADD, name, 0);
		most = i + 50 >= end && bytes > most ? bytes : most;
	}
	return most;
}

static void changes_and_merges_among_many_users_write_little(void **state)
{
	struct directory *a = directory_empty(), *b, *merged = NULL;
	struct change *c = change_create();
	struct join_report report;
	size_t few;

	(void)state;
	change_directory(&a, DIRECTORY_DOMAIN_ADD, "example.org", 0);
	few = add_users(&a, 0, 200);
	assert_in_range(add_users(&a, 200, 2000), 1, 2 * few);
	b = directory_ref(a);
	change_directory(&a, DIRECTORY_USER_ADD, "new@example.org", 0);
	change_directory(&b, DIRECTORY_USER_REMOVE, "u7@example.org", 1);
	assert_int_equal(directory_join(a, b, &merged, c, &report, NULL), FAIL_NONE);
	assert_int_equal(report.messages, 2);
	assert_in_range(bytes_of(c), 1, 4 * few);
	change_directory(&a, DIRECTORY_USER_REMOVE, "u7@example.org", 0);
	assert_true(oid_equal(&merged->tree, &a->tree));
	directory_unref(&merged);
	directory_unref(&a);
	directory_unref(&b);
	change_destroy(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_set_follows_its_model_and_leaves_its_copies_alone),
		cmocka_unit_test_setup_teardown(the_layout_does_not_depend_on_history, setup, teardown),
		cmocka_unit_test_setup_teardown(a_long_list_without_shards_is_read_and_divided_by_the_next_change,
						setup, teardown),
		cmocka_unit_test_setup_teardown(a_change_among_many_mailboxes_writes_no_more_than_among_100, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_load_asks_for_many_missing_shards_at_once, setup, teardown),
		cmocka_unit_test_setup_teardown(a_shard_in_the_wrong_place_is_damage, setup, teardown),
		cmocka_unit_test(changes_and_merges_among_many_users_write_little),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
