#include "lib/mailauth/dkim_verify.h"

#include <assert.h>
#include <openssl/decoder.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include "lib/base/buf.h"
#include "lib/base/domain.h"
#include "lib/base/tags.h"
#include "lib/mailauth/canonical.h"
#include "lib/mailauth/dkim.h"
#include "lib/mailauth/dkim_key.h"
#include "lib/mailauth/dkim_steps.h"

#include "lib/base/banned.h"

#define SIGNED_MAX   200u /* names in h=; ours */
#define RSA_BITS_MIN 1024 /* RFC 8301 3.2 */
#define RSA_BITS_MAX 4096
#define BASE64_MAX   4096u
#define TOLERANCE_S  3600 /* allowed clock skew; ours */
#define KEYS_MAX     8u   /* records at one selector that are tried; ours */
#define ED25519_LEN  32u

/* One signature. */
struct signature {
	struct arena *arena;
	struct dkim_check *check;
	struct dkim_result *result; /* that of `check` */

	/* While it is hashed: */
	struct view field; /* as received, with its line ending */
	struct view tags;  /* on one line */
	bool simple_header, simple_body;
	bool is_arc; /* an ARC-Message-Signature: it has no v=, and its i= is no identity */

	/* While its key is checked: */
	const struct dns_source *dns;
};

static enum verdict say(struct signature *s, enum verdict v, const char *why)
{
	s->result->verdict = v;
	s->result->why = why;
	return v;
}

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* Removes the line endings, each of which is followed by whitespace. */
static struct view unfold(struct view text, struct arena *arena)
{
	uint8_t *to = arena_alloc(arena, text.len + 1);
	size_t len = 0;

	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] != '\r' && text.at[i] != '\n')
			to[len++] = text.at[i];
	return view_of(to, len);
}

struct view dkim_field_value(struct view field, struct arena *arena)
{
	return unfold(view_from(field, view_find(field, 0, ':') + 1), arena);
}

static struct view without_blanks(struct view text, struct arena *arena)
{
	uint8_t *to = arena_alloc(arena, text.len + 1);
	size_t len = 0;

	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] != ' ' && text.at[i] != '\t')
			to[len++] = text.at[i];
	return view_of(to, len);
}

static bool is_base64(struct view text, struct arena *arena, struct view *out)
{
	struct buf b;
	bool good;

	buf_init(&b, BASE64_MAX);
	good = text.len > 0 && buf_unbase64(&b, without_blanks(text, arena));
	*out = arena_copy(arena, buf_view(&b));
	buf_finish(&b);
	return good;
}

/* True if the colon-separated list contains `word`, ignoring case. */
static bool lists(struct view words, struct view word)
{
	while (words.len > 0)
		if (view_equal_nocase(view_trim(view_cut(&words, ':')), word))
			return true;
	return false;
}

/* Parses c=, such as "relaxed/simple": header, then body, which defaults to simple. */
static bool read_canonical(struct signature *s)
{
	struct view body = tags_find(s->tags, "c"), header = view_cut(&body, '/');

	if (s->is_arc && tags_count(s->tags, "c") == 0)
		return true; /* relaxed, as in the drafts of ARC and in dkimpy */
	s->simple_header = header.len == 0 || view_equal_nocase(header, VIEW("simple"));
	s->simple_body = body.len == 0 || view_equal_nocase(body, VIEW("simple"));
	return (s->simple_header || view_equal_nocase(header, VIEW("relaxed"))) &&
	       (s->simple_body || view_equal_nocase(body, VIEW("relaxed")));
}

/* RFC 6376 3.5: the identity i= may be in a subdomain of d= */
static bool identity_fits(const struct signature *s)
{
	struct view identity = tags_find(s->tags, "i");

	return identity.len == 0 ||
	       domain_is_within(view_from(identity, view_find(identity, 0, '@') + 1), s->result->domain);
}

static bool is_of_subdomain(const struct signature *s)
{
	struct view identity = tags_find(s->tags, "i");

	return identity.len > 0 &&
	       !view_equal_nocase(view_from(identity, view_find(identity, 0, '@') + 1), s->result->domain);
}

static enum verdict check_times(struct signature *s, int64_t now)
{
	struct view t = tags_find(s->tags, "t"), x = tags_find(s->tags, "x");
	uint64_t from = 0, until = INT64_MAX;

