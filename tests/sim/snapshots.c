/* tests/sim/snapshots.c - rollbacks that neither a run nor the floor covers: a snapshot with memory, and a clock that
 * is rolled back too.  The node is used before it reaches a peer.
 *
 * Such a node can assign a UID twice, as a clone can, so the clients are those of clones.c.  It may lose no mail. */
#include "bodies.h"
#include "histories.h"
#include "objstore/store.h"
#include "within.h"

#include "lib/base/banned.h"

#define STEPS_MAX       15u
#define STEPS_APART_MAX 8u
#define LONG_AGO_MS     (INT64_C(40) * 86400000)

struct snapshot {
	struct store_run run;
	int64_t wall_ms;
};

static struct snapshot take(struct sim_node *n)
{
	sim_make_image(n);
	return (struct snapshot){ objstore_run(n->store), n->clock.clock.unix_ms(&n->clock.clock) };
}

/* The run of a snapshot with memory goes on until one of its links is found dead. */
static void resume(struct sim *sim, struct sim_node *n, const struct snapshot *from, bool has_memory)
{
	copies_look_before_rollback(n);
	sim_crash(sim, n->index);
	shown_disk_lost(sim, n, LOST_SINCE_IMAGE);
	sim_clock_jumps(sim, n->index, from->wall_ms - n->clock.clock.unix_ms(&n->clock.clock));
	sim_start_from_image(n);
	if (has_memory) {
		n->store->run.current = from->run;
		limits_note_rollback(n, from->run.began_ms);
	}
}

static void forget_deleted(struct sim *sim, struct sim_node *n)
{
	struct op *op = op_create(OP_FORGET);

	op->before = FORGET_ALL;
	(void)sim_do(sim, n->index, 0, op);
}

/* So much time passes, and so many runs, that no node has a trace of what was removed or a range of the snapshot. */
static void grow_old(struct sim *sim, struct sim_node *n)
{
	for (unsigned i = 0; i < sim->n_nodes; i++)
		sim_clock_jumps(sim, i, LONG_AGO_MS);
	sim_settle(sim);
	for (unsigned i = 0; i < 2 * RUNS_MAX; i++) {
		struct op *op = op_create(OP_SUBSCRIBE);

		op->name = VIEW("Junk");
		op->on = i % 2;
		objstore_continue_run(n->store);
		(void)sim_do(sim, n->index, 0, op);
	}
	forget_deleted(sim, n);
	sim_settle(sim);
}

static void note_expunged(struct sim *sim, struct sim_node *n)
{
	struct home *h = n->up ? sim_home(sim, n->index, 0) : NULL;
	struct mailbox *inbox, *deleted;
	struct mailbox_cursor cursor;
	struct message entry;

	if (!h || home_find(h, &n->source, VIEW("INBOX"), &inbox, NULL) != FAIL_NONE ||
	    mailbox_deleted(inbox, &n->source, &deleted, NULL) != FAIL_NONE)
		return;
	mailbox_seek_uid(deleted, 1, &cursor);
	while (mailbox_next(&cursor, &n->source, &entry, NULL, NULL) == FAIL_NONE)
		node_set_add(&shown_letter(sim, &entry.guid, 0)->expunged, n->index);
}

/* shown.c tells messages by their origins, but one that is returned gets a new origin, as by a move.  So it must stay
 * removed if all nodes of a branch knew of its removal before the branches could meet. */
static void check_expunged(struct sim *sim, struct node_set branch)
{
	for (const struct letter *l = sim->letters; l; l = l->hh.next) {
		const struct node_set unaware = node_set_without(&branch, &l->expunged);

		if (l->here && node_set_is_empty(&unaware))
			sim_broken(sim, "P3: message %02x%02x… was expunged, and is back", l->guid.at[0],
				   l->guid.at[1]);
	}
}

void snapshots_live(struct sim *sim, bool has_memory, bool is_long_ago)
{
	struct sim_node *n = &sim->nodes[sim_below(sim, sim->n_nodes)];
	const struct node_set all = node_set_first(sim_nodes(sim)), alone = NODES(n->index);
	struct snapshot snapshot;

	clones_clients(sim, sim_below(sim, STEPS_MAX));
	sim_heal(sim);
	sim_settle(sim);
	snapshot = take(n);
	clones_clients(sim, sim_below(sim, STEPS_MAX));
	sim_heal(sim);
	if (is_long_ago)
		grow_old(sim, n);
	sim_run(sim, sim_below(sim, 3000));
	sim_cut(sim, alone, node_set_without(&all, &alone));
	resume(sim, n, &snapshot, has_memory);
	n->reuses_stamps = has_memory || is_long_ago; /* the old run goes on, or the new one counts as folded */
	for (unsigned left = sim_below(sim, STEPS_APART_MAX); left > 0; left--) {
		clones_client_on(sim, n->index);
		sim_run(sim, sim_below(sim, 2000));
		if (sim_below(sim, 3) == 0)
			membership_link_down(&n->membership);
	}
	for (unsigned i = 0; i < sim->n_nodes; i++)
		note_expunged(sim, &sim->nodes[i]);
	if (sim->o.keeps_nothing)
		forget_deleted(sim, n);
	if (sim->o.keeps_nothing || is_long_ago) { /* so that nothing in memory helps */
		sim_stop(sim, n->index);
		sim_start(sim, n->index);
	}
	clones_clients(sim, sim_below(sim, STEPS_MAX));
	sim_heal(sim);
	sim_settle(sim);
	check_expunged(sim, alone);
	check_expunged(sim, node_set_without(&all, &alone));
}
