/* node/http/jmap_uploads.h - the blobs that one user has uploaded (RFC 8620 6.1).
 *
 * An upload is stored like a message, sealed if the account is, and pinned for PIN_UPLOAD_S.  One thread at a time. */
#ifndef NODE_HTTP_JMAP_UPLOADS_H
#define NODE_HTTP_JMAP_UPLOADS_H

#include "node/node_state.h"

#define JMAP_UPLOADS_MAX 256u /* per user; ours */

struct jmap_upload {
	struct oid id;
	struct oid sealed; /* its stored form in a sealed account; else zeros */
	int64_t until_s;
	uint64_t size;
};

/* Zeros: there are none. */
struct jmap_uploads {
	struct jmap_upload at[JMAP_UPLOADS_MAX];
	unsigned n; /* total so far; the oldest entry is overwritten first */
};

/* Stores an upload, and returns its id.  Blocks, and fails as node_commit does. */
enum fail jmap_uploads_add(struct jmap_uploads *u, struct node *n, struct view user, struct view octets, struct oid *id,
			   struct failure *why);
/* Returns NULL if there is no such upload, or it has expired. */
const struct jmap_upload *jmap_uploads_find(const struct jmap_uploads *u, struct clock *clock, const struct oid *id);
/* True if some upload has not expired. */
bool jmap_uploads_remain(const struct jmap_uploads *u, struct clock *clock);

#endif
