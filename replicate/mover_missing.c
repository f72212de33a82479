/* replicate/mover_missing.c - decides whether the bodies that another node lacks are missing on this one too (M6). */
#include "mailbox/account_ref.h"
#include "mailbox/presence.h"
#include "mailbox/tree.h"
#include "replicate/mover_state.h"
#include "replicate/partial.h"

#include "lib/base/banned.h"

struct form_search {
	struct objstore *store;
	struct oid_set absent, seen;
	struct oid_list due; /* commits and trees to be read */
	bool may_have_form;
};

static void add_due(struct form_search *s, const struct oid *id)
{
	bool is_new;

	(void)oid_set_add(&s->seen, id, &is_new);
	if (is_new && !oid_is_none(id))
		oid_list_add(&s->due, id);
}

static void search_commit(struct form_search *s, struct view bytes)
{
	struct commit commit;

	if (commit_parse(bytes, &commit, NULL) != FAIL_NONE) {
		s->may_have_form = true;
		return;
	}
	add_due(s, &commit.tree);
	for (unsigned i = 0; i < commit.n_parents; i++)
		add_due(s, &commit.parents[i]);
}

static void search_tree(struct form_search *s, struct view rest)
{
	const struct presence_probe probe = { .store = s->store };
	struct tree_entry e;
	struct message m;
	bool bad = false;

	while (tree_next(&rest, &e, &bad)) {
		if (leaf_entry_parse(&e, &m) && oid_set_find(&s->absent, &m.blob))
			s->may_have_form |= presence_of(&probe, &m) == PRESENCE_HERE;
		if (e.is_tree)
			add_due(s, &e.id);
	}
	s->may_have_form |= bad;
}

/* An object that is not found is where history was truncated, or is a tree of pieces that never came. */
static void search_due(struct form_search *s)
{
	struct buf bytes;

	buf_init(&bytes, OBJECT_LEN_MAX);
	while (s->due.n > 0 && !s->may_have_form) {
		const struct oid id = s->due.at[--s->due.n];
		enum object_type type;
		enum fail f;

		buf_clear(&bytes);
		f = objstore_read(s->store, &id, &type, &bytes, NULL);
		if (f != FAIL_NONE)
			s->may_have_form = f != FAIL_NOTFOUND;
		else if (type == OBJECT_COMMIT)
			search_commit(s, buf_view(&bytes));
		else if (type == OBJECT_TREE)
			search_tree(s, buf_view(&bytes));
	}
	buf_finish(&bytes);
}

/* Searches all that an erasure would free: the state, its history, and the retained states (partial.h). */
static bool may_have_other_form(struct objstore *store, struct view user, const struct oid_list *absent)
{
	const struct oid mark = partial_mark_of(store, user);
	struct form_search s = { .store = store };
	struct oid head;

	if (!account_pin_head(store, user, PIN_REQUEST, &head))
		return true;
	oid_set_init(&s.absent, rng_u64(rng_system()));
	oid_set_init(&s.seen, rng_u64(rng_system()));
	for (size_t i = 0; i < absent->n; i++)
		(void)oid_set_add(&s.absent, &absent->at[i], NULL);
	add_due(&s, &head);
	add_due(&s, &mark);
	search_due(&s);
	oid_list_finish(&s.due);
	oid_set_finish(&s.seen);
	oid_set_finish(&s.absent);
	objstore_unpin(store, &head, PIN_REQUEST);
	return s.may_have_form;
}

bool mover_misses_too(const struct mover_round *r, const struct mover_item *item, const struct oid_list *absent)
{
	if (absent->n == 0 || item->is_being_fetched)
		return false;
	for (size_t i = 0; i < absent->n; i++)
		if (objstore_has(r->store, &absent->at[i]))
			return false;
	return !may_have_other_form(r->store, item->user, absent);
}
