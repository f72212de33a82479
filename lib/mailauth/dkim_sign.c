#include <assert.h>
#include <openssl/evp.h>

#include "lib/base/domain.h"
#include "lib/base/limits.h"
#include "lib/mailauth/canonical.h"
#include "lib/mailauth/dkim_key.h"
#include "lib/mailauth/dkim_steps.h"

#include "lib/base/banned.h"

#define LINE_LEN     76u  /* octets of a line less its CR LF, if its words allow; RFC 5322 2.1.1 */
#define FIELDS_MAX   100u /* signed fields of a message; ours: few have more than 12 */
#define DNS_NAME_MAX 253u /* octets; RFC 1035 2.3.4 with dots between labels */
#define BASE64_PIECE 72u  /* bytes of the signature between two folding points */

/* The fields that are signed if present. An `oversigned` field is listed once more, so that none can be added (RFC
 * 6376 5.4); mailing lists add the others. */
static const struct {
	const char *name;
	bool oversigned;
} fields[] = {
	{ "From", true },
	{ "Subject", true },
	{ "To", true },
	{ "Cc", true },
	{ "Date", true },
	{ "Message-ID", true },
	{ "Reply-To", true },
	{ "MIME-Version", true },
	{ "Content-Type", true },
	{ "References", true },
	{ "In-Reply-To", true },
	{ "List-Id", false },
	{ "List-Post", false },
	{ "List-Unsubscribe", false },
	{ "List-Unsubscribe-Post", false }, /* receivers want both signed: RFC 8058 */
	{ "TLS-Report-Domain", false },     /* RFC 8460 5.3 */
	{ "TLS-Report-Submitter", false },
	{ "dkim-signature", false }, /* by ARC alone: RFC 8617 4.1.2 */
};
#define KINDS          (sizeof(fields) / sizeof(fields[0]))
#define FROM           0u
#define DKIM_SIGNATURE (KINDS - 1)

/* The message's fields to sign, in order. */
struct found {
	struct {
		struct view field;
		size_t kind;
	} at[FIELDS_MAX];
	size_t n;
	size_t of_kind[KINDS];
	bool is_left_out[KINDS];
};

static size_t kind_of(struct view field)
{
	struct view name = canonical_name(field);
	size_t kind = 0;

	while (kind < KINDS && !view_equal_nocase(name, view_str(fields[kind].name)))
		kind++;
	return kind;
}

/* Leaves the body in `message`. */
static enum fail find_fields(struct view *message, struct found *found, struct failure *why)
{
	struct view field;

	if (view_starts(*message, VIEW(" ")) || view_starts(*message, VIEW("\t"))) /* it would continue the signature */
		return fail_with(why, FAIL_REFUSED, "the message begins with white space");
	while (canonical_cut_field(message, &field)) {
		size_t kind = kind_of(field);

		if (kind == KINDS || found->is_left_out[kind])
			continue;
		if (found->n == FIELDS_MAX)
			return fail_with(why, FAIL_REFUSED, "the message has more than %u header fields to sign",
					 FIELDS_MAX);
		found->at[found->n].field = field;
		found->at[found->n++].kind = kind;
		found->of_kind[kind]++;
	}
	if (found->of_kind[FROM] != 1)
		return fail_with(why, FAIL_REFUSED, "the message has %zu From fields, and must have one",
				 found->of_kind[FROM]);
	return FAIL_NONE;
}

/* Hashing. --------------------------------------------------------------------------------------------------------- */

static void update(void *to, struct view octets)
{
	int done = EVP_DigestUpdate(to, octets.at, octets.len);

	assert(done == 1);
}

static EVP_MD_CTX *hash_begin(void)
{
	EVP_MD_CTX *hash = EVP_MD_CTX_new();
	int done = hash ? EVP_DigestInit_ex(hash, EVP_sha256(), NULL) : 0;

	assert(done == 1);
	return hash;
}

