/* The join of two states of the directory: records by name, lines by key, the same in any order. */
#include "lib/base/limits.h"
#include "mailbox/users/devices.h"
#include "mailbox/directory_batch.h"
#include "mailbox/directory_state.h"
#include "mailbox/users/user_names.h"
#include "merge/merge.h"
#include "store_help.h"
#include "unit.h"

#include "lib/base/banned.h"

#define NODES 3u

struct directory_test {
	struct store_test *store;
	struct directory *nodes[NODES]; /* node i works with lane i */
	struct join_report report;
	struct failure why;
};

static int setup(void **state)
{
	struct directory_test *t = mem_zalloc(sizeof(*t));
	void *store;

	store_setup(&store);
	t->store = store;
	for (unsigned i = 0; i < NODES; i++)
		t->nodes[i] = directory_empty();
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct directory_test *t = *state;
	void *store = t->store;

	for (unsigned i = 0; i < NODES; i++)
		directory_unref(&t->nodes[i]);
	store_teardown(&store);
	mem_free(t);
	return 0;
}

/* Commits to a ref of the node's own, so that all can be read back. */
static void commit(struct directory_test *t, unsigned node, struct directory *next, struct change *c)
{
	char ref[32];
	struct oid old = { { 0 } };

	snprintf(ref, sizeof(ref), "refs/test/%u", node);
	(void)objstore_ref(t->store->store, ref, &old);
	c->ref = NULL; /* directory_apply has them all move one */
	change_move_ref(c, ref, &old, directory_commit(next));
	assert_int_equal(objstore_commit(t->store->store, c, &t->why), FAIL_NONE);
	change_destroy(&c);
	directory_unref(&t->nodes[node]);
	t->nodes[node] = next;
}

/* `targets` with spaces between. */
static void run(struct directory_test *t, unsigned node, enum directory_op_kind kind, const char *name,
		const char *targets)
{
	struct view words[8], rest = view_str(targets);
	struct directory_op op = { .kind = kind, .name = view_str(name), .targets = words, .lane = node };
	struct app app = { .start = VIEW("abcd"), .hash = VIEW("hash") };
	struct change *c = change_create();
	struct directory *next = NULL;

	if (kind == DIRECTORY_USER_PASSWORD)
		op.password = op.scram = rest;
	while (kind != DIRECTORY_USER_PASSWORD && rest.len > 0)
		words[op.n_targets++] = view_cut(&rest, ' ');
	if (kind == DIRECTORY_DEVICE_ADD) {
		op.network = words[0];
		op.from = words[1];
	}
	app.name = op.n_targets > 0 ? words[0] : VIEW_NONE;
	op.app = &app;
	op.time = 1795359399 + node;
	op.node = VIEW("mail.example.org");
	if (directory_apply(t->nodes[node], &op, &next, c, &t->why) != FAIL_NONE)
		fail_msg("%s", t->why.text);
	commit(t, node, next, c);
}

/* It is read back as it is, whatever records are `known`. */
static void read_back(struct directory_test *t, const struct directory *d, const struct directory *known)
{
	struct directory *read = NULL;

	assert_int_equal(directory_load_commit(t->store->store, directory_commit(d), known, &read, &t->why), FAIL_NONE);
	assert_int_equal(read->clock, d->clock);
	assert_true(lanes_equal(&read->seen, &d->seen));
	for (unsigned i = 0; i < DIRECTORY_TABLES; i++) {
		assert_int_equal(directory_count(read, i), directory_count(d, i));
		for (size_t k = 0; k < directory_count(d, i); k++)
			assert_true(oid_equal(&directory_record(read, i, k)->blob, &directory_record(d, i, k)->blob));
	}
	directory_unref(&read);
}

