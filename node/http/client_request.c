#include "node/http/client_request.h"

#include <utlist.h>

#include "node/budget.h"
#include "node/client_policy.h"
#include "node/http/api.h"
#include "node/http/credentials.h"
#include "node/http/relay.h"
#include "node/http/upstreams.h"
#include "node/http/web_user.h"
#include "node/login/login.h"
#include "node/login/unlock.h"

#include "lib/base/banned.h"

#define NO_LOGIN "log in first"

void client_request_init(struct client_request *r, struct http_exchange *x, const struct client_protocol *protocol,
			 size_t body_max)
{
	const uint64_t length = http_request(x)->length;

	*r = (struct client_request){ .protocol = protocol, .x = x, .worker = page_worker(x) };
	arena_init(&r->arena);
	r->laptop_user = arena_copy(&r->arena, page_laptop_user(x));
	r->address = api_address(x, &r->arena);
	if (body_max > 0)
		r->body = spool_create(r->worker, SPOOL_ENCRYPTED, length == HTTP_UNKNOWN ? body_max : length);
}

void client_request_finish(struct client_request *r)
{
	login_destroy(&r->place.login);
	spool_destroy(&r->body);
	arena_finish(&r->arena);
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
	const struct client_request *r = http_ctx(x);
	const bool has_token = api_token(x).len > 0;

	if (page_is_passed(x)) { /* (H2) in relay.h */
		r->protocol->refuse(x, 503, UPSTREAM_UNAVAILABLE);
		return;
	}
	if (!is_from_page(x) || (r->protocol->has_browser_clients && !has_token && api_cookie(x).len == 0))
		http_add_field(x, "WWW-Authenticate", VIEW("Basic realm=\"Posthorn\", charset=\"UTF-8\""));
	http_add_field(x, "WWW-Authenticate",
		       has_token ? VIEW(HTTP_BEARER_CHALLENGE ", error=\"invalid_token\"") /* RFC 6750 3.1 */
				 : VIEW(HTTP_BEARER_CHALLENGE));
	if (has_token || api_cookie(x).len > 0)
		r->protocol->refuse(x, 401, NO_LOGIN);
	else
		http_answer_text(x, 401, "Log in first.");
}

static void login_done(struct login *l, enum fail class)
{
	struct client_request *r = l->asker.ctx;
	struct http_exchange *x = r->x;
	struct node *n = r->worker->node;

	DL_DELETE(r->worker->page_logins, &r->place);
	if (http_is_answered(x)) {
		/* nothing is left to do */
	} else if (class == FAIL_NONE && l->outcome == LOGIN_RIGHT && l->allowed) {
		r->user = arena_copy(&r->arena, l->user);
		r->person = arena_copy(&r->arena, l->person);
		r->password_hash = arena_copy(&r->arena, l->by_app ? l->app.hash : l->hash);
		page_note_login(x);
		relay_or_resume(x, r->user);
	} else if (class == FAIL_LATER || class == FAIL_FULL) {
		http_answer_text(x, 503, "Try again in a moment.");
	} else {
		ask_for_login(x);
	}
	page_release(n, x);
}

static void begin_login(struct client_request *r, const struct credentials *c)
{
	const struct login_caller asker = { .worker = r->worker,
					    .address = r->address,
					    .session = r->protocol->name,
					    .by_user = http_request(r->x)->local,
					    .only_apps = c->kind == CREDENTIALS_APP_PASSWORD,
					    .ctx = r,
					    .done = login_done };

	if (strangers_are_banned(r->worker->node, r->address)) {
		ask_for_login(r->x);
		return;
	}
	http_pause(r->x);
	page_hold(r->x);
	DL_APPEND(r->worker->page_logins, &r->place);
	r->place.login = asker.only_apps && c->user.len == 0 ? login_create_nameless(&asker, c->secret)
							     : login_create(&asker, c->user, c->secret);
	login_try_password(r->place.login, c->secret);
}

