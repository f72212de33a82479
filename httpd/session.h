/* httpd/session.h - session internals, private to httpd/. */
#ifndef HTTPD_SESSION_H
#define HTTPD_SESSION_H

#include "httpd/chunked.h"
#include "httpd/exchange_state.h"

struct http2;

/* HTTP/1.1 state: one request at a time; pipelined requests stay in the input buffer (http1.c). */
struct http1 {
	struct http_exchange *now; /* NULL: between requests */
	size_t searched;           /* header bytes already searched for the empty line */
	bool is_chunked;
	struct chunked chunked;
	uint64_t left;        /* body bytes left, unless chunked */
	int64_t since_ms;     /* steady clock: when the header began; 0: none is being read */
	bool expects;         /* the client waits for "100 Continue" */
	unsigned minor;       /* HTTP/1.minor, of the request */
	bool has_sent_header; /* the response header has been written */
	bool tells_chunks;    /* the response is chunked */
	bool closes;          /* close after this response */
};

struct http_session {
	const struct http_settings *settings;
	struct http_host *host;
	struct clock *clock;
	struct http_peer peer;
	char *address, *id;
	bool is_stepping, is_draining;
	bool has_begun; /* the HTTP version is known */
	struct http1 one;
	struct http2 *two; /* NULL: HTTP/1.1 */
};

static inline int64_t session_now_ms(const struct http_session *s)
{
	return s->clock->steady_ms(s->clock);
}

/* Schedules a step because a response has changed, unless a step is running. */
void session_wake(struct http_session *s);
/* Logs a finished exchange. */
void session_log_exchange(const struct http_session *s, const struct http_exchange *x);

enum session_want http1_step(struct http_session *s, struct buf *in, struct buf *out);

#define HTTP2_PREFACE VIEW("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n") /* RFC 9113 3.4 */

struct http2 *http2_create(struct http_session *s);
void http2_destroy(struct http2 **t);
enum session_want http2_step(struct http2 *t, struct buf *in, struct buf *out);
/* Returns the first of the session's exchanges, which are linked by `next`. */
const struct http_exchange *http2_exchanges(const struct http2 *t);
void http2_drain(struct http2 *t);

#endif
