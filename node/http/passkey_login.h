/* node/http/passkey_login.h - verifies a passkey at login, alone or after the password (WebAuthn 7.2).
 *
 * Both use the same challenges, so a response that was not enough by itself can be sent again with the password.  Calls
 * may block. */
#ifndef NODE_HTTP_PASSKEY_LOGIN_H
#define NODE_HTTP_PASSKEY_LOGIN_H

#include "lib/webauthn/webauthn.h"
#include "mailbox/users/passkeys.h"
#include "node/http/passkey_site.h"

/* A verified response.  Its views live as long as the call and the directory. */
struct passkey_login {
	const struct record *user;
	struct passkey passkey;
	struct webauthn_response response;
	struct webauthn_challenge challenge;
};

/* Returns the options for navigator.credentials.get(), as JSON.  With `user`, whose password was right, they name that
 * user's passkeys; else they are the same for everybody.  NULL: no passkey can be used at this host. */
json_t *passkey_login_options(struct node *n, struct api_call *call, const struct record *user, struct failure *why);
/* Returns a new array that names the user's passkeys for this relying party. */
json_t *passkey_descriptors(const struct record *user, struct view rp_id);

/* True if the request has an authenticator's response. */
bool passkey_login_is_given(const struct api_call *call);
/* Verifies the response: as a second factor of `user`, or by itself if that is NULL.  FAIL_LATER: the challenge is no
 * longer valid.  FAIL_REFUSED: anything else, which counts as a guess; the log has the cause, and `why` does not. */
enum fail passkey_login_verify(struct node *n, struct api_call *call, const struct directory *dir,
			       const struct record *user, struct passkey_login *out, struct failure *why);
/* True if the passkey may replace the password: the authenticator has verified the user, now and at registration. */
bool passkey_login_is_sufficient(const struct passkey_login *l);
/* Uses up the response.  FAIL_LATER: another request was first. */
enum fail passkey_login_accept(struct node *n, const struct passkey_login *l, struct failure *why);

#endif
