/* node/http/relay_serve.c - the holder's end of a passed HTTP request (relay.h, relay_call.h). */
#include "httpd/relayed.h"
#include "lib/base/json_make.h"
#include "node/http/relay.h"
#include "node/http/relay_call.h"
#include "node/http/web_user.h"
#include "node/requests.h"
#include "replicate/cluster/host.h"
#include "replicate/cluster/pass.h"

#include "lib/base/banned.h"

/* Only the steps use `session`. */
struct passed_request {
	struct page_host host; /* first: it is cast back */
	struct relay_waiter waiter;
	struct pass_conn *conn;
	struct http_settings settings;
	struct http_peer peer;
	struct http_session *session;
	const char *method, *target;
	json_int_t length;
	json_t *fields;
	bool is_received; /* the whole request */
	bool is_complete; /* the call */
	json_t *response; /* its head; NULL: there is none yet */
	struct buf piece;
	enum http_progress progress;
	struct failure why; /* only the caller reports a failure */
};

static void wake(struct http_host *h)
{
	relay_wake(&((struct passed_request *)h)->waiter);
}

/* Steps on the worker. --------------------------------------------------------------------------------------------- */

static bool begin_session(void *ctx)
{
	struct passed_request *p = ctx;

	p->session = http_session_create(&p->settings, &p->host.http, &p->peer, p->host.worker->node->clock);
	for (const char *const *name = relay_request_fields; *name; name++) {
		const char *value = json_string_value(json_object_get(p->fields, *name));

		if (value)
			http_relayed_add_field(p->session, *name, view_str(value));
	}
	http_relayed_begin(p->session, view_str(p->method), view_str(p->target), (uint64_t)p->length);
	return true;
}

static bool take_head(void *ctx)
{
	struct passed_request *p = ctx;
	uint64_t length;
	const unsigned status = http_relayed_status(p->session, &length);
	json_t *fields;

	if (status == 0)
		return false;
	fields = json_object();
	for (const char *const *name = relay_response_fields; *name; name++) {
		const struct view value = http_relayed_field(p->session, *name);

		if (value.at)
			(void)json_object_set_new(fields, *name, json_make_text(value));
	}
	p->response =
		json_pack("{s:i, s:I, s:o}", "status", (int)status, "length", (json_int_t)length, "fields", fields);
	return true;
}

static bool give_piece(void *ctx)
{
	struct passed_request *p = ctx;

	return take_head(p) || http_relayed_put(p->session, buf_view(&p->piece));
}

static bool take_piece(void *ctx)
{
	struct passed_request *p = ctx;

	p->progress = http_relayed_pull(p->session, &p->piece);
	return p->piece.len > 0 || p->progress != HTTP_GOES_ON;
}

static bool end_session(void *ctx)
{
	http_session_destroy(&((struct passed_request *)ctx)->session);
	return true;
}

/* The fiber.  False means that the call is aborted. ---------------------------------------------------------------- */

/* After the request, input can only be the end of the connection. */
static bool await_step(struct passed_request *p, bool (*step)(void *ctx))
{
	while (!relay_try(&p->waiter, step, p))
		if (p->is_received && pass_await_input(p->conn, 0))
			return false;
	return true;
}

static bool read_piece(struct passed_request *p)
{
	buf_release(&p->piece);
	if (pass_read_frame(p->conn, &p->piece, &p->why) != FAIL_NONE)
		return false;
	p->is_received = p->piece.len == 0;
	return true;
}

static bool await_response(struct passed_request *p)
{
	while (!p->is_received && !p->response)
		if (!read_piece(p) || !await_step(p, give_piece))
			return false;
	return p->response || await_step(p, take_head);
}

static bool send_response(struct passed_request *p)
{
	if (pass_write_json(p->conn, p->response, &p->why) != FAIL_NONE)
		return false;
	while (p->progress == HTTP_GOES_ON) {
		buf_release(&p->piece);
		if (!await_step(p, take_piece) ||
		    (p->piece.len > 0 && relay_write_piece(p->conn, buf_view(&p->piece), p->host.laptop_user.len > 0,
							   &p->why) != FAIL_NONE))
			return false;
	}
	return p->progress == HTTP_COMPLETE && pass_write_frame(p->conn, VIEW(""), &p->why) == FAIL_NONE;
}

