/* node/http/page_login.c - browser login and logout, and the current user. */
#include <utlist.h>

#include "lib/auth/login_link.h"
#include "lib/base/json_make.h"
#include "lib/base/log.h"
#include "lib/base/version.h"
#include "mailbox/users/absence.h"
#include "mailbox/users/archive.h"
#include "mailbox/users/suspension.h"
#include "node/client_policy.h"
#include "node/http/api.h"
#include "node/http/failover.h"
#include "node/http/page_sso.h"
#include "node/http/passkey_login.h"
#include "node/http/session_keys.h"
#include "node/http/upstreams.h"
#include "node/http/web_user.h"
#include "node/login/login.h"
#include "node/login/old_login.h"
#include "replicate/cluster/host.h"
#include "replicate/cluster/user_address.h"
#include "services/credentials/two_factor.h"

#include "lib/base/banned.h"

static void log_user(const char *event, struct view user, const struct api_call *call)
{
	struct log_line line;

	log_begin(&line, LOG_INFO, event);
	log_view(&line, "user", user);
	log_view(&line, "address", call->address);
	log_end(&line);
}

/* The current user. ------------------------------------------------------------------------------------------------ */

static json_t *describe_user(struct node *n, const struct api_call *call, const struct web_session *s)
{
	struct directory *dir = node_directory(n);
	struct conf *conf = node_conf(n);
	struct directory_user user;
	json_t *json = NULL;

	if (directory_user(dir, s->user, &user))
		json = json_pack("{s:o, s:b, s:b, s:b, s:b, s:s, s:s, s:o}", "user", json_make_text(user.address),
				 "admin", (int)browser_is_admin(user.record), "second_factor",
				 (int)browser_has_second_factor(user.record), "sealed",
				 (int)session_keys_are_needed(n, user.name), "by_link", (int)s->by_link, "node",
				 n->host->name, "version", version_name, "elsewhere",
				 failover_urls(n, dir, user.name, call));
	if (json && directory_absent_user(dir, user.name, clock_unix_s(n->clock)))
		(void)json_object_set_new(json, "absent", json_true());
	if (json && archive_of(dir, user.address).len > 0)
		(void)json_object_set_new(json, "copy_to", json_make_text(archive_of(dir, user.address)));
	if (json && s->by_sso)
		(void)json_object_set_new(json, "by_sso", json_true());
	if (json && directory_is_limited(dir, &n->id))
		(void)json_object_set_new(json, "laptop", json_true());
	else if (json && conf->has_own_laptops)
		(void)json_object_set_new(json, "own_laptops", json_true());
	if (json && page_has_manual())
		(void)json_object_set_new(json, "manual", json_true());
	conf_unref(&conf);
	directory_unref(&dir);
	return json;
}

static void put_user(struct node *n, const struct api_call *call, const struct web_session *s, struct page_answer *out)
{
	json_t *user = describe_user(n, call, s);

	if (user)
		api_put(out, user);
	else
		api_put_error(out, 401, API_NO_SESSION);
}

static void make_me(struct node *n, struct api_call *call, struct page_answer *out)
{
	struct web_user user;
	struct buf token;
	json_t *json;

	if (!web_user_find_by_token(n, call->token, call->cookie, &user)) {
		api_put_login_offer(n, out);
		return;
	}
	buf_init(&token, SIZE_MAX);
	web_user_put_token(n, &user, &token);
	web_user_note_use(n, &user, call);
	json = describe_user(n, call, &user.session);
	if (json) {
		(void)json_object_set_new(json, "token", json_make_text(buf_view(&token)));
		(void)json_object_set_new(json, "session", json_make_text(user.session.id));
		(void)json_object_set_new(json, "expires", json_make_time(user.session.until_s));
		page_sso_describe(n, json);
		api_put(out, json);
	} else {
		api_put_error(out, 401, API_NO_SESSION);
	}
	buf_finish(&token);
	web_user_finish(&user);
}

