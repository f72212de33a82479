/* node/jobs/thinning_confirm.h - asks a server whether a thin node may drop an account's bodies (thinning.h). */
#ifndef NODE_JOBS_THINNING_CONFIRM_H
#define NODE_JOBS_THINNING_CONFIRM_H

#include "node/node_state.h"

/* (H1) Asks a server to confirm that it has on disk all bodies that the user's current state names.
 * *commit is that state; the caller unpins it (PIN_REQUEST).  This node may drop its bodies, unless a state that is not
 * confirmed names them too: that of another user, or a later one of this user.  Blocks for a round trip, and at most
 * about 10 s.  FAIL_LATER: no server is linked, or none has all of them yet. */
enum fail thinning_confirm_bodies(struct node *n, struct view user, struct oid *commit, struct failure *why);

#endif
