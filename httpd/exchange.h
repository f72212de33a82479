/* httpd/exchange.h - an HTTP request and its response: the API for route handlers.
 *
 * A route has a path, its methods and its callbacks.  The session calls `begin` once the request header is complete,
 * `body` with each piece of the body, and `end` after the last piece.  Any of them may respond, or start asynchronous
 * work and respond later.  All calls here must be made on the session's thread, and none blocks.  Output is dropped if
 * the client has disconnected, or if the session has refused the request meanwhile, as for a malformed body.
 *
 *     static void hello(struct http_exchange *x)
 *     {
 *             http_answer_text(x, 200, "Hello.");
 *     }
 *     static const struct http_route routes[] = { { .path = "/hello", .methods = HTTP_GET, .begin = hello } };
 *
 * Responses get Date, Cache-Control (no-store), and security header fields against foreign scripts and framing; 429 and
 * 503 get Retry-After, and 401 gets WWW-Authenticate.  http_set_field overrides them.  Handlers see no difference
 * between HTTP/1.1 and HTTP/2, or between GET and HEAD. */
#ifndef HTTPD_EXCHANGE_H
#define HTTPD_EXCHANGE_H

#include "lib/base/buf.h"

struct http_exchange;
struct http_host;

#define HTTP_UNKNOWN UINT64_MAX /* a length that is not known in advance */

enum http_method {
	HTTP_GET = 1, /* HEAD too */
	HTTP_POST = 2,
	HTTP_PUT = 4,
	HTTP_PATCH = 8,
	HTTP_DELETE = 16,
	HTTP_OPTIONS = 32, /* answered by the session unless the route accepts it */
	/* WebDAV (RFC 4918 9, RFC 3253 3.6, RFC 4791 5.3.1): */
	HTTP_PROPFIND = 64,
	HTTP_PROPPATCH = 128,
	HTTP_REPORT = 256,
	HTTP_MKCOL = 512,
	HTTP_MKCALENDAR = 1024,
	HTTP_MOVE = 2048,
};

struct http_route {
	const char *path; /* "/health"; with a trailing '/', a prefix.  The longest match wins */
	unsigned methods; /* bit mask of enum http_method; routes with different methods may have the same path */
	bool any_case;    /* match the path case-insensitively */
	bool in_clear;    /* serve remote clients without TLS instead of redirecting to https:// */
	bool endless;     /* responses may stream indefinitely; they are cut off at shutdown */
	size_t body_max;  /* request body limit in bytes; 0: any body is discarded */
	/* Sets header fields on every response, even one that the session sends without calling `begin`; may be
	 * NULL. */
	void (*set_fields)(struct http_exchange *x);
	void (*begin)(struct http_exchange *x);                   /* these may be NULL */
	void (*body)(struct http_exchange *x, struct view piece); /* NULL: the body is collected for http_body */
	void (*end)(struct http_exchange *x);
	void (*gone)(struct http_exchange *x); /* the exchange has ended, for any reason: frees http_ctx */
};

/* Lives as long as the exchange. */
struct http_request {
	enum http_method method;
	struct view path;  /* without the query; percent-decoded */
	struct view rest;  /* the part of `path` after the route's prefix */
	struct view query; /* after the '?'; not decoded */
	uint64_t length;   /* body size in bytes, or HTTP_UNKNOWN */
	/* As received: */
	struct view method_name, target;
	/* These describe the client, even behind a trusted proxy: */
	struct view address;
	struct view host; /* requested host, without the port; optional in HTTP/1.0 */
	uint16_t port;    /* requested port; 0: the scheme's default */
	bool secure;      /* the client uses TLS */
	bool local;       /* the client is on this machine */
};

const struct http_request *http_request(const struct http_exchange *x);
/* Returns a request header field's trimmed value, or {NULL, 0}.  Repeated fields are combined (RFC 9110 5.3). */
struct view http_field(struct http_exchange *x, const char *name);

/* Returns the request's body, within `end`, for a route without a `body` function. */
struct buf *http_body(struct http_exchange *x);

/* Returns the session's host (httpd.h), or NULL if the client has disconnected. */
struct http_host *http_host(const struct http_exchange *x);