	if ((t.len > 0 && !view_decimal(t, INT64_MAX, &from)) || (x.len > 0 && !view_decimal(x, INT64_MAX, &until)) ||
	    until < from)
		return say(s, VERDICT_NEUTRAL, "invalid signature timestamps");
	if (now - TOLERANCE_S > (int64_t)until)
		return say(s, VERDICT_FAIL, "signature expired");
	return VERDICT_PASS;
}

/* A list that has a tag twice is invalid (RFC 6376 3.2): readers differ in which of the two they take. */
static bool repeats_a_tag(const struct signature *s)
{
	static const char *const known[] = { "v", "a", "b", "bh", "c", "d", "h", "i", "l", "q", "s", "t", "x" };
	bool repeats = false;

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		repeats |= tags_count(s->tags, known[i]) > 1;
	return repeats;
}

/* RFC 6376 3.5: l=, how much of the body is signed */
static bool has_good_length(const struct signature *s)
{
	struct view length = tags_find(s->tags, "l");
	uint64_t n;

	return length.len == 0 || view_decimal(length, UINT64_MAX, &n);
}

static struct view prefix_of(struct view tags, struct arena *arena)
{
	return view_head(without_blanks(tags_find(tags, "b"), arena), DKIM_PREFIX_LEN);
}

/* False: the domain, the selector or the signature is missing. */
static bool read_signer(struct signature *s)
{
	s->result->domain = tags_find(s->tags, "d");
	s->result->selector = tags_find(s->tags, "s");
	s->result->signature = prefix_of(s->tags, s->arena);
	return s->result->domain.len > 0 && s->result->selector.len > 0 && s->result->signature.len > 0;
}

static enum verdict read_algorithm(struct signature *s)
{
	const struct view algorithm = tags_find(s->tags, "a");

	if (view_equal_nocase(algorithm, VIEW("rsa-sha1")))
		return say(s, VERDICT_POLICY, "rsa-sha1 is not accepted"); /* RFC 8301 3.1 */
	if (!view_equal_nocase(algorithm, VIEW("rsa-sha256")) && !view_equal_nocase(algorithm, VIEW("ed25519-sha256")))
		return say(s, VERDICT_NEUTRAL, "unknown algorithm");
	s->check->algorithm = view_equal_nocase(algorithm, VIEW("rsa-sha256")) ? DKIM_RSA : DKIM_ED25519;
	return VERDICT_PASS;
}

/* VERDICT_PASS: the signature is fit to be verified. */
static enum verdict read_signature(struct signature *s, int64_t now)
{
	const struct view query = tags_find(s->tags, "q"), names = tags_find(s->tags, "h");

	s->result->has_length = tags_count(s->tags, "l") > 0;
	if (!read_signer(s) || !(s->is_arc || view_equal(tags_find(s->tags, "v"), VIEW("1"))) ||
	    tags_find(s->tags, "bh").len == 0)
		return say(s, VERDICT_NEUTRAL, "required tag missing");
	if (!lists(names, VIEW("From")))
		return say(s, VERDICT_NEUTRAL, "From is not signed");
	if (repeats_a_tag(s) || !read_canonical(s) || (query.len > 0 && !lists(query, VIEW("dns/txt"))) ||
	    (s->is_arc ? lists(names, VIEW("ARC-Seal")) : !identity_fits(s)) || !has_good_length(s))
		return say(s, VERDICT_NEUTRAL, "malformed signature");
	s->check->is_of_subdomain = !s->is_arc && is_of_subdomain(s);
	return read_algorithm(s) == VERDICT_PASS ? check_times(s, now) : s->result->verdict;
}

/* The key. --------------------------------------------------------------------------------------------------------- */

/* Replaces `der` with the contents of its first element.  False: that has another tag, or is malformed. */
static bool enter_element(struct view *der, uint8_t identifier)
{
	const uint8_t *at = der->at;
	int tag, class;
	long len;

	if (der->len == 0 || der->at[0] != identifier ||
	    (ASN1_get_object(&at, &len, &tag, &class, (long)der->len) & ~V_ASN1_CONSTRUCTED) != 0)
		return false;
	*der = view_of(at, (size_t)len);
	return true;
}

/* Reads an RSA SubjectPublicKeyInfo in its usual encoding (RFC 3279 2.3.1); NULL for anything else.  In OpenSSL 3.0,
 * d2i_PUBKEY takes 40 times as long, which is more than the verification itself. */
