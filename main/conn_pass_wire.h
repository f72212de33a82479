/* main/conn_pass_wire.h - what one node tells another about a session that it passes on (conn_pass.h).
 *
 *     {"listener": "imaps", "session": "s4f2", "login": {"person": …, "by": "password", "hash": …, …}}
 *     {"listener": "submission", "session": "s4f3", "smtp": {"client": …, "logged_in": true, …}} */
#ifndef MAIN_CONN_PASS_WIRE_H
#define MAIN_CONN_PASS_WIRE_H

#include "main/conn_state.h"
#include "replicate/cluster/pass.h"

#define SESSION_SERVICE "session"
#define LAPTOP_SERVICE  "laptop-session" /* the same, but the holder verifies the secret itself */

/* Its strings are borrowed from the request. */
struct passed_session {
	enum listener_kind kind;
	const char *id;            /* in the other node's log */
	struct login *login;       /* verified there; the caller destroys it.  NULL for submission, which has … */
	struct smtp_handover smtp; /* … this */
	bool is_own_login;         /* with `smtp`: conn_login_is_own */
};

/* Returns the fields of the call: from `smtp`, or else from c->login. */
json_t *passed_session_fields(const struct conn *c, const struct smtp_handover *smtp);
/* Lends what the holder needs of c->login to open a sealed account; empty if the session cannot use one. */
struct view passed_session_secret(const struct conn *c);
/* False: the request is malformed. */
bool passed_session_read(const struct pass_request *r, struct view secret, struct passed_session *out);

/* Appends the holder's answer, as a frame. */
void passed_result_put(struct buf *out, enum fail result);
/* An unknown result is FAIL_LATER. */
enum fail passed_result_of(const json_t *answer);

#endif
