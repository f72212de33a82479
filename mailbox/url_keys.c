#include "mailbox/url_keys.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include "lib/age/age.h"
#include "mailbox/table.h"
#include "objstore/octets.h"

#include "lib/base/banned.h"

#define KEYS_RECORD   VIEW("keys")
#define KEY_LINE      "each-key"
#define RESET_LINE    "each-reset"
#define ALL_MAILBOXES "all"
#define RANDOM_LEN    20u /* bytes of a key or a mark */
#define TOKEN_VERSION 1u

struct url_token {
	uint8_t version;
	uint8_t clock[8]; /* big-endian */
	uint8_t mac[20];
	uint8_t checksum[4]; /* of the rump URL and the fields above */
};

/* Keys. ------------------------------------------------------------------------------------------------------------ */

enum fail url_keys_read(const struct home *h, struct source *s, struct record **out, struct failure *why)
{
	const enum fail f = home_read_record(h, s, URL_KEYS_TABLE, KEYS_RECORD, out, why);

	if (f != FAIL_NOTFOUND)
		return f;
	*out = NULL;
	return FAIL_NONE;
}

bool url_keys_can_sign(const struct record *keys)
{
	return keys && record_value(keys, KEY_LINE).len > 0;
}

/* `mailbox` NULL: a reset of all mailboxes. */
static bool is_reset_of(const struct record_line *line, const struct guid *mailbox)
{
	struct view rest = line->value;
	const struct view scope = view_cut(&rest, ' ');
	struct guid id;

	if (!view_equal(line->key, VIEW(RESET_LINE)))
		return false;
	return mailbox ? guid_of_hex(scope, &id) && guid_equal(&id, mailbox) : view_equal(scope, VIEW(ALL_MAILBOXES));
}

/* Ends the last edit with a random value, and returns the op.  Frees `edits`. */
static struct op *complete_op(struct buf *edits, struct rng *rng)
{
	uint8_t bytes[RANDOM_LEN];
	struct op *op;

	rng->fill(rng, bytes, sizeof(bytes));
	buf_putc(edits, ' ');
	buf_hex(edits, view_of(bytes, sizeof(bytes)));
	buf_putc(edits, '\n');
	op = op_create_record(URL_KEYS_TABLE, KEYS_RECORD, buf_view(edits));
	buf_finish(edits);
	return op;
}

struct op *url_keys_op_add(struct rng *rng)
{
	struct buf edits;

	buf_init(&edits, SIZE_MAX);
	buf_puts(&edits, "+" KEY_LINE);
	return complete_op(&edits, rng);
}

enum fail url_keys_op_reset(const struct record *keys, const struct guid *mailbox, struct rng *rng, struct op **out,
			    struct failure *why)
{
	struct buf edits;
	size_t others = 0;

	buf_init(&edits, SIZE_MAX);
	for (size_t i = 1; keys && i < keys->n; i++) {
		const struct record_line *line = &keys->lines[i];

		if (!mailbox || is_reset_of(line, mailbox))
			buf_printf(&edits, "-%.*s %.*s\n", VIEW_FMT(line->key), VIEW_FMT(line->value));
		else
			others += view_equal(line->key, VIEW(RESET_LINE)) && !is_reset_of(line, NULL);
	}
	if (others >= URL_RESETS_MAX) {
		buf_finish(&edits);
		return fail_with(why, FAIL_REFUSED, "too many mailboxes were reset; use RESETKEY without a mailbox");
	}
	buf_puts(&edits, "+" RESET_LINE " ");
	if (mailbox)
		guid_put(&edits, mailbox);
	else
		buf_puts(&edits, ALL_MAILBOXES);
	*out = complete_op(&edits, rng);
	return FAIL_NONE;
}

/* Tokens. ---------------------------------------------------------------------------------------------------------- */

static void truncated_hmac(struct view key, struct view text, uint8_t *out, size_t len)
{
	uint8_t mac[EVP_MAX_MD_SIZE];
	const uint8_t *done = HMAC(EVP_sha256(), key.at, (int)key.len, text.at, text.len, mac, NULL);

	assert(done);
	memcpy(out, mac, len);
}

static void set_checksum(struct url_token *token, struct view rump)
{
	truncated_hmac(view_of(token, offsetof(struct url_token, checksum)), rump, token->checksum,
		       sizeof(token->checksum));
}

/* (U3) */
static void bind_to_seal_key(struct url_token *token, const struct age_key *secret)
{
	struct age_key key;

	age_derive_key(view_of(secret->at, sizeof(secret->at)), "posthorn urlauth", &key);
	truncated_hmac(view_of(key.at, sizeof(key.at)), view_of(token->mac, sizeof(token->mac)), token->mac,
		       sizeof(token->mac));
	age_forget(&key);
}

static void set_mac(struct url_token *token, const struct record *keys, struct view key, const struct url_grant *grant)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_put(&text, view_of(token, offsetof(struct url_token, mac)));
	buf_put(&text, view_of(grant->mailbox.at, GUID_LEN));
	buf_put(&text, view_of(grant->message.at, OID_LEN));
	buf_printf(&text, "%lld %lld ", (long long)grant->issuer_created, (long long)grant->grantee_created);
	buf_put(&text, grant->grantee);
	buf_putc(&text, '\n');
	for (size_t i = 1; i < keys->n; i++) /* (U2) */
		if (is_reset_of(&keys->lines[i], NULL) || is_reset_of(&keys->lines[i], &grant->mailbox))
			buf_printf(&text, "%.*s\n", VIEW_FMT(keys->lines[i].value));
	buf_put(&text, grant->rump);
	truncated_hmac(key, buf_view(&text), token->mac, sizeof(token->mac));
	buf_finish(&text);
	if (grant->seal_key)
		bind_to_seal_key(token, grant->seal_key);
}

void url_token_put(const struct record *keys, const struct url_grant *grant, uint64_t clock, struct buf *out)
{
	struct url_token token = { .version = TOKEN_VERSION };

	assert(url_keys_can_sign(keys));
	put_be64(token.clock, clock);
	set_mac(&token, keys, record_value(keys, KEY_LINE), grant);
	set_checksum(&token, grant->rump);
	buf_hex(out, view_of(&token, sizeof(token)));
}

static bool parse_token(struct view rump, struct view hex, struct url_token *out)
{
	struct buf bytes;
	bool is_intact;

	buf_init(&bytes, sizeof(*out));
	is_intact = hex.len == 2 * sizeof(*out) && buf_unhex(&bytes, hex);
	if (is_intact) {
		memcpy(out, bytes.at, sizeof(*out));
		set_checksum(out, rump);
		is_intact = out->version == TOKEN_VERSION && memcmp(out, bytes.at, sizeof(*out)) == 0;
	}
	buf_finish(&bytes);
	return is_intact;
}

bool url_token_read_clock(struct view rump, struct view token, uint64_t *clock)
{
	struct url_token parsed;

	if (!parse_token(rump, token, &parsed))
		return false;
	*clock = get_be64(parsed.clock);
	return true;
}

bool url_token_is_valid(const struct record *keys, const struct url_grant *grant, struct view token)
{
	struct url_token given;

	if (!keys || !parse_token(grant->rump, token, &given))
		return false;
	for (size_t i = 1; i < keys->n; i++) { /* (U1) */
		struct url_token expected = given;

		if (!view_equal(keys->lines[i].key, VIEW(KEY_LINE)))
			continue;
		set_mac(&expected, keys, keys->lines[i].value, grant);
		if (CRYPTO_memcmp(expected.mac, given.mac, sizeof(given.mac)) == 0)
			return true;
	}
	return false;
}
