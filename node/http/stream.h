/* node/http/stream.h - a response that blocking code writes as it goes, at the pace of the client.
 *
 * The writer has a thread of its own, so the caller must bound the number of streams. */
#ifndef NODE_HTTP_STREAM_H
#define NODE_HTTP_STREAM_H

#include "httpd/exchange.h"
#include "lib/base/fail.h"

#define STREAM_STALL_MS 300000 /* a client that reads nothing for this long is cut off; ours */

struct stream;

struct stream_writer {
	const char *type;      /* of the content */
	struct view file_name; /* makes the response a download; plain ASCII, and must outlive the exchange */
	/* A failure before the first byte becomes a 503.  A later one aborts the response. */
	enum fail (*write)(struct stream *s, void *ctx, struct failure *why);
	void *ctx; /* must last as long as the exchange */
};

/* Responds with the output of writer->write. */
void stream_answer(struct http_exchange *x, const struct stream_writer *writer);

/* For the writer: appends to the response, and blocks while the client is behind. */
void stream_put(struct stream *s, struct view bytes);
/* True if output is discarded, because the client has gone or the node is stopping.  The writer should return. */
bool stream_is_closed(struct stream *s);

#endif
