/* lib/webpush/vapid.c - identifies the cluster to push services (RFC 8292). */
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <stdlib.h>

#include "lib/acme/key.h"
#include "lib/base/base64url.h"
#include "lib/webpush/p256.h"

#include "lib/base/banned.h"

#define PURPOSE VIEW("vapid")

static EVP_PKEY *derive_key(struct view secret, uint8_t point[WEBPUSH_POINT_LEN])
{
	uint8_t scalar[P256_SCALAR_LEN];
	EVP_PKEY *key;

	if (!HMAC(EVP_sha256(), secret.at, (int)secret.len, PURPOSE.at, PURPOSE.len, scalar, NULL))
		abort();
	key = p256_private_key(scalar, point);
	OPENSSL_cleanse(scalar, sizeof(scalar));
	return key;
}

void vapid_put_public_key(struct view secret, struct buf *out)
{
	uint8_t point[WEBPUSH_POINT_LEN];

	EVP_PKEY_free(derive_key(secret, point));
	base64url_put(out, view_of(point, sizeof(point)));
}

void vapid_put_authorization(struct view secret, const struct vapid_claims *claims, struct buf *out)
{
	json_t *json = json_pack("{s:s, s:I, s:s}", "aud", claims->audience, "exp", (json_int_t)claims->expires_s,
				 "sub", claims->subject);
	uint8_t point[WEBPUSH_POINT_LEN];
	EVP_PKEY *key = derive_key(secret, point);

	buf_puts(out, "vapid t=");
	key_put_jwt(out, key, json);
	buf_puts(out, ", k=");
	base64url_put(out, view_of(point, sizeof(point)));
	EVP_PKEY_free(key);
	json_decref(json);
}
