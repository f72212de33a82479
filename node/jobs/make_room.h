/* node/jobs/make_room.h - deletes the mail that a user's policy gives up near the quota (mailbox/users/room_policy.h).
 *
 * The user is told first, so that no crash leaves a deletion unannounced.  There is one notice a day for each mailbox
 * that the deletion gets to: more would fill the account that is to be relieved. */
#ifndef NODE_JOBS_MAKE_ROOM_H
#define NODE_JOBS_MAKE_ROOM_H

#include "mailbox/mailbox.h"
#include "node/node_state.h"

/* Sets *out if make_room_run may have work.  Blocks only if the source does. */
enum fail make_room_is_due(const struct directory *d, struct view user, struct home *h, struct source *s, bool *out,
			   struct failure *why);
/* Makes room if that is due, and then replaces *h by the account's new state.  Blocks. */
enum fail make_room_run(struct node *n, const struct directory *d, struct view user, struct home **h, struct source *s,
			struct failure *why);

#endif
