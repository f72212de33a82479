#define OPENSSL_SUPPRESS_DEPRECATED /* only the low-level MD5 API exposes the state that CRAM-MD5 stores */
#include "lib/auth/foreign_schemes.h"

#include <argon2.h>
#include <crypt.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/md5.h>

#include "lib/auth/foreign_hash.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

static enum scheme_result compare(const uint8_t *made, size_t len, struct view kept)
{
	if (kept.len != len)
		return SCHEME_INVALID;
	return CRYPTO_memcmp(made, kept.at, len) == 0 ? SCHEME_MATCH : SCHEME_MISMATCH;
}

/* `decode` converts the stored text to bytes. */
static enum scheme_result compare_text(const uint8_t *made, size_t len, struct view text,
				       bool (*decode)(struct buf *, struct view))
{
	enum scheme_result is;
	struct buf kept;

	buf_init(&kept, HASH_TEXT_MAX);
	is = decode(&kept, text) ? compare(made, len, buf_view(&kept)) : SCHEME_INVALID;
	buf_finish(&kept);
	return is;
}

static bool digest(const EVP_MD *md, struct view one, struct view two, uint8_t out[EVP_MAX_MD_SIZE])
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	bool good = ctx && EVP_DigestInit_ex(ctx, md, NULL) == 1 && EVP_DigestUpdate(ctx, one.at, one.len) == 1 &&
		    EVP_DigestUpdate(ctx, two.at, two.len) == 1 && EVP_DigestFinal_ex(ctx, out, NULL) == 1;

	EVP_MD_CTX_free(ctx);
	return good;
}

enum scheme_result scheme_digest(const EVP_MD *md, struct view text, struct view password)
{
	size_t len = (size_t)EVP_MD_get_size(md);
	enum scheme_result is = SCHEME_INVALID;
	uint8_t made[EVP_MAX_MD_SIZE];
	struct buf kept;

	buf_init(&kept, HASH_TEXT_MAX);
	if (buf_unbase64(&kept, text) && digest(md, password, view_from(buf_view(&kept), len), made))
		is = compare(made, len, view_sub(buf_view(&kept), 0, len));
	buf_finish(&kept);
	return is;
}

enum scheme_result scheme_crypt(const EVP_MD *md, struct view text, struct view password)
{
	struct crypt_data *data = mem_zalloc(sizeof(*data));
	char *setting = mem_str(text), *phrase = mem_str(password);
	/* Not crypt_r, which AddressSanitizer turns into a no-op. */
	const char *made = crypt_rn(phrase, setting, data, sizeof(*data));
	enum scheme_result is = made ? compare((const uint8_t *)made, strlen(made), text) : SCHEME_INVALID;

	(void)md;
	OPENSSL_cleanse(phrase, password.len);
	OPENSSL_cleanse(data, sizeof(*data));
	mem_free(phrase);
	mem_free(setting);
	mem_free(data);
	return is;
}

enum scheme_result scheme_argon2(const EVP_MD *md, struct view text, struct view password)
{
	char *encoded = mem_str(text);
	int code = argon2_verify(encoded, password.at, password.len,
				 view_starts(text, VIEW("$argon2id$")) ? Argon2_id : Argon2_i);

	(void)md;
	mem_free(encoded);
	return code == ARGON2_OK ? SCHEME_MATCH : code == ARGON2_VERIFY_MISMATCH ? SCHEME_MISMATCH : SCHEME_INVALID;
}

/* bcrypt gets the Base64 of the password's digest; in version 2, of its HMAC with the text of the salt as the key. */
enum scheme_result scheme_bcrypt_sha256(const EVP_MD *md, struct view text, struct view password)
{
	struct view cost = view_cut(&text, '$'), salt = view_cut(&text, '$'), kind;
	bool keyed = view_starts(cost, VIEW("v=2,t="));
	enum scheme_result is = SCHEME_INVALID;
	uint8_t made[EVP_MAX_MD_SIZE];
	struct buf bcrypt, phrase;
	uint64_t rounds;

