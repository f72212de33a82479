/* lib/webauthn/webauthn.c - parses and verifies the responses of authenticators (webauthn.h).
 *
 * Authenticator data (6.1), with integers in big-endian order:
 *      0  32  SHA-256 of the relying party ID      With FLAG_CREDENTIAL (6.5.1):
 *     32   1  flags                                37  16  the authenticator's model
 *     33   4  signature counter                    53   2  n
 *                                                  55   n  credential ID
 * The COSE key and extensions may follow.  They are signed, but not read. */
#include "lib/webauthn/webauthn.h"

#include <jansson.h>
#include <libpsl.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <openssl/x509.h>

#include "lib/base/base64url.h"
#include "lib/base/domain.h"
#include "lib/base/json_get.h"
#include "lib/base/text.h"

#include "lib/base/banned.h"

#define FLAGS_AT     32u
#define COUNTER_AT   33u
#define HEAD_LEN     37u
#define ID_LENGTH_AT 53u
#define ID_AT        55u

#define FLAG_PRESENT         0x01u
#define FLAG_VERIFIED        0x04u
#define FLAG_BACKUP_ELIGIBLE 0x08u
#define FLAG_BACKED_UP       0x10u
#define FLAG_CREDENTIAL      0x40u

#define ID_MIN       16u   /* bytes; 4, "Credential ID" */
#define ID_MAX       1023u /* bytes; 7.1 */
#define HANDLE_MAX   64u   /* bytes; 5.4.3 */
#define KEY_MAX      1024u /* bytes; RSA_BITS_MAX needs 550 */
#define RSA_BITS_MIN 2048  /* RFC 8812 2 */
#define RSA_BITS_MAX 4096  /* bounds the cost of a login attempt; ours */

/* Returns an empty view unless `text` is base64url in its one spelling, without blanks or padding. */
static struct view decode(struct view text, struct arena *arena)
{
	struct view decoded = VIEW_NONE;
	struct buf bytes, again;

	buf_init(&bytes, SIZE_MAX);
	buf_init(&again, SIZE_MAX);
	if (base64url_read(text, &bytes))
		base64url_put(&again, buf_view(&bytes));
	if (again.len > 0 && view_equal(buf_view(&again), text))
		decoded = arena_copy(arena, buf_view(&bytes));
	buf_finish(&bytes);
	buf_finish(&again);
	return decoded;
}

static bool is_host_name(struct view host)
{
	return view_is_ascii(host) && domain_is_valid(host) && !domain_is_numeric(host);
}

/* Client data (5.8.1). --------------------------------------------------------------------------------------------- */

/* Returns the host of a secure origin; else an empty view.  The port is ignored, as it is by cookies. */
static struct view host_of(struct view origin)
{
	const struct view scheme = view_cut(&origin, ':');
	struct view rest = view_starts(origin, VIEW("//")) ? view_from(origin, 2) : VIEW_NONE;
	const struct view host = view_cut(&rest, ':');
	const bool is_secure = view_equal(scheme, VIEW("https")) ||
			       (view_equal(scheme, VIEW("http")) && view_equal(host, VIEW("localhost")));
	uint64_t port;

	return is_secure && is_host_name(host) && (!rest.at || view_decimal(rest, UINT16_MAX, &port)) ? host
												      : VIEW_NONE;
}

static enum fail read_client_data(enum webauthn_ceremony ceremony, struct view text, struct arena *arena,
				  struct webauthn_response *out, struct failure *why)
{
	const struct view bare = text_without_bom(text);
	json_t *json = bare.len ? json_loadb((const char *)bare.at, bare.len, JSON_REJECT_DUPLICATES, NULL) : NULL;
	const struct view host = host_of(json_get_text(json, "origin")), challenge = json_get_text(json, "challenge");
	enum fail f = FAIL_NONE;

	if (!view_equal(json_get_text(json, "type"),
			view_str(ceremony == WEBAUTHN_GET ? "webauthn.get" : "webauthn.create")) ||
	    challenge.len == 0) {
		f = fail_with(why, FAIL_REFUSED, "the client data is malformed, or of another ceremony");
	} else if (host.len == 0) {
		f = fail_with(why, FAIL_REFUSED, "the origin is not HTTPS with a host name");
	} else if (json_is_true(json_object_get(json, "crossOrigin")) || json_object_get(json, "topOrigin")) {
		f = fail_with(why, FAIL_REFUSED, "the page was embedded in another site");
	} else {
		out->host = arena_copy(arena, host);
		out->challenge = arena_copy(arena, challenge);
	}
	json_decref(json);
	return f;
}

/* Authenticator data. ---------------------------------------------------------------------------------------------- */

static uint32_t big_endian(struct view bytes)
{
	uint32_t n = 0;

	for (size_t i = 0; i < bytes.len; i++)
		n = n << 8 | bytes.at[i];
	return n;
}

static enum fail read_credential_id(struct view data, struct arena *arena, struct view *out, struct failure *why)
{
	const size_t len = big_endian(view_sub(data, ID_LENGTH_AT, 2));
	struct buf text;

	if (!(data.at[FLAGS_AT] & FLAG_CREDENTIAL) || len < ID_MIN || len > ID_MAX || data.len < ID_AT + len)
		return fail_with(why, FAIL_REFUSED, "the authenticator data has no valid credential ID");
	buf_init(&text, SIZE_MAX);
	base64url_put(&text, view_sub(data, ID_AT, len));
	*out = arena_copy(arena, buf_view(&text));
	buf_finish(&text);
	return FAIL_NONE;
}

