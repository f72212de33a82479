/* tests/sim/sealed.c - sealed accounts (bodies.h; sim.h, S1 and S2).
 *
 * Conversion, erasure and substitution are the real code of replicate/cluster/.  That code has its own threads, and
 * waits for each change.  Here its changes are collected, and submitted in order when it has returned.  Any server
 * converts, at random times, and has all keys. */
#include "bodies.h"

#include "../unit/seal_help.h"
#include "mailbox/seal/seal_slots.h"
#include "msgtrace/erase.h"
#include "objstore/promise.h"
#include "replicate/cluster/identity_state.h"
#include "replicate/erasure/seal_convert.h"
#include "replicate/erasure/seal_erase.h"
#include "replicate/erasure/seal_substitute.h"

#include "lib/base/banned.h"

#define KEYS          2u
#define SUBSTITUTE_MS 5000  /* as node/jobs/lost_bodies.c */
#define ROUND_MS      10000 /* between attempts of a healed cluster to convert and erase */
#define ROUNDS_MAX    30u
#define APART_STEPS   4u
#define APART_STEP_MS 2000u

struct seal_keys *sealed_keys(void)
{
	struct seal_keys *keys = seal_keys_create();

	for (uint8_t n = 1; n <= KEYS; n++) {
		const struct age_key secret = test_secret(n);

		seal_keys_add(keys, &secret);
	}
	return keys;
}

/* The host. -------------------------------------------------------------------------------------------------------- */

struct sim_host {
	struct node_host host; /* first: it is cast back */
	struct identity identity;
	struct sim_node *node;
	unsigned user;
	struct home *state; /* a private copy of the account's; NULL: it has none, or was never sealed */
	struct op **ops;
	size_t n_ops;
};

static enum fail collect_op(struct node_host *host, struct view user, struct op *op, unsigned *n, struct failure *why)
{
	struct sim_host *h = (struct sim_host *)host;

	(void)user;
	(void)why;
	h->ops = mem_grow(h->ops, h->n_ops + 1, sizeof(struct op *));
	h->ops[h->n_ops++] = op;
	*n = op->n_forms;
	return FAIL_NONE;
}

static void forget_past(void *host, struct view user)
{
	const struct sim_host *h = host;

	(void)user;
	if (h->node->keepers[h->user])
		keeper_forget_past(h->node->keepers[h->user]);
}

static enum fail forget_derived(void *host, const struct oid *blobs, size_t n, struct failure *why)
{
	(void)host;
	(void)blobs;
	(void)n;
	(void)why;
	return FAIL_NONE;
}

/* Replaces the library's function: simulated nodes have no trace. */
enum fail msgtrace_erase(struct msgtrace *t, const struct msgtrace_erasure *what, struct failure *why)
{
	(void)t;
	(void)what;
	(void)why;
	return FAIL_NONE;
}

static void host_init(struct sim_host *h, struct sim_node *n, unsigned user)
{
	*h = (struct sim_host){ .host = { .store = n->store,
					  .clock = &n->clock.clock,
					  .rng = &n->rng.rng,
					  .identity = &h->identity,
					  .change_home = collect_op },
				.identity = { .id = n->id },
				.node = n,
				.user = user };
	if (home_load_user(&n->source, view_str(sim_users[user]), &h->state, NULL) != FAIL_NONE)
		h->state = NULL;
}

/* Submits the collected changes, or discards them. */
static void host_finish(struct sim_host *h, bool submits)
{
	home_unref(&h->state);
	for (size_t i = 0; i < h->n_ops; i++)
		if (submits && h->node->up && !disk_sim_is_dead(h->node->disk))
			sim_submit(h->node->sim, h->node->index, h->user, h->ops[i]);
		else
			op_unref(&h->ops[i]);
	mem_free(h->ops);
}

/* Converting and erasing. ------------------------------------------------------------------------------------------ */

/* The slot is never opened, since all nodes know the keys. */
static struct op *add_recovery_slot(uint8_t key)
{
	const struct age_key recipient = test_public(key);
	struct op *op = op_create_record(SEAL_TABLE, SEAL_SLOTS, VIEW_NONE);
	struct buf edits;

	buf_init(&edits, SIZE_MAX);
	buf_puts(&edits, "+" SEAL_SLOT_KEY " recovery - 0 ");
	age_put_public(&recipient, &edits);
	buf_printf(&edits, " %016x file\n", key);
	op->edits = arena_copy(&op->arena, buf_view(&edits));
	buf_finish(&edits);
	return op;
}

