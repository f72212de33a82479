/* lib/acme/key.h - ACME keys, all ECDSA P-256, and the objects signed with them. Running out of memory ends the
 * process. */
#ifndef LIB_ACME_KEY_H
#define LIB_ACME_KEY_H

#include <jansson.h>
#include <openssl/evp.h>

#include "lib/acme/acme.h"

EVP_PKEY *key_make(void);
void key_put_pem(struct buf *out, EVP_PKEY *key);
/* Parses a PEM key. NULL: it is not a P-256 key. */
EVP_PKEY *key_read(struct view pem);

/* Returns the public key as a JWK (RFC 7517). */
json_t *key_jwk(const EVP_PKEY *key);
void key_thumbprint(const EVP_PKEY *key, uint8_t out[ACME_THUMBPRINT_LEN]);
/* Appends a whole JWS with that header and payload (RFC 7515 7.2.2, ES256). */
void key_put_jws(struct buf *out, EVP_PKEY *key, const json_t *header, struct view payload);
/* Appends a signed JWT with these claims (RFC 7519, ES256). */
void key_put_jwt(struct buf *out, EVP_PKEY *key, const json_t *claims);
/* Returns the JWS that binds `key` to the external account `id`, which is ASCII (RFC 8555 7.3.4, HS256). */
json_t *key_binding(const EVP_PKEY *key, const char *id, struct view mac_key, const char *url);
/* Appends a certificate signing request for these hosts, in DER (RFC 2986). False: a name cannot be encoded. */
bool key_put_csr(struct buf *out, EVP_PKEY *key, const char *const *names, unsigned n);
/* True if the first certificate in `pem` matches `key`. */
bool key_matches_certificate(EVP_PKEY *key, struct view pem);
/* Appends the certificate's ARI identifier (RFC 9773 4.1). False: there is no certificate, or it has no Authority Key
 * Identifier. */
bool key_put_certificate_id(struct buf *out, struct view pem);

#endif
