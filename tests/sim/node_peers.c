/* tests/sim/node_peers.c - the host of a node's keepers, links and membership, as node/worker_peers.c, cluster/links.c and
 * main/node_cluster.c are it: keepers and links have a queue each, so that the two see each other's doings late. */
#include <assert.h>

#include "mailbox/system_account.h"
#include "bodies.h"
#include "placed.h"

#include "lib/base/banned.h"

static unsigned index_of(struct view user)
{
	unsigned i = 0;

	while (i < SIM_USERS_MAX && !view_equal(user, view_str(sim_users[i])))
		i++;
	assert(i < SIM_USERS_MAX);
	return i;
}

/* The worker's. ---------------------------------------------------------------------------------------------------- */

static struct sim_node *node_of_worker(struct exchange_worker *w)
{
	return (struct sim_node *)((uint8_t *)w - offsetof(struct sim_node, worker));
}

static struct keeper *next(struct exchange_worker *w, struct keeper *k)
{
	struct sim_node *n = node_of_worker(w);
	unsigned i = k ? index_of(keeper_user(k)) + 1 : 0;

	while (i < SIM_USERS_MAX && !n->keepers[i])
		i++;
	return i < SIM_USERS_MAX ? n->keepers[i] : NULL;
}

static bool is_loaded(struct exchange_worker *w, struct view user)
{
	return !view_equal(user, CLUSTER_HOME) && node_of_worker(w)->keepers[index_of(user)] != NULL;
}

static struct keeper *use(struct exchange_worker *w, struct view user)
{
	return node_keeper(node_of_worker(w), index_of(user));
}

static void release(struct exchange_worker *w, struct keeper *k)
{
	(void)w;
	(void)k;
}

static bool has_other_users(struct exchange_worker *w, struct keeper *k)
{
	const struct sim_node *n = node_of_worker(w);

	return n->sim->now < n->accounts[index_of(keeper_user(k))].session_ends;
}

static void grows_up(struct exchange_worker *w)
{
	node_of_worker(w)->grown_at = node_of_worker(w)->sim->now + YOUNG_MS;
}

static struct sim_node *node_of(struct keeper_env *env)
{
	return (struct sim_node *)((uint8_t *)env - offsetof(struct sim_node, env));
}

static void news(struct keeper_env *env, struct keeper *k)
{
	struct sim_node *n = node_of(env);

	if (!sim_holds(n->sim, n->index, index_of(keeper_user(k))))
		sim_broken(n->sim, "%s has a state of %.*s, whom it does not hold", n->name, VIEW_FMT(keeper_user(k)));
	if (!n->dying && keeper_home(k) && !keeper_trouble(k)) {
		shown_state(n->sim, n, index_of(keeper_user(k)), home_commit(keeper_home(k)));
		shown_to_clients(n, index_of(keeper_user(k)), k);
	}
	if (n->sim->o.thin && !n->dying && !n->hold.is_thin && n->keepers[index_of(keeper_user(k))])
		bodies_note_state(n, index_of(keeper_user(k)));
}

/* A limited node that is not thin can lack a body too: its source may be lost while the node is still fetching. */
static struct op *bodies_lost(struct keeper_env *env, struct keeper *k, const struct orphans *lost)
{
	bodies_note_unproven(node_of(env), index_of(keeper_user(k)), lost);
	return NULL;
}

static bool user_record(struct keeper_env *env, struct view name, struct home_beginning *out)
{
	return home_beginning_of(node_of(env)->directory, name, out);
}

static void wants_tick(struct keeper_env *env, struct keeper *k)
{
	struct sim_node *n = node_of(env);

	(void)k;
	if (!n->ticking)
		n->tick_at = n->sim->now + 50;
	n->ticking = true;
}

/* The links'. ------------------------------------------------------------------------------------------------------ */

static struct sim_node *node_of_exchange(struct exchange *x)
{
	return (struct sim_node *)((uint8_t *)x - offsetof(struct sim_node, exchange));
}

static void joined(struct exchange *x, unsigned slot, struct view user, const struct join_report *report)
{
	struct sim *sim = node_of_exchange(x)->sim;

	(void)slot;
	sim_say(sim, "%s joined %.*s: %u messages, %u renumbered, %u mailboxes", node_of_exchange(x)->name, VIEW_FMT(user),
		report->messages, report->renumbered, report->mailboxes);
	sim->counts.joins++;
	sim->counts.renumbered += report->renumbered;
	sim->counts.retired += report->retired;
}

