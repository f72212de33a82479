/* HTTP/2 sessions with libnghttp2 as the client, fed byte by byte and all at once. */
#include "unit.h"

#include <nghttp2/nghttp2.h>

#include "http_host.h"
#include "lib/base/log.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define STREAMS 16

struct reply {
	unsigned status;
	struct buf body;
	bool is_closed;
	uint32_t error;
};

struct two_test {
	struct http_test_host host;
	struct http_settings settings;
	struct http_session *session;
	enum session_want want;
	nghttp2_session *client;
	struct reply replies[STREAMS]; /* stream 1, 3, … */
	struct buf in, out;
	bool by_octet;
	const char *login; /* for subsequent requests */
};

/* The client. ------------------------------------------------------------------------------------------------------ */

static struct reply *reply_of(struct two_test *t, int32_t stream)
{
	assert_in_range(stream / 2, 0, STREAMS - 1);
	return &t->replies[stream / 2];
}

static int on_header(nghttp2_session *s, const nghttp2_frame *frame, const uint8_t *name, size_t name_len,
		     const uint8_t *value, size_t value_len, uint8_t flags, void *ctx)
{
	uint64_t status;

	(void)s;
	(void)flags;
	if (view_equal(view_of(name, name_len), VIEW(":status")) &&
	    view_decimal(view_of(value, value_len), 999, &status))
		reply_of(ctx, frame->hd.stream_id)->status = (unsigned)status;
	return 0;
}

static int on_data(nghttp2_session *s, uint8_t flags, int32_t stream, const uint8_t *at, size_t len, void *ctx)
{
	(void)s;
	(void)flags;
	buf_put(&reply_of(ctx, stream)->body, view_of(at, len));
	return 0;
}

static int on_close(nghttp2_session *s, int32_t stream, uint32_t error, void *ctx)
{
	(void)s;
	reply_of(ctx, stream)->is_closed = true;
	reply_of(ctx, stream)->error = error;
	return 0;
}

static ssize_t read_body(nghttp2_session *s, int32_t stream, uint8_t *to, size_t room, uint32_t *flags,
			 nghttp2_data_source *source, void *ctx)
{
	struct view *body = source->ptr;
	const struct view piece = view_sub(*body, 0, room);

	(void)s;
	(void)stream;
	(void)ctx;
	if (!body->at)
		return NGHTTP2_ERR_DEFERRED;
	memcpy(to, piece.at, piece.len);
	*body = view_from(*body, piece.len);
	if (body->len == 0)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return (ssize_t)piece.len;
}

/* `body` must stay valid until it is sent.  NULL: no body; VIEW_NONE: the body never arrives. */
static struct reply *ask(struct two_test *t, const char *method, const char *path, struct view *body)
{
	nghttp2_data_provider from = { .source.ptr = body, .read_callback = read_body };
	const nghttp2_nv head[] = {
		{ (uint8_t *)":method", (uint8_t *)method, 7, strlen(method), 0 },
		{ (uint8_t *)":path", (uint8_t *)path, 5, strlen(path), 0 },
		{ (uint8_t *)":scheme", (uint8_t *)"https", 7, 5, 0 },
		{ (uint8_t *)":authority", (uint8_t *)"a:443", 10, 5, 0 },
		{ (uint8_t *)"authorization", (uint8_t *)t->login, 13, strlen(t->login), 0 },
	};
	int32_t stream = nghttp2_submit_request(t->client, NULL, head, 5, body ? &from : NULL, NULL);

	assert_true(stream > 0);
	return reply_of(t, stream);
}

/* Exchanges data until neither side has more to send. */
static void talk(struct two_test *t)
{
	bool moved = true;

	while (moved) {
		const uint8_t *at;
		ssize_t len = nghttp2_session_mem_send(t->client, &at);

		assert_true(len >= 0);
		moved = len > 0 || t->host.woken;
		t->host.woken = false;
		for (ssize_t i = 0; i < len || i == 0; i += t->by_octet ? 1 : len + 1) {
			if (len > 0)
				buf_put(&t->in, view_of(at + i, t->by_octet ? 1 : (size_t)len));
			do {
				t->want = http_session_step(t->session, &t->in, &t->out);
				moved |= t->out.len > 0;
				if (t->out.len > 0)
					assert_int_equal(nghttp2_session_mem_recv(t->client, t->out.at, t->out.len),
							 t->out.len);
				buf_clear(&t->out);
			} while (t->want == SESSION_WRITE);
		}
	}
}

static void assert_reply(const struct reply *r, unsigned status, const char *body)
{
	assert_true(r->is_closed);
	assert_int_equal(r->error, NGHTTP2_NO_ERROR);
	assert_int_equal(r->status, status);
	assert_true(view_equal(buf_view(&r->body), view_str(body)));
}