/* True if describe_user may have to wait for a holder. */
static bool names_remote_user(struct node *n, struct api_call *call)
{
	struct directory *dir = node_directory(n);
	struct directory_user user;
	struct web_session s;
	const bool is_remote = web_session_read(call->token.len > 0 ? call->token : call->cookie, &call->arena, &s) &&
			       directory_user(dir, s.user, &user) && upstream_is_needed(n, user.name);

	directory_unref(&dir);
	return is_remote;
}

void page_me(struct http_exchange *x)
{
	struct api_call *call = api_read_open(x);

	if (call && names_remote_user(page_node(x), call))
		api_answer_slowly(x, call, make_me);
	else
		api_answer(x, call, make_me);
}

/* Login by link. --------------------------------------------------------------------------------------------------- */

/* Removes the single-use link from the directory, and copies its user's name and credentials. */
static enum fail take_link(struct node *n, struct view token, struct buf *name, struct buf *credentials,
			   struct failure *why)
{
	struct directory *dir = node_directory(n);
	const struct record *user;
	struct browser_line line = { .key = BROWSER_LOGIN_LINK, .value = VIEW("-") };
	struct directory_op op = { .kind = DIRECTORY_USER_BROWSER, .browser = &line };
	enum fail f = fail_with(why, FAIL_NOTFOUND,
				"this link was already used or has expired; for a new link: posthorn login-link USER");
	struct buf sum;

	buf_init(&sum, SIZE_MAX);
	login_link_hash(token, &sum);
	user = browser_find_link(dir, buf_view(&sum), clock_unix_s(n->clock));
	if (user) {
		op.name = user->name;
		line.was = record_value(user, BROWSER_LOGIN_LINK);
		do
			f = n->host->change(n->host, &op, why);
		while (f == FAIL_CONFLICT); /* a concurrent directory change */
		buf_put(name, user->name);
		browser_put_credentials(user, credentials);
	}
	buf_finish(&sum);
	directory_unref(&dir);
	return f;
}

static void make_login_by_link(struct node *n, struct api_call *call, struct page_answer *out)
{
	struct buf name, credentials;
	struct failure why;

	buf_init(&name, SIZE_MAX);
	buf_init(&credentials, SIZE_MAX);
	if (take_link(n, api_text(call, "link"), &name, &credentials, &why) == FAIL_NONE) {
		struct web_session session = { .user = buf_view(&name), .by_link = true };

		log_user("web-login-by-link", session.user, call);
		web_user_begin_session(n, &session, buf_view(&credentials), call, &out->cookie);
		put_user(n, call, &session, out);
	} else {
		api_put_error(out, 401, why.text);
	}
	buf_finish(&name);
	buf_finish(&credentials);
}

/* Login by passkey. ------------------------------------------------------------------------------------------------ */

/* NULL: the passkey is enough. */
static const char *why_password_is_needed(struct node *n, const struct passkey_login *l)
{
	if (session_keys_need_password(n, l->user->name))
		return "your mailbox is sealed, and a passkey cannot open it; enter your password too";
	if (!passkey_login_is_sufficient(l))
		return "this passkey has no PIN or fingerprint, so enter your password too";
	return NULL;
}

/* The page then sends the same response again, with the password. */
static void ask_for_password(struct view user, const char *reason, struct page_answer *out)
{
	out->status = 401;
	api_put(out, json_pack("{s:o, s:b, s:o}", "error", api_sentence(reason), "password", 1, "user",
			       json_make_text(user)));
}

static void begin_passkey_session(struct node *n, struct api_call *call, const struct record *user,
				  struct page_answer *out)
{
	struct web_session session = { .user = user->name };
	struct buf credentials;

