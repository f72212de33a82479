/* objstore/pack_list.c - the set of open packs, and lookups in it (pack.h).
 *
 * A list is an immutable snapshot, so a lookup takes no lock.  It has two locators: a small one for recent packs, which
 * is rebuilt whenever a pack is added, and a large one for the others, which is rebuilt when the small one has grown to
 * 1/RECENT_SHARE of it.  A lookup therefore costs the same with ten packs as with ten thousand. */
#include <time.h>

#include "lib/base/log.h"
#include "lib/base/mem.h"
#include "objstore/cold_pack.h"
#include "objstore/oid_set.h"

#include "lib/base/banned.h"

#define RECENT_SHARE 32u

/* Snapshots -------------------------------------------------------------------------------------------------------- */

/* Copies `old` without references to its packs, and with space for `more` packs in front of the others. */
static struct pack_list *copy_list(const struct pack_list *old, size_t more)
{
	struct pack_list *l = mem_zalloc(sizeof(*l) + (old->n + more) * sizeof(struct pack *));

	l->refs = 1;
	l->n = old->n + more;
	l->n_cold = old->n_cold;
	memcpy(l->at + more, old->at, old->n * sizeof(struct pack *));
	l->n_slots = old->n_slots > l->n ? old->n_slots : l->n;
	l->slots = mem_array(l->n_slots + 1, sizeof(struct pack *));
	for (size_t i = 0; i < old->n; i++)
		l->slots[old->at[i]->slot] = old->at[i];
	l->recent = pack_locator_ref(old->recent);
	l->settled = pack_locator_ref(old->settled);
	return l;
}

struct pack_list *packs_hold(struct packs *p)
{
	struct pack_list *l;

	pthread_mutex_lock(&p->lock);
	l = p->list;
	__atomic_add_fetch(&l->refs, 1, __ATOMIC_RELAXED);
	pthread_mutex_unlock(&p->lock);
	return l;
}

struct pack_list *packs_hold_indexes(struct packs *p)
{
	struct pack_list *current = packs_hold(p), *l = copy_list(current, 0);

	l->indexes_only = true;
	for (size_t i = 0; i < l->n; i++)
		pack_index_ref(l->at[i]);
	packs_let_go(&current);
	return l;
}

struct pack **packs_hold_each(struct packs *p, size_t *n)
{
	struct pack **all = mem_array(p->list->n + 1, sizeof(struct pack *));

	*n = p->list->n;
	for (size_t i = 0; i < *n; i++)
		all[i] = pack_ref(p->list->at[i]);
	return all;
}

void packs_let_go(struct pack_list **at)
{
	struct pack_list *l = *at;

	*at = NULL;
	if (!l || __atomic_sub_fetch(&l->refs, 1, __ATOMIC_ACQ_REL))
		return;
	for (size_t i = 0; i < l->n; i++)
		(l->indexes_only ? pack_index_unref : pack_unref)(l->at[i]);
	pack_locator_unref(&l->recent);
	pack_locator_unref(&l->settled);
	mem_free(l->slots);
	mem_free(l);
}

/* Changes ---------------------------------------------------------------------------------------------------------- */

static void publish_list(struct packs *p, struct pack_list *new)
{
	struct pack_list *old;

	for (size_t i = 0; i < new->n; i++)
		(void)pack_ref(new->at[i]);
	pthread_mutex_lock(&p->lock);
	old = p->list;
	p->list = new;
	__atomic_store_n(&p->has_cold, new->n_cold > 0, __ATOMIC_RELAXED);
	pthread_mutex_unlock(&p->lock);
	packs_let_go(&old);
}

/* Recent packs are at the front of the list. */
static void rebuild_locators(struct pack_list *l)
{
	uint64_t objects = 0;
	size_t n = 0;

	for (; n < l->n && !l->at[n]->settled; n++)
		objects += l->at[n]->n;
	if (objects > pack_locator_objects(l->settled) / RECENT_SHARE) {
		pack_locator_unref(&l->settled);
		l->settled = pack_locator_create(l->at, l->n);
		for (; n > 0; n--)
			l->at[n - 1]->settled = true;
	}
	pack_locator_unref(&l->recent);
	l->recent = pack_locator_create(l->at, n);
}

