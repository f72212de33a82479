/* node/http/session_keys.h - the keys of a browser session to a sealed account (node/login/unlock.h), on any node.
 *
 * All else about a session is in the directory and the system account, which every server has.  Its slot is in the
 * user's account, so a server that does not serve the user asks a holder.  It asks only if the password was made for
 * sealed mail or the session has a slot: other users log in while their holders are down.
 *
 * Calls block, and wait as in pass.h. */
#ifndef NODE_HTTP_SESSION_KEYS_H
#define NODE_HTTP_SESSION_KEYS_H

#include "lib/auth/web_session.h"
#include "node/login/login.h"

/* As unlock_is_needed and seal_account_guards_password.  True if no holder answers. */
bool session_keys_are_needed(struct node *n, struct view user);
bool session_keys_need_password(struct node *n, struct view user);

/* Gives a new session the keys that its verified password opens, as unlock_add_session does.  A password without a key
 * succeeds, so that the user can recover the mail.  So does an administrator's if no holder answers. */
enum fail session_keys_add_login(const struct login *l, struct web_session *s, struct arena *arena,
				 struct failure *why);
/* As unlock_add_session and unlock_remove_session. */
enum fail session_keys_add(struct node *n, struct web_session *s, struct seal_keys *keys, struct arena *arena,
			   struct failure *why);
void session_keys_remove(struct node *n, const struct web_session *s);
/* Adds the session's keys to `out`, if they can be opened. */
void session_keys_open(struct node *n, const struct web_session *s, struct seal_keys *out);

/* Starts answering other nodes. */
void session_keys_start(struct node *n);

#endif
