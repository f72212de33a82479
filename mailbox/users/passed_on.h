/* mailbox/users/passed_on.h - tells when an address passed from one person to another.  Meetings and filters name users
 * by address, and lie in accounts, where no change of the directory reaches them (references.h).  So they compare
 * their own time with this one.  Nothing here blocks. */
#ifndef MAILBOX_USERS_PASSED_ON_H
#define MAILBOX_USERS_PASSED_ON_H

#include "mailbox/directory.h"

/* Returns the Unix time before which the address meant another user than those whom it reaches now; 0 if the directory
 * knows of none.  It may have a detail, or be in an alias domain. */
int64_t address_passed_on_at(const struct directory *d, struct view address, struct arena *arena);

#endif