static struct sim_node *node_of_host(struct peers_host *h)
{
	return (struct sim_node *)((uint8_t *)h - offsetof(struct sim_node, host));
}

static bool member(struct peers_host *h, const struct node_id *id, struct peer_member *out)
{
	struct directory_node d;
	bool known = directory_node(node_of_host(h)->directory, id, &d) && !d.left;

	if (known)
		*out = (struct peer_member){ d.lane, d.n_grants > 0 };
	return known;
}

static bool holds(struct peers_host *h, const struct node_id *id, struct view user)
{
	return directory_shares(node_of_host(h)->directory, &node_of_host(h)->id, id, user);
}

static void link_up(struct peers_host *host, unsigned slot, const struct node_id *id, const struct peer_member *m)
{
	struct sim_node *n = node_of_host(host);

	exchange_link_up(&n->exchange, slot, id, m);
	membership_link_up(&n->membership);
	for (unsigned i = 0; i < n->sim->n_nodes; i++)
		if (node_id_equal(&n->sim->nodes[i].id, id)) {
			n->dials[i].tries = 0;
			sim_say(n->sim, "%s is linked with %s", n->name, n->sim->nodes[i].name);
		}
}

static void link_down(struct peers_host *host, unsigned slot)
{
	exchange_link_down(&node_of_host(host)->exchange, slot);
	membership_link_down(&node_of_host(host)->membership);
}

static void reach(struct peers_host *host, unsigned slot, struct lane_set *lanes)
{
	exchange_reach(&node_of_host(host)->exchange, slot, lanes);
}

static void compared(struct peers_host *host, unsigned slot)
{
	(void)slot;
	membership_compared(&node_of_host(host)->membership);
}

static void message(struct peers_host *host, unsigned slot, struct view user, struct replica_message *m)
{
	exchange_message(&node_of_host(host)->exchange, slot, user, m);
}

static void fetched(struct peers_host *host, unsigned slot, struct view user, struct fetched *f, bool whole)
{
	node_of_host(host)->sim->counts.fetches++;
	exchange_fetched(&node_of_host(host)->exchange, slot, user, f, whole);
}

static void filled(struct peers_host *host, unsigned slot, struct view user, const struct oid *commit)
{
	exchange_filled(&node_of_host(host)->exchange, slot, user, commit);
}

bool node_join_directory(struct sim_node *n, struct fetched *f)
{
	struct directory *next;
	struct failure why;
	enum fail class = membership_join_directory(n->store, &n->clock.clock, view_str(n->name), &n->id, n->directory, f, &next, &why);

	if (class != FAIL_NONE)
		sim_say(n->sim, "%s does not join the directory: %s", n->name, why.text);
	else if (oid_equal(directory_commit(next), directory_commit(n->directory)))
		directory_unref(&next);
	else
		node_note_directory(n, next);
	fetched_destroy(&f);
	return class == FAIL_NONE;
}

static void directory(struct peers_host *host, struct fetched *f)
{
	struct sim_node *n = node_of_host(host);

	if (n->sim->now < n->merges_directory_at)
		fetched_destroy(&f);
	else
		node_join_directory(n, f);
}

static void stirred(struct peers_host *host, struct link *l)
{
	(void)l; /* the network looks at all */
	node_of_host(host)->stirred = true;
	node_wakes(node_of_host(host), node_of_host(host)->sim->now);
}

/* The directory. --------------------------------------------------------------------------------------------------- */

void node_note_directory(struct sim_node *n, struct directory *next)
{
	directory_unref(&n->directory);
	n->directory = next;
	directory_unref(&n->known);
	n->known = directory_ref(next);
	exchange_directory(&n->exchange, next);
}

/* Membership. ------------------------------------------------------------------------------------------------------ */

static struct sim_node *node_of_membership(struct membership_host *h)
{
	return (struct sim_node *)((uint8_t *)h - offsetof(struct sim_node, membership_host));
}

static struct directory *newest_directory(struct membership_host *h)
{
	return directory_ref(node_of_membership(h)->directory);
}

/* Of a node that stops, who waits to hear whether it may go on is told no. */
static void stands(struct membership_host *h, const struct standing *s)
{
	struct sim_node *n = node_of_membership(h);
	struct standing now = *s;

	now.laneless |= n->dying && (s->held || n->env.young);
	exchange_stands(&n->exchange, &now);
}

static void lane_lost(struct membership_host *h)
{
	struct sim_node *n = node_of_membership(h);

	n->moved = true;
	membership_lane_noted(&n->membership);
}

