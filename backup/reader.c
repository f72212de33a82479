/* backup/reader.c - reads single objects of a run (reader.h).
 *
 * An object is looked up in the node's store, then in the downloaded packs, then in the lists.  A pack may hold
 * unlisted objects: its list was damaged, or a tree referenced a missing object (plan.h, P2) and was uploaded by every
 * run until it was complete.  So the last resort is to fetch the packs of the run itself, then those without a list. */
#include "backup/reader.h"

#include <git2.h>
#include <unistd.h>

#include "backup/fetch.h"
#include "backup/lists.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define PATH_LEN 4096u
#define REFS_MAX (64u << 20)

enum state {
	NONE, /* not a pack of this generation */
	AWAY,
	HERE,
	DAMAGED,
};

struct reader_pack {
	enum state state;
	bool listed;     /* the pack has a readable list */
	struct oid name; /* in its file names, once downloaded */
};

struct place {
	struct oid id;
	uint32_t pack;
};

struct reader_ref {
	struct view name; /* in refs_text */
	struct oid id;
};

struct backup_reader {
	struct backup *backup;
	const struct catalog *catalog;
	const struct catalog_file *run;
	const struct age_key *secret;
	const char *folder;
	struct buf refs_text;
	struct reader_ref *refs; /* sorted by name */
	size_t n_refs;
	struct reader_pack *packs; /* one for each file of the catalog */
	struct place *places;      /* sorted by id */
	size_t n_places, room;
	struct fetch_progress sum;
	git_odb *odb; /* the downloaded packs */
};

/* The index from objects to packs. --------------------------------------------------------------------------------- */

static void take_list(void *ctx, const struct catalog_file *pack, struct view ids)
{
	struct backup_reader *r = ctx;
	uint32_t at = (uint32_t)(pack - r->catalog->at);

	r->packs[at].listed = true;
	if (r->n_places + ids.len / OID_LEN > r->room) {
		r->room = 2 * r->room + ids.len / OID_LEN;
		r->places = mem_grow(r->places, r->room, sizeof(r->places[0]));
	}
	for (; ids.len >= OID_LEN; ids = view_from(ids, OID_LEN)) {
		struct place *p = &r->places[r->n_places++];

		memcpy(p->id.at, ids.at, OID_LEN);
		p->pack = at;
	}
}

static int by_id(const void *a, const void *b)
{
	return memcmp(((const struct place *)a)->id.at, ((const struct place *)b)->id.at, OID_LEN);
}

/* Returns the index of the first entry whose id is not less than `id`. */
static size_t find_place(const struct backup_reader *r, const struct oid *id)
{
	size_t from = 0, to = r->n_places;

	while (from < to) {
		size_t middle = from + (to - from) / 2;

		if (memcmp(r->places[middle].id.at, id->at, OID_LEN) < 0)
			from = middle + 1;
		else
			to = middle;
	}
	return from;
}

static enum fail read_lists(struct backup_reader *r, struct failure *why)
{
	const struct catalog *c = r->catalog;
	enum fail f;

	for (size_t i = 0; i < c->n; i++)
		if (c->at[i].kind == BACKUP_PACK && catalog_stem_equal(&c->at[i].generation, &r->run->generation))
			r->packs[i].state = AWAY;
	f = r->backup->store ? lists_read(r->backup, c, &r->run->generation, take_list, r, why) : FAIL_NONE;
	if (f == FAIL_NONE && r->n_places > 0)
		qsort(r->places, r->n_places, sizeof(r->places[0]), by_id);
	return f;
}

/* Downloaded packs. ------------------------------------------------------------------------------------------------ */

static void new_odb(struct backup_reader *r)
{
	git_odb_free(r->odb);
	r->odb = NULL;
	if (git_odb_new(&r->odb) < 0)
		abort(); /* out of memory: lib/base/fail.h */
}

