/* An identity provider that gives any responses (mock_curl.h).  After the byte 'i', the node introspects a client's
 * token; otherwise an import signs in by the device flow, and refreshes its token. */
#include <poll.h>

#include "import/oauth.h"
#include "node/login/oauth.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/mock_curl.h"

#include "lib/base/banned.h"

#define PAUSE_MAX_MS (2 * 1800 * 1000)

int skip_pause(struct pollfd *fds, nfds_t n, int ms) REPLACES(poll);
void skip_notice(const char *fmt, ...) REPLACES(import_print_notice);

int skip_pause(struct pollfd *fds, nfds_t n, int ms)
{
	assert(!fds && n == 0 && ms > 0 && ms <= PAUSE_MAX_MS);
	return 0;
}

void skip_notice(const char *fmt, ...)
{
	(void)fmt;
}

static void introspect(struct view responses)
{
	const struct conf conf = { .oauth_introspection = "https://id.example/introspect",
				   .oauth_scope = "mail",
				   .oauth_field = "username" };
	atomic_bool stop = false;
	struct failure why;
	const char *field;
	struct buf user;

	buf_init(&user, SIZE_MAX);
	if (oauth_token_user(&(struct oidc_client){ .stop = &stop }, &conf, VIEW("token"), &user, &field, &why) ==
	    FAIL_NONE)
		assert(view_is_utf8(buf_view(&user)) && view_search(responses, 0, VIEW("true")) != SIZE_MAX);
	else
		assert(user.len == 0);
	buf_finish(&user);
}

static void sign_in(void)
{
	const struct import_oauth_options options = { .provider = "microsoft", .client_id = "client" };
	struct import_token_provider *tokens;
	struct import_oauth *o;
	struct failure why;
	struct view token;

	assert(import_oauth_create(&options, &o, &why) == FAIL_NONE);
	if (import_oauth_sign_in(o, "a@example.org", &tokens, &why) == FAIL_NONE)
		for (unsigned i = 0; i < 3 && tokens->get(tokens, &token, &why) == FAIL_NONE; i++)
			assert(token.len <= IMPORT_TOKEN_MAX);
	import_oauth_destroy(&o);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_of(data, len);
	const uint8_t kind = fuzz_take_byte(&input);

	mock_curl_respond(input);
	if (kind == 'i')
		introspect(input);
	else
		sign_in();
	return 0;
}
