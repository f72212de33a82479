/* mime/outline.h - a message without its bodies, for thin nodes (docs/internals/format.md, "Outlines").
 *
 * An outline has the header of the message and of each part, the size of each body, and a preview.  That is all that
 * listing, sorting and threading need.  A server makes it from the message; a thin node keeps it in the summary cache,
 * with the summary that it derives from it.  Purging erases both.  The cache evicts nothing, but is emptied as a whole
 * after damage or a power cut: see summary_cache_generation.
 *
 * A node with a bucket keeps outlines too, and makes them itself (node/jobs/outlining.h).
 *
 * No server can make the outline of a sealed message.  A thin node makes it itself, when it indexes the text.
 *
 * Safe from any thread. */
#ifndef MIME_OUTLINE_H
#define MIME_OUTLINE_H

#include "mailbox/mailbox.h"
#include "mime/summarizer.h"

#define OUTLINE_LEN_MAX     (512u << 10) /* bytes; ours: usually 1 to 4 KB */
#define OUTLINE_PREVIEW_MAX 256u         /* characters; RFC 8621 4.1.4 */

/* Making. ---------------------------------------------------------------------------------------------------------- */

/* Appends the outline of `message`.  False: it would exceed OUTLINE_LEN_MAX, so the message has none. */
bool outline_build(struct view message, struct buf *out);
/* The same for the message whose stored form is `stored` (message_stored).  Reads no attachment.  Fails as the source
 * does.  FAIL_REFUSED: the message has no outline; a thin node then fetches it in order to list it. */
enum fail outline_produce(struct source *s, const struct oid *stored, struct buf *out, struct failure *why);

/* Keeping. --------------------------------------------------------------------------------------------------------- */

#define OUTLINE_REQUEST_MAX 64u /* outlines that a reader waits for at a time; ours: about 15 s at 56 kbit/s */

/* Messages whose outlines a reader needs now. */
struct outline_request {
	struct oid ids[OUTLINE_REQUEST_MAX], stored[OUTLINE_REQUEST_MAX]; /* message.blob; message_stored */
	unsigned n;
};

struct received_outline {
	struct oid id;     /* message.blob */
	struct view bytes; /* untrusted */
	struct view user;  /* whose message it is, as a party (isolation.h) */
};

/* Validates the outlines, and writes the valid ones to the cache.  Blocks.  FAIL_REFUSED: at least one is malformed.
 * Other failures: the cache cannot be written, or there is no helper. */
enum fail outline_keep(struct summarizer *s, const struct received_outline *outlines, size_t n, struct failure *why);
/* True if the cache has an outline under this id (cache_address.id).  Does not block, page faults apart. */
bool outline_is_kept(struct summary_cache *c, const struct oid *id);

/* Reading. --------------------------------------------------------------------------------------------------------- */

/* Views into an outline's bytes. */
struct outline {
	struct view skeleton; /* the message without its bodies; begins with the header */
	struct view preview;  /* as mime_preview makes it */
	struct view gaps;     /* what the skeleton lacks */
	uint32_t size;        /* of the message, in bytes */
};

/* FAIL_CORRUPT: not an outline of this version. */
enum fail outline_open(struct view bytes, struct outline *out);
/* True if `bytes` is an outline whose skeleton has the bytes of this message. */
bool outline_is_of(struct view bytes, struct view message);
/* Returns `len` bytes of the message from offset `at`, or VIEW_NONE if the outline lacks any of them. */
struct view outline_range(const struct outline *o, uint32_t at, uint32_t len);
/* Appends what summary_build would for the message.  False: the outline contradicts itself. */
bool outline_summarize(const struct outline *o, struct buf *summary, struct buf *texts);

struct scan;
/* Scans the skeleton, and notes in each entity what it lacks (scan.h).  False: the outline contradicts itself.  Call
 * scan_finish in either case. */
bool outline_scan(const struct outline *o, struct scan *out);

#endif
