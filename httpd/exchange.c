/* httpd/exchange.c - builds a route's response and buffers it until it is sent (exchange.h). */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#include "httpd/exchange_state.h"
#include "httpd/session.h"
#include "lib/base/calendar.h"

#include "lib/base/banned.h"

#define TEXT_PLAIN    "text/plain; charset=utf-8"
#define RETRY_AFTER_S "10"
#define OVERHEAD      2048u /* bytes that the route and libnghttp2 keep for an exchange, roughly */

/* Strict-Transport-Security. */
#define SECURE_ONLY "max-age=31536000" /* a year; RFC 6797 6.1.1 */

/* Lifecycle. ------------------------------------------------------------------------------------------------------- */

struct http_exchange *exchange_create(struct http_session *s)
{
	struct http_exchange *x = mem_zalloc(sizeof(*x));

	x->session = s;
	arena_init(&x->arena);
	buf_init(&x->body, SIZE_MAX);
	buf_init(&x->ahead, SIZE_MAX);
	buf_init(&x->out, SIZE_MAX);
	x->since_ms = session_now_ms(s);
	x->asked = arena_alloc(&x->arena, HTTP_FIELDS_MAX * sizeof(x->asked[0]));
	return x;
}

static void release_out(struct http_exchange *x)
{
	if (!x->is_static)
		buf_finish(&x->out);
	buf_init(&x->out, SIZE_MAX);
	x->is_static = false;
	x->at = 0;
}

static void destroy(struct http_exchange *x)
{
	if (x->producer && x->producer->destroy)
		x->producer->destroy(x->producer);
	if (x->route && x->route->gone)
		x->route->gone(x);
	release_out(x);
	arena_finish(&x->arena);
	mem_free(x);
}

size_t exchange_memory(const struct http_exchange *x)
{
	return OVERHEAD + sizeof(*x) + x->arena.used + x->body.len + x->ahead.len + (x->is_static ? 0 : x->out.len);
}

void exchange_detach(struct http_exchange **at)
{
	struct http_exchange *x = *at;

	*at = NULL;
	if (!x)
		return;
	x->session = NULL;
	/* Free the body now: a pending login may hold the exchange for long, and its memory is no longer accounted. */
	if (x->body.at)
		explicit_bzero(x->body.at, x->body.len); /* it may hold a password */
	buf_finish(&x->body);
	buf_finish(&x->ahead);
	if (x->holds == 0)
		destroy(x);
}

void http_hold(struct http_exchange *x)
{
	x->holds++;
}

void http_release(struct http_exchange *x)
{
	assert(x->holds > 0);
	if (--x->holds == 0 && !x->session)
		destroy(x);
}

bool http_is_gone(const struct http_exchange *x)
{
	return !x->session;
}

bool http_is_answered(const struct http_exchange *x)
{
	return !x->session || x->status != 0;
}

bool http_is_ended(const struct http_exchange *x)
{
	return !x->session || x->is_ended;
}

/* Wakes the session, which checks its exchanges at the end of each step. */
static void tell_session(const struct http_exchange *x)
{
	if (x->session)
		session_wake(x->session);
}

void http_pause(struct http_exchange *x)
{
	x->is_paused = !x->is_ended;
}

void http_resume(struct http_exchange *x)
{
	x->is_paused = false;
	x->received = 0;
	if (x->session)
		x->since_ms = session_now_ms(x->session);
	tell_session(x);
}

/* Completes the response.  The rest of the request body is discarded. */
static void end_answer(struct http_exchange *x)
{
	x->is_ended = true;
	http_resume(x);
}

struct http_host *http_host(const struct http_exchange *x)
{
	return x->session ? x->session->host : NULL;
}

void http_set_ctx(struct http_exchange *x, void *ctx)
{
	x->ctx = ctx;
}

void *http_ctx(const struct http_exchange *x)
{
	return x->ctx;
}

void http_take_over(struct http_exchange *x, const struct http_route *next, void *ctx)
{
	struct http_route *route = arena_alloc(&x->arena, sizeof(*route));

	assert(x->is_paused);
	*route = *x->route;
	if (route->gone)
		route->gone(x);
	route->body = next->body;
	route->end = next->end;
	route->gone = next->gone;
	x->route = route;
	x->ctx = ctx;
}

/* The request. ----------------------------------------------------------------------------------------------------- */

const struct http_request *http_request(const struct http_exchange *x)
{
	return &x->request;
}

struct buf *http_body(struct http_exchange *x)
{
	return &x->body;
}

bool exchange_add_field(struct http_exchange *x, struct view name, struct view value)
{
	if (x->n_asked == HTTP_FIELDS_MAX)
		return false;
	x->asked[x->n_asked++] = (struct http_pair){ name, view_trim(value) };
	return true;
}

struct view http_field(struct http_exchange *x, const char *name)
{
	struct view first = VIEW_NONE;
	struct buf all;
	unsigned n = 0;

