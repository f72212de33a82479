/* tests/sim/within.c - the four limits of the guarantees (within.h). */
#include "within.h"

#include <stdio.h>

#include "bodies.h"
#include "mailbox/state.h"

#include "lib/base/banned.h"

static const char *const texts[] = {
	[LIMIT_NO_COPY] = "L1, no copy is left",
	[LIMIT_FORMER_SELF] = "L2, a node cannot be told from its former self",
	[LIMIT_REUSED_STAMPS] = "L3, stamps were used twice",
	[LIMIT_TWO_EXPUNGES] = "L4, partitioned nodes have each expunged a message",
};

void limits_note(struct sim *sim, enum limit limit)
{
	if (!limits_apply(sim, limit))
		sim_say(sim, "the run is within %s", texts[limit]);
	sim->limits |= 1u << limit;
}

bool limits_apply(const struct sim *sim, enum limit limit)
{
	return sim->limits >> limit & 1;
}

void limits_print(const struct sim *sim)
{
	for (unsigned limit = 0; limit < sizeof(texts) / sizeof(texts[0]); limit++)
		if (limits_apply(sim, limit))
			printf("seed %llu was within %s\n", (unsigned long long)sim->o.seed, texts[limit]);
}

/* L2. -------------------------------------------------------------------------------------------------------------- */

/* Returns the floor of a run that begins at that time.  A node counts the second of the account's birth against it. */
static uint32_t floor_at(const struct sim_node *n, unsigned user, int64_t unix_ms)
{
	struct directory_user record;

	if (!directory_user(n->known, view_str(sim_users[user]), &record))
		return UINT32_MAX; /* it has no such account, and assigns nothing */
	return run_floor(unix_ms - (record_created(record.record) + 1) * 1000);
}

void limits_note_start(struct sim_node *n)
{
	if (n->image && !n->restarted_ms)
		n->restarted_ms = n->clock.clock.unix_ms(&n->clock.clock);
}

/* The image may have a change that was refused.  Its UIDs are skipped until the next start, and then only if the floor
 * has passed them. */
static bool may_have_refused_uid(const struct sim_node *n, const struct box *b)
{
	uint32_t highest = 0;

	for (size_t i = 0; i < b->n_names; i++)
		if (b->names[i].shown_at <= n->image_at)
			highest = b->names[i].uid;
	return n->image_has_failed && n->restarted_ms && floor_at(n, b->user, n->restarted_ms) <= highest;
}

static bool is_assigned_by(const struct name *name, const struct sim_node *n)
{
	return name->first == n->index || shown_is_of_lanes(&n->worked, name->uid / UID_BLOCK);
}

void limits_note_rollback(struct sim_node *n, int64_t run_began_ms)
{
	for (struct box *b = n->sim->boxes; b < n->sim->boxes + n->sim->n_boxes; b++) {
		const uint32_t floor = may_have_refused_uid(n, b) ? 0 : floor_at(n, b->user, run_began_ms);

		for (struct name *name = b->names; name && name < b->names + b->n_names; name++)
			name->may_recur |=
				name->shown_at >= n->image_at && name->uid >= floor && is_assigned_by(name, n);
	}
}

void limits_check_retired(struct sim_node *n, const struct box *b, const struct message *m)
{
	const struct node_set disks = shown_nodes(n->sim);

	for (const struct name *name = shown_next_name(b, m->uid, NULL); name; name = shown_next_name(b, m->uid, name))
		if (!guid_equal(&name->guid, &m->guid) && node_set_meets(&name->on.nodes, &disks))
			sim_broken(n->sim, "L2: UID %u has named two messages, and %s has not retired it", m->uid,
				   n->name);
}

/* L3. -------------------------------------------------------------------------------------------------------------- */

struct entry_search {
	const struct guid *guid;
	bool is_found;
};

static void note_entry(void *search, const struct message *m)
{
	struct entry_search *s = search;

	s->is_found |= guid_equal(&m->guid, s->guid);
}

bool limits_allow_removal(struct sim_node *n, const struct letter *l)
{
	struct sim *sim = n->sim;
	const int64_t age_s = (sim->now + sim->latest_wall - l->acked_ms) / 1000;
	struct entry_search deleted = { &l->guid };

	if (!sim->nodes[l->acked_by].reuses_stamps || node_set_has(&l->imaged, l->acked_by))
		return false;
	bodies_each(n, l->user, note_entry, &deleted);
	if (!deleted.is_found && n->env.keeps_deleted && age_s <= n->env.keep_deleted_s)
		return false;
	limits_note(sim, LIMIT_REUSED_STAMPS);
	return true;
}