/* The rest of a refused request is discarded, because the caller reads the response only between two writes. */
static void converse(void *ctx)
{
	struct passed_request *p = ctx;
	bool is_sound;

	pass_set_timeout(p->conn, -1);
	(void)relay_try(&p->waiter, begin_session, p);
	is_sound = await_response(p) && send_response(p);
	(void)relay_try(&p->waiter, end_session, p);
	while (is_sound && !p->is_received)
		is_sound = read_piece(p);
	p->is_complete = is_sound;
}

/* The caller has already insisted on TLS where it is due. */
static bool read_head(struct passed_request *p, json_t *head, const char *client)
{
	int is_local = 0;

	if (!client ||
	    json_unpack(head, "{s:s, s:s, s:I, s:o, s:s, s:b}", "method", &p->method, "target", &p->target, "length",
			&p->length, "fields", &p->fields, "base", &p->host.passed_base_url, "local", &is_local) != 0)
		return false;
	p->peer = (struct http_peer){
		.secure = true, .local = is_local, .address = view_str(client), .id = VIEW("passed")
	};
	return true;
}

/* (H5) Replaces the laptop's session, whose secret is unknown here, by a token that never leaves this node. */
static bool restrict_to_user(struct passed_request *p, const json_t *head, struct view user)
{
	const char *session = json_string_value(json_object_get(head, "session"));
	struct web_user vouched = { 0 };
	struct buf field;
	bool is_own;

	p->host.laptop_user = user;
	p->settings.n_routes = PAGE_LAPTOP_ROUTES;
	p->peer.local = false;
	(void)json_object_del(p->fields, "Cookie");
	if (!session || !*session)
		return user.len > 0;
	arena_init(&vouched.arena);
	buf_init(&field, SIZE_MAX);
	is_own = web_session_read(view_str(session), &vouched.arena, &vouched.session) &&
		 view_equal(vouched.session.user, user);
	if (is_own) {
		/* The laptop has checked the expiry by its own clock, which may differ from this one. */
		vouched.session.until_s = clock_unix_s(p->host.worker->node->clock) + WEB_SESSION_S;
		buf_puts(&field, "Bearer ");
		web_user_put_token(p->host.worker->node, &vouched, &field);
		(void)json_object_set_new(p->fields, "Authorization", json_make_text(buf_view(&field)));
	}
	buf_finish(&field);
	web_user_finish(&vouched);
	return is_own;
}

/* The limit keeps event streams from taking all of the transport's calls. */
static void serve_request(void *node, struct pass_conn *c, const struct pass_request *r)
{
	struct worker *w = worker_of_user(node, r->user);
	struct passed_request p = { .host = { .http = { wake }, .worker = w },
				    .waiter = { w, PTHREAD_MUTEX_INITIALIZER },
				    .conn = c,
				    .settings = { .routes = page_routes, .n_routes = page_n_routes } };
	struct limiter *limiter = w->node->requests->limiters[REQUEST_PASSED_HTTP];
	json_t *head = NULL;

	buf_init(&p.piece, RELAY_PIECE_MAX);
	if (pass_read_json(c, RELAY_HEAD_MAX, &head, &p.why) == FAIL_NONE && read_head(&p, head, r->client) &&
	    (strcmp(r->service, RELAY_SERVICE) == 0 || restrict_to_user(&p, head, r->user)) &&
	    limiter_acquire(limiter, r->user, &p.why) == FAIL_NONE) {
		resumable_wait(converse, &p);
		limiter_release(limiter, r->user);
	}
	if (p.is_complete)
		pass_release(&p.conn);
	else
		pass_close(&p.conn);
	buf_finish(&p.piece);
	json_decref(p.response);
	json_decref(head);
	pthread_mutex_destroy(&p.waiter.lock);
}

void relay_serve_start(struct node *n)
{
	pass_serve(n->host->pass, RELAY_SERVICE, serve_request, n);
	pass_serve_limited(n->host->pass, RELAY_LAPTOP_SERVICE, serve_request, n);
}
