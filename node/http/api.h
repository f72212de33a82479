/* node/http/api.h - the web interface's API: POST /api/…, with JSON requests and responses.
 *
 * CSRF protection: a browser also sends requests for other sites' pages, with the user's cookie.  So a request is
 * accepted only if its type is application/json, which such a page cannot send without a preflight, and if the browser
 * does not report it as cross-origin (Origin, Sec-Fetch-Site).
 *
 * A route's `begin` is api_begin.  Its `end` parses the call with api_read, and passes it to api_answer:
 *
 *     static void make(struct node *n, struct api_call *call, struct page_answer *out)
 *     {
 *             api_put(out, json_pack("{s:s}", "hello", json_string_value(json_object_get(call->asked, "name"))));
 *     }
 *     void page_hello(struct http_exchange *x)
 *     {
 *             api_answer(x, api_read(x), make);
 *     } */
#ifndef NODE_HTTP_API_H
#define NODE_HTTP_API_H

#include <jansson.h>

#include "node/http/pages.h"

/* True if the request is same-origin, or does not come from a web page. */
bool api_is_same_origin(struct http_exchange *x);
/* Returns the host of an origin: "https://mail.example.org:8443" → "mail.example.org". */
struct view api_host_of(struct view origin);
/* Returns the value of API_COOKIE; empty if absent. */
struct view api_cookie(struct http_exchange *x);
/* The same for another cookie. */
struct view api_named_cookie(struct http_exchange *x, const char *wanted);
/* Returns the token after "Authorization: Bearer"; empty if absent. */
struct view api_token(struct http_exchange *x);
/* Returns a decoded query parameter, in `arena`: "a+b@example.org" for "emailaddress=a+b%40example.org".  A '+' is not
 * decoded.  Empty if absent. */
struct view api_query_param(const struct http_exchange *x, const char *name, struct arena *arena);
/* Returns the client's address, as in guard.h. */
struct view api_address(struct http_exchange *x, struct arena *arena);

void api_begin(struct http_exchange *x);
/* Like api_begin, but also accepts pages of the cluster's other nodes, whose requests cannot use the cookie.  The route
 * needs HTTP_OPTIONS and cors_allow_nodes. */
void api_begin_failover(struct http_exchange *x);
/* For `begin`: pauses reading the body until the cookie is verified as a session's, and responds with 401 if it is not.
 */
void api_require_session(struct http_exchange *x);
/* The same with a token or a cookie, which must last as long as the exchange, for a request about the mail of the
 * session's user.  It continues as relay_or_resume decides; without a session, `refuse` must respond. */
void api_require_mail_session(struct http_exchange *x, struct view token, struct view cookie,
			      void (*refuse)(struct http_exchange *x));

#define API_NO_SESSION "you are not logged in, or no longer" /* with 401 */
#define API_OPEN_MAX   16384u /* bytes of a body that is read without a session: a login, escaped; ours */

#define API_COOKIE "__Host-posthorn" /* only this host can have set it, by TLS (RFC 6265bis 4.1.3.2) */

/* A parsed request, which may be passed to other threads. */
struct api_call {
	json_t *asked;       /* an object */
	struct view cookie;  /* the value of API_COOKIE; empty if absent */
	struct view token;   /* session token (web_user.h); empty if absent */
	struct view address; /* the client's, as in guard.h */
	struct view host;    /* that the client asked for, without the port */
	uint16_t port;       /* that it asked for; 0: the default */
	struct view user_agent;
	bool local;         /* the client is on this machine */
	struct arena arena; /* holds the views; `make` may use it too */
	void (*make)(struct node *n, struct api_call *call, struct page_answer *out);
};

/* Parses the request body.  NULL: it is not a JSON object, and an error response was sent. */
struct api_call *api_read(struct http_exchange *x);
/* Like api_read, for requests without a session: keeps only the fields of a login.  Parsed JSON can take 80 times its
 * length, and a login may be queued for a long time. */
struct api_call *api_read_open(struct http_exchange *x);
/* Returns a call for a request without a body, taking the reference of `asked`. */
struct api_call *api_call_create(struct http_exchange *x, json_t *asked);
void api_call_destroy(struct api_call **call);

/* Runs `make` on another thread to build the response (page_answer_later).  Takes ownership of `call`; does nothing if
 * it is NULL. */
void api_answer(struct http_exchange *x, struct api_call *call,
		void (*make)(struct node *n, struct api_call *call, struct page_answer *out));
/* Like api_answer, for work that may take minutes (page_answer_slowly). */
void api_answer_slowly(struct http_exchange *x, struct api_call *call,
		       void (*make)(struct node *n, struct api_call *call, struct page_answer *out));

/* Returns a string member of the request; empty if absent. */
struct view api_text(const struct api_call *call, const char *key);

/* Formats an error as a sentence: "there is no user" becomes "There is no user." */
json_t *api_sentence(const char *text);
/* Responds immediately with `json`, taking its reference. */
void api_answer_now(struct http_exchange *x, unsigned status, json_t *json);
/* Responds immediately with {"error": …}. */
void api_refuse(struct http_exchange *x, unsigned status, const char *text);
/* Sets the response to {"error": …}, in a `make` function (page_answer_later). */
void api_put_error(struct page_answer *out, unsigned status, const char *text);
/* Answers 401, with what the login page has to show. */
void api_put_login_offer(struct node *n, struct page_answer *out);
/* Sets the response to `json`, taking its reference. */
void api_put(struct page_answer *out, json_t *json);

#endif