/* Both ways round, and as it is read back. */
static void hear(struct directory_test *t, unsigned node, unsigned from)
{
	struct change *c = change_create(), *c2 = change_create();
	struct directory *one = NULL, *two = NULL;
	struct directory *x = t->nodes[node], *y = t->nodes[from];

	assert_int_equal(directory_join(y, x, &two, c2, &t->report, &t->why), FAIL_NONE);
	assert_int_equal(directory_join(x, y, &one, c, &t->report, &t->why), FAIL_NONE);
	assert_true(oid_equal(directory_commit(one), directory_commit(two)));
	directory_unref(&two);
	change_destroy(&c2);
	if (one == x) {
		directory_unref(&one);
		change_destroy(&c);
		return;
	}
	commit(t, node, one, c);
	read_back(t, one, NULL);
	read_back(t, one, y);
}

static void heal(struct directory_test *t)
{
	hear(t, 0, 1);
	hear(t, 0, 2);
	hear(t, 1, 0);
	hear(t, 2, 0);
	for (unsigned i = 1; i < NODES; i++)
		assert_true(oid_equal(directory_commit(t->nodes[0]), directory_commit(t->nodes[i])));
}

/* A domain and a user that all know. */
static void common(struct directory_test *t)
{
	run(t, 0, DIRECTORY_DOMAIN_ADD, "example.org", "");
	run(t, 0, DIRECTORY_USER_ADD, "a@example.org", "");
	hear(t, 1, 0);
	hear(t, 2, 0);
	assert_false(t->report.joined);
}

static const struct record *find(struct directory_test *t, enum directory_table table, const char *name)
{
	return directory_find(t->nodes[0], table, view_str(name));
}

static void users_made_on_all_sides_are_there(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 0, DIRECTORY_USER_ADD, "b@example.org", "");
	run(t, 1, DIRECTORY_USER_ADD, "c@example.org", "");
	run(t, 2, DIRECTORY_USER_ADD, "d@example.org", "");
	heal(t);
	assert_int_equal(directory_count(t->nodes[0], DIRECTORY_USERS), 4);
}

static void a_user_removed_on_one_side_is_gone(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 0, DIRECTORY_USER_REMOVE, "a@example.org", "");
	run(t, 1, DIRECTORY_USER_PASSWORD, "a@example.org", "new");
	heal(t);
	assert_null(find(t, DIRECTORY_USERS, "a@example.org"));
}

static void the_newer_password_stays(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 0, DIRECTORY_USER_PASSWORD, "a@example.org", "older");
	run(t, 1, DIRECTORY_USER_ADD, "b@example.org", "");
	run(t, 1, DIRECTORY_USER_PASSWORD, "a@example.org", "newer");
	heal(t);
	assert_true(view_equal(record_value(find(t, DIRECTORY_USERS, "a@example.org"), "password"), VIEW("newer")));
}

static size_t count_lines(const struct record *r, const char *key)
{
	size_t n = 0;

	for (size_t i = 0; i < r->n; i++)
		n += view_equal(r->lines[i].key, view_str(key));
	return n;
}

static void devices_and_app_passwords_merge_one_by_one(void **state)
{
	struct directory_test *t = *state;
	const struct record *user;

	common(t);
	run(t, 0, DIRECTORY_DEVICE_ADD, "old", "10.0.0.1 a@example.org");
	run(t, 0, DIRECTORY_APP_ADD, "a@example.org", "old");
	heal(t);
	run(t, 0, DIRECTORY_DEVICE_ADD, "scanner", "10.0.0.2 a@example.org");
	run(t, 1, DIRECTORY_DEVICE_ADD, "printer", "10.0.0.3 a@example.org");
	run(t, 2, DIRECTORY_DEVICE_REMOVE, "old", "");
	run(t, 1, DIRECTORY_APP_REMOVE, "a@example.org", "old");
	run(t, 1, DIRECTORY_APP_ADD, "a@example.org", "phone");
	run(t, 2, DIRECTORY_APP_REMOVE, "a@example.org", "old");
	run(t, 2, DIRECTORY_APP_ADD, "a@example.org", "phone");
	heal(t);
	user = find(t, DIRECTORY_USERS, "a@example.org");
	assert_int_equal(count_lines(user, DEVICE_KEY), 2);
	assert_int_equal(count_lines(user, APP_KEY), 1); /* of one value, as both were made at one time */
	run(t, 0, DIRECTORY_APP_REMOVE, "a@example.org", "phone");
	assert_int_equal(count_lines(find(t, DIRECTORY_USERS, "a@example.org"), APP_KEY), 0);
}

