/* queue/signing.c - records of keys (signing.h).
 *
 *     created 1795359399 41.0                          .dkim, example.org/p20261122-7f3a
 *     key LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0t…
 *     since 1795362999
 *     type rsa
 *     until -
 *
 *     created 1795359402 42.0                          .srs, secrets
 *     each-secret 6f1e0c…  */
#include "queue/signing.h"

#include <openssl/crypto.h>

#include "lib/age/cipher.h"
#include "lib/base/base64url.h"
#include "lib/base/limits.h"
#include "mailbox/table.h"

#include "lib/base/banned.h"

#define MAC_LEN 16u /* bytes, in a token */

static bool read_time(const struct record *r, const char *key, int64_t *out)
{
	struct view value = record_value(r, key);
	uint64_t seconds = 0;

	if (!view_equal(value, VIEW("-")) && !view_decimal(value, INT64_MAX, &seconds))
		return false;
	*out = (int64_t)seconds;
	return true;
}

bool signing_key_read(const struct record *r, struct signing_key *out)
{
	struct view name = r->name;

	*out = (struct signing_key){ .domain = view_cut(&name, '/') };
	out->selector = name;
	out->type = record_value(r, "type");
	out->pem = record_value(r, "key");
	out->is_unshown = record_has(r, "shown", VIEW("no"));
	return out->domain.len > 0 && out->selector.len > 0 && out->type.len > 0 && out->pem.len > 0 &&
	       read_time(r, "since", &out->since) && read_time(r, "until", &out->until);
}

void signing_key_put_name(const struct signing_key *k, struct buf *name)
{
	buf_put(name, k->domain);
	buf_putc(name, '/');
	buf_put(name, k->selector);
}

static void put_time(struct buf *edits, const char *key, int64_t seconds)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%lld", (long long)seconds);
	table_put_edit(edits, '+', key, view_str(seconds > 0 ? text : "-"));
}

void signing_key_put(const struct signing_key *k, struct buf *edits)
{
	table_put_edit(edits, '+', "type", k->type);
	table_put_edit(edits, '+', "key", k->pem);
	put_time(edits, "since", k->since);
	put_time(edits, "until", k->until);
}

void signing_key_put_shown(bool is_shown, struct buf *edits)
{
	table_put_edit(edits, '+', "shown", view_str(is_shown ? "yes" : "no"));
}

bool signing_key_is_pending(const struct signing_key *k)
{
	return k->since == 0 && k->until == 0;
}

bool signing_key_is_active(const struct signing_key *k)
{
	return k->since > 0 && k->until == 0;
}

unsigned secrets_read(const struct record *r, struct view out[SECRETS_MAX])
{
	unsigned n = 0;

	for (size_t i = 0; i < r->n && n < SECRETS_MAX;
	     i++) /* sorted by value, so the first is the same on all nodes */
		if (view_equal(r->lines[i].key, VIEW("each-secret")))
			out[n++] = r->lines[i].value;
	return n;
}

void secret_make(struct rng *rng, struct buf *edits)
{
	uint8_t octets[SECRET_LEN];
	struct buf hex;

	rng->fill(rng, octets, sizeof(octets));
	buf_init(&hex, 2 * sizeof(octets));
	buf_hex(&hex, view_of(octets, sizeof(octets)));
	table_put_edit(edits, '!', "each-secret", VIEW_NONE);
	table_put_edit(edits, '+', "each-secret", buf_view(&hex));
	buf_finish(&hex);
}

/* A secret has several uses, so a key is derived from it. */
static void compute_mac(struct view secret, const char *purpose, struct view text, uint8_t out[AGE_KEY_LEN])
{
	uint8_t key[AGE_KEY_LEN];

	cipher_hmac(secret, view_str(purpose), key);
	cipher_hmac(view_of(key, sizeof(key)), text, out);
}

void secret_put_token(struct view secret, const char *purpose, struct view text, struct buf *out)
{
	uint8_t mac[AGE_KEY_LEN];
	struct buf bytes;

	compute_mac(secret, purpose, text, mac);
	buf_init(&bytes, SIZE_MAX);
	buf_put(&bytes, text);
	buf_put(&bytes, view_of(mac, MAC_LEN));
	base64url_put(out, buf_view(&bytes));
	buf_finish(&bytes);
}

bool secret_read_token(struct view secret, const char *purpose, struct view token, struct arena *arena,
		       struct view *out)
{
	uint8_t mac[AGE_KEY_LEN];
	struct view text = VIEW_NONE;
	struct buf bytes;

	buf_init(&bytes, SIZE_MAX);
	if (base64url_read(token, &bytes))
		text = arena_copy(arena, buf_view(&bytes));
	buf_finish(&bytes);
	if (text.len <= MAC_LEN)
		return false;
	text.len -= MAC_LEN;
	compute_mac(secret, purpose, text, mac);
	if (CRYPTO_memcmp(mac, text.at + text.len, MAC_LEN) != 0)
		return false;
	*out = text;
	return true;
}