static int begin(void **state, bool by_octet)
{
	struct two_test *t = mem_zalloc(sizeof(*t));
	const struct http_peer peer = { true, true, VIEW("127.0.0.1"), VIEW("s1") };
	nghttp2_session_callbacks *callbacks;

	log_set_level(LOG_ERROR);
	http_host_init(&t->host);
	t->by_octet = by_octet;
	t->login = "right";
	t->settings = (struct http_settings){ http_host_routes, http_host_n_routes, NULL, 0, 443 };
	t->session = http_session_create(&t->settings, &t->host.http, &peer, &t->host.clock);
	buf_init(&t->in, SIZE_MAX);
	buf_init(&t->out, SIZE_MAX);
	for (unsigned i = 0; i < STREAMS; i++)
		buf_init(&t->replies[i].body, SIZE_MAX);
	assert_int_equal(nghttp2_session_callbacks_new(&callbacks), 0);
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
	assert_int_equal(nghttp2_session_client_new(&t->client, callbacks, t), 0);
	nghttp2_session_callbacks_del(callbacks);
	assert_int_equal(nghttp2_submit_settings(t->client, 0, NULL, 0), 0);
	*state = t;
	return 0;
}

static int setup(void **state)
{
	return begin(state, false);
}

static int setup_by_octet(void **state)
{
	return begin(state, true);
}

static int teardown(void **state)
{
	struct two_test *t = *state;

	http_session_destroy(&t->session);
	(void)http_host_answer(&t->host);
	assert_int_equal(t->host.n_pages, 0);
	nghttp2_session_del(t->client);
	buf_finish(&t->in);
	buf_finish(&t->out);
	for (unsigned i = 0; i < STREAMS; i++)
		buf_finish(&t->replies[i].body);
	mem_free(t);
	return 0;
}

/* Tests. ----------------------------------------------------------------------------------------------------------- */

static void requests_do_not_wait_for_each_other(void **state)
{
	struct two_test *t = *state;
	struct reply *later = ask(t, "GET", "/later", NULL), *hello = ask(t, "GET", "/hello", NULL),
		     *head = ask(t, "HEAD", "/hello", NULL), *nowhere = ask(t, "GET", "/nowhere", NULL);

	talk(t);
	assert_false(later->is_closed);
	assert_reply(hello, 200, "Hello.\n");
	assert_reply(head, 200, "");
	assert_reply(nowhere, 404, "There is no such page here.\n");
	assert_true(http_host_answer(&t->host));
	talk(t);
	assert_reply(later, 200, "Hello.\n");
}

static void long_bodies_go_both_ways(void **state)
{
	struct two_test *t = *state;
	char *octets = mem_alloc(150001);
	struct view first, second;
	struct reply *echo, *slow, *big;

	memset(octets, 'y', 150000);
	octets[150000] = '\0';
	first = second = view_str(octets);
	echo = ask(t, "POST", "/echo", &first);
	slow = ask(t, "POST", "/slow", &second);
	big = ask(t, "GET", "/big", NULL);
	talk(t);
	assert_reply(echo, 200, octets);
	assert_int_equal(big->body.len, 300000);
	assert_true(big->is_closed);
	while (http_host_answer(&t->host))
		talk(t);
	assert_reply(slow, 200, octets);
	mem_free(octets);
}

static void a_stream_ends_when_its_page_says_so(void **state)
{
	struct two_test *t = *state;
	struct reply *stream = ask(t, "GET", "/stream", NULL);

	talk(t);
	assert_int_equal(stream->status, 200);
	while (http_host_answer(&t->host))
		talk(t);
	assert_reply(stream, 200, "onetwothree");
}

static void an_answer_that_is_cut_short_is_an_error(void **state)
{
	struct two_test *t = *state;
	struct reply *broken = ask(t, "GET", "/broken", NULL);

	talk(t);
	assert_true(broken->is_closed);
	assert_int_not_equal(broken->error, NGHTTP2_NO_ERROR);
}

static void too_much_is_refused_at_once(void **state)
{
	struct two_test *t = *state;
	char *octets = mem_alloc(400001);
	struct view body;
	struct reply *r;

	memset(octets, 'y', 400000);
	octets[400000] = '\0';
	body = view_str(octets);
	r = ask(t, "POST", "/echo", &body);
	talk(t);
	assert_reply(r, 413, "The request body is too large: the limit is 195 KiB.\n");
	mem_free(octets);
}

static void a_node_that_stops_answers_first(void **state)
{
	struct two_test *t = *state;
	struct reply *later = ask(t, "GET", "/later", NULL), *events = ask(t, "GET", "/events", NULL);

	talk(t);
	http_session_drain(t->session);
	talk(t);
	assert_int_equal(t->want, SESSION_READ);
	assert_true(http_host_answer(&t->host));
	talk(t);
	assert_reply(later, 200, "Hello.\n");
	assert_false(events->is_closed);
	assert_int_equal(t->want, SESSION_CLOSE);
}

static char *text_of(size_t len)
{
	char *text = mem_alloc(len + 1);

	memset(text, 'y', len);
	text[len] = '\0';
	return text;
}

