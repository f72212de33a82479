/* mailbox/users/readers.h - tells whether any person gets to see the mail for an address.  Nothing here blocks. */
#ifndef MAILBOX_USERS_READERS_H
#define MAILBOX_USERS_READERS_H

#include "mailbox/directory.h"

/* True if the address is local, and leads neither outside nor to an account that is read.  An account is read if its
 * user or a delegate can log in, or if its absence forwards to an address that is read. */
bool address_is_unread(const struct directory *d, struct view address);

#endif
