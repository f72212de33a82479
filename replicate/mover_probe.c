/* replicate/mover_probe.c - makes a holder of an older release read an account before this node erases it (M2).
 *
 * Such a holder confirms without reading.  But it reads and hashes each object that is requested, and records the
 * damage that it meets, after which it confirms nothing.  So each object of this node's state is requested at an offset
 * beyond its end, which transfers no bytes, and only a confirmation that follows the last answer counts. */
#include "mailbox/account_ref.h"
#include "replicate/mover_state.h"
#include "replicate/peers_state.h"

#include "lib/base/banned.h"

static bool is_old_holder(const struct mover_round *r, const struct mover_item *item, const struct node_id *id)
{
	struct directory_node n;

	return directory_node(r->directory, id, &n) && n.speaks < VERIFY_FORMAT &&
	       placement_role(r->directory, id, item->user) == PLACEMENT_HOLDER;
}

/* A request ends with its link, so it counts only if the link is older. */
enum probe_stage mover_probe_stage(const struct mover_round *r, const struct mover_item *item, struct peers *p)
{
	enum probe_stage stage = PROBE_DONE;

	for (unsigned i = 0; i < r->n_linked; i++) {
		const struct link *l = peers_link(p, &r->linked[i]);

		if (!l || !is_old_holder(r, item, &l->id))
			continue;
		if (copy_check_is_probing(l, item->user))
			return PROBE_RUNNING;
		if (item->entry->probed_ms <= l->opened_ms)
			stage = PROBE_DUE;
	}
	return stage;
}

struct listing {
	struct objstore *store;
	struct oid_set seen;
	struct oid_list trees; /* to be read */
	struct oid_list *all;
};

static void list_object(struct listing *l, const struct oid *id, bool is_tree)
{
	bool is_new;

	(void)oid_set_add(&l->seen, id, &is_new);
	if (is_new)
		oid_list_add(l->all, id);
	if (is_new && is_tree)
		oid_list_add(&l->trees, id);
}

/* What this node cannot read it cannot lose either. */
static void list_state(struct listing *l, const struct oid *head)
{
	struct commit commit;
	struct buf bytes;

	buf_init(&bytes, OBJECT_LEN_MAX);
	list_object(l, head, false);
	if (objstore_read(l->store, head, NULL, &bytes, NULL) == FAIL_NONE &&
	    commit_parse(buf_view(&bytes), &commit, NULL) == FAIL_NONE)
		list_object(l, &commit.tree, true);
	while (l->trees.n > 0) {
		const struct oid id = l->trees.at[--l->trees.n];
		struct tree_entry e;
		bool bad = false;

		buf_clear(&bytes);
		if (objstore_read(l->store, &id, NULL, &bytes, NULL) != FAIL_NONE)
			continue;
		for (struct view rest = buf_view(&bytes); tree_next(&rest, &e, &bad);)
			list_object(l, &e.id, e.is_tree);
	}
	buf_finish(&bytes);
}

void mover_probe_list(const struct mover_round *r, struct mover_item *item)
{
	struct listing l = { .store = r->store, .all = &item->probes };
	struct oid head;

	if (!account_pin_head(r->store, item->user, PIN_REQUEST, &head))
		return;
	oid_set_init(&l.seen, rng_u64(rng_system()));
	list_state(&l, &head);
	oid_list_finish(&l.trees);
	oid_set_finish(&l.seen);
	objstore_unpin(r->store, &head, PIN_REQUEST);
}

void mover_probe_send(const struct mover_round *r, struct mover_item *item, struct peers *p)
{
	if (item->probes.n == 0)
		return;
	for (unsigned i = 0; i < r->n_linked; i++) {
		struct link *l = peers_link(p, &r->linked[i]);

		if (l && is_old_holder(r, item, &l->id))
			copy_check_probe(l, item->user, &item->probes);
	}
	item->entry->probed_ms = peers_now_ms(p);
	oid_list_finish(&item->probes);
}