static void a_body_waits_for_the_login(void **state)
{
	struct two_test *t = *state;
	char *text = text_of(150000);
	struct view body = view_str(text);
	struct reply *r = ask(t, "POST", "/private", &body);

	talk(t);
	assert_int_equal(r->status, 0);
	assert_in_range(http_session_memory(t->session), 150000, 170000);
	assert_false(http_session_awaits_client(t->session));
	assert_true(http_host_answer(&t->host));
	talk(t);
	assert_reply(r, 200, text);
	assert_int_equal(http_session_memory(t->session), 0);
	mem_free(text);
}

/* Twelve bodies exceed the connection's window, and each request is cancelled while its login is checked. */
static void bodies_before_the_login_stay_within_the_window(void **state)
{
	struct two_test *t = *state;
	char *text = text_of(150000);
	struct view bodies[13];
	struct reply *r;

	for (unsigned i = 0; i < 13; i++)
		bodies[i] = view_str(text);
	for (unsigned i = 0; i < 12; i++)
		(void)ask(t, "POST", "/private", &bodies[i]);
	talk(t);
	assert_in_range(http_session_memory(t->session), HTTP_WINDOWS / 2, HTTP_WINDOWS + 12 * 16384);
	for (int32_t i = 0; i < 12; i++)
		assert_int_equal(nghttp2_submit_rst_stream(t->client, 0, 2 * i + 1, NGHTTP2_CANCEL), 0);
	talk(t);
	r = ask(t, "POST", "/echo", &bodies[12]);
	talk(t);
	assert_reply(r, 200, text);
	mem_free(text);
}

static void a_wrong_login_ends_its_stream_alone(void **state)
{
	struct two_test *t = *state;
	struct view first = VIEW("abc"), second = first;
	struct reply *right = ask(t, "POST", "/private", &first), *wrong;

	t->login = "wrong";
	wrong = ask(t, "POST", "/private", &second);
	talk(t);
	assert_true(http_host_answer(&t->host));
	talk(t);
	assert_reply(right, 200, "abc");
	assert_reply(wrong, 401, "Log in first.\n");
}

static void a_refused_body_is_not_read_for_ever(void **state)
{
	struct two_test *t = *state;
	char *text = text_of(2 * HTTP_DROPPED_MAX);
	struct view body = view_str(text);
	struct reply *r = ask(t, "POST", "/nowhere", &body);

	talk(t);
	assert_reply(r, 404, "There is no such page here.\n");
	assert_in_range(body.len, HTTP_DROPPED_MAX - HTTP_WINDOW, HTTP_DROPPED_MAX);
	mem_free(text);
}

static void let_time_pass(struct two_test *t, int64_t ms)
{
	t->host.now_ms += ms;
	assert_int_equal(nghttp2_submit_ping(t->client, 0, NULL), 0);
	talk(t);
}

static void a_stalled_body_times_out(void **state)
{
	struct two_test *t = *state;
	struct view never = VIEW_NONE;
	struct reply *r = ask(t, "POST", "/echo", &never);

	talk(t);
	assert_true(http_session_awaits_client(t->session));
	let_time_pass(t, HTTP_BODY_GRACE_MS);
	assert_int_equal(r->status, 0);
	let_time_pass(t, 1);
	assert_int_equal(r->status, 408);
	let_time_pass(t, HTTP_BODY_GRACE_MS + 1); /* how long the rest of the body would be discarded */
	assert_reply(r, 408, "The request timed out.\n");
}

static void an_answer_without_a_window_times_out(void **state)
{
	struct two_test *t = *state;
	const nghttp2_settings_entry closed = { NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 0 };
	struct reply *r;

	assert_int_equal(nghttp2_submit_settings(t->client, 0, &closed, 1), 0);
	r = ask(t, "GET", "/big", NULL);
	talk(t);
	assert_true(http_session_awaits_client(t->session));
	let_time_pass(t, HTTP_IDLE_TIMEOUT_MS);
	assert_false(r->is_closed);
	let_time_pass(t, 1);
	assert_int_equal(r->error, NGHTTP2_CANCEL);
	assert_int_equal(t->host.n_pages, 0);
}

#define TWICE(name)                                                                                                    \
	cmocka_unit_test_setup_teardown(name, setup, teardown),                                                        \
	{                                                                                                              \
		#name " by octet", name, setup_by_octet, teardown, NULL                                                \
	}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TWICE(requests_do_not_wait_for_each_other),
		TWICE(long_bodies_go_both_ways),
		TWICE(a_stream_ends_when_its_page_says_so),
		TWICE(an_answer_that_is_cut_short_is_an_error),
		TWICE(too_much_is_refused_at_once),
		TWICE(a_node_that_stops_answers_first),
		TWICE(a_body_waits_for_the_login),
		TWICE(bodies_before_the_login_stay_within_the_window),
		TWICE(a_wrong_login_ends_its_stream_alone),
		cmocka_unit_test_setup_teardown(a_refused_body_is_not_read_for_ever, setup, teardown),
		TWICE(a_stalled_body_times_out),
		TWICE(an_answer_without_a_window_times_out),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
