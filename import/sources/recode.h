/* import/sources/recode.h - undoes what editors and other systems do to a whole file of mail: UTF-16, CR as the
 * line end (classic Mac OS), CR CR LF (CRLF written in text mode on Windows).  The first line tells.  Other files keep
 * their bytes, since a CR within a message belongs to the message. */
#ifndef IMPORT_SOURCES_RECODE_H
#define IMPORT_SOURCES_RECODE_H

#include "lib/base/buf.h"
#include "lib/base/text.h"

struct recoder {
	enum text_encoding encoding;
	bool has_begun; /* a byte order mark cannot come any more */
	bool has_cr_ends;
	size_t pending_crs; /* at the end of the last piece */
};

/* Prepares for the file that begins with `head`.  False: the file needs no change, and `r` no recoder_finish. */
bool recoder_init(struct recoder *r, struct view head);
/* Appends the next piece as UTF-8, with LF or CRLF at the end of lines.  Returns how many bytes it has used; the
 * others are an incomplete character, with which the next piece must begin. */
size_t recoder_feed(struct recoder *r, struct view piece, struct buf *out);
void recoder_finish(struct recoder *r, struct buf *out); /* appends what was pending */

/* Appends a whole file, converted if necessary. */
void recode(struct view file, struct buf *out);

/* Returns the text without a byte order mark and leading blank lines. */
struct view without_preamble(struct view text);

#endif
