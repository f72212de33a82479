#include "node/http/page_sso.h"

#include "lib/base/json_make.h"
#include "lib/oidc/code_flow.h"
#include "lib/oidc/form.h"
#include "mailbox/users/gradual_migration.h"
#include "mailbox/users/suspension.h"
#include "node/client_policy.h"
#include "node/http/base_url.h"
#include "node/http/session_keys.h"
#include "node/http/web_user.h"
#include "node/login/oauth.h"
#include "node/requests.h"

#include "lib/base/banned.h"

/* Lax, because the callback is a navigation from the provider's site.  The user has 30 minutes there. */
#define SEED_COOKIE     "__Host-posthorn-sso"
#define SEED_ATTRIBUTES "; Path=/; Secure; HttpOnly; SameSite=Lax; Max-Age=1800"

enum sso_option { SSO_ADMIN = 1, SSO_REMEMBER = 2, SSO_CONFIRM = 4 };

struct sso_request {
	struct node *node;
	struct conf *conf;
	struct api_call *call;
	struct oidc_client client;
	struct code_flow flow;
	struct view query;
	struct view user; /* as the provider names it; empty until then */
	void (*run)(struct sso_request *r);
	struct page_answer *out;
};

static bool is_configured(const struct conf *conf)
{
	return conf->oauth_issuer && conf->oauth_client;
}

void page_sso_describe(struct node *n, json_t *answer)
{
	struct conf *conf = node_conf(n);

	if (is_configured(conf))
		(void)json_object_set_new(answer, "sso",
					  json_make_text(view_str(conf->oauth_label ? conf->oauth_label : "")));
	conf_unref(&conf);
}

static struct view parameter(const struct sso_request *r, const char *name)
{
	return form_field(r->query, name, &r->call->arena);
}

static bool has_flag(const struct sso_request *r, const char *name)
{
	return view_equal(parameter(r, name), VIEW("1"));
}

/* Responses. ------------------------------------------------------------------------------------------------------- */

static void redirect(const struct sso_request *r, struct view url)
{
	r->out->status = 303;
	r->out->type = "text/plain; charset=utf-8";
	r->out->location = mem_str(url);
}

/* `outcome` is NULL after a login. */
static void return_to_page(const struct sso_request *r, const char *outcome, struct view detail)
{
	struct buf url;

	buf_init(&url, SIZE_MAX);
	buf_puts(&url, r->flow.options & SSO_ADMIN ? "/admin/" : "/mail/");
	if (outcome)
		buf_printf(&url, "#sso=%s:%.*s", outcome, VIEW_FMT(detail));
	redirect(r, buf_view(&url));
	buf_finish(&url);
}

static void log_failure(const struct sso_request *r, enum log_level level, const char *event, const char *error)
{
	struct log_line line;

	log_begin(&line, level, event);
	if (r->user.len > 0)
		log_view(&line, "user", r->user);
	log_view(&line, "address", r->call->address);
	log_text(&line, "error", error);
	log_end(&line);
}

static void refuse(const struct sso_request *r, const char *reason, const char *error)
{
	log_failure(r, LOG_INFO, "sso-refused", error);
	return_to_page(r, "failed", view_str(reason));
}

static void report_trouble(const struct sso_request *r, const struct failure *why)
{
	log_failure(r, LOG_ERROR, "sso-trouble", why->text);
	oauth_note_trouble(r->node, true);
	return_to_page(r, "failed", VIEW("provider"));
}

/* Going to the provider. ------------------------------------------------------------------------------------------- */

static void run_start(struct sso_request *r)
{
	struct failure why;
	struct buf url;

	buf_init(&url, SIZE_MAX);
	r->flow.needs_fresh_login = r->flow.options & SSO_CONFIRM;
	code_flow_begin(&r->flow, r->flow.options, r->node->rng);
	if (code_flow_put_url(&r->client, &r->flow, has_flag(r, "prompt") || has_flag(r, "confirm"), &url, &why) ==
	    FAIL_NONE) {
		buf_printf(&r->out->cookie, SEED_COOKIE "=%.*s" SEED_ATTRIBUTES, VIEW_FMT(r->flow.seed));
		redirect(r, buf_view(&url));
	} else {
		report_trouble(r, &why);
	}
	buf_finish(&url);
}

