/* mailbox/run_start.h - where a run begins in an account: its id, and its floor (docs/internals/merge.md, "The floor").
 *
 * A node cannot know that it was rolled back, nor which UIDs and MODSEQs it has assigned since the copy was made.  So
 * every run assigns none below a floor, which grows with the account's age faster than mail arrives.
 *
 * Nothing here blocks. */
#ifndef MAILBOX_RUN_START_H
#define MAILBOX_RUN_START_H

#include "lib/base/view.h"

struct directory;
struct home;
struct home_beginning;
struct objstore;
struct refused;

#define RUN_FLOOR_MAX 2080000000u /* ours: reached after 33 years, and 67 million below 2^31 */

/* All zeros: the change extends the open range of its lane. */
struct run_start {
	uint64_t id;    /* objstore/run.h */
	uint32_t floor; /* the least UID and clock of the change */
	uint32_t born;  /* when the account began, in seconds since 1970; 0: not known */
	bool shortens;  /* all nodes with the account are in step, so the change may shorten its list (runs.h, U5) */
	/* What the change skips (refused.h); lent, and NULL if there is nothing.  No peer learns of it. */
	const struct refused *refused;
	/* If the user was created on several nodes, a peer may have a first state with UIDVALIDITYs of this node's lane
	 * that this node has not seen.  New ones skip so many seconds from now.  No peer learns of this either. */
	uint32_t rival_lead;
};

/* Returns the floor of a run that began `age_ms` after the account. */
uint32_t run_floor(int64_t age_ms);
/* Returns the lane's UID that stands for the floor, a little above it; 0 for 0.  It moves on by single UIDs, whereas
 * the lane's next block would be the same for hours. */
uint32_t run_floor_in_lane(uint32_t floor, uint32_t lane);
/* Returns the least UIDVALIDITY of a mailbox that is created at `time_s`.  The time alone would not do, since a few new
 * mailboxes take an account's UIDVALIDITYs minutes ahead of it. */
int64_t run_floor_uidvalidity(uint32_t floor, int64_t time_s);
/* Returns the least clock of a change to the directory by the run `id`. */
uint64_t directory_floor(uint64_t id);

/* Returns what a change of `lane` to `h` carries.  `user` is NULL if the directory has no record with that key. */
struct run_start run_start_of(struct objstore *s, const struct home *h, struct view key,
			      const struct home_beginning *user, uint32_t lane);
/* The same for the account with that key in `d`. */
struct run_start run_start_in(struct objstore *s, const struct home *h, const struct directory *d, struct view user,
			      uint32_t lane);

#endif
