/* httpd/http2.c - the HTTP/2 wire protocol (RFC 9113).  libnghttp2 handles streams, frames, flow control and header
 * field validation.
 *
 * Each stream is an exchange.  The library pulls response data while it produces output, and calls the routes while it
 * consumes input; a response given at any other time wakes the session. */
#include <assert.h>
#include <nghttp2/nghttp2.h>
#include <utlist.h>

#include "httpd/session.h"
#include "lib/base/log.h"

#include "lib/base/banned.h"

struct http2 {
	struct http_session *session;
	nghttp2_session *wire;
	struct http_exchange *all;
	bool is_broken;
};

static struct http_exchange *exchange_of(const struct http2 *t, int32_t stream)
{
	return nghttp2_session_get_stream_user_data(t->wire, stream);
}

/* Input. ----------------------------------------------------------------------------------------------------------- */

static bool is_request(const nghttp2_frame *frame)
{
	return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
}

static int on_begin_headers(nghttp2_session *wire, const nghttp2_frame *frame, void *ctx)
{
	struct http2 *t = ctx;
	struct http_exchange *x;

	if (!is_request(frame))
		return 0;
	x = exchange_create(t->session);
	x->stream = frame->hd.stream_id;
	x->head.length = HTTP_UNKNOWN;
	DL_APPEND(t->all, x);
	return nghttp2_session_set_stream_user_data(wire, x->stream, x);
}

static void take_pseudo(struct head *h, struct view name, struct view value)
{
	if (view_equal(name, VIEW(":method")))
		h->method = value;
	else if (view_equal(name, VIEW(":path")))
		h->target = value;
	else if (view_equal(name, VIEW(":authority")))
		h->host = value;
}

static int on_header(nghttp2_session *wire, const nghttp2_frame *frame, const uint8_t *name_at, size_t name_len,
		     const uint8_t *value_at, size_t value_len, uint8_t flags, void *ctx)
{
	struct http_exchange *x = exchange_of(ctx, frame->hd.stream_id);
	struct view name = view_of(name_at, name_len), value = view_of(value_at, value_len);

	(void)wire;
	(void)flags;
	if (!x || !is_request(frame))
		return 0; /* a trailer */
	x->head_len += name.len + value.len + 4;
	if (x->head_len > HTTP_HEAD_MAX)
		return 0;
	value = arena_copy(&x->arena, value);
	if (name.len > 0 && name.at[0] == ':')
		take_pseudo(&x->head, name, value);
	else if (!exchange_add_field(x, arena_copy(&x->arena, name), value))
		x->head_len = HTTP_HEAD_MAX + 1;
	return 0;
}

static void begin_exchange(struct http_exchange *x, bool has_body)
{
	struct head *h = &x->head;

	x->has_head = true;
	if (!h->host.at)
		h->host = http_field(x, "host");
	if (!has_body)
		h->length = 0;
	else
		(void)view_decimal(http_field(x, "content-length"), UINT64_MAX - 1, &h->length);
	if (x->head_len <= HTTP_HEAD_MAX && h->target.len <= HTTP_LINE_MAX) {
		serve_begin(x, h);
		return;
	}
	x->request.address = x->session->peer.address;
	x->request.secure = x->session->peer.secure;
	http_answer_text(x, 431, "The request header is too large.");
}

static int on_frame(nghttp2_session *wire, const nghttp2_frame *frame, void *ctx)
{
	const bool ends = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
	struct http_exchange *x;

	(void)wire;
	if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
		return 0;
	x = exchange_of(ctx, frame->hd.stream_id);
	if (x && is_request(frame))
		begin_exchange(x, !ends);
	if (x && ends)
		serve_end(x);
	return 0;
}

static int on_data(nghttp2_session *wire, uint8_t flags, int32_t stream, const uint8_t *at, size_t len, void *ctx)
{
	struct http_exchange *x = exchange_of(ctx, stream);

	(void)flags;
	if (x)
		serve_body(x, view_of(at, len));
	if (!x || (!x->is_paused && x->ahead.len == 0))
		return nghttp2_session_consume(wire, stream, len);
	x->unread += len;
	return 0;
}

static int on_close(nghttp2_session *wire, int32_t stream, uint32_t error, void *ctx)
{
	struct http2 *t = ctx;
	struct http_exchange *x = exchange_of(t, stream);

	(void)error;
	if (!x)
		return 0;
	(void)nghttp2_session_set_stream_user_data(wire, stream, NULL);
	(void)nghttp2_session_consume_connection(wire,
						 x->unread); /* or the connection's window would shrink permanently */
	session_log_exchange(t->session, x);
	DL_DELETE(t->all, x);
	exchange_detach(&x);
	return 0;
}

