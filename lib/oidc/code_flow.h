/* lib/oidc/code_flow.h - the authorization code flow (OpenID Connect Core 3.1) with PKCE (RFC 7636), as a client.
 *
 * The client stores nothing.  The browser holds a random seed in a cookie, and the provider returns the state:
 *
 *     OPTIONS.SALT.MAC
 *
 * The MAC, the nonce and the code verifier are HMACs of OPTIONS.SALT, keyed with the seed.  So only the browser that
 * began a flow can complete it; but it can do so at any node, and run several flows at once.
 *
 * Calls with a client wait and fail as in provider.h. */
#ifndef LIB_OIDC_CODE_FLOW_H
#define LIB_OIDC_CODE_FLOW_H

#include "lib/base/mem.h"
#include "lib/base/rng.h"
#include "lib/oidc/provider.h"

/* The caller sets the first four. */
struct code_flow {
	struct arena *arena; /* holds the views */
	struct view redirect_uri;
	struct view seed;       /* from the cookie; may be empty */
	bool needs_fresh_login; /* sends `max_age`, and checks `auth_time` (Core 3.1.2.1) */
	unsigned options;       /* the caller's own */
	struct view state, nonce, verifier;
};

/* Begins a flow.  Makes a new seed unless there is a valid one. */
void code_flow_begin(struct code_flow *flow, unsigned options, struct rng *rng);
/* Appends the URL to send the browser to.  `must_prompt`: the user is to log in even with a session at the provider. */
enum fail code_flow_put_url(const struct oidc_client *c, const struct code_flow *flow, bool must_prompt,
			    struct buf *out, struct failure *why);

/* Resumes a flow from the query of the callback.  False: this browser has not begun it. */
bool code_flow_resume(struct code_flow *flow, struct view query);
/* Redeems the code in the query.  Returns the claims of the ID token, completed from the UserInfo endpoint if
 * claims_user needs that for `field`.  `secret` is empty for a public client.  FAIL_REFUSED: the code is invalid or
 * used, or comes from another issuer.  FAIL_CONFLICT: the login had to be fresh, and is not. */
enum fail code_flow_redeem(const struct oidc_client *c, const struct code_flow *flow, struct view query,
			   struct view secret, const char *field, json_t **out, struct failure *why);

/* Appends the URL of the provider's logout page (RP-Initiated Logout 2).  FAIL_NOTFOUND: it has none. */
enum fail code_flow_put_logout_url(const struct oidc_client *c, struct buf *out, struct failure *why);

#endif
