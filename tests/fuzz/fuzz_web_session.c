/* A forged cookie fails to parse or has no valid signature; a parsed session round-trips. */
#include <assert.h>

#include "lib/auth/web_session.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define SECRET VIEW("0123456789abcdef")

static void check(struct view value)
{
	struct web_session read, again;
	struct arena arena;
	struct buf made;

	arena_init(&arena);
	buf_init(&made, 2 * WEB_SESSION_MAX);
	assert(!web_session_is_signed(value, VIEW("hash"), SECRET));
	if (web_session_read(value, &arena, &read)) {
		web_session_put(&read, VIEW("hash"), SECRET, &made);
		assert(web_session_is_signed(buf_view(&made), VIEW("hash"), SECRET));
		if (made.len <= WEB_SESSION_MAX) {
			assert(web_session_read(buf_view(&made), &arena, &again));
			assert(view_equal(read.user, again.user) && view_equal(read.id, again.id));
			assert(read.until_s == again.until_s && read.by_link == again.by_link);
			assert(read.is_guarded == again.is_guarded && view_equal(read.secret, again.secret));
		}
	}
	buf_finish(&made);
	arena_finish(&arena);
}

/* Tries the input both raw and base64-encoded. */
int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_base64(&text, view_of(octets, len));
	buf_puts(&text, ".00");
	check(view_of(octets, len));
	check(buf_view(&text));
	buf_finish(&text);
	return 0;
}
