/* mime/lines.h - what SMTP requires of the lines of a message (RFC 5321 2.3.8, 4.5.3.1.6; RFC 2045 2.7, 2.8).
 */
#ifndef MIME_LINES_H
#define MIME_LINES_H

#include "lib/base/buf.h"

#define LINE_LEN_MAX 998u /* bytes without CRLF; RFC 5322 2.1.1 */

/* Bits. */
enum line_fault {
	LINE_BARE_END = 1, /* a CR or LF that is not half of a CRLF */
	LINE_TOO_LONG = 2,
	LINE_NUL = 4,
	LINE_8BIT = 8,
};

/* Returns those of the faults in `wanted` that `text` has. */
unsigned lines_find_faults(struct view text, unsigned wanted);

/* Removes the first line from `text` and returns it without its CRLF.  `*end` is the CRLF, or empty if there is none.
 */
struct view lines_cut(struct view *text, struct view *end);

/* Appends `text` with CRLF for each bare CR or LF.  Several CRs before an LF are one line end: a program that writes
 * CRLF to a text stream on Windows produces CR CR LF. */
void lines_normalize(struct view text, struct buf *out);

#endif
