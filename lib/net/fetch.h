/* lib/net/fetch.h - small HTTPS requests to untrusted servers.
 *
 * Only https (or, if the caller allows it, http to loopback); no proxy or cookies. The certificate must
 * match the host. Safe from any thread; waits (lib/base/fiber.h) for at most FETCH_TIMEOUT_MS. SIGPIPE must be ignored.
 */
#ifndef LIB_NET_FETCH_H
#define LIB_NET_FETCH_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"
#include "lib/net/address_guard.h"

#define FETCH_TIMEOUT_MS  30000 /* ours; RFC 8461 3.3 proposes a minute */
#define FETCH_DESCRIPTORS 4u    /* at most: a socket for each IP version, and libcurl's socket pair */
#define FETCH_SLOWEST     128u  /* bytes per millisecond at which a streamed body extends the timeout; ours */
#define FETCH_NOT_PUBLIC  "the host has no public address" /* the failure if the guard admits none */

struct fetch {
	const char *url;     /* "https://…" */
	const char *type;    /* required media type, such as "text/plain"; NULL: any */
	const char *ca_file; /* trusted CAs; NULL: the system trust store, as for mail (lib/net/tls.h) */
	/* The host's addresses, for port 443: "192.0.2.1,2001:db8::1". NULL: use the system resolver. */
	const char *addresses;
	/* Required if a user or a sender chose the URL: each address is checked as it is about to be connected, and the
	 * URL may not have a user name.  A node passes &conf->outbound_guard. */
	const struct address_guard *guard;
	const char *const *headers; /* further header fields, such as "TTL: 60", up to a NULL; may be NULL */
	struct view body;           /* POST body, whose Content-Type is in `headers`; VIEW_NONE: see `form` */
	const char *form;           /* POST body, as application/x-www-form-urlencoded; NULL: GET */
	const char *credentials;    /* "USER:PASSWORD" (RFC 7617); NULL: none */
	unsigned redirects_max;     /* that are followed, to https URLs that the guard admits */
	bool here;                  /* http is allowed if the host is 127.0.0.1 or [::1] */
	bool takes_errors;          /* the text of a 4xx answer is returned like that of a 200 (RFC 6749 5.2) */
	bool is_url_secret;         /* `why` does not name the host either */
	/* A POST body of `body_len` bytes, in place of `body`.  Fills the empty buffer `out` with the bytes from
	 * `offset` on, up to its maximum, and may wait.  False: the request fails.  May be NULL. */
	bool (*read_body)(void *ctx, size_t offset, struct buf *out);
	size_t body_len;
	/* Polled about once a second; true cancels the call with FAIL_LATER. May be NULL. */
	bool (*is_cancelled)(void *ctx);
	void *ctx;
};

/* True if fetch_text accepts this URL. */
bool fetch_accepts_url(const char *url, bool here);

/* Checks a URL that a user chose, as far as that needs no lookup, and appends its origin (RFC 6454 6.2).  FAIL_REFUSED:
 * it is not an https URL, has a user name, or names an address that the guard does not admit.  `guard` may be NULL.
 * Does not block. */
enum fail fetch_check_url(const char *url, const struct address_guard *guard, struct buf *origin, struct failure *why);

/* Appends the response body to `out`. FAIL_LATER: the server is unreachable, or reports an internal error.
 * FAIL_REFUSED: the response is not a text of the required type that fits `out`, the certificate is invalid, or the
 * guard admits none of the host's addresses. */
enum fail fetch_text(const struct fetch *f, struct buf *out, struct failure *why);

struct fetch_status {
	unsigned code;         /* any, 301 and 500 too */
	int64_t retry_after_s; /* from Retry-After; 0: none */
};
/* Makes the request, and reads only the head of the response.  Fails as fetch_text does if there is no response; `why`
 * does not quote the URL, which may be a secret. */
enum fail fetch_status(const struct fetch *f, struct fetch_status *out, struct failure *why);

#endif
