/* What a browser sends about a passkey: client data, authenticator data, a public key and a signature, separated by
 * the bytes 0xfe 0xfe 0xfe.  Nothing that is made up passes as a challenge of ours. */
#include <assert.h>

#include "lib/base/base64url.h"
#include "lib/webauthn/challenge.h"
#include "lib/webauthn/webauthn.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define SEPARATOR VIEW("\xfe\xfe\xfe")

enum { CLIENT_DATA, AUTHENTICATOR_DATA, KEY, SIGNATURE, FIELDS };

static bool is_one_word(struct view text)
{
	return text.len > 0 && view_find(text, 0, ' ') == text.len && view_find(text, 0, '\n') == text.len;
}

/* The host, the ID and the key become fields of a line in the user's record. */
static void check(enum webauthn_ceremony ceremony, const struct view *fields, struct arena *arena)
{
	struct webauthn_challenge challenge;
	struct webauthn_response r;
	struct failure why;

	if (webauthn_read(ceremony, fields[CLIENT_DATA], fields[AUTHENTICATOR_DATA], arena, &r, &why) != FAIL_NONE)
		return;
	assert(is_one_word(r.host) && is_one_word(webauthn_rp_id(r.host, arena)));
	assert(ceremony == WEBAUTHN_GET || is_one_word(r.credential_id));
	assert(!webauthn_challenge_read(r.challenge, VIEW("login"), VIEW("secret"), &challenge));
	(void)webauthn_is_for(&r, r.host);
	if (webauthn_is_signed(&r, fields[KEY], fields[SIGNATURE]))
		assert(webauthn_key_is_valid(fields[KEY]) && is_one_word(fields[KEY]));
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct view rest = view_of(octets, len), raw[FIELDS], encoded[FIELDS];
	struct arena arena;
	struct buf text;

	arena_init(&arena);
	buf_init(&text, SIZE_MAX);
	for (unsigned i = 0; i < FIELDS; i++) {
		raw[i] = view_sub(rest, 0, view_search(rest, 0, SEPARATOR));
		rest = view_from(rest, raw[i].len + SEPARATOR.len);
		buf_clear(&text);
		base64url_put(&text, raw[i]);
		encoded[i] = arena_copy(&arena, buf_view(&text));
	}
	check(WEBAUTHN_GET, raw, &arena);
	check(WEBAUTHN_GET, encoded, &arena);
	check(WEBAUTHN_CREATE, encoded, &arena);
	assert(!webauthn_handle_is_valid(raw[KEY]) || is_one_word(raw[KEY]));
	(void)webauthn_rp_id(raw[CLIENT_DATA], &arena);
	buf_finish(&text);
	arena_finish(&arena);
	return 0;
}
