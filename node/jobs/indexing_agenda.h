/* node/jobs/indexing_agenda.h - what is to be done for each account in its next indexing run.  For indexing.c only.
 * Safe from any thread; nothing here blocks. */
#ifndef NODE_JOBS_INDEXING_AGENDA_H
#define NODE_JOBS_INDEXING_AGENDA_H

#include <pthread.h>

#include "lib/base/view.h"

enum agenda_item {
	AGENDA_URGENT = 1,        /* the run must not be postponed */
	AGENDA_CHANGED = 2,       /* the account has changed since its last run */
	AGENDA_REFILL_NEWEST = 4, /* the summary cache has lost the account's entries */
	AGENDA_REFILL = 8,        /* … and gets the older ones after the newest of all accounts */
};

struct indexing_agenda {
	pthread_mutex_t lock;
	struct agenda_entry *users;
};

void agenda_init(struct indexing_agenda *a);
void agenda_finish(struct indexing_agenda *a);
/* Removes and adds items, and returns those that the user had before. */
unsigned agenda_change(struct indexing_agenda *a, struct view user, unsigned removed, unsigned added);
/* Makes the run of every changed account urgent, and calls each() for it, under the lock. */
void agenda_hurry(struct indexing_agenda *a, void (*each)(void *ctx, struct view user), void *ctx);

#endif
