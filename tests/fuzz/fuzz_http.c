/* tests/fuzz/fuzz_http.c - an HTTP/1.1 or HTTP/2 session with arbitrary client input in arbitrary chunks.
 *
 * The first byte selects TLS, whether the client is local or a proxy, and whether suspended pages resume after each
 * chunk.  Chunks follow, each preceded by a length byte.  Invariants, in addition to the sanitizers:
 *
 * - HTTP/1.1 output begins with the protocol name;
 * - no page outlives its client;
 * - a paused route receives no body data (http_host.c, /private);
 * - a session buffers no more than its streams' headers and the largest bodies that their routes accept;
 * - all input is eventually consumed.
 *
 * The whole input is also parsed as the PROXY header that may precede a session.  An incomplete header leaves room for
 * more, and a complete one needs all of its bytes and no others. */
#include <assert.h>

#include "http_host.h"
#include "lib/base/log.h"
#include "lib/net/proxy_protocol.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

#define STEPS_MAX 1000u /* per chunk; more means that the session is looping */

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	log_set_level(LOG_ERROR);
	return 0;
}

static enum session_want run(struct http_session *s, struct buf *in, struct buf *out, struct buf *heard)
{
	enum session_want want;
	unsigned steps = 0;

	do {
		want = http_session_step(s, in, out);
		steps++;
		assert(buf_fits(out) && steps < STEPS_MAX);
		assert(http_session_memory(s) <= (size_t)HTTP_STREAMS_MAX * (HTTP_HOST_ECHO_MAX + 4 * HTTP_HEAD_MAX));
		if (heard->len < 16)
			buf_put(heard, view_sub(buf_view(out), 0, 16));
		buf_clear(out);
	} while (want == SESSION_WRITE);
	return want;
}

static void play(struct http_test_host *h, uint8_t choice, struct view said)
{
	static struct network own;
	struct http_settings settings = { http_host_routes, http_host_n_routes, &own, choice & 4 ? 1 : 0, 443 };
	struct http_peer peer = { choice & 1, choice & 2, VIEW("127.0.0.1"), VIEW("s1") };
	enum session_want want = SESSION_READ;
	struct http_session *s;
	struct buf in, out, heard;

	(void)network_read(VIEW("127.0.0.0/8"), &own);
	buf_init(&in, SIZE_MAX);
	buf_init(&out, 4 * HTTP_OUT_HIGH);
	buf_init(&heard, 32);
	s = http_session_create(&settings, &h->http, &peer, &h->clock);
	while (said.len > 0 && want == SESSION_READ && in.len < http_session_input_max(s)) {
		const size_t piece = said.at[0] ? said.at[0] : 5000;

		buf_put(&in, view_sub(said, 1, piece));
		said = view_from(said, 1 + piece);
		want = run(s, &in, &out, &heard);
		if (choice & 8 && http_host_answer(h) && want == SESSION_READ)
			want = run(s, &in, &out, &heard);
		h->now_ms += choice & 16 ? 5000 : 0;
	}
	if (choice & 32 && want == SESSION_READ) {
		http_session_drain(s);
		(void)run(s, &in, &out, &heard);
	}
	if (heard.len > 5 && heard.at[0] != 0) /* an HTTP/2 frame begins with its length */
		assert(view_starts(buf_view(&heard), VIEW("HTTP/")));
	http_session_destroy(&s);
	buf_finish(&in);
	buf_finish(&out);
	buf_finish(&heard);
}

static void parse_proxy_header(struct view input)
{
	struct proxy_header h, alone;
	struct failure why;
	const enum fail f = proxy_header_parse(input, &h, &why);

	assert(f != FAIL_AGAIN || input.len < PROXY_HEADER_MAX);
	if (f != FAIL_NONE)
		return;
	assert(h.len <= input.len && h.len <= PROXY_HEADER_MAX && h.client.bits == 128);
	assert(proxy_header_parse(view_sub(input, 0, h.len - 1), &alone, &why) == FAIL_AGAIN);
	assert(proxy_header_parse(view_sub(input, 0, h.len), &alone, &why) == FAIL_NONE);
	assert(alone.len == h.len && alone.is_local == h.is_local && network_overlaps(&alone.client, &h.client));
}

int LLVMFuzzerTestOneInput(const uint8_t *at, size_t len)
{
	struct http_test_host h;

	parse_proxy_header(view_of(at, len));
	if (len < 2)
		return 0;
	http_host_init(&h);
	play(&h, at[0], view_from(view_of(at, len), 1));
	(void)http_host_answer(&h); /* pages that were held */
	assert(h.n_pages == 0);
	return 0;
}
