#include "lib/acme/key.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <time.h>

#include "lib/base/base64url.h"

#include "lib/base/banned.h"

#define HALF_LEN 32 /* octets of a coordinate, and of half a signature (RFC 7518 3.4, 6.2.1) */

EVP_PKEY *key_make(void)
{
	EVP_PKEY *key = EVP_EC_gen("P-256");

	if (!key)
		abort(); /* out of memory: lib/base/fail.h */
	return key;
}

void key_put_pem(struct buf *out, EVP_PKEY *key)
{
	BIO *bio = BIO_new(BIO_s_mem());
	char *at = NULL;
	long len;

	if (!bio || PEM_write_bio_PKCS8PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL) != 1)
		abort();
	len = BIO_get_mem_data(bio, &at);
	buf_put(out, view_of(at, (size_t)len));
	BIO_free(bio);
}

static BIO *reader_of(struct view pem)
{
	BIO *bio = BIO_new_mem_buf(pem.len ? (const void *)pem.at : "", (int)pem.len);

	if (!bio)
		abort();
	return bio;
}

static void take_coordinate(const EVP_PKEY *key, const char *name, uint8_t out[HALF_LEN])
{
	BIGNUM *n = NULL;

	if (EVP_PKEY_get_bn_param(key, name, &n) != 1 || BN_bn2binpad(n, out, HALF_LEN) != HALF_LEN)
		abort();
	BN_free(n);
}

EVP_PKEY *key_read(struct view pem)
{
	BIO *bio = reader_of(pem);
	/* An empty passphrase: else OpenSSL asks for one at the terminal. */
	EVP_PKEY *key = PEM_read_bio_PrivateKey(bio, NULL, NULL, (void *)"");
	char group[32] = "";

	BIO_free(bio);
	if (key && EVP_PKEY_get_group_name(key, group, sizeof(group), NULL) == 1 &&
	    strcmp(group, SN_X9_62_prime256v1) == 0)
		return key;
	EVP_PKEY_free(key);
	return NULL;
}

static json_t *coordinate(const EVP_PKEY *key, const char *name)
{
	uint8_t octets[HALF_LEN];
	struct buf text;
	json_t *out;

	take_coordinate(key, name, octets);
	buf_init(&text, SIZE_MAX);
	base64url_put(&text, view_of(octets, sizeof(octets)));
	out = json_stringn((const char *)text.at, text.len);
	buf_finish(&text);
	return out;
}

json_t *key_jwk(const EVP_PKEY *key)
{
	return json_pack("{s:s, s:s, s:o, s:o}", "kty", "EC", "crv", "P-256", "x",
			 coordinate(key, OSSL_PKEY_PARAM_EC_PUB_X), "y", coordinate(key, OSSL_PKEY_PARAM_EC_PUB_Y));
}

void key_thumbprint(const EVP_PKEY *key, uint8_t out[ACME_THUMBPRINT_LEN])
{
	json_t *jwk = key_jwk(key);
	char *text = json_dumps(jwk, JSON_COMPACT | JSON_SORT_KEYS); /* as RFC 7638 3 wants it */

	if (!text || EVP_Digest(text, strlen(text), out, NULL, EVP_sha256(), NULL) != 1)
		abort();
	free(text);
	json_decref(jwk);
}

/* OpenSSL returns r and s in DER, with variable length; a JWS concatenates them at fixed length. */
static void sign(EVP_PKEY *key, struct view text, uint8_t out[2 * HALF_LEN])
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	uint8_t der[128];
	const uint8_t *at = der;
	size_t len = sizeof(der);
	ECDSA_SIG *signature;

	if (!ctx || EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key) != 1 ||
	    EVP_DigestSign(ctx, der, &len, text.at, text.len) != 1)
		abort();
	signature = d2i_ECDSA_SIG(NULL, &at, (long)len);
	if (!signature || BN_bn2binpad(ECDSA_SIG_get0_r(signature), out, HALF_LEN) != HALF_LEN ||
	    BN_bn2binpad(ECDSA_SIG_get0_s(signature), out + HALF_LEN, HALF_LEN) != HALF_LEN)
		abort();
	ECDSA_SIG_free(signature);
	EVP_MD_CTX_free(ctx);
}

