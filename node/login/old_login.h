/* node/login/old_login.h - has a domain's old server verify the login of a user whom it still serves
 * (mailbox/users/gradual_migration.h).
 *
 * The login is queued, delayed and counted like any other (login.h), but its result is not cached: the password may
 * change at the old server at any time.  A successful login adds the user as waiting, and keeps the password's hash, so
 * that the user can send now and log in here after the move. */
#ifndef NODE_LOGIN_OLD_LOGIN_H
#define NODE_LOGIN_OLD_LOGIN_H

#include "lib/net/stream.h"
#include "node/login/login.h"

#define OLD_LOGIN_TIMEOUT_MS 30000  /* Dovecot delays a login by up to 15 s after wrong passwords */
#define OLD_LOGIN_FAILING_MS 600000 /* how long a failure is reported; ours */

/* Sets l->old if the old server is to verify the password that was given with `name`. */
void old_login_prepare(struct login *l, const struct directory *dir, struct view name);
void old_login_destroy(struct old_login **old);

/* Verifies l->password and sets l->fits.  Calls `done` on the worker's thread, perhaps before it returns; with
 * FAIL_LATER if there is no answer. */
void old_login_start(struct login *l, void (*done)(struct login *l, enum fail class));
/* Makes a login that waits for the old server end soon. */
void old_login_cancel(struct old_login *old);

/* Opens `stream` on the connection of a successful login, and appends the reply for the client: in IMAP, from behind
 * the tag. */
void old_login_take_stream(struct old_login *old, stream_callback *on_event, struct stream *stream, struct buf *reply);

/* True if a login that this node has verified must be refused, because the account is not in use here yet, or
 * because only the old server knows the current password.  The console is allowed, and so is sending with other
 * credentials. */
bool old_login_is_required(const struct login *l, const struct directory *dir);
/* Returns why the last login got no answer, if that was lately; otherwise its class is FAIL_NONE. */
struct failure old_login_last_failure(struct node *n);

#endif