static EVP_PKEY *read_usual_rsa_key(struct view der)
{
	const struct view rsa_encryption = VIEW("\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01\x05\x00");

	if (!enter_element(&der, V_ASN1_CONSTRUCTED | V_ASN1_SEQUENCE) || !view_starts(der, rsa_encryption))
		return NULL;
	der = view_from(der, rsa_encryption.len);
	if (!enter_element(&der, V_ASN1_BIT_STRING) || !view_starts(der, VIEW("\0"))) /* no unused bits */
		return NULL;
	der = view_from(der, 1);
	return d2i_PublicKey(EVP_PKEY_RSA, NULL, &der.at, (long)der.len);
}

static EVP_PKEY *read_public(const struct signature *s, struct view octets)
{
	const uint8_t *at = octets.at;
	EVP_PKEY *key;

	if (s->check->algorithm == DKIM_ED25519)
		return octets.len == ED25519_LEN
			       ? EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, octets.at, octets.len)
			       : NULL;
	key = read_usual_rsa_key(octets);
	if (!key)
		key = d2i_PUBKEY(NULL, &at, (long)octets.len);
	at = octets.at;
	if (!key) /* RFC 6376 3.6.1 says RSAPublicKey, but its examples use the other form */
		key = d2i_PublicKey(EVP_PKEY_RSA, NULL, &at, (long)octets.len);
	if (key && EVP_PKEY_get_id(key) != EVP_PKEY_RSA) {
		EVP_PKEY_free(key);
		key = NULL;
	}
	return key;
}

/* VERDICT_PASS: *out is the key. */
static enum verdict read_key(struct signature *s, struct view record, EVP_PKEY **out)
{
	struct view version = tags_find(record, "v"), type = tags_find(record, "k"), hashes = tags_find(record, "h");
	struct view services = tags_find(record, "s"), octets;

	if ((version.len > 0 && !view_equal(version, VIEW("DKIM1"))) ||
	    !view_equal_nocase(type.len > 0 ? type : VIEW("rsa"),
			       s->check->algorithm == DKIM_RSA ? VIEW("rsa") : VIEW("ed25519")) ||
	    (hashes.len > 0 && !lists(hashes, VIEW("sha256")) &&
	     !lists(hashes, VIEW("rsa-sha256"))) || /* opendkim-genkey */
	    (services.len > 0 && !lists(services, VIEW("*")) && !lists(services, VIEW("email")) &&
	     !(s->check->is_of_tls_report && lists(services, VIEW("tlsrpt")))))
		return say(s, VERDICT_PERMERROR, "key does not apply to this signature");
	if (lists(tags_find(record, "t"), VIEW("s")) && s->check->is_of_subdomain)
		return say(s, VERDICT_PERMERROR, "key is not valid for subdomains");
	if (tags_find(record, "p").len == 0)
		return say(s, VERDICT_PERMERROR, "key revoked");
	*out = is_base64(tags_find(record, "p"), s->arena, &octets) ? read_public(s, octets) : NULL;
	if (!*out)
		return say(s, VERDICT_PERMERROR, "malformed key");
	if (s->check->algorithm == DKIM_RSA &&
	    (EVP_PKEY_get_bits(*out) < RSA_BITS_MIN || EVP_PKEY_get_bits(*out) > RSA_BITS_MAX)) {
		EVP_PKEY_free(*out);
		return say(s, VERDICT_POLICY, "unsupported key size");
	}
	return VERDICT_PASS;
}

static void find_records(const struct signature *s, struct dns_answer *out)
{
	struct buf name;

	buf_init(&name, 512);
	buf_put(&name, s->result->selector);
	buf_puts(&name, "._domainkey.");
	buf_put(&name, s->result->domain);
	*out = (struct dns_answer){ .outcome = DNS_NO_NAME };
	if (buf_fits(&name))
		s->dns->ask(s->dns->ctx, arena_copy(s->arena, buf_view(&name)), DNS_TXT, s->arena, out);
	buf_finish(&name);
}

/* Hashing. --------------------------------------------------------------------------------------------------------- */

/* Tracks how much of the body l= still covers. */
struct hash {
	EVP_MD_CTX *ctx;
	uint64_t left;
};

static void update(void *to, struct view octets)
{
	struct hash *h = to;
	size_t len = octets.len < h->left ? octets.len : (size_t)h->left;
	int done = EVP_DigestUpdate(h->ctx, octets.at, len);

	assert(done == 1);
	h->left -= len;
}

