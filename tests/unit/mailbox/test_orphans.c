/* (O1) Which messages without a body a server may give up (node/jobs/lost_bodies.h). */
#include "mailbox/parts.h"
#include "mailbox/thin/orphans.h"
#include "tests/unit/box_help.h"

#include "lib/base/banned.h"

#define TEXT VIEW("Subject: lost\r\n\r\nThe body.")

enum member { SERVER, THIN };

static struct node_key key_of(enum member m)
{
	return (struct node_key){ { (uint8_t)(m + 1) } };
}

static struct node_id id_of(enum member m)
{
	const struct node_key key = key_of(m);

	return node_id_of_key(&key);
}

static void change_directory(struct box_test *t, struct directory **d, struct directory_op op, enum member m)
{
	struct directory *next;

	op.time = 1795359399;
	op.node = VIEW("north");
	op.id = id_of(m);
	op.key = key_of(m);
	op.other = id_of(SERVER);
	assert_int_equal(directory_change(*d, t->store->store, &op, &next, NULL), FAIL_NONE);
	directory_unref(d);
	*d = next;
}

static struct directory *found_cluster(struct box_test *t)
{
	struct directory *d = directory_empty();

	change_directory(t, &d, (struct directory_op){ .kind = DIRECTORY_NODE_FOUND, .name = VIEW("north") }, SERVER);
	change_directory(t, &d, (struct directory_op){ .kind = DIRECTORY_NODE_ADD, .name = VIEW("laptop") }, THIN);
	change_directory(t, &d, (struct directory_op){ .kind = DIRECTORY_NODE_THIN, .thin = true }, THIN);
	assert_int_equal(apply(t, op_create(OP_FIRST)), FAIL_NONE);
	return d;
}

/* Stores an entry for TEXT, but none of its blobs. */
static void append_entry(struct box_test *t, const struct directory *d, enum member by, bool in_parts)
{
	const struct parts_range body = { .at = 4, .len = TEXT.len - 4 };
	const struct node_id id = id_of(by);
	struct op *op = op_create(OP_APPEND);
	struct change *c = change_create();
	struct op_result result;
	struct home *next;

	op->name = VIEW("INBOX");
	op->author = VIEW("a@example.org");
	op->node = VIEW("node");
	op->lane = directory_lane(d, &id);
	rng_system()->fill(rng_system(), op->seed.at, GUID_LEN);
	op_add_message(op, blob_create(TEXT), 1000, 0, NULL, 0);
	op->messages[0].parts = in_parts ? parts_create(TEXT, &body, 1) : NULL;
	assert_int_equal(home_apply(t->home, &t->source, op, &next, c, &result, NULL), FAIL_NONE);
	while (c->n_blobs > 0)
		blob_unref(&c->blobs[--c->n_blobs]);
	change_move_ref(c, t->ref, home_commit(t->home), home_commit(next));
	assert_int_equal(objstore_commit(t->store->store, c, NULL), FAIL_NONE);
	home_unref(&t->home);
	t->home = next;
	arena_finish(&result.arena);
	change_destroy(&c);
	op_unref(&op);
}

static size_t count_orphans(struct box_test *t, const struct directory *d)
{
	struct orphans o;

	assert_int_equal(orphans_find(t->home, &t->source, d, &o, NULL), FAIL_NONE);
	mem_free(o.at);
	return o.n;
}

static void a_message_that_a_server_stored_is_no_orphan(void **state)
{
	struct directory *d = found_cluster(*state);

	append_entry(*state, d, THIN, true);
	append_entry(*state, d, THIN, true);
	assert_int_equal(count_orphans(*state, d), 1);
	append_entry(*state, d, SERVER, true);
	assert_int_equal(count_orphans(*state, d), 0);
	directory_unref(&d);
}

static void a_message_whose_other_form_may_still_arrive_is_no_orphan(void **state)
{
	struct directory *d = found_cluster(*state);

	append_entry(*state, d, THIN, false);
	assert_int_equal(count_orphans(*state, d), 1);
	append_entry(*state, d, THIN, true);
	assert_int_equal(count_orphans(*state, d), 0);
	directory_unref(&d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_message_that_a_server_stored_is_no_orphan, setup, teardown),
		cmocka_unit_test_setup_teardown(a_message_whose_other_form_may_still_arrive_is_no_orphan, setup,
						teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
