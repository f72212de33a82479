/* node/http/transfer.h - moves large bodies between an HTTP exchange and a file, piece by piece, with back-pressure.
 * All calls are for the thread of the exchange, and none blocks. */
#ifndef NODE_HTTP_TRANSFER_H
#define NODE_HTTP_TRANSFER_H

#include "httpd/exchange.h"
#include "node/http/spool.h"

typedef void transfer_refusal(struct http_exchange *x, unsigned status, const char *text);

/* Adds a piece of the request's body to the spool, which must last as long as the exchange.  Pauses the exchange while
 * the disk is written.  If the piece cannot be kept, `refuse` answers, with 503. */
void transfer_receive(struct http_exchange *x, struct spool *spool, struct view piece, transfer_refusal *refuse);
/* Responds with the spool's contents, and takes ownership of the spool. */
void transfer_send(struct http_exchange *x, unsigned status, const char *type, struct spool **spool);

/* A content on disk.  Embed this struct. */
struct transfer_source {
	/* As spool_read, on another thread. */
	enum fail (*read)(struct transfer_source *s, uint64_t offset, struct buf *out, struct failure *why);
	void (*destroy)(struct transfer_source *s);
};
/* Sends that part as the body of a response that has begun, and takes ownership of the source. */
void transfer_stream(struct http_exchange *x, struct http_range part, struct transfer_source *source);

#endif