static void hash_end(EVP_MD_CTX *hash, uint8_t digest[DKIM_DIGEST_LEN])
{
	int done = EVP_DigestFinal_ex(hash, digest, NULL);

	assert(done == 1);
	EVP_MD_CTX_free(hash);
}

static void hash_body(struct view body, uint8_t digest[DKIM_DIGEST_LEN])
{
	EVP_MD_CTX *hash = hash_begin();

	canonical_body(body, (struct canonical_sink){ update, hash });
	hash_end(hash, digest);
}

/* In the order of put_tags; of several fields with one name the last comes first (RFC 6376 5.4.2). */
static void hash_header(const struct found *found, struct view signature, uint8_t digest[DKIM_DIGEST_LEN])
{
	EVP_MD_CTX *hash = hash_begin();
	struct canonical_sink sink = { update, hash };

	for (size_t kind = 0; kind < KINDS; kind++)
		for (size_t i = found->n; i-- > 0;)
			if (found->at[i].kind == kind) {
				canonical_field(found->at[i].field, sink);
				update(hash, VIEW("\r\n"));
			}
	canonical_field(signature, sink);
	hash_end(hash, digest);
}

/* Writing. --------------------------------------------------------------------------------------------------------- */

static void put_signer(struct buf *text, const struct dkim_signer *s)
{
	buf_printf(text, "d=%.*s; s=%.*s; t=%lld; ", VIEW_FMT(s->domain), VIEW_FMT(s->selector), (long long)s->unix_s);
}

/* Continues the unfolded field up to the signature value; each space may become a fold. */
static void put_tags(struct buf *text, const struct dkim_signer *s, const struct found *found,
		     const uint8_t body_digest[DKIM_DIGEST_LEN])
{
	buf_printf(text, "a=%s; c=relaxed/relaxed; ", dkim_key_algorithm(s->key));
	put_signer(text, s);
	buf_puts(text, "h=");
	for (size_t kind = 0; kind < KINDS; kind++)
		for (size_t n = found->of_kind[kind] + (fields[kind].oversigned && !found->is_left_out[kind]); n > 0;
		     n--)
			buf_printf(text, "%s: ", fields[kind].name);
	text->len -= 2;
	buf_puts(text, "; bh=");
	buf_base64(text, view_of(body_digest, DKIM_DIGEST_LEN));
	buf_puts(text, "; b=");
}

static void put_pieces(struct buf *text, struct view base64)
{
	while (base64.len > BASE64_PIECE) {
		buf_put(text, view_sub(base64, 0, BASE64_PIECE));
		buf_putc(text, ' ');
		base64 = view_from(base64, BASE64_PIECE);
	}
	buf_put(text, base64);
}

static void put_folded(struct buf *out, struct view text)
{
	size_t column = 0;

	while (text.len) {
		struct view word = view_cut(&text, ' ');
		bool fits = column + 1 + word.len <= LINE_LEN;

		if (column)
			buf_puts(out, fits ? " " : "\r\n ");
		buf_put(out, word);
		column = (column && fits ? column : 0) + 1 + word.len;
	}
	buf_puts(out, "\r\n");
}

static enum fail check_names(struct view domain, struct view selector, struct failure *why)
{
	struct view names[] = { domain, selector };

	for (size_t i = 0; i < 2; i++)
		if (!domain_is_valid(names[i]) || !view_is_ascii(names[i]))
			return fail_with(why, FAIL_REFUSED, "%.*s cannot be the %s of a signature",
					 VIEW_FMT(view_head(names[i], SMTP_DOMAIN_MAX)), i ? "selector" : "domain");
	if (selector.len + strlen("._domainkey.") + domain.len > DNS_NAME_MAX)
		return fail_with(why, FAIL_REFUSED, "%.*s._domainkey.%.*s is too long for the DNS", VIEW_FMT(selector),
				 VIEW_FMT(domain));
	return FAIL_NONE;
}

/* Completes the field in `text` with the signature of `digest`, and appends it to `out`. */
static enum fail put_signed(struct buf *text, const struct dkim_key *key, const uint8_t digest[DKIM_DIGEST_LEN],
			    struct buf *out, struct failure *why)
{
	const size_t before = out->len;
	struct buf signature;
	bool good;

