/* The directory as limited nodes get it (mailbox/projection.h, replicate/projections.h). */
#include "mailbox/projection.h"
#include "replicate/projections.h"
#include "tests/unit/unit.h"

#include "lib/base/banned.h"

#define ADA VIEW("ada@example.org")
#define BOB VIEW("bob@example.org")

enum { SERVER, ADAS_LAPTOP, BOBS_LAPTOP, SECOND_SERVER };

static struct node_key key_of(unsigned node)
{
	return (struct node_key){ { (uint8_t)(node + 1) } };
}

static struct node_id id_of(unsigned node)
{
	const struct node_key key = key_of(node);

	return node_id_of_key(&key);
}

static void change(struct directory **d, struct directory_op op)
{
	struct change *c = change_create();
	struct directory *next;
	struct failure why;

	op.node = VIEW("north");
	if (directory_apply(*d, &op, &next, c, &why) != FAIL_NONE)
		fail_msg("%s", why.text);
	change_destroy(&c);
	directory_unref(d);
	*d = next;
}

static void add_node(struct directory **d, unsigned node, struct view grant)
{
	change(d, (struct directory_op){ .kind = node == SERVER ? DIRECTORY_NODE_FOUND : DIRECTORY_NODE_ADD,
					 .name = VIEW("node.example.org"),
					 .id = id_of(node),
					 .key = key_of(node),
					 .other = id_of(SERVER),
					 .grants = &grant,
					 .n_grants = grant.len > 0 });
}

static void add_user(struct directory **d, struct view name)
{
	change(d, (struct directory_op){ .kind = DIRECTORY_USER_ADD, .name = name, .password = VIEW("hash") });
}

static void add_users(struct directory **d, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		char name[32];

		(void)snprintf(name, sizeof(name), "u%zu@example.org", directory_count(*d, DIRECTORY_USERS));
		add_user(d, view_str(name));
	}
}

static struct directory *cluster(void)
{
	struct directory *d = directory_empty();

	change(&d, (struct directory_op){ .kind = DIRECTORY_DOMAIN_ADD, .name = VIEW("example.org") });
	add_user(&d, ADA);
	add_user(&d, BOB);
	add_node(&d, SERVER, VIEW_NONE);
	add_node(&d, ADAS_LAPTOP, ADA);
	add_node(&d, BOBS_LAPTOP, BOB);
	return d;
}

static struct projections *projections_of(unsigned node, struct directory *d)
{
	const struct node_id id = id_of(node);
	struct projections *p = projections_create(&id);

	projections_update(p, d);
	return p;
}

static struct oid commit_for(struct projections *p, unsigned node)
{
	const struct node_id id = id_of(node);
	struct oid commit;

	assert_true(projections_commit(p, &id, &commit));
	return commit;
}

static bool may_read(struct projections *p, unsigned node, struct oid object)
{
	const struct node_id id = id_of(node);
	enum object_type type;
	struct buf bytes;
	bool found;

	buf_init(&bytes, OBJECT_LEN_MAX);
	found = projections_read(p, &id, &object, &type, &bytes);
	buf_finish(&bytes);
	return found;
}

static void a_laptop_reads_only_its_own_projection(void **state)
{
	struct directory *d = cluster();
	struct projections *server = projections_of(SERVER, d), *laptop = projections_of(BOBS_LAPTOP, d);
	const struct oid from_laptop = commit_for(laptop, ADAS_LAPTOP);
	struct directory_user bob;

	(void)state;
	assert_true(directory_user(d, BOB, &bob));
	assert_true(may_read(server, BOBS_LAPTOP, bob.record->blob));
	assert_false(may_read(server, ADAS_LAPTOP, bob.record->blob));
	assert_true(may_read(server, ADAS_LAPTOP, commit_for(server, ADAS_LAPTOP)));
	assert_false(may_read(server, ADAS_LAPTOP, commit_for(server, BOBS_LAPTOP)));
	assert_true(oid_is_none(&from_laptop));
	projections_destroy(&laptop);
	projections_destroy(&server);
	directory_unref(&d);
}

