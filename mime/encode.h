/* mime/encode.h - writes the transfer encodings of RFC 2045 6; transfer.h reads them.
 *
 * Lines have at most 76 characters, and none begins with "--", so none can be mistaken for a boundary. */
#ifndef MIME_ENCODE_H
#define MIME_ENCODE_H

#include "lib/base/buf.h"

/* Appends `content` as quoted-printable.  CRLF is a line break; any other CR or LF is escaped.  With `end_line` the
 * output ends in CRLF, by a soft line break if the content does not. */
void encode_quoted_printable(struct view content, bool end_line, struct buf *out);

/* Appends `content` as base64.  With `end_line` the last line has a CRLF too. */
void encode_base64(struct view content, bool end_line, struct buf *out);

/* True if quoted-printable would escape at most a third of the bytes.  Beyond that, it is long and unreadable. */
bool encode_suits_quoted_printable(struct view content);

#endif
