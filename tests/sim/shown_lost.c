/* tests/sim/shown_lost.c - what counts no more of what was shown and promised, once disks are gone or were set back (sim.h). */
#include "mailbox/state.h"
#include "bodies.h"
#include "placed.h"
#include "within.h"

#include "lib/base/banned.h"

/* Nodes that are not gone for ever. */
struct node_set shown_nodes(const struct sim *sim)
{
	struct node_set nodes = { { 0 } };

	for (unsigned i = 0; i < sim->n_nodes; i++)
		if (!sim->nodes[i].gone)
			node_set_add(&nodes, i);
	return nodes;
}

void shown_leaves(struct sim *sim, struct sim_node *n)
{
	struct node_set others = shown_nodes(sim);

	node_set_drop(&others, n->index);
	for (struct letter *l = sim->letters; l; l = l->hh.next)
		if (l->acked && !l->may_go && node_set_has(&l->ever, n->index) && !node_set_meets(&l->ever, &others))
			sim_broken(sim, "P3: %s leaves, and nobody else has message %02x%02x…, which was acknowledged", n->name,
				   l->guid.at[0], l->guid.at[1]);
}

void shown_image(struct sim *sim, struct sim_node *n)
{
	struct objstore_stats stats;

	objstore_stats(n->store, &stats);
	n->image_at = sim->now;
	n->image_has_failed = stats.read_only;
	n->restarted_ms = 0;
	for (struct letter *l = sim->letters; l; l = l->hh.next)
		if (node_set_has(&l->ever, n->index))
			node_set_add(&l->imaged, n->index);
		else
			node_set_drop(&l->imaged, n->index);
}

/* What was done with a lane that may be given again, and is on no disk any more, may be done otherwise. */
static void forget_done(struct sim *sim)
{
	const struct node_set there = shown_nodes(sim);

	for (size_t i = sim->n_boxes; i-- > 0;) {
		struct box *b = &sim->boxes[i];

		if (b->on.doomed && !node_set_meets(&b->on.nodes, &there)) {
			limits_note(sim, LIMIT_FORMER_SELF);
			for (unsigned k = 0; k < b->n_shown; k++)
				shown_unhold(sim, b->shown[k]);
			shown_free_box(b);
			*b = sim->boxes[--sim->n_boxes];
			continue;
		}
		for (size_t k = 0; k < b->n_names; k++)
			b->names[k].may_recur |= b->names[k].on.doomed && !node_set_meets(&b->names[k].on.nodes, &there);
		for (unsigned w = 0; w < WANDERERS; w++) {
			mem_free(b->known[w].at);
			b->known[w] = (struct shown){ .n = 0 };
		}
	}
	shown_untouch(sim);
}

/* What a node that holds just some users has heard of lanes nobody takes over. */
static bool is_believed(const struct sim_node *n)
{
	return !n->gone && !n->removed_at && !n->grants;
}

/* Lanes with which the node works, or did, by that directory. */
static struct lanes lanes_worked(const struct directory *d, const struct node_id *id)
{
	struct lanes lanes = { 0 };
	struct directory_node n;
	uint32_t used[NODE_LANES_MAX];
	unsigned n_used;

	if (!d || !directory_node(d, id, &n))
		return lanes;
	n_used = directory_used_lanes(&n, used);
	for (unsigned i = 0; i < n_used; i++)
		lanes_set(&lanes, used[i], 1);
	lanes_set(&lanes, n.lane, 1);
	return lanes;
}

/* Lanes with which the node worked, and of which nobody has heard who stays: it was let in, or went on with another lane, and told
 * nobody; or who had heard of it is gone, or was set back to before that. */
static struct lanes unheard_lanes(const struct sim *sim, const struct sim_node *n)
{
	struct lanes lanes = lanes_worked(n->known, &n->id);

	for (unsigned i = 0; i < sim->n_nodes && lanes.n > 0; i++) {
		struct lanes heard = { 0 };

		if (is_believed(&sim->nodes[i]))
			heard = lanes_worked(sim->nodes[i].known, &n->id);
		for (unsigned k = 0; k < heard.n; k++)
			lanes_set(&lanes, heard.at[k].lane, 0);
		lanes_finish(&heard);
	}
	return lanes;
}

bool shown_is_of_lanes(const struct lanes *lanes, uint64_t number)
{
	bool is = false;

	for (unsigned i = 0; i < lanes->n; i++)
		is |= lane_next_number(lanes->at[i].lane, number) == number;
	return is;
}

/* What has been done with these lanes until now counts as long as it is on a disk. */
static void doom(struct sim *sim, const struct lanes *lanes)
{
	for (size_t i = 0; i < sim->n_boxes; i++) {
		struct box *b = &sim->boxes[i];

		b->on.doomed |= shown_is_of_lanes(lanes, b->uidvalidity);
		for (size_t k = 0; k < b->n_names; k++)
			b->names[k].on.doomed |= shown_is_of_lanes(lanes, b->names[k].uid / UID_BLOCK);
	}
}

