/* Any Authorization header field is parsed safely, and only an app password is ever accepted as a Bearer password. */
#include <assert.h>

#include "lib/auth/app_password.h"
#include "node/http/credentials.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

static void check(const char *scheme, struct view value, bool in_base64)
{
	char letters[APP_PASSWORD_LETTERS];
	struct credentials c;
	struct buf field;

	buf_init(&field, SIZE_MAX);
	buf_puts(&field, scheme);
	if (in_base64)
		buf_base64(&field, value);
	else
		buf_put(&field, value);
	credentials_init(&c, buf_view(&field));
	assert(c.user.len + c.secret.len <= field.len);
	assert(c.kind != CREDENTIALS_PASSWORD || credentials_bearer_token(buf_view(&field)).len == 0);
	assert(c.kind != CREDENTIALS_APP_PASSWORD || app_password_read(c.secret, letters));
	credentials_finish(&c);
	buf_finish(&field);
}

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	check("", view_of(octets, len), false);
	check("Basic ", view_of(octets, len), true);
	check("Bearer ", view_of(octets, len), false);
	check("Bearer ", view_of(octets, len), true);
	return 0;
}
