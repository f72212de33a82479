/* lib/webpush/webpush.h - the cryptography of Web Push: message encryption (RFC 8291) and VAPID (RFC 8292).
 *
 * Pure computation: nothing here blocks or reads a clock. */
#ifndef LIB_WEBPUSH_WEBPUSH_H
#define LIB_WEBPUSH_WEBPUSH_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/base/rng.h"

#define WEBPUSH_POINT_LEN     65u   /* bytes of an uncompressed P-256 point */
#define WEBPUSH_AUTH_LEN      16u   /* bytes; RFC 8291 3.2 */
#define WEBPUSH_PLAINTEXT_MAX 3993u /* bytes; RFC 8291 4 */

/* The keys of a user agent. */
struct webpush_keys {
	uint8_t point[WEBPUSH_POINT_LEN];
	uint8_t auth[WEBPUSH_AUTH_LEN];
};

/* Decodes keys from base64url.  FAIL_REFUSED: one has the wrong length, or the point is not on the curve. */
enum fail webpush_keys_read(struct view p256dh, struct view auth, struct webpush_keys *out, struct failure *why);
/* Appends the body of a push message, in the content coding aes128gcm.  Draws a private key (32 bytes), then a salt
 * (16 bytes), from `rng`. */
void webpush_encrypt(const struct webpush_keys *to, struct view plaintext, struct rng *rng, struct buf *out);

/* A VAPID key is derived from a secret, so nodes that share the secret share the key. */

/* Appends the public key in base64url: the applicationServerKey of RFC 9749 3. */
void vapid_put_public_key(struct view secret, struct buf *out);

struct vapid_claims {
	const char *audience; /* the origin of the push service */
	const char *subject;  /* a contact: "https://…" or "mailto:…" */
	int64_t expires_s;    /* Unix time, at most 24 hours ahead */
};
/* Appends the value of an Authorization header field (RFC 8292 3). */
void vapid_put_authorization(struct view secret, const struct vapid_claims *claims, struct buf *out);

#endif