	cost = view_from(cost, keyed ? strlen("v=2,t=") : 0);
	kind = view_cut(&cost, ',');
	cost = view_from(cost, keyed ? strlen("r=") : 0);
	if (!view_starts(kind, VIEW("2")) || !view_decimal(cost, 31, &rounds) || salt.len == 0)
		return SCHEME_INVALID;
	buf_init(&bcrypt, HASH_TEXT_MAX);
	buf_init(&phrase, HASH_TEXT_MAX);
	buf_printf(&bcrypt, "$%.*s$%02u$%.*s%.*s", VIEW_FMT(kind), (unsigned)rounds, VIEW_FMT(salt), VIEW_FMT(text));
	if (keyed ? HMAC(md, salt.at, (int)salt.len, password.at, password.len, made, NULL) != NULL
		  : digest(md, password, VIEW_NONE, made)) {
		buf_base64(&phrase, view_of(made, (size_t)EVP_MD_get_size(md)));
		is = scheme_crypt(NULL, buf_view(&bcrypt), buf_view(&phrase));
		OPENSSL_cleanse(phrase.at, phrase.len);
	}
	OPENSSL_cleanse(made, sizeof(made));
	buf_finish(&phrase);
	buf_finish(&bcrypt);
	return is;
}

static bool derive(const EVP_MD *md, struct view password, struct view salt, struct view rounds,
		   uint8_t out[EVP_MAX_MD_SIZE])
{
	uint64_t n;

	return view_decimal(rounds, INT32_MAX, &n) &&
	       PKCS5_PBKDF2_HMAC((const char *)password.at, (int)password.len, salt.at, (int)salt.len, (int)n, md,
				 EVP_MD_get_size(md), out) == 1;
}

enum scheme_result scheme_pbkdf2(const EVP_MD *md, struct view text, struct view password)
{
	struct view rest = view_from(text, strlen("$1$")), salt = view_cut(&rest, '$'), rounds = view_cut(&rest, '$');
	uint8_t made[EVP_MAX_MD_SIZE];

	if (!view_starts(text, VIEW("$1$")) || !derive(md, password, salt, rounds, made))
		return SCHEME_INVALID;
	return compare_text(made, (size_t)EVP_MD_get_size(md), rest, buf_unhex);
}

enum scheme_result scheme_scram(const EVP_MD *md, struct view text, struct view password)
{
	const struct view name = VIEW("Client Key");
	struct view rounds = view_cut(&text, ','), salt_text = view_cut(&text, ',');
	uint8_t salted[EVP_MAX_MD_SIZE], client[EVP_MAX_MD_SIZE], stored[EVP_MAX_MD_SIZE];
	size_t len = (size_t)EVP_MD_get_size(md);
	enum scheme_result is = SCHEME_INVALID;
	struct buf salt;

	buf_init(&salt, HASH_TEXT_MAX);
	if (buf_unbase64(&salt, salt_text) && derive(md, password, buf_view(&salt), rounds, salted) &&
	    HMAC(md, salted, (int)len, name.at, name.len, client, NULL) &&
	    digest(md, view_of(client, len), VIEW_NONE, stored))
		is = compare_text(stored, len, view_cut(&text, ','), buf_unbase64);
	OPENSSL_cleanse(salted, sizeof(salted));
	OPENSSL_cleanse(client, sizeof(client));
	buf_finish(&salt);
	return is;
}

/* Writes the four state words, little-endian. */
static void put_md5_state(struct view key, uint8_t pad, uint8_t out[MD5_DIGEST_LENGTH])
{
	uint8_t block[MD5_CBLOCK];
	MD5_CTX ctx;

	for (size_t i = 0; i < sizeof(block); i++)
		block[i] = (uint8_t)((i < key.len ? key.at[i] : 0) ^ pad);
	(void)MD5_Init(&ctx);
	MD5_Transform(&ctx, block);
	for (unsigned i = 0; i < MD5_DIGEST_LENGTH; i++) {
		const MD5_LONG words[] = { ctx.A, ctx.B, ctx.C, ctx.D };

		out[i] = (uint8_t)(words[i / 4] >> 8 * (i % 4));
	}
	OPENSSL_cleanse(block, sizeof(block));
}

enum scheme_result scheme_cram_md5(const EVP_MD *md, struct view text, struct view password)
{
	uint8_t shorter[EVP_MAX_MD_SIZE], made[2 * MD5_DIGEST_LENGTH];

	if (password.len > MD5_CBLOCK) { /* RFC 2104 2 */
		if (!digest(md, password, VIEW_NONE, shorter))
			return SCHEME_INVALID;
		password = view_of(shorter, MD5_DIGEST_LENGTH);
	}
	put_md5_state(password, 0x5c, made);
	put_md5_state(password, 0x36, made + MD5_DIGEST_LENGTH);
	return compare_text(made, sizeof(made), text, buf_unhex);
}