static void take_lane(struct membership_host *h)
{
	struct sim_node *n = node_of_membership(h);
	struct directory_op op = { .kind = DIRECTORY_NODE_LANE, .id = n->id };
	struct failure why;

	sim_say(n->sim, "%s has lost its lane %u", n->name, n->env.lane);
	n->sim->counts.lanes++;
	n->moved = true; /* if it finds none, it knows that when it starts again */
	if (membership_has_lost_lane(&n->membership, n->directory) && node_change(n, &op, &why) != FAIL_NONE)
		sim_say(n->sim, "%s has no other lane: %s", n->name, why.text);
	else
		n->moved = false;
	membership_lane_taken(&n->membership, !n->moved);
}

static void change(struct membership_host *h, const struct directory_op *op)
{
	struct sim_node *n = node_of_membership(h);
	struct directory_op made = *op;
	struct failure why;

	if (node_change(n, &made, &why) != FAIL_NONE)
		sim_say(n->sim, "%s cannot change the directory: %s", n->name, why.text);
	membership_changed(&n->membership);
}

/* Life. ------------------------------------------------------------------------------------------------------------ */

void node_peers_start(struct sim_node *n)
{
	n->env = (struct keeper_env){ .store = n->store,
				      .jobs = n->jobs,
				      .home = &n->worker_q,
				      .clock = &n->clock.clock,
				      .rng = &n->rng.rng,
				      .node = view_str(n->name),
				      .news = news,
				      .bodies_lost = bodies_lost,
				      .user = user_record,
				      .wants_tick = wants_tick,
				      .copies = 2,
				      .shares_clients = n->sim->o.seed % 2 == 1,
				      .keeps_deleted = !n->sim->o.keeps_nothing,
				      .keep_deleted_s = 30 * 86400,
				      .writer_patience_ms = 2000 };
	if (n->sim->o.thin)
		thin_start(n);
	n->worker = (struct exchange_worker){ .exchange = &n->exchange,
					      .q = &n->worker_q,
					      .env = &n->env,
					      .next = next,
					      .is_loaded = is_loaded,
					      .use = use,
					      .release = release,
					      .has_other_users = has_other_users,
					      .grows_up = grows_up };
	n->workers[0] = &n->worker;
	n->exchange = (struct exchange){ .me = n->id,
					 .links = &n->links_q,
					 .membership = &n->membership,
					 .workers = n->workers,
					 .n_workers = 1,
					 .background_max = 1, /* there are few users */
					 .joined = joined };
	exchange_worker_init(&n->worker, n->directory);
	n->host = (struct peers_host){ .member = member, .holds = holds, .link_up = link_up, .link_down = link_down, .reach = reach,
				       .compared = compared, .message = message, .fetched = fetched, .filled = filled,
				       .directory = directory, .stirred = stirred };
	n->peers = peers_create(&(struct peers_options){ .host = &n->host,
							 .store = n->store,
							 .jobs = n->jobs,
							 .home = &n->links_q,
							 .clock = &n->clock.clock,
							 .me = n->id,
							 .patience_ms = n->env.writer_patience_ms,
							 .held_max = n->sim->o.large ? FETCH_HELD_LARGE : FETCH_HELD_HERE,
							 .hold = &n->hold,
							 .activity = n->exchange.activity,
							 .as_is = n->sim->o.large });
	n->exchange.peers = n->peers;
	n->membership_host = (struct membership_host){ newest_directory, stands, lane_lost, take_lane, change };
	n->membership = (struct membership){ .host = &n->membership_host,
					     .peers = n->peers,
					     .store = n->store,
					     .clock = &n->clock.clock,
					     .me = n->id,
					     .patience_ms = n->env.writer_patience_ms,
					     .signer = node_signer(n),
					     .copy = n->moved };
	if (n->sim->o.placed)
		placed_start(n);
	membership_begin(&n->membership);
	runq_run(&n->worker_q); /* workers hear of it before clients come */
}

/* On the node's tick. */
void node_peers_tick(struct sim_node *n)
{
	membership_tick(&n->membership);
	if (n->sim->o.thin) {
		bodies_reassemble(n);
		sealed_substitute(n);
	}
	if (n->grown_at && n->sim->now >= n->grown_at) {
		n->grown_at = 0;
		exchange_grown_up(&n->worker);
	}
}

void node_peers_refuse(struct sim_node *n)
{
	n->membership.parted = true;
	stands(&n->membership_host, &n->membership.standing);
}
