/* mailbox/renumbering.h - finds the messages to which merges have given new UIDs (docs/internals/merge.md, "Clients").
 * Calls block and fail only as the source does; after FAIL_AGAIN, call again with the same arguments. */
#ifndef MAILBOX_RENUMBERING_H
#define MAILBOX_RENUMBERING_H

#include "mailbox/op.h"

struct renumbering {
	struct guid guid;
	uint32_t from, to; /* UIDs; `to` is 0 while the message is pending */
};

/* Messages of one mailbox.  Empty when zeroed. */
struct renumberings {
	struct renumbering *at;
	size_t n, room;
};

void renumberings_add(struct renumberings *r, struct renumbering one);
void renumberings_finish(struct renumberings *r);
void renumberings_sort_by_from(struct renumberings *r);
void renumberings_sort_by_to(struct renumberings *r);
/* Returns the old UID of the message that has `uid` now; `uid` if it is not listed.  `r` is sorted by `to`. */
uint32_t renumberings_old_uid(const struct renumberings *r, uint32_t uid);
/* Adds the new UIDs to a set of ranges, which is replaced by one in `arena`. */
void renumberings_add_new_uids(const struct renumberings *r, struct arena *arena, struct uid_range **uids, unsigned *n);

/* Returns what an op notes of the state in which its UIDs were chosen. */
struct op_view op_view_of(const struct mailbox *m);
/* False if no message can have been renumbered between two states of a mailbox.  Reads nothing. */
bool renumbering_is_possible(struct op_view was, const struct mailbox *is);
/* Replaces `out` with the messages of `was` that have another UID, or none, in the later `is`; sorted by `from`. */
enum fail renumberings_between(struct mailbox *was, struct mailbox *is, struct source *s, struct renumberings *out,
			       struct failure *why);
/* Sets each `to` from the pending messages of `m`, and from those with a UID of at least `first`.  Drops the entries
 * whose guid is not among them, or has two UIDs, and sorts the others by `from`. */
enum fail renumberings_locate(struct renumberings *r, struct mailbox *m, uint32_t first, struct source *s,
			      struct failure *why);

#endif
