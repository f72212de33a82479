/* mime/header_digest.h - the header fields by which clients list mail, for the summary cache.
 *
 * A digest is a count (1 byte), that many hashes (2 each) of the names of the omitted fields, and then the header
 * without those fields.  So it also answers for unusual names, as long as the message has no such field.  Pure. */
#ifndef MIME_HEADER_DIGEST_H
#define MIME_HEADER_DIGEST_H

#include "lib/base/buf.h"

#define HEADER_DIGEST_LEN_MAX 32768u /* bytes; ours: usually 400 */

/* Writes the digest to the empty buffer `out`, or nothing if it does not fit.  `summary`: from summary_build. */
void header_digest_build(struct view message, struct view summary, struct buf *out);
/* Sets *out to a header with all fields of these names.  False: the digest may lack one, or is malformed. */
bool header_digest_covers(struct view digest, const struct view *names, size_t n, struct view *out);

#endif
