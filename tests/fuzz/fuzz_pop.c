/* tests/fuzz/fuzz_pop.c - a POP3 session with arbitrary client input in arbitrary chunks.
 *
 * The first byte selects TLS, the logged-in user, and whether the node responds late and from a cold disk.  Chunks
 * follow, each preceded by a length byte.  Invariants, in addition to the sanitizers:
 *
 * - responses are complete lines, the first of which begins with "+" or "-";
 * - no message is removed without DELE and QUIT;
 * - all requested memory is released;
 * - all input is eventually consumed. */
#include <assert.h>

#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mime/mime.h"
#include "pop_host.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define NODE_INPUTS 4000u /* inputs until the node is recreated, to keep the store small */

static struct node node;
static struct home *begin;

/* The node. -------------------------------------------------------------------------------------------------------- */

static void append(struct view message)
{
	struct op *op = op_create(OP_DELIVER);

	op->name = VIEW("INBOX");
	op_add_message(op, blob_create(message), HOST_START_UNIX_S, 0, NULL, 0);
	node_apply(&node, op);
}

static void begin_node(void)
{
	node_init(&node);
	append(VIEW("Subject: one\r\n\r\n.\r\nhello\r\n"));
	append(VIEW("no header at all\n.\n\0\r."));
	append(VIEW(""));
	begin = home_ref(node.home);
}

static void end_node(void)
{
	home_unref(&begin);
	node_finish(&node);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	log_set_level(LOG_ERROR);
	mime_init();
	begin_node();
	(void)atexit(end_node);
	return 0;
}

static uint32_t messages(void)
{
	struct source source;
	struct mailbox *inbox;

	source_blocking(&source, node.store);
	return home_find(node.home, &source, VIEW("INBOX"), &inbox, NULL) ? 0 : mailbox_info(inbox)->messages;
}

/* The client. ------------------------------------------------------------------------------------------------------ */

static void check_answers(struct buf *out)
{
	struct view all = buf_view(out);

	assert(buf_fits(out));
	if (all.len > 0)
		assert(all.len > 2 && (all.at[0] == '+' || all.at[0] == '-') && all.at[all.len - 2] == '\r' &&
		       all.at[all.len - 1] == '\n');
	buf_clear(out);
}

static enum session_want run(struct pop_client_host *h, struct pop_session *s, struct buf *in, struct buf *out)
{
	struct buf answer;
	enum session_want want;

	buf_init(&answer, SIZE_MAX);
	do {
		want = pop_session_step(s, in, out);
		buf_put(&answer, buf_view(out));
		buf_clear(out);
		if (want == SESSION_WAIT)
			(void)pop_host_answer(h);
		if (want == SESSION_STARTTLS) {
			buf_clear(in);
			pop_session_secured(s);
		}
	} while (want != SESSION_READ && want != SESSION_CLOSE);
	check_answers(&answer);
	buf_finish(&answer);
	return want;
}

static bool says(struct view said, struct view word)
{
	for (size_t i = 0; i + word.len <= said.len; i++)
		if (view_starts_nocase(view_from(said, i), word))
			return true;
	return false;
}

static void play(uint8_t choice, struct view said, struct buf *heard)
{
	static const struct pop_settings settings = { "pop.example.org", true };
	struct pop_peer peer = { choice & 1, choice & 2, VIEW("192.0.2.1"), VIEW("s1") };
	enum session_want want = SESSION_READ;
	struct pop_client_host host;
	struct pop_session *s;
	struct buf in, out;

	pop_host_init(&host, &node);
	buf_init(&in, 65536);
	buf_init(&out, 2 * POP_OUT_HIGH);
	s = pop_session_create(&settings, &host.pop, &peer, &node.clock, &node.rng.rng);
	host.session = s;
	pop_session_greet(s, &out);
	check_answers(&out);
	if (choice & 4) {
		buf_puts(&in, "USER " HOST_USER "\r\nPASS " HOST_PASSWORD "\r\n");
		want = run(&host, s, &in, &out);
	}
	while (said.len && want == SESSION_READ) {
		size_t piece = said.at[0] ? said.at[0] : 5000;

		buf_put(&in, view_sub(said, 1, piece));
		buf_put(heard, view_sub(said, 1, piece));
		said = view_from(said, 1 + piece);
		want = run(&host, s, &in, &out);
		assert(want == SESSION_CLOSE || (in.len < POP_LINE_MAX && view_find(buf_view(&in), 0, '\n') == in.len));
	}
	pop_session_destroy(&s);
	buf_finish(&in);
	buf_finish(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *at, size_t len)
{
	struct buf heard;

	if (len < 2)
		return 0;
	if (node.users > NODE_INPUTS) {
		end_node();
		begin_node();
	}
	node_user(&node, begin);
	node.slow = at[0] & 8;
	node.trouble = at[0] & 16 ? FAIL_LATER : FAIL_NONE;
	buf_init(&heard, len);
	play(at[0], view_from(view_of(at, len), 1), &heard);
	assert(messages() == 3 || (says(buf_view(&heard), VIEW("DELE")) && says(buf_view(&heard), VIEW("QUIT"))));
	assert(node.room_held == 0);
	buf_finish(&heard);
	return 0;
}
