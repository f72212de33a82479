/* objstore/mark.c - walking from a ref.
 *
 * (K1) What is in the journal is young: it is to be packed, and looked below.
 * (K2) What is in a pack alone is not looked below, unless `whole`: when it was packed, so was all it reaches; and
 * since, a merge of packs has dropped nothing that is live.  While blobs are still being fetched (OBJSTORE_PARTIAL), what a
 * packed tree names may be young: then all is looked below.  (C3) sees to it that an object that was dead for a while
 * and is named again comes back through the journal.
 * (K3) What the newest commit of a ref lacks is being fetched.  An older one that lacks something else will never have it: there
 * the history is cut, and stays so.  What is being erased counts as lacking.
 * (K4) A state that came from elsewhere may name a commit that was here once, and that nothing reached since: some of it may be gone.
 * So a packed parent of a young commit is doubted, and looked below, unless a ref stood there when packs were written last; and so
 * are its parents.  If it is not whole, the history is cut there too.
 * (K5) A promised body (promise.h) is not lacking.  It is marked all the same, as it may arrive during the walk.
 * (K6) A pin can outlast the fetch of its state's messages, and those that were deleted meanwhile never arrive.  That is
 * no damage, as the newest states are walked first.  History is cut at such a state as in (K3). */
#include "objstore/mark.h"

#include <assert.h>

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "objstore/collect.h"
#include "objstore/promise.h"

#include "lib/base/banned.h"

enum where { NOWHERE, YOUNG, PACKED };

/* See HISTORY_ALL_MAX. */
static unsigned history_each(struct objstore *s)
{
	size_t share = HISTORY_ALL_MAX / (refs_count(s->refs) + 1);

	if (share < HISTORY_LEAST)
		share = HISTORY_LEAST;
	return share < s->history ? (unsigned)share : s->history;
}

static void note_partial(void *ctx, const char *name, const struct oid *id)
{
	struct mark *m = ctx;

	(void)name;
	(void)id;
	m->partial = true;
}

void mark_note_partial(struct mark *m)
{
	objstore_each_ref(m->store, OBJSTORE_PARTIAL, note_partial, m);
}

void mark_init(struct mark *m, struct objstore *s, bool whole)
{
	*m = (struct mark){ .store = s, .erasure = s->collector->erasure, .history = history_each(s) };
	m->partial = s->collector->ends_promises;
	m->promisor = objstore_is_promisor(s) && !s->collector->ends_promises;
	mark_note_partial(m);
	m->whole = whole || m->partial;
	marks_init(&m->seen, &s->packs, rng_u64(s->rng));
	buf_init(&m->octets, OBJECT_LEN_MAX);
}

enum fail mark_check_complete(const struct mark *m, struct failure *why)
{
	if (!m->blind)
		return FAIL_NONE;
	return fail_with(why, FAIL_CORRUPT,
			 "damage prevents finding which objects are in use; repair it first: posthorn fsck --repair");
}

void mark_finish(struct mark *m)
{
	marks_finish(&m->seen);
	mem_free(m->links);
	for (size_t i = 0; i < 4; i++)
		oid_list_finish(&m->young[i]);
	oid_list_finish(&m->cut);
	oid_list_finish(&m->attachments);
	oid_list_finish(&m->below);
	oid_list_finish(&m->fresh);
	buf_finish(&m->octets);
}

static void unreadable(struct mark *m, const struct oid *id, const char *name, const char *why)
{
	log_say(LOG_ERROR, "object-lost", "id", oid_hex(id).s, "ref", name, "error", why, NULL);
	damage_note(m->store, id);
	m->unreadable++;
}

static void blind(struct mark *m, const struct oid *id, const char *name, const char *why)
{
	m->blind = true;
	unreadable(m, id, name, why);
}

/* Reads `id` into m->octets.  Of a cold object, only the type is needed. */
static enum where load(struct mark *m, const struct oid *id, enum object_type *type, struct failure *why)
{
	enum fail result;

	collector_rest(m->store);
	buf_clear(&m->octets);
	if (journal_read(&m->store->journal, id, false, type, &m->octets, why) == FAIL_NONE)
		return YOUNG;
	result = packs_read(&m->store->packs, id, false, type, &m->octets, why);
	if (result != FAIL_NOTFOUND || !packs_have(&m->store->packs, id))
		return result ? NOWHERE : PACKED;
	*type = OBJECT_BLOB;
	return PACKED;
}

bool mark_load(struct mark *m, const struct oid *id, enum object_type *type)
{
	return load(m, id, type, NULL) != NOWHERE;
}