static void remove_at(struct pack_list *l, size_t i)
{
	l->slots[l->at[i]->slot] = NULL;
	l->n_cold -= l->at[i]->cold != NULL;
	l->n--;
	memmove(l->at + i, l->at + i + 1, (l->n - i) * sizeof(struct pack *));
}

/* Returns a list that has the new packs first, and takes no references. */
static struct pack_list *list_with(struct packs *p, struct pack *const *new, size_t n)
{
	struct pack_list *l = copy_list(p->list, n);
	uint32_t slot = 0;

	for (size_t i = 0; i < n; i++) {
		while (l->slots[slot])
			slot++;
		new[i]->slot = slot;
		l->at[i] = l->slots[slot] = new[i];
		l->n_cold += new[i]->cold != NULL;
		if (new[i]->cold)
			__atomic_store_n(&p->had_cold, true, __ATOMIC_RELEASE);
	}
	rebuild_locators(l);
	return l;
}

/* Called once the pack is listed. */
static void count_added(struct packs *p, const struct pack *pack)
{
	__atomic_add_fetch(&p->added_bytes, pack->cold ? 0 : pack->len, __ATOMIC_RELAXED);
}

enum fail packs_add(struct packs *p, const struct oid *name, struct failure *why)
{
	struct pack *pack;
	struct pack_list *l;
	enum fail result = pack_open(p->disk, name, &pack, why);

	if (result)
		return result;
	l = list_with(p, &pack, 1);
	for (size_t i = 1; i < l->n; i++) {
		if (!oid_equal(&l->at[i]->name, name))
			continue;
		remove_at(l, i);
		(void)!p->disk->remove(p->disk, pack_path(name, "owners").s, NULL); /* (G3) in garbage.c */
	}
	publish_list(p, l);
	count_added(p, pack);
	pack_unref(pack);
	return FAIL_NONE;
}

void packs_add_cold(struct packs *p, struct pack *pack)
{
	publish_list(p, list_with(p, &pack, 1));
}

bool packs_are_partial(const struct packs *p)
{
	return __atomic_load_n(&p->promisor, __ATOMIC_RELAXED) || p->list->n_cold > 0;
}

bool packs_contain(const struct packs *p, const struct pack *pack)
{
	return p->list->slots[pack->slot] == pack;
}

enum fail pack_mark_promisor(struct disk *d, const struct oid *name, struct failure *why)
{
	struct disk_file *f;
	enum fail result = disk_create_reserved(d, pack_path(name, "promisor").s, DISK_READ, &f, why);

	if (!result)
		d->close(d, &f);
	return result == FAIL_EXISTS ? FAIL_NONE : result;
}

/* What is left is removed at the next start. */
static void remove_companions(struct disk *d, const struct oid *name)
{
	(void)!d->remove(d, pack_path(name, "idx").s, NULL);
	(void)!d->remove(d, pack_path(name, "leaving").s, NULL);
	(void)!d->remove(d, pack_path(name, "promisor").s, NULL);
	(void)!d->remove(d, pack_path(name, "owners").s, NULL);
}

static void remove_files(struct disk *d, const struct oid *name, const char *suffix)
{
	if (d->remove(d, pack_path(name, suffix).s, NULL) == FAIL_NONE &&
	    d->sync_folder(d, PACK_FOLDER, NULL) == FAIL_NONE)
		remove_companions(d, name);
}

void packs_remove(struct packs *p, const struct pack *pack)
{
	struct pack_list *l;
	size_t i = 0;

	if (!packs_contain(p, pack))
		return;
	l = copy_list(p->list, 0);
	while (l->at[i] != pack)
		i++;
	remove_at(l, i);
	publish_list(p, l);
	remove_files(p->disk, &pack->name, pack->cold ? "cold" : "pack");
}

void packs_await_readers(struct packs *p, const struct pack *pack)
{
	static const struct timespec pause = { 0, 1000000 };

	publish_list(p, copy_list(p->list, 0));
	while (__atomic_load_n(&pack->refs, __ATOMIC_ACQUIRE) > 2) /* the new list and the caller */
		nanosleep(&pause, NULL);
}

/* Lookups ---------------------------------------------------------------------------------------------------------- */

struct pack_search pack_search_begin(const struct pack_list *l, const struct oid *id)
{
	return (struct pack_search){ .list = l, .id = id, .candidates = pack_locator_find(l->recent, id) };
}

