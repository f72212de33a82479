/* mailbox/users/suspension.h - suspended users: they cannot log in, but keep their mail and still receive more.
 *
 * Each party that suspends a user has a line of its own in the user's record (directory.h), so that neither lifts the
 * other's suspension:
 *
 *     each-suspension admin 9.0
 *     each-suspension ldap 12.0
 *
 * Suspending also changes `logged-out` and voids the login link (web_login.h), so browser sessions do not come back
 * when the user is resumed.  The line `left yes` tells a departure from other suspensions; it ends settings that name
 * the user (references.h).  Nothing here blocks. */
#ifndef MAILBOX_USERS_SUSPENSION_H
#define MAILBOX_USERS_SUSPENSION_H

#include "mailbox/directory.h"

#define SUSPENSION_LEFT_KEY "left"

enum suspension_cause { SUSPENSION_BY_ADMIN, SUSPENSION_BY_LDAP };

/* The argument of DIRECTORY_USER_SUSPEND. */
struct suspension {
	enum suspension_cause cause;
	bool is_lifted;
	bool is_departure; /* it may be repeated, also for a user who is suspended */
};

bool user_is_suspended(const struct record *user);
bool user_is_suspended_by(const struct record *user, enum suspension_cause cause);
/* True if the user was suspended by `user leave`. */
bool user_has_left(const struct record *user);
/* Check that mail can be handed to a user, or to the user whom an address names.  FAIL_REFUSED: the user has left. */
enum fail user_check_present(const struct directory *d, const struct record *user, struct failure *why);
enum fail directory_check_present(const struct directory *d, struct view address, struct failure *why);
/* False for a suspended user and for a shared mailbox (shared_mailbox.h), whatever credentials the record has. */
bool user_may_log_in(const struct record *user);
/* The opposite, by the name of the user's record; false if there is none. */
bool directory_refuses_login(const struct directory *d, struct view user);

#endif
