/* mailbox/users/groups.h - tells a group's address from a personal one.
 *
 * An address that leads to several users is a group's.  Its members may send as it (senders.h), but nothing does so on
 * their behalf: no reply, vacation reply or answer to an invitation.  Nothing here blocks. */
#ifndef MAILBOX_USERS_GROUPS_H
#define MAILBOX_USERS_GROUPS_H

#include "mailbox/directory.h"

/* Users count through nested aliases and catch-alls, and while their mail is still on an old server. */
bool directory_is_group(const struct directory *d, struct view address);

#endif