void client_request_authenticate(struct client_request *r)
{
	struct credentials c;

	credentials_init(&c, http_field(r->x, "authorization"));
	switch (c.kind) {
	case CREDENTIALS_PASSWORD:
	case CREDENTIALS_APP_PASSWORD:
		begin_login(r, &c);
		break;
	case CREDENTIALS_SESSION:
		r->token = c.secret;
		api_require_mail_session(r->x, r->token, VIEW_NONE, ask_for_login);
		break;
	case CREDENTIALS_MALFORMED:
		login_note_malformed(r->worker->node, r->address, c.secret);
		ask_for_login(r->x);
		break;
	case CREDENTIALS_NONE:
		r->cookie = api_is_same_origin(r->x) ? api_cookie(r->x) : VIEW_NONE;
		if (r->cookie.len > 0)
			api_require_mail_session(r->x, VIEW_NONE, r->cookie, ask_for_login);
		else
			ask_for_login(r->x);
		break;
	}
	credentials_finish(&c);
}

/* Responding. ------------------------------------------------------------------------------------------------------ */

static bool is_user(struct node *n, struct view name)
{
	struct directory *dir = node_directory(n);
	struct directory_user user;
	const bool exists = directory_user(dir, name, &user);

	directory_unref(&dir);
	return exists;
}

/* (H5) in relay.h */
static bool exceeds_laptop(const struct client_request *r, const struct push_owner *who)
{
	return r->laptop_user.len > 0 && !view_equal(who->user, r->laptop_user);
}

/* `session`: NULL for a login by password. */
static void unlock_and_answer(struct client_request *r, const struct push_owner *who, const struct web_session *session,
			      struct page_answer *out)
{
	struct unlocked unlocked;
	struct failure why;
	enum fail f;

	/* The user may have moved while the body came in. */
	if (upstream_is_needed(r->worker->node, who->user) || exceeds_laptop(r, who)) {
		r->protocol->put_error(out, 503, UPSTREAM_UNAVAILABLE);
		return;
	}
	f = session ? unlock_session(r->worker->node, session, &unlocked, &why)
		    : unlock_login(r->place.login, &unlocked, &why);
	if (f == FAIL_NONE)
		r->protocol->answer(r, who, unlocked.keys, out);
	else
		r->protocol->put_error(out, f == FAIL_LOCKED ? 403 : f == FAIL_NOTFOUND ? 401 : 503, why.text);
	unlocked_finish(&unlocked);
}

/* The session may have ended, or the user may have been removed, while the body came in. */
static void answer(struct node *n, struct page_answer *out)
{
	struct client_request *r = out->ctx;
	struct web_user user;

	if (r->user.len > 0 && is_user(n, r->user)) {
		unlock_and_answer(
			r,
			&(struct push_owner){ .user = r->user, .person = r->person, .credentials = r->password_hash },
			NULL, out);
	} else if (r->user.len == 0 && web_user_find_by_token(n, r->token, r->cookie, &user)) {
		const struct web_session *s = &user.session;

		unlock_and_answer(r, &(struct push_owner){ s->user, s->id, s->until_s, s->user, user.credentials }, s,
				  out);
		web_user_finish(&user);
	} else {
		r->protocol->put_error(out, 401, NO_LOGIN);
	}
}

/* Changes wait for other jobs, so they must not occupy those jobs' threads. */
void client_request_answer(struct client_request *r)
{
	if (!page_answer_slowly(r->x, answer, r))
		http_answer_text(r->x, 503, "This node is shutting down; try again in a moment.");
}

bool client_request_open_body(struct client_request *r, size_t times, struct view *body, size_t *reserved,
			      struct page_answer *out)
{
	struct failure why;

	*reserved = (times + spool_is_on_disk(r->body)) * (size_t)spool_len(r->body);
	if (!budget_await(r->worker->node, &out->reserved, *reserved)) {
		r->protocol->put_error(out, 503, PAGE_NO_MEMORY);
		return false;
	}
	if (spool_view(r->body, body, &why) != FAIL_NONE) {
		r->protocol->put_error(out, 503, why.text);
		return false;
	}
	return true;
}
