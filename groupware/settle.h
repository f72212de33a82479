/* groupware/settle.h - replaces rival versions (index.h) by their merge (docs/internals/merge.md, "Calendars and
 * contacts").
 *
 * (S1) A value that loses is mailed to the owner before the version that has it is removed.
 * (S2) The result, its guid and all mail follow from the rivals alone.  So two nodes that settle at once agree. */
#ifndef GROUPWARE_SETTLE_H
#define GROUPWARE_SETTLE_H

#include "groupware/index.h"

/* As index_enter, but settles the collection first, also with the memory (recall.h).  If that fails, it is logged, and
 * the rivals stay. */
enum fail settle_and_enter(struct collection *c, struct resource_index **out, struct failure *why);

/* Versions of one resource. */
struct siblings {
	struct resource_place *at; /* sorted by guid */
	size_t n;
	bool needs_name; /* a newer resource has its name */
	struct siblings *next;
};

/* Returns the versions of the resource that `e` is a version of; or NULL, unless `e` is the newest of them. */
struct siblings *siblings_of(const struct resource_index *x, const struct index_entry *e, struct arena *arena);
/* Reads them, and merges them without storing anything. */
enum fail siblings_merge(struct collection *c, const struct siblings *s, struct arena *arena, struct version *out,
			 struct failure *why);

#endif
