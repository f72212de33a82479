/* mailbox/unreadable.h - lists what an account's newest state names and this node cannot read (presence.h). */
#ifndef MAILBOX_UNREADABLE_H
#define MAILBOX_UNREADABLE_H

#include "mailbox/presence.h"

/* An object that is not here, and the message that needs it. */
struct unreadable {
	struct oid message; /* its identity; the object itself if it belongs to a record, as queued mail does */
	struct oid object;
	struct stamp origin; /* of the change that added the message; zeros for a record */
};

struct unreadable_list {
	struct unreadable *at; /* sorted by message; an object may occur several times */
	size_t n, room;
};

/* Walks all mailboxes, deleted mail and records; an account without a state has nothing to list.  `verifies`: as
 * presence_verify, which reads everything.  Finish `out` in any case.  Blocks.  Fails if a tree cannot be read, or as
 * presence_verify. */
enum fail unreadable_find(struct objstore *s, struct view user, bool verifies, struct unreadable_list *out,
			  struct failure *why);
void unreadable_finish(struct unreadable_list *l);

/* Returns the number of different messages in the list. */
size_t unreadable_count_messages(const struct unreadable_list *l);

#endif
