/* lib/base/base64url.h - base64 with the URL-safe alphabet (RFC 4648 5). */
#ifndef LIB_BASE_BASE64URL_H
#define LIB_BASE_BASE64URL_H

#include "lib/base/buf.h"

/* Appends the encoding of `octets`, without padding. */
void base64url_put(struct buf *out, struct view octets);
/* Appends what base64url or base64 encodes, with or without padding and blanks.  False: it is empty or neither. */
bool base64url_read(struct view text, struct buf *out);

#endif
