/* lib/oidc/jwt.h - parses signed JSON Web Tokens (RFC 7519).  jwks.h verifies them. */
#ifndef LIB_OIDC_JWT_H
#define LIB_OIDC_JWT_H

#include "lib/oidc/claims.h"

struct jwt_algorithm {
	const char *name, *key_type;
	const char *curve; /* NULL for RSA */
};

struct jwt {
	struct view text; /* borrowed */
	json_t *header, *claims;
	const struct jwt_algorithm *algorithm;
};

/* True if the token looks like a JWT, and not like an opaque token. */
bool jwt_has_form(struct view text);
/* Parses a token; finish `out` even on failure.  FAIL_REFUSED: it is malformed, or not signed with a public-key
 * algorithm. */
enum fail jwt_parse(struct view text, struct jwt *out, struct failure *why);
void jwt_finish(struct jwt *t);

#endif
