/* mailbox/refused.h - the numbers that an account's refused changes have used (docs/internals/merge.md, "The floor").
 *
 * A change whose write has failed may be on the disk all the same, and so in a snapshot of it.  Later changes
 * therefore skip its clock, its UIDs and its UIDVALIDITYs.
 *
 * Nothing here blocks. */
#ifndef MAILBOX_REFUSED_H
#define MAILBOX_REFUSED_H

#include "mailbox/mailbox.h"

struct home;

/* All zeros: nothing was refused. */
struct refused {
	uint64_t clock;
	uint32_t uidvalidity;
	struct refused_uid {
		struct guid mailbox;
		uint32_t last;
	} *uids; /* owned */
	unsigned n_uids;
};

/* Adds the numbers of `h`, the state of a refused change.  Only the UIDs of `lane` count. */
void refused_add(struct refused *r, const struct home *h, uint32_t lane);
void refused_finish(struct refused *r);
/* Returns the greatest refused UID of the mailbox, or 0.  `r` may be NULL. */
uint32_t refused_uid(const struct refused *r, const struct guid *mailbox);

#endif
