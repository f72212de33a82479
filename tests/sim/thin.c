/* tests/sim/thin.c - what thin nodes do, and what is done to them (bodies.h).  The hosts of the real code are those of
 * node/worker_peers.c, node/jobs/thinning.c and node/jobs/thinning_confirm.c. */
#include "bodies.h"

#include "node/jobs/thinning_list.h"
#include "objstore/promise.h"

#include "lib/base/banned.h"

#define READ_ROUNDS_MAX 100u
#define READ_MS         300000 /* for a read on a healed cluster */
#define CONFIRM_MS      300    /* a thin node waits so long for a confirmation */
#define BOUND           (UINT64_C(1) << 30)
#define ABSENCE_MS      (INT64_C(60) * 86400 * 1000)

/* Policies. -------------------------------------------------------------------------------------------------------- */

void thin_choose_policy(struct sim_node *n, bool is_thin)
{
	static struct hold_name names[3];
	struct sim *sim = n->sim;
	unsigned n_first;

	hold_policy_init(&n->hold);
	n->was_complete |= !is_thin;
	if (!is_thin)
		return;
	names[0].name = VIEW("A");
	names[1].name = VIEW("INBOX");
	names[2].name = VIEW("Trash");
	n_first = sim_below(sim, 4);
	n->was_thin = n->hold.is_thin = true;
	n->hold.first = (struct hold_names){ names, n_first };
	n->hold.skip = (struct hold_names){ names + n_first, sim_below(sim, 4 - n_first) };
	if (sim_below(sim, 2))
		n->hold.newer_s = (int64_t)sim_below(sim, 3) * 86400;
	if (sim_below(sim, 3))
		n->hold.smaller = sim_below(sim, 2) * sim_below(sim, 2500);
}

/* Reads on demand. ------------------------------------------------------------------------------------------------- */

struct relayed_need {
	struct task task;
	struct need need;
	struct sim_node *node;
	struct keeper_need *of;
};

static void answer_need(struct task *t)
{
	struct relayed_need *r = (struct relayed_need *)t;
	struct keeper_need *of = r->of;

	mem_free(r);
	of->done(of);
}

static void need_done(struct need *need)
{
	struct relayed_need *r = (struct relayed_need *)((uint8_t *)need - offsetof(struct relayed_need, need));

	r->task.run = answer_need;
	runq_post(&r->node->worker_q, &r->task);
}

static void ask_need(struct task *t)
{
	struct relayed_need *r = (struct relayed_need *)t;

	peers_need(r->node->peers, &r->need);
}

static struct sim_node *node_of(struct keeper_env *env)
{
	return (struct sim_node *)((uint8_t *)env - offsetof(struct sim_node, env));
}

static void need(struct keeper_env *env, struct keeper_need *of)
{
	struct relayed_need *r = mem_zalloc(sizeof(*r));

	r->task.run = ask_need;
	r->need = (struct need){
		.ids = of->ids, .came = of->came, .n = of->n, .are_promised = of->are_promised, .done = need_done
	};
	r->node = node_of(env);
	r->of = of;
	runq_post(&r->node->links_q, &r->task);
}

static void changed(struct keeper_env *env, const struct op *op)
{
	(void)op;
	if (!node_of(env)->dying)
		bodies_note_own_op(node_of(env));
}

void thin_start(struct sim_node *n)
{
	n->env.need = need;
	n->env.changed = changed;
	n->env.keeps_deleted = sim_below(n->sim, 3) > 0;
}

/* A client's read of one message. */
struct reading {
	struct source source; /* first: it is cast back */
	struct sim_node *node;
	struct oid blob, stored;
	unsigned rounds;
	bool must_succeed;
};

static enum fail read_object(struct source *s, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	return keeper_read(&((struct reading *)s)->node->env, s, id, type, out, why);
}

/* (B3) On a full node, the message may have been deleted and collected meanwhile. */
static void check_read(const struct reading *r, enum fail f, struct view bytes, const struct failure *why)
{
	struct sim_node *n = r->node;

	if (f == FAIL_NONE) {
		bodies_check_bytes(n, &r->blob, bytes);
		n->sim->counts.reads += r->rounds > 1 && objstore_is_promisor(n->store);
	} else if (r->must_succeed || (f != FAIL_LATER && objstore_is_promisor(n->store) && !n->dying)) {
		sim_broken(n->sim, "B3: message %.8s cannot be read on %s: %s", oid_hex(&r->blob).s, n->name,
			   why->text);
	}
}

