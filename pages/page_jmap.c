/* pages/page_jmap.c - JMAP by HTTP (RFC 8620 2, 3.1, 6): who asks, and which answer they get.
 *
 * Mail programs log in with each request (HTTP Basic).  Pages of ours have their cookie, or at other nodes a token. */
#include <ctype.h>
#include <stdlib.h>
#include <utlist.h>

#include "node/login.h"
#include "node/strangers.h"
#include "pages/api.h"
#include "pages/elsewhere.h"
#include "pages/jmap_desk.h"
#include "pages/jmap_events.h"
#include "pages/setting_up.h"
#include "pages/web_person.h"

#include "base/banned.h"

#define TYPE_JSON   "application/json"
#define TYPE_OCTETS "application/octet-stream"
#define BASIC       VIEW("Basic ")

struct asking {
	struct page_login place; /* first: it is cast back */
	struct http_exchange *x;
	struct worker *worker;
	struct arena arena; /* of the views */
	struct buf body;
	struct view path, rest, authority; /* of the request */
	struct view address;               /* of the client, as mail has it */
	struct view cookie, token, user;   /* one of them is there */
	struct view person;                /* whose password it was, with `user` */
	struct jmap_stream *stream;        /* NULL: they ask for something else */
	const char *type;                  /* of an upload or a download */
};

void page_jmap_begin(struct http_exchange *x)
{
	struct asking *a;

	if (elsewhere_answer_browser(x))
		return;
	(void)elsewhere_admit(x);
	a = mem_zalloc(sizeof(*a));
	arena_init(&a->arena);
	buf_init(&a->body, MESSAGE_LEN_DEFAULT);
	http_set_ctx(x, a);
}

void page_jmap_body(struct http_exchange *x, struct view piece)
{
	buf_put(&((struct asking *)http_ctx(x))->body, piece);
}

void page_jmap_gone(struct http_exchange *x)
{
	struct asking *a = http_ctx(x);

	if (!a)
		return;
	jmap_stream_destroy(&a->stream);
	login_destroy(&a->place.login);
	buf_finish(&a->body);
	arena_finish(&a->arena);
	mem_free(a);
}

/* Answers. --------------------------------------------------------------------------------------------------------- */

/* RFC 7807; 400: RFC 8620 3.6.1. */
static void put_problem(struct page_answer *out, unsigned status, const char *text)
{
	out->status = status;
	api_put(out, json_pack("{s:s, s:i, s:s}", "type",
			       status == 400 ? "urn:ietf:params:jmap:error:notJSON" : "about:blank", "status",
			       (int)status, "detail", text));
}

static void answer_api(struct asking *a, struct jmap_host *h, struct page_answer *out)
{
	json_t *request = json_loadb(a->body.len ? (const char *)a->body.at : "", a->body.len, 0, NULL);

	if (a->body.len > JMAP_REQUEST_MAX)
		put_problem(out, 413, "the request is too large");
	else if (!request)
		put_problem(out, 400, "this is no JSON");
	else
		api_put(out, jmap_answer(h, request, &out->status));
	json_decref(request);
}

static void answer_session(struct asking *a, struct jmap_host *h, struct page_answer *out)
{
	const struct node_settings *settings = atomic_load(&a->worker->node->settings);
	struct buf base;

	buf_init(&base, SIZE_MAX);
	buf_puts(&base, "https://");
	buf_put(&base, a->authority);
	api_put(out, jmap_session(h->user, buf_view(&base), settings->smtp.message_max));
	buf_finish(&base);
}

static bool is_own_account(struct jmap_host *h, struct view account)
{
	char own[JMAP_ACCOUNT_LEN + 1];

	jmap_account_id(h->user, own);
	return view_equal(account, view_str(own));
}

