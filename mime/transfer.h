/* mime/transfer.h - decodes transfer encodings (RFC 2045 6) and uuencode. */
#ifndef MIME_TRANSFER_H
#define MIME_TRANSFER_H

#include "lib/base/buf.h"
#include "mime/base64.h"
#include "mime/mime.h"

#define TRANSFER_KEPT_MAX 80u /* bytes that a decoder may carry over between chunks */

/* Parses a Content-Transfer-Encoding value, also "8 bit" or a quoted one.  No value means PART_IDENTITY. */
enum part_encoding transfer_encoding(struct view value);

/* A line of uuencoded text. */
struct uu_line {
	bool begun;
	uint8_t left; /* bytes still to decode */
	uint32_t bits;
	unsigned n; /* bits that do not yet form a byte */
};

/* A streaming decoder; chunks may end anywhere.  transfer_feed appends the decoded `octets` to `out`, which needs
 * capacity for the chunk plus the carried-over bytes. */
struct transfer_decoder {
	enum part_encoding encoding;
	struct base64 base64;
	bool begun; /* uuencode: past the "begin" line */
	struct uu_line uu;
	uint8_t kept[TRANSFER_KEPT_MAX]; /* quoted-printable: a chunk's tail, whose meaning depends on what follows */
	size_t kept_len;
};
void transfer_init(struct transfer_decoder *d, enum part_encoding encoding);
void transfer_feed(struct transfer_decoder *d, struct view octets, struct buf *out);

#endif
