/* mime/excerpt.h - reads a message without reading its attachments.
 *
 * The *excerpt* of a message in parts has placeholders for its large attachments: base64 of the same length, in the
 * same lines.  So it has the summary, outline and preview of the message, and the same searches match it.  The excerpt
 * of any other message is the message.  An excerpt must never reach a client as the message. */
#ifndef MIME_EXCERPT_H
#define MIME_EXCERPT_H

#include "mailbox/parts.h"

/* Appends the excerpt of the message whose stored form is `stored`.  Fails as content_read and parse_check do. */
enum fail excerpt_read(struct source *s, const struct oid *stored, struct buf *out, struct failure *why);

#endif
