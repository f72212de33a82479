/* main/conn_user.h - attaches a connection to its user's account, for all protocols.  Private to main/conn*.c and
 * main/loop.c.
 *
 * After a login the connection moves to the user's worker, where the account is loaded.  Then the session type's
 * `settled` is called, which ends the login as in conn_login.h. */
#ifndef MAIN_CONN_USER_H
#define MAIN_CONN_USER_H

#include "main/conn_state.h"

/* Implements a session type's `logged_in`. */
void conn_user_logged_in(struct conn *c, enum fail result);
/* Call when the account has been loaded, or has failed to load. */
void conn_user_ready(struct conn *c);
/* Detaches the connection from the account.  Safe to call before a login. */
void conn_user_leave(struct conn *c);

/* Calls the session type's `step`.  If the session reads mail, the worker's source has its keys meanwhile. */
enum session_want conn_user_step(struct conn *c);

/* Gives the session the result of an op.  True: it waits for no other. */
typedef bool conn_op_done(struct conn *c, enum fail class, const struct failure *why);
/* Submits an op to the account.  Calls `done` later, and resumes the session if that returns true. */
void conn_user_submit(struct conn *c, struct op *op, conn_op_done *done);

/* Loads the objects missing from the worker's source, then calls the session type's `warmed` and resumes the
 * session. */
void conn_user_warm(struct conn *c);
/* False if the account is now sealed with a key that the session cannot have: it must log in again. */
bool conn_user_can_read(struct conn *c);

#endif
