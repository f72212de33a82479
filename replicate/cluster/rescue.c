/* replicate/cluster/rescue.c - chooses the members to ask for objects, and the objects to ask for when the directory is
 * damaged (rescue.h). */
#include "replicate/cluster/rescue.h"

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "lib/base/progname.h"
#include "objstore/oid_list.h"
#include "replicate/cluster/rescue_connection.h"

#include "lib/base/banned.h"

#define ERROR_SHOWN_MAX 220 /* bytes of a failure's text, so that the advice fits behind it */

struct rescue {
	struct objstore *store;
	const struct identity *me;
	struct addresses members; /* those that have not failed yet; an id of zeros matches any node */
};

struct rescue *rescue_create(struct objstore *store, const struct identity *me, const char *data,
			     const struct directory *d)
{
	struct rescue *r = mem_zalloc(sizeof(*r));

	r->store = store;
	r->me = me;
	addresses_of_members(data, d, identity_id(me), &r->members);
	return r;
}

void rescue_destroy(struct rescue **r)
{
	mem_free(*r);
	*r = NULL;
}

void rescue_add_address(struct rescue *r, const struct host_port *address)
{
	struct addresses *a = &r->members;

	a->n -= a->n == ADDRESSES_MAX;
	memmove(a->at + 1, a->at, a->n++ * sizeof(a->at[0]));
	a->at[0] = (struct address_override){ .address = *address };
}

static bool all_came(const bool *came, unsigned n)
{
	for (unsigned i = 0; i < n; i++)
		if (!came[i])
			return false;
	return true;
}

enum fail rescue_fetch(struct rescue *r, const struct oid *ids, bool *came, unsigned n, struct failure *why)
{
	struct restorer restorer = { .store = r->store };
	struct addresses *a = &r->members;
	enum fail f = FAIL_NONE;

	for (unsigned i = 0; i < a->n && f == FAIL_NONE && !all_came(came, n);) {
		const struct rescue_request order = { r->me, &a->at[i], ids, came, n, &restorer };
		struct failure trouble = { 0 };

		f = rescue_connection_fetch(&order, &trouble, why);
		if (trouble.class == FAIL_NONE) {
			i++;
			continue;
		}
		log_say(LOG_WARN, "rescue-failed", "address", a->at[i].address.text, "error", trouble.text, NULL);
		memmove(a->at + i, a->at + i + 1, (--a->n - i) * sizeof(a->at[0]));
	}
	return f == FAIL_NONE ? restorer_flush(&restorer, why) : f;
}

/* The directory. --------------------------------------------------------------------------------------------------- */

/* Adds what the object references to `below`.  False: it cannot be read. */
static bool read_children(struct objstore *store, const struct oid *id, struct oid_list *below)
{
	enum object_type type;
	struct tree_entry e;
	struct commit commit;
	struct buf bytes;
	struct view rest;
	bool readable, bad = false;

	buf_init(&bytes, TREE_LEN_MAX);
	readable = objstore_read(store, id, &type, &bytes, NULL) == FAIL_NONE;
	rest = buf_view(&bytes);
	if (readable && type == OBJECT_COMMIT && commit_parse(rest, &commit, NULL) == FAIL_NONE)
		oid_list_add(below, &commit.tree);
	while (readable && type == OBJECT_TREE && tree_next(&rest, &e, &bad))
		oid_list_add(below, &e.id);
	buf_finish(&bytes);
	return readable;
}

/* Fetches the unreadable objects of one tree level from the members that have them, and lists the next level. */
static enum fail complete_level(struct rescue *r, const struct oid_list *level, struct oid_list *below,
				unsigned *fetched, struct failure *why)
{
	struct oid_list lost = { 0 };
	bool *came;
	enum fail f;

	for (size_t i = 0; i < level->n; i++)
		if (!read_children(r->store, &level->at[i], below))
			oid_list_add(&lost, &level->at[i]);
	came = mem_array(lost.n + 1, sizeof(came[0]));
	f = rescue_fetch(r, lost.at, came, (unsigned)lost.n, why);
	for (size_t i = 0; i < lost.n && f == FAIL_NONE; i++)
		*fetched += came[i] && read_children(r->store, &lost.at[i], below);
	mem_free(came);
	oid_list_finish(&lost);
	return f;
}

static enum fail complete_directory(struct rescue *r, unsigned *fetched, struct failure *why)
{
	struct oid_list level = { 0 };
	enum fail f = FAIL_NONE;
	struct oid tip;

	if (objstore_ref(r->store, DIRECTORY_REF, &tip))
		oid_list_add(&level, &tip);
	while (level.n > 0 && f == FAIL_NONE) {
		struct oid_list below = { 0 };

		f = complete_level(r, &level, &below, fetched, why);
		oid_list_finish(&level);
		level = below;
	}
	oid_list_finish(&level);
	return f;
}

void rescue_advise(struct failure *why)
{
	struct failure was = *why;

	(void)fail_with(why, was.class, "%.*s; to repair it: %s fsck --repair", ERROR_SHOWN_MAX, was.text, called());
}

enum fail rescue_load_directory(struct objstore *store, const struct identity *me, const char *data,
				struct directory **out, struct failure *why)
{
	enum fail f = directory_load(store, out, why);
	unsigned fetched = 0;
	struct rescue *r;

	if (f == FAIL_NONE)
		return f;
	log_say(LOG_ERROR, "directory-damaged", "error", why->text, NULL);
	r = rescue_create(store, me, data, NULL);
	f = complete_directory(r, &fetched, why);
	rescue_destroy(&r);
	if (fetched > 0)
		(void)!objstore_mend(store, NULL); /* it logs a failure; the good copies can be read either way */
	if (f == FAIL_NONE)
		f = directory_load(store, out, why);
	if (f == FAIL_NONE)
		log_say(LOG_INFO, "directory-repaired", NULL);
	else
		rescue_advise(why);
	return f;
}
