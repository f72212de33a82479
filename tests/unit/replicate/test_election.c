/* Which node does a job for the cluster, as each of four nodes sees it. */
#include "tests/unit/unit.h"

#include "replicate/cluster/election.h"
#include "replicate/cluster/identity_state.h"
#include "tests/unit/store_help.h"

#include "lib/base/banned.h"

#define NODES 4u

struct election_test {
	struct node_host host; /* must be first */
	struct identity identity;
	void *store;
	struct directory *directory;
	struct peer_status nodes[NODES]; /* in the order of their ids */
	struct election election;
};

static struct directory *get_directory(struct node_host *host)
{
	return directory_ref(((struct election_test *)host)->directory);
}

static unsigned get_peers(struct node_host *host, struct peer_status *out, unsigned room)
{
	const struct election_test *t = (struct election_test *)host;
	unsigned n = 0;

	for (unsigned i = 0; i < NODES && n < room; i++)
		if (!node_id_equal(&t->nodes[i].id, &t->identity.id))
			out[n++] = t->nodes[i];
	return n;
}

static void change(struct election_test *t, struct directory_op op)
{
	const struct store_test *store = t->store;
	struct directory *next;
	struct failure why;

	op.time = 1795359399;
	op.node = VIEW("mail.example.org");
	op.lane = directory_lane(t->directory, &op.other);
	assert_int_equal(directory_change(t->directory, store->store, &op, &next, &why), FAIL_NONE);
	directory_unref(&t->directory);
	t->directory = next;
}

static int setup(void **state)
{
	static const char *const names[NODES] = { "north", "east", "south", "west" };
	struct election_test *t = mem_zalloc(sizeof(*t));
	struct directory_op op = { .kind = DIRECTORY_NODE_FOUND };
	struct directory_node node;

	store_setup(&t->store);
	t->host = (struct node_host){ .identity = &t->identity, .directory = get_directory, .peers = get_peers };
	t->directory = directory_empty();
	for (unsigned i = 0; i < NODES; i++) {
		memset(op.key.at, (int)i + 1, NODE_KEY_LEN);
		op.id = node_id_of_key(&op.key);
		op.name = view_str(names[i]);
		change(t, op);
		op.kind = DIRECTORY_NODE_ADD;
		op.other = i == 0 ? op.id : op.other;
	}
	for (unsigned i = 0; i < NODES; i++) {
		assert_true(directory_node_at(t->directory, i, &node));
		t->nodes[i] = (struct peer_status){ .id = node.id, .connected = true, .compared = true };
	}
	election_init(&t->election, &t->host);
	*state = t;
	return 0;
}

static int teardown(void **state)
{
	struct election_test *t = *state;

	election_finish(&t->election);
	directory_unref(&t->directory);
	store_teardown(&t->store);
	mem_free(t);
	return 0;
}

static struct election *seen_by(struct election_test *t, unsigned node)
{
	t->identity.id = t->nodes[node].id;
	election_finish(&t->election);
	election_init(&t->election, &t->host);
	return &t->election;
}

static bool is_connected(const struct election *e, const struct election_candidate *c, const void *ctx)
{
	(void)e;
	(void)ctx;
	return c->is_connected;
}

static void assert_ranks(struct election_test *t, const char *incumbent, const char *expected)
{
	char ranks[NODES + 1] = "";

	for (unsigned i = 0; i < NODES; i++) {
		struct election *e = seen_by(t, i);

		e->incumbent = view_str(incumbent);
		ranks[i] = (char)('0' + cluster_rank(e, is_connected, NULL));
	}
	assert_string_equal(ranks, expected);
}

static void assert_quorum(const struct election *e, unsigned members, unsigned current, bool has_lowest)
{
	const struct cluster_quorum q = cluster_count_quorum(e);

	assert_int_equal(q.members, members);
	assert_int_equal(q.current, current);
	assert_int_equal(q.has_lowest, has_lowest);
}

static void eligible_nodes_rank_by_id(void **state)
{
	struct election_test *t = *state;

	assert_ranks(t, "", "0123");
	t->nodes[0].connected = false;
	assert_ranks(t, "", "0012");
}

static void an_eligible_incumbent_precedes_all_others(void **state)
{
	struct election_test *t = *state;

	assert_ranks(t, node_hex(&t->nodes[2].id).s, "1203");
	t->nodes[2].connected = false;
	assert_ranks(t, node_hex(&t->nodes[2].id).s, "0102");
}

static void a_stopped_node_sees_no_peer_connected(void **state)
{
	struct election_test *t = *state;

	t->host.peers = NULL;
	assert_ranks(t, "", "0000");
	assert_quorum(seen_by(t, 0), 4, 1, true);
	assert_quorum(seen_by(t, 1), 4, 1, false);
}

static void a_peer_is_current_once_its_changes_have_arrived(void **state)
{
	struct election_test *t = *state;

	assert_quorum(seen_by(t, 3), 4, 4, true);
	t->nodes[1].compared = false;
	assert_quorum(seen_by(t, 3), 4, 3, true);
	t->nodes[0].cluster_home_comes = true;
	assert_quorum(seen_by(t, 3), 4, 2, false);
}

static void a_node_that_has_left_is_no_member(void **state)
{
	struct election_test *t = *state;

	change(t, (struct directory_op){ .kind = DIRECTORY_NODE_LEAVE, .id = t->nodes[0].id, .other = t->nodes[1].id });
	t->nodes[0].connected = false;
	assert_quorum(seen_by(t, 2), 3, 3, true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(eligible_nodes_rank_by_id, setup, teardown),
		cmocka_unit_test_setup_teardown(an_eligible_incumbent_precedes_all_others, setup, teardown),
		cmocka_unit_test_setup_teardown(a_stopped_node_sees_no_peer_connected, setup, teardown),
		cmocka_unit_test_setup_teardown(a_peer_is_current_once_its_changes_have_arrived, setup, teardown),
		cmocka_unit_test_setup_teardown(a_node_that_has_left_is_no_member, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
