/* tests/sim/within.h - the four limits of the guarantees (docs/limits.md).  For tests/sim/ only.
 *
 * A check allows an exception only where the events of the run put that very message or UID within a limit, and still
 * demands what the limit leaves:
 *
 * L1  A message or a flag may be lost if a disk that had it was destroyed or rolled back, and no ref on another node
 *     reaches it.  All else stays, and the cluster comes to rest (shown_lost.c, bodies.c).
 * L2  A UID may name a second message if a clone has assigned it, or if a rollback has undone it and the floor has not
 *     passed it.  If both messages reach a merge, both lose that UID.  What was numbered in a lane of which no member
 *     has heard, and is on no disk any more, may be numbered again (shown_lost.c).
 * L3  No run shows a snapshot with memory, or a clock that is set back to before the runs that peers have folded.  Mail
 *     that the node has accepted in either branch may then become deleted mail.  It may be lost only if it is older
 *     than keep_deleted.
 * L4  A message that partitioned nodes have put into a mailbox may come back after an expunge, with the origin of the
 *     other side (shown.c). */
#ifndef TESTS_SIM_WITHIN_H
#define TESTS_SIM_WITHIN_H

#include "state.h"

enum limit { LIMIT_NO_COPY, LIMIT_FORMER_SELF, LIMIT_REUSED_STAMPS, LIMIT_TWO_EXPUNGES };

/* Records that a check has allowed an exception. */
void limits_note(struct sim *sim, enum limit limit);
/* True if one has, so far. */
bool limits_apply(const struct sim *sim, enum limit limit);
/* Prints a line for each limit that the run was within. */
void limits_print(const struct sim *sim);

/* The node starts, from whatever disk. */
void limits_note_start(struct sim_node *n);
/* The node goes on from its image, in a run that began at that time of its clock.  Marks the UIDs that may recur. */
void limits_note_rollback(struct sim_node *n, int64_t run_began_ms);
/* Aborts if the message, of a cluster at rest, has a UID that the merge should have retired. */
void limits_check_retired(struct sim_node *n, const struct box *b, const struct message *m);
/* True if the acknowledged message, which is in no mailbox of the node, has fared as L3 allows. */
bool limits_allow_removal(struct sim_node *n, const struct letter *l);

#endif
