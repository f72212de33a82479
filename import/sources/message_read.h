/* import/sources/message_read.h - reads a message from a file that may be compressed and may have any line
 * ends. */
#ifndef IMPORT_SOURCES_MESSAGE_READ_H
#define IMPORT_SOURCES_MESSAGE_READ_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* Converts streamed text to CRLF line ends.  A bare CR is left unchanged. */
struct line_ends {
	struct buf *out;
	bool after_cr; /* the last byte was a CR */
};
void line_ends_put(struct line_ends *l, struct view piece);

/* Appends all of the newly opened `fd`, with CRLF.  Decompresses gzip, bzip2, xz and zstd, detected by the first bytes,
 * since file names do not tell.  `path` is for error messages.  FAIL_REFUSED: longer than out->max, encrypted, or in an
 * unsupported compression format.  FAIL_CORRUPT: the compressed data is damaged. */
enum fail octets_read(int fd, const char *path, struct buf *out, struct failure *why);

/* Appends a file unchanged.  FAIL_NOTFOUND: it does not exist.  FAIL_REFUSED: longer than out->max. */
enum fail message_read_raw_file(const char *path, struct buf *out, struct failure *why);

#endif