static void hash_begin(struct hash *h, uint64_t most)
{
	int done;

	*h = (struct hash){ EVP_MD_CTX_new(), most };
	done = h->ctx ? EVP_DigestInit_ex(h->ctx, EVP_sha256(), NULL) : 0;
	assert(done == 1);
}

static void hash_end(struct hash *h, uint8_t digest[DKIM_DIGEST_LEN])
{
	int done = EVP_DigestFinal_ex(h->ctx, digest, NULL);

	assert(done == 1);
	EVP_MD_CTX_free(h->ctx);
}

/* *short_of: the body is shorter than l= says. */
static void hash_body(const struct signature *s, struct view body, uint8_t digest[DKIM_DIGEST_LEN], bool *short_of)
{
	struct view length = tags_find(s->tags, "l");
	struct canonical_sink sink;
	uint64_t most = UINT64_MAX;
	struct hash h;

	(void)view_decimal(length, UINT64_MAX, &most);
	hash_begin(&h, most);
	sink = (struct canonical_sink){ update, &h };
	if (s->simple_body)
		canonical_body_simple(body, sink);
	else
		canonical_body(body, sink);
	*short_of = length.len > 0 && h.left > 0;
	hash_end(&h, digest);
}

static void hash_field(const struct signature *s, struct view field, bool last, struct canonical_sink sink)
{
	if (s->simple_header) {
		while (field.len > 0 && (field.at[field.len - 1] == '\n' || field.at[field.len - 1] == '\r'))
			field.len--;
		sink.put(sink.to, field);
	} else {
		canonical_field(field, sink);
	}
	if (!last)
		sink.put(sink.to, VIEW("\r\n"));
}

/* The field without the value of its b=. */
static struct view unsigned_field(const struct signature *s)
{
	size_t at = view_find(s->field, 0, ':') + 1, end;
	struct buf b;
	struct view result;

	for (;; at = end + 1) {
		struct view tag, name;

		end = view_find(s->field, at, ';');
		tag = view_sub(s->field, at, end - at);
		name = view_cut(&tag, '=');
		if (view_equal(view_trim(unfold(name, s->arena)), VIEW("b"))) {
			at += name.len + 1;
			break;
		}
		assert(end < s->field.len); /* there is one */
	}
	buf_init(&b, SIZE_MAX);
	buf_put(&b, view_sub(s->field, 0, at));
	buf_put(&b, view_from(s->field, end));
	result = arena_copy(s->arena, buf_view(&b));
	buf_finish(&b);
	return result;
}

/* Fields of one name are used from the bottom up, each once (RFC 6376 5.4.2). */
static struct view next_field(const struct view *fields, bool *used, size_t n, struct view name)
{
	while (n-- > 0) {
		if (used[n] || !view_equal_nocase(canonical_name(fields[n]), name))
			continue;
		used[n] = true;
		return fields[n];
	}
	return VIEW_NONE;
}

static bool hash_header(const struct signature *s, const struct view *fields, size_t n, uint8_t digest[DKIM_DIGEST_LEN])
{
	struct view names = tags_find(s->tags, "h");
	bool *used = arena_alloc(s->arena, n * sizeof(*used) + 1);
	struct canonical_sink sink;
	unsigned named = 0;
	struct hash h;

	hash_begin(&h, UINT64_MAX);
	sink = (struct canonical_sink){ update, &h };
	for (; names.len > 0 && named < SIGNED_MAX; named++) {
		struct view field = next_field(fields, used, n, view_trim(view_cut(&names, ':')));

		if (field.len > 0)
			hash_field(s, field, false, sink);
	}
	hash_field(s, unsigned_field(s), true, sink);
	hash_end(&h, digest);
	return names.len == 0;
}

