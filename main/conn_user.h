/* main/conn_user.h - connections that show a user's mail, whatever the protocol is.  For main/conn*.c and main/loop.c
 * alone.
 *
 * After a login such a connection moves to the user's worker, and the user's state is read there.  Then its type is
 * told
 * (`settled`), which ends the login as in conn_login.h. */
#ifndef MAIN_CONN_USER_H
#define MAIN_CONN_USER_H

#include "main/conn_state.h"

/* For `logged_in` of its type. */
void conn_user_logged_in(struct conn *c, enum fail result);
/* The user's state has been read, or cannot be. */
void conn_user_ready(struct conn *c);
/* Harmless before a login. */
void conn_user_leave(struct conn *c);

/* Reads what the worker's source is missing; then its type hears of it (`warmed`), and the session goes on. */
void conn_user_warm(struct conn *c);

#endif