bool mark_load_commit(struct mark *m, const struct oid *id, struct commit *c)
{
	enum object_type type;

	return mark_load(m, id, &type) && type == OBJECT_COMMIT &&
	       commit_parse(buf_view(&m->octets), c, NULL) == FAIL_NONE;
}

static void mark_tree_entries(struct mark *m, const struct oid *id, const char *name);

/* How an object was come by.  A tree that calls another tree a file must not keep that from being looked below.  And whether it
 * is part of what an older commit lacks (K3), or was marked without what it names. */
enum { AS_FILE = 1, AS_TREE = 2, IS_LACKING = 4, IS_OLDER = 8, IS_ALONE = 16 };
enum { IS_ESSENTIAL = 32, IS_EVICTED = 64 }; /* evict.c */

/* True if it was not come by in this way before; *listed: but in the other. */
static bool first_time(struct mark *m, const struct oid *id, uint8_t as, bool *listed)
{
	bool added;
	uint8_t *mark = marks_add(&m->seen, id, &added), before = *mark;

	*mark |= as | (added && m->older ? IS_OLDER : 0);
	m->lacking += before & IS_LACKING ? 1 : 0;
	*listed = before & (AS_FILE | AS_TREE);
	return !(before & as);
}

/* Is it to be gone?  Then the commit at hand lacks it (K3), and it is never marked.  Where a whole past goes, a pin of it is part
 * of it; another's pin just names something equal, which stays. */
static bool is_erased(struct mark *m, const struct oid *id)
{
	struct erasure *e = m->erasure;
	struct oid_slot *slot = e ? oid_set_find(&e->ids, id) : NULL;

	if (!slot || slot->mark)
		return false;
	if (!m->older && (!e->passing || (e->past && e->below))) {
		slot->mark = 1;
		return false;
	}
	if (!m->older && oid_is_none(&e->named))
		e->named = *id;
	m->lacking++;
	return true;
}

void mark_object(struct mark *m, const struct oid *id)
{
	enum object_type type;
	uint8_t *mark;
	bool added;

	if (is_erased(m, id))
		return;
	mark = marks_add(&m->seen, id, &added);
	*mark |= AS_FILE | AS_TREE | (added && m->older ? IS_OLDER : 0);
	if (added && journal_has(&m->store->journal, id) && load(m, id, &type, NULL) == YOUNG)
		oid_list_add(&m->young[type], id);
}

void mark_object_alone(struct mark *m, const struct oid *id)
{
	uint8_t *mark;

	if (marks_find(&m->seen, id))
		return;
	mark_object(m, id);
	mark = marks_find(&m->seen, id);
	if (mark)
		*mark |= IS_ALONE;
}

void mark_as_live(struct mark *m, const struct oid *id)
{
	bool added;

	(void)marks_add(&m->seen, id, &added);
}

bool mark_is_looked_below(const struct mark *m, const struct oid *id)
{
	const uint8_t *mark = marks_find(&m->seen, id);

	return mark && !(*mark & IS_ALONE);
}

void mark_note_entry(struct mark *m, const struct tree_entry *e)
{
	uint8_t *mark;

	if (!m->promisor || tree_entry_is_body(e))
		return;
	if (e->is_tree && tree_entry_is_attachment(e))
		oid_list_add(&m->attachments, &e->id);
	mark = e->is_tree ? NULL : marks_find(&m->seen, &e->id);
	if (mark)
		*mark |= IS_ESSENTIAL;
}

static bool has_mark(const struct mark *m, const struct oid *id, uint8_t bit)
{
	const uint8_t *mark = marks_find(&m->seen, id);

	return mark && *mark & bit;
}

bool mark_is_lacking(const struct mark *m, const struct oid *id)
{
	return has_mark(m, id, IS_LACKING);
}

bool mark_is_essential(const struct mark *m, const struct oid *id)
{
	return has_mark(m, id, IS_ESSENTIAL);
}

void mark_as_evicted(struct mark *m, const struct oid *id)
{
	bool added;

	*marks_add(&m->seen, id, &added) |= IS_EVICTED;
}

bool mark_is_evicted(const struct mark *m, const struct oid *id)
{
	return has_mark(m, id, IS_EVICTED);
}

enum mark_kind mark_kind_of(const struct mark *m, const struct oid *id)
{
	const uint8_t *mark = marks_find(&m->seen, id);

	if (!mark || *mark & IS_EVICTED)
		return MARK_NONE;
	if (!(*mark & IS_OLDER))
		return MARK_LIVE;
	return *mark & AS_TREE ? MARK_OLDER : MARK_OLDER_FILE;
}