/* As in services/credentials/seal_change.c, all but a rotation begins a new period. */
void sealed_set_key(struct sim_node *n, unsigned user, uint8_t key)
{
	const struct home *h = sim_home(n->sim, n->index, user);
	struct op *op = op_set_key(key);
	struct age_key current;
	struct buf edits;

	buf_init(&edits, SIZE_MAX);
	buf_put(&edits, op->edits);
	if (key == 0 || !h || seal_current_key(h, &n->source, &current, NULL) != FAIL_NONE)
		buf_printf(&edits, "+" SEAL_PERIOD " %016llx\n", (unsigned long long)rng_u64(&n->rng.rng));
	op->edits = arena_copy(&op->arena, buf_view(&edits));
	buf_finish(&edits);
	if (key != 0)
		sim_submit(n->sim, n->index, user, add_recovery_slot(key));
	sim_say(n->sim, "%s gives %s key %u", n->name, sim_users[user], key);
	sim_submit(n->sim, n->index, user, op);
}

/* Returns true if nothing was left to convert.  `public` NULL: unseals. */
static bool convert(struct sim_host *h, const struct age_key *public)
{
	struct sim_node *n = h->node;
	const struct seal_pass pass = { .host = &h->host,
					.user = view_str(sim_users[h->user]),
					.state = h->state,
					.public = public,
					.keys = n->sim->keys,
					.only_looks = !sim_is_server(n) || objstore_is_promisor(n->store) };
	struct seal_pass_result r;
	struct failure why;

	if (seal_convert(&pass, &r, &why) != FAIL_NONE) {
		sim_say(n->sim, "%s converts nothing: %s", n->name, why.text);
		return false;
	}
	if (r.read > 0)
		sim_say(n->sim, "%s %s %llu messages of %s", n->name, public ? "seals" : "unseals",
			(unsigned long long)r.read, sim_users[h->user]);
	n->sim->counts.converted += r.read;
	return !r.has_more && r.read == 0 && r.unreadable == 0;
}

/* A simulated node has no spool and no uploads. */
static enum fail erase_transient(void *ctx, struct failure *why)
{
	(void)ctx;
	(void)why;
	return FAIL_NONE;
}

/* Returns true if nothing was left to erase. */
static bool erase(struct sim_host *h)
{
	const struct purging_node node = { .host = &h->host,
					   .forget_past = forget_past,
					   .forget_derived = forget_derived,
					   .erase_transient = erase_transient,
					   .ctx = h };
	struct sim_node *n = h->node;
	struct seal_erase_task task = { view_str(sim_users[h->user]), { n->id, n->env.lane } }, *tasks = &task;
	bool was_done, is_due;

	if (seal_erasure_read(h->state, &n->source, &task.erasure, NULL) != FAIL_NONE)
		return false;
	was_done = seal_erasure_stage_of(&task.erasure, &task.self) == SEAL_ERASURE_DONE;
	if (seal_erase_check(&h->host, &task, &is_due, &task.result) == FAIL_NONE && is_due)
		(void)seal_erase(&node, &tasks, 1);
	if (task.result.class != FAIL_NONE) {
		sim_say(n->sim, "%s erases nothing: %s", n->name, task.result.text);
	} else if (is_due) {
		sim_say(n->sim, "%s erases the plaintext of %s", n->name, sim_users[h->user]);
		n->sim->counts.erased++;
	}
	seal_erasure_finish(&task.erasure);
	return was_done;
}

bool sealed_work(struct sim_node *n, unsigned user)
{
	struct age_key public;
	struct sim_host h;
	bool is_done = true;

	host_init(&h, n, user);
	if (h.state && seal_current_key(h.state, &n->source, &public, NULL) == FAIL_NONE)
		is_done = convert(&h, &public) && erase(&h);
	else if (h.state && home_was_ever_sealed(h.state))
		is_done = convert(&h, NULL);
	host_finish(&h, true);
	sim_crash_dead(n->sim);
	return !is_done;
}

static bool may_set_key(struct sim_node *n, unsigned user)
{
	return sim_home(n->sim, n->index, user) && !n->grants;
}

void sealed_something(struct sim_node *n, unsigned user)
{
	if (may_set_key(n, user) && sim_below(n->sim, 5) == 0)
		sealed_set_key(n, user, (uint8_t)sim_below(n->sim, KEYS + 1));
	else
		(void)sealed_work(n, user);
}

void sealed_convert_apart(struct sim *sim, bool may_be_lost)
{
	struct sim_node *n = &sim->nodes[sim_below(sim, sim->n_nodes)];
	const unsigned user = sim_below(sim, sim->o.users);
	const bool keeps_thin_peers = sim_below(sim, 2);
	struct node_set others = { { 0 } };
	struct age_key public;

	if (!sim_is_server(n) || !may_set_key(n, user))
		return;
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (!keeps_thin_peers || !sim->nodes[i].hold.is_thin)
			node_set_add(&others, i);
	if (may_be_lost)
		sim_image(sim, n->index);
	sim_cut(sim, NODES(n->index), others);
	if (!may_set_key(n, user))
		return;
	sealed_set_key(n, user,
		       seal_current_key(sim_home(sim, n->index, user), &n->source, &public, NULL) != FAIL_NONE);
	for (unsigned i = 0; i < APART_STEPS; i++) {
		sim_run(sim, 1 + sim_below(sim, APART_STEP_MS));
		if (n->up && i % 2)
			(void)sealed_work(n, user);
		sim_something(sim);
	}
	if (may_be_lost && !(sim_below(sim, 2) && sim_lose(sim, n->index)))
		(void)sim_restore(sim, n->index);
	sim_crash_dead(sim);
}