static bool fits(const struct signature *s, EVP_PKEY *key, struct view signature, const uint8_t digest[DKIM_DIGEST_LEN])
{
	EVP_PKEY_CTX *rsa = s->check->algorithm == DKIM_RSA ? EVP_PKEY_CTX_new(key, NULL) : NULL;
	EVP_MD_CTX *ed25519 = s->check->algorithm == DKIM_ED25519 ? EVP_MD_CTX_new() : NULL;
	bool good;

	if (rsa)
		good = EVP_PKEY_verify_init(rsa) == 1 && EVP_PKEY_CTX_set_rsa_padding(rsa, RSA_PKCS1_PADDING) == 1 &&
		       EVP_PKEY_CTX_set_signature_md(rsa, EVP_sha256()) == 1 &&
		       EVP_PKEY_verify(rsa, signature.at, signature.len, digest, DKIM_DIGEST_LEN) == 1;
	else
		good = ed25519 && EVP_DigestVerifyInit(ed25519, NULL, NULL, NULL, key) == 1 &&
		       EVP_DigestVerify(ed25519, signature.at, signature.len, digest, DKIM_DIGEST_LEN) == 1;
	EVP_PKEY_CTX_free(rsa);
	EVP_MD_CTX_free(ed25519);
	return good;
}

/* Verification. ---------------------------------------------------------------------------------------------------- */

/* Tries the keys that are published under that name: there should be one. */
static void check_keys(struct signature *s)
{
	struct dns_answer answer;

	find_records(s, &answer);
	if (answer.outcome == DNS_TEMPFAIL || answer.outcome == DNS_BOGUS) {
		(void)say(s, VERDICT_TEMPERROR, "DNS lookup failed");
		return;
	}
	s->check->needs_key = false;
	(void)say(s, VERDICT_PERMERROR, "no key for signature");
	for (size_t i = 0; i < answer.n && i < KEYS_MAX; i++) {
		EVP_PKEY *key;

		if (read_key(s, answer.at[i].data, &key) != VERDICT_PASS)
			continue;
		(void)(fits(s, key, s->check->signature, s->check->digest)
			       ? say(s, VERDICT_PASS, NULL)
			       : say(s, VERDICT_FAIL, "signature did not verify"));
		EVP_PKEY_free(key);
		return;
	}
}

static void hash_signature(struct signature *s, const struct view *fields, size_t n, struct view body, int64_t now)
{
	uint8_t digest[DKIM_DIGEST_LEN];
	struct view hash;
	bool short_of;

	if (read_signature(s, now) != VERDICT_PASS)
		return;
	if (!is_base64(tags_find(s->tags, "b"), s->arena, &s->check->signature) ||
	    !is_base64(tags_find(s->tags, "bh"), s->arena, &hash)) {
		(void)say(s, VERDICT_NEUTRAL, "malformed signature");
		return;
	}
	hash_body(s, body, digest, &short_of);
	if (short_of || !view_equal(hash, view_of(digest, sizeof(digest)))) {
		(void)say(s, VERDICT_FAIL, "body hash did not verify");
		return;
	}
	if (!hash_header(s, fields, n, s->check->digest)) {
		(void)say(s, VERDICT_NEUTRAL, "too many signed header fields");
		return;
	}
	s->check->needs_key = true;
}

/* Returns the *n header fields, and leaves the body in `message`. */
static const struct view *cut_fields(struct view *message, struct arena *arena, size_t *n)
{
	struct view field, rest = *message, *fields;
	size_t room = 0;

	while (canonical_cut_field(&rest, &field))
		room++;
	fields = arena_alloc(arena, room * sizeof(*fields) + 1);
	*n = 0;
	while (canonical_cut_field(message, &field))
		fields[(*n)++] = field;
	return fields;
}

static struct signature begin_check(struct view field, struct arena *arena, struct dkim_check *c)
{
	*c = (struct dkim_check){ .result = { .verdict = VERDICT_NEUTRAL } };
	return (struct signature){
		.arena = arena, .check = c, .result = &c->result, .field = field, .tags = dkim_field_value(field, arena)
	};
}

void dkim_hash(struct view message, int64_t unix_s, struct arena *arena, struct dkim_hashed *out)
{
	size_t n;
	const struct view *fields = cut_fields(&message, arena, &n);
	bool is_tls_report = false;

	for (size_t i = 0; i < n; i++)
		is_tls_report |= view_equal_nocase(canonical_name(fields[i]), VIEW("TLS-Report-Domain"));
	out->n = 0;
	for (size_t i = 0; i < n && out->n < DKIM_SIGNATURES_MAX; i++) {
		struct signature s;

		if (!view_equal_nocase(canonical_name(fields[i]), VIEW("DKIM-Signature")))
			continue;
		s = begin_check(fields[i], arena, &out->at[out->n++]);
		s.check->is_of_tls_report = is_tls_report;
		hash_signature(&s, fields, n, message, unix_s);
	}
}

