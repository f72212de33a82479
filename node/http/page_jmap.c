/* node/http/page_jmap.c - JMAP over HTTP (RFC 8620 2, 3.1, 6): dispatch of authenticated requests (client_request.h).
 */
#include "lib/base/percent.h"
#include "mime/isolation.h"
#include "node/budget.h"
#include "node/catch_up.h"
#include "node/http/api.h"
#include "node/http/base_url.h"
#include "node/http/client_request.h"
#include "node/http/cors.h"
#include "node/http/jmap_access.h"
#include "node/http/jmap_accounts.h"
#include "node/http/jmap_events.h"
#include "node/http/transfer.h"
#include "node/push/store.h"
#include "node/sharing.h"
#include "objstore/writable.h"

#include "lib/base/banned.h"

#define TYPE_JSON   "application/json"
#define TYPE_OCTETS "application/octet-stream"
#define TOO_LARGE   "the request is too large"
#define JSON_GROWTH 8u /* bytes of memory that a byte of JSON takes once parsed, roughly */

struct asking {
	struct client_request request; /* first: it is cast back */
	struct view path, rest;        /* of the request */
	struct view base_url;          /* of the session's URLs */
	struct jmap_stream *stream;    /* NULL: not an event stream request */
	const char *type;              /* of an upload or a download */
};

void page_jmap_gone(struct http_exchange *x)
{
	struct asking *a = http_ctx(x);

	if (!a)
		return;
	jmap_stream_destroy(&a->stream);
	client_request_finish(&a->request);
	mem_free(a);
}

/* Responses. ------------------------------------------------------------------------------------------------------- */

/* RFC 7807; 400: RFC 8620 3.6.1. */
static json_t *problem(unsigned status, const char *text)
{
	return json_pack("{s:s, s:i, s:s}", "type",
			 status == 400 ? "urn:ietf:params:jmap:error:notJSON" : "about:blank", "status", (int)status,
			 "detail", text);
}

static void put_problem(struct page_answer *out, unsigned status, const char *text)
{
	out->status = status;
	api_put(out, problem(status, text));
}

static void refuse(struct http_exchange *x, unsigned status, const char *text)
{
	api_answer_now(x, status, problem(status, text));
}

static bool reserve(struct jmap_memory *m, size_t total)
{
	const struct jmap_reservation *r = (struct jmap_reservation *)m;

	return budget_await(r->node, r->held, total);
}

static void answer_api(struct asking *a, struct jmap_login *login, struct page_answer *out)
{
	struct view body;
	json_t *request;

	if (!client_request_open_body(&a->request, JSON_GROWTH, &body, &login->memory->request_bytes, out))
		return;
	request = json_loadb(body.len ? (const char *)body.at : "", body.len, 0, NULL);
	spool_release_view(a->request.body);
	if (request)
		api_put(out, jmap_run_request(login, request, &out->status));
	else
		put_problem(out, 400, "the request is not valid JSON");
	json_decref(request);
}

static void answer_session(struct asking *a, struct jmap_login *login, struct page_answer *out)
{
	sharing_wait(a->request.worker->node->sharing);
	api_put(out, jmap_session(login, a->base_url));
}

static void answer_download(struct asking *a, struct jmap_host *h, struct view blob, struct page_answer *out)
{
	struct failure why;
	const enum fail f = jmap_download(h, blob, &out->body, &why);

	if (f == FAIL_NONE)
		out->type = a->type;
	else if (h->memory->was_refused)
		put_problem(out, 503, PAGE_NO_MEMORY);
	else if (f == FAIL_LATER)
		put_problem(out, 503, why.text);
	else if (f == FAIL_LOCKED)
		put_problem(out, 403, why.text);
	else
		put_problem(out, 404, "there is no such blob");
}

static void answer_upload(struct asking *a, struct jmap_host *h, const struct jmap_account *account,
			  struct page_answer *out)
{
	struct failure why;
	struct view body;
	struct oid id;

	if (account->is_read_only) {
		put_problem(out, 403, "this account is shared with you only for reading");
		return;
	}
	/* A body that had to stay in memory has its reservation, and a second one might never fit beside it. */
	if (!client_request_open_body(&a->request, spool_is_on_disk(a->request.body) ? 1 : 0, &body,
				      &h->memory->request_bytes, out))
		return;
	if (h->upload(h, body, &id, &why) != FAIL_NONE)
		put_problem(out, 503, why.text);
	else
		api_put(out, json_pack("{s:s, s:s, s:s, s:I}", "accountId", account->id, "blobId", oid_hex(&id).s,
				       "type", a->type, "size", (json_int_t)body.len));
	spool_release_view(a->request.body);
}

/* The path ends in "ACCOUNT/" for an upload, and in "ACCOUNT/BLOB/NAME" for a download. */
static void answer_transfer(struct asking *a, struct jmap_login *login, bool is_upload, struct page_answer *out)
{
	struct view rest = a->rest;
	struct jmap_account account;
	struct jmap_host *h;
	struct failure why;
	struct parse_scope scope;

	if (login->open(login, view_cut(&rest, '/'), &account, &h, &why) != FAIL_NONE) {
		put_problem(out, 404, why.text);
		return;
	}
	parse_scope_enter(&scope, h->user);
	if (is_upload)
		answer_upload(a, h, &account, out);
	else
		answer_download(a, h, view_cut(&rest, '/'), out);
	parse_scope_leave(&scope);
	login->close(login, h);
}

static bool is_api(const struct asking *a)
{
	return view_equal(a->path, VIEW("/jmap/api"));
}

