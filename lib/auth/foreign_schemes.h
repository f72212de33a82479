/* lib/auth/foreign_schemes.h - the password schemes of other servers.  Private to foreign_hash.c.
 *
 * Each function takes the hash without its scheme name, unless the name is part of the hash ("$6$…").  The running time
 * depends on the hash's cost parameters, which the caller has checked (hash_cost.h). */
#ifndef LIB_AUTH_FOREIGN_SCHEMES_H
#define LIB_AUTH_FOREIGN_SCHEMES_H

#include <openssl/evp.h>

#include "lib/base/view.h"

enum scheme_result {
	SCHEME_INVALID, /* the text is not a valid hash of this scheme */
	SCHEME_MISMATCH,
	SCHEME_MATCH,
};

/* `md` is the digest to use; schemes with a fixed algorithm ignore it. */
typedef enum scheme_result scheme_check(const EVP_MD *md, struct view text, struct view password);

scheme_check scheme_digest;        /* base64(digest(password + salt) + salt) */
scheme_check scheme_crypt;         /* crypt(3) */
scheme_check scheme_argon2;        /* $argon2i$…, $argon2id$… */
scheme_check scheme_bcrypt_sha256; /* v=2,t=2b,r=12$SALT$HASH, or 2b,12$SALT$HASH */
scheme_check scheme_pbkdf2;        /* $1$SALT$ROUNDS$HEX */
scheme_check scheme_scram;         /* ROUNDS,SALT,StoredKey,ServerKey (RFC 5802 3) */
scheme_check scheme_cram_md5;      /* the MD5 states after the outer and the inner pad (RFC 2195 2) */

#endif
