/* mailbox/past_uids.h - finds in an account's history the UIDs that a client with a given HIGHESTMODSEQ can know
 * (docs/internals/merge.md, "Vanished UIDs").
 *
 * A client may have learned UIDs after it stored its HIGHESTMODSEQ, so those of every later state count too. */
#ifndef MAILBOX_PAST_UIDS_H
#define MAILBOX_PAST_UIDS_H

#include "mailbox/op.h"

#define PAST_UIDS_COMMITS_MAX 1024u /* ours: four times what a collection keeps */

struct past_uids;

/* Prepares a search from the commit `head`, in which the mailbox is `m`, back to the HIGHESTMODSEQ `modseq`. */
struct past_uids *past_uids_create(const struct oid *head, struct mailbox *m, uint64_t modseq);
void past_uids_destroy(struct past_uids **p);

/* Has each UID up to `complete_to` that the mailbox had at `modseq` or later, and that `m` lacks.  Any other UID in the
 * set has existed too, and may still exist. */
struct past_uid_set {
	const struct uid_range *at; /* a set as in uid_ranges.h, lent by the search */
	unsigned n;
	uint32_t complete_to; /* UID_LAST, unless history lacks some of the later states */
};

/* Runs the search.  Blocks only as the source does, and needs no pin.
 * FAIL_AGAIN: call again, and the search continues.  Any other failure: history does not lead to the client's state. */
FAIL_CHECK enum fail past_uids_find(struct past_uids *p, struct source *s, struct past_uid_set *out,
				    struct failure *why);

#endif
