/* mailbox/users/ldap_link.h - users and aliases that come from LDAP (docs/ldap.md).  Their records (directory.h) have a
 * line
 *
 *     ldap 6a1f…09 uid=ada,ou=people,dc=example,dc=org 9.0
 *
 * with the entry's permanent id in hexadecimal and, for a user, its DN.  Such a user's `password` is a marker,
 * "{LDAP}" and a version, which no password matches.  Like a new hash, a new version ends the user's sessions.
 * Each line of LDAP_LOGIN_KEY has a login name of the user, such as the `uid`.  Nothing here blocks. */
#ifndef MAILBOX_USERS_LDAP_LINK_H
#define MAILBOX_USERS_LDAP_LINK_H

#include "mailbox/directory.h"

#define LDAP_PASSWORD_MARKER "{LDAP}"
#define LDAP_LOGIN_KEY       "each-ldap-login"

struct ldap_link {
	struct view id, dn;
	bool adopts;               /* in an op: also take over a record that is local, or the user of another entry */
	const struct view *logins; /* in an op: the user's login names, as ldap_login_read gives them, each once */
	unsigned n_logins;
};

/* Returns the link of a user or alias, borrowed from the record.  The id is empty for a local one, and for NULL. */
struct ldap_link ldap_link_of(const struct record *r);
bool record_is_from_ldap(const struct record *r);
/* Lends the record with exactly this name, or NULL. */
const struct record *ldap_link_find(const struct directory *d, enum directory_table t, struct view name);

/* Returns a login name in its stored form; empty if it cannot be one. */
struct view ldap_login_read(struct view typed, struct arena *arena);
/* True if the user has exactly the login names of `link`. */
bool ldap_link_has_logins(const struct record *user, const struct ldap_link *link);
/* Finds a user as directory_user_by_address does, or else by a login name that no other user has.  Users whom LDAP has
 * suspended count only if there is no other, because their names may have been given away. */
bool directory_user_by_login(const struct directory *d, struct view typed, struct directory_user *out);

/* Checks that a user's password, or the targets of an alias, may be changed by hand.  `r` may be NULL.
 * FAIL_REFUSED: it comes from LDAP. */
enum fail ldap_link_check_local(const struct record *r, struct failure *why);

/* DIRECTORY_LDAP_USER, which also takes op->password, and DIRECTORY_LDAP_ALIAS (directory_apply.h).  Without op->ldap,
 * the record becomes a local one.  FAIL_EXISTS: the name is taken, and the op does not adopt it. */
struct directory_apply;
enum fail directory_ldap_user(struct directory_apply *a, struct failure *why);
enum fail directory_ldap_alias(struct directory_apply *a, struct failure *why);

#endif
