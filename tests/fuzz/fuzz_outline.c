/* Any bytes are tried as a peer's outline, which must stay within its bounds, and as a message, whose outline must give
 * back its header and the headers of its parts. */
#include <assert.h>

#include "lib/base/limits.h"
#include "mime/outline.h"
#include "mime/summary.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

/* `message` is VIEW_NONE if it is not known. */
static void check_parts(const struct outline *o, const struct summary *s, struct view message)
{
	struct summary_entity e;

	assert(s->message_len == o->size);
	for (uint32_t i = 0; i < summary_entities(s) && summary_entity(s, i, &e); i++) {
		const struct view header = outline_range(o, e.part.mime_at, e.part.mime_len);
		const struct view body = outline_range(o, e.part.body_at, e.part.body_len);

		assert(!header.at || header.len == e.part.mime_len);
		assert(!body.at || body.len == e.part.body_len);
		assert(!message.at || (header.at && view_equal(header, view_sub(message, e.part.mime_at, header.len))));
		assert(!message.at || view_equal(body, view_sub(message, e.part.body_at, body.len)));
	}
}

static bool check_outline(struct view bytes, struct view message)
{
	struct buf summary, texts;
	struct outline o;
	struct summary s;
	bool valid;

	buf_init(&summary, MIME_SUMMARY_MAX);
	buf_init(&texts, MIME_SUMMARY_MAX);
	valid = outline_open(bytes, &o) == FAIL_NONE && outline_summarize(&o, &summary, &texts) &&
		summary_open(buf_view(&summary), &s) == FAIL_NONE;
	if (valid)
		check_parts(&o, &s, message);
	buf_finish(&texts);
	buf_finish(&summary);
	return valid;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	const struct view input = view_of(bytes, len);
	struct buf outline;

	(void)check_outline(input, VIEW_NONE);
	buf_init(&outline, OUTLINE_LEN_MAX);
	if (outline_build(input, &outline)) {
		const bool valid = check_outline(buf_view(&outline), input);

		assert(valid);
	}
	buf_finish(&outline);
	return 0;
}
