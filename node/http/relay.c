/* node/http/relay.c - the calling end of a passed HTTP request (relay.h, relay_call.h).
 *
 * The exchange is not held, so a client that disconnects cuts the call.  The relay is freed when both the exchange and
 * the job have ended. */
#include "node/http/relay.h"

#include "lib/base/json_make.h"
#include "node/catch_up.h"
#include "node/http/api.h"
#include "node/http/base_url.h"
#include "node/http/credentials.h"
#include "node/http/relay_call.h"
#include "node/http/upstreams.h"
#include "node/requests.h"
#include "replicate/cluster/host.h"

#include "lib/base/banned.h"

struct http_relay {
	struct job job; /* first: it is cast back */
	struct http_producer producer;
	struct relay_waiter waiter;
	struct node *node;
	struct arena arena; /* holds the strings of `request` */
	struct pass_request request;
	bool is_upload;

	/* Of the worker: */
	struct http_exchange *x;    /* NULL: it has ended */
	struct pass_conn *cuttable; /* `conn`, while it is open */
	bool is_received;           /* the client has sent the whole request */
	bool has_begun, wants_more; /* the response */
	bool is_job_done;

	/* Of the job, and of the steps that it waits for: */
	struct pass_conn *conn;
	json_t *head; /* of the request, then of the response */
	struct buf piece;
	bool is_last_piece;
	bool is_sent;      /* the whole request */
	bool is_abandoned; /* by the client */
	unsigned status;
	uint64_t length; /* of the response body, or HTTP_UNKNOWN */
	enum fail result;
	struct failure why;
};

/* The body suits both JMAP (RFC 7807) and api.h. */
static void refuse(struct http_exchange *x, unsigned status, const char *text)
{
	api_answer_now(x, status,
		       json_pack("{s:s, s:i, s:s, s:o}", "type", "about:blank", "status", (int)status, "detail", text,
				 "error", api_sentence(text)));
}

/* Steps on the worker. --------------------------------------------------------------------------------------------- */

/* The session ends a request by itself if the body is too long or too slow. */
static bool is_abandoned(struct http_relay *r)
{
	r->is_abandoned = !r->x || http_is_ended(r->x);
	return r->is_abandoned;
}

static bool take_piece(void *ctx)
{
	struct http_relay *r = ctx;
	struct buf *body;

	r->cuttable = r->conn;
	if (is_abandoned(r))
		return true;
	body = http_body(r->x);
	buf_put(&r->piece, view_sub(buf_view(body), 0, RELAY_PIECE_MAX));
	if (body->len > 0)
		buf_consume(body, r->piece.len);
	if (body->len < RELAY_PIECE_MAX && body->len + r->piece.len >= RELAY_PIECE_MAX)
		http_resume(r->x);
	r->is_last_piece = r->is_received && body->len == 0;
	return r->piece.len > 0 || r->is_last_piece;
}

static void begin_response(struct http_relay *r)
{
	const json_t *fields = json_object_get(r->head, "fields");

	for (const char *const *name = relay_response_fields; *name; name++) {
		const char *value = json_string_value(json_object_get(fields, *name));

		if (value)
			http_set_field(r->x, *name, view_str(value));
	}
	http_begin(r->x, r->status, NULL, r->length);
	r->has_begun = r->wants_more = true;
}

/* The last piece does not wait for the client, so that the connection is free for the next call. */
static bool give_piece(void *ctx)
{
	struct http_relay *r = ctx;

	if (is_abandoned(r))
		return true;
	if (!r->has_begun)
		begin_response(r);
	if (!r->wants_more && !r->is_last_piece)
		return false;
	r->wants_more = r->piece.len == 0;
	if (!http_send(r->x, buf_view(&r->piece)))
		http_abort(r->x);
	if (r->is_last_piece) {
		r->cuttable = NULL;
		http_end(r->x);
	}
	return true;
}

/* The job. --------------------------------------------------------------------------------------------------------- */

/* Stops early if the holder responds. */
static enum fail send_request(struct http_relay *r)
{
	enum fail f = pass_write_json(r->conn, r->head, &r->why);

	while (f == FAIL_NONE && !r->is_last_piece && !r->is_abandoned) {
		if (relay_try(&r->waiter, take_piece, r) && r->piece.len > 0)
			f = pass_write_frame(r->conn, buf_view(&r->piece), &r->why);
		buf_release(&r->piece);
		if (f == FAIL_NONE && !r->is_last_piece && pass_await_input(r->conn, 0))
			break;
	}
	r->is_sent = r->is_last_piece;
	r->is_last_piece = false;
	return f == FAIL_NONE && r->is_sent ? pass_write_frame(r->conn, VIEW(""), &r->why) : f;
}

static enum fail read_head(struct http_relay *r)
{
	json_int_t status, length;
	json_t *head;
	const enum fail f = pass_read_json(r->conn, RELAY_HEAD_MAX, &head, &r->why);

