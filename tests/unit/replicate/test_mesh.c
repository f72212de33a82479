/* A full mesh of twelve nodes that hold one user: the total traffic for a change, and that the change reaches every
 * node despite failures (docs/internals/replication.md, R3). */
#include "replicate/exchange.h"

#include "tests/unit/store_help.h"
#include "tests/unit/unit.h"

#include "lib/base/banned.h"

#define NODES   12u
#define USER    VIEW("anna@example.org")
#define TLS     22 /* overhead in bytes per record */
#define TICK_MS 50
#define WHILE   10000 /* ms; all timers have expired by then */

struct node {
	struct mesh *mesh;
	struct store_test *files;
	struct runq q;
	struct jobs *jobs;
	struct clock clock;
	struct keeper_env env;
	struct exchange_worker worker, *workers;
	struct exchange exchange;
	struct peers_host host;
	struct peers *peers;
	struct node_id id;
	unsigned number;
	struct keeper *keeper;
	struct link *links[NODES];
	struct buf in[NODES]; /* from each other node */
};

struct mesh {
	struct node nodes[NODES];
	int64_t now_ms;
	uint64_t octets; /* bytes transferred, including TLS overhead */
	bool cut[NODES][NODES];
};

/* The worker's side. ----------------------------------------------------------------------------------------------- */

static struct node *node_of_worker(struct exchange_worker *w)
{
	return (struct node *)((uint8_t *)w - offsetof(struct node, worker));
}

static struct keeper *next(struct exchange_worker *w, struct keeper *k)
{
	return k ? NULL : node_of_worker(w)->keeper;
}

static bool is_loaded(struct exchange_worker *w, struct view user)
{
	(void)user;
	return next(w, NULL) != NULL;
}

static struct keeper *use(struct exchange_worker *w, struct view user)
{
	assert_true(view_equal(user, USER));
	return node_of_worker(w)->keeper;
}

static void release(struct exchange_worker *w, struct keeper *k)
{
	(void)w;
	(void)k;
}

static void news(struct keeper_env *env, struct keeper *k)
{
	(void)env;
	(void)k;
}

static bool user(struct keeper_env *env, struct view name, struct home_beginning *out)
{
	(void)env;
	*out = (struct home_beginning){ .origin = { 1, 0 }, .created = 1732287159, .shared = true };
	return view_equal(name, USER);
}

static bool holds(struct keeper_env *env, unsigned slot, struct view name)
{
	(void)env;
	(void)slot;
	(void)name;
	return true;
}

static void wants_tick(struct keeper_env *env, struct keeper *k)
{
	(void)env;
	(void)k; /* all are ticked */
}

static void joined(struct exchange *x, unsigned slot, struct view name, const struct join_report *report)
{
	(void)x;
	(void)slot;
	(void)name;
	(void)report;
}

/* The links' side. ------------------------------------------------------------------------------------------------- */

static struct node *node_of_host(struct peers_host *h)
{
	return (struct node *)((uint8_t *)h - offsetof(struct node, host));
}

static bool member(struct peers_host *h, const struct node_id *id, struct peer_member *out)
{
	(void)h;
	*out = (struct peer_member){ .lane = id->at[0] };
	return true;
}

static bool holds_too(struct peers_host *h, const struct node_id *id, struct view name)
{
	(void)h;
	(void)id;
	return view_equal(name, USER);
}

static void link_up(struct peers_host *h, unsigned slot, const struct node_id *id, const struct peer_member *m)
{
	exchange_link_up(&node_of_host(h)->exchange, slot, id, m);
}

static void link_down(struct peers_host *h, unsigned slot)
{
	exchange_link_down(&node_of_host(h)->exchange, slot);
}

static void reach(struct peers_host *h, unsigned slot, struct lane_set *lanes)
{
	exchange_reach(&node_of_host(h)->exchange, slot, lanes);
}

static void compared(struct peers_host *h, unsigned slot)
{
	(void)h;
	(void)slot;
}

static void message(struct peers_host *h, unsigned slot, struct view name, struct replica_message *m)
{
	exchange_message(&node_of_host(h)->exchange, slot, name, m);
}

static void fetched(struct peers_host *h, unsigned slot, struct view name, struct fetched *f, bool whole)
{
	exchange_fetched(&node_of_host(h)->exchange, slot, name, f, whole);
}

static void filled(struct peers_host *h, unsigned slot, struct view name, const struct oid *commit)
{
	exchange_filled(&node_of_host(h)->exchange, slot, name, commit);
}

static void directory(struct peers_host *h, struct fetched *f)
{
	(void)h;
	fetched_destroy(&f);
}

static void stirred(struct peers_host *h, struct link *l)
{
	(void)h;
	(void)l;
}

/* Setup and event loop. -------------------------------------------------------------------------------------------- */

static int64_t now(struct clock *c)
{
	return ((struct node *)((uint8_t *)c - offsetof(struct node, clock)))->mesh->now_ms;
}