static void run_logout(struct sso_request *r)
{
	struct failure why;
	struct buf url;
	enum fail f;

	buf_init(&url, SIZE_MAX);
	f = code_flow_put_logout_url(&r->client, &url, &why);
	if (f == FAIL_NONE)
		redirect(r, buf_view(&url));
	else if (f == FAIL_NOTFOUND)
		refuse(r, "no-logout", why.text);
	else
		report_trouble(r, &why);
	buf_finish(&url);
}

/* The callback. ---------------------------------------------------------------------------------------------------- */

void page_sso_begin_session(struct node *n, const struct record *user, struct api_call *call, struct buf *cookie)
{
	struct web_session session = { .user = user->name, .by_sso = true };
	struct buf credentials;
	struct log_line line;

	log_begin(&line, LOG_INFO, "web-login-by-sso");
	log_view(&line, "user", user->name);
	log_view(&line, "address", call->address);
	log_end(&line);
	strangers_note_login(n, call->address);
	buf_init(&credentials, SIZE_MAX);
	browser_put_credentials(user, &credentials);
	web_user_begin_session(n, &session, buf_view(&credentials), call, cookie);
	buf_finish(&credentials);
}

static void return_ticket(const struct sso_request *r, const char *outcome, const struct record *user)
{
	struct buf ticket;

	buf_init(&ticket, SIZE_MAX);
	web_user_put_ticket(r->node, user, &ticket);
	return_to_page(r, outcome, buf_view(&ticket));
	buf_finish(&ticket);
}

static void return_session(const struct sso_request *r, const struct record *user)
{
	(void)json_object_set_new(r->call->asked, "remember", json_boolean(r->flow.options & SSO_REMEMBER));
	page_sso_begin_session(r->node, user, r->call, &r->out->cookie);
	return_to_page(r, NULL, VIEW_NONE);
}

static void admit(const struct sso_request *r)
{
	struct directory *dir = node_directory(r->node);
	struct directory_user user;

	if (!directory_user_by_address(dir, r->user, &user) || !directory_may_have(dir, &r->node->id, user.name))
		refuse(r, "unknown", "there is no such user here");
	else if (!user_may_log_in(user.record))
		refuse(r, "suspended", "the user is suspended");
	else if (migration_state_of(dir, user.record) != MIGRATION_DONE && !browser_is_admin(user.record))
		refuse(r, "not-migrated", "the mailbox is still on the old server");
	else if (session_keys_need_password(r->node, user.name))
		refuse(r, "sealed", "the mailbox is sealed, and only the password opens it");
	else if (r->flow.options & SSO_CONFIRM)
		return_ticket(r, "confirmed", user.record);
	else if (browser_has_second_factor(user.record) && !r->conf->oauth_trusts_second_factor)
		return_ticket(r, "factor", user.record);
	else
		return_session(r, user.record);
	directory_unref(&dir);
}

static void identify(struct sso_request *r, const json_t *claims)
{
	struct failure why;
	struct buf name;
	enum fail f;

	buf_init(&name, SIZE_MAX);
	f = claims_user(claims, oauth_login_claim(r->conf), &name, &why);
	r->user = arena_copy(&r->call->arena, buf_view(&name));
	buf_finish(&name);
	if (f == FAIL_NONE) {
		oauth_note_trouble(r->node, false);
		admit(r);
	} else if (f == FAIL_REFUSED) {
		refuse(r, "unverified", why.text);
	} else {
		fail_prefix(&why, "set `login_field` to the claim that has the address");
		report_trouble(r, &why);
	}
}

