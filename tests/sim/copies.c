/* tests/sim/copies.c - checks that acknowledged mail has its bytes on a second disk (K1 of sim.h). */
#include "bodies.h"

#include "lib/base/banned.h"

bool copies_has_bytes(const struct sim_node *n, const struct oid *stored)
{
	enum object_type type = OBJECT_BLOB;
	struct tree_entry e;
	struct buf bytes;
	bool has, bad;

	if (!objstore_has(n->store, stored))
		return false;
	buf_init(&bytes, OBJECT_LEN_MAX);
	if (objstore_read(n->store, stored, &type, &bytes, NULL) != FAIL_NONE) /* its disk may fail */
		buf_clear(&bytes);
	has = true;
	for (struct view rest = buf_view(&bytes); has && type == OBJECT_TREE && tree_next(&rest, &e, &bad);)
		has = objstore_has(n->store, &e.id);
	buf_finish(&bytes);
	return has;
}

struct form_search {
	const struct sim_node *node;
	const struct oid *blob;
	bool is_found;
};

static void note_form(void *search, const struct message *m)
{
	struct form_search *s = search;

	s->is_found |= oid_equal(&m->blob, s->blob) && copies_has_bytes(s->node, message_stored(m));
}

/* The node may have converted the message while its ACK was under way.  The disk of a node that has stopped since its
 * ACK cannot be looked at. */
static bool may_have_bytes(struct sim_node *n, unsigned user, const struct letter *l, const struct op_message *m)
{
	struct form_search search = { n, &m->blob->id };

	if (!n->up || n->dying || disk_sim_is_dead(n->disk))
		return node_set_has(&l->once, n->index) || node_set_has(&l->vouching, n->index);
	if (copies_has_bytes(n, op_message_stored(m)))
		return true;
	bodies_each(n, user, note_form, &search);
	return search.is_found;
}

/* Only a message that is stored whole can be found without a read, which the disk might fail. */
static bool has_all_whole(const struct sim_node *n, const struct op *op)
{
	for (unsigned i = 0; i < op->n_messages; i++)
		if (!objstore_has(n->store, &op->messages[i].blob->id))
			return false;
	return true;
}

void copies_look_before_rollback(const struct sim_node *n)
{
	for (struct asked *a = n->sim->asked; a && n->up; a = a->next)
		if (a->kind == OP_DELIVER && a->node != n->index)
			a->was_copied |= has_all_whole(n, a->op);
}

/* A delivery is answered as soon as its wait ends.  Each peer that it has waited for in vain is late by then. */
void copies_check_bytes(const struct asked *a, const struct letter *l, unsigned i)
{
	const struct sim_node *n = &a->sim->nodes[a->node];

	if (a->kind != OP_DELIVER || l->may_go || l->is_late || a->was_copied ||
	    !replica_prompt(keeper_replica(n->keepers[a->user])))
		return;
	for (unsigned other = 0; other < a->sim->n_nodes; other++)
		if (other != a->node && may_have_bytes(&a->sim->nodes[other], a->user, l, &a->op->messages[i]))
			return;
	sim_broken(a->sim, "K1: %s says yes to %02x%02x…, whose bytes no other node has", n->name, l->guid.at[0],
		   l->guid.at[1]);
}
