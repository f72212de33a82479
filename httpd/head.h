/* httpd/head.h - the head of a request of HTTP/1.1 (RFC 9112 2 to 6). */
#ifndef HTTPD_HEAD_H
#define HTTPD_HEAD_H

#include "httpd/exchange_state.h"

struct refusal {
	unsigned status;
	const char *words;
};

/* Looks for the end of a head, from the line on that begins at *searched.  Returns its octets with the empty line; 0:
 * more must come, or *no says why not.  Lines end with CRLF and nothing else. */
size_t head_end(struct view in, size_t *searched, struct refusal *no);

struct head_more {
	unsigned minor;  /* HTTP/1.minor */
	bool is_chunked; /* the body */
	bool closes;     /* the client wants no more than this answer */
	bool expects;    /* it waits for "100 Continue" */
};

/* Reads a whole head, which the exchange lends, into `h`, `m` and the exchange's fields.  False: *no says why. */
bool head_read(struct http_exchange *x, struct view text, struct head *h, struct head_more *m, struct refusal *no);

#endif
