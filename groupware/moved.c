#include "groupware/moved.h"

#include <stdlib.h>

#include "groupware/resource.h"
#include "mailbox/parts.h"

#include "lib/base/banned.h"

#define MOVE_S 60 /* between a client's PUT and its DELETE; ours */

/* A version, whether it is deleted or not. */
struct sighting {
	struct view uid, collection;
	uint64_t first_stamp, newest_stamp;
	int64_t deleted_s; /* INT64_MAX: it is not */
	bool *was_moved;
};

static struct sighting sighting_of(const struct version *v, struct view collection, int64_t deleted_s,
				   struct arena *arena)
{
	return (struct sighting){ arena_copy(arena, v->resource.uid), collection, v->seen.at[0].key,
				  version_newest_stamp(v), deleted_s };
}

static bool succeeds(const struct sighting *later, const struct sighting *s)
{
	if (view_equal(later->collection, s->collection) ||
	    collection_is_calendar(later->collection) != collection_is_calendar(s->collection))
		return false;
	if (later->first_stamp == s->first_stamp)
		return later->newest_stamp > s->newest_stamp;
	return version_stamp_time(later->first_stamp) >= s->deleted_s - MOVE_S &&
	       (later->deleted_s != s->deleted_s ? later->deleted_s > s->deleted_s
						 : later->newest_stamp > s->newest_stamp);
}

static void mark_succeeded(const struct sighting *later, const struct sighting *all, size_t n)
{
	for (size_t i = 0; i < n; i++)
		*all[i].was_moved |= succeeds(later, &all[i]);
}

/* The `n` sightings have one UID. */
static enum fail mark_resource(struct collection *c, const struct sighting *all, size_t n, struct failure *why)
{
	enum fail f = FAIL_NONE;
	struct arena arena;

	for (size_t i = 0; i < n; i++)
		mark_succeeded(&all[i], all, n);
	arena_init(&arena);
	for (; c && (f == FAIL_NONE || f == FAIL_NOTFOUND); c = c->next) {
		struct resource r;
		struct version v;

		f = collection_has_originals(c->name) ? resource_find_uid(c, all->uid, &r, why) : FAIL_NOTFOUND;
		if (f == FAIL_NONE)
			f = resource_read(c, &r, &arena, &v, why);
		if (f == FAIL_NONE)
			mark_succeeded((struct sighting[]){ sighting_of(&v, c->name, INT64_MAX, &arena) }, all, n);
	}
	arena_finish(&arena);
	return f == FAIL_NOTFOUND ? FAIL_NONE : f;
}

static bool read_deleted(struct groupware_account *a, struct deleted_version *d, struct sighting *out)
{
	struct arena arena;
	struct buf bytes;
	struct version v;
	bool is_read;

	arena_init(&arena);
	buf_init(&bytes, VERSION_LEN_MAX);
	is_read = content_read(a->source, &d->stored, &bytes, NULL) == FAIL_NONE &&
		  version_read(buf_view(&bytes), &arena, &v, NULL) == FAIL_NONE && v.resource.uid.len > 0;
	if (is_read) {
		*out = sighting_of(&v, d->collection, d->deleted_s, &a->arena);
		out->was_moved = &d->was_moved;
	}
	buf_finish(&bytes);
	arena_finish(&arena);
	return is_read;
}

static int by_uid(const void *a, const void *b)
{
	return view_compare(((const struct sighting *)a)->uid, ((const struct sighting *)b)->uid);
}

enum fail moved_mark(struct groupware_account *a, struct deleted_version *all, size_t n, struct failure *why)
{
	struct sighting *read = arena_room(&a->arena, (n + 1) * sizeof(read[0]));
	struct collection *collections = NULL;
	size_t n_read = 0;
	enum fail f = collection_list(a, &collections, why);

	for (size_t i = 0; i < n && !a->is_sealed; i++)
		n_read += collection_has_originals(all[i].collection) && read_deleted(a, &all[i], &read[n_read]);
	qsort(read, n_read, sizeof(read[0]), by_uid);
	for (size_t first = 0, end = 0; first < n_read && f == FAIL_NONE; first = end) {
		while (end < n_read && view_equal(read[end].uid, read[first].uid))
			end++;
		f = mark_resource(collections, read + first, end - first, why);
	}
	return f;
}