/* Appends what a JWS signs: header and payload in base64url, with a dot between (RFC 7515 5.1). */
static void put_signing_input(struct buf *out, const json_t *header, struct view payload)
{
	char *head = json_dumps(header, JSON_COMPACT);

	if (!head)
		abort();
	base64url_put(out, view_str(head));
	buf_putc(out, '.');
	base64url_put(out, payload);
	free(head);
}

static void put_flattened(struct buf *out, struct view input, struct view signature)
{
	const struct view header = view_cut(&input, '.');

	buf_puts(out, "{\"protected\":\"");
	buf_put(out, header);
	buf_puts(out, "\",\"payload\":\"");
	buf_put(out, input);
	buf_puts(out, "\",\"signature\":\"");
	base64url_put(out, signature);
	buf_puts(out, "\"}");
}

void key_put_jws(struct buf *out, EVP_PKEY *key, const json_t *header, struct view payload)
{
	uint8_t signature[2 * HALF_LEN];
	struct buf input;

	buf_init(&input, SIZE_MAX);
	put_signing_input(&input, header, payload);
	sign(key, buf_view(&input), signature);
	put_flattened(out, buf_view(&input), view_of(signature, sizeof(signature)));
	buf_finish(&input);
}

void key_put_jwt(struct buf *out, EVP_PKEY *key, const json_t *claims)
{
	json_t *header = json_pack("{s:s, s:s}", "typ", "JWT", "alg", "ES256");
	char *payload = json_dumps(claims, JSON_COMPACT);
	uint8_t signature[2 * HALF_LEN];
	const size_t start = out->len;

	if (!payload)
		abort();
	put_signing_input(out, header, view_str(payload));
	sign(key, view_from(buf_view(out), start), signature);
	buf_putc(out, '.');
	base64url_put(out, view_of(signature, sizeof(signature)));
	free(payload);
	json_decref(header);
}

json_t *key_binding(const EVP_PKEY *key, const char *id, struct view mac_key, const char *url)
{
	json_t *header = json_pack("{s:s, s:s, s:s}", "alg", "HS256", "kid", id, "url", url), *jwk = key_jwk(key), *out;
	char *payload = json_dumps(jwk, JSON_COMPACT);
	uint8_t mac[SHA256_DIGEST_LENGTH];
	struct buf input, jws;

	if (!payload)
		abort();
	buf_init(&input, SIZE_MAX);
	buf_init(&jws, SIZE_MAX);
	put_signing_input(&input, header, view_str(payload));
	if (!HMAC(EVP_sha256(), mac_key.at, (int)mac_key.len, input.at, input.len, mac, NULL))
		abort();
	put_flattened(&jws, buf_view(&input), view_of(mac, sizeof(mac)));
	out = json_loadb((const char *)jws.at, jws.len, 0, NULL);
	buf_finish(&jws);
	buf_finish(&input);
	free(payload);
	json_decref(jwk);
	json_decref(header);
	return out;
}

/* The subject stays empty: the alternative name is what counts (RFC 8555 7.4). */
static bool name_request(X509_REQ *request, const char *const *all_names, unsigned n)
{
	STACK_OF(X509_EXTENSION) *all = sk_X509_EXTENSION_new_null();
	X509_EXTENSION *names;
	struct buf value;
	bool good;

	buf_init(&value, SIZE_MAX);
	for (unsigned i = 0; i < n; i++)
		buf_printf(&value, "%sDNS:%s", i > 0 ? "," : "", all_names[i]);
	buf_putc(&value, '\0');
	names = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, (const char *)value.at);
	good = all && names && sk_X509_EXTENSION_push(all, names) > 0 && X509_REQ_add_extensions(request, all) == 1;
	sk_X509_EXTENSION_free(all);
	X509_EXTENSION_free(names);
	buf_finish(&value);
	return good;
}

