/* objstore/history.c - decides which old commits are kept when the space of deleted mail is reclaimed.
 *
 * First, everything that refs and pins currently reach is marked; then each ref's older commits that reference no other
 * message.  At the first commit that does, history ends for git: its child is listed in `shallow`.
 *
 * (H1) A file whose name begins with a dot is metadata that each state rewrites, not a message; it stays with its
 *      commit.
 * (H2) Still older commits are kept unchanged for `posthorn log`, each with its root tree only.  Git does not look at
 *      them, and nothing else may assume that such a tree is complete, so they are marked last. */
#include "objstore/collect.h"
#include "objstore/promise.h"

#include "lib/base/banned.h"

static bool is_here(struct objstore *s, const struct oid *id)
{
	return journal_has(&s->journal, id) || packs_have(&s->packs, id);
}

/* A promised body takes no space, so it is no reason to end history. */
static bool is_promised(const struct mark *m, const struct tree_entry *e)
{
	return m->promisor && tree_entry_is_body(e) && !is_here(m->store, &e->id);
}

/* Scans one tree: adds the objects to mark with it to m->fresh, and its subtrees to m->below. */
static bool look_into(struct mark *m, const struct oid *id)
{
	enum object_type type;
	struct tree_entry e;
	struct view rest;
	bool bad = false;

	if (!mark_load(m, id, &type) || type != OBJECT_TREE)
		return false;
	oid_list_add(&m->fresh, id);
	for (rest = buf_view(&m->octets); tree_next(&rest, &e, &bad);) {
		if (mark_is_lacking(m, &e.id))
			return false;
		if (marks_find(&m->seen, &e.id) || is_promised(m, &e)) {
			mark_note_entry(m, &e);
			continue;
		}
		if (mark_is_message(&e) || !(e.is_tree || is_here(m->store, &e.id)))
			return false;
		oid_list_add(e.is_tree ? &m->below : &m->fresh, &e.id); /* (H1) */
	}
	return !bad;
}

/* Marks the commit and all that it reaches, unless that includes an unmarked or a lacking message. */
static bool keep(struct mark *m, const struct oid *id)
{
	enum object_type type;
	struct commit c;
	bool good;

	if (marks_find(&m->seen, id))
		return !mark_is_lacking(m, id);
	m->fresh.n = m->below.n = 0;
	if (!mark_load(m, id, &type) || type != OBJECT_COMMIT || commit_parse(buf_view(&m->octets), &c, NULL))
		return false;
	oid_list_add(&m->fresh, id);
	if (!marks_find(&m->seen, &c.tree))
		oid_list_add(&m->below, &c.tree);
	for (good = !mark_is_lacking(m, &c.tree); good && m->below.n;) {
		struct oid tree = m->below.at[--m->below.n];

		good = look_into(m, &tree);
	}
	m->below.n = 0;
	for (size_t i = 0; good && i < m->fresh.n; i++)
		mark_object(m, &m->fresh.at[i]);
	return good;
}

void mark_older(struct mark *m, const struct oid *tip)
{
	struct chain chain;

	chain_begin(&chain, tip, m->seen.unpacked.secret);
	for (size_t i = 0; i < chain.commits.n; i++) {
		struct oid id = chain.commits.at[i];
		bool whole = chain.commits.n < m->history && !oid_set_find(&m->store->collector->cut, &id);
		struct commit c;

		if (!mark_load_commit(m, &id, &c) || c.n_parents == 0)
			continue;
		for (unsigned k = 0; k < c.n_parents && whole; k++)
			whole = keep(m, &c.parents[k]);
		for (unsigned k = 0; k < c.n_parents && whole; k++)
			chain_add(&chain, &c.parents[k]);
		if (!whole)
			oid_list_add(&m->cut, &id);
	}
	chain_finish(&chain);
}

void mark_log(struct mark *m, const struct oid *tip, unsigned most)
{
	struct chain chain;

	chain_begin(&chain, tip, m->seen.unpacked.secret);
	for (size_t i = 0; i < chain.commits.n; i++) {
		struct oid id = chain.commits.at[i];
		struct commit c;

		if (!mark_load_commit(m, &id, &c))
			continue;
		mark_object_alone(m, &id);
		if (is_here(m->store, &c.tree))
			mark_object_alone(m, &c.tree); /* (H2) */
		for (unsigned k = 0; k < c.n_parents && chain.commits.n < most; k++)
			chain_add(&chain, &c.parents[k]);
	}
	chain_finish(&chain);
}
