/* A queue entry as another node stored it, with the replies of remote servers in it, and the DSNs that follow from it.
 *
 * The input is the record, the message's subject and the message.  A DSN has only CRLF line ends, and stays within
 * its limit. */
#include "mime/mime.h"
#include "queue/bounce.h"
#include "queue/reason.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

static void check_answer(const struct queue_recipient *to)
{
	struct reason reason;
	struct buf line;

	reason_find(to->answer, to->stage, to->route, &reason);
	assert(strnlen(reason.happened, sizeof(reason.happened)) < sizeof(reason.happened));
	buf_init(&line, SIZE_MAX);
	answer_put(&line, to->answer, true);
	assert(fuzz_is_line(buf_view(&line)) && view_is_ascii(buf_view(&line)));
	buf_finish(&line);
}

static void check_dsn(struct view dsn)
{
	for (size_t at = 0; (at = view_find(dsn, at, '\n')) < dsn.len; at++)
		assert(at > 0 && dsn.at[at - 1] == '\r');
}

static void check_entry(const struct queue_entry *e, struct view subject, struct view message, struct arena *arena)
{
	unsigned *to = arena_alloc(arena, (e->n + 1) * sizeof(to[0]));
	struct bounce b = { .entry = e,
			    .to = to,
			    .domain = VIEW("example.org"),
			    .node = VIEW("mail.example.org"),
			    .subject = subject,
			    .message = message,
			    .now_s = FUZZ_NOW_S };
	struct buf out;

	for (unsigned i = 0; i < e->n; i++)
		check_answer(&e->to[i]);
	(void)queue_entry_is_complete(e);
	(void)queue_since(e);
	buf_init(&out, BOUNCE_LEN_MAX);
	for (b.kind = BOUNCE_FAILED; b.kind <= BOUNCE_CANCELED; b.kind++) {
		b.n = bounce_find(e, b.kind, FUZZ_NOW_S, to);
		if (b.n == 0)
			continue;
		buf_clear(&out);
		bounce_put(&b, &out);
		assert(buf_fits(&out));
		check_dsn(buf_view(&out));
	}
	buf_finish(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct view input = view_of(data, len);
	struct record *r = record_read(VIEW("0123456789abcdef0123456789abcdef"), fuzz_take_section(&input));
	const struct view subject = fuzz_take_section(&input);
	struct queue_entry e;
	struct arena arena;

	arena_init(&arena);
	if (r && queue_entry_read(r, &arena, &e))
		check_entry(&e, subject, input, &arena);
	arena_finish(&arena);
	record_unref(&r);
	return 0;
}