bool key_put_csr(struct buf *out, EVP_PKEY *key, const char *const *names, unsigned n)
{
	X509_REQ *request = X509_REQ_new();
	uint8_t *der = NULL;
	int len = 0;

	if (request && X509_REQ_set_version(request, X509_REQ_VERSION_1) == 1 &&
	    X509_REQ_set_pubkey(request, key) == 1 && name_request(request, names, n) &&
	    X509_REQ_sign(request, key, EVP_sha256()) > 0)
		len = i2d_X509_REQ(request, &der);
	if (len > 0)
		buf_put(out, view_of(der, (size_t)len));
	OPENSSL_free(der);
	X509_REQ_free(request);
	return len > 0;
}

static X509 *first_certificate(struct view pem)
{
	BIO *bio = reader_of(pem);
	X509 *x = PEM_read_bio_X509(bio, NULL, NULL, NULL);

	BIO_free(bio);
	return x;
}

bool key_matches_certificate(EVP_PKEY *key, struct view pem)
{
	X509 *x = first_certificate(pem);
	bool fits = x && X509_check_private_key(x, key) == 1;

	X509_free(x);
	return fits;
}

bool acme_names(struct view pem, const char *name)
{
	X509 *x = first_certificate(pem);
	bool names = x && X509_check_host(x, name, 0, 0, NULL) == 1;

	X509_free(x);
	return names;
}

/* As in DER: a zero byte precedes a number whose top bit is set. */
static void put_serial(struct buf *out, const X509 *x)
{
	BIGNUM *serial = ASN1_INTEGER_to_BN(X509_get0_serialNumber(x), NULL);
	uint8_t octets[64] = { 0 };
	int len = serial ? BN_num_bytes(serial) : 0;

	if (len > 0 && len < (int)sizeof(octets)) {
		(void)BN_bn2bin(serial, octets + 1);
		base64url_put(out,
			      octets[1] & 0x80 ? view_of(octets, (size_t)len + 1) : view_of(octets + 1, (size_t)len));
	}
	BN_free(serial);
}

bool key_put_certificate_id(struct buf *out, struct view pem)
{
	X509 *x = first_certificate(pem);
	const ASN1_OCTET_STRING *giver = x ? X509_get0_authority_key_id(x) : NULL;

	if (giver) {
		base64url_put(out, view_of(ASN1_STRING_get0_data(giver), (size_t)ASN1_STRING_length(giver)));
		buf_putc(out, '.');
		put_serial(out, x);
	}
	X509_free(x);
	return giver != NULL;
}

static int64_t unix_of(const ASN1_TIME *t)
{
	struct tm tm = { 0 };

	return ASN1_TIME_to_tm(t, &tm) == 1 ? (int64_t)timegm(&tm) : 0;
}

static int64_t share_of_lifetime_s(struct view pem, unsigned parts, unsigned whole)
{
	X509 *x = first_certificate(pem);
	int64_t at = 0;

	if (x) {
		int64_t from = unix_of(X509_get0_notBefore(x)), to = unix_of(X509_get0_notAfter(x));

		at = from + (to - from) * parts / whole;
	}
	X509_free(x);
	return at;
}

int64_t acme_renewal_s(struct view pem)
{
	return share_of_lifetime_s(pem, 2, 3);
}

int64_t acme_age_s(struct view pem, unsigned percent)
{
	return share_of_lifetime_s(pem, percent, 100);
}

void acme_make_key(struct buf *out)
{
	EVP_PKEY *key = key_make();

	key_put_pem(out, key);
	EVP_PKEY_free(key);
}

bool acme_is_key(struct view pem)
{
	EVP_PKEY *key = pem.len > 0 ? key_read(pem) : NULL;
	bool is_key = key != NULL;

	EVP_PKEY_free(key);
	return is_key;
}

void acme_put_key_authorization(struct buf *out, struct view token, struct view thumbprint)
{
	buf_put(out, token);
	buf_putc(out, '.');
	base64url_put(out, thumbprint);
}

void acme_digest(struct view token, struct view thumbprint, uint8_t out[ACME_DIGEST_LEN])
{
	struct buf answer;

	buf_init(&answer, SIZE_MAX);
	acme_put_key_authorization(&answer, token, thumbprint);
	if (EVP_Digest(answer.at, answer.len, out, NULL, EVP_sha256(), NULL) != 1)
		abort();
	buf_finish(&answer);
}
