/* The answers of helper processes.  The first byte chooses the task.  The second chooses whether the rest is an answer,
 * or a message after 8 bytes.  A message's honest answer must be accepted; the 8 bytes then overwrite a part of it.
 * Whatever is accepted is used as the node uses it. */
#include <assert.h>

#include "helper/process.h"
#include "helper/tasks.h"
#include "helper/verify_packet.h"
#include "mime/field.h"
#include "mime/mime.h"
#include "reports/stored.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/indexed.h"

#include "lib/base/banned.h"

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	mime_init();
	return 0;
}

static const struct verify_request request = {
	.input = { .client = { .address = VIEW("\xc0\x00\x02\x09"), .sender = VIEW("a@example.net") },
		   .from = { VIEW("example.net"), VIEW("example.org") },
		   .n_from = 2 },
	.with_features = true,
	.with_detail = true,
	.organization_of = VIEW("mail.example.net"),
	.arc = VERIFY_WITH_ARC,
};

static void check_field(const struct auth_results *results)
{
	struct field f;
	struct buf text;
	size_t at = 0;

	buf_init(&text, SIZE_MAX);
	auth_results_put(results, VIEW("here"), &text);
	assert(field_next(buf_view(&text), &at, &f) && at == text.len);
	buf_finish(&text);
}

static bool use_verification(struct view answer, bool is_closed)
{
	struct arena arena;
	struct verification v = { &request, &arena, .is_closed = is_closed };
	bool accepted;

	arena_init(&arena);
	accepted = verification_decode(&v, answer);
	if (accepted && v.questions.n == 0)
		check_field(&v.result.results);
	features_finish(&v.result.features);
	arena_finish(&arena);
	return accepted;
}

static bool use_questions(struct view answer, struct view message)
{
	(void)message;
	return use_verification(answer, false);
}

static bool use_result(struct view answer, struct view message)
{
	(void)message;
	return use_verification(answer, true);
}

static bool use_extract(struct view answer, struct view message)
{
	struct segment *index;
	struct summary summary;
	struct extract e;
	struct part part;

	if (!extract_open(answer, message.len, &e))
		return false;
	index = indexed_terms(e.terms);
	(void)indexed_verdict(index, (struct search_text){ VIEW("a needle"), true, true });
	segment_close(&index);
	assert(summary_open(e.summary, &summary) == FAIL_NONE);
	(void)mime_text_contains(message, &summary, VIEW("needle"));
	(void)mime_headers_contain(message, &summary, VIEW("needle"));
	for (uint32_t n = 1; summary_part(&summary, &n, 1, &part) == FAIL_NONE; n++)
		assert(view_sub(message, part.body_at, part.body_len).len == part.body_len);
	return true;
}

static bool use_report(struct view answer, struct view message)
{
	struct failure outcome;
	struct buf name, edits;
	struct report r;
	bool accepted;

	(void)message;
	report_init(&r, REPORT_DMARC);
	buf_init(&name, SIZE_MAX);
	buf_init(&edits, SIZE_MAX);
	accepted = helper_decode_report(answer, &r, &outcome);
	if (accepted && outcome.class == FAIL_NONE)
		stored_report_put(&r, VIEW("example.org"), VIEW("example.net"), &name, &edits);
	for (struct view rest = buf_view(&edits); rest.len > 0;)
		assert(record_may_hold(view_cut(&rest, '\n')));
	buf_finish(&edits);
	buf_finish(&name);
	report_finish(&r);
	return accepted;
}

static void ask_questions(struct buf *arguments)
{
	verification_put_arguments(&(struct verification){ &request }, arguments);
}

static void ask_result(struct buf *arguments)
{
	verification_put_arguments(&(struct verification){ &request, .is_closed = true }, arguments);
}

static void ask_outline(struct buf *arguments)
{
	packet_put_u32(arguments, true);
}

static const struct fuzzed_task {
	void (*ask)(struct buf *arguments); /* NULL: it has no arguments */
	bool (*serve)(struct packet_reader *arguments, struct view message, struct buf *answer);
	bool (*use)(struct view answer, struct view message);
} tasks[] = {
	{ ask_questions, helper_serve_verify, use_questions },
	{ ask_result, helper_serve_verify, use_result },
	{ ask_outline, helper_serve_extract, use_extract },
	{ NULL, helper_serve_report, use_report },
};

static void try_message(const struct fuzzed_task *task, struct packet_reader *r)
{
	const uint32_t place = packet_u32(r, UINT32_MAX), damage = packet_u32(r, UINT32_MAX);
	struct buf arguments, answer;

	buf_init(&arguments, SIZE_MAX);
	buf_init(&answer, SIZE_MAX);
	if (task->ask)
		task->ask(&arguments);
	assert(task->serve(&(struct packet_reader){ buf_view(&arguments) }, r->rest, &answer));
	assert(task->use(buf_view(&answer), r->rest));
	memcpy(answer.at + place % (answer.len - sizeof(damage) + 1), &damage, sizeof(damage));
	(void)task->use(buf_view(&answer), r->rest);
	buf_finish(&answer);
	buf_finish(&arguments);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	struct packet_reader r = { view_from(view_of(bytes, len), 2) };
	const struct fuzzed_task *task;

	if (len < 2)
		return 0;
	task = &tasks[bytes[0] % (sizeof(tasks) / sizeof(tasks[0]))];
	if (bytes[1] % 2)
		try_message(task, &r);
	else
		(void)task->use(r.rest, VIEW("Subject: x\r\n\r\ny\r\n"));
	return 0;
}