enum verdict dkim_check_key(const struct dns_source *dns, struct dkim_check *check, struct arena *arena)
{
	if (check->needs_key) {
		check_keys(&(struct signature){ .arena = arena, .check = check, .result = &check->result, .dns = dns });
		ERR_clear_error();
	}
	return check->result.verdict;
}

unsigned dkim_verify_hashed(const struct dns_source *dns, struct dkim_hashed *hashed, struct arena *arena,
			    struct dkim_result out[DKIM_SIGNATURES_MAX])
{
	for (unsigned i = 0; i < hashed->n; i++) {
		(void)dkim_check_key(dns, &hashed->at[i], arena);
		out[i] = hashed->at[i].result;
	}
	return hashed->n;
}

unsigned dkim_verify(const struct dns_source *dns, struct view message, int64_t unix_s, struct arena *arena,
		     struct dkim_result out[DKIM_SIGNATURES_MAX])
{
	struct dkim_hashed hashed;

	dkim_hash(message, unix_s, arena, &hashed);
	return dkim_verify_hashed(dns, &hashed, arena, out);
}

void dkim_preload(void)
{
	EVP_MD_free(EVP_MD_fetch(NULL, "SHA256", NULL));
	EVP_KEYMGMT_free(EVP_KEYMGMT_fetch(NULL, "RSA", NULL));
	EVP_SIGNATURE_free(EVP_SIGNATURE_fetch(NULL, "RSA", NULL));
	OSSL_DECODER_free(OSSL_DECODER_fetch(NULL, "RSA", NULL));
}

bool dkim_lists_fields(struct view header, struct view prefix, const char *const *names)
{
	bool is_found = false, lists_all = true;
	struct view field, tags;
	struct arena arena;

	arena_init(&arena);
	while (canonical_cut_field(&header, &field)) {
		if (!view_equal_nocase(canonical_name(field), VIEW("DKIM-Signature")))
			continue;
		tags = dkim_field_value(field, &arena);
		if (!view_equal(prefix_of(tags, &arena), prefix))
			continue;
		is_found = true;
		for (size_t i = 0; names[i]; i++)
			lists_all &= lists(tags_find(tags, "h"), view_str(names[i]));
	}
	arena_finish(&arena);
	return is_found && lists_all;
}

/* ARC. ------------------------------------------------------------------------------------------------------------- */

void dkim_hash_arc_signature(struct view field, struct view message, int64_t unix_s, struct arena *arena,
			     struct dkim_check *out)
{
	struct signature s = begin_check(field, arena, out);
	size_t n;
	const struct view *fields = cut_fields(&message, arena, &n);

	s.is_arc = true;
	hash_signature(&s, fields, n, message, unix_s);
}

/* RFC 6376 3.2: each tag has a name that begins with a letter, and a value. */
static bool is_tag_list(struct view tags)
{
	for (tags = view_trim(tags); tags.len > 0;) {
		const struct view tag = view_trim(view_cut(&tags, ';'));

		if (view_find(tag, 0, '=') == tag.len || ascii_lower(tag.at[0]) < 'a' || ascii_lower(tag.at[0]) > 'z')
			return false;
	}
	return true;
}

/* RFC 8617 4.1.3.  A seal does not expire. */
static enum verdict read_seal(struct signature *s)
{
	if (!is_tag_list(s->tags) || !read_signer(s) || !domain_is_valid(s->result->domain) || repeats_a_tag(s) ||
	    tags_count(s->tags, "cv") > 1 || tags_count(s->tags, "h") > 0 ||
	    !is_base64(tags_find(s->tags, "b"), s->arena, &s->check->signature) ||
	    s->check->signature.len > RSA_BITS_MAX / 8)
		return say(s, VERDICT_NEUTRAL, "malformed seal");
	return read_algorithm(s) == VERDICT_PASS ? check_times(s, 0) : s->result->verdict;
}

void dkim_hash_arc_seal(const struct view *fields, size_t n, struct arena *arena, struct dkim_check *out)
{
	struct signature s = begin_check(fields[n - 1], arena, out);
	struct hash h;
	const struct canonical_sink sink = { update, &h };

	if (read_seal(&s) != VERDICT_PASS)
		return;
	hash_begin(&h, UINT64_MAX);
	for (size_t i = 0; i + 1 < n; i++)
		hash_field(&s, fields[i], false, sink);
	hash_field(&s, unsigned_field(&s), true, sink);
	hash_end(&h, out->digest);
	out->needs_key = true;
}