/* Per-request context for the route's callbacks. */
void http_set_ctx(struct http_exchange *x, void *ctx);
void *http_ctx(const struct http_exchange *x);
/* For a route that has been paused since `begin`: calls its `gone`, and continues with the `body`, `end` and `gone` of
 * `next`, and with `ctx`.  The route's limits remain.  The new `body` may use http_body as its buffer. */
void http_take_over(struct http_exchange *x, const struct http_route *next, void *ctx);

/* Responding: once per exchange. ----------------------------------------------------------------------------------- */

/* Content-Security-Policy, unless http_set_field gives another one. */
#define HTTP_CONTENT_POLICY                                                                                            \
	"default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; object-src 'none'"

/* The default for WWW-Authenticate.  Unlike Basic, it opens no password dialog in a browser. */
#define HTTP_BEARER_CHALLENGE "Bearer realm=\"Posthorn\""

/* Sets a response header field; call before responding.  Copies the value, with spaces for control characters. */
void http_set_field(struct http_exchange *x, const char *name, struct view value);
/* The same, but adds a line instead of replacing the field. */
void http_add_field(struct http_exchange *x, const char *name, struct view value);
/* Sets the ETag, given without quotes, of the content that http_answer will send.  This enables conditional requests
 * (304) and range requests (RFC 9110 13, 14).  Browsers cache the content and revalidate it each time. */
void http_set_etag(struct http_exchange *x, struct view tag);

/* Sends a complete response.  Takes over the contents of `body`, leaving it empty. */
void http_answer(struct http_exchange *x, unsigned status, const char *type, struct buf *body);
/* The same without a copy, for content that lasts as long as the process. */
void http_answer_static(struct http_exchange *x, unsigned status, const char *type, struct view body);
/* Sends a plain-text response: a sentence for the user. */
void http_answer_text(struct http_exchange *x, unsigned status, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Streams a response: http_begin, any number of http_send calls, http_end.  `length`: the total, or HTTP_UNKNOWN. */
void http_begin(struct http_exchange *x, unsigned status, const char *type, uint64_t length);
/* The bytes of a content that a response has. */
struct http_range {
	uint64_t from, len;
};
/* As http_begin, for content of that length that has an ETag.  Returns the part that the client has asked for. */
struct http_range http_begin_range(struct http_exchange *x, const char *type, uint64_t length);
/* Queues `piece`.  False, with nothing queued, if more than HTTP_HELD_MAX bytes would be buffered for a slow client. */
bool http_send(struct http_exchange *x, struct view piece);
void http_end(struct http_exchange *x);
/* Supplies the response body at the rate at which the client reads it.  Embed it in the route's state. */
struct http_producer {
	/* The buffer is empty: call http_send, now or later.  May be called again in the meantime. */
	void (*more)(struct http_producer *p);
	void (*destroy)(struct http_producer *p); /* the exchange has ended; may be NULL */
};
void http_set_producer(struct http_exchange *x, struct http_producer *p);
/* Aborts the response, so that the client can tell it is incomplete. */
void http_abort(struct http_exchange *x);

/* Asynchronous work. ----------------------------------------------------------------------------------------------- */

/* Keeps `x` alive until http_release, even if the client disconnects.  For routes that respond later. */
void http_hold(struct http_exchange *x);
void http_release(struct http_exchange *x);
/* True if the client has disconnected. */
bool http_is_gone(const struct http_exchange *x);
/* True if it is too late to respond: the client has disconnected, or the session has rejected the request meanwhile. */
bool http_is_answered(const struct http_exchange *x);
/* True if nothing more can be sent: the client has disconnected, or the response is complete or aborted. */
bool http_is_ended(const struct http_exchange *x);
/* Stops reading the body: neither `body` nor `end` is called until http_resume.  A route pauses in `begin` to
 * authenticate the client first, which also delays "100 Continue", and in `body` for back-pressure.  HTTP/2 data
 * already in flight, at most HTTP_WINDOW bytes, is buffered in the exchange.  A complete response ends the pause. */
void http_pause(struct http_exchange *x);
void http_resume(struct http_exchange *x);

#endif