	buf_init(&all, HTTP_HEAD_MAX + 2 * HTTP_FIELDS_MAX);
	for (unsigned i = 0; i < x->n_asked; i++) {
		if (!view_equal_nocase(x->asked[i].name, view_str(name)))
			continue;
		if (n++ == 0)
			first = x->asked[i].value;
		else /* HTTP/2 may split Cookie into several fields (RFC 9113 8.2.3) */
			buf_puts(&all, view_equal_nocase(view_str(name), VIEW("cookie")) ? "; " : ", ");
		buf_put(&all, x->asked[i].value);
	}
	if (n > 1)
		first = arena_copy(&x->arena, buf_view(&all));
	buf_finish(&all);
	return first.at || n == 0 ? first : VIEW("");
}

/* The response header. --------------------------------------------------------------------------------------------- */

static struct http_pair *find_response_field(struct http_exchange *x, const char *name)
{
	for (unsigned i = 0; i < x->n_response_fields; i++)
		if (view_equal_nocase(x->response_fields[i].name, view_str(name)))
			return &x->response_fields[i];
	return NULL;
}

static struct http_pair copy_field(struct http_exchange *x, const char *name, struct view value)
{
	uint8_t *text = arena_room(&x->arena, value.len + 1);

	for (size_t i = 0; i < value.len; i++)
		text[i] = value.at[i] < ' ' || value.at[i] == 0x7f ? ' ' : value.at[i];
	return (struct http_pair){ arena_copy(&x->arena, view_str(name)), view_of(text, value.len) };
}

void http_add_field(struct http_exchange *x, const char *name, struct view value)
{
	if (x->is_refused)
		return;
	assert(x->n_response_fields < EXCHANGE_RESPONSE_FIELDS_MAX);
	x->response_fields[x->n_response_fields++] = copy_field(x, name, value);
}

void http_set_field(struct http_exchange *x, const char *name, struct view value)
{
	struct http_pair *field = find_response_field(x, name);

	if (field && !x->is_refused)
		*field = copy_field(x, name, value);
	else
		http_add_field(x, name, value);
}

static void set_default(struct http_exchange *x, const char *name, const char *value)
{
	if (!find_response_field(x, name))
		http_set_field(x, name, view_str(value));
}

static void begin_answer(struct http_exchange *x, unsigned status, const char *type, uint64_t length)
{
	assert(x->status == 0);
	x->status = status;
	x->length = length;
	if (!x->session)
		return;
	http_set_field(x, "Date", view_str(calendar_http_date(clock_unix_s(x->session->clock)).s));
	if (type)
		http_set_field(x, "Content-Type", view_str(type));
	set_default(x, "Cache-Control", x->tag.len ? "no-cache" : "no-store");
	set_default(x, "Content-Security-Policy", HTTP_CONTENT_POLICY);
	set_default(x, "X-Content-Type-Options", "nosniff");
	set_default(x, "Referrer-Policy", "same-origin");
	if (status == 401) /* RFC 9110 15.5.2 */
		set_default(x, "WWW-Authenticate", HTTP_BEARER_CHALLENGE);
	if (status == 429 || status == 503)
		set_default(x, "Retry-After", RETRY_AFTER_S);
	if (x->request.secure)
		set_default(x, "Strict-Transport-Security", SECURE_ONLY);
}

/* Entity tags and ranges. ------------------------------------------------------------------------------------------ */

void http_set_etag(struct http_exchange *x, struct view tag)
{
	struct buf quoted;

	buf_init(&quoted, tag.len + 2);
	buf_putc(&quoted, '"');
	buf_put(&quoted, tag);
	buf_putc(&quoted, '"');
	x->tag = arena_copy(&x->arena, buf_view(&quoted));
	buf_finish(&quoted);
	http_set_field(x, "ETag", x->tag);
}

/* True if If-None-Match matches the ETag, by weak comparison (RFC 9110 13.1.2). */
static bool client_has_it(struct http_exchange *x)
{
	struct view known = http_field(x, "if-none-match");

	while (known.len > 0) {
		struct view tag = view_trim(view_cut(&known, ','));

		if (view_starts(tag, VIEW("W/")))
			tag = view_from(tag, 2);
		if (view_equal(tag, x->tag) || view_equal(tag, VIEW("*")))
			return true;
	}
	return false;
}

/* Parses "bytes=100-199", "bytes=100-" or "bytes=-50".  False if the range is unsupported or If-Range does not match,
 * so the whole content is sent.  *from > *to: the range is unsatisfiable. */
static bool read_range(struct http_exchange *x, uint64_t len, uint64_t *from, uint64_t *to)
{
	struct view range = http_field(x, "range"), since = http_field(x, "if-range"), first;
	uint64_t n;

	if (!view_starts_nocase(range, VIEW("bytes=")) || (since.at && !view_equal(since, x->tag)) || len == 0)
		return false;
	range = view_from(range, 6);
	if (view_find(range, 0, '-') == range.len)
		return false;
	first = view_cut(&range, '-');
	*to = len - 1;
	if (first.len == 0) {
		if (!view_decimal(range, UINT64_MAX, &n))
			return false;
		*from = n < len ? len - n : 0;
		return true;
	}
	if (!view_decimal(first, UINT64_MAX, from))
		return false;
	if (range.len == 0)
		return true;
	if (!view_decimal(range, UINT64_MAX, &n) || n < *from)
		return false;
	*to = n < len ? n : len - 1;
	return true;
}

