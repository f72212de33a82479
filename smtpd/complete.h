/* smtpd/complete.h - completes a submitted message for transport (RFC 6409 8).
 *
 * Missing header fields are prepended, Bcc is removed, and content that SMTP cannot carry is converted.  All other
 * bytes stay unchanged, since the author may have signed them. */
#ifndef SMTPD_COMPLETE_H
#define SMTPD_COMPLETE_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

struct smtp_completion {
	struct view from;         /* the sender's address           */
	struct view id, hostname; /* for a generated Message-ID */
	int64_t unix_s;           /* now                            */
};

/* Returns the message for header parsing, or an empty view if it begins with body text and so has no header. */
struct view smtp_complete_header(struct view message);

/* Removes the Bcc and Resent-Bcc header fields. */
void smtp_complete_hide(struct buf *message);

/* Removes a byte order mark before the header.  Windows editors add one to files that scripts then submit. */
void smtp_complete_drop_bom(struct buf *message);

/* As mime_convert for MIME_8BIT.  A message that begins with text is all body. */
enum fail smtp_complete_convert(struct view message, struct buf *out, struct failure *why);

/* True if only text, and no header field, precedes the first empty line.  After trace fields it would be invisible. */
bool smtp_complete_is_bare_text(struct view message);

/* Appends the text to prepend to the message: any missing From, Date and Message-ID fields, and an empty line if the
 * message begins with body text. */
void smtp_complete_put(struct buf *out, struct view message, const struct smtp_completion *c);

#endif
