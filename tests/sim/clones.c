/* tests/sim/clones.c - two copies of one node run at once, and both take mail, while nodes and links fail (C1 of
 * sim.h).
 *
 * Clones may assign one UID twice (within.h, L2).  The random clients of clients.c tell messages by their UIDs alone,
 * so these histories have clients of their own. */
#include "bodies.h"
#include "histories.h"

#include "lib/base/banned.h"

#define STEPS_BEFORE 15u
#define STEPS        50u
#define PAUSE_MS     600u
#define TURNS_MS     600000 /* until each of the two has had its turn with a peer */
#define LOOK_MS      500

static void add_mail(struct sim *sim, struct sim_node *n, unsigned user)
{
	struct op *op = op_create(sim_below(sim, 3) ? OP_DELIVER : OP_APPEND);
	struct buf text;

	op->name = sim_below(sim, 4) ? VIEW("INBOX") : VIEW("Archive");
	buf_init(&text, MESSAGE_LEN_MAX);
	buf_printf(&text, "Subject: message %u\r\n\r\n", sim->made++);
	op_add_message(op, blob_create(buf_view(&text)), 1732287159, sim_below(sim, 4) ? 0 : FLAG_DELETED, NULL, 0);
	buf_finish(&text);
	sim_say(sim, "%s takes mail for %s", n->name, sim_users[user]);
	sim_submit(sim, n->index, user, op);
}

/* Expunges the first message of INBOX that has the flag \Deleted. */
static void expunge(struct sim *sim, struct sim_node *n, unsigned user)
{
	struct home *h = sim_home(sim, n->index, user);
	struct mailbox_cursor c;
	struct message msg;
	struct mailbox *m;
	struct op *op;

	if (!h || home_find(h, &n->source, VIEW("INBOX"), &m, NULL) != FAIL_NONE)
		return;
	mailbox_seek_uid(m, 1, &c);
	do {
		if (mailbox_next(&c, &n->source, &msg, NULL, NULL) != FAIL_NONE)
			return;
	} while (!(msg.flags & FLAG_DELETED));
	op = op_create(OP_EXPUNGE);
	op->mailbox = mailbox_info(m)->id;
	op->uids = arena_alloc(&op->arena, sizeof(op->uids[0]));
	op->uids[op->n_uids++] = (struct uid_range){ msg.uid, msg.uid };
	shown_letter(sim, &msg.guid, user)->may_go = true;
	sim_say(sim, "%s expunges UID %u of %s", n->name, msg.uid, sim_users[user]);
	sim_submit(sim, n->index, user, op);
}

static void use(struct sim *sim, struct sim_node *n, unsigned user, bool expunges)
{
	if (n->up)
		(expunges ? expunge : add_mail)(sim, n, user);
}

void clones_client_on(struct sim *sim, unsigned node)
{
	const unsigned user = sim_below(sim, sim->o.users);

	use(sim, &sim->nodes[node], user, sim_below(sim, 4) == 0);
}

void clones_clients(struct sim *sim, unsigned steps)
{
	for (; steps > 0; steps--) {
		struct sim_node *n = &sim->nodes[sim_below(sim, sim->n_nodes)];
		const unsigned user = sim_below(sim, sim->o.users), dice = sim_below(sim, 10);

		if (dice < 2)
			seeds_trouble(sim);
		else
			use(sim, n, user, dice < 4);
		sim_run(sim, sim_below(sim, PAUSE_MS));
	}
}

/* Starts a copy of the node's disk: of the whole machine, or of the data directory, which the copy notices. */
static struct sim_node *start_clone(struct sim *sim, struct sim_node *of)
{
	struct sim_node *clone = &sim->nodes[sim->n_nodes];
	struct disk_image *image = disk_sim_image(of->disk);

	node_init(sim, sim->n_nodes++);
	clone->key = of->key;
	clone->id = of->id;
	clone->clock.wall = of->clock.wall;
	clone->moved = sim_below(sim, 3) == 0;
	of->is_cloned = clone->is_cloned = true;
	disk_sim_set_back(clone->disk, image);
	disk_image_destroy(&image);
	sim_forget_rolls(sim);
	sim_say(sim, "%s is a clone of %s", clone->name, of->name);
	node_start(clone);
	return clone;
}

struct sole_copy {
	struct sim_node *node;
	bool exists;
};

static void look_elsewhere(void *search, const struct message *m)
{
	struct sole_copy *s = search;
	const struct sim *sim = s->node->sim;
	bool is_elsewhere = false;

	for (const struct sim_node *n = sim->nodes; n < sim->nodes + sim->n_nodes; n++)
		is_elsewhere |= n != s->node && copies_has_bytes(n, message_stored(m));
	s->exists |= !is_elsewhere;
}

static bool are_changes_elsewhere(struct sim_node *n, unsigned user)
{
	const struct home *own = sim_home(n->sim, n->index, user);

	for (unsigned i = 0; own && i < n->sim->n_nodes; i++) {
		const struct home *other = sim_home(n->sim, i, user);

		if (i != n->index && other && past_covers(home_past(other), home_past(own)))
			return true;
	}
	return false;
}

/* True if only this node has some change, or the bytes of some message. */
static bool has_sole_copy(struct sim_node *n)
{
	struct sole_copy s = { n, false };

	for (unsigned user = 0; user < n->sim->o.users; user++) {
		s.exists |= !are_changes_elsewhere(n, user);
		bodies_each(n, user, look_elsewhere, &s);
	}
	return s.exists;
}

/* (C1) The stopped node's disk is not counted as lost, so sim_settle expects all its mail on the others. */
static void stop_for_good(struct sim *sim, struct sim_node *n)
{
	for (unsigned user = 0; user < sim->o.users; user++)
		for (unsigned node = 0; node < sim->n_nodes; node++)
			sim_open(sim, node, user);
	for (const int64_t end = sim->now + TURNS_MS; sim->asked || has_sole_copy(n); sim_run(sim, LOOK_MS))
		if (sim->now > end)
			sim_broken(sim, "C1: changes of the clone %s reach no other node", n->name);
	sim_stop(sim, n->index);
}

void clones_live(struct sim *sim)
{
	struct sim_node *original = &sim->nodes[sim_below(sim, sim->n_nodes)], *clone;

	clones_clients(sim, STEPS_BEFORE);
	sim_heal(sim);
	clone = start_clone(sim, original);
	clones_clients(sim, STEPS);
	sim_heal(sim);
	stop_for_good(sim, sim_below(sim, 2) ? clone : original);
	sim_settle(sim);
}