	if (f != FAIL_NONE)
		return f;
	json_decref(r->head);
	r->head = head;
	if (json_unpack(head, "{s:I, s:I}", "status", &status, "length", &length) != 0 || status < 200 || status > 599)
		return fail_with(&r->why, FAIL_REFUSED, "the holder's response is malformed");
	r->status = (unsigned)status;
	r->length = (uint64_t)length;
	if (r->is_upload && status == 200)
		upstream_note_upload(r->node, r->request.user, pass_peer(r->conn));
	return FAIL_NONE;
}

/* Reads the final empty frame along with the last bytes: a client that has those may disconnect at once. */
static enum fail read_piece(struct http_relay *r, uint64_t *left)
{
	enum fail f = relay_read_piece(r->conn, r->request.is_open_to_limited, &r->piece, &r->why);

	if (f == FAIL_NONE && r->piece.len > 0 && r->piece.len == *left)
		f = relay_read_piece(r->conn, r->request.is_open_to_limited, &r->piece, &r->why);
	if (f != FAIL_NONE)
		return f;
	if (r->piece.len > *left)
		return fail_with(&r->why, FAIL_REFUSED, "the holder's response is longer than announced");
	*left -= r->piece.len;
	r->is_last_piece = r->piece.len == 0 || *left == 0;
	return FAIL_NONE;
}

static enum fail receive_response(struct http_relay *r)
{
	enum fail f = read_head(r);
	uint64_t left = r->length;

	if (f == FAIL_NONE && r->length == HTTP_UNKNOWN) /* the first event may be far off */
		(void)relay_try(&r->waiter, give_piece, r);
	while (f == FAIL_NONE && !r->is_last_piece && !r->is_abandoned) {
		f = read_piece(r, &left);
		while (f == FAIL_NONE && !relay_try(&r->waiter, give_piece, r))
			continue;
		buf_release(&r->piece);
	}
	return f;
}

static void converse(void *ctx)
{
	struct http_relay *r = ctx;

	pass_set_timeout(r->conn, -1);
	r->result = send_request(r);
	if (r->result == FAIL_NONE && !r->is_abandoned)
		r->result = receive_response(r);
}

static void call_holder(struct job *j)
{
	struct http_relay *r = (struct http_relay *)j;

	r->result = upstream_open(r->node, &r->request, &r->conn, &r->why);
	if (r->result == FAIL_NONE)
		resumable_wait(converse, r);
}

/* The exchange. ---------------------------------------------------------------------------------------------------- */

static void free_if_unused(struct http_relay *r)
{
	if (r->x || !r->is_job_done)
		return;
	json_decref(r->head);
	buf_finish(&r->piece);
	arena_finish(&r->arena);
	pthread_mutex_destroy(&r->waiter.lock);
	mem_free(r);
}

static void report_failure(struct http_relay *r)
{
	upstream_log_failure(r->request.user, &r->why);
	if (r->has_begun)
		http_abort(r->x);
	else
		refuse(r->x, 503, UPSTREAM_UNAVAILABLE);
}

static void on_job_done(struct job *j)
{
	struct http_relay *r = (struct http_relay *)j;

	r->is_job_done = true;
	r->cuttable = NULL;
	if (r->result == FAIL_NONE && r->is_sent && !r->is_abandoned)
		pass_release(&r->conn);
	else
		pass_close(&r->conn);
	if (r->result != FAIL_NONE && !is_abandoned(r))
		report_failure(r);
	limiter_release(r->node->requests->limiters[REQUEST_PASSED_HTTP], r->request.user);
	atomic_fetch_sub(&r->node->pages, 1);
	free_if_unused(r);
}

/* The exchange's own buffer counts against the memory budget. */
static void on_body(struct http_exchange *x, struct view piece)
{
	struct http_relay *r = http_ctx(x);

	buf_put(http_body(x), piece);
	if (http_body(x)->len >= RELAY_PIECE_MAX)
		http_pause(x);
	relay_wake(&r->waiter);
}

static void on_end(struct http_exchange *x)
{
	struct http_relay *r = http_ctx(x);

	r->is_received = true;
	relay_wake(&r->waiter);
}

static void on_more(struct http_producer *p)
{
	struct http_relay *r = (struct http_relay *)((uint8_t *)p - offsetof(struct http_relay, producer));

	r->wants_more = true;
	relay_wake(&r->waiter);
}

static void on_gone(struct http_exchange *x)
{
	struct http_relay *r = http_ctx(x);

	r->x = NULL;
	if (r->cuttable)
		pass_cut(r->cuttable);
	relay_wake(&r->waiter);
	free_if_unused(r);
}

/* (H3) */
static json_t *describe_request(struct http_exchange *x, struct arena *arena)
{
	const struct http_request *request = http_request(x);
	json_t *fields = json_object();

	for (const char *const *name = relay_request_fields; *name; name++) {
		const struct view value = http_field(x, *name);

		if (value.at)
			(void)json_object_set_new(fields, *name, json_make_text(value));
	}
	return json_pack("{s:o, s:o, s:I, s:o, s:o, s:b}", "method", json_make_text(request->method_name), "target",
			 json_make_text(request->target), "length", (json_int_t)request->length, "fields", fields,
			 "base", json_make_text(base_url(x, arena)), "local", (int)request->local);
}

