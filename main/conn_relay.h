/* main/conn_relay.h - copies bytes between a client and the holder that runs its session (conn_pass.h).
 *
 * The relay knows no protocol, so IMAP's compression passes through it.  It reads from one side only when the other
 * has taken what it had.  To end a session it closes its direction to the holder, which finishes the commands that it
 * has, says goodbye in the session's protocol, and closes. */
#ifndef MAIN_CONN_RELAY_H
#define MAIN_CONN_RELAY_H

#include "main/conn_state.h"

/* Replaces the connection's session with a relay, which takes over `call` and starts with the unread input. */
void conn_relay_begin(struct conn *c, struct pass_conn *call);
/* Ends the session in a pause once this laptop has the account, so that the client reconnects to the local copy.  On
 * the user's worker. */
void conn_relay_end_on_arrival(struct conn *c, struct view user);

struct old_login;
/* The same with an old server in the place of the holder.  Also appends the reply to the login. */
void conn_relay_begin_old_server(struct conn *c, struct old_login *login);

#endif