static void lacks(struct mark *m, const struct oid *id)
{
	oid_list_add(&m->fresh, id);
	m->lacking++;
}

/* Trees and blobs; those below wait in m->below. */
static void mark_blob(struct mark *m, const struct tree_entry *e, const char *name)
{
	const struct oid *id = &e->id;
	bool listed;

	if (is_erased(m, id) || !first_time(m, id, AS_FILE, &listed) || listed)
		return;
	if (journal_has(&m->store->journal, id))
		oid_list_add(&m->young[OBJECT_BLOB], id);
	else if (packs_have(&m->store->packs, id))
		return;
	else if (m->promisor && tree_entry_is_body(e))
		m->promised++; /* (K5) */
	else if (m->partial || m->doubted)
		lacks(m, id);
	else
		unreadable(m, id, name, "no such object");
}

static void mark_tree(struct mark *m, const struct oid *id, const char *name)
{
	struct failure why;
	enum object_type type;
	enum where where;
	bool listed;

	if (m->walked)
		collector_drain(m->store, m);
	if (is_erased(m, id) || !first_time(m, id, AS_TREE, &listed))
		return;
	if (m->partial || m->doubted || m->erasure)
		oid_list_add(&m->fresh, id);
	if (!m->whole && !m->doubted && !journal_has(&m->store->journal, id) && packs_have(&m->store->packs, id))
		return; /* (K2) */
	where = load(m, id, &type, &why);
	if (where == YOUNG && !listed) /* (K1) */
		oid_list_add(&m->young[type], id);
	if (where == NOWHERE && m->doubted && why.class == FAIL_NOTFOUND)
		lacks(m, id);
	else if (where == NOWHERE)
		blind(m, id, name, why.text);
	else if (type == OBJECT_TREE && (where == YOUNG || m->whole || m->doubted))
		mark_tree_entries(m, id, name);
}

static void mark_tree_entries(struct mark *m, const struct oid *id, const char *name)
{
	struct view rest = buf_view(&m->octets);
	struct tree_entry e;
	bool bad = false;

	while (tree_next(&rest, &e, &bad)) {
		size_t seen = m->seen.n, promised = m->promised;

		if (e.is_tree)
			oid_list_add(&m->below, &e.id);
		else if (!m->no_messages || !mark_is_message(&e))
			mark_blob(m, &e, name);
		if (!m->no_messages)
			mark_note_entry(m, &e);
		m->messages += m->seen.n > seen && m->promised == promised && mark_is_message(&e);
	}
	if (bad)
		blind(m, id, name, "malformed tree");
}

static void mark_trees(struct mark *m, const struct oid *top, const char *name)
{
	mark_tree(m, top, name);
	while (m->below.n) {
		struct oid id = m->below.at[--m->below.n];

		mark_tree(m, &id, name);
	}
}

enum { IS_GONE = 1, IS_NEWS = 2 }; /* marks of a commit in a chain: it cannot be had; a young or doubted one names it */

void chain_add(struct chain *c, const struct oid *id)
{
	bool added;
	struct oid_slot *slot = oid_set_add(&c->seen, id, &added);

	slot->mark |= c->news ? IS_NEWS : 0;
	if (added)
		oid_list_add(&c->commits, id);
}

void chain_begin(struct chain *c, const struct oid *tip, uint64_t secret)
{
	*c = (struct chain){ 0 };
	oid_set_init(&c->seen, secret);
	chain_add(c, tip);
}

void chain_finish(struct chain *c)
{
	oid_list_finish(&c->commits);
	oid_set_finish(&c->seen);
}

/* (K4) */
bool chain_doubts(struct chain *c, struct objstore *s, const struct oid *id, bool young)
{
	bool doubted = !young && oid_set_find(&c->seen, id)->mark & IS_NEWS && !oid_set_find(&s->collector->tips, id);

	c->news = young || doubted;
	return doubted;
}

static void add_link(struct mark *m, const struct oid *child, const struct oid *parent)
{
	if (m->n_links == m->links_room) {
		m->links_room = m->links_room ? m->links_room * 2 : 64;
		m->links = mem_grow(m->links, m->links_room, sizeof(m->links[0]));
	}
	m->links[m->n_links++] = (struct chain_link){ *child, *parent };
}

/* A parent that cannot be had.  History may begin anywhere: it was cut by a collection, or the commit came from another node
 * without what led to it.  But a parent that we once had is lost. */
static void parent_is_gone(struct mark *m, struct chain *chain, const struct oid *id, const char *name,
			   const struct failure *why)
{
	oid_set_find(&chain->seen, id)->mark |= IS_GONE;
	if (why->class != FAIL_NOTFOUND || journal_has(&m->store->journal, id))
		blind(m, id, name, why->text);
}