static enum fail read_head(struct view data, struct webauthn_response *out, struct failure *why)
{
	unsigned flags;

	if (data.len < HEAD_LEN)
		return fail_with(why, FAIL_REFUSED, "the authenticator data is malformed");
	flags = data.at[FLAGS_AT];
	if (!(flags & FLAG_PRESENT))
		return fail_with(why, FAIL_REFUSED, "the user was not present");
	if ((flags & FLAG_BACKED_UP) && !(flags & FLAG_BACKUP_ELIGIBLE))
		return fail_with(why, FAIL_REFUSED, "the backup flags contradict each other");
	out->is_verified = flags & FLAG_VERIFIED;
	out->is_synced = flags & FLAG_BACKUP_ELIGIBLE;
	out->counter = big_endian(view_sub(data, COUNTER_AT, 4));
	return FAIL_NONE;
}

enum fail webauthn_read(enum webauthn_ceremony ceremony, struct view client_data, struct view authenticator_data,
			struct arena *arena, struct webauthn_response *out, struct failure *why)
{
	const struct view client = decode(client_data, arena), data = decode(authenticator_data, arena);
	struct webauthn_response r = { 0 };
	enum fail f = read_client_data(ceremony, client, arena, &r, why);
	uint8_t *signed_data;

	if (f == FAIL_NONE)
		f = read_head(data, &r, why);
	if (f == FAIL_NONE && ceremony == WEBAUTHN_CREATE)
		f = read_credential_id(data, arena, &r.credential_id, why);
	if (f != FAIL_NONE)
		return f;
	signed_data = arena_alloc(arena, data.len + SHA256_DIGEST_LENGTH);
	memcpy(signed_data, data.at, data.len);
	(void)SHA256(client.at, client.len, signed_data + data.len);
	r.signed_data = view_of(signed_data, data.len + SHA256_DIGEST_LENGTH);
	*out = r;
	return FAIL_NONE;
}

bool webauthn_is_for(const struct webauthn_response *r, struct view rp_id)
{
	uint8_t hash[SHA256_DIGEST_LENGTH];

	return view_starts(r->signed_data, view_of(SHA256(rp_id.at, rp_id.len, hash), sizeof(hash)));
}

/* Keys and signatures. --------------------------------------------------------------------------------------------- */

static bool is_supported(const EVP_PKEY *key)
{
	char curve[32];

	if (EVP_PKEY_is_a(key, "RSA"))
		return EVP_PKEY_get_bits(key) >= RSA_BITS_MIN && EVP_PKEY_get_bits(key) <= RSA_BITS_MAX;
	if (EVP_PKEY_is_a(key, "EC"))
		return EVP_PKEY_get_group_name(key, curve, sizeof(curve), NULL) == 1 &&
		       strcmp(curve, SN_X9_62_prime256v1) == 0;
	return EVP_PKEY_is_a(key, "ED25519");
}

/* NULL: the key is malformed or unsupported. */
static EVP_PKEY *read_key(struct view der)
{
	const uint8_t *end = der.at;
	EVP_PKEY *key = der.len > 0 && der.len <= KEY_MAX ? d2i_PUBKEY(NULL, &end, (long)der.len) : NULL;

	if (key && end == der.at + der.len && is_supported(key))
		return key;
	EVP_PKEY_free(key);
	return NULL;
}

bool webauthn_key_is_valid(struct view key)
{
	struct arena arena;
	EVP_PKEY *parsed;
	bool is_valid;

	arena_init(&arena);
	parsed = read_key(decode(key, &arena));
	is_valid = parsed != NULL;
	EVP_PKEY_free(parsed);
	ERR_clear_error();
	arena_finish(&arena);
	return is_valid;
}

bool webauthn_is_signed(const struct webauthn_response *r, struct view key, struct view signature)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	struct arena arena;
	struct view bytes;
	EVP_PKEY *parsed;
	bool is_signed;

	arena_init(&arena);
	parsed = read_key(decode(key, &arena));
	bytes = decode(signature, &arena);
	is_signed = ctx && parsed && bytes.len > 0 &&
		    EVP_DigestVerifyInit(ctx, NULL, EVP_PKEY_is_a(parsed, "ED25519") ? NULL : EVP_sha256(), NULL,
					 parsed) == 1 &&
		    EVP_DigestVerify(ctx, bytes.at, bytes.len, r->signed_data.at, r->signed_data.len) == 1;
	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(parsed);
	ERR_clear_error();
	arena_finish(&arena);
	return is_signed;
}

/* Names. ----------------------------------------------------------------------------------------------------------- */

bool webauthn_handle_is_valid(struct view handle)
{
	struct arena arena;
	size_t len;

	arena_init(&arena);
	len = decode(handle, &arena).len;
	arena_finish(&arena);
	return len > 0 && len <= HANDLE_MAX;
}

struct view webauthn_rp_id(struct view host, struct arena *arena)
{
	const char *domain;
	char *name;

	if (!is_host_name(host))
		return VIEW_NONE;
	name = arena_str(arena, host);
	for (char *c = name; *c; c++)
		*c = (char)ascii_lower((uint8_t)*c);
	domain = psl_registrable_domain(psl_builtin(), name);
	return view_str(domain ? domain : name);
}