/* Output. ---------------------------------------------------------------------------------------------------------- */

static ssize_t read_answer(nghttp2_session *wire, int32_t stream, uint8_t *to, size_t room, uint32_t *flags,
			   nghttp2_data_source *source, void *ctx)
{
	struct http_exchange *x = source->ptr;
	struct view piece;

	(void)wire;
	(void)stream;
	(void)ctx;
	if (exchange_unsent(x).len == 0 && !exchange_ask_more(x) && !x->is_ended) {
		x->is_starved = true;
		return NGHTTP2_ERR_DEFERRED;
	}
	piece = view_sub(exchange_unsent(x), 0, room);
	if (piece.len > 0)
		memcpy(to, piece.at, piece.len);
	exchange_pulled(x, piece.len);
	x->blocked_ms = 0;
	if (!exchange_is_sent(x))
		return (ssize_t)piece.len;
	if (x->is_aborted)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE; /* the stream is reset */
	*flags |= NGHTTP2_DATA_FLAG_EOF;
	return (ssize_t)piece.len;
}

static nghttp2_nv pair_of(struct view name, struct view value)
{
	return (nghttp2_nv){ (uint8_t *)name.at, (uint8_t *)value.at, name.len, value.len, NGHTTP2_NV_FLAG_NONE };
}

static void submit(struct http2 *t, struct http_exchange *x)
{
	const bool has_body = !x->head_only && x->length > 0 && x->status != 204 && x->status != 304;
	nghttp2_data_provider body = { .source.ptr = x, .read_callback = read_answer };
	char status[16], length[24];
	nghttp2_nv fields[EXCHANGE_RESPONSE_FIELDS_MAX + 2];
	size_t n = 0;

	(void)snprintf(status, sizeof(status), "%u", x->status);
	(void)snprintf(length, sizeof(length), "%llu", (unsigned long long)x->length);
	fields[n++] = pair_of(VIEW(":status"), view_str(status));
	for (unsigned i = 0; i < x->n_response_fields; i++)
		fields[n++] = pair_of(x->response_fields[i].name, x->response_fields[i].value);
	if (x->length != HTTP_UNKNOWN && x->status != 204 && x->status != 304)
		fields[n++] = pair_of(VIEW("content-length"), view_str(length));
	x->is_submitted = true;
	if (nghttp2_submit_response(t->wire, x->stream, fields, n, has_body ? &body : NULL) != 0)
		t->is_broken = true;
}

/* Passes new responses, data and window updates to the library. */
static void look_at_all(struct http2 *t)
{
	struct http_exchange *x;

	DL_FOREACH(t->all, x) {
		if (x->unread > 0 && !x->is_paused) {
			(void)nghttp2_session_consume(t->wire, x->stream, x->unread);
			x->unread = 0;
		}
		serve_resume(x);
		if (x->status != 0 && !x->is_submitted)
			submit(t, x);
		if (x->is_submitted && !x->is_starved)
			/* Without a window the library would not ask, and the stall would go undetected. */
			(void)exchange_ask_more(x);
		if (x->is_starved && (exchange_unsent(x).len > 0 || x->is_ended)) {
			x->is_starved = false;
			(void)nghttp2_session_resume_data(t->wire, x->stream);
		}
	}
}

static void reset(struct http2 *t, const struct http_exchange *x, uint32_t error)
{
	(void)nghttp2_submit_rst_stream(t->wire, NGHTTP2_FLAG_NONE, x->stream, error);
}

/* True if the response is sent, and the rest of the request is not worth waiting for (RFC 9113 8.1).  The stream is not
 * reset immediately: curl would report the reset instead of the response. */
static bool is_needless(const struct http2 *t, const struct http_exchange *x)
{
	return !x->is_whole && nghttp2_session_get_stream_local_close(t->wire, x->stream) == 1 &&
	       (serve_has_dropped_enough(x) || serve_is_too_slow(x) || t->session->is_draining);
}

/* Ends streams that the client has stalled: PINGs or other streams may keep their connection alive indefinitely. Called
 * once everything that flow control allows has been sent. */
