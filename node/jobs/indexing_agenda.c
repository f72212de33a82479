#include "node/jobs/indexing_agenda.h"

#include <uthash.h>

#include "lib/base/mem.h"

#include "lib/base/banned.h"

struct agenda_entry {
	UT_hash_handle hh;
	unsigned items; /* never 0 */
	uint8_t name[];
};

void agenda_init(struct indexing_agenda *a)
{
	a->users = NULL;
	pthread_mutex_init(&a->lock, NULL);
}

void agenda_finish(struct indexing_agenda *a)
{
	struct agenda_entry *e = a->users, *next;

	HASH_CLEAR(hh, a->users);
	for (; e; e = next) {
		next = e->hh.next;
		mem_free(e);
	}
	pthread_mutex_destroy(&a->lock);
}

unsigned agenda_change(struct indexing_agenda *a, struct view user, unsigned removed, unsigned added)
{
	struct agenda_entry *e;
	unsigned before;

	pthread_mutex_lock(&a->lock);
	HASH_FIND(hh, a->users, user.at, user.len, e);
	before = e ? e->items : 0;
	if (!e && added) {
		e = mem_zalloc(sizeof(*e) + user.len);
		memcpy(e->name, user.at, user.len);
		HASH_ADD_KEYPTR(hh, a->users, e->name, user.len, e);
	}
	if (e && (e->items = (before & ~removed) | added) == 0) {
		HASH_DEL(a->users, e);
		mem_free(e);
	}
	pthread_mutex_unlock(&a->lock);
	return before;
}

void agenda_hurry(struct indexing_agenda *a, void (*each)(void *ctx, struct view user), void *ctx)
{
	pthread_mutex_lock(&a->lock);
	for (struct agenda_entry *e = a->users; e; e = e->hh.next) {
		if (!(e->items & AGENDA_CHANGED))
			continue;
		e->items |= AGENDA_URGENT;
		each(ctx, view_of(e->name, e->hh.keylen));
	}
	pthread_mutex_unlock(&a->lock);
}
