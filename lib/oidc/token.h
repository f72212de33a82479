/* lib/oidc/token.h - validates access tokens (RFC 9068 4) and ID tokens (OpenID Connect Core 3.1.3.7).
 *
 * Calls wait as in provider.h.  FAIL_REFUSED: the token is invalid.  FAIL_LATER: the keys are unavailable, or the token
 * proves that a clock is wrong. */
#ifndef LIB_OIDC_TOKEN_H
#define LIB_OIDC_TOKEN_H

#include "lib/oidc/provider.h"

#define OIDC_CLOCK_SKEW_S 60  /* tolerated between the provider and the node; ours */
#define OIDC_MAX_AGE_S    300 /* of a login at the provider that counts as fresh; ours */

struct oidc_resource {
	const char *const *audiences; /* a token must have one of these */
	unsigned n_audiences;
	const char *scope; /* and this one, unless it is NULL */
};

enum fail oidc_check_access_token(const struct oidc_client *c, const struct oidc_resource *resource,
				  const struct jwt *token, struct failure *why);
enum fail oidc_check_id_token(const struct oidc_client *c, struct view nonce, const struct jwt *token,
			      struct failure *why);
/* True if a valid ID token was issued within OIDC_MAX_AGE_S of its `auth_time`; false without that claim. */
bool oidc_login_is_fresh(const struct oidc_client *c, const json_t *claims);

/* False for Keycloak's types of ID and refresh tokens, and of tokens that need a proof of possession. */
bool oidc_is_bearer_type(const char *type);

#endif