static void expire_streams(struct http2 *t)
{
	const int64_t now_ms = session_now_ms(t->session);
	struct http_exchange *x;

	DL_FOREACH(t->all, x) {
		if (x->blocked_ms == 0 && exchange_unsent(x).len > 0)
			x->blocked_ms = now_ms;
		if (x->blocked_ms != 0 && now_ms - x->blocked_ms > HTTP_IDLE_TIMEOUT_MS) {
			reset(t, x, NGHTTP2_CANCEL);
		} else if (!x->has_head && now_ms - x->since_ms > HTTP_HEAD_TIMEOUT_MS) {
			t->is_broken = true; /* no other frame may interrupt a header block (RFC 9113 6.10) */
		} else if (x->status == 0 && serve_is_too_slow(x)) {
			exchange_refuse(x, 408, "The request timed out.");
			submit(t, x);
		}
		if (is_needless(t, x))
			reset(t, x, NGHTTP2_NO_ERROR);
	}
}

/* True if output was produced, so there may be more. */
static bool put_output(struct http2 *t, struct buf *out)
{
	const size_t before = out->len;
	const uint8_t *at;
	ssize_t len;

	while (out->len < HTTP_OUT_HIGH && (len = nghttp2_session_mem_send(t->wire, &at)) != 0) {
		if (len < 0) {
			t->is_broken = true;
			return false;
		}
		buf_put(out, view_of(at, (size_t)len));
	}
	return out->len > before;
}

/* Lifecycle. ------------------------------------------------------------------------------------------------------- */

static void make_wire(struct http2 *t)
{
	const nghttp2_settings_entry settings[] = {
		{ NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, HTTP_STREAMS_MAX },
		{ NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, HTTP_WINDOW },
		{ NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, HTTP_HEAD_MAX },
	};
	nghttp2_session_callbacks *callbacks;
	nghttp2_option *options;
	int bad = nghttp2_session_callbacks_new(&callbacks) | nghttp2_option_new(&options);

	assert(bad == 0); /* fails only when out of memory */
	nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
	nghttp2_option_set_no_auto_window_update(options, 1);
	bad = nghttp2_session_server_new2(&t->wire, callbacks, t, options);
	assert(bad == 0);
	nghttp2_option_del(options);
	nghttp2_session_callbacks_del(callbacks);
	bad = nghttp2_submit_settings(t->wire, NGHTTP2_FLAG_NONE, settings, sizeof(settings) / sizeof(settings[0])) |
	      nghttp2_session_set_local_window_size(t->wire, NGHTTP2_FLAG_NONE, 0, HTTP_WINDOWS);
	assert(bad == 0);
}

struct http2 *http2_create(struct http_session *s)
{
	struct http2 *t = mem_zalloc(sizeof(*t));

	t->session = s;
	make_wire(t);
	return t;
}

void http2_destroy(struct http2 **at)
{
	struct http2 *t = *at;
	struct http_exchange *x, *next;

	*at = NULL;
	if (!t)
		return;
	nghttp2_session_del(t->wire);
	DL_FOREACH_SAFE(t->all, x, next)
		exchange_detach(&(struct http_exchange *){ x });
	mem_free(t);
}

/* True if only `endless` responses remain, which shutdown does not wait for. */
static bool may_end(const struct http2 *t)
{
	const struct http_exchange *x;

	DL_FOREACH(t->all, x)
		if (!x->route || !x->route->endless)
			return false;
	return true;
}

enum session_want http2_step(struct http2 *t, struct buf *in, struct buf *out)
{
	ssize_t used = in->len > 0 ? nghttp2_session_mem_recv(t->wire, in->at, in->len) : 0;

	if (used < 0) {
		log_say(LOG_DEBUG, "http-broken", "session", t->session->id, "error", nghttp2_strerror((int)used),
			NULL);
		t->is_broken = true;
	}
	buf_consume(in, used < 0 ? in->len : (size_t)used);
	for (;;) {
		look_at_all(t);
		if (out->len >= HTTP_OUT_HIGH)
			return SESSION_WRITE;
		if (put_output(t, out))
			continue;
		expire_streams(t);
		if (!put_output(t, out))
			break;
	}
	if (t->is_broken || (!nghttp2_session_want_read(t->wire) && !nghttp2_session_want_write(t->wire)) ||
	    (t->session->is_draining && may_end(t)))
		return SESSION_CLOSE;
	return SESSION_READ;
}

const struct http_exchange *http2_exchanges(const struct http2 *t)
{
	return t->all;
}

void http2_drain(struct http2 *t)
{
	(void)nghttp2_submit_goaway(t->wire, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(t->wire),
				    NGHTTP2_NO_ERROR, NULL, 0);
}