/* "ACCOUNT/BLOB/NAME" */
static void answer_download(struct asking *a, struct jmap_host *h, struct page_answer *out)
{
	struct view rest = a->rest, account = view_cut(&rest, '/'), blob = view_cut(&rest, '/');
	struct failure why;

	if (!is_own_account(h, account) || jmap_download(h, blob, &out->body, &why) != FAIL_NONE) {
		put_problem(out, 404, "there is no such blob");
		return;
	}
	out->type = a->type;
}

static void answer_upload(struct asking *a, struct jmap_host *h, struct page_answer *out)
{
	struct view rest = a->rest, account = view_cut(&rest, '/');
	struct failure why;
	struct oid id;

	if (!is_own_account(h, account))
		put_problem(out, 404, "there is no such account");
	else if (!buf_fits(&a->body))
		put_problem(out, 413, "the upload is too large");
	else if (jmap_desk_upload(a->worker->node->jmap, h, buf_view(&a->body), &id, &why) != FAIL_NONE)
		put_problem(out, 503, why.text);
	else
		api_put(out, json_pack("{s:s%, s:s, s:s, s:I}", "accountId", (const char *)account.at, account.len,
				       "blobId", oid_hex(&id).s, "type", a->type, "size", (json_int_t)a->body.len));
}

static void answer(struct node *n, struct page_answer *out)
{
	struct asking *a = out->ctx;
	struct web_person person = { 0 };
	struct jmap_host *h;

	if (a->user.len == 0 && !web_person_find_by_token(n, a->token, a->cookie, &person)) {
		put_problem(out, 401, "log in first");
		return;
	}
	h = jmap_desk_take(n->jmap, a->user.len ? a->user : person.session.user);
	if (h)
		h->address = a->address;
	if (!h)
		put_problem(out, 429, "there are too many requests of yours at once");
	else if (view_equal(a->path, VIEW("/jmap/api")))
		answer_api(a, h, out);
	else if (view_starts(a->path, VIEW("/jmap/download/")))
		answer_download(a, h, out);
	else if (view_starts(a->path, VIEW("/jmap/upload/")))
		answer_upload(a, h, out);
	else
		answer_session(a, h, out);
	if (h)
		jmap_desk_give_back(n->jmap, h);
	if (a->user.len == 0)
		web_person_finish(&person);
}

/* Returns the type that the client names, if it looks like one. */
static const char *read_type(struct asking *a, struct view type)
{
	char *text;

	if (view_find(type, 0, '/') == type.len || !view_is_ascii(type))
		return TYPE_OCTETS;
	text = arena_room(&a->arena, type.len + 1);
	memcpy(text, type.at, type.len);
	text[type.len] = '\0';
	return text;
}

/* RFC 6266 4 */
static void set_file_name(struct http_exchange *x, struct view name)
{
	struct buf encoded, field;

	buf_init(&encoded, SIZE_MAX);
	buf_init(&field, SIZE_MAX);
	for (size_t i = 0; i < name.len; i++) {
		const uint8_t c = name.at[i];

		if (c < 0x80 && (isalnum(c) || c == '-' || c == '.' || c == '_'))
			buf_putc(&encoded, c);
		else
			buf_printf(&encoded, "%%%02X", c);
	}
	buf_printf(&field,
		   encoded.len == name.len ? "attachment; filename=\"%.*s\"" : "attachment; filename*=utf-8''%.*s",
		   VIEW_FMT(buf_view(&encoded)));
	http_set_field(x, "Content-Disposition", name.len ? buf_view(&field) : VIEW("attachment"));
	buf_finish(&encoded);
	buf_finish(&field);
}

/* Strangers have written these octets, and anybody can write a link that calls them a page or a script.  So a browser
 * must save them, not run them; and with the login of a page, they have no type at all. */
static void prepare_download(struct http_exchange *x, struct asking *a)
{
	struct view name = a->rest;

	(void)view_cut(&name, '/');
	(void)view_cut(&name, '/');
	a->type = a->user.len ? read_type(a, setup_asked(x, "accept", &a->arena)) : TYPE_OCTETS;
	set_file_name(x, name);
	http_set_field(x, "Content-Security-Policy", VIEW("sandbox; default-src 'none'; frame-ancestors 'none'"));
}

