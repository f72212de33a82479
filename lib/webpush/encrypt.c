/* lib/webpush/encrypt.c - encrypts a push message (RFC 8291 3.4), as a single record of RFC 8188 2:
 *
 *     0  16  salt                      21  65  our public key, used once
 *    16   4  record size, big-endian   86   n  AES-128-GCM of the plaintext and the delimiter 2
 *    20   1  65                      86+n  16  tag */
#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/kdf.h>
#include <stdlib.h>

#include "lib/base/base64url.h"
#include "lib/webpush/p256.h"

#include "lib/base/banned.h"

#define SALT_LEN    16u
#define TAG_LEN     16
#define RECORD_SIZE VIEW("\x00\x00\x10\x00") /* 4096 */

struct secrets {
	uint8_t scalar[P256_SCALAR_LEN], shared[32], ikm[32], key[16], nonce[12];
};

static bool decode(struct view text, uint8_t *out, size_t len)
{
	struct buf bytes;
	bool good;

	buf_init(&bytes, SIZE_MAX);
	good = base64url_read(text, &bytes) && bytes.len == len;
	if (good)
		memcpy(out, bytes.at, len);
	buf_finish(&bytes);
	return good;
}

enum fail webpush_keys_read(struct view p256dh, struct view auth, struct webpush_keys *out, struct failure *why)
{
	struct webpush_keys keys;
	EVP_PKEY *key;

	if (!decode(auth, keys.auth, sizeof(keys.auth)))
		return fail_with(why, FAIL_REFUSED, "auth must be %u bytes in base64url", WEBPUSH_AUTH_LEN);
	key = decode(p256dh, keys.point, sizeof(keys.point)) ? p256_public_key(keys.point) : NULL;
	if (!key)
		return fail_with(why, FAIL_REFUSED, "p256dh must be an uncompressed P-256 point in base64url");
	EVP_PKEY_free(key);
	*out = keys;
	return FAIL_NONE;
}

static void agree(struct secrets *s, const uint8_t theirs[WEBPUSH_POINT_LEN], uint8_t ours[WEBPUSH_POINT_LEN])
{
	EVP_PKEY *key = p256_private_key(s->scalar, ours), *peer = p256_public_key(theirs);
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(key, NULL);
	size_t len = sizeof(s->shared);

	if (!peer || !ctx || EVP_PKEY_derive_init(ctx) != 1 || EVP_PKEY_derive_set_peer(ctx, peer) != 1 ||
	    EVP_PKEY_derive(ctx, s->shared, &len) != 1)
		abort();
	EVP_PKEY_CTX_free(ctx);
	EVP_PKEY_free(peer);
	EVP_PKEY_free(key);
}

static void hkdf(struct view salt, const uint8_t key[32], struct view info, uint8_t *out, size_t len)
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, NULL);

	if (!ctx || EVP_PKEY_derive_init(ctx) != 1 || EVP_PKEY_CTX_set_hkdf_md(ctx, EVP_sha256()) != 1 ||
	    EVP_PKEY_CTX_set1_hkdf_salt(ctx, salt.at, (int)salt.len) != 1 ||
	    EVP_PKEY_CTX_set1_hkdf_key(ctx, key, 32) != 1 ||
	    EVP_PKEY_CTX_add1_hkdf_info(ctx, info.at, (int)info.len) != 1 || EVP_PKEY_derive(ctx, out, &len) != 1)
		abort();
	EVP_PKEY_CTX_free(ctx);
}

static void derive(struct secrets *s, const struct webpush_keys *to, struct view ours, struct view salt)
{
	struct buf info;

	buf_init(&info, SIZE_MAX);
	buf_put(&info, VIEW("WebPush: info\0"));
	buf_put(&info, view_of(to->point, sizeof(to->point)));
	buf_put(&info, ours);
	hkdf(view_of(to->auth, sizeof(to->auth)), s->shared, buf_view(&info), s->ikm, sizeof(s->ikm));
	hkdf(salt, s->ikm, VIEW("Content-Encoding: aes128gcm\0"), s->key, sizeof(s->key));
	hkdf(salt, s->ikm, VIEW("Content-Encoding: nonce\0"), s->nonce, sizeof(s->nonce));
	buf_finish(&info);
}

static void put_record(const struct secrets *s, struct view plaintext, struct buf *out)
{
	uint8_t record[WEBPUSH_PLAINTEXT_MAX + 1 + TAG_LEN];
	EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
	int len = (int)plaintext.len + 1, rest;

	memcpy(record, plaintext.at, plaintext.len);
	record[plaintext.len] = 2; /* this is the last record */
	if (!ctx || EVP_EncryptInit_ex(ctx, EVP_aes_128_gcm(), NULL, s->key, s->nonce) != 1 ||
	    EVP_EncryptUpdate(ctx, record, &len, record, len) != 1 ||
	    EVP_EncryptFinal_ex(ctx, record + len, &rest) != 1 ||
	    EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_GCM_GET_TAG, TAG_LEN, record + len) != 1)
		abort();
	buf_put(out, view_of(record, (size_t)len + TAG_LEN));
	EVP_CIPHER_CTX_free(ctx);
}

void webpush_encrypt(const struct webpush_keys *to, struct view plaintext, struct rng *rng, struct buf *out)
{
	uint8_t ours[WEBPUSH_POINT_LEN], salt[SALT_LEN];
	struct secrets s;

	assert(plaintext.len > 0 && plaintext.len <= WEBPUSH_PLAINTEXT_MAX);
	rng->fill(rng, s.scalar, sizeof(s.scalar));
	rng->fill(rng, salt, sizeof(salt));
	agree(&s, to->point, ours);
	derive(&s, to, view_of(ours, sizeof(ours)), view_of(salt, sizeof(salt)));
	buf_put(out, view_of(salt, sizeof(salt)));
	buf_put(out, RECORD_SIZE);
	buf_putc(out, sizeof(ours));
	buf_put(out, view_of(ours, sizeof(ours)));
	put_record(&s, plaintext, out);
	OPENSSL_cleanse(&s, sizeof(s));
}
