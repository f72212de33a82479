/* objstore/garbage.c - the owners of unreachable objects (garbage.h).
 *
 * An unreachable object can be traced to an account only while a commit and the trees between them are still stored.
 * Those die young, and a deleted message can outlast them by years.  So before any object is dropped, the commits that
 * have become unreachable are walked, and the garbage below each is attributed to its author, in pack-<id>.owners.
 *
 * Integers are big-endian:
 *     0  4  row in the idx      \  n times
 *     4  4  owner: XXH32 of the author's name, never 0
 *    8n  8  XXH3-64 of bytes 0..8n, seeded with the first 8 bytes of the pack's name
 *
 * (G1) Garbage without a record may be anybody's.  So a missing or damaged file costs a rewrite, but hides nothing.
 * (G2) An object has one owner, the first that is found.  If another account had it too, it stays as the owner's
 *      deleted mail, and is erased with that.
 * (G3) A record ends when its object is found reachable again, or its pack is rewritten.  An erasure rewrites each pack
 *      that still has a record of the erased account, so no record outlives its owner. */
#include "objstore/garbage.h"

#include <stdlib.h>
#include <xxhash.h>

#include "lib/base/log.h"
#include "objstore/octets.h"
#include "objstore/repack.h"
#include "objstore/spares.h"

#include "lib/base/banned.h"

#define NO_OWNER      0u
#define RECORD_LEN    8u
#define SUM_LEN       8u
#define ANONYMOUS     "posthorn <posthorn> " /* the author of merges, and of commits that only hold objects */
#define ANCESTORS_MAX 16u                    /* searched for the owner of such a commit */

struct pack_owners {
	uint32_t *of_row; /* NULL: all are NO_OWNER */
	bool changed;
};

struct attribution {
	struct mark *mark;
	bool drains;
	struct pack_list *packs;
	struct pack_owners *owners; /* by the pack's slot */
	struct oid_list pending;    /* trees that have an owner, and have not been read yet */
};

static uint32_t owner_named(struct view name)
{
	uint32_t hash = XXH32(name.at, name.len, 0);

	return hash == NO_OWNER ? 1 : hash;
}

static uint32_t owner_at(const struct attribution *a, const struct pack *p, uint32_t row)
{
	const uint32_t *of_row = a->owners[p->slot].of_row;

	return of_row ? of_row[row] : NO_OWNER;
}

static void set_owner(struct attribution *a, const struct pack *p, uint32_t row, uint32_t owner)
{
	struct pack_owners *o = &a->owners[p->slot];

	if (!o->of_row)
		o->of_row = mem_array(p->n, sizeof(o->of_row[0]));
	o->of_row[row] = owner;
	o->changed = true;
}

static void drain(struct attribution *a)
{
	if (a->drains)
		collector_drain(a->mark->store, a->mark);
}

/* The files -------------------------------------------------------------------------------------------------------- */

static uint64_t compute_sum(const struct pack *p, const uint8_t *records, size_t len)
{
	return XXH3_64bits_withSeed(records, len, get_be64(p->name.at));
}

static bool is_intact(const struct pack *p, struct view file)
{
	return file.len >= SUM_LEN && (file.len - SUM_LEN) % RECORD_LEN == 0 &&
	       get_be64(file.at + file.len - SUM_LEN) == compute_sum(p, file.at, file.len - SUM_LEN);
}

static void load_owners(struct attribution *a, const struct pack *p)
{
	struct buf file;
	bool intact;

	buf_init(&file, (size_t)p->n * RECORD_LEN + SUM_LEN);
	intact = file_read(p->disk, pack_path(&p->name, "owners").s, &file, NULL) == FAIL_NONE &&
		 is_intact(p, buf_view(&file)); /* (G1) */
	for (size_t at = 0; intact && at < file.len - SUM_LEN; at += RECORD_LEN)
		if (get_be32(file.at + at) < p->n)
			set_owner(a, p, get_be32(file.at + at), get_be32(file.at + at + 4));
	a->owners[p->slot].changed = false;
	buf_finish(&file);
}

