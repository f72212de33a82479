/* node/http/page_jmap.c - JMAP over HTTP (RFC 8620 2, 3.1, 6): authentication and dispatch.
 *
 * Mail clients log in with each request (credentials.h).  The web interface sends its cookie or, to other nodes, a
 * token.  No body is read before the login is verified.  Long request and response bodies go through temporary files
 * (spool.h), and the memory to process a request is reserved first (node/budget.h). */
#include <stdlib.h>
#include <utlist.h>

#include "lib/base/percent.h"
#include "mailbox/mime/isolation.h"
#include "node/budget.h"
#include "node/catch_up.h"
#include "node/client_policy.h"
#include "node/http/api.h"
#include "node/http/base_url.h"
#include "node/http/cors.h"
#include "node/http/credentials.h"
#include "node/http/jmap_access.h"
#include "node/http/jmap_accounts.h"
#include "node/http/jmap_events.h"
#include "node/http/relay.h"
#include "node/http/transfer.h"
#include "node/http/upstreams.h"
#include "node/http/web_user.h"
#include "node/login/login.h"
#include "node/login/unlock.h"
#include "node/push/store.h"
#include "node/sharing.h"
#include "objstore/writable.h"

#include "lib/base/banned.h"

#define TYPE_JSON   "application/json"
#define TYPE_OCTETS "application/octet-stream"
#define NO_LOGIN    "log in first"
#define TOO_LARGE   "the request is too large"
#define JSON_GROWTH 8u /* bytes of memory that a byte of JSON takes once parsed, roughly */

struct asking {
	struct page_login place; /* first: it is cast back */
	struct http_exchange *x;
	struct worker *worker;
	struct arena arena;              /* holds the views */
	struct spool *body;              /* NULL: the route takes none */
	struct view path, rest;          /* of the request */
	struct view base_url;            /* of the session's URLs */
	struct view address;             /* of the client, in SMTP's notation */
	struct view cookie, token, user; /* one of them is set */
	struct view person;              /* whose password was verified; set with `user` */
	struct view password_hash;       /* that it matched */
	struct view laptop_user;         /* as page_laptop_user */
	struct jmap_stream *stream;      /* NULL: not an event stream request */
	const char *type;                /* of an upload or a download */
};

