/* mime/convert.h - converts a message to a form that SMTP can carry, without changing its decoded content
 * (RFC 5321 2.3.8 and 4.5.3.1.6, RFC 6152 3, RFC 3030 3).
 *
 * Line ends become CRLF, except within binary content.  Header fields are folded or encoded (field_convert.h).  A body
 * with long lines, NULs, binary content, or 8-bit bytes that the receiver does not accept gets a transfer encoding.
 * Every other field and body is copied.
 *
 * A signature covers the encoded form.  Sign after converting.  An S/MIME or OpenPGP signature survives unless the
 * signed part itself is illegal, which RFC 1847 2.1 forbids.
 *
 * Time and memory are linear in the size of the message.  In a node, mime_convert waits for a helper (isolation.h). */
#ifndef MIME_CONVERT_H
#define MIME_CONVERT_H

#include "lib/base/fail.h"
#include "mime/lines.h"

/* What the receiver accepts.  Each value is the set of line faults that it does not. */
enum mime_transport {
	MIME_8BIT = LINE_BARE_END | LINE_TOO_LONG | LINE_NUL,
	MIME_7BIT = MIME_8BIT | LINE_8BIT,
};

/* True if the message cannot be sent as it is. */
bool mime_needs_conversion(struct view message, enum mime_transport transport);

/* Appends the converted message to the empty buffer `out`.  FAIL_REFUSED: the result is longer than out->max, which
 * buf_fits then shows; or the structure is beyond the limits of lib/base/limits.h; or a boundary is itself illegal; or
 * helpers fail on it.  FAIL_LATER: there is no helper. */
enum fail mime_convert(struct view message, enum mime_transport transport, struct buf *out, struct failure *why);

#endif
