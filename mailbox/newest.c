#include "mailbox/newest.h"

#include "mailbox/state.h"

#include "lib/base/banned.h"

struct backward_walk {
	struct source *source;
	uint32_t left; /* messages to pass */
	uint32_t uid;  /* of the last one passed */
};

static enum fail walk_back(struct backward_walk *w, struct node *n, uint32_t base, struct failure *why)
{
	enum fail f = FAIL_NONE;

	for (unsigned slot = FANOUT; slot-- > 0 && w->left > 0 && f == FAIL_NONE;) {
		struct node *child;
		struct leaf *leaf;

		if (!(n->present & 1u << slot))
			continue;
		if (n->height > 1) {
			if ((f = node_child(n, slot, w->source, &child, why)) == FAIL_NONE)
				f = walk_back(w, child, child_base(n, base, slot), why);
		} else if ((f = node_leaf(n, slot, base, w->source, &leaf, why)) == FAIL_NONE) {
			for (unsigned i = leaf->n; i > 0 && w->left > 0; w->left--)
				w->uid = leaf->uids[--i];
		}
	}
	return f;
}

enum fail mailbox_seek_newest(struct mailbox *m, struct source *s, uint32_t n, struct mailbox_cursor *out,
			      struct failure *why)
{
	struct backward_walk w = { s, n, UINT32_MAX };
	const enum fail f = walk_back(&w, m->top, 0, why);

	if (f == FAIL_NONE)
		mailbox_seek_uid(m, w.uid, out);
	return f;
}