/* (G3)  The file is removed first, because its replacement may not fit on the disk. */
static void forget_reachable(struct attribution *a, const struct pack *p)
{
	bool removed = false;

	for (uint32_t row = 0; row < p->n && a->owners[p->slot].of_row; row++) {
		struct oid id = pack_id_at(p, row);

		if (owner_at(a, p, row) == NO_OWNER || !mark_is_looked_below(a->mark, &id))
			continue;
		if (!removed && p->disk->remove(p->disk, pack_path(&p->name, "owners").s, NULL))
			return;
		removed = true;
		set_owner(a, p, row, NO_OWNER);
	}
}

static void save_owners(const struct attribution *a, const struct pack *p)
{
	struct failure why;
	struct buf file;

	buf_init(&file, (size_t)p->n * RECORD_LEN + SUM_LEN);
	for (uint32_t row = 0; row < p->n; row++) {
		if (owner_at(a, p, row) == NO_OWNER)
			continue;
		buf_put_be32(&file, row);
		buf_put_be32(&file, owner_at(a, p, row));
	}
	buf_put_be64(&file, compute_sum(p, file.at, file.len));
	if (file_write(p->disk, PACK_FOLDER, pack_path(&p->name, "owners").s, buf_view(&file), &why))
		log_say(LOG_INFO, "owners-not-recorded", "error", why.text, "meaning",
			"the next removal of a user may rewrite this pack", NULL);
	buf_finish(&file);
}

/* The walk --------------------------------------------------------------------------------------------------------- */

/* Attributes each packed copy of an object that the full walk has not looked below.  True if one had no owner (G2). */
static bool claim(struct attribution *a, const struct oid *id, uint32_t owner)
{
	bool claimed = false;

	if (mark_is_looked_below(a->mark, id))
		return false;
	for (struct pack_search found = pack_search_begin(a->packs, id); pack_search_next(&found);) {
		if (owner_at(a, found.pack, found.row) != NO_OWNER)
			continue;
		set_owner(a, found.pack, found.row, owner);
		claimed = true;
	}
	return claimed;
}

static void claim_entries(struct attribution *a, const struct oid *tree, uint32_t owner)
{
	enum object_type type;
	struct tree_entry e;
	bool bad = false;

	if (!mark_load(a->mark, tree, &type) || type != OBJECT_TREE)
		return;
	for (struct view rest = buf_view(&a->mark->octets); tree_next(&rest, &e, &bad);)
		if (claim(a, &e.id, owner) && e.is_tree)
			oid_list_add(&a->pending, &e.id);
}

/* Takes the owner from the first ancestor that has an author. */
static uint32_t owner_of_commit(struct mark *m, struct commit c)
{
	for (unsigned i = 0; view_starts(c.author, VIEW(ANONYMOUS)); i++) {
		struct commit child = c;
		bool found = false;

		for (unsigned k = 0; k < child.n_parents && !found; k++)
			found = mark_load_commit(m, &child.parents[k], &c);
		if (!found || i == ANCESTORS_MAX)
			return NO_OWNER;
	}
	return owner_named(view_cut(&c.author, ' '));
}

static void claim_if_commit(struct attribution *a, const struct oid *id)
{
	struct commit c;
	uint32_t owner = mark_load_commit(a->mark, id, &c) ? owner_of_commit(a->mark, c) : NO_OWNER;

	if (owner != NO_OWNER && claim(a, id, owner) && claim(a, &c.tree, owner))
		oid_list_add(&a->pending, &c.tree);
	while (a->pending.n > 0) {
		struct oid tree = a->pending.at[--a->pending.n];

		claim_entries(a, &tree, owner);
		drain(a);
	}
}

/* Commits that are kept only for the log count too: what they name is garbage (H2). */
static void claim_commits_of(struct attribution *a, struct pack *p)
{
	size_t n;
	struct pack_extent *all = pack_list_extents(p, &n);

	for (size_t i = 0; i < n; i++) {
		struct oid id = pack_id_at(p, all[i].row);

		if (all[i].len <= PACK_COMMIT_ENTRY_MAX && owner_at(a, p, all[i].row) == NO_OWNER &&
		    !mark_is_looked_below(a->mark, &id))
			claim_if_commit(a, &id);
	}
	mem_free(all);
}