	buf_init(&credentials, SIZE_MAX);
	browser_put_credentials(user, &credentials);
	strangers_note_login(n, call->address);
	log_user("web-login-by-passkey", session.user, call);
	web_user_begin_session(n, &session, buf_view(&credentials), call, &out->cookie);
	put_user(n, call, &session, out);
	buf_finish(&credentials);
}

/* A signature cannot be guessed, so failures are not delayed.  They do count toward a ban. */
static void make_login_by_passkey(struct node *n, struct api_call *call, struct page_answer *out)
{
	struct directory *dir = node_directory(n);
	struct passkey_login l;
	struct failure why;
	const enum fail f = passkey_login_verify(n, call, dir, NULL, &l, &why);
	const char *reason = f == FAIL_NONE ? why_password_is_needed(n, &l) : NULL;

	if (f == FAIL_REFUSED)
		strangers_note_wrong_password(n, call->address);
	if (reason)
		ask_for_password(directory_record_address(dir, l.user), reason, out);
	else if (f == FAIL_NONE && passkey_login_accept(n, &l, &why) == FAIL_NONE)
		begin_passkey_session(n, call, l.user, out);
	else
		api_put_error(out, 401, why.text);
	directory_unref(&dir);
}

/* Login by password. ----------------------------------------------------------------------------------------------- */

struct web_login {
	struct page_login place; /* first: it is cast back */
	struct http_exchange *x;
	struct api_call *call;
	struct node *node;
	struct worker *worker;
	struct buf credentials; /* those that the password was verified against */
	struct failure why;     /* why the second factor failed; FAIL_NONE: the password was wrong */
	json_t *factors;        /* members for the refusal: the second factors that the user can give */
};

static void forget(struct web_login *w)
{
	login_destroy(&w->place.login);
	api_call_destroy(&w->call);
	buf_finish(&w->credentials);
	json_decref(w->factors);
	mem_free(w);
}

static void offer_factors(struct web_login *w, const struct record *user)
{
	json_t *options = passkey_login_options(w->node, w->call, user, &w->why);

	if (options) {
		(void)json_object_set_new(w->factors, "passkey", options);
		(void)fail_with(&w->why, FAIL_REFUSED, "confirm the login with your passkey");
	}
	if (browser_has_totp(user)) {
		(void)json_object_set_new(w->factors, "code", json_true());
		(void)fail_with(&w->why, FAIL_REFUSED, "enter the code from your authenticator app");
	}
}

/* A missing factor does not count as a guess: the page does not know yet that one is needed.  Nor does an expired
 * challenge. */
static enum login_outcome check_factor(struct web_login *w, const struct directory *dir,
				       const struct directory_user *user)
{
	struct node *n = w->node;
	const struct view code = api_text(w->call, "code");
	enum fail f = FAIL_LATER;
	struct passkey_login l;

	if (passkey_login_is_given(w->call))
		f = passkey_login_verify(n, w->call, dir, user->record, &l, &w->why);
	if (f == FAIL_NONE)
		f = passkey_login_accept(n, &l, &w->why);
	if (f == FAIL_NONE || !browser_has_second_factor(user->record))
		return LOGIN_RIGHT;
	if (f == FAIL_REFUSED)
		return LOGIN_WRONG;
	offer_factors(w, user->record);
	if (code.len == 0 || !browser_has_totp(user->record))
		return LOGIN_UNTRIED;
	return two_factor_verify(n->host, user, code, &w->why) == FAIL_NONE ? LOGIN_RIGHT : LOGIN_WRONG;
}