/* Narrows `part`, which is the whole content, to what the client lacks and asks for.  Returns the status code. */
static unsigned select_range(struct http_exchange *x, struct http_range *part)
{
	const uint64_t len = part->len;
	uint64_t from, to;
	char text[96];

	if (client_has_it(x)) {
		part->len = 0;
		return 304;
	}
	http_set_field(x, "Accept-Ranges", VIEW("bytes"));
	if (x->head_only || !read_range(x, len, &from, &to))
		return 200;
	if (from > to) {
		(void)snprintf(text, sizeof(text), "bytes */%llu", (unsigned long long)len);
		http_set_field(x, "Content-Range", view_str(text));
		part->len = 0;
		return 416;
	}
	(void)snprintf(text, sizeof(text), "bytes %llu-%llu/%llu", (unsigned long long)from, (unsigned long long)to,
		       (unsigned long long)len);
	http_set_field(x, "Content-Range", view_str(text));
	*part = (struct http_range){ from, to + 1 - from };
	return 206;
}

/* Responses. ------------------------------------------------------------------------------------------------------- */

/* Responds with the contents of `out`. */
static void answer_whole(struct http_exchange *x, unsigned status, const char *type)
{
	if (x->tag.len && status == 200 && x->request.method == HTTP_GET) {
		struct http_range part = { 0, x->out.len };

		status = select_range(x, &part);
		x->at = (size_t)part.from;
		x->out.len = (size_t)(part.from + part.len);
	}
	begin_answer(x, status, status == 304 || status == 204 ? NULL : type, x->out.len - x->at);
	end_answer(x);
}

void http_answer(struct http_exchange *x, unsigned status, const char *type, struct buf *body)
{
	if (x->is_refused) {
		buf_release(body);
		return;
	}
	release_out(x);
	x->out = *body;
	buf_init(body, body->max);
	x->out.max = SIZE_MAX;
	answer_whole(x, status, type);
}

void http_answer_static(struct http_exchange *x, unsigned status, const char *type, struct view body)
{
	if (x->is_refused)
		return;
	release_out(x);
	x->out = (struct buf){ .at = (uint8_t *)body.at, .len = body.len };
	x->is_static = true;
	answer_whole(x, status, type);
}

void http_answer_text(struct http_exchange *x, unsigned status, const char *fmt, ...)
{
	char text[1024];
	struct buf body;
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	buf_init(&body, sizeof(text) + 1);
	buf_puts(&body, text);
	buf_putc(&body, '\n');
	http_answer(x, status, TEXT_PLAIN, &body);
	buf_finish(&body);
}

void http_begin(struct http_exchange *x, unsigned status, const char *type, uint64_t length)
{
	if (x->is_refused)
		return;
	begin_answer(x, status, type, length);
	tell_session(x);
}

struct http_range http_begin_range(struct http_exchange *x, const char *type, uint64_t length)
{
	struct http_range part = { 0, length };
	const unsigned status = select_range(x, &part);

	http_begin(x, status, status == 304 ? NULL : type, part.len);
	part.len = x->head_only ? 0 : part.len;
	return part;
}

void http_set_producer(struct http_exchange *x, struct http_producer *p)
{
	assert(!x->producer);
	x->producer = p;
}

bool http_send(struct http_exchange *x, struct view piece)
{
	assert(x->status != 0 && (!x->is_ended || x->is_refused));
	if (!x->session || x->head_only || x->is_refused)
		return true;
	if (x->out.len - x->at + piece.len > HTTP_HELD_MAX)
		return false;
	x->sent += piece.len;
	assert(x->sent <= x->length);
	buf_put(&x->out, piece);
	tell_session(x);
	return true;
}

void http_end(struct http_exchange *x)
{
	assert(x->status != 0);
	if (x->is_refused)
		return;
	if (x->length != HTTP_UNKNOWN && x->sent < x->length && !x->head_only)
		x->is_aborted = true;
	end_answer(x);
}

void http_abort(struct http_exchange *x)
{
	if (x->is_refused)
		return;
	if (x->status == 0)
		begin_answer(x, 500, NULL, 0);
	x->is_aborted = true;
	end_answer(x);
}

void exchange_refuse(struct http_exchange *x, unsigned status, const char *text)
{
	if (x->status == 0)
		http_answer_text(x, status, "%s", text);
	else if (!x->is_ended)
		http_abort(x);
	x->is_refused = true;
}

void exchange_pulled(struct http_exchange *x, size_t len)
{
	x->at += len;
	if (x->at == x->out.len)
		release_out(x);
}

bool exchange_ask_more(struct http_exchange *x)
{
	if (x->status == 0 || x->is_ended || x->head_only)
		return false;
	if (x->at == x->out.len && x->producer)
		x->producer->more(x->producer);
	return x->at < x->out.len || x->is_ended;
}