static void begin_worker(struct node *n)
{
	struct directory *d = directory_empty();

	n->env = (struct keeper_env){ .store = n->files->store,
				      .jobs = n->jobs,
				      .home = &n->q,
				      .clock = &n->clock,
				      .rng = &n->files->rng.rng,
				      .node = VIEW("north"),
				      .news = news,
				      .user = user,
				      .wants_tick = wants_tick,
				      .copies = 1,
				      .writer_patience_ms = 2000 };
	n->worker = (struct exchange_worker){ .exchange = &n->exchange,
					      .q = &n->q,
					      .env = &n->env,
					      .next = next,
					      .is_loaded = is_loaded,
					      .use = use,
					      .release = release };
	n->workers = &n->worker;
	n->exchange = (struct exchange){
		.me = n->id, .links = &n->q, .workers = &n->workers, .n_workers = 1, .joined = joined
	};
	exchange_worker_init(&n->worker, d);
	directory_unref(&d);
	n->env.holds = holds;
	n->env.lane = n->number;
	n->env.alone = false;
	n->env.others = true;
}

static void begin(struct mesh *m, unsigned number)
{
	struct node *n = &m->nodes[number];
	void *files;

	store_setup(&files);
	n->mesh = m;
	n->files = files;
	n->number = number;
	memset(n->id.at, (int)number, NODE_ID_LEN);
	n->jobs = jobs_create(0);
	runq_init(&n->q, NULL, NULL);
	n->clock = (struct clock){ .unix_ms = now, .steady_ms = now };
	begin_worker(n);
	n->host = (struct peers_host){ .member = member,
				       .holds = holds_too,
				       .link_up = link_up,
				       .link_down = link_down,
				       .reach = reach,
				       .compared = compared,
				       .message = message,
				       .fetched = fetched,
				       .filled = filled,
				       .directory = directory,
				       .stirred = stirred };
	n->peers = peers_create(&(struct peers_options){ .host = &n->host,
							 .store = n->files->store,
							 .jobs = n->jobs,
							 .home = &n->q,
							 .clock = &n->clock,
							 .me = n->id });
	n->exchange.peers = n->peers;
	n->keeper = keeper_create(&n->env, USER);
	for (unsigned i = 0; i < NODES; i++)
		buf_init(&n->in[i], (size_t)1 << 20);
}

/* Transfers one node's pending output to another.  Returns false if there is none. */
static bool carry(struct mesh *m, unsigned from, unsigned to)
{
	struct link *l = m->nodes[from].links[to], *other = m->nodes[to].links[from];
	struct buf *in = &m->nodes[to].in[from], *out = l ? link_out(l) : NULL;

	if (!out || out->len == 0 || m->cut[from][to])
		return false;
	m->octets += out->len + TLS;
	buf_put(in, buf_view(out));
	buf_clear(out);
	link_sent(l);
	if (!link_take(other, in))
		fail_msg("%u ends its link with %u: %s", to, from, link_why(other));
	return true;
}

static void settle(struct mesh *m)
{
	bool moved = true;

	while (moved) {
		moved = false;
		for (unsigned i = 0; i < NODES; i++)
			moved |= runq_run(&m->nodes[i].q) || objstore_step(m->nodes[i].files->store);
		for (unsigned i = 0; i < NODES * NODES; i++)
			moved |= carry(m, i / NODES, i % NODES);
	}
}

static void pass(struct mesh *m, int64_t ms)
{
	for (int64_t until = m->now_ms + ms; m->now_ms < until; m->now_ms += TICK_MS) {
		for (unsigned i = 0; i < NODES; i++)
			(void)keeper_tick(m->nodes[i].keeper);
		settle(m);
	}
}

static void connect(struct mesh *m, unsigned a, unsigned b)
{
	m->nodes[a].links[b] = link_open(m->nodes[a].peers, &m->nodes[b].id, true);
	m->nodes[b].links[a] = link_open(m->nodes[b].peers, &m->nodes[a].id, false);
}

static void disconnect(struct mesh *m, unsigned a, unsigned b)
{
	link_close(&m->nodes[a].links[b]);
	link_close(&m->nodes[b].links[a]);
}

static int setup(void **state)
{
	struct mesh *m = mem_zalloc(sizeof(*m));

	m->now_ms = 1732287160000;
	for (unsigned i = 0; i < NODES; i++)
		begin(m, i);
	settle(m);
	for (unsigned i = 0; i < NODES; i++)
		for (unsigned k = 0; k < i; k++)
			connect(m, i, k);
	settle(m);
	pass(m, WHILE);
	*state = m;
	return 0;
}

static int teardown(void **state)
{
	struct mesh *m = *state;

	for (unsigned i = 0; i < NODES; i++)
		for (unsigned k = 0; k < i; k++)
			disconnect(m, i, k);
	settle(m);
	for (unsigned i = 0; i < NODES; i++) {
		struct node *n = &m->nodes[i];
		void *files = n->files;

		keeper_destroy(&n->keeper);
		peers_destroy(&n->peers);
		exchange_worker_finish(&n->worker);
		jobs_destroy(&n->jobs);
		runq_finish(&n->q);
		for (unsigned k = 0; k < NODES; k++)
			buf_finish(&n->in[k]);
		store_teardown(&files);
	}
	mem_free(m);
	return 0;
}

