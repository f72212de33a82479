/* mailbox/users/full_name.h - a user's name as others see it, which is a line of the user's record:
 *
 *     full-name Ada Lovelace 9.0
 *
 * Nothing here blocks. */
#ifndef MAILBOX_USERS_FULL_NAME_H
#define MAILBOX_USERS_FULL_NAME_H

#include "mailbox/directory.h"

#define FULL_NAME_KEY "full-name"
#define FULL_NAME_MAX 256u /* bytes; ours */

/* Lends the name of the user with this key; empty if there is none. */
struct view directory_full_name(const struct directory *d, struct view user);
/* Makes the op set a typed name, which is trimmed and composed in the arena.  A blank one removes the name. */
enum fail full_name_set(struct directory_op *op, struct view typed, struct arena *arena, struct failure *why);

#endif