static bool open_pack(struct backup_reader *r, const struct oid *name)
{
	git_odb_backend *pack = NULL;
	char path[PATH_LEN];

	(void)snprintf(path, sizeof(path), "%s/pack-%s.idx", r->folder, oid_hex(name).s);
	if (git_odb_backend_one_pack(&pack, path) < 0)
		return false;
	if (git_odb_add_backend(r->odb, pack, 1) < 0)
		abort(); /* out of memory: lib/base/fail.h */
	return true;
}

static void remove_file(const struct backup_reader *r, const struct oid *name, const char *suffix)
{
	char path[PATH_LEN];

	(void)snprintf(path, sizeof(path), "%s/pack-%s.%s", r->folder, oid_hex(name).s, suffix);
	(void)unlink(path);
}

/* Removes all downloaded packs to free space.  Returns false if there were none. */
static bool drop_packs(struct backup_reader *r)
{
	bool any = false;

	new_odb(r);
	for (size_t i = 0; i < r->catalog->n; i++) {
		if (r->packs[i].state != HERE)
			continue;
		remove_file(r, &r->packs[i].name, "idx");
		remove_file(r, &r->packs[i].name, "pack");
		r->packs[i].state = AWAY;
		any = true;
	}
	return any;
}

/* Downloads a pack, or marks it as damaged. */
static enum fail bring(struct backup_reader *r, size_t at, struct failure *why)
{
	const struct catalog_file *file = &r->catalog->at[at];
	struct reader_pack *pack = &r->packs[at];
	enum fail f = fetch_check_free_space(file->len, r->folder, why);

	if (f == FAIL_FULL && drop_packs(r))
		f = fetch_check_free_space(file->len, r->folder, why);
	r->sum.total += file->len;
	if (f == FAIL_NONE)
		f = fetch_pack(r->backup, file, r->secret, r->folder, &r->sum, &pack->name, why);
	if (f == FAIL_NONE && !open_pack(r, &pack->name))
		f = fail_with(why, FAIL_CORRUPT, "%s cannot be opened", file->name);
	if (f == FAIL_NONE)
		pack->state = HERE;
	if (f != FAIL_CORRUPT && f != FAIL_NOTFOUND)
		return f;
	log_say(LOG_WARN, "backup-pack-damaged", "file", file->name, "error", why->text, NULL);
	pack->state = DAMAGED;
	return FAIL_NONE;
}

/* Objects. --------------------------------------------------------------------------------------------------------- */

static enum fail read_here(struct backup_reader *r, const struct oid *id, enum object_type *type, struct buf *out,
			   struct failure *why)
{
	git_odb_object *o = NULL;
	enum fail f = FAIL_NONE;
	git_oid name;

	(void)git_oid_fromraw(&name, id->at);
	if (git_odb_read(&o, r->odb, &name) < 0)
		return fail_with(why, FAIL_NOTFOUND, "the backup has no object %s", oid_hex(id).s);
	if (type)
		*type = (enum object_type)git_odb_object_type(o); /* both enums use git's pack type numbers */
	if (!buf_reserve(out, git_odb_object_size(o)))
		f = fail_with(why, FAIL_REFUSED, "object %s is too long", oid_hex(id).s);
	else
		buf_put(out, view_of(git_odb_object_data(o), git_odb_object_size(o)));
	git_odb_object_free(o);
	return f;
}

static bool is_of_run(const struct backup_reader *r, size_t at)
{
	return catalog_stem_equal(&r->catalog->at[at].run, &r->run->run);
}

static bool is_unlisted(const struct backup_reader *r, size_t at)
{
	return !r->packs[at].listed;
}

/* Downloads the packs that `fits` accepts, newest first, until one has the object. */
static enum fail search_packs(struct backup_reader *r, bool (*fits)(const struct backup_reader *r, size_t at),
			      const struct oid *id, enum object_type *type, struct buf *out, struct failure *why)
{
	enum fail f = FAIL_NOTFOUND;

	for (size_t i = r->catalog->n; f == FAIL_NOTFOUND && i-- > 0;) {
		if (r->packs[i].state != AWAY || !fits(r, i))
			continue;
		f = bring(r, i, why);
		if (f == FAIL_NONE)
			f = read_here(r, id, type, out, why);
	}
	return f;
}