/* Changes. --------------------------------------------------------------------------------------------------------- */

static void deliver(struct mesh *m, unsigned node, struct view text)
{
	struct op *op = op_create(OP_DELIVER);

	op->name = VIEW("INBOX");
	op_add_message(op, blob_create(text), 1732287160, 0, NULL, 0);
	keeper_submit(m->nodes[node].keeper, op, NULL);
}

static void flag(struct mesh *m, unsigned node, unsigned flags)
{
	struct op *op = op_create(OP_FLAGS);

	op->name = VIEW("INBOX");
	op->flag_mode = FLAGS_REPLACE;
	op->flags = flags;
	op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
	op->uids[0] = (struct uid_range){ 1, UID_LAST };
	op->n_uids = 1;
	keeper_submit(m->nodes[node].keeper, op, NULL);
}

static const struct oid *head(struct mesh *m, unsigned node)
{
	return home_commit(keeper_home(m->nodes[node].keeper));
}

static unsigned count_like(struct mesh *m, unsigned node)
{
	unsigned n = 0;

	for (unsigned i = 0; i < NODES; i++)
		n += oid_equal(head(m, i), head(m, node));
	return n;
}

/* Returns the bytes transferred until the links are idle. */
static uint64_t cost(struct mesh *m, const char *what)
{
	uint64_t before = m->octets;

	settle(m);
	assert_int_equal(count_like(m, 0), NODES); /* without waiting for a timer */
	pass(m, WHILE);
	assert_int_equal(count_like(m, 0), NODES);
	print_message("%s: %llu octets\n", what, (unsigned long long)(m->octets - before));
	return m->octets - before;
}

static void deliver_one(struct mesh *m)
{
	deliver(m, 0, VIEW("Subject: one\r\n\r\none\r\n"));
	pass(m, WHILE);
	assert_int_equal(count_like(m, 0), NODES);
}

/* Tests. ----------------------------------------------------------------------------------------------------------- */

/* Each node receives the change once, and one notice of which nodes have it. */
static void a_change_costs_as_much_as_there_are_nodes(void **state)
{
	struct mesh *m = *state;

	deliver_one(m);
	flag(m, 0, FLAG_SEEN);
	assert_in_range(cost(m, "a flag"), 1, NODES * 160);
	flag(m, 0, FLAG_ANSWERED);
	flag(m, 1, FLAG_DRAFT);
	assert_in_range(cost(m, "two at once, on two nodes"), 1, NODES * 2000); /* each merges and announces */
	deliver(m, 3, VIEW("Subject: two\r\n\r\ntwo\r\n"));
	assert_in_range(cost(m, "a message, on a node that does not give UIDs"), 1, NODES * 480);
}

/* Node 0 sends to node 1, then goes silent. */
static void tell_only_one(struct mesh *m)
{
	deliver_one(m);
	for (unsigned i = 2; i < NODES; i++)
		m->cut[0][i] = true;
	flag(m, 0, FLAG_SEEN);
	settle(m);
	assert_int_equal(count_like(m, 0), 2);
}

static void what_one_cannot_tell_is_told_by_another(void **state)
{
	struct mesh *m = *state;

	tell_only_one(m);
	pass(m, KEEPER_LEFT_MS - 500);
	assert_int_equal(count_like(m, 0), 2);
	pass(m, 1000);
	assert_int_equal(count_like(m, 0), NODES);
}

static void so_it_is_if_the_links_break(void **state)
{
	struct mesh *m = *state;

	tell_only_one(m);
	for (unsigned i = 1; i < NODES; i++)
		disconnect(m, 0, i);
	pass(m, KEEPER_LEFT_MS + 500);
	assert_int_equal(count_like(m, 0), NODES);
}

/* Changes that it left to others to forward are sent too, because the next state builds on them. */
static void a_change_of_its_own_a_node_tells_at_once(void **state)
{
	struct mesh *m = *state;

	tell_only_one(m);
	flag(m, 1, FLAG_DRAFT);
	settle(m);
	assert_int_equal(count_like(m, 1), NODES);
}

static void along_a_line_nobody_waits(void **state)
{
	struct mesh *m = *state;

	deliver_one(m);
	for (unsigned i = 0; i < NODES; i++)
		for (unsigned k = 0; k + 1 < i; k++)
			disconnect(m, i, k);
	settle(m);
	flag(m, 0, FLAG_SEEN);
	(void)cost(m, "a flag along a line");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define CLAIM(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
		CLAIM(a_change_costs_as_much_as_there_are_nodes),
		CLAIM(what_one_cannot_tell_is_told_by_another),
		CLAIM(so_it_is_if_the_links_break),
		CLAIM(a_change_of_its_own_a_node_tells_at_once),
		CLAIM(along_a_line_nobody_waits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