static void mark_parents(struct mark *m, struct chain *chain, const struct oid *id, const struct commit *c)
{
	bool followed = chain->commits.n < m->history && !oid_set_find(&m->store->collector->cut, id); /* (K3) */

	for (unsigned i = 0; i < c->n_parents; i++) {
		if (followed && chain->commits.n < m->history)
			chain_add(chain, &c->parents[i]);
		add_link(m, id, &c->parents[i]);
	}
}

/* Each child of a commit that is not kept: several may have it for a parent. */
static void cut_history(struct mark *m, const struct chain *chain)
{
	for (size_t i = 0; i < m->n_links; i++) {
		const struct chain_link *l = &m->links[i];
		const struct oid_slot *parent = oid_set_find(&chain->seen, &l->parent);

		if (!parent || parent->mark & IS_GONE)
			oid_list_add(&m->cut, &l->child);
	}
}

/* Marks the state that was just walked, and what was first seen in it. */
static void mark_as_lacking(struct mark *m, const struct oid *state)
{
	for (size_t i = 0; i < m->fresh.n; i++)
		*marks_find(&m->seen, &m->fresh.at[i]) |= IS_LACKING;
	*marks_find(&m->seen, state) |= IS_LACKING;
}

/* After all that the commit reaches (K3, K4). */
static void look_what_lacks(struct mark *m, struct chain *chain, const struct oid *id, bool is_tip)
{
	if (is_tip || m->lacking == 0)
		return;
	mark_as_lacking(m, id);
	oid_set_find(&chain->seen, id)->mark |= IS_GONE;
}

/* The commit's octets are in m->octets. */
static void mark_commit(struct mark *m, struct chain *chain, const struct oid *id, enum where where, bool is_tip,
			const char *name)
{
	struct commit c;
	struct failure why;
	bool listed;

	if (commit_parse(buf_view(&m->octets), &c, &why)) {
		blind(m, id, name, why.text);
		return;
	}
	mark_parents(m, chain, id, &c);
	if (first_time(m, id, AS_TREE, &listed)) {
		if (where == YOUNG && !listed)
			oid_list_add(&m->young[OBJECT_COMMIT], id);
		if (where == YOUNG || m->whole || m->doubted)
			mark_trees(m, &c.tree, name);
	}
	look_what_lacks(m, chain, id, is_tip);
}

/* Is the commit, or whatever is pinned, to be gone itself? */
static bool is_erased_itself(struct mark *m, const struct oid *id)
{
	bool erased;

	if (m->erasure)
		m->erasure->below = false;
	erased = is_erased(m, id);
	if (m->erasure)
		m->erasure->below = true;
	return erased;
}

static void mark_one(struct mark *m, struct chain *chain, size_t i, const char *name)
{
	bool is_tip = i == 0;
	struct oid id = chain->commits.at[i];
	enum object_type type;
	struct failure why;
	enum where where;

	m->fresh.n = m->lacking = 0;
	if (is_erased_itself(m, &id)) {
		oid_set_find(&chain->seen, &id)->mark |= IS_GONE;
		return;
	}
	where = load(m, &id, &type, &why);
	m->doubted = chain_doubts(chain, m->store, &id, where == YOUNG);
	if (where == NOWHERE && is_tip)
		blind(m, &id, name, why.text);
	else if (where == NOWHERE)
		parent_is_gone(m, chain, &id, name, &why);
	else if (type == OBJECT_COMMIT)
		mark_commit(m, chain, &id, where, is_tip, name);
	else
		mark_trees(m, &id, name);
}

void mark_from(struct mark *m, const struct oid *id, const char *name)
{
	struct chain chain;

	m->partial |= ref_is_partial(name); /* it may have been removed since the roots were taken */
	chain_begin(&chain, id, m->seen.unpacked.secret);
	m->n_links = 0;
	for (size_t i = 0; i < chain.commits.n; i++)
		mark_one(m, &chain, i, name);
	m->doubted = false;
	cut_history(m, &chain);
	chain_finish(&chain);
}

/* One whose change was not committed yet when pins and refs were looked at is not there, and all it brings is younger than what
 * is collected. */