static void a_user_made_on_both_sides_has_the_older_origin(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 0, DIRECTORY_USER_ADD, "b@example.org", "");
	run(t, 1, DIRECTORY_USER_ADD, "x@example.org", "");
	run(t, 1, DIRECTORY_USER_ADD, "b@example.org", "");
	run(t, 1, DIRECTORY_USER_PASSWORD, "b@example.org", "secret");
	heal(t);
	assert_int_equal(record_origin(find(t, DIRECTORY_USERS, "b@example.org")).lane, 0);
	assert_true(view_equal(record_value(find(t, DIRECTORY_USERS, "b@example.org"), "password"), VIEW("secret")));
}

static void a_user_removed_and_made_again_is_the_new_one(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 1, DIRECTORY_USER_REMOVE, "a@example.org", "");
	run(t, 1, DIRECTORY_USER_ADD, "a@example.org", "");
	run(t, 0, DIRECTORY_USER_ADD, "b@example.org", "");
	heal(t);
	assert_int_equal(record_origin(find(t, DIRECTORY_USERS, "a@example.org")).lane, 1);
}

/* Empty: no user has the address. */
static struct view account_at(struct directory_test *t, unsigned node, const char *address)
{
	const struct record *user = user_with_address(t->nodes[node], view_str(address));

	return user ? user->name : VIEW("");
}

static void a_retired_key_is_not_reopened_by_the_other_side(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 0, DIRECTORY_USER_RETIRE, "a@example.org", "");
	run(t, 0, DIRECTORY_USER_ADD, "a@example.org", "");
	run(t, 1, DIRECTORY_USER_REMOVE, "a@example.org", "");
	run(t, 1, DIRECTORY_USER_ADD, "a@example.org", "");
	run(t, 2, DIRECTORY_USER_RETIRE, "a@example.org", "");
	run(t, 2, DIRECTORY_USER_ADD, "a@example.org", "");
	heal(t);
	assert_int_equal(directory_count(t->nodes[0], DIRECTORY_USERS), 1);
	assert_true(view_equal(account_at(t, 0, "a@example.org"), VIEW("a+2@example.org")));
}

static void a_retirement_outlives_its_domain_on_the_other_side(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 0, DIRECTORY_USER_RETIRE, "a@example.org", "");
	run(t, 1, DIRECTORY_USER_REMOVE, "a@example.org", "");
	run(t, 1, DIRECTORY_DOMAIN_REMOVE, "example.org", "");
	heal(t);
	assert_true(user_is_retired(t->nodes[0], VIEW("a@example.org")));
}

static void the_oldest_retirements_make_room_for_new_ones(void **state)
{
	enum { USERS = 1000 };
	struct directory_test *t = *state;
	char domain[200], name[300];

	(void)snprintf(domain, sizeof(domain), "d%060u.d%060u.d%050u.example", 0u, 0u, 0u);
	run(t, 0, DIRECTORY_DOMAIN_ADD, domain, "");
	for (unsigned i = 0; i < USERS; i++) {
		(void)snprintf(name, sizeof(name), "u%04u@%s", i, domain);
		assert_int_equal(directory_draft_apply(&t->nodes[0], &(struct directory_op){ DIRECTORY_USER_RETIRE, view_str(name) }, &t->why),
				 FAIL_NONE);
	}
	assert_in_range(find(t, DIRECTORY_DOMAINS, domain)->text.len, RECORD_LEN_MAX / 2, RECORD_LEN_MAX / 2 + 2000);
	assert_true(user_is_retired(t->nodes[0], view_str(name)));
	(void)snprintf(name, sizeof(name), "u0000@%s", domain);
	assert_false(user_is_retired(t->nodes[0], view_str(name)));
}

