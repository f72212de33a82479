/* Any header leaves a list with exactly one From field, and is recognized if it returns.  No input is a valid token. */
#include <assert.h>

#include "mime/field.h"
#include "queue/list.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	const struct list_post post = { VIEW("club@example.org"), VIEW("Club"), VIEW("https://example.org/") };
	struct list_member member;
	unsigned n_from = 0;
	struct arena arena;
	struct field f;
	struct buf out;

	arena_init(&arena);
	buf_init(&out, SIZE_MAX);
	assert(!list_read_token(VIEW("0123456789abcdef"), view_of(octets, len), &arena, &member));
	(void)list_objection(post.list, post.list, view_of(octets, len));
	list_put_header(&post, view_of(octets, len), &out);
	for (size_t at = 0; field_next(buf_view(&out), &at, &f);)
		n_from += view_equal_nocase(f.name, VIEW("From"));
	assert(n_from == 1 && list_objection(post.list, post.list, buf_view(&out)));
	buf_finish(&out);
	arena_finish(&arena);
	return 0;
}
