/* mime/listing.h - what lists and their filters show of a message's body, for the summary cache.
 *
 * A listing is 1 if the message has an attachment and else 0 (1 byte), the preview's length (2, little-endian), the
 * preview, and the file names. */
#ifndef MIME_LISTING_H
#define MIME_LISTING_H

#include "lib/base/buf.h"

#define LISTING_LEN_MAX 32768u /* bytes in the cache; ours: usually 250 */

struct scan;

struct listing {
	bool has_attachment;    /* as part_lists_have_attachment says */
	struct view preview;    /* as mime_preview makes it, of OUTLINE_PREVIEW_MAX characters at most */
	struct view file_names; /* of all parts, as mime_fold returns them, and a LF after each */
};

/* Writes the listing to the empty buffer `out`, or nothing if it does not fit.  `summary`: from summary_build. */
void listing_build(struct view message, struct view summary, struct buf *out);
/* Appends the listing of a scanned message, with that preview. */
void listing_put(const struct scan *s, struct view preview, struct buf *out);
/* False: it is malformed. */
bool listing_open(struct view bytes, struct listing *out);

#endif