/* An invalid code counts toward a ban, since each costs the provider a request. */
static void redeem(struct sso_request *r)
{
	json_t *claims = NULL;
	struct failure why;
	struct buf secret;
	enum fail f;

	r->flow.needs_fresh_login = r->flow.options & SSO_CONFIRM;
	buf_init(&secret, SIZE_MAX);
	f = conf_oauth_secret(r->conf, &secret, &why);
	if (f == FAIL_NONE)
		f = code_flow_redeem(&r->client, &r->flow, r->query, buf_view(&secret), oauth_login_claim(r->conf),
				     &claims, &why);
	form_wipe(&secret);
	if (f == FAIL_NONE) {
		identify(r, claims);
	} else if (f == FAIL_CONFLICT) {
		refuse(r, "expired", why.text);
	} else if (f == FAIL_REFUSED) {
		strangers_note_wrong_password(r->node, r->call->address);
		refuse(r, "expired", why.text);
	} else {
		report_trouble(r, &why);
	}
	json_decref(claims);
}

/* Anyone can claim an error of the provider, so it raises no health warning. */
static void run_callback(struct sso_request *r)
{
	const struct view error = parameter(r, "error"), description = parameter(r, "error_description");
	struct failure why;

	if (!code_flow_resume(&r->flow, r->query)) {
		refuse(r, "expired", "this browser has not begun the login, or its cookie has expired");
	} else if (error.len > 0) {
		(void)fail_with(&why, FAIL_REFUSED, "the provider answers %.*s: %.*s", VIEW_FMT(error),
				VIEW_FMT(description));
		refuse(r, view_equal(error, VIEW("access_denied")) ? "denied" : "provider", why.text);
	} else {
		redeem(r);
	}
}

/* Requests. -------------------------------------------------------------------------------------------------------- */

static void destroy(struct sso_request *r)
{
	api_call_destroy(&r->call);
	conf_unref(&r->conf);
	mem_free(r);
}

static void make(struct node *n, struct page_answer *out)
{
	struct limiter *limiter = n->requests->limiters[REQUEST_SSO];
	struct sso_request *r = out->ctx;

	r->out = out;
	if (!is_configured(r->conf)) {
		refuse(r, "off", "single sign-on needs `issuer` and `client` in oauth { }");
	} else if (strangers_are_banned(n, r->call->address)) {
		return_to_page(r, "failed", VIEW("banned"));
	} else if (limiter_acquire(limiter, r->call->address, NULL) != FAIL_NONE) {
		return_to_page(r, "failed", VIEW("busy"));
	} else {
		r->run(r);
		limiter_release(limiter, r->call->address);
	}
	destroy(r);
}

/* A client can send any Host, but the provider accepts only the URIs that are registered there. */
static struct view redirect_uri(struct http_exchange *x, struct arena *arena)
{
	struct view uri;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	buf_put(&text, base_url(x, arena));
	buf_puts(&text, SSO_CALLBACK_PATH);
	uri = arena_copy(arena, buf_view(&text));
	buf_finish(&text);
	return uri;
}

static void begin(struct http_exchange *x, void (*run)(struct sso_request *r))
{
	struct sso_request *r = mem_alloc(sizeof(*r));
	struct api_call *call = api_call_create(x, json_object());
	struct node *n = page_node(x);

	*r = (struct sso_request){ .node = n, .conf = node_conf(n), .call = call, .run = run };
	r->client = oauth_client_of(n, r->conf);
	r->query = arena_copy(&call->arena, http_request(x)->query);
	r->flow.arena = &call->arena;
	r->flow.redirect_uri = redirect_uri(x, &call->arena);
	r->flow.seed = arena_copy(&call->arena, api_named_cookie(x, SEED_COOKIE));
	r->flow.options = (has_flag(r, "admin") ? SSO_ADMIN : 0) | (has_flag(r, "remember") ? SSO_REMEMBER : 0) |
			  (has_flag(r, "confirm") ? SSO_CONFIRM : 0);
	if (page_answer_slowly(x, make, r))
		return;
	destroy(r);
	http_answer_text(x, 503, "This node is shutting down. Try again in a moment.");
}

void page_sso_start(struct http_exchange *x)
{
	begin(x, run_start);
}

void page_sso_callback(struct http_exchange *x)
{
	begin(x, run_callback);
}

void page_sso_logout(struct http_exchange *x)
{
	begin(x, run_logout);
}
