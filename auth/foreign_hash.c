#include "auth/foreign_hash.h"

#include <argon2.h>
#include <crypt.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include "base/limits.h"
#include "base/mem.h"

#include "base/banned.h"

#define CRYPT_DES_LEN 13u /* octets of the oldest kind, which does not say what it is */

static const struct digest {
	struct view name;
	const char *algorithm;
	size_t len;
} digests[] = {
	{ VIEW("{SHA}"), "SHA1", 20 },       { VIEW("{SSHA}"), "SHA1", 20 },     { VIEW("{SHA256}"), "SHA256", 32 },
	{ VIEW("{SSHA256}"), "SHA256", 32 }, { VIEW("{SHA512}"), "SHA512", 64 }, { VIEW("{SSHA512}"), "SHA512", 64 },
};

static const struct digest *find_digest(struct view text)
{
	for (size_t i = 0; i < sizeof(digests) / sizeof(digests[0]); i++)
		if (view_starts_nocase(text, digests[i].name))
			return &digests[i];
	return NULL;
}

/* What is behind a digest is its salt. */
static bool digest_fits(const struct digest *d, struct view text, struct view password)
{
	uint8_t made[EVP_MAX_MD_SIZE];
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	unsigned len = 0;
	struct buf kept;
	bool good;

	buf_init(&kept, HASH_TEXT_MAX);
	good = ctx && buf_unbase64(&kept, view_from(text, d->name.len)) && kept.len >= d->len &&
	       EVP_DigestInit_ex(ctx, EVP_get_digestbyname(d->algorithm), NULL) == 1 &&
	       EVP_DigestUpdate(ctx, password.at, password.len) == 1 &&
	       EVP_DigestUpdate(ctx, kept.at + d->len, kept.len - d->len) == 1 &&
	       EVP_DigestFinal_ex(ctx, made, &len) == 1 && len == d->len && CRYPTO_memcmp(made, kept.at, len) == 0;
	EVP_MD_CTX_free(ctx);
	buf_finish(&kept);
	return good;
}

/* *known: crypt(3) makes such a text. */
static bool crypt_fits(struct view text, struct view password, bool *known)
{
	struct crypt_data *data = mem_zalloc(sizeof(*data));
	char *setting = mem_str(text), *phrase = mem_str(password);
	/* Not crypt_r, which AddressSanitizer replaces by nothing. */
	const char *made = crypt_rn(phrase, setting, data, sizeof(*data));
	bool fits;

	*known = made && strlen(made) == text.len;
	fits = *known && CRYPTO_memcmp(made, text.at, text.len) == 0;
	OPENSSL_cleanse(phrase, password.len);
	OPENSSL_cleanse(data, sizeof(*data));
	mem_free(phrase);
	mem_free(setting);
	mem_free(data);
	return fits;
}

bool foreign_hash_is(struct view text)
{
	return text.len > 0 && !view_starts(text, VIEW("$argon2id$"));
}

bool foreign_hash_fits(struct view text, struct view password)
{
	const struct digest *d = find_digest(text);
	bool known;

	return d ? digest_fits(d, text, password) : crypt_fits(text, password, &known);
}

static bool is_digest(const struct digest *d, struct view text)
{
	struct buf kept;
	bool good;

	buf_init(&kept, HASH_TEXT_MAX);
	good = buf_unbase64(&kept, view_from(text, d->name.len)) && kept.len >= d->len;
	buf_finish(&kept);
	return good;
}

static bool is_argon2id(struct view text)
{
	char *encoded = mem_str(text);
	int code = argon2id_verify(encoded, "", 0);

	mem_free(encoded);
	return code == ARGON2_VERIFY_MISMATCH || code == ARGON2_OK;
}

/* Is it one that can be checked, once the name of its kind is cut off? */
static bool is_known(struct view text, bool is_named)
{
	bool known = false;

	if (view_starts(text, VIEW("$argon2id$")))
		return is_argon2id(text);
	if (view_starts(text, VIEW("$")) || (is_named && text.len == CRYPT_DES_LEN))
		(void)crypt_fits(text, VIEW("x"), &known);
	return known;
}

enum fail foreign_hash_read(struct view typed, struct buf *out, struct failure *why)
{
	struct view text = view_trim(typed), kind = text;
	const struct digest *d = find_digest(text);

	if (!d && view_starts(text, VIEW("{")))
		view_cut(&text, '}');
	if (text.len == 0 || text.len >= HASH_TEXT_MAX ||
	    !(d ? is_digest(d, text) : is_known(text, text.at != kind.at)))
		return fail_with(why, FAIL_REFUSED,
				 "this is no hash of a password that can be checked here; there are those of crypt(3) "
				 "(such as $6$… and $2y$…), {SSHA512}, {SSHA256}, {SSHA} and $argon2id$…");
	buf_put(out, text);
	return FAIL_NONE;
}
