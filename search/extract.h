/* search/extract.h - all that indexing learns by parsing a message, as one packet (lib/base/packet.h).
 *
 * A node has its extracts built in another process, and does not trust them.  Pure. */
#ifndef SEARCH_EXTRACT_H
#define SEARCH_EXTRACT_H

#include <stdatomic.h>

#include "lib/base/buf.h"
#include "lib/base/fail.h"

#define EXTRACT_LEN_MAX (20u << 20) /* bytes; above the sum of its parts' limits */

struct extract_request {
	struct view user; /* whose message it is; opaque */
	struct view message;
	bool with_outline;
	const atomic_bool *stop; /* once it is set, the extract may be incomplete */
};

/* Views into a packet. */
struct extract {
	struct view summary, texts, ordering, outline, header, listing; /* as in struct summary_entry */
	struct view terms;                                              /* a list (terms.h) */
};

/* Parses the message, and appends the packet. */
void extract_build(const struct extract_request *q, struct buf *out);
/* Validates the packet for a message of `message_len` bytes.  False: it is malformed. */
bool extract_open(struct view packet, size_t message_len, struct extract *out);

/* Builds and opens extracts; blocks.  `out` points into `packet`.  FAIL_CORRUPT: this message cannot be parsed; do not
 * try it again.  Other failures are not the message's fault. */
struct extractor {
	enum fail (*run)(void *ctx, const struct extract_request *q, struct buf *packet, struct extract *out,
			 struct failure *why);
	void *ctx;
};

/* Returns the extractor that parses in the calling process. */
struct extractor extractor_in_process(void);

#endif