/* Changes wait for other jobs, so they must not hold up those threads. */
static void begin_answer(struct http_exchange *x, struct asking *a)
{
	if (view_starts(a->path, VIEW("/jmap/download/")))
		prepare_download(x, a);
	else
		a->type = read_type(a, http_field(x, "content-type"));
	if (view_equal(a->path, VIEW("/jmap/events")))
		a->stream = jmap_stream_create(x, a->user, a->person, a->token, a->cookie);
	else if (!page_answer_slowly(x, answer, a))
		http_answer_text(x, 503, "This node is being stopped; try again in a moment.");
}

/* Who asks. -------------------------------------------------------------------------------------------------------- */

/* Our pages ask for the password themselves: a browser that reads "Basic" would do it, too. */
static void ask_for_login(struct http_exchange *x)
{
	const bool is_page =
		http_field(x, "origin").at || view_equal(http_field(x, "sec-fetch-site"), VIEW("same-origin"));

	http_set_field(x, "WWW-Authenticate",
		       is_page ? VIEW("Bearer") : VIEW("Basic realm=\"Posthorn\", charset=\"UTF-8\""));
	http_answer_text(x, 401, "Log in first.");
}

static void login_done(struct login *l, enum fail class)
{
	struct asking *a = l->asker.ctx;
	struct http_exchange *x = a->x;
	struct node *n = a->worker->node;

	DL_DELETE(a->worker->page_logins, &a->place);
	if (http_is_gone(x)) {
		/* nobody is there to be answered */
	} else if (class == FAIL_NONE && l->outcome == LOGIN_RIGHT && l->allowed) {
		a->user = arena_copy(&a->arena, l->user);
		a->person = arena_copy(&a->arena, l->person);
		begin_answer(x, a);
	} else if (class == FAIL_LATER || class == FAIL_FULL) {
		http_answer_text(x, 503, "Try again in a moment.");
	} else {
		ask_for_login(x);
	}
	http_release(x);
	atomic_fetch_sub(&n->pages, 1);
}

/* "Basic dXNlcjpwYXNzd29yZA==" */
static void begin_login(struct asking *a, struct view basic)
{
	struct login_asker asker = { .worker = a->worker,
				     .address = api_address(a->x, &a->arena),
				     .session = "jmap",
				     .by_user = http_request(a->x)->local,
				     .ctx = a,
				     .done = login_done };
	struct view user, password;
	struct buf plain;

	buf_init(&plain, USER_LOGIN_MAX + PASSWORD_MAX + 1);
	if (!buf_unbase64(&plain, view_trim(basic)) || strangers_are_banned(a->worker->node, asker.address)) {
		ask_for_login(a->x);
	} else {
		password = buf_view(&plain);
		user = view_cut(&password, ':');
		http_hold(a->x);
		atomic_fetch_add(&a->worker->node->pages, 1);
		DL_APPEND(a->worker->page_logins, &a->place);
		a->place.login = login_create(&asker, user, password);
		login_try_password(a->place.login, password);
	}
	if (plain.at)
		explicit_bzero(plain.at, plain.len);
	buf_finish(&plain);
}

void page_jmap_end(struct http_exchange *x)
{
	const struct http_request *r = http_request(x);
	const struct view basic = http_field(x, "authorization");
	struct asking *a = http_ctx(x);

	if (!a)
		return;
	a->x = x;
	a->worker = page_worker(x);
	a->path = r->path;
	a->rest = r->rest;
	a->authority = r->authority;
	a->cookie = api_cookie(x);
	a->address = api_address(x, &a->arena);
	a->token = api_token(x);
	if (view_starts_nocase(basic, BASIC))
		begin_login(a, view_from(basic, BASIC.len));
	else if (a->token.len > 0 || (a->cookie.len > 0 && api_is_from_our_page(x)))
		begin_answer(x, a);
	else
		ask_for_login(x);
}