/* Returns the cookie or token by which the request was authenticated; empty if it was by a password. */
static struct view session_of(struct http_exchange *x)
{
	struct credentials c;
	struct view session = VIEW("");

	credentials_init(&c, http_field(x, "authorization"));
	if (c.kind == CREDENTIALS_SESSION || c.kind == CREDENTIALS_NONE)
		session = c.kind == CREDENTIALS_NONE ? api_cookie(x) : c.secret;
	credentials_finish(&c);
	return session;
}

static void start_relay(struct http_exchange *x, struct view user, bool is_arriving)
{
	struct worker *w = page_worker(x);
	struct http_relay *r = mem_alloc(sizeof(*r));

	*r = (struct http_relay){ .job = { .work = call_holder, .done = on_job_done, .home = &w->q },
				  .producer.more = on_more,
				  .waiter = { w, PTHREAD_MUTEX_INITIALIZER },
				  .node = w->node,
				  .is_upload = view_starts(http_request(x)->path, VIEW("/jmap/upload/")),
				  .x = x };
	arena_init(&r->arena);
	buf_init(&r->piece, RELAY_PIECE_MAX);
	r->request.service = is_arriving ? RELAY_LAPTOP_SERVICE : RELAY_SERVICE;
	r->request.is_open_to_limited = is_arriving;
	r->request.user = arena_copy(&r->arena, user);
	r->request.client = arena_str(&r->arena, http_request(x)->address);
	r->head = describe_request(x, &r->arena);
	if (is_arriving)
		(void)json_object_set_new(r->head, "session", json_make_text(session_of(x)));
	http_take_over(x, &(struct http_route){ .body = on_body, .end = on_end, .gone = on_gone }, r);
	http_set_producer(x, &r->producer);
	http_resume(x);
	atomic_fetch_add(&r->node->pages, 1);
	pass_submit(r->node->host->pass, &r->job);
}

static void admit_relay(struct http_exchange *x, struct view user, bool is_arriving)
{
	struct node *n = page_node(x);
	struct failure why;

	if (page_is_passed(x))
		refuse(x, 503, UPSTREAM_UNAVAILABLE);
	else if (limiter_acquire(n->requests->limiters[REQUEST_PASSED_HTTP], user, &why) != FAIL_NONE)
		refuse(x, why.class == FAIL_FULL ? 503 : 429, why.text);
	else
		start_relay(x, user, is_arriving);
}

void relay_request(struct http_exchange *x, struct view user)
{
	admit_relay(x, user, false);
}

/* Laptops (H5). ---------------------------------------------------------------------------------------------------- */

struct arrival_check {
	struct job job; /* first: it is cast back */
	struct node *node;
	struct http_exchange *x;
	char *user;
	enum fail result;
	struct failure why;
};

static void check_arrival(struct job *j)
{
	struct arrival_check *c = (struct arrival_check *)j;

	c->result = node_await_account(c->node, view_str(c->user), true, &c->why);
}

static bool suits_arrival(struct http_exchange *x)
{
	for (unsigned i = 0; i < PAGE_LAPTOP_ROUTES; i++)
		if (view_starts(http_request(x)->path, view_str(page_routes[i].path)))
			return true;
	return false;
}

static void on_arrival_checked(struct job *j)
{
	struct arrival_check *c = (struct arrival_check *)j;

	if (http_is_answered(c->x)) {
		/* nothing is left to do */
	} else if (c->result == FAIL_NONE) {
		http_resume(c->x);
	} else if (c->result == FAIL_NOTFOUND && suits_arrival(c->x)) {
		admit_relay(c->x, view_str(c->user), true);
	} else {
		refuse(c->x, 503, c->why.text);
	}
	page_release(c->node, c->x);
	mem_free(c->user);
	mem_free(c);
}

static void begin_arrival_check(struct http_exchange *x, struct view user)
{
	struct worker *w = page_worker(x);
	struct arrival_check *c = mem_alloc(sizeof(*c));

	*c = (struct arrival_check){
		{ .work = check_arrival, .done = on_arrival_checked, .home = &w->q }, w->node, x, mem_str(user)
	};
	page_hold(x);
	pass_submit(w->node->host->pass, &c->job);
}

/* A laptop's event stream stays local, and so reports the arrival. */
void relay_or_resume(struct http_exchange *x, struct view user)
{
	if (upstream_is_needed(page_node(x), user))
		relay_request(x, user);
	else if (upstream_may_be_needed(page_node(x), user) && !view_equal(http_request(x)->path, VIEW("/jmap/events")))
		begin_arrival_check(x, user);
	else
		http_resume(x);
}
