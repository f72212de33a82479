/* tests/fuzz/fuzz_sieved.c - a ManageSieve session with arbitrary client input in arbitrary chunks.
 *
 * The first byte selects TLS and the logged-in user.  Chunks follow, each preceded by a length byte.  Invariants, in
 * addition to the sanitizers:
 *
 * - the user never has more scripts than the limit, or a script that does not parse;
 * - all input is eventually consumed. */
#include <assert.h>

#include "filter/managesieve/sieved.h"
#include "filter/sieve/sieve.h"
#include "host.h"
#include "lib/base/limits.h"
#include "lib/base/log.h"
#include "mailbox/scripts.h"
#include "mime/mime.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define NODE_INPUTS 4000u /* inputs until the node is recreated, to keep the store small */
#define PIECE_MAX   5000u

static struct node node;
static struct home *begin;
static struct source source;
static struct sieved_session *session;

/* The node. -------------------------------------------------------------------------------------------------------- */

static void login(void *h, struct view user, struct view password)
{
	(void)h;
	sieved_session_authenticated(session, view_equal(password, VIEW(HOST_PASSWORD)) ? FAIL_NONE : FAIL_REFUSED,
				     user);
}

static void scram_keys(void *h, struct view user, struct scram_keys *out)
{
	(void)h;
	(void)user;
	*out = node.keys;
}

static void scram_done(void *h, struct view user, const uint8_t *client_key)
{
	(void)h;
	sieved_session_authenticated(session, client_key ? FAIL_NONE : FAIL_REFUSED, user);
}

static void channel(void *h, struct sasl_channel *out)
{
	(void)h;
	*out = (struct sasl_channel){ 0 };
}

static struct home *home(struct sieved_host *h)
{
	(void)h;
	return node.home;
}

static struct source *get_source(struct sieved_host *h)
{
	(void)h;
	return &source;
}

static void warm(struct sieved_host *h)
{
	(void)h;
	sieved_session_resume(session);
}

static void submit(struct sieved_host *h, struct op *op)
{
	struct op_result result;
	struct failure why;
	enum fail f = node_try(&node, false, op, &result, &why);

	(void)h;
	if (f == FAIL_NONE)
		arena_finish(&result.arena);
	sieved_session_op_done(session, f, &why);
}

static void begin_node(void)
{
	node_init(&node);
	node_apply(&node, script_put_op(VIEW("main"), VIEW("keep;\r\n"), 0));
	node_apply(&node, script_activate_op(VIEW("main")));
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

static void check_scripts(void)
{
	struct table_records all = { 0 };
	struct failure why;
	struct buf text;

	buf_init(&text, SIEVE_SCRIPT_MAX);
	assert(home_read_scripts(node.home, &source, &all, &why) == FAIL_NONE && all.n <= SIEVE_SCRIPTS_MAX);
	for (size_t i = 0; i < all.n; i++) {
		buf_clear(&text);
		assert(script_text(all.at[i], &text) && sieve_check(buf_view(&text), &why) == FAIL_NONE);
	}
	table_records_finish(&all);
	buf_finish(&text);
}

/* The client. ------------------------------------------------------------------------------------------------------ */

static enum session_want run(struct buf *in, struct buf *out)
{
	enum session_want want;

	do {
		want = sieved_session_step(session, in, out);
		assert(buf_fits(out) && want != SESSION_WAIT);
		buf_clear(out);
		if (want == SESSION_STARTTLS) {
			buf_clear(in);
			sieved_session_secured(session, out);
		}
	} while (want != SESSION_READ && want != SESSION_CLOSE);
	return want;
}

static void play(uint8_t choice, struct view said)
{
	struct sieved_peer peer = { choice & 1, choice & 2, VIEW("192.0.2.1"), VIEW("s1") };
	struct sieved_host host = { .auth = { NULL, login, choice & 8 ? login : NULL, scram_keys, scram_done, channel },
				    .home = home,
				    .source = get_source,
				    .warm = warm,
				    .submit = submit };
	enum session_want want = SESSION_READ;
	struct buf in, out;

	buf_init(&in, SIZE_MAX);
	buf_init(&out, SIZE_MAX);
	session = sieved_session_create(&host, &peer, &node.clock, &node.rng.rng);
	sieved_session_greet(session, &out);
	if (choice & 4) {
		buf_puts(&in, "AUTHENTICATE PLAIN \"AGZyZWQAc2VjcmV0\"\r\n"); /* fred, secret */
		want = run(&in, &out);
	}
	while (said.len && want == SESSION_READ) {
		size_t piece = said.at[0] ? said.at[0] : PIECE_MAX;

		buf_put(&in, view_sub(said, 1, piece));
		said = view_from(said, 1 + piece);
		want = run(&in, &out);
		assert(want == SESSION_CLOSE || in.len < sieved_session_input_max(session));
	}
	sieved_session_destroy(&session);
	buf_finish(&in);
	buf_finish(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *at, size_t len)
{
	if (len < 2)
		return 0;
	if (node.users > NODE_INPUTS) {
		end_node();
		begin_node();
	}
	node_user(&node, begin);
	source_blocking(&source, node.store);
	play(at[0], view_from(view_of(at, len), 1));
	check_scripts();
	return 0;
}
