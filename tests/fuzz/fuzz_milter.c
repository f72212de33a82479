/* tests/fuzz/fuzz_milter.c - arbitrary responses from a content filter: a milter (in chunks of any size) or rspamd.
 *
 * The first byte selects the filter and the chunk size.  Invariants, in addition to the sanitizers: a milter dialogue
 * takes few steps, and any requested change leaves a valid header: no line ends it early, and the header fields hidden
 * from filters stay first. */
#include <assert.h>

#include "filter/external/edit.h"
#include "filter/external/milter.h"
#include "filter/external/rspamd.h"
#include "lib/base/limits.h"
#include "mime/field.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define OWN     "Return-Path: <a@example.net>\r\n"
#define MESSAGE OWN "Received: by us\r\nSubject: a\r\n b\r\nX: 1\r\nX: 2\r\n\r\nbody\r\n"

static void check_edits(const struct filter_answer *a)
{
	struct view message = VIEW(MESSAGE);
	struct field f;
	struct buf out;
	size_t at = 0;

	buf_init(&out, SIZE_MAX);
	assert(filter_edit_header(message, strlen(OWN), a->edits, a->n_edits, &out) ==
	       view_search(message, 0, VIEW("\r\n\r\n")) + 2);
	while (field_next(buf_view(&out), &at, &f))
		assert(f.name.len > 0);
	assert(at == out.len && view_starts(buf_view(&out), VIEW(OWN)));
	buf_finish(&out);
}

static void talk(struct view said, size_t piece, struct filter_answer *a)
{
	const struct view to[] = { VIEW("b@example.org"), VIEW("c@example.org") };
	const struct filter_request q = { .helo = VIEW("h"),
					  .address = VIEW("192.0.2.1"),
					  .recipients = to,
					  .n_recipients = 2,
					  .header = VIEW("Subject: a\r\n b\r\nX: 1\r\nX: 2\r\n"),
					  .rest = VIEW("\r\nbody\r\n") };
	struct milter *m = milter_create(&q, a);
	enum milter_state state = MILTER_RUNNING;
	struct buf in, out;

	buf_init(&in, MILTER_REPLY_MAX + 4 + piece);
	buf_init(&out, SIZE_MAX);
	while (state != MILTER_DONE && milter_step(m, &in, &out, &state, NULL) == FAIL_NONE && said.len > 0) {
		buf_clear(&out);
		buf_put(&in, view_sub(said, 0, piece));
		assert(buf_fits(&in));
		said = view_from(said, piece);
	}
	buf_finish(&in);
	buf_finish(&out);
	milter_destroy(&m);
}

int LLVMFuzzerTestOneInput(const uint8_t *at, size_t len)
{
	struct view said = view_from(view_of(at, len), 1);
	struct filter_answer a;
	struct arena arena;

	if (len == 0)
		return 0;
	arena_init(&arena);
	filter_answer_init(&a, &arena);
	if (at[0] & 1)
		(void)!rspamd_read(said, &a, NULL);
	else
		talk(said, 1 + at[0], &a);
	check_edits(&a);
	filter_answer_finish(&a);
	arena_finish(&arena);
	return 0;
}