/* Completes a single sign-on with the second factor.  two_factor_verify limits the guesses. */
static void make_login_by_ticket(struct node *n, struct api_call *call, struct page_answer *out)
{
	struct web_login w = { .call = call, .node = n, .factors = json_object() };
	struct directory *dir = node_directory(n);
	enum login_outcome outcome = LOGIN_UNTRIED;
	struct directory_user user;

	if (web_user_find_by_ticket(n, dir, api_text(call, "ticket"), &user) && browser_has_second_factor(user.record))
		outcome = check_factor(&w, dir, &user);
	else
		(void)fail_with(&w.why, FAIL_REFUSED, "the single sign-on has expired; start it again");
	if (outcome == LOGIN_WRONG) {
		log_user("web-login-refused", user.name, call);
		strangers_note_wrong_password(n, call->address);
	}
	if (outcome == LOGIN_RIGHT) {
		page_sso_begin_session(n, user.record, call, &out->cookie);
		put_user(n, call, &(struct web_session){ .user = user.name, .by_sso = true }, out);
	} else {
		(void)json_object_set_new(w.factors, "error", api_sentence(w.why.text));
		out->status = 401;
		api_put(out, json_incref(w.factors));
	}
	json_decref(w.factors);
	directory_unref(&dir);
}

/* Runs after a correct password. */
static enum login_outcome check_code(struct login *l)
{
	struct web_login *w = l->asker.ctx;
	struct directory *dir = node_directory(w->node);
	enum login_outcome outcome = LOGIN_UNTRIED;
	struct directory_user user;

	if (!directory_user(dir, l->person, &user) || !view_equal(user.password, l->hash)) {
		(void)fail_with(&w->why, FAIL_LATER, "the password has just been changed; try again");
	} else if (!user_may_log_in(user.record)) {
		(void)fail_with(&w->why, FAIL_LOCKED, "this account is suspended; ask your administrator");
	} else {
		browser_put_credentials(user.record, &w->credentials);
		outcome = check_factor(w, dir, &user);
	}
	directory_unref(&dir);
	return outcome;
}

/* Starts the session, and frees the login together with its call. */
static void make_login(struct node *n, struct page_answer *out)
{
	struct web_login *w = out->ctx;
	struct web_session session = { .user = w->place.login->person };
	struct failure why;

	if (web_user_give_keys(n, &session, w->place.login, w->call, &why) == FAIL_NONE) {
		log_user("web-login", session.user, w->call);
		web_user_begin_session(n, &session, buf_view(&w->credentials), w->call, &out->cookie);
		put_user(n, w->call, &session, out);
	} else {
		api_put_error(out, 503, why.text);
	}
	forget(w);
}

/* Answers the request for which the user has confirmed the password, and frees the login. */
static void make_confirmed(struct node *n, struct page_answer *out)
{
	struct web_login *w = out->ctx;

	w->call->make(n, w->call, out);
	forget(w);
}

/* Only a user who has given the right password learns this. */
static bool awaits_migration(const struct web_login *w)
{
	struct directory *dir = node_directory(w->node);
	const bool awaits = w->place.login->fits && old_login_is_required(w->place.login, dir);

	directory_unref(&dir);
	return awaits;
}

static void refuse_login(struct web_login *w, enum fail class)
{
	if (class == FAIL_LATER && awaits_migration(w)) {
		api_refuse(w->x, 503, "your mailbox has not been moved to this server yet");
	} else if (class == FAIL_LATER && w->place.login->ldap_id.len > 0) {
		api_refuse(w->x, 503, "the LDAP server cannot verify your password now; try again later");
	} else if (class == FAIL_LATER) {
		api_refuse(w->x, 503, "this node is shutting down; try again in a moment");
	} else if (class == FAIL_FULL) {
		api_refuse(w->x, 429, "too many logins are queued; try again in a moment");
	} else {
		log_user("web-login-refused", w->place.login->person, w->call);
		if (w->call->make) {
			api_refuse(w->x, 403, "the password is wrong");
		} else if (w->why.class == FAIL_NONE) {
			api_refuse(w->x, 401, "the user or the password is wrong");
		} else {
			(void)json_object_set_new(w->factors, "error", api_sentence(w->why.text));
			api_answer_now(w->x, 401, json_incref(w->factors));
		}
	}
	forget(w);
}

