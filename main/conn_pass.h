/* main/conn_pass.h - hands a session to a holder of its user (docs/internals/placement.md).  Private to main/.
 *
 * The node that the client reached ends TLS and authenticates.  It then calls the service SESSION_SERVICE
 * (replicate/cluster/pass.h), whose fields describe the session (conn_pass_wire.h):
 *
 *     to the holder     one frame: the secret that opens a sealed account, or nothing
 *     from the holder   {"result": CLASS}, once the account is open (conn_take_over.h)
 *     then              the protocol's own bytes, both ways (conn_relay.h)
 *
 * The client gets its reply only after that result, so a login that fails at the holder can be retried. */
#ifndef MAIN_CONN_PASS_H
#define MAIN_CONN_PASS_H

#include "main/conn_state.h"

enum pass_reason {
	PASS_FOR_PLACEMENT, /* this node does not hold the user */
	PASS_FOR_DISK,      /* it cannot store the user's latest changes */
	PASS_FOR_ARRIVAL,   /* it is a laptop that is still fetching the account */
};

/* True if sessions of the user belong on another node.  Never so on a limited node, or on one that has left. */
bool conn_pass_is_needed(struct node *n, struct view user);
/* True if c->login is one that a server can verify again, and none has failed to take it. */
bool conn_pass_suits_arrival(const struct conn *c);
/* Passes on c->login, which has been verified.  If that fails, the session type's `logged_in` is told. */
void conn_pass_login(struct conn *c, enum pass_reason reason);
/* Has the session answer the login, without showing it the commands that the client has sent ahead. */
void conn_pass_confirm_login(struct conn *c);
/* Passes on a submission session, as SMTP_ELSEWHERE promises. */
void conn_pass_submission(struct conn *c, const struct smtp_handover *state);

#endif
