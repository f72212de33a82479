/* mime/charset_decoder.h - decodes a charset to UTF-8 as browsers do (WHATWG Encoding Standard).
 *
 * Mail clients label text with a registered charset, and write a vendor's superset of it: Windows-1252 as ISO-8859-1,
 * code page 932 as Shift_JIS.  Charsets that browsers do not read are left to iconv(3). */
#ifndef MIME_CHARSET_DECODER_H
#define MIME_CHARSET_DECODER_H

#include "lib/base/buf.h"

struct charset_decoder;

/* Returns a decoder, or NULL if the label is unknown. */
struct charset_decoder *charset_decoder_open(struct view label);
/* The same for exactly the registered charset.  Thread ids are hashes of its output, which must never change. */
struct charset_decoder *charset_decoder_open_registered(struct view label);
void charset_decoder_close(struct charset_decoder **d);

/* Appends UTF-8, with "?" for each invalid sequence.  Returns the bytes read: all but an incomplete last character. */
size_t charset_decoder_feed(struct charset_decoder *d, struct view bytes, struct buf *out);
/* Appends a last character that was held back because a combining mark might have followed. */
void charset_decoder_flush(struct charset_decoder *d, struct buf *out);
/* True if any input was invalid. */
bool charset_decoder_has_failed(const struct charset_decoder *d);

#endif
