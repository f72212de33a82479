/* import/sources/recode.h - undoes what editors and other systems do to a whole file of mail: UTF-16, CR as the
 * line end (classic Mac OS), CR CR LF (CRLF written in text mode on Windows).  The first line tells.  Other files keep
 * their bytes, since a CR within a message belongs to the message. */
#ifndef IMPORT_SOURCES_RECODE_H
#define IMPORT_SOURCES_RECODE_H

#include "lib/base/buf.h"

struct recoder {
	enum utf16_order { NOT_UTF16, UTF16_LITTLE, UTF16_BIG } order;
	uint64_t n_read;    /* bytes of UTF-16 */
	uint8_t last_byte;  /* of those */
	uint16_t surrogate; /* a high one that awaits its pair; or 0 */
	bool has_cr_ends;
	size_t pending_crs; /* at the end of the last piece */
};

/* Prepares for the file that begins with `head`.  False: the file needs no change, and `r` no recoder_finish. */
bool recoder_init(struct recoder *r, struct view head);
/* Appends the next piece as UTF-8, with LF or CRLF at the end of lines. */
void recoder_feed(struct recoder *r, struct view piece, struct buf *out);
void recoder_finish(struct recoder *r, struct buf *out); /* appends what was pending */

/* Appends a whole file, converted if necessary. */
void recode(struct view file, struct buf *out);

/* Returns the text without a byte order mark of UTF-8. */
struct view without_bom(struct view text);
/* Like without_bom, and also without leading blank lines. */
struct view without_preamble(struct view text);

#endif
