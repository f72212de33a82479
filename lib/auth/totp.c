#include "lib/auth/totp.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdlib.h>

#include "lib/base/percent.h"

#include "lib/base/banned.h"

#define ISSUER "Posthorn"

static unsigned sign(const EVP_MD *hash, struct view key, struct view text, uint8_t out[EVP_MAX_MD_SIZE])
{
	unsigned len = 0;

	if (!HMAC(hash, key.at, (int)key.len, text.at, text.len, out, &len))
		abort();
	return len;
}

/* Keys. ------------------------------------------------------------------------------------------------------------ */

void totp_make_seed(struct rng *rng, struct buf *out)
{
	uint8_t octets[TOTP_SEED_LEN / 2];

	rng->fill(rng, octets, sizeof(octets));
	buf_hex(out, view_of(octets, sizeof(octets)));
}

struct totp_key totp_key_of(struct view secret, struct view seed)
{
	uint8_t mac[EVP_MAX_MD_SIZE];
	struct totp_key key;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_puts(&text, "second factor\n");
	buf_put(&text, seed);
	(void)sign(EVP_sha256(), secret, buf_view(&text), mac);
	memcpy(key.at, mac, sizeof(key.at));
	buf_finish(&text);
	return key;
}

void totp_put_fingerprint(const struct totp_key *key, struct buf *out)
{
	uint8_t mac[EVP_MAX_MD_SIZE];

	(void)sign(EVP_sha256(), view_of(key->at, sizeof(key->at)), VIEW("check"), mac);
	buf_hex(out, view_of(mac, 8));
}

/* Codes. ----------------------------------------------------------------------------------------------------------- */

/* RFC 4226 5.3 */
uint32_t totp_code(struct view key, uint64_t step)
{
	uint8_t counter[8], mac[EVP_MAX_MD_SIZE];
	unsigned at;
	uint32_t n = 0;

	for (unsigned i = 0; i < 8; i++)
		counter[i] = (uint8_t)(step >> (56 - 8 * i));
	at = mac[sign(EVP_sha1(), key, view_of(counter, sizeof(counter)), mac) - 1] & 0xf;
	for (unsigned i = 0; i < 4; i++)
		n = n << 8 | mac[at + i];
	return (n & 0x7fffffff) % 1000000;
}

/* Parses "123 456" as 123456.  False unless there are exactly six digits. */
static bool read_code(struct view typed, uint32_t *out)
{
	unsigned digits = 0;

	*out = 0;
	for (size_t i = 0; i < typed.len; i++) {
		if (typed.at[i] == ' ' || typed.at[i] == '\t')
			continue;
		if (!ascii_is_digit(typed.at[i]) || ++digits > TOTP_DIGITS)
			return false;
		*out = *out * 10 + (typed.at[i] - '0');
	}
	return digits == TOTP_DIGITS;
}

bool totp_verify(const struct totp_key *key, struct view typed, int64_t now_s, uint64_t *step)
{
	const uint64_t now = (uint64_t)now_s / TOTP_STEP_S;
	uint32_t code;

	if (!read_code(typed, &code))
		return false;
	for (uint64_t at = now - TOTP_DRIFT; at <= now + TOTP_DRIFT; at++)
		if (totp_code(view_of(key->at, sizeof(key->at)), at) == code) {
			*step = at;
			return true;
		}
	return false;
}

/* Enrolment in an authenticator app. ------------------------------------------------------------------------------- */

void totp_put_key(const struct totp_key *key, struct buf *out)
{
	static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

	_Static_assert(TOTP_KEY_LEN % 5 == 0, "whole groups need no padding");
	for (size_t i = 0; i < sizeof(key->at); i += 5) {
		uint64_t group = 0;

		for (size_t k = 0; k < 5; k++)
			group = group << 8 | key->at[i + k];
		for (unsigned k = 0; k < 8; k++)
			buf_putc(out, (uint8_t)letters[group >> (35 - 5 * k) & 31]);
	}
}

void totp_put_uri(const struct totp_key *key, struct view user, struct buf *out)
{
	buf_puts(out, "otpauth://totp/" ISSUER ":");
	percent_encode(out, user, PERCENT_UNRESERVED "@");
	buf_puts(out, "?secret=");
	totp_put_key(key, out);
	buf_puts(out, "&issuer=" ISSUER);
}