/* Nodes add, remove and retire the user of one address, and merge, in a sample of all histories of five steps. */
static void no_history_gives_a_retired_key_to_a_user(void **state)
{
	enum { STEPS = 5, CHOICES = 6, HISTORIES = CHOICES * CHOICES * CHOICES * CHOICES * CHOICES, STRIDE = 23 };
	struct directory_test *t = *state;
	struct directory *start;

	common(t);
	start = directory_ref(t->nodes[0]);
	for (unsigned history = 0; history < HISTORIES; history += STRIDE) {
		char retired[STEPS][32];
		unsigned n_retired = 0;

		for (unsigned step = 0, rest = history; step < STEPS; step++, rest /= CHOICES) {
			const unsigned node = rest % 2, what = rest % CHOICES / 2;
			const struct view key = account_at(t, node, "a@example.org");
			char *name = retired[n_retired];

			(void)snprintf(name, sizeof(retired[0]), "%.*s", VIEW_FMT(key));
			if (what == 0)
				hear(t, node, !node);
			else if (key.len == 0)
				run(t, node, DIRECTORY_USER_ADD, "a@example.org", "");
			else
				run(t, node, what == 1 ? DIRECTORY_USER_REMOVE : DIRECTORY_USER_RETIRE, name, "");
			n_retired += what == 2 && key.len > 0;
		}
		heal(t);
		assert_in_range(directory_count(t->nodes[0], DIRECTORY_USERS), 0, 1);
		for (unsigned i = 0; i < n_retired; i++)
			assert_true(user_is_retired(t->nodes[0], view_str(retired[i])));
		for (unsigned i = 0; i < NODES; i++) {
			directory_unref(&t->nodes[i]);
			t->nodes[i] = directory_ref(start);
		}
	}
	directory_unref(&start);
}

static void each_target_of_an_alias_merges_by_itself(void **state)
{
	struct directory_test *t = *state;
	const struct record *alias;

	common(t);
	run(t, 0, DIRECTORY_ALIAS_ADD, "info@example.org", "a@example.org b@example.net");
	heal(t);
	run(t, 0, DIRECTORY_ALIAS_ADD, "info@example.org", "c@example.net");
	run(t, 1, DIRECTORY_ALIAS_REMOVE, "info@example.org", "b@example.net");
	run(t, 2, DIRECTORY_ALIAS_ADD, "info@example.org", "d@example.net");
	heal(t);
	alias = find(t, DIRECTORY_ALIASES, "info@example.org");
	assert_true(record_has(alias, "target", VIEW("a@example.org")));
	assert_false(record_has(alias, "target", VIEW("b@example.net")));
	assert_true(record_has(alias, "target", VIEW("c@example.net")));
	assert_true(record_has(alias, "target", VIEW("d@example.net")));
}

static void an_alias_left_without_targets_goes(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 0, DIRECTORY_ALIAS_ADD, "info@example.org", "a@example.net b@example.net");
	heal(t);
	run(t, 0, DIRECTORY_ALIAS_REMOVE, "info@example.org", "a@example.net");
	run(t, 1, DIRECTORY_ALIAS_REMOVE, "info@example.org", "b@example.net");
	heal(t);
	assert_null(find(t, DIRECTORY_ALIASES, "info@example.org"));
}

static void a_domain_with_users_stays(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 0, DIRECTORY_USER_REMOVE, "a@example.org", "");
	run(t, 0, DIRECTORY_DOMAIN_REMOVE, "example.org", "");
	run(t, 1, DIRECTORY_USER_ADD, "b@example.org", "");
	heal(t);
	assert_non_null(find(t, DIRECTORY_DOMAINS, "example.org"));
	assert_null(find(t, DIRECTORY_USERS, "a@example.org"));
}

static void a_domain_without_users_goes(void **state)
{
	struct directory_test *t = *state;

	common(t);
	run(t, 1, DIRECTORY_DOMAIN_ADD, "example.net", "");
	run(t, 0, DIRECTORY_USER_REMOVE, "a@example.org", "");
	run(t, 0, DIRECTORY_DOMAIN_REMOVE, "example.org", "");
	heal(t);
	assert_null(find(t, DIRECTORY_DOMAINS, "example.org"));
	assert_non_null(find(t, DIRECTORY_DOMAINS, "example.net"));
}

