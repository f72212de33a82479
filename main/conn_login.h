/* main/conn_login.h - a connection's login, for all protocols.  Private to main/conn*.c and main/loop.c.
 *
 * A login is queued with the others from its address (lib/auth/logins.h), and delayed if some of them have failed.  The
 * password is then verified in a job (argon2), unless it is cached as correct.  Finally the session type's `logged_in`
 * is called, which ends the login with conn_login_end.  The session waits throughout. */
#ifndef MAIN_CONN_LOGIN_H
#define MAIN_CONN_LOGIN_H

#include "lib/auth/sasl_exchange.h"
#include "main/conn_state.h"

/* Returns the backend through which the connection's session begins a login: by password, access token or SCRAM. */
struct sasl_backend conn_login_backend(struct conn *c);

/* Continues with c->login, which another node has verified: calls `logged_in`. */
void conn_login_take_over(struct conn *c);
/* The same for a login from a laptop, which may be stolen: verifies its secret as that of any client. */
void conn_login_verify_passed(struct conn *c);
/* True if this directory has the password and the delegation by which another node has accepted `l`. */
bool conn_login_agrees(const struct login *l, const struct directory *dir);

/* Returns the user's name in the directory, or the name as given if it is unknown.  Valid until conn_login_end. */
struct view conn_login_user(const struct conn *c);
/* Frees the pending login. */
void conn_login_end(struct conn *c);
/* True if the login is still valid: its password or app password is unchanged, so that a change locks out a thief; a
 * delegate (mailbox/users/delegates.h) may still open the account; and a guest is still the same user. */
bool conn_login_is_valid(const struct conn *c, const struct directory *dir);
/* True if the owner logged in with the current password, and that has been given a slot
 * (services/credentials/seal_account.h). */
bool conn_login_is_by_password(const struct conn *c, const struct directory *dir);
/* True if the loaded account shares anything with the guest (mailbox/acl.h).  Otherwise the login fails. */
bool conn_login_shares(struct conn *c, const struct home *home);
/* True if c->person has logged in to their own account, and not as a delegate or guest. */
bool conn_login_is_own(const struct conn *c);
/* Clears the connection's delegate, guest and password hash.  Safe to call without a login. */
void conn_login_forget(struct conn *c);
/* At shutdown, ends a queued or delayed login immediately.  Safe to call without one. */
void conn_login_hurry(struct conn *c);

#endif
