/* lib/oidc/jwks.h - verifies a token's signature with a JSON Web Key Set (RFC 7517), by cjose.  Nothing blocks. */
#ifndef LIB_OIDC_JWKS_H
#define LIB_OIDC_JWKS_H

#include "lib/oidc/jwt.h"

/* Keys and URLs in the token's own header are ignored.  FAIL_NOTFOUND: the set has no suitable key.  FAIL_REFUSED: the
 * signature is wrong. */
enum fail jwks_verify(const json_t *set, const char *issuer, const struct jwt *token, struct failure *why);

#endif