void page_jmap_gone(struct http_exchange *x)
{
	struct asking *a = http_ctx(x);

	if (!a)
		return;
	jmap_stream_destroy(&a->stream);
	login_destroy(&a->place.login);
	spool_destroy(&a->body);
	arena_finish(&a->arena);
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

/* Returns the request's body, with `times` its length reserved for the work on it.  False: `out` has the answer. */
static bool open_body(struct asking *a, struct jmap_memory *m, size_t times, struct view *body, struct page_answer *out)
{
	struct failure why;

	m->request_bytes = (times + spool_is_on_disk(a->body)) * (size_t)spool_len(a->body);
	if (!m->reserve(m, m->request_bytes)) {
		put_problem(out, 503, PAGE_NO_MEMORY);
		return false;
	}
	if (spool_view(a->body, body, &why) != FAIL_NONE) {
		put_problem(out, 503, why.text);
		return false;
	}
	return true;
}

static void answer_api(struct asking *a, struct jmap_login *login, struct page_answer *out)
{
	struct view body;
	json_t *request;

	if (!open_body(a, login->memory, JSON_GROWTH, &body, out))
		return;
	request = json_loadb(body.len ? (const char *)body.at : "", body.len, 0, NULL);
	spool_release_view(a->body);
	if (request)
		api_put(out, jmap_run_request(login, request, &out->status));
	else
		put_problem(out, 400, "the request is not valid JSON");
	json_decref(request);
}

static void answer_session(struct asking *a, struct jmap_login *login, struct page_answer *out)
{
	sharing_wait(a->worker->node->sharing);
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
	if (!open_body(a, h->memory, spool_is_on_disk(a->body) ? 1 : 0, &body, out))
		return;
	if (h->upload(h, body, &id, &why) != FAIL_NONE)
		put_problem(out, 503, why.text);
	else
		api_put(out, json_pack("{s:s, s:s, s:s, s:I}", "accountId", account->id, "blobId", oid_hex(&id).s,
				       "type", a->type, "size", (json_int_t)body.len));
	spool_release_view(a->body);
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

static void answer_for(struct asking *a, const struct push_owner *who, struct seal_keys *keys, struct page_answer *out)
{
	struct node *n = a->worker->node;
	struct jmap_reservation reservation = { .memory.reserve = reserve, .node = n, .held = &out->reserved };
	struct push_store push;
	struct jmap_node_login l = { { .user = who->user,
				       .person = who->person,
				       .memory = &reservation.memory,
				       .push = &push.jmap,
				       .is_restricted = a->laptop_user.len > 0 },
				     n,
				     a->address,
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

static bool is_user(struct node *n, struct view name)
{
	struct directory *dir = node_directory(n);
	struct directory_user user;
	const bool exists = directory_user(dir, name, &user);

	directory_unref(&dir);
	return exists;
}

/* (H5) in relay.h */
static bool exceeds_laptop(const struct asking *a, const struct push_owner *who)
{
	return a->laptop_user.len > 0 && !view_equal(who->user, a->laptop_user);
}

/* `session`: NULL for a login by password. */
static void unlock_and_answer(struct asking *a, const struct push_owner *who, const struct web_session *session,
			      struct page_answer *out)
{
	struct unlocked unlocked;
	struct failure why;
	enum fail f;

	/* The user may have moved while the body came in. */
	if (upstream_is_needed(a->worker->node, who->user) || exceeds_laptop(a, who)) {
		put_problem(out, 503, UPSTREAM_UNAVAILABLE);
		return;
	}
	f = session ? unlock_session(a->worker->node, session, &unlocked, &why)
		    : unlock_login(a->place.login, &unlocked, &why);
	if (f == FAIL_NONE)
		answer_for(a, who, unlocked.keys, out);
	else
		put_problem(out, f == FAIL_LOCKED ? 403 : f == FAIL_NOTFOUND ? 401 : 503, why.text);
	unlocked_finish(&unlocked);
}

/* The session may have ended, or the user may have been removed, while the body came in. */
static void answer(struct node *n, struct page_answer *out)
{
	struct asking *a = out->ctx;
	struct web_user user;

	if (a->user.len > 0 && is_user(n, a->user)) {
		unlock_and_answer(
			a,
			&(struct push_owner){ .user = a->user, .person = a->person, .credentials = a->password_hash },
			NULL, out);
	} else if (a->user.len == 0 && web_user_find_by_token(n, a->token, a->cookie, &user)) {
		const struct web_session *s = &user.session;

		unlock_and_answer(a, &(struct push_owner){ s->user, s->id, s->until_s, s->user, user.credentials }, s,
				  out);
		web_user_finish(&user);
	} else {
		put_problem(out, 401, NO_LOGIN);
	}
}

/* Returns the client's media type if it is plausible, else TYPE_OCTETS. */
static const char *read_type(struct asking *a, struct view type)
{
	return view_find(type, 0, '/') < type.len && view_is_ascii(type) ? arena_str(&a->arena, type) : TYPE_OCTETS;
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
	a->type = a->user.len ? read_type(a, api_query_param(x, "accept", &a->arena)) : TYPE_OCTETS;
	set_file_name(x, name);
	http_set_field(x, "Content-Security-Policy", VIEW("sandbox; default-src 'none'; frame-ancestors 'none'"));
}

void page_jmap_body(struct http_exchange *x, struct view piece)
{
	struct asking *a = http_ctx(x);

	if (is_api(a) && spool_len(a->body) + piece.len > JMAP_REQUEST_MAX)
		refuse(x, 413, TOO_LARGE);
	else
		transfer_receive(x, a->body, piece, refuse);
}

/* Changes wait for other jobs, so they must not occupy those jobs' threads. */
void page_jmap_end(struct http_exchange *x)
{
	struct asking *a = http_ctx(x);

	if (view_starts(a->path, VIEW("/jmap/download/")))
		prepare_download(x, a);
	else
		a->type = read_type(a, http_field(x, "content-type"));
	if (view_equal(a->path, VIEW("/jmap/events")))
		a->stream = jmap_stream_create(x, a->user, a->person, a->token, a->cookie);
	else if (!page_answer_slowly(x, answer, a))
		http_answer_text(x, 503, "This node is shutting down; try again in a moment.");
}

/* Authentication. -------------------------------------------------------------------------------------------------- */

/* True if a web page made the request, rather than a mail client or the browser's address bar. */
static bool is_from_page(struct http_exchange *x)
{
	const struct view site = http_field(x, "sec-fetch-site");

	return http_field(x, "origin").at || api_cookie(x).len > 0 || (site.at && !view_equal(site, VIEW("none")));
}

/* Pages ask for the password themselves: a browser that is offered Basic would open its own dialog.  Scripts, which
 * come with a token or a cookie, parse the body as JSON; anyone else gets a sentence. */
static void ask_for_login(struct http_exchange *x)
{
	const bool has_token = api_token(x).len > 0;

	if (page_is_passed(x)) { /* (H2) in relay.h */
		refuse(x, 503, UPSTREAM_UNAVAILABLE);
		return;
	}
	if (!is_from_page(x))
		http_add_field(x, "WWW-Authenticate", VIEW("Basic realm=\"Posthorn\", charset=\"UTF-8\""));
	http_add_field(x, "WWW-Authenticate",
		       has_token ? VIEW(HTTP_BEARER_CHALLENGE ", error=\"invalid_token\"") /* RFC 6750 3.1 */
				 : VIEW(HTTP_BEARER_CHALLENGE));
	if (has_token || api_cookie(x).len > 0)
		refuse(x, 401, NO_LOGIN);
	else
		http_answer_text(x, 401, "Log in first.");
}

static void login_done(struct login *l, enum fail class)
{
	struct asking *a = l->asker.ctx;
	struct http_exchange *x = a->x;
	struct node *n = a->worker->node;

	DL_DELETE(a->worker->page_logins, &a->place);
	if (http_is_answered(x)) {
		/* nothing is left to do */
	} else if (class == FAIL_NONE && l->outcome == LOGIN_RIGHT && l->allowed) {
		a->user = arena_copy(&a->arena, l->user);
		a->person = arena_copy(&a->arena, l->person);
		a->password_hash = arena_copy(&a->arena, l->by_app ? l->app.hash : l->hash);
		page_note_login(x);
		relay_or_resume(x, a->user);
	} else if (class == FAIL_LATER || class == FAIL_FULL) {
		http_answer_text(x, 503, "Try again in a moment.");
	} else {
		ask_for_login(x);
	}
	page_release(n, x);
}

static void begin_login(struct asking *a, const struct credentials *c)
{
	const struct login_caller asker = { .worker = a->worker,
					    .address = a->address,
					    .session = "jmap",
					    .by_user = http_request(a->x)->local,
					    .only_apps = c->kind == CREDENTIALS_APP_PASSWORD,
					    .ctx = a,
					    .done = login_done };

	if (strangers_are_banned(a->worker->node, a->address)) {
		ask_for_login(a->x);
		return;
	}
	http_pause(a->x);
	page_hold(a->x);
	DL_APPEND(a->worker->page_logins, &a->place);
	a->place.login = asker.only_apps && c->user.len == 0 ? login_create_nameless(&asker, c->secret)
							     : login_create(&asker, c->user, c->secret);
	login_try_password(a->place.login, c->secret);
}

static void authenticate(struct asking *a)
{
	struct credentials c;

	credentials_init(&c, http_field(a->x, "authorization"));
	switch (c.kind) {
	case CREDENTIALS_PASSWORD:
	case CREDENTIALS_APP_PASSWORD:
		begin_login(a, &c);
		break;
	case CREDENTIALS_SESSION:
		a->token = c.secret;
		api_require_mail_session(a->x, a->token, VIEW_NONE, ask_for_login);
		break;
	case CREDENTIALS_MALFORMED:
		login_note_malformed(a->worker->node, a->address, c.secret);
		ask_for_login(a->x);
		break;
	case CREDENTIALS_NONE:
		a->cookie = api_is_same_origin(a->x) ? api_cookie(a->x) : VIEW_NONE;
		if (a->cookie.len > 0)
			api_require_mail_session(a->x, VIEW_NONE, a->cookie, ask_for_login);
		else
			ask_for_login(a->x);
		break;
	}
	credentials_finish(&c);
}

static struct asking *create_asking(struct http_exchange *x)
{
	const struct http_request *r = http_request(x);
	struct asking *a = mem_zalloc(sizeof(*a));

	arena_init(&a->arena);
	a->x = x;
	a->worker = page_worker(x);
	a->laptop_user = arena_copy(&a->arena, page_laptop_user(x));
	a->path = r->path;
	a->rest = r->rest;
	a->base_url = base_url(x, &a->arena);
	a->address = api_address(x, &a->arena);
	if (r->method == HTTP_POST)
		a->body =
			spool_create(a->worker, SPOOL_ENCRYPTED, r->length == HTTP_UNKNOWN ? JMAP_BODY_MAX : r->length);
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
		authenticate(a);
}