	buf_init(&signature, DKIM_SIGNATURE_MAX);
	good = dkim_key_sign(key, digest, &signature);
	put_pieces(text, buf_view(&signature));
	buf_finish(&signature);
	assert(buf_fits(text));
	if (!good)
		return fail_with(why, FAIL_LATER, "libcrypto cannot sign");
	put_folded(out, buf_view(text));
	if (buf_fits(out))
		return FAIL_NONE;
	out->len = before;
	return fail_with(why, FAIL_REFUSED, "the signature is too large");
}

static void leave_out(struct found *found, const char *const *names)
{
	for (; names && *names; names++)
		for (size_t kind = FROM + 1; kind < KINDS; kind++)
			found->is_left_out[kind] |= view_equal_nocase(view_str(*names), view_str(fields[kind].name));
}

/* A forward may lack Date or Message-ID, which the next relay then adds. */
static void allow_completion(struct found *found)
{
	const size_t date = kind_of(VIEW("Date:")), id = kind_of(VIEW("Message-ID:"));

	for (size_t kind = 0; kind < KINDS; kind++)
		found->is_left_out[kind] |= found->of_kind[kind] == 0 && (kind == date || kind == id);
}

/* `arc_instance` is 0 for a DKIM-Signature. */
static enum fail sign(struct view message, unsigned arc_instance, const struct dkim_signer *s, struct buf *out,
		      struct failure *why)
{
	struct found found = { .is_left_out[DKIM_SIGNATURE] = arc_instance == 0 };
	uint8_t digest[DKIM_DIGEST_LEN];
	struct buf text;
	enum fail f = check_names(s->domain, s->selector, why);

	leave_out(&found, s->left_out);
	if (f == FAIL_NONE)
		f = find_fields(&message, &found, why);
	if (f != FAIL_NONE)
		return f;
	buf_init(&text, DKIM_SIGNATURE_MAX);
	if (arc_instance > 0) {
		allow_completion(&found);
		buf_printf(&text, "ARC-Message-Signature: i=%u; ", arc_instance);
	} else {
		buf_puts(&text, "DKIM-Signature: v=1; ");
	}
	hash_body(message, digest);
	put_tags(&text, s, &found, digest);
	hash_header(&found, buf_view(&text), digest);
	f = put_signed(&text, s->key, digest, out, why);
	buf_finish(&text);
	return f;
}

enum fail dkim_sign(struct view message, const struct dkim_signer *signer, struct buf *out, struct failure *why)
{
	return sign(message, 0, signer, out, why);
}

/* ARC. ------------------------------------------------------------------------------------------------------------- */

enum fail dkim_sign_arc_message(struct view message, unsigned instance, const struct dkim_signer *signer,
				struct buf *out, struct failure *why)
{
	return sign(message, instance, signer, out, why);
}

enum fail dkim_sign_arc_seal(const struct view *covered, size_t n, unsigned instance, enum verdict status,
			     const struct dkim_signer *signer, struct buf *out, struct failure *why)
{
	EVP_MD_CTX *hash = hash_begin();
	const struct canonical_sink sink = { update, hash };
	uint8_t digest[DKIM_DIGEST_LEN];
	struct buf text;
	enum fail f;

	buf_init(&text, DKIM_SIGNATURE_MAX);
	buf_printf(&text, "ARC-Seal: i=%u; a=%s; cv=%s; ", instance, dkim_key_algorithm(signer->key),
		   verdict_name(status));
	put_signer(&text, signer);
	buf_puts(&text, "b=");
	for (size_t i = 0; i < n; i++) {
		canonical_field(covered[i], sink);
		update(hash, VIEW("\r\n"));
	}
	canonical_field(buf_view(&text), sink);
	hash_end(hash, digest);
	f = put_signed(&text, signer->key, digest, out, why);
	buf_finish(&text);
	return f;
}
