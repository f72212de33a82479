/* A client and an OpenID provider that send anything.  The first byte selects the sections:
 *
 *     't'   a token's header and its claims, as JSON; then the provider's responses (mock_curl.h)
 *     else  the query of a callback; then the responses
 *
 * Any suitable key counts as having signed, so that the checks after the signature are reached. */
#include "lib/base/base64url.h"
#include "lib/base/log.h"
#include "lib/oidc/code_flow.h"
#include "lib/oidc/token.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/mock_curl.h"

#include "lib/base/banned.h"

void *skip_key(const char *text, size_t len, void *error) REPLACES(cjose_jwk_import);
enum fail verify(const json_t *set, const char *issuer, const struct jwt *token, struct failure *why)
	ORIGINAL(jwks_verify);
enum fail trust(const json_t *set, const char *issuer, const struct jwt *token, struct failure *why)
	REPLACES(jwks_verify);

void *skip_key(const char *text, size_t len, void *error)
{
	(void)error;
	assert(strlen(text) == len);
	return NULL;
}

enum fail trust(const json_t *set, const char *issuer, const struct jwt *token, struct failure *why)
{
	const enum fail f = verify(set, issuer, token, why);

	assert(f != FAIL_NONE);
	return f == FAIL_REFUSED ? FAIL_NONE : f;
}

static int64_t fixed_ms(struct clock *clock)
{
	(void)clock;
	return INT64_C(1000) * FUZZ_NOW_S;
}

static void read_user(const json_t *claims)
{
	struct buf user;
	enum fail f;

	buf_init(&user, SIZE_MAX);
	f = claims_user(claims, NULL, &user, NULL);
	assert((f == FAIL_NONE) == (user.len > 0));
	buf_finish(&user);
}

static void check_token(const struct oidc_client *c, struct view input)
{
	struct failure why;
	struct jwt token;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (unsigned i = 0; i < 2; i++) {
		base64url_put(&text, fuzz_take_section(&input));
		buf_putc(&text, '.');
	}
	buf_puts(&text, "AAAA");
	mock_curl_respond(input);
	if (jwt_parse(buf_view(&text), &token, &why) == FAIL_NONE &&
	    oidc_check_access_token(c, &(struct oidc_resource){ &c->id, 1, "mail" }, &token, &why) == FAIL_NONE) {
		assert(json_number_value(json_object_get(token.claims, "exp")) > FUZZ_NOW_S - OIDC_CLOCK_SKEW_S);
		read_user(token.claims);
	}
	jwt_finish(&token);
	buf_finish(&text);
}

static void call_back(const struct oidc_client *c, struct view input)
{
	const struct view query = fuzz_take_section(&input);
	struct arena arena;
	struct code_flow flow = { .arena = &arena, .redirect_uri = VIEW("https://mail.example/") };
	json_t *claims = NULL;
	struct failure why;
	struct buf url;

	arena_init(&arena);
	buf_init(&url, SIZE_MAX);
	mock_curl_respond(input);
	code_flow_begin(&flow, 0, rng_system());
	assert(!code_flow_resume(&flow, query));
	flow.nonce = VIEW("nonce");
	if (code_flow_put_url(c, &flow, false, &url, &why) == FAIL_NONE)
		assert(view_starts(buf_view(&url), VIEW("https://")));
	if (code_flow_redeem(c, &flow, query, VIEW("secret"), NULL, &claims, &why) == FAIL_NONE)
		read_user(claims);
	json_decref(claims);
	buf_finish(&url);
	arena_finish(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct clock clock = { .unix_ms = fixed_ms, .steady_ms = fixed_ms };
	struct view input = view_of(data, len);
	atomic_bool stop = false;
	struct oidc_client c = { .provider = oidc_provider_create(),
				 .issuer = "https://id.example/11111111-aaaa-bbbb-cccc-0123456789ab/v2.0",
				 .id = "client",
				 .clock = &clock,
				 .stop = &stop };

	log_set_level(LOG_ERROR);
	if (fuzz_take_byte(&input) == 't')
		check_token(&c, input);
	else
		call_back(&c, input);
	oidc_provider_destroy(&c.provider);
	return 0;
}
