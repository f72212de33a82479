/* lib/acme/account.c - finds or creates the ACME account, with external account binding if the CA wants it (RFC
 * 8555 7.3).
 */
#include "lib/acme/client.h"

#include <errno.h>
#include <openssl/crypto.h>

#include "lib/base/base64url.h"
#include "lib/base/json_get.h"
#include "lib/base/text.h"
#include "lib/confine/broker.h"

#include "lib/base/banned.h"

#define MAC_KEY_FILE_MAX 4096u /* bytes; ours: a key has 43 to 86 characters */

static void wipe(struct buf *b)
{
	if (b->at)
		OPENSSL_cleanse(b->at, b->len);
	buf_finish(b);
}

static enum fail read_mac_key(const char *path, struct buf *out, struct failure *why)
{
	FILE *file = broker_fopen(path);
	enum fail f = FAIL_NONE;
	struct buf text;

	if (!file)
		return fail_errno(why, errno, "`acme_eab_key`: cannot read %s", path);
	buf_init(&text, MAC_KEY_FILE_MAX);
	text.len = fread(buf_reserve(&text, MAC_KEY_FILE_MAX), 1, MAC_KEY_FILE_MAX, file);
	if (!feof(file) || text_decode(&text, TEXT_KEEP_BYTES, NULL) != FAIL_NONE ||
	    !base64url_read(buf_view(&text), out))
		f = fail_with(why, FAIL_REFUSED, "`acme_eab_key`: %s must contain only the CA's HMAC key, in base64url",
			      path);
	(void)fclose(file);
	wipe(&text);
	return f;
}

/* RFC 8555 7.3.4 */
static enum fail add_binding(const struct client *c, json_t *request, struct failure *why)
{
	struct buf mac_key;
	enum fail f;

	buf_init(&mac_key, SIZE_MAX);
	f = read_mac_key(c->order->eab_key_file, &mac_key, why);
	if (f == FAIL_NONE)
		(void)json_object_set_new(request, "externalAccountBinding",
					  key_binding(c->key, c->order->eab_id, buf_view(&mac_key),
						      json_get_string(c->directory, "newAccount")));
	wipe(&mac_key);
	return f;
}

/* Takes over `request`. */
static enum fail request_account(struct client *c, json_t *request, struct failure *why)
{
	struct reply r;
	enum fail f = acme_client_post_to(c, "newAccount", request, &r, why);

	if (f == FAIL_NONE && !r.location)
		f = fail_with(why, FAIL_REFUSED, "%s returned no account URL", c->order->server);
	if (f == FAIL_NONE) {
		c->account = r.location;
		r.location = NULL;
	}
	acme_reply_finish(&r);
	return f;
}

static enum fail create_account(struct client *c, struct failure *why)
{
	json_t *request = json_pack("{s:b}", "termsOfServiceAgreed", 1);
	enum fail f = c->order->eab_id ? add_binding(c, request, why) : FAIL_NONE;

	if (c->order->contact[0])
		(void)json_object_set_new(request, "contact", json_pack("[s+]", "mailto:", c->order->contact));
	if (f == FAIL_NONE)
		f = request_account(c, json_incref(request), why);
	json_decref(request);
	return f;
}

static bool needs_binding(const struct client *c)
{
	return c->order->eab_id ||
	       json_is_true(json_object_get(json_object_get(c->directory, "meta"), "externalAccountRequired"));
}

/* A CA may accept the credentials for a binding only once, so an existing account is looked up without them. */
enum fail acme_account_open(struct client *c, struct failure *why)
{
	const enum fail f =
		needs_binding(c) ? request_account(c, json_pack("{s:b}", "onlyReturnExisting", 1), why) : FAIL_REFUSED;

	return f == FAIL_REFUSED ? create_account(c, why) : f;
}
