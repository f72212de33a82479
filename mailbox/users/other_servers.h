/* mailbox/users/other_servers.h - finds the other nodes that keep all of a user's mail. */
#ifndef MAILBOX_USERS_OTHER_SERVERS_H
#define MAILBOX_USERS_OTHER_SERVERS_H

#include "mailbox/nodes.h"

/* Finds the next member besides `me` that is neither thin nor limited and holds the user, or any user if `user` is
 * empty.  *at is 0 at first.  False: there are no more. */
bool other_servers_next(const struct directory *d, const struct node_id *me, struct view user, size_t *at,
			struct directory_node *out);
/* True if there is such a member. */
bool other_servers_exist(const struct directory *d, const struct node_id *me, struct view user);

#endif