bool pack_search_next(struct pack_search *s)
{
	for (;;) {
		uint32_t slot;

		while (pack_candidates_next(&s->candidates, &slot)) {
			s->pack = s->list->slots[slot];
			if (s->pack && pack_find(s->pack, s->id, &s->row))
				return true;
		}
		if (s->in_settled)
			return false;
		s->in_settled = true;
		s->candidates = pack_locator_find(s->list->settled, s->id);
	}
}

/* A damaged copy is no reason not to look for another. */
static enum fail read_except(struct packs *p, const struct pack *except, const struct oid *id, bool nowait,
			     enum object_type *type, struct buf *out, struct failure *why)
{
	struct pack_list *l = packs_hold(p);
	struct pack_search s = pack_search_begin(l, id);
	enum fail result = FAIL_NOTFOUND;

	while (result != FAIL_NONE && result != FAIL_REFUSED && result != FAIL_AGAIN && pack_search_next(&s))
		if (s.pack != except && !s.pack->cold && pack_still_has(s.pack, s.row))
			result = pack_read(s.pack, s.row, nowait, type, out, why);
	packs_let_go(&l);
	return result == FAIL_NOTFOUND ? fail_with(why, FAIL_NOTFOUND, "no object %s", oid_hex(id).s) : result;
}

enum fail packs_read(struct packs *p, const struct oid *id, bool nowait, enum object_type *type, struct buf *out,
		     struct failure *why)
{
	return read_except(p, NULL, id, nowait, type, out, why);
}

bool packs_page_in(struct packs *p, const struct oid *id)
{
	struct pack_list *l = packs_hold(p);
	struct pack_search s = pack_search_begin(l, id);
	bool done =
		pack_search_next(&s) && !s.pack->cold && pack_still_has(s.pack, s.row) && pack_page_in(s.pack, s.row);

	packs_let_go(&l);
	return done;
}

bool packs_have_elsewhere(struct packs *p, const struct pack *except, const struct oid *id, struct buf *scratch)
{
	buf_clear(scratch);
	return read_except(p, except, id, false, NULL, scratch, NULL) == FAIL_NONE;
}

bool packs_have(struct packs *p, const struct oid *id)
{
	struct pack_list *l = packs_hold(p);
	struct pack_search s = pack_search_begin(l, id);
	bool have = false;

	while (!have && pack_search_next(&s))
		have = pack_still_has(s.pack, s.row);
	packs_let_go(&l);
	return have;
}

bool packs_any_damaged(struct packs *p)
{
	struct pack_list *l = packs_hold(p);
	bool any = false;

	for (size_t i = 0; i < l->n; i++)
		any |= pack_is_damaged(l->at[i]) || __atomic_load_n(&l->at[i]->idx_stale, __ATOMIC_RELAXED);
	packs_let_go(&l);
	return any;
}

/* Scanning the directory ------------------------------------------------------------------------------------------- */

enum { HAS_PACK = 1, HAS_MARKER = 2, IS_OPEN = 4, IS_COLD = 8 };

struct pack_files {
	struct oid_set names; /* marked with the flags above */
	struct pack_path *tmp;
	size_t n_tmp;
	struct pack **opened;
	size_t n_opened;
};

static void flag_name(struct pack_files *files, const struct oid *name, uint8_t flag)
{
	oid_set_add(&files->names, name, NULL)->mark |= flag;
}

static void note_file(void *ctx, const char *name)
{
	struct pack_files *files = ctx;
	struct view v = view_str(name), rest, start = VIEW("pack-");
	struct oid id;

	if (v.len > 4 && v.len < 60 && view_equal(view_from(v, v.len - 4), VIEW(".tmp"))) {
		files->tmp = mem_grow(files->tmp, files->n_tmp + 1, sizeof(files->tmp[0]));
		(void)snprintf(files->tmp[files->n_tmp++].s, PACK_PATH_MAX, PACK_FOLDER "/%s", name);
		return;
	}
	if (!view_starts(v, start) || !oid_of_hex(view_sub(v, start.len, OID_HEX_LEN), &id))
		return;
	rest = view_from(v, start.len + OID_HEX_LEN);
	if (view_equal(rest, VIEW(".pack")))
		flag_name(files, &id, HAS_PACK);
	if (view_equal(rest, VIEW(".cold")))
		flag_name(files, &id, HAS_PACK | IS_COLD);
	if (view_equal(rest, VIEW(".idx")) || view_equal(rest, VIEW(".promisor")) || view_equal(rest, VIEW(".owners")))
		flag_name(files, &id, 0);
	if (view_equal(rest, VIEW(".leaving")))
		flag_name(files, &id, HAS_MARKER);
}