/* Missing forms. --------------------------------------------------------------------------------------------------- */

static bool is_receiving(const struct sim_node *n)
{
	for (unsigned slot = 0; slot < PEERS_MAX; slot++) {
		struct link *l = peers_slot(n->peers, slot);
		struct link_stats stats = { 0 };

		if (l)
			link_stats(l, &stats);
		if (stats.fills > 0)
			return true;
	}
	return false;
}

/* Returns the number of entries that have a substitute.  Unless `replaces`, it only looks. */
static size_t substitute(struct sim_node *n, unsigned user, bool replaces)
{
	const struct view name = view_str(sim_users[user]);
	struct failure why;
	struct sim_host h;
	size_t found = 0;

	/* As in node/jobs/lost_bodies.c, a node that is about to become thin still does it. */
	if (!n->up || n->grants || directory_is_thin(n->directory, &n->id) || objstore_is_promisor(n->store) ||
	    !peers_is_partial(n->store, name))
		return 0;
	host_init(&h, n, user);
	if (h.state && seal_substitute(&h.host, name, h.state, replaces && is_receiving(n), &found, &why) != FAIL_NONE)
		sim_say(n->sim, "%s replaces no forms: %s", n->name, why.text);
	if (found > 0 && replaces)
		sim_say(n->sim, "%s replaces %zu missing forms of %s", n->name, found, sim_users[user]);
	host_finish(&h, replaces);
	return found;
}

void sealed_substitute(struct sim_node *n)
{
	if (n->sim->now < n->substitutes_at)
		return;
	n->substitutes_at = n->sim->now + SUBSTITUTE_MS;
	for (unsigned user = 0; user < n->sim->o.users; user++)
		n->sim->counts.substituted += substitute(n, user, true);
}

bool sealed_has_substitutes(struct sim *sim)
{
	for (unsigned i = 0; i < sim->n_nodes; i++)
		for (unsigned user = 0; user < sim->o.users; user++)
			if (substitute(&sim->nodes[i], user, false) > 0)
				return true;
	return false;
}

/* The end. --------------------------------------------------------------------------------------------------------- */

static bool takes_part(const struct sim_node *n, unsigned user)
{
	return n->up && sim_holds(n->sim, n->index, user);
}

/* With bodies that were lost with a disk, neither conversion nor erasure ends. */
static bool is_complete(struct sim *sim, unsigned user)
{
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (takes_part(&sim->nodes[i], user) &&
		    peers_is_partial(sim->nodes[i].store, view_str(sim_users[user])))
			return false;
	return true;
}

static void check_erased(void *node, const struct message *m)
{
	struct sim_node *n = node;

	if (!message_is_sealed(m) || objstore_has(n->store, &m->blob))
		sim_broken(n->sim, "S2: %s has the plaintext of message %.8s", n->name, oid_hex(&m->blob).s);
}

static void check_unsealed(void *node, const struct message *m)
{
	struct sim_node *n = node;

	if (message_is_sealed(m))
		sim_broken(n->sim, "S2: message %.8s stays sealed on %s", oid_hex(&m->blob).s, n->name);
}

static void check_forms(struct sim_node *n, unsigned user)
{
	struct age_key public;
	const bool is_sealed =
		seal_current_key(sim_home(n->sim, n->index, user), &n->source, &public, NULL) == FAIL_NONE;

	bodies_each(n, user, is_sealed ? check_erased : check_unsealed, n);
}

static void finish_account(struct sim *sim, unsigned user)
{
	for (unsigned round = 0;; round++) {
		bool had_work = false;

		for (unsigned i = 0; i < sim->n_nodes; i++)
			had_work |= takes_part(&sim->nodes[i], user) && sealed_work(&sim->nodes[i], user);
		if (!had_work)
			break;
		if (round == ROUNDS_MAX)
			sim_broken(sim, "S2: the conversion or erasure of %s does not end", sim_users[user]);
		sim_run(sim, ROUND_MS);
	}
	sim_settle(sim);
	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (takes_part(&sim->nodes[i], user))
			check_forms(&sim->nodes[i], user);
}

void sealed_finish(struct sim *sim)
{
	for (unsigned user = 0; user < sim->o.users; user++)
		if (is_complete(sim, user))
			finish_account(sim, user);
}
