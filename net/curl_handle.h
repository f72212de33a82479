/* net/curl_handle.h - handles of libcurl that are all set up in one way: they follow no redirect, ask no proxy, raise
 * no signal, and trust the same certificates as mail (net/tls.h). */
#ifndef NET_CURL_HANDLE_H
#define NET_CURL_HANDLE_H

#include <curl/curl.h>

#include "base/buf.h"

/* A new handle, or `old` with nothing but its open connections.  `ca_file` has the certificates that are trusted; NULL:
 * the machine's.  `ca_file` must live as long as the handle is used. */
CURL *curl_handle(CURL *old, const char *ca_file);

/* Appends what is answered to `body`, as long as that fits: then the transfer ends, and buf_fits says no. */
void curl_handle_answer(CURL *curl, struct buf *body);

/* Is the transfer in vain by now?  Asked about once a second; true ends it. */
struct curl_patience {
	bool (*is_vain)(void *ctx); /* NULL: it never is */
	void *ctx;
};
/* `p` must live as long as the transfer. */
void curl_handle_patience(CURL *curl, struct curl_patience *p);

#endif