static void mark_pin(struct mark *m, const struct oid *id)
{
	enum object_type type;
	enum where where;
	struct commit c;
	struct failure why;
	bool listed;

	if (is_erased_itself(m, id) || marks_find(&m->seen, id) ||
	    !(journal_has(&m->store->journal, id) || packs_have(&m->store->packs, id)))
		return;
	m->fresh.n = m->lacking = 0;
	where = load(m, id, &type, &why);
	if (where == NOWHERE) {
		blind(m, id, "pin", why.text);
	} else if (type != OBJECT_COMMIT) {
		m->messages += type == OBJECT_BLOB;
		mark_trees(m, id, "pin");
	} else if (commit_parse(buf_view(&m->octets), &c, &why)) {
		blind(m, id, "pin", why.text);
	} else if (first_time(m, id, AS_TREE, &listed)) {
		if (where == YOUNG)
			oid_list_add(&m->young[OBJECT_COMMIT], id);
		if (where == YOUNG || m->whole)
			mark_trees(m, &c.tree, "pin");
	}
	if (m->lacking > 0 && marks_find(&m->seen, id))
		mark_as_lacking(m, id); /* (K6) */
}

void mark_retained(struct mark *m, const struct oid *partial)
{
	enum object_type type;
	struct tree_entry e;
	struct commit c;
	bool bad = false;

	if (!mark_load_commit(m, partial, &c) || !mark_load(m, &c.tree, &type) || type != OBJECT_TREE)
		return; /* the walk of the ref reports that */
	for (struct view rest = buf_view(&m->octets); tree_next(&rest, &e, &bad);) {
		if (!view_equal(e.name, OBJSTORE_RETAINED))
			continue;
		m->partial = true;
		mark_pin(m, &e.id);
		return;
	}
}

static bool erasure_is_blocked(const struct mark *m)
{
	return m->erasure && !oid_is_none(&m->erasure->named);
}

void mark_pins(struct mark *m, struct pinned *pins, size_t n)
{
	bool promisor = m->promisor, partial = m->partial;

	m->partial |= __atomic_load_n(&m->store->was_partial, __ATOMIC_RELAXED); /* (K6) */
	m->promisor |= m->store->collector->was_promisor;
	for (size_t i = 0; i < n; i++) {
		size_t messages = m->messages;
		bool blocked = erasure_is_blocked(m);

		if (pins[i].keeps != KEEPS_ALL)
			continue;
		mark_pin(m, &pins[i].id);
		pins[i].blocking |= m->messages > messages && !m->blind;
		if (m->erasure && pins[i].blocking && pins[i].epoch < m->erasure->oldest_pin)
			m->erasure->oldest_pin = pins[i].epoch;
		if (!blocked && erasure_is_blocked(m)) {
			m->erasure->pin = pins[i].id;
			m->erasure->is_pin_staged = pins[i].is_staged;
		}
	}
	m->promisor = promisor;
	m->partial = partial;
}

bool mark_is_message(const struct tree_entry *e)
{
	return !e->is_tree && !(e->name.len && e->name.at[0] == '.');
}

static bool is_to_be_erased(const struct mark *m, const struct oid *id)
{
	const struct oid_slot *slot = m->erasure ? oid_set_find(&m->erasure->ids, id) : NULL;

	return slot && !slot->mark;
}

/* Notes what the tree or commit in m->octets names, but for messages. */
static void list_without_messages(struct mark *m, enum object_type type)
{
	struct view rest = buf_view(&m->octets);
	struct tree_entry e;
	struct commit c;
	bool bad = false;

	if (type == OBJECT_COMMIT && commit_parse(rest, &c, NULL) == FAIL_NONE && !is_to_be_erased(m, &c.tree))
		oid_list_add(&m->below, &c.tree);
	while (type == OBJECT_TREE && tree_next(&rest, &e, &bad))
		if (!mark_is_message(&e))
			oid_list_add(e.is_tree ? &m->below : &m->fresh, &e.id);
}

static void mark_without_messages(struct mark *m, const struct oid *top)
{
	m->fresh.n = m->below.n = 0;
	oid_list_add(&m->below, top);
	while (m->below.n) {
		struct oid id = m->below.at[--m->below.n];
		enum object_type type;

		if (mark_is_looked_below(m, &id) || !mark_load(m, &id, &type) || type == OBJECT_BLOB)
			continue;
		oid_list_add(&m->fresh, &id);
		list_without_messages(m, type);
	}
	for (size_t i = 0; i < m->fresh.n; i++)
		mark_object(m, &m->fresh.at[i]);
}

/* An expired pin holds up no erasure. */
void mark_expired_pins(struct mark *m, const struct pinned *pins, size_t n)
{
	bool older = m->older;

	m->older = false;
	if (m->erasure)
		m->erasure->below = true;
	for (size_t i = 0; i < n; i++)
		if (pins[i].keeps == KEEPS_TREES && !is_to_be_erased(m, &pins[i].id))
			mark_without_messages(m, &pins[i].id);
	m->older = older;
}
