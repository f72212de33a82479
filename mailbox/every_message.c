/* mailbox/every_message.c - walks raw trees, because older states may be too incomplete to load (every_message.h). */
#include "mailbox/every_message.h"

#include "lib/base/limits.h"
#include "mailbox/fanout.h"
#include "mailbox/tree.h"
#include "objstore/oid_list.h"
#include "objstore/oid_set.h"

#include "lib/base/banned.h"

#define DEPTH_MAX 16u /* of trees: a mailbox below shards has up to 14 levels */

struct history_walk {
	const struct every_message *order;
	struct oid_set seen; /* commits and trees */
};

static bool is_new(struct history_walk *w, const struct oid *id)
{
	bool added;

	(void)oid_set_add(&w->seen, id, &added);
	return added;
}

/* True for tree entries that hold mail.  Apart from these, names that begin with a dot do not. */
static bool has_mail(struct view name)
{
	return !view_starts(name, VIEW(".")) || view_equal(name, VIEW(".deleted")) ||
	       view_equal(name, VIEW(".pending")) || fanout_is_shard(name);
}

/* `is_root`: the tree lists mailboxes, whose names may look like those of messages. */
/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it */
static enum fail walk_tree(struct history_walk *w, const struct oid *id, unsigned depth, bool is_root,
			   struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct tree_entry e;
	struct message m;
	struct buf bytes;
	bool bad = false;

	if (!is_new(w, id) || depth > DEPTH_MAX)
		return FAIL_NONE;
	buf_init(&bytes, TREE_LEN_MAX);
	if (objstore_read(w->order->store, id, NULL, &bytes, NULL) != FAIL_NONE)
		buf_clear(&bytes);
	for (struct view rest = buf_view(&bytes); f == FAIL_NONE && tree_next(&rest, &e, &bad);) {
		if (!is_root && leaf_entry_parse(&e, &m))
			f = w->order->each(w->order->ctx, &m, why);
		else if (e.is_tree && has_mail(e.name))
			f = walk_tree(w, &e.id, depth + 1, is_root && fanout_is_shard(e.name), why);
	}
	buf_finish(&bytes);
	return f;
}

enum fail every_message_walk(const struct every_message *e, const struct oid *head, struct failure *why)
{
	struct history_walk w = { .order = e };
	struct oid_list waiting = { 0 };
	enum fail f = FAIL_NONE;
	struct buf bytes;

	oid_set_init(&w.seen, rng_u64(e->rng));
	buf_init(&bytes, COMMIT_LEN_MAX);
	oid_list_add(&waiting, head);
	while (waiting.n > 0 && f == FAIL_NONE) {
		struct oid id = waiting.at[--waiting.n];
		struct commit c;

		buf_clear(&bytes);
		if (!is_new(&w, &id) || objstore_read(e->store, &id, NULL, &bytes, NULL) != FAIL_NONE ||
		    commit_parse(buf_view(&bytes), &c, NULL) != FAIL_NONE)
			continue;
		for (unsigned i = 0; i < c.n_parents; i++)
			oid_list_add(&waiting, &c.parents[i]);
		f = walk_tree(&w, &c.tree, 0, true, why);
	}
	buf_finish(&bytes);
	oid_set_finish(&w.seen);
	oid_list_finish(&waiting);
	return f;
}

enum fail every_message_walk_roots(const struct every_message *e, const struct oid *list, struct failure *why)
{
	struct history_walk w = { .order = e };
	enum fail f = FAIL_NONE;
	struct tree_entry root;
	struct buf bytes;
	bool bad = false;

	oid_set_init(&w.seen, rng_u64(e->rng));
	buf_init(&bytes, OBJECT_LEN_MAX);
	if (objstore_read(e->store, list, NULL, &bytes, NULL) != FAIL_NONE)
		buf_clear(&bytes);
	for (struct view rest = buf_view(&bytes); f == FAIL_NONE && tree_next(&rest, &root, &bad);)
		f = walk_tree(&w, &root.id, 0, true, why);
	buf_finish(&bytes);
	oid_set_finish(&w.seen);
	return f;
}
