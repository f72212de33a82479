/* mime/text.h - octets to text that can be compared: charsets, encoded words, case.
 *
 * This is the adaptor to the Unicode tables of GLib.  What cannot be decoded is left as it stands or becomes "?": search
 * must find what is legible in a damaged message. */
#ifndef MIME_TEXT_H
#define MIME_TEXT_H

#include "lib/base/mem.h"
#include "mime/mime.h"

void text_init(void); /* once, before threads */

/* Appends UTF-8, decomposed and case-folded (i;unicode-casemap of RFC 5051 with case folding in place of title case). */
void text_fold_utf8(struct view utf8, struct buf *out);

/* Appends UTF-8 as i;unicode-casemap orders it (RFC 5051 2.3): in title case, decomposed.  A NUL becomes "?". */
void text_title_utf8(struct view utf8, struct buf *out);

/* Appends text in a charset as UTF-8, not folded.  No charset, or one that nobody knows: it is UTF-8 if it can be, else
 * Windows-1252.  Labels mean what they do in browsers (charset_decoder.h), and a byte order mark overrides them. */
void text_to_utf8(struct view charset, struct view octets, struct buf *out);
/* False if the text is UTF-8 already.  For other text, a node asks a helper (isolation.h). */
bool text_needs_converter(struct view charset, struct view octets);
/* As text_to_utf8, by charset_decoder_open_registered, in this process. */
void text_to_utf8_registered(struct view charset, struct view octets, struct buf *out);

/* Text in a charset, in pieces that may end within a character, to UTF-8, folded unless `as_is` is set behind
 * text_decoder_init.  No charset, or one that nobody knows: each piece is UTF-8 if it can be, else Windows-1252.
 * Not for a node. */
struct text_decoder {
	bool as_is;
	struct charset_decoder *conversion; /* NULL: none is needed */
	bool guesses, has_begun;
	bool unsure;      /* guessed: it was no UTF-8, or has the escapes of ISO-2022 */
	uint8_t rest[16]; /* the begin of a character whose end has not come */
	size_t rest_len;
};
void text_decoder_init(struct text_decoder *d, struct view charset);
void text_decoder_feed(struct text_decoder *d, struct view octets, struct buf *out);
void text_decoder_finish(struct text_decoder *d, struct buf *out); /* appends what waited for more */

/* Is text of a charset that is not said one that charset_unsaid (charset.h) may know? */
bool text_is_unsure(struct view octets);

/* Appends the raw value of a field: unfolded, encoded words decoded, case-folded, blanks joined.  Other readings of text
 * whose charset is not said follow, a line each. */
void text_fold_value(struct view value, struct buf *out);

/* Does the ASCII text contain `folded`, without case?  Nothing is copied but a small window. */
bool text_ascii_contains(struct view text, struct view folded);

#endif
