/* mailbox/users/grantees.h - whom a grant on a calendar or an address book names (mailbox/acl.h).
 *
 *     bob@example.org         a user, by key
 *     @example.org            all users of a domain
 *     @sales@example.org      all users whom that group's mail reaches
 *
 * The last two are *sets*, and count later members too.  The sign keeps a group apart from a key, which may be any
 * former address.  Like a user, a group does not inherit a grant that is older than itself.  Nothing here blocks. */
#ifndef MAILBOX_USERS_GRANTEES_H
#define MAILBOX_USERS_GRANTEES_H

#include "mailbox/acl.h"
#include "mailbox/directory.h"

/* Returns the grantee for an alias. */
struct acl_person grantee_of_group(const struct record *alias, struct arena *arena);
/* Finds the grantee for a group's address.  False: there is none.  A group's grant can be revoked also when it is down
 * to one member. */
bool grantee_find_group(const struct directory *d, struct view typed, bool is_revoked, struct arena *arena,
			struct acl_person *out);
/* Lends the address or @DOMAIN that a grant names; empty if that user or group is gone. */
struct view grantee_address(const struct directory *d, const struct acl_grant *grant);
/* Returns the members of the group that a grant names; none for another grantee. */
struct directory_targets grantee_members(const struct directory *d, const struct acl_grant *grant, struct arena *arena);
/* True if the grant applies to the user with this key. */
bool grantee_includes(const struct directory *d, const struct acl_grant *grant, struct view key);

#endif
