#include "lib/webauthn/challenge.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdlib.h>

#include "lib/base/base64url.h"

#include "lib/base/banned.h"

#define TIME_LEN      8u
#define BODY_LEN      (TIME_LEN + WEBAUTHN_NONCE_LEN)
#define CHALLENGE_LEN (BODY_LEN + SHA256_DIGEST_LENGTH)

/* The label keeps these apart from the secret's other uses.  For each label, `first` has a fixed length. */
static void sign(const char *label, struct view first, struct view second, struct view secret,
		 uint8_t out[SHA256_DIGEST_LENGTH])
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_puts(&text, label);
	buf_put(&text, first);
	buf_put(&text, second);
	if (!HMAC(EVP_sha256(), secret.at, (int)secret.len, text.at, text.len, out, NULL))
		abort();
	buf_finish(&text);
}

static void sign_challenge(const uint8_t *body, struct view purpose, struct view secret,
			   uint8_t out[SHA256_DIGEST_LENGTH])
{
	sign("passkey challenge\n", view_of(body, BODY_LEN), purpose, secret, out);
}

void webauthn_challenge_put(struct buf *out, struct view purpose, struct view secret, int64_t now_ms, struct rng *rng)
{
	uint8_t bytes[CHALLENGE_LEN];

	for (unsigned i = 0; i < TIME_LEN; i++)
		bytes[i] = (uint8_t)((uint64_t)now_ms >> (8 * (TIME_LEN - 1 - i)));
	rng->fill(rng, bytes + TIME_LEN, WEBAUTHN_NONCE_LEN);
	sign_challenge(bytes, purpose, secret, bytes + BODY_LEN);
	base64url_put(out, view_of(bytes, sizeof(bytes)));
}

bool webauthn_challenge_read(struct view text, struct view purpose, struct view secret, struct webauthn_challenge *out)
{
	uint8_t mac[SHA256_DIGEST_LENGTH];
	uint64_t issued_ms = 0;
	struct buf bytes;
	bool is_ours;

	buf_init(&bytes, SIZE_MAX);
	is_ours = base64url_read(text, &bytes) && bytes.len == CHALLENGE_LEN;
	if (is_ours) {
		sign_challenge(bytes.at, purpose, secret, mac);
		is_ours = CRYPTO_memcmp(mac, bytes.at + BODY_LEN, sizeof(mac)) == 0;
	}
	if (is_ours) {
		for (unsigned i = 0; i < TIME_LEN; i++)
			issued_ms = issued_ms << 8 | bytes.at[i];
		out->issued_ms = (int64_t)issued_ms;
		memcpy(out->nonce, bytes.at + TIME_LEN, WEBAUTHN_NONCE_LEN);
	}
	buf_finish(&bytes);
	return is_ours;
}

void webauthn_handle_put(struct buf *out, struct view name, struct view secret)
{
	uint8_t mac[SHA256_DIGEST_LENGTH];

	sign("passkey user\n", VIEW(""), name, secret, mac);
	base64url_put(out, view_of(mac, sizeof(mac)));
}
