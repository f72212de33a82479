/* groupware/recall.h - brings events in line with what the account remembers about them (memory.h).
 *
 * One node may have an event while another has deleted it, moved it, or heard of its cancellation.  After their states
 * have merged, the event's version lacks entries that the memory has:
 *
 * (C1) If it was removed here and is in another calendar, a meeting's version goes there, and merges with that one.
 * (C2) Otherwise it goes if it has had only minor edits since (M4), or only requests older than one that has left
 *      nothing; unless its attendee has answered later.
 * (C3) If it stays, or was undeleted, those who were told of its deletion are told that it is back.
 *
 * As in settle.h, nodes that do this at the same time agree.  Calls block. */
#ifndef GROUPWARE_RECALL_H
#define GROUPWARE_RECALL_H

#include "groupware/index.h"

struct recalled {
	struct resource_place place;
	struct recalled *next;
};

/* Lists the versions that the memory may have news about, and marks them as checked.  During the index's turn. */
enum fail recall_find(struct collection *c, struct resource_index *x, struct recalled **out, struct failure *why);
/* Does what is due for them.  Not during the index's turn. */
enum fail recall_apply(struct collection *c, const struct recalled *all, struct failure *why);

#endif