static void a_laptop_drops_a_change_that_all_servers_have_lost(void **state)
{
	const struct node_id laptop = id_of(ADAS_LAPTOP), server = id_of(SERVER);
	struct directory *snapshot = cluster(), *lost;

	(void)state;
	add_node(&snapshot, SECOND_SERVER, VIEW_NONE);
	lost = directory_ref(snapshot);
	add_users(&lost, 1);
	assert_true(directory_replaces(lost, snapshot, &laptop, 1));
	assert_false(directory_replaces(snapshot, lost, &laptop, 1)); /* the other server may have the change */
	assert_true(directory_replaces(snapshot, lost, &laptop, 2));
	assert_false(directory_replaces(snapshot, lost, &server, 2));
	directory_unref(&lost);
	directory_unref(&snapshot);
}

static void a_laptop_keeps_its_user_whom_the_servers_have_lost(void **state)
{
	const struct node_id adas = id_of(ADAS_LAPTOP), bobs = id_of(BOBS_LAPTOP);
	struct directory *snapshot = cluster(), *lost;

	(void)state;
	change(&snapshot, (struct directory_op){ .kind = DIRECTORY_USER_REMOVE, .name = ADA });
	lost = directory_ref(snapshot);
	add_user(&lost, ADA);
	assert_false(directory_replaces(snapshot, lost, &adas, 1));
	assert_true(directory_replaces(snapshot, lost, &bobs, 1));
	directory_unref(&lost);
	directory_unref(&snapshot);
}

static void a_projection_does_not_depend_on_earlier_ones(void **state)
{
	struct directory *d = cluster();
	struct projections *followed = projections_of(SERVER, d), *fresh;
	struct oid a, b;

	(void)state;
	for (unsigned i = 0; i < 4; i++) { /* past the size at which the table is divided */
		add_users(&d, 50);
		projections_update(followed, d);
	}
	change(&d, (struct directory_op){ .kind = DIRECTORY_USER_REMOVE, .name = BOB });
	projections_update(followed, d);
	fresh = projections_of(SERVER, d);
	a = commit_for(followed, ADAS_LAPTOP);
	b = commit_for(fresh, ADAS_LAPTOP);
	assert_true(oid_equal(&a, &b));
	projections_destroy(&fresh);
	projections_destroy(&followed);
	directory_unref(&d);
}

/* Returns the bytes of the objects that one more user adds to a projection. */
static size_t cost_of_a_change(struct directory **d)
{
	struct directory *empty = directory_empty(), *was = directory_ref(*d), *before, *after, *projection;
	const struct node_id id = id_of(ADAS_LAPTOP);
	struct change *c = change_create();
	struct directory_node laptop;
	size_t size = 0, first;

	before = directory_redact(was, empty, empty, c);
	first = c->n_objects;
	add_users(d, 1);
	assert_true(directory_node(*d, &id, &laptop));
	after = directory_redact(*d, was, before, c);
	projection = directory_project(*d, after, &laptop, c);
	assert_true(directory_exceeds_projection(*d, &laptop));
	assert_false(directory_exceeds_projection(projection, &laptop));
	for (size_t i = first; i < c->n_objects; i++)
		size += c->objects[i].octets.len;
	change_destroy(&c);
	directory_unref(&projection);
	directory_unref(&after);
	directory_unref(&before);
	directory_unref(&was);
	directory_unref(&empty);
	return size;
}

static void a_change_costs_the_same_with_more_users(void **state)
{
	struct directory *d = cluster();
	size_t few, many;

	(void)state;
	add_users(&d, 300);
	few = cost_of_a_change(&d);
	add_users(&d, 2100);
	many = cost_of_a_change(&d);
	print_message("%zu bytes with 300 users, %zu with 2,400\n", few, many);
	assert_true(many < 2 * few);
	directory_unref(&d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_laptop_reads_only_its_own_projection),
		cmocka_unit_test(a_laptop_drops_a_change_that_all_servers_have_lost),
		cmocka_unit_test(a_laptop_keeps_its_user_whom_the_servers_have_lost),
		cmocka_unit_test(a_projection_does_not_depend_on_earlier_ones),
		cmocka_unit_test(a_change_costs_the_same_with_more_users),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
