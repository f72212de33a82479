/* lib/base/text.h - turns the bytes of a file into text.  Nothing here blocks or opens a file.
 *
 * A file is UTF-16 if it begins with that byte order mark, or with an ASCII character in UTF-16.  Otherwise it is UTF-8
 * if it is valid, and else Windows-1252.  ICU converts.  It does not detect: its detector is statistical, and misreads
 * short files such as a password or a list of two names. */
#ifndef LIB_BASE_TEXT_H
#define LIB_BASE_TEXT_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

/* How much of a text is read as Windows-1252 if some of it is invalid UTF-8. */
enum text_legacy {
	TEXT_KEEP_BYTES,   /* nothing: secrets and paths count byte for byte */
	TEXT_BY_CHARACTER, /* the invalid bytes */
	TEXT_BY_LINE,      /* their lines: the file has grown over the years */
	TEXT_AS_A_WHOLE,   /* all: one program has saved it */
};

/* Converts a file to UTF-8 without a byte order mark, in place, and raises text->max if necessary.  False: it has
 * invalid UTF-16, or with TEXT_AS_A_WHOLE a byte that Windows-1252 lacks; the rest is converted nevertheless. */
bool text_convert(struct buf *text, enum text_legacy legacy);
/* Like text_convert, and ends all lines with '\n'.  FAIL_REFUSED: it is not plain text. */
enum fail text_decode(struct buf *text, enum text_legacy legacy, struct failure *why);

/* The steps of text_convert, for a part of a file or a file that is read in pieces. */

enum text_encoding { TEXT_8_BIT, TEXT_UTF16_LE, TEXT_UTF16_BE };

/* Returns the encoding of the file that begins with `head`. */
enum text_encoding text_encoding_of(struct view head);
/* Returns the text without the byte order mark of UTF-8. */
struct view text_without_bom(struct view text);
/* Appends UTF-8 or Windows-1252 as UTF-8. */
void text_put_8_bit(struct view bytes, enum text_legacy legacy, struct buf *out);
/* Appends UTF-16 as UTF-8, and leaves an incomplete last character in *bytes.  False: a lone surrogate became '?'. */
bool text_put_utf16(struct view *bytes, enum text_encoding encoding, struct buf *out);

#endif
