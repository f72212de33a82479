#include "node/http/api.h"

#include <stdlib.h>

#include "lib/base/json_make.h"
#include "lib/base/mem.h"
#include "lib/base/percent.h"
#include "node/http/cors.h"
#include "node/http/credentials.h"
#include "node/http/failover.h"
#include "node/http/page_sso.h"
#include "node/http/relay.h"
#include "node/http/web_user.h"

#include "lib/base/banned.h"

#define TYPE_JSON "application/json"

/* Request checks. -------------------------------------------------------------------------------------------------- */

struct view api_host_of(struct view origin)
{
	const size_t at = view_search(origin, 0, VIEW("://"));
	const struct view host = at == SIZE_MAX ? VIEW_NONE : view_from(origin, at + 3);

	return view_sub(host, 0, view_starts(host, VIEW("[")) ? view_find(host, 0, ']') + 1 : view_find(host, 0, ':'));
}

/* Ignores the port, since a proxy may use a different one.  Browsers that send Sec-Fetch-Site compare it themselves. */
static bool is_same_host(struct view origin, const struct http_request *r)
{
	return (!r->secure || view_starts(origin, VIEW("https://"))) && r->host.len > 0 &&
	       view_equal_nocase(api_host_of(origin), r->host);
}

bool api_is_same_origin(struct http_exchange *x)
{
	const struct view origin = http_field(x, "origin"), site = http_field(x, "sec-fetch-site");

	return (!origin.at || is_same_host(origin, http_request(x))) &&
	       (!site.at || view_equal(site, VIEW("same-origin")));
}

static bool is_json(struct http_exchange *x)
{
	struct view type = http_field(x, "content-type");

	return view_equal_nocase(view_trim(view_cut(&type, ';')), VIEW(TYPE_JSON));
}

static void begin(struct http_exchange *x, bool may_ask)
{
	if (!may_ask)
		api_refuse(x, 403, "cross-site requests are not allowed");
	else if (!is_json(x))
		api_refuse(x, 403, "a request must have the Content-Type " TYPE_JSON);
}

void api_begin(struct http_exchange *x)
{
	begin(x, api_is_same_origin(x));
}

void api_begin_failover(struct http_exchange *x)
{
	if (!cors_answer_preflight(x))
		begin(x, api_is_same_origin(x) || failover_is_origin(x));
}

struct session_check {
	struct node *node;
	struct view token, cookie; /* the exchange's */
	void (*refuse)(struct http_exchange *x);
	bool is_about_mail;
	char *user; /* NULL: the session is invalid */
};

static void check_session(void *ctx)
{
	struct session_check *c = ctx;
	struct web_user user;

	if (!web_user_find_by_token(c->node, c->token, c->cookie, &user))
		return;
	c->user = mem_str(user.session.user);
	web_user_finish(&user);
}

static void session_checked(struct http_exchange *x, void *ctx)
{
	struct session_check *c = ctx;

	if (http_is_answered(x)) {
		/* nothing is left to do */
	} else if (c->user) {
		page_note_login(x);
		if (c->is_about_mail)
			relay_or_resume(x, view_str(c->user));
		else
			http_resume(x);
	} else {
		c->refuse(x);
	}
	mem_free(c->user);
	mem_free(c);
}

static void begin_check(struct http_exchange *x, struct session_check check)
{
	struct session_check *c = mem_alloc(sizeof(*c));

	*c = check;
	http_pause(x);
	page_work(x, check_session, session_checked, c);
}

static void refuse_without_session(struct http_exchange *x)
{
	api_refuse(x, 401, API_NO_SESSION);
}

void api_require_session(struct http_exchange *x)
{
	begin_check(x, (struct session_check){ page_node(x), VIEW_NONE, api_cookie(x), refuse_without_session });
}

void api_require_mail_session(struct http_exchange *x, struct view token, struct view cookie,
			      void (*refuse)(struct http_exchange *x))
{
	begin_check(x, (struct session_check){ page_node(x), token, cookie, refuse, .is_about_mail = true });
}

/* Reading requests. ------------------------------------------------------------------------------------------------ */

struct view api_named_cookie(struct http_exchange *x, const char *wanted)
{
	struct view all = http_field(x, "cookie");

	while (all.len > 0) {
		struct view value = view_trim(view_cut(&all, ';')), name = view_cut(&value, '=');

		if (view_equal(name, view_str(wanted)))
			return value;
	}
	return VIEW_NONE;
}

struct view api_query_param(const struct http_exchange *x, const char *name, struct arena *arena)
{
	struct view query = http_request(x)->query;

	while (query.len > 0) {
		struct view value = view_cut(&query, '&'), key = view_cut(&value, '=');

		if (view_equal_nocase(key, view_str(name)))
			return percent_decode(value, arena);
	}
	return VIEW_NONE;
}

struct view api_cookie(struct http_exchange *x)
{
	return api_named_cookie(x, API_COOKIE);
}

struct view api_token(struct http_exchange *x)
{
	return credentials_bearer_token(http_field(x, "authorization"));
}

/* In SMTP's notation: "IPv6:2001:db8::1". */
struct view api_address(struct http_exchange *x, struct arena *arena)
{
	const struct view address = http_request(x)->address;
	struct view name;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	if (view_find(address, 0, ':') < address.len)
		buf_puts(&b, "IPv6:");
	buf_put(&b, address);
	name = arena_copy(arena, buf_view(&b));
	buf_finish(&b);
	return name;
}

