/* admin/placement/names.h - finds, counts and names users and servers for the placement commands.
 * Nothing here blocks. */
#ifndef ADMIN_PLACEMENT_NAMES_H
#define ADMIN_PLACEMENT_NAMES_H

#include <jansson.h>

#include "mailbox/users/placement.h"

/* Finds a user by the name that was typed.  FAIL_NOTFOUND: there is none. */
enum fail placement_find_user(const struct directory *d, const char *typed, struct directory_user *out,
			      struct failure *why);
/* Returns the number of servers that accept users. */
unsigned placement_count_accepting(const struct directory *d);
/* Returns the number of users that are moving. */
size_t placement_count_moving(const struct directory *d);

/* These return a new array of node names, in alphabetical order: the user's holders, and the targets of its move. */
json_t *placement_holder_names(const struct directory *d, struct view user);
json_t *placement_target_names(const struct directory *d, struct view user);
/* The same for the members in a list. */
json_t *placement_list_names(const struct directory *d, const struct placement_list *l);
/* Appends the names of such an array, with commas. */
void placement_put_names(struct buf *b, const json_t *names);

#endif