/* False: it is a pack, and cannot be opened. */
static bool open_found(struct disk *d, struct pack_files *files, const struct oid_slot *found)
{
	struct failure why;
	struct pack *pack;
	enum fail result;

	if (!(found->mark & HAS_PACK)) {
		remove_companions(d, &found->id);
		return true;
	}
	result = (found->mark & IS_COLD ? cold_pack_open : pack_open)(d, &found->id, &pack, &why);
	if (result) {
		log_say(LOG_ERROR, "pack-damaged", "error", why.text, NULL);
		if (result == FAIL_REFUSED)
			remove_files(d, &found->id, "pack");
		return result == FAIL_REFUSED;
	}
	if (found->mark & HAS_MARKER)
		pack->gone = pack->cut = pack->len - OID_LEN;
	files->opened[files->n_opened++] = pack;
	return true;
}

static void open_all_found(struct packs *p, struct pack_files *files, struct pack_path *bad)
{
	files->opened = mem_array(files->names.n + 1, sizeof(struct pack *));
	for (size_t i = 0; i < files->names.room; i++) {
		const struct oid_slot *found = &files->names.slots[i];

		if (found->used && !(found->mark & IS_OPEN) && !open_found(p->disk, files, found))
			*bad = pack_path(&found->id, found->mark & IS_COLD ? "cold" : "pack");
	}
	if (files->n_opened > 0)
		publish_list(p, list_with(p, files->opened, files->n_opened));
	for (size_t i = 0; i < files->n_opened; i++) {
		count_added(p, files->opened[i]);
		pack_unref(files->opened[i]);
	}
	mem_free(files->opened);
}

/* Packs that stayed closed for lack of file descriptors must not pass for damaged. */
static enum fail check_descriptors(struct disk *d, const struct pack_files *files, struct failure *why)
{
	struct disk_file *f;
	struct failure probe;
	enum fail result = d->open(d, "HEAD", DISK_READ, &f, &probe);

	if (!result)
		d->close(d, &f);
	if (result != FAIL_LATER)
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER, "%s; the store keeps its %zu packs open: check the limit of open files",
			 probe.text, files->names.n);
}

/* `bad`: a pack that cannot be opened, or a leftover that cannot be removed. */
static enum fail scan_folder(struct packs *p, struct pack_path *bad, struct failure *why)
{
	struct disk *d = p->disk;
	struct pack_files files = { 0 };
	enum fail result;

	oid_set_init(&files.names, 0);
	result = d->list(d, PACK_FOLDER, note_file, &files, why);
	for (size_t i = 0; i < p->list->n; i++)
		flag_name(&files, &p->list->at[i]->name, IS_OPEN);
	for (size_t i = 0; i < files.n_tmp; i++)
		if (d->remove(d, files.tmp[i].s, NULL))
			*bad = files.tmp[i];
	if (!result)
		open_all_found(p, &files, bad);
	if (!result && bad->s[0])
		result = check_descriptors(d, &files, why);
	mem_free(files.tmp);
	oid_set_finish(&files.names);
	return result;
}

enum fail packs_open(struct packs *p, struct disk *d, uint64_t len_max, struct failure *why)
{
	struct pack_path bad = { "" };

	p->disk = d;
	p->len_max = len_max;
	pthread_mutex_init(&p->lock, NULL);
	p->list = mem_zalloc(sizeof(*p->list));
	p->list->refs = 1;
	p->list->recent = pack_locator_create(NULL, 0);
	p->list->settled = pack_locator_ref(p->list->recent);
	return scan_folder(p, &bad, why);
}

enum fail packs_look_again(struct packs *p, struct failure *why)
{
	struct pack_path bad = { "" };
	enum fail result = scan_folder(p, &bad, why);

	if (!result && bad.s[0])
		result = fail_with(why, FAIL_CORRUPT, "%s is damaged, or cannot be removed", bad.s);
	return result;
}

void packs_close(struct packs *p)
{
	if (!p->list)
		return;
	packs_let_go(&p->list);
	pthread_mutex_destroy(&p->lock);
}
