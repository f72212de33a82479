/* lib/base/percent.h - percent-encoding, as in URLs (RFC 3986 2.1) and MIME parameters (RFC 2231 4): "%40" is '@'. */
#ifndef LIB_BASE_PERCENT_H
#define LIB_BASE_PERCENT_H

#include "lib/base/buf.h"
#include "lib/base/mem.h"

#define PERCENT_UNRESERVED "-._~" /* RFC 3986 2.3 */

/* Appends `text` percent-encoded, except for ASCII letters, digits and the characters in `literal`. */
void percent_encode(struct buf *out, struct view text, const char *literal);
/* Returns the decoded text, in `arena`.  A '%' without two hexadecimal digits stays as it is. */
struct view percent_decode(struct view text, struct arena *arena);
/* True if two hexadecimal digits follow each '%'. */
bool percent_is_valid(struct view text);

#endif