static void answer_for(struct client_request *request, const struct push_owner *who, struct seal_keys *keys,
		       struct page_answer *out)
{
	struct asking *a = (struct asking *)request;
	struct node *n = a->request.worker->node;
	struct jmap_reservation reservation = { .memory.reserve = reserve, .node = n, .held = &out->reserved };
	struct push_store push;
	struct jmap_node_login l = { { .user = who->user,
				       .person = who->person,
				       .memory = &reservation.memory,
				       .push = &push.jmap,
				       .is_restricted = a->request.laptop_user.len > 0 },
				     n,
				     a->request.address,
				     keys };
	const bool is_upload = view_starts(a->path, VIEW("/jmap/upload/"));
	const bool is_transfer = is_upload || view_starts(a->path, VIEW("/jmap/download/"));
	/* A disk that refuses writes lets the node fall behind in the middle of a client's session. */
	const bool may_be_behind = is_api(a) ? objstore_is_read_only(n->store) : !is_transfer;
	struct failure why;
	const enum fail f = jmap_access_begin(&l, &why);

	if (f != FAIL_NONE) {
		put_problem(out, f == FAIL_FULL ? 503 : 429, why.text);
		return;
	}
	push_store_init(&push, n, who);
	if (may_be_behind && node_catch_up(n, who->user, false, &why) != FAIL_NONE)
		put_problem(out, 503, why.text);
	else if (is_api(a))
		answer_api(a, &l.login, out);
	else if (is_transfer)
		answer_transfer(a, &l.login, is_upload, out);
	else
		answer_session(a, &l.login, out);
	jmap_access_end(&l);
}

static const struct client_protocol jmap_protocol = { "jmap", refuse, put_problem, answer_for };

/* Returns the client's media type if it is plausible, else TYPE_OCTETS. */
static const char *read_type(struct asking *a, struct view type)
{
	return view_find(type, 0, '/') < type.len && view_is_ascii(type) ? arena_str(&a->request.arena, type)
									 : TYPE_OCTETS;
}

/* Appends a file name without control characters, path separators, and bidi overrides, which can hide its extension. */
static void put_safe_name(struct view name, struct buf *out)
{
	while (name.len > 0) {
		const size_t len = view_char(name);

		if (len == 0 || name.at[0] == '/' || name.at[0] == '\\')
			buf_putc(out, '_');
		else if (!view_steers(name))
			buf_put(out, view_sub(name, 0, len));
		name = view_from(name, len > 0 ? len : 1);
	}
}

/* RFC 6266 4 */
static void set_file_name(struct http_exchange *x, struct view requested)
{
	struct buf safe, encoded, field;
	struct view name;

	buf_init(&safe, SIZE_MAX);
	put_safe_name(requested, &safe);
	name = buf_view(&safe);
	buf_init(&encoded, SIZE_MAX);
	buf_init(&field, SIZE_MAX);
	percent_encode(&encoded, name, "-._");
	buf_printf(&field,
		   encoded.len == name.len ? "attachment; filename=\"%.*s\"" : "attachment; filename*=utf-8''%.*s",
		   VIEW_FMT(buf_view(&encoded)));
	http_set_field(x, "Content-Disposition", name.len ? buf_view(&field) : VIEW("attachment"));
	buf_finish(&safe);
	buf_finish(&encoded);
	buf_finish(&field);
}

/* The content is untrusted, and anyone can craft a link that labels it as HTML or a script.  So a browser must save it,
 * not run it; with a browser session, the requested type is ignored. */
static void prepare_download(struct http_exchange *x, struct asking *a)
{
	struct view name = a->rest;

	(void)view_cut(&name, '/');
	(void)view_cut(&name, '/');
	a->type = a->request.user.len ? read_type(a, api_query_param(x, "accept", &a->request.arena)) : TYPE_OCTETS;
	set_file_name(x, name);
	http_set_field(x, "Content-Security-Policy", VIEW("sandbox; default-src 'none'; frame-ancestors 'none'"));
}

void page_jmap_body(struct http_exchange *x, struct view piece)
{
	struct asking *a = http_ctx(x);

	if (is_api(a) && spool_len(a->request.body) + piece.len > JMAP_REQUEST_MAX)
		refuse(x, 413, TOO_LARGE);
	else
		transfer_receive(x, a->request.body, piece, refuse);
}

void page_jmap_end(struct http_exchange *x)
{
	struct asking *a = http_ctx(x);

	if (view_starts(a->path, VIEW("/jmap/download/")))
		prepare_download(x, a);
	else
		a->type = read_type(a, http_field(x, "content-type"));
	if (view_equal(a->path, VIEW("/jmap/events")))
		a->stream =
			jmap_stream_create(x, a->request.user, a->request.person, a->request.token, a->request.cookie);
	else
		client_request_answer(&a->request);
}

static struct asking *create_asking(struct http_exchange *x)
{
	const struct http_request *r = http_request(x);
	struct asking *a = mem_zalloc(sizeof(*a));

	client_request_init(&a->request, x, &jmap_protocol, r->method == HTTP_POST ? JMAP_BODY_MAX : 0);
	a->path = r->path;
	a->rest = r->rest;
	a->base_url = base_url(x, &a->request.arena);
	http_set_ctx(x, a);
	return a;
}

void page_jmap_begin(struct http_exchange *x)
{
	const uint64_t length = http_request(x)->length;
	struct asking *a;

	if (cors_answer_preflight(x))
		return;
	a = create_asking(x);
	if (is_api(a) && length != HTTP_UNKNOWN && length > JMAP_REQUEST_MAX)
		refuse(x, 413, TOO_LARGE);
	else
		client_request_authenticate(&a->request);
}