enum fail backup_reader_read(struct backup_reader *r, const struct oid *id, enum object_type *type, struct buf *out,
			     struct failure *why)
{
	const size_t len = out->len;
	enum fail f = r->backup->store ? objstore_read(r->backup->store, id, type, out, why) : FAIL_NOTFOUND;

	if (f == FAIL_NONE || f == FAIL_REFUSED)
		return f;
	out->len = len;
	f = read_here(r, id, type, out, why);
	for (size_t i = find_place(r, id); f == FAIL_NOTFOUND && i < r->n_places; i++) {
		if (!oid_equal(&r->places[i].id, id))
			break;
		if (r->packs[r->places[i].pack].state != AWAY)
			continue;
		f = bring(r, r->places[i].pack, why);
		if (f == FAIL_NONE)
			f = read_here(r, id, type, out, why);
	}
	if (f == FAIL_NOTFOUND)
		f = search_packs(r, is_of_run, id, type, out, why);
	return f == FAIL_NOTFOUND ? search_packs(r, is_unlisted, id, type, out, why) : f;
}

/* Refs. ------------------------------------------------------------------------------------------------------------ */

static int by_name(const void *a, const void *b)
{
	return view_compare(((const struct reader_ref *)a)->name, ((const struct reader_ref *)b)->name);
}

static void index_refs(struct backup_reader *r)
{
	struct view rest = buf_view(&r->refs_text);

	r->refs = mem_array(rest.len / OID_HEX_LEN + 1, sizeof(r->refs[0]));
	while (rest.len > 0) {
		struct view line = view_cut(&rest, '\n');

		if (oid_of_hex(view_cut(&line, ' '), &r->refs[r->n_refs].id))
			r->refs[r->n_refs++].name = line;
	}
	qsort(r->refs, r->n_refs, sizeof(r->refs[0]), by_name);
}

bool backup_reader_ref(const struct backup_reader *r, const char *name, struct oid *out)
{
	const struct reader_ref wanted = { .name = view_str(name) };
	const struct reader_ref *found = bsearch(&wanted, r->refs, r->n_refs, sizeof(wanted), by_name);

	if (found)
		*out = found->id;
	return found != NULL;
}

void backup_reader_each_ref(const struct backup_reader *r, void (*each)(void *ctx, struct view name), void *ctx)
{
	for (size_t i = 0; i < r->n_refs; i++)
		each(ctx, r->refs[i].name);
}

/* Opening and closing. --------------------------------------------------------------------------------------------- */

enum fail backup_reader_open(struct backup *b, const struct catalog *c, const struct catalog_file *run,
			     const struct age_key *secret, const char *folder, struct backup_reader **out,
			     struct failure *why)
{
	struct backup_reader *r = mem_zalloc(sizeof(*r));
	enum fail f;

	(void)git_libgit2_init();
	r->backup = b;
	r->catalog = c;
	r->run = run;
	r->secret = secret;
	r->folder = folder;
	r->packs = mem_array(c->n + 1, sizeof(r->packs[0]));
	buf_init(&r->refs_text, REFS_MAX);
	new_odb(r);
	f = fetch_refs(b, c, run, secret, &r->refs_text, why);
	if (f == FAIL_NONE) {
		index_refs(r);
		f = read_lists(r, why);
	}
	if (f == FAIL_NONE)
		*out = r;
	else
		backup_reader_close(&r);
	return f;
}

void backup_reader_close(struct backup_reader **at)
{
	struct backup_reader *r = *at;

	*at = NULL;
	if (!r)
		return;
	git_odb_free(r->odb);
	(void)git_libgit2_shutdown();
	buf_finish(&r->refs_text);
	mem_free(r->refs);
	mem_free(r->packs);
	mem_free(r->places);
	mem_free(r);
}