static void read_on(void *reading)
{
	struct reading *r = reading;
	struct failure why;
	struct buf text;
	enum fail f;

	buf_init(&text, MESSAGE_LEN_MAX);
	f = content_read(&r->source, &r->stored, &text, &why);
	if (++r->rounds > READ_ROUNDS_MAX)
		sim_broken(r->node->sim, "B3: a read on %s does not end", r->node->name);
	if (f == FAIL_AGAIN) {
		keeper_warm(&r->node->env, &r->source, read_on, r);
	} else {
		check_read(r, f, buf_view(&text), &why);
		r->node->n_readings--;
		mem_free(r);
	}
	buf_finish(&text);
}

static void begin_read(struct sim_node *n, const struct message *m, bool must_succeed)
{
	struct reading *r = mem_alloc(sizeof(*r));

	*r = (struct reading){ { .read = read_object, .store = n->store, .keys = n->sim->keys },
			       n,
			       m->blob,
			       *message_stored(m),
			       0,
			       must_succeed };
	n->n_readings++;
	read_on(r);
}

static void read_if_anywhere(void *node, const struct message *m)
{
	struct sim_node *n = node;

	begin_read(n, m, !bodies_missing(n, m).nowhere || !bodies_was_on_lost_disk(n->sim, &m->blob));
}

void thin_check_end(struct sim_node *n)
{
	int64_t end = n->sim->now + READ_MS;

	for (unsigned user = 0; user < n->sim->o.users; user++)
		bodies_each(n, user, read_if_anywhere, n);
	while (n->n_readings > 0 && n->sim->now < end)
		sim_run(n->sim, 50);
	if (n->n_readings > 0)
		sim_broken(n->sim, "B3: reads on %s do not end", n->name);
}

/* Dropping bodies. ------------------------------------------------------------------------------------------------- */

/* (H1) Refs are in the order of users. */
static void confirm_accounts(struct sim_node *n, struct thinning_list *list, char refs[][REF_NAME_MAX + 1])
{
	struct sim *sim = n->sim;

	for (unsigned user = 0; user < sim->o.users; user++)
		if (n->keepers[user])
			(void)keeper_ask_confirmation(n->keepers[user]);
	sim_run(sim, 1 + sim_below(sim, CONFIRM_MS));
	for (unsigned user = 0; user < sim->o.users && n->up; user++) {
		const struct keeper *k = n->keepers[user];

		if (!k || !keeper_confirmers(k, keeper_position(k)))
			continue;
		home_ref_name(view_str(sim_users[user]), refs[user]);
		list->confirmed[list->n_confirmed++] =
			(struct confirmed_state){ refs[user], *home_commit(keeper_home(n->keepers[user])) };
	}
}

/* Drops what the policy does not want or, as if other files had filled the bound, all that may go. */
static void evict(struct sim_node *n)
{
	char refs[SIM_USERS_MAX][REF_NAME_MAX + 1];
	struct confirmed_state confirmed[SIM_USERS_MAX];
	struct thinning_list list = { .policy = &n->hold, .confirmed = confirmed };
	const struct eviction_order order = { thinning_list_bodies, &list, .all_unwanted = true };
	struct eviction_result result;
	struct sim *sim = n->sim;
	struct failure why;

	confirm_accounts(n, &list, refs);
	if (sim_below(sim, 2)) { /* an eviction takes time */
		sim_something_on(sim, n->index);
		sim_run(sim, 1 + sim_below(sim, CONFIRM_MS));
	}
	if (!n->up)
		return;
	objstore_set_bound(n->store, BOUND);
	objstore_set_other_bytes(n->store, sim_below(sim, 4) ? BOUND : 0);
	list.store = n->store;
	list.now_s = clock_unix_s(&n->clock.clock);
	if (objstore_evict(n->store, &order, &result, &why) != FAIL_NONE) {
		sim_say(sim, "%s drops nothing: %s", n->name, why.text);
	} else {
		sim_say(sim, "%s drops %llu bodies", n->name, (unsigned long long)result.dropped);
		sim->counts.dropped += result.dropped;
	}
	objstore_set_other_bytes(n->store, 0);
	sim_crash_dead(sim);
}

/* Deleted mail. ---------------------------------------------------------------------------------------------------- */