static void attribution_run(struct attribution *a, struct mark *m, bool drains)
{
	struct objstore *s = m->store;

	*a = (struct attribution){ .mark = m, .drains = drains, .packs = packs_hold_indexes(&s->packs) };
	a->owners = mem_array(a->packs->n_slots + 1, sizeof(a->owners[0]));
	m->attributed = true;
	for (size_t i = 0; i < a->packs->n; i++) {
		load_owners(a, a->packs->at[i]);
		forget_reachable(a, a->packs->at[i]);
	}
	for (size_t i = 0; i < a->packs->n && !collector_is_closing(s); i++) {
		claim_commits_of(a, a->packs->at[i]);
		drain(a);
	}
	for (size_t i = 0; i < a->packs->n && !spares_are_short(&s->journal); i++) { /* the rewrite needs the space */
		if (a->owners[a->packs->at[i]->slot].changed)
			save_owners(a, a->packs->at[i]);
		drain(a);
	}
}

static void attribution_finish(struct attribution *a)
{
	for (size_t i = 0; i < a->packs->n_slots; i++)
		mem_free(a->owners[i].of_row);
	mem_free(a->owners);
	oid_list_finish(&a->pending);
	packs_let_go(&a->packs);
}

void garbage_record_owners(struct mark *m, bool drains)
{
	struct attribution a;

	if (m->attributed)
		return;
	attribution_run(&a, m, drains);
	attribution_finish(&a);
}

struct erased_owners {
	uint32_t *at; /* sorted, so NO_OWNER comes first */
	size_t n;     /* at least 1 */
};

static int by_owner(const void *a, const void *b)
{
	const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

static struct erased_owners list_owners(const struct erasure *e)
{
	const size_t n = e->n_accounts > 0 ? e->n_accounts : 1;
	const struct erased_owners owners = { mem_array(n, sizeof(uint32_t)), n };

	for (size_t i = 0; i < e->n_accounts; i++)
		owners.at[i] = e->accounts[i].author.len > 0 ? owner_named(e->accounts[i].author) : NO_OWNER;
	qsort(owners.at, n, sizeof(uint32_t), by_owner);
	return owners;
}

static bool is_listed(const struct erased_owners *owners, uint32_t owner)
{
	return owner != NO_OWNER && bsearch(&owner, owners->at, owners->n, sizeof(owner), by_owner);
}

static bool may_have_garbage_of(const struct attribution *a, const struct pack *p, const struct erased_owners *owners)
{
	const bool has_unknown = owners->at[0] == NO_OWNER;

	for (uint32_t row = 0; row < p->n; row++) {
		uint32_t recorded = owner_at(a, p, row);
		struct oid id = pack_id_at(p, row);

		if (is_listed(owners, recorded))
			return true;                                                                  /* (G3) */
		if ((recorded == NO_OWNER || has_unknown) && mark_kind_of(a->mark, &id) == MARK_NONE) /* (G1) */
			return true;
	}
	return false;
}

void garbage_find_packs(struct mark *m, struct oid_set *names)
{
	const struct erased_owners owners = list_owners(m->erasure);
	struct attribution a;

	attribution_run(&a, m, true);
	for (size_t i = 0; i < a.packs->n; i++) {
		struct pack *p = a.packs->at[i];

		if (pack_is_leaving(p) || may_have_garbage_of(&a, p, &owners))
			oid_set_add(names, &p->name, NULL);
		drain(&a);
	}
	attribution_finish(&a);
	mem_free(owners.at);
}

/* A merge whose parents are not stored may be anybody's. */
static bool may_be_state_of(struct mark *m, const struct oid *id, const struct erased_owners *owners)
{
	struct commit c;
	uint32_t owner;

	if (!mark_load_commit(m, id, &c))
		return false;
	owner = owner_of_commit(m, c);
	return owner == NO_OWNER ? c.n_parents > 1 : is_listed(owners, owner);
}

void garbage_add_pinned_states(struct mark *m, struct erasure *e)
{
	const struct erased_owners owners = list_owners(e);
	size_t n;
	struct pinned *pins = pins_list(&m->store->pins, false, &n);

	for (size_t i = 0; i < n; i++)
		if (may_be_state_of(m, &pins[i].id, &owners))
			oid_set_add(&e->ids, &pins[i].id, NULL);
	mem_free(pins);
	mem_free(owners.at);
}
