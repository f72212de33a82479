/* node/login/unlock.h - opens a sealed account's keys for a login that has been verified
 * (services/credentials/seal_account.h).
 *
 * Calls block unless noted, and may take the CPU time of a key derivation. */
#ifndef NODE_LOGIN_UNLOCK_H
#define NODE_LOGIN_UNLOCK_H

#include "lib/auth/web_session.h"
#include "node/login/login.h"

/* The keys of one session.  All zeros if its account is not sealed. */
struct unlocked {
	struct seal_keys *keys;
	struct keyring *keyring; /* which holds them open */
	char *user;
};

/* These succeed without keys if the account is not sealed.  FAIL_LOCKED: this login cannot read the mail.  FAIL_LATER:
 * its slot has not reached this node yet, or cannot be read.  `why` is for the user. */
enum fail unlock_login(const struct login *l, struct unlocked *out, struct failure *why);
/* Also FAIL_NOTFOUND: the session is older than the current key, and must log in again. */
enum fail unlock_session(struct node *n, const struct web_session *s, struct unlocked *out, struct failure *why);
/* Does not block. */
void unlocked_finish(struct unlocked *u);

/* Adds a key to a session from the keyring.  False: it is not open on this node.  Does not block. */
bool unlock_adopt(struct node *n, struct view user, const struct seal_key_id *id, struct unlocked *u);
/* True if the account is sealed, or cannot be read. */
bool unlock_is_needed(struct node *n, struct view user);

/* Gives `keys` to a browser session, and s->secret a value in `arena` if it has none.  Does nothing if there are no
 * keys. */
enum fail unlock_add_session(struct node *n, struct web_session *s, const struct seal_keys *keys, struct arena *arena,
			     struct failure *why);
/* Removes the session's slot.  After a failure, it goes when the session would have expired. */
void unlock_remove_session(struct node *n, const struct web_session *s);

#endif