static struct node_key key_of(unsigned i)
{
	struct node_key key;

	memset(key.at, (int)i + 1, sizeof(key.at));
	return key;
}

/* On `node`, the i-th of all members is founded or let in by `inviter`. */
static void add_member(struct directory_test *t, unsigned node, uint32_t lane, unsigned i, unsigned inviter)
{
	struct node_key key = key_of(i), from = key_of(inviter);
	const struct view address = VIEW("mail.example.org:2525");
	const char *const names[] = { "north", "south", "east" };
	struct directory_op op = { .kind = i == inviter ? DIRECTORY_NODE_FOUND : DIRECTORY_NODE_ADD,
				   .name = view_str(names[i]), .targets = &address, .n_targets = 1, .lane = lane,
				   .id = node_id_of_key(&key), .key = key, .time = 1795359399,
				   .node = VIEW("mail.example.org") };
	struct change *c = change_create();
	struct directory *next = NULL;

	if (i != inviter)
		op.other = node_id_of_key(&from);
	if (directory_apply(t->nodes[node], &op, &next, c, &t->why) != FAIL_NONE)
		fail_msg("%s", t->why.text);
	commit(t, node, next, c);
}

static void a_node_let_in_by_two_has_used_both_lanes(void **state)
{
	struct directory_test *t = *state;
	struct node_key key = key_of(2);
	struct node_id id = node_id_of_key(&key);
	struct directory_node n;
	uint32_t lanes[2], used[NODE_LANES_MAX];

	add_member(t, 0, 0, 0, 0);
	add_member(t, 0, 0, 1, 0);
	hear(t, 1, 0);
	for (unsigned i = 0; i < 2; i++) {
		add_member(t, i, 8 * i, 2, i);
		lanes[i] = directory_lane(t->nodes[i], &id);
	}
	assert_int_not_equal(lanes[0], lanes[1]);
	heal(t);
	assert_true(directory_node(t->nodes[0], &id, &n));
	assert_true(n.lane == lanes[0] || n.lane == lanes[1]);
	assert_int_equal(directory_used_lanes(&n, used), 1);
	assert_int_equal(used[0], lanes[n.lane == lanes[0]]);
}

static void every_route_leads_to_the_same(void **state)
{
	struct directory_test *t = *state;

	common(t);
	for (unsigned i = 0; i < NODES; i++)
		run(t, i, DIRECTORY_ALIAS_ADD, "info@example.org", i == 1 ? "x@example.net" : "y@example.net");
	hear(t, 0, 1); /* two joins of the same three, by different routes */
	hear(t, 2, 1);
	hear(t, 0, 2);
	hear(t, 1, 2);
	hear(t, 2, 0);
	hear(t, 1, 0);
	hear(t, 0, 2);
	for (unsigned i = 1; i < NODES; i++)
		assert_true(oid_equal(directory_commit(t->nodes[0]), directory_commit(t->nodes[i])));
}

int main(void)
{
#define CLAIM(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		CLAIM(users_made_on_all_sides_are_there),
		CLAIM(a_user_removed_on_one_side_is_gone),
		CLAIM(the_newer_password_stays),
		CLAIM(devices_and_app_passwords_merge_one_by_one),
		CLAIM(a_user_made_on_both_sides_has_the_older_origin),
		CLAIM(a_user_removed_and_made_again_is_the_new_one),
		CLAIM(a_retired_key_is_not_reopened_by_the_other_side),
		CLAIM(a_retirement_outlives_its_domain_on_the_other_side),
		CLAIM(the_oldest_retirements_make_room_for_new_ones),
		CLAIM(no_history_gives_a_retired_key_to_a_user),
		CLAIM(each_target_of_an_alias_merges_by_itself),
		CLAIM(an_alias_left_without_targets_goes),
		CLAIM(a_domain_with_users_stays),
		CLAIM(a_domain_without_users_goes),
		CLAIM(a_node_let_in_by_two_has_used_both_lanes),
		CLAIM(every_route_leads_to_the_same),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
