/* mailbox/vanished.h - which UIDs can have vanished from a mailbox since an earlier state (docs/internals/merge.md,
 * "Vanished UIDs").
 *
 * UIDs jump at each restart, by up to millions, so an absent UID has most likely never existed.  Tombstones name what
 * has vanished lately.  These calls find the parts of the UID space for which they do not suffice.  They block and
 * fail only as the source does; after FAIL_AGAIN, call again with the same arguments. */
#ifndef MAILBOX_VANISHED_H
#define MAILBOX_VANISHED_H

#include "mailbox/op.h"

/* Finds the range in which each UID that has vanished since the state `modseq`, an ancestor, has a tombstone.  It is
 * empty if `first` is greater than `last`. */
enum fail vanished_range_with_tombstones(struct mailbox *m, struct source *s, uint64_t modseq, struct uid_range *out,
					 struct failure *why);

/* Finds a UID that is below all those which any node has assigned since the state `modseq`, and as high as possible. */
enum fail vanished_uid_assigned_by(struct mailbox *m, struct source *s, uint64_t modseq, uint32_t *out,
				   struct failure *why);

/* Finds a UID that was assigned after the state `modseq`, like all greater ones, and is as low as possible. */
enum fail vanished_uid_assigned_after(struct mailbox *m, struct source *s, uint64_t modseq, uint32_t *out,
				      struct failure *why);

/* FAIL_NOTFOUND unless the UID is that of a message or of a tombstone. */
enum fail vanished_find_trace(struct mailbox *m, struct source *s, uint32_t uid, struct failure *why);

#endif
