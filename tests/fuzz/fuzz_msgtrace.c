/* What the message trace takes from any header and envelope: it is stored as bounded, clean UTF-8. */
#include <assert.h>

#include "msgtrace/copy.h"
#include "msgtrace/signature.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	const struct view input = view_of(bytes, len);
	struct msgtrace_entry e = { .recipient = input, .reason = input };
	struct msgtrace_copy *c;
	struct arena arena;

	arena_init(&arena);
	msgtrace_read_header(input, &arena, &e);
	c = msgtrace_copy_create(&e);
	for (unsigned i = 0; i < MSGTRACE_TEXTS; i++) {
		struct view text = msgtrace_text(&c->entry, i);

		assert(text.len <= MSGTRACE_REASON_MAX && view_is_utf8(text) && view_find(text, 0, '\n') == text.len);
	}
	assert(msgtrace_sign(&c->entry).fingerprint == msgtrace_sign(&e).fingerprint); /* or a purge would miss it */
	mem_free(c);
	arena_finish(&arena);
	return 0;
}
