/* objstore/oid_list.h - a growing array of ids, empty when zeroed.  One thread. */
#ifndef OBJSTORE_OID_LIST_H
#define OBJSTORE_OID_LIST_H

#include "objstore/oid.h"

struct oid_list {
	struct oid *at;
	size_t n, room;
};

void oid_list_add(struct oid_list *l, const struct oid *id);
/* Frees the array, and leaves the list empty. */
void oid_list_finish(struct oid_list *l);

#endif