/* Forgets all that may be forgotten, and frees its space at once. */
static void forget(struct sim_node *n, unsigned user)
{
	struct op *op = op_create(OP_FORGET);
	struct sim *sim = n->sim;

	op->before = FORGET_ALL;
	sim_say(sim, "%s forgets deleted mail of %s", n->name, sim_users[user]);
	sim_submit(sim, n->index, user, op);
	sim_run(sim, 1 + sim_below(sim, 200));
	for (unsigned i = 0; i < sim->n_nodes; i++) {
		struct sim_node *other = &sim->nodes[i];

		if (!other->up || !other->keepers[user] || other->hold.is_thin)
			continue;
		keeper_forget_past(other->keepers[user]);
		if (objstore_sweep(other->store, NULL) != FAIL_NONE)
			sim_say(sim, "%s does not sweep", other->name);
	}
	sim_crash_dead(sim);
}

static struct op *op_on(enum op_kind kind, struct guid mailbox, uint32_t uid)
{
	struct op *op = op_create(kind);

	op->mailbox = mailbox;
	op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
	op->uids[op->n_uids++] = (struct uid_range){ uid, uid };
	op->flags = kind == OP_FLAGS ? FLAG_DELETED : 0;
	return op;
}

/* The thin node goes offline and moves or copies a message, which another node expunges.  Two months pass. */
static void go_away(struct sim_node *n, unsigned user, struct guid mailbox, uint32_t uid)
{
	struct sim *sim = n->sim;
	struct sim_node *other = &sim->nodes[sim_below(sim, sim->n_nodes)];
	struct op *op = op_on(sim_below(sim, 2) ? OP_MOVE : OP_COPY, mailbox, uid);

	sim_cut(sim, NODES(n->index), node_set_first(sim->n_nodes));
	sim_say(sim, "%s is away, and takes UID %u of %s to Archive", n->name, uid, sim_users[user]);
	op->target = VIEW("Archive");
	sim_submit(sim, n->index, user, op);
	if (other == n)
		other = &sim->nodes[0];
	if (other == n || !other->up || !sim_holds(sim, other->index, user))
		return;
	sim_say(sim, "%s expunges it", other->name);
	sim_submit(sim, other->index, user, op_on(OP_FLAGS, mailbox, uid));
	if (other->up)
		sim_submit(sim, other->index, user, op_on(OP_EXPUNGE, mailbox, uid));
	sim_run(sim, 1 + sim_below(sim, 200));
	for (unsigned i = 0; i < sim->n_nodes; i++)
		sim->nodes[i].clock.wall += ABSENCE_MS;
	sim->latest_wall += ABSENCE_MS;
	if (other->up)
		forget(other, user);
}

/* Steps. ----------------------------------------------------------------------------------------------------------- */

static bool some_message(struct sim_node *n, unsigned user, struct mailbox **m, struct message *out)
{
	struct home *h = sim_home(n->sim, n->index, user);
	struct mailbox_cursor c;
	unsigned at;

	if (!h || home_mailboxes(h, ONLY_MAIL) == 0)
		return false;
	at = sim_below(n->sim, home_mailboxes(h, ONLY_MAIL));
	for (unsigned tried = 0;; tried++) {
		if (tried == home_mailboxes(h, ONLY_MAIL) ||
		    home_mailbox(h, &n->source, (at + tried) % home_mailboxes(h, ONLY_MAIL), m, NULL) != FAIL_NONE)
			return false;
		if (mailbox_info(*m)->messages > 0)
			break;
	}
	return mailbox_seek_seq(*m, &n->source, 1 + sim_below(n->sim, mailbox_info(*m)->messages), &c, NULL) ==
		       FAIL_NONE &&
	       mailbox_next(&c, &n->source, out, NULL, NULL) == FAIL_NONE;
}

static void store(struct sim_node *n, unsigned user, const struct mailbox *m, const struct message *msg)
{
	struct op *op = bodies_store_op(n, m, msg);

	if (!op)
		return;
	sim_say(n->sim, "%s stores UID %u of %s in parts", n->name, msg->uid, sim_users[user]);
	n->sim->counts.stored++;
	sim_submit(n->sim, n->index, user, op);
}

void thin_something(struct sim *sim, unsigned node, unsigned user)
{
	struct sim_node *n = &sim->nodes[node];
	bool is_thin = objstore_is_promisor(n->store);
	unsigned dice = sim_below(sim, 10);
	struct message msg;
	struct mailbox *m;

	if (dice < (is_thin ? 1 : 3))
		forget(n, user);
	else if (dice < 5 && is_thin)
		evict(n);
	else if (!some_message(n, user, &m, &msg))
		return;
	else if (dice < 8 && is_thin && !sim->o.calm) /* a restored image must reach a peer (docs/cluster.md) */
		go_away(n, user, mailbox_info(m)->id, msg.uid);
	else if (dice < 8 && !is_thin)
		store(n, user, m, &msg);
	else
		begin_read(n, &msg, false);
}
