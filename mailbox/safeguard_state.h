/* mailbox/safeguard_state.h - an amendment while it is made.  For mailbox/safeguard*.c only. */
#ifndef MAILBOX_SAFEGUARD_STATE_H
#define MAILBOX_SAFEGUARD_STATE_H

#include "mailbox/holders.h"
#include "mailbox/safeguard.h"
#include "mailbox/table.h"

struct amending {
	const struct safeguard *by;
	struct home *was;
	struct home *next; /* a copy of the peer's state, to be edited */
	struct stamp stamp;
	struct source *source;
	struct change *change;
	struct arena arena;
	struct oid_set purged; /* messages that a purge in `was` lists */
	bool all_purged;
	bool is_trusted; /* only (G6) applies */
	struct safeguard_report report;
};

/* Rules. ----------------------------------------------------------------------------------------------------------- */

/* Returns the edit that puts `m` at its UID. */
struct edit amending_edit(struct amending *a, const struct message *m);
/* Returns the record with this name, or NULL. */
const struct record *amending_find_record(const struct table_records *all, struct view name);
/* (G1) and (G2), or (G6): safeguard_retain.c */
FAIL_CHECK enum fail amending_retain(struct amending *a, struct failure *why);
/* (G4): safeguard_bodies.c */
FAIL_CHECK enum fail amending_drop_unproven(struct amending *a, struct failure *why);
/* (G5): safeguard_seal.c */
FAIL_CHECK enum fail amending_keep_seal(struct amending *a, struct failure *why);

#endif
