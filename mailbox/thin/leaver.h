/* mailbox/thin/leaver.h - a *leaver* is a user who has left, and whose laptops may not know that yet
 * (docs/internals/replication.md, "Users who have left").
 *
 * A limited node hands in what it has of a leaver's account, and is sent nothing of it.  What it did there after the
 * departure takes no effect: see (G8) of safeguard.h, and queue/outbound/leaver_mail.h.  Nothing here blocks. */
#ifndef MAILBOX_THIN_LEAVER_H
#define MAILBOX_THIN_LEAVER_H

#include "mailbox/directory.h"

#define LEAVER_TIME_KEY "left-at" /* in the user's record: the first second after the departure, in Unix time */

/* True if the user has left, or was removed and the mail is kept.  A user who was removed with the mail is no leaver:
 * the purge must reach the laptops. */
bool leaver_is(const struct directory *d, struct view user);
/* Returns from when on a leaver's changes take no effect, in Unix time; 0 if that is not known, so none does. */
int64_t leaver_since_s(const struct directory *d, struct view user);

/* Returns how many of a limited node's users are leavers. */
unsigned leaver_count(const struct directory *d, const struct directory_node *node);
/* True if the node is limited, and all its users have left. */
bool leaver_node_is_unused(const struct directory *d, const struct directory_node *node);
/* True if `server` holds all users of that limited node, and so can tell when it has handed everything in. */
bool leaver_node_is_held_by(const struct directory *d, const struct directory_node *node, const struct node_id *server);

#endif