struct api_call *api_read(struct http_exchange *x)
{
	const struct buf *body = http_body(x);
	json_t *json;

	json = json_loadb(body->len ? (const char *)body->at : "", body->len, 0, NULL);
	if (!json_is_object(json)) {
		json_decref(json);
		api_refuse(x, 400, "a request must be a JSON object");
		return NULL;
	}
	return api_call_create(x, json);
}

struct api_call *api_call_create(struct http_exchange *x, json_t *asked)
{
	struct api_call *call = mem_zalloc(sizeof(*call));

	arena_init(&call->arena);
	call->asked = asked;
	if (api_is_same_origin(x))
		call->cookie = arena_copy(&call->arena, api_cookie(x));
	call->token = arena_copy(&call->arena, api_token(x));
	call->address = api_address(x, &call->arena);
	call->host = arena_copy(&call->arena, http_request(x)->host);
	call->port = http_request(x)->port;
	call->user_agent = arena_copy(&call->arena, http_field(x, "user-agent"));
	call->local = http_request(x)->local;
	return call;
}

struct api_call *api_read_open(struct http_exchange *x)
{
	static const char *const keys[] = { "user",       "password",    "code",        "link",
					    "credential", "user_handle", "client_data", "authenticator_data",
					    "signature",  "ticket" };
	static const char *const flags[] = { "remember", "guard" };
	struct api_call *call = api_read(x);
	json_t *kept;

	if (!call)
		return NULL;
	kept = json_object();
	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
		if (json_is_string(json_object_get(call->asked, keys[i])))
			(void)json_object_set(kept, keys[i], json_object_get(call->asked, keys[i]));
	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
		if (json_is_true(json_object_get(call->asked, flags[i])))
			(void)json_object_set_new(kept, flags[i], json_true());
	json_decref(call->asked);
	call->asked = kept;
	return call;
}

void api_call_destroy(struct api_call **at)
{
	struct api_call *call = *at;

	*at = NULL;
	if (!call)
		return;
	json_decref(call->asked);
	arena_finish(&call->arena);
	mem_free(call);
}

struct view api_text(const struct api_call *call, const char *key)
{
	const json_t *value = json_object_get(call->asked, key);

	return json_is_string(value) ? view_of(json_string_value(value), json_string_length(value)) : VIEW_NONE;
}

static void make_answer(struct node *n, struct page_answer *out)
{
	struct api_call *call = out->ctx;

	call->make(n, call, out);
	api_call_destroy(&call);
}

void api_answer(struct http_exchange *x, struct api_call *call,
		void (*make)(struct node *n, struct api_call *call, struct page_answer *out))
{
	if (!call)
		return;
	call->make = make;
	page_answer_later(x, make_answer, call);
}

void api_answer_slowly(struct http_exchange *x, struct api_call *call,
		       void (*make)(struct node *n, struct api_call *call, struct page_answer *out))
{
	if (!call)
		return;
	call->make = make;
	if (page_answer_slowly(x, make_answer, call))
		return;
	api_call_destroy(&call);
	api_refuse(x, 503, "this node is shutting down; try again in a moment");
}

/* Responses. ------------------------------------------------------------------------------------------------------- */

static int put_text(const char *text, size_t len, void *body)
{
	buf_put(body, view_of(text, len));
	return 0;
}

void api_put(struct page_answer *out, json_t *json)
{
	out->type = TYPE_JSON;
	buf_clear(&out->body);
	if (json_dump_callback(json, put_text, &out->body, JSON_COMPACT) != 0)
		abort(); /* only a bug puts invalid UTF-8 into JSON */
	json_decref(json);
}

json_t *api_sentence(const char *text)
{
	json_t *json;
	struct buf b;

	buf_init(&b, SIZE_MAX);
	buf_puts(&b, text);
	if (b.len > 0 && strcspn(text, "@.") >= strcspn(text, " ")) /* an address or a domain stays as it is */
		b.at[0] = ascii_upper(b.at[0]);
	buf_putc(&b, '.');
	json = json_make_text(buf_view(&b));
	buf_finish(&b);
	return json;
}

void api_put_error(struct page_answer *out, unsigned status, const char *text)
{
	out->status = status;
	api_put(out, json_pack("{s:o}", "error", api_sentence(text)));
}

void api_put_login_offer(struct node *n, struct page_answer *out)
{
	json_t *json = json_pack("{s:o}", "error", api_sentence(API_NO_SESSION));
	struct directory *dir = node_directory(n);
	struct directory_node me;

	if (directory_node(dir, &n->id, &me) && me.left)
		(void)json_object_set_new(json, "left", json_true());
	directory_unref(&dir);
	page_sso_describe(n, json);
	out->status = 401;
	api_put(out, json);
}

void api_answer_now(struct http_exchange *x, unsigned status, json_t *json)
{
	struct page_answer answer = { 0 };

	buf_init(&answer.body, SIZE_MAX);
	api_put(&answer, json);
	http_answer(x, status, answer.type, &answer.body);
	buf_finish(&answer.body);
}

void api_refuse(struct http_exchange *x, unsigned status, const char *text)
{
	api_answer_now(x, status, json_pack("{s:o}", "error", api_sentence(text)));
}
