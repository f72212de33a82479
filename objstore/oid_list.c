#include "objstore/oid_list.h"

#include "lib/base/mem.h"

#include "lib/base/banned.h"

void oid_list_add(struct oid_list *l, const struct oid *id)
{
	if (l->n == l->room) {
		l->room = l->room ? l->room * 2 : 64;
		l->at = mem_grow(l->at, l->room, sizeof(l->at[0]));
	}
	l->at[l->n++] = *id;
}

void oid_list_finish(struct oid_list *l)
{
	mem_free(l->at);
	*l = (struct oid_list){ 0 };
}