/* Delegate logins are not accepted here. */
static void login_done(struct login *l, enum fail class)
{
	struct web_login *w = l->asker.ctx;
	struct http_exchange *x = w->x;
	struct node *n = w->node;

	DL_DELETE(w->worker->page_logins, &w->place);
	if (http_is_gone(x))
		forget(w);
	else if (class != FAIL_NONE || l->outcome != LOGIN_RIGHT || !l->allowed || !view_equal(l->person, l->user))
		refuse_login(w, class);
	else if (!page_answer_slowly(x, w->call->make ? make_confirmed : make_login, w))
		refuse_login(w, FAIL_LATER);
	page_release(n, x);
}

void page_abort_logins(struct worker *worker)
{
	struct page_login *l, *next;

	DL_FOREACH_SAFE(worker->page_logins, l, next)
		login_cancel(l->login);
}

/* With call->make, only confirms the password of a user who is logged in. */
static void begin_login(struct http_exchange *x, struct api_call *call, struct view user)
{
	struct web_login *w = mem_zalloc(sizeof(*w));
	const struct view password = api_text(call, "password");
	const struct login_caller asker = { .worker = page_worker(x),
					    .address = call->address,
					    .session = "web",
					    .by_user = call->local,
					    .is_browser = true,
					    .ctx = w,
					    .done = login_done,
					    .more = call->make ? NULL : check_code };

	*w = (struct web_login){
		.x = x, .call = call, .node = page_node(x), .worker = asker.worker, .factors = json_object()
	};
	buf_init(&w->credentials, SIZE_MAX);
	page_hold(x);
	DL_APPEND(asker.worker->page_logins, &w->place);
	w->place.login = login_create(&asker, user, password);
	login_try_password(w->place.login, password);
}

static void refuse_banned(struct http_exchange *x)
{
	api_refuse(
		x, 403,
		"your address is banned for a few hours after failed logins; an administrator can lift the ban: posthorn bans lift");
}

void page_login(struct http_exchange *x)
{
	struct api_call *call = api_read_open(x);

	if (!call)
		return;
	if (strangers_are_banned(page_node(x), call->address)) {
		refuse_banned(x);
	} else if (api_text(call, "link").len > 0) {
		api_answer_slowly(x, call, make_login_by_link);
		return;
	} else if (api_text(call, "ticket").len > 0) {
		api_answer_slowly(x, call, make_login_by_ticket);
		return;
	} else if (api_text(call, "user").len > 0 && api_text(call, "password").len > 0) {
		begin_login(x, call, api_text(call, "user"));
		return;
	} else if (passkey_login_is_given(call)) {
		api_answer_slowly(x, call, make_login_by_passkey);
		return;
	} else {
		api_refuse(x, 400, "give a user and a password");
	}
	api_call_destroy(&call);
}

void page_confirm_password(struct http_exchange *x, struct api_call *call,
			   void (*make)(struct node *n, struct api_call *call, struct page_answer *out))
{
	struct web_session session;

	if (strangers_are_banned(page_node(x), call->address)) {
		refuse_banned(x);
	} else if (web_session_read(call->cookie, &call->arena, &session)) {
		call->make = make;
		begin_login(x, call, user_address_copy(page_node(x)->host, session.user, &call->arena));
		return;
	} else {
		api_refuse(x, 401, API_NO_SESSION);
	}
	api_call_destroy(&call);
}

/* Logging out. ----------------------------------------------------------------------------------------------------- */

static void make_logout(struct node *n, struct api_call *call, struct page_answer *out)
{
	struct web_user user;

	if (web_user_find_by_token(n, call->token, call->cookie, &user)) {
		log_user("web-logout", user.session.user, call);
		web_user_end_session(n, &user, &out->cookie);
		web_user_finish(&user);
	}
	api_put(out, json_object());
}

void page_logout(struct http_exchange *x)
{
	api_answer_slowly(x, api_read_open(x), make_logout);
}