/* Those that the node worked with, and of which nobody has heard until now. */
static struct lanes forget_lanes(const struct sim *sim, struct sim_node *n)
{
	struct lanes lanes = unheard_lanes(sim, n);

	for (unsigned i = 0; i < n->forgotten.n; i++)
		lanes_set(&lanes, n->forgotten.at[i].lane, 0);
	lanes_raise(&n->forgotten, &lanes);
	return lanes;
}

/* Such lanes of nodes that are gone may be given again, or have been, and what is on no disk any more will be done otherwise
 * (docs/cluster.md).  But whoever gets the lane then is heard of. */
void shown_forget_unheard(struct sim *sim)
{
	bool any = false;

	for (unsigned i = 0; i < sim->n_nodes; i++) {
		struct sim_node *n = &sim->nodes[i];
		struct lanes lanes = { 0 };

		if (n->gone)
			lanes = forget_lanes(sim, n);
		any |= n->forgotten.n > 0;
		if (lanes.n > 0)
			doom(sim, &lanes);
		lanes_finish(&lanes);
	}
	if (any)
		forget_done(sim);
}

/* What the node has shown of these users (bits) counts for nobody any more. */
static void forget_shown(struct sim *sim, struct sim_node *n, unsigned users)
{
	for (size_t i = 0; i < sim->n_boxes; i++) {
		struct box *b = &sim->boxes[i];

		if (!(users >> b->user & 1))
			continue;
		shown_forget(sim, b, n->index);
		node_set_drop(&b->on.nodes, n->index);
		for (size_t k = 0; k < b->n_names; k++)
			node_set_drop(&b->names[k].on.nodes, n->index);
	}
	shown_untouch(sim);
	for (struct instance *i = sim->instances; i; i = i->hh.next)
		if (users >> i->key.user & 1)
			node_set_drop(&i->lost, n->index);
}

static void recount_shown(struct sim *sim, const struct box *b, const struct shown *s)
{
	for (size_t i = 0; i < s->n; i++) {
		const struct name *name = shown_next_name(b, s->at[i].uid, NULL);
		struct letter *l;

		while (name && !node_set_has(&name->on.nodes, s->node))
			name = shown_next_name(b, name->uid, name);
		if (!name)
			continue;
		l = shown_letter(sim, &name->guid, b->user);
		l->shown_set |= (unsigned)s->at[i].flags;
		l->shown_unset |= ~(unsigned)s->at[i].flags;
	}
}

/* Of the flags that were acknowledged those are promised that a node shows. */
static void recount_flags(struct sim *sim)
{
	for (struct letter *l = sim->letters; l; l = l->hh.next)
		l->shown_set = l->shown_unset = 0;
	for (size_t i = 0; i < sim->n_boxes; i++)
		for (unsigned n = 0; n < sim->boxes[i].n_shown; n++)
			recount_shown(sim, &sim->boxes[i], sim->boxes[i].shown[n]);
	for (struct letter *l = sim->letters; l; l = l->hh.next) {
		if (l->acked && !l->may_go && ((l->set & ~l->shown_set) || (l->unset & ~l->shown_unset)))
			limits_note(sim, LIMIT_NO_COPY);
		l->set &= l->shown_set;
		l->unset &= l->shown_unset;
	}
}

void shown_no_copy_is_left(struct sim *sim, struct letter *l)
{
	if (l->acked && !l->may_go)
		limits_note(sim, LIMIT_NO_COPY);
	l->acked = false;
}

void shown_erased(struct sim *sim, struct sim_node *n, unsigned user)
{
	forget_shown(sim, n, 1u << user);
	recount_flags(sim);
}

void shown_disk_lost(struct sim *sim, struct sim_node *n, enum lost how)
{
	struct node_set there = shown_nodes(sim);
	struct lanes worked = lanes_worked(n->known, &n->id);

	sim->disk_lost = true;
	bodies_disk_lost(n);
	placed_disk_lost(n);
	lanes_raise(&n->worked, &worked);
	lanes_finish(&worked);
	forget_shown(sim, n, ~0u);
	shown_forget_unheard(sim);
	recount_flags(sim);
	for (struct letter *l = sim->letters; l; l = l->hh.next) {
		if (how == LOST_FOR_EVER || !node_set_has(&l->imaged, n->index))
			node_set_drop(&l->ever, n->index);
		else
			node_set_add(&l->ever, n->index);
		if (!node_set_meets(&l->ever, &there))
			shown_no_copy_is_left(sim, l); /* copies are only asked of nodes that are linked */
	}
	if (how == LOST_FOR_EVER)
		sim->counts.lost++;
	else
		sim->counts.restored++;
}
